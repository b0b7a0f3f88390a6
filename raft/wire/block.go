package wire

import (
	"encoding/binary"
	"slices"
)

// block.go: transfers the file of an external snapshot (raft.Snapshot.External), one block for each request.

// Block is a part of a snapshot's file.
type Block struct {
	// Index and Sum identify the file: the snapshot's last index, and the checksum of its content.
	Index, Sum uint64
	// Number counts the file's blocks from 0.
	Number uint64
	// Data has at most MaxChunk bytes. A request has none.
	Data []byte
}

// AppendFetch appends a frame that requests a block.
func AppendFetch(dst []byte, h Header, b Block) []byte {
	return appendBlockID(appendHeader(dst, h, KindFetch), b)
}

// AppendBlock appends a frame that carries a block.
func AppendBlock(dst []byte, h Header, b Block) []byte {
	dst = slices.Grow(dst, HeaderSize+3*binary.MaxVarintLen64+bytesSize(b.Data))
	return appendBytes(appendBlockID(appendHeader(dst, h, KindBlock), b), b.Data)
}

func appendBlockID(dst []byte, b Block) []byte {
	dst = binary.BigEndian.AppendUint64(binary.AppendUvarint(dst, b.Index), b.Sum)
	return binary.AppendUvarint(dst, b.Number)
}

func (r *reader) block(kind Kind) Block {
	b := Block{Index: r.uv("snapshot"), Sum: r.uint64("checksum"), Number: r.uv("block")}
	if kind == KindBlock {
		b.Data = r.bytes("block data", MaxChunk)
	}
	return b
}
