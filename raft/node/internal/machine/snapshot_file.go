package machine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"

	"tabraft/raft"
)

// snapshot_file.go: the file of an external snapshot. Its content is the length of the session table as an unsigned
// varint, the table (sessions.go), and the state machine's bytes. The content is cut into blocks, each followed by its
// checksum, so that damage is found before a state machine or another server gets the bytes:
//
//	block: data (BlockSize; the last one may be shorter), crc 4
//
// crc is CRC-32C, seeded with the sum of the snapshot's index and the block's number. The log has only a reference to
// the file, as raft.Snapshot.Data: the length of the content (8 bytes) and a hash of all crcs (8 bytes). Integers are
// big-endian.

const (
	BlockSize     = 128 << 10
	ChecksumSize  = 4
	ReferenceSize = 16
	// maxSessionTable bounds the encoded session table, in bytes.
	maxSessionTable = 256 << 20
)

// SnapshotStore keeps the files of snapshots, and one small file for a DiskMachine. Its methods are called
// concurrently. wal.Snapshots implements it.
type SnapshotStore interface {
	// Create calls write with a new file. If write returns a name, the file exists durably under that name when Create
	// returns. It replaces a file of that name atomically. After an error or an earlier crash, the new file does not
	// exist.
	Create(write func(io.Writer) (name string, err error)) error
	// Open opens a file. Its error matches fs.ErrNotExist if there is none.
	Open(name string) (SnapshotFile, error)
	// RemoveBefore removes the files whose names sort before name. An open file stays readable, or is not removed.
	RemoveBefore(name string) error
}

// SnapshotFile is an open file of a SnapshotStore.
type SnapshotFile interface {
	io.ReaderAt
	io.Closer
}

// ErrDamaged: the file of a snapshot cannot be read, or has wrong bytes.
var ErrDamaged = errors.New("the snapshot is damaged")

// Reference identifies the file of a snapshot.
type Reference struct{ Index, Size, Sum uint64 }

// DecodeReference reads the raft.Snapshot.Data of an external snapshot.
func DecodeReference(index uint64, b []byte) (Reference, error) {
	if len(b) != ReferenceSize || binary.BigEndian.Uint64(b)-1 >= 1<<60 {
		return Reference{}, fmt.Errorf("%w: its reference is malformed", ErrDamaged)
	}
	return Reference{index, binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}, nil
}

// Encode returns the raft.Snapshot.Data.
func (r Reference) Encode() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, r.Size), r.Sum)
}

// Name returns the name of the file. Names sort by index.
func (r Reference) Name() string { return fmt.Sprintf("snapshot-%020d-%016x", r.Index, r.Sum) }

// survivingSnapshot returns the latest snapshot of a store that can name it without the log, or nil.
func survivingSnapshot(store SnapshotStore) *raft.Snapshot {
	finder, ok := store.(interface{ Latest() fs.FileInfo })
	if !ok || finder.Latest() == nil {
		return nil
	}
	file, r := finder.Latest(), Reference{}
	if _, err := fmt.Sscanf(file.Name(), "snapshot-%d-%x", &r.Index, &r.Sum); err != nil {
		return nil
	}
	size := uint64(file.Size())
	r.Size = size - (size+BlockSize+ChecksumSize-1)/(BlockSize+ChecksumSize)*ChecksumSize
	return &raft.Snapshot{Index: r.Index, Term: 1, Data: r.Encode(), External: true}
}

// Blocks returns the number of blocks in the file.
func (r Reference) Blocks() uint64 { return (r.Size + BlockSize - 1) / BlockSize }

// add extends the reference's size and hash by one block, which includes its checksum.
func (r *Reference) add(block []byte) {
	const prime = 1099511628211 // the FNV prime
	r.Size += uint64(len(block) - ChecksumSize)
	r.Sum = (r.Sum ^ uint64(binary.BigEndian.Uint32(block[len(block)-ChecksumSize:]))) * prime
}

func blockChecksum(index, number uint64, data []byte) uint32 {
	return crc32.Update(uint32(index+number), crc32.MakeTable(crc32.Castagnoli), data)
}

func checkBlock(index, number uint64, block []byte) error {
	end := len(block) - ChecksumSize
	if end <= 0 || binary.BigEndian.Uint32(block[end:]) != blockChecksum(index, number, block[:end]) {
		return fmt.Errorf("%w: block %d is cut off or has a wrong checksum", ErrDamaged, number)
	}
	return nil
}

// ReadBlock reads a block with its checksum into buffer, which has room for both, and checks it.
func ReadBlock(f io.ReaderAt, index, number uint64, buffer []byte) ([]byte, error) {
	n, err := f.ReadAt(buffer, int64(number)*(BlockSize+ChecksumSize))
	if err != nil && err != io.EOF { // a bad sector, or a wrong checksum in a file system that has its own
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return buffer[:n], checkBlock(index, number, buffer[:n])
}

// StoreState makes a snapshot without sessions durable.
func StoreState(store SnapshotStore, index uint64, state func(io.Writer) error) (Reference, error) {
	return writeSnapshot(store, index, nil, func(w *blockWriter) error { return state(w) }, nil)
}

// writeSnapshot makes a snapshot durable, unless quit is closed. It calls state once, even if the store fails.
func writeSnapshot(
	store SnapshotStore, index uint64, table []byte, state func(*blockWriter) error, quit <-chan struct{},
) (Reference, error) {
	w := &blockWriter{ref: Reference{Index: index}, block: make([]byte, 0, BlockSize+ChecksumSize), quit: quit}
	err := store.Create(func(file io.Writer) (string, error) {
		w.file = file
		_, _ = w.Write(append(binary.AppendUvarint(nil, uint64(len(table))), table...)) // an error stays in w.err
		if err := state(w); err != nil {
			return "", err
		}
		w.flush()
		return w.ref.Name(), w.err
	})
	if w.file == nil {
		w.err = err
		_ = state(w) // lets the state machine release its captured state
	}
	return w.ref, err
}

// blockWriter writes the content of a snapshot's file as blocks with checksums.
type blockWriter struct {
	file  io.Writer
	ref   Reference // covers the blocks so far
	block []byte
	quit  <-chan struct{}
	err   error
}

func (w *blockWriter) Write(b []byte) (n int, err error) {
	for n < len(b) && w.err == nil {
		part := b[n:min(len(b), n+BlockSize-len(w.block))]
		if w.block, n = append(w.block, part...), n+len(part); len(w.block) == BlockSize {
			w.flush()
		}
	}
	return n, w.err
}

func (w *blockWriter) flush() {
	if w.err == nil && isClosed(w.quit) {
		w.err = ErrStopped
	}
	if w.err != nil || len(w.block) == 0 {
		return
	}
	block := binary.BigEndian.AppendUint32(w.block, blockChecksum(w.ref.Index, w.ref.Blocks(), w.block))
	w.ref.add(block)
	_, w.err = w.file.Write(block)
	w.block = w.block[:0]
}

// blockReader reads the content of a snapshot's file.
type blockReader struct {
	file      io.ReaderAt
	want, got Reference
	buffer    []byte
	rest      []byte // unread part of the current block
	quit      <-chan struct{}
	err       error
}

func newBlockReader(file io.ReaderAt, ref Reference, quit <-chan struct{}) *blockReader {
	return &blockReader{
		file: file, want: ref, got: Reference{Index: ref.Index}, buffer: make([]byte, BlockSize+ChecksumSize), quit: quit,
	}
}

func (r *blockReader) Read(b []byte) (int, error) {
	if len(r.rest) == 0 && r.err == nil {
		r.rest, r.err = r.nextBlock()
	}
	if len(r.rest) == 0 {
		return 0, r.err
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

func (r *blockReader) ReadByte() (byte, error) {
	var b [1]byte
	_, err := r.Read(b[:])
	return b[0], err
}

func (r *blockReader) nextBlock() ([]byte, error) {
	if r.got == r.want {
		return nil, io.EOF
	}
	if isClosed(r.quit) {
		return nil, ErrStopped
	}
	block, err := ReadBlock(r.file, r.got.Index, r.got.Blocks(), r.buffer)
	if err != nil {
		return nil, err
	}
	r.got.add(block)
	if r.got.Size >= r.want.Size && r.got != r.want {
		return nil, fmt.Errorf("%w: the file has another snapshot", ErrDamaged)
	}
	return block[:len(block)-ChecksumSize], nil
}

// left returns how many bytes are still to be read.
func (r *blockReader) left() uint64 { return r.want.Size - r.got.Size + uint64(len(r.rest)) }

// sessions reads the session table at the beginning of the content.
func (r *blockReader) sessions() (sessionTable, error) {
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return nil, err
	}
	if size > min(r.left(), maxSessionTable) {
		return nil, errTable
	}
	table := make([]byte, size)
	if _, err := io.ReadFull(r, table); err != nil {
		return nil, err
	}
	return decodeSessionTable(table)
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// ReceiveBlocks verifies and writes all blocks of a snapshot file, and calls the callback written after each block.
func ReceiveBlocks(file io.Writer, want Reference, blocks <-chan []byte, written func()) error {
	got := Reference{Index: want.Index}
	for number := range want.Blocks() {
		block, ok := <-blocks
		if !ok {
			return ErrStopped
		}
		if err := checkBlock(want.Index, number, block); err != nil {
			return err
		}
		if _, err := file.Write(block); err != nil {
			return err
		}
		got.add(block)
		written()
	}
	if got != want {
		return fmt.Errorf("%w: its checksum is wrong", ErrDamaged)
	}
	return nil
}
