package tlsnet

import (
	"encoding/binary"
	"fmt"
	"io"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// record.go: the framing of records on a connection.

type kind uint8

const (
	kindHello kind = 1 + iota
	kindFrame
	kindPing
	kindPong
)

const (
	headBytes = 5
	// maxReport bounds the text of Node.StorageReport, in bytes.
	maxReport = 4 << 10
	idsBytes  = 16
	// readChunk is how much of a large record is read at once. After each chunk the node is told that the peer is
	// alive.
	readChunk = 32 << 10
)

// limits has the maximum body length for each kind of record.
var limits = [...]int{kindHello: idsBytes + maxReport, kindFrame: wire.MaxFrame, kindPing: maxReport, kindPong: 0}

func writeRecord(w io.Writer, k kind, body []byte) error {
	head := binary.BigEndian.AppendUint32(make([]byte, 0, headBytes), uint32(len(body)))
	if _, err := w.Write(append(head, byte(k))); err != nil {
		return err
	}
	_, err := w.Write(body)
	return err
}

// readRecord reads one record. It calls the callback heard between the chunks of a large record.
func readRecord(r io.Reader, heard func()) (kind, []byte, error) {
	var head [headBytes]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	length, k := binary.BigEndian.Uint32(head[:]), kind(head[4])
	if k == 0 || int(k) >= len(limits) || length > uint32(limits[k]) {
		return 0, nil, fmt.Errorf("it sends a record of kind %d with %d bytes", k, length)
	}
	body := make([]byte, length)
	rest := body
	for ; len(rest) > readChunk; rest = rest[readChunk:] {
		if _, err := io.ReadFull(r, rest[:readChunk]); err != nil {
			return 0, nil, err
		}
		heard()
	}
	_, err := io.ReadFull(r, rest)
	return k, body, err
}

// hello is the first record that each side of a connection sends: the ids of both servers, and a storage report.
type hello struct {
	from, to raft.ID
	report   string
}

func (h hello) write(w io.Writer) error {
	body := binary.BigEndian.AppendUint64(nil, uint64(h.from))
	body = binary.BigEndian.AppendUint64(body, uint64(h.to))
	return writeRecord(w, kindHello, append(body, h.report...))
}

func readHello(r io.Reader) (hello, error) {
	k, body, err := readRecord(r, func() {})
	if err != nil {
		return hello{}, err
	}
	if k != kindHello || len(body) < idsBytes {
		return hello{}, fmt.Errorf("it begins with a record of kind %d", k)
	}
	return hello{
		raft.ID(binary.BigEndian.Uint64(body)), raft.ID(binary.BigEndian.Uint64(body[8:])), string(body[idsBytes:]),
	}, nil
}
