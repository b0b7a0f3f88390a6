package wal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

const (
	// Version is the version of the log's format.
	Version = 3

	magic      = "tabraft\n"
	headerSize = 40
	saltSize   = 8
	// RecordHeader is the length of a record's header, which the Store fills in.
	RecordHeader = 12
	// itemHeader is the length of an item's header.
	itemHeader = 5
)

// Kinds of items.
const (
	itemSave byte = 1 // wire.AppendSave
	itemMeta byte = 2 // JSON of Meta
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var (
	// ErrVersion: a newer version of this package has written the log. Open leaves such a log unchanged.
	ErrVersion = errors.New("written by a newer tabraft: update this program")
	// ErrCorrupt: a file has damage that no crash can cause.
	ErrCorrupt = errors.New("damaged")
)

// header is the beginning of a log.
type header struct {
	generation uint64 // higher in a newer log
	whole      int64  // how many bytes of the file were durable before it became the log
	salt       [saltSize]byte
}

func (h *header) bytes() []byte {
	b := binary.BigEndian.AppendUint32([]byte(magic), Version)
	b = append(b, h.salt[:]...)
	b = binary.BigEndian.AppendUint64(b, h.generation)
	b = binary.BigEndian.AppendUint64(b, uint64(h.whole))
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// readHeader reads the beginning of a file.
func readHeader(f File, size int64) (*header, error) {
	b := make([]byte, min(size, headerSize))
	if _, err := f.ReadAt(b, 0); err != nil && err != io.EOF {
		return nil, err
	}
	if len(b) >= 12 && string(b[:8]) == magic && binary.BigEndian.Uint32(b[8:]) != Version {
		return nil, fmt.Errorf("%w (format %d, here %d)", ErrVersion, binary.BigEndian.Uint32(b[8:]), Version)
	}
	if len(b) < headerSize || string(b[:8]) != magic ||
		crc32.Checksum(b[:36], castagnoli) != binary.BigEndian.Uint32(b[36:]) {
		return nil, errNoHeader
	}
	return &header{salt: [saltSize]byte(b[12:20]), generation: binary.BigEndian.Uint64(b[20:]),
		whole: int64(binary.BigEndian.Uint64(b[28:]))}, nil
}

var errNoHeader = fmt.Errorf("offset 0: %w: not the beginning of a log", ErrCorrupt)

// recordCheck returns the check field for a record at offset with a payload of length bytes.
func recordCheck(salt []byte, offset int64, length uint32) uint32 {
	var b [saltSize + 12]byte
	copy(b[:], salt)
	binary.BigEndian.PutUint64(b[saltSize:], uint64(offset))
	binary.BigEndian.PutUint32(b[saltSize+8:], length)
	return crc32.Checksum(b[:], castagnoli)
}

// finishRecord fills in the header of a record that will be written at offset.
func finishRecord(record, salt []byte, offset int64) {
	length := uint32(len(record) - RecordHeader)
	binary.BigEndian.PutUint32(record, length)
	binary.BigEndian.PutUint32(record[4:], recordCheck(salt, offset, length))
	binary.BigEndian.PutUint32(record[8:], crc32.Checksum(record[RecordHeader:], castagnoli))
}

// appendItemHeader begins an item of size bytes in a record.
func appendItemHeader(record []byte, kind byte, size int) []byte {
	return append(binary.BigEndian.AppendUint32(record, uint32(size)), kind)
}

// eachItem calls f for every item of a payload.
func eachItem(payload []byte, f func(kind byte, item []byte) error) error {
	for len(payload) > 0 {
		if len(payload) < itemHeader {
			return errors.New("an item's header is cut off")
		}
		n, kind := binary.BigEndian.Uint32(payload), payload[4]
		payload = payload[itemHeader:]
		if uint64(n) > uint64(len(payload)) {
			return fmt.Errorf("an item of %d bytes in a payload with %d left", n, len(payload))
		}
		if err := f(kind, payload[:n:n]); err != nil {
			return err
		}
		payload = payload[n:]
	}
	return nil
}

// replay reads a log of size bytes from an offset, and calls f for every record. It returns the offset after the
// last intact record. Anything after this offset was being written when the server crashed.
func replay(log io.ReaderAt, h *header, from, size int64, f func(payload []byte) error) (end int64, err error) {
	salt := h.salt[:]
	end = from
	in := bufio.NewReaderSize(io.NewSectionReader(log, end, size-end), int(min(size, 1<<20)))
	for end < size {
		payload, torn, err := readRecord(in, salt, end, size)
		if err != nil {
			return 0, err
		}
		if torn == "" {
			switch err := f(payload); {
			case errors.Is(err, ErrVersion):
				return 0, fmt.Errorf("offset %d: %w", end, err)
			case err != nil:
				return 0, fmt.Errorf("offset %d: %w: %w", end, ErrCorrupt, err)
			}
			end += RecordHeader + int64(len(payload))
			continue
		}
		if end < h.whole {
			return 0, fmt.Errorf("offset %d: %w: %s, among the %d bytes that were there from the beginning", end, ErrCorrupt,
				torn, h.whole)
		}
		later, found, err := findRecord(log, salt, end+1, size)
		if err != nil {
			return 0, err
		}
		if found {
			return 0, fmt.Errorf("offset %d: %w: %s, yet there is another record at %d", end, ErrCorrupt, torn, later)
		}
		break
	}
	if end < h.whole {
		return 0, fmt.Errorf("offset %d: %w: the log is cut off, %d bytes were there from the beginning", end, ErrCorrupt,
			h.whole)
	}
	return end, nil
}

// readRecord reads the record at offset. If the record is damaged, the result torn describes the damage.
func readRecord(in io.Reader, salt []byte, offset, size int64) (payload []byte, torn string, err error) {
	var h [RecordHeader]byte
	if size-offset < RecordHeader {
		return nil, "a record's header is cut off", nil
	}
	if _, err := io.ReadFull(in, h[:]); err != nil {
		return nil, "", err
	}
	length := binary.BigEndian.Uint32(h[:])
	switch {
	case binary.BigEndian.Uint32(h[4:]) != recordCheck(salt, offset, length):
		return nil, "a record's header is damaged", nil
	case length == 0 || length > maxPayload:
		return nil, fmt.Sprintf("a record of %d bytes", length), nil
	case int64(length) > size-offset-RecordHeader:
		return nil, "a record is cut off", nil
	}
	payload = make([]byte, length)
	if _, err := io.ReadFull(in, payload); err != nil {
		return nil, "", err
	}
	if crc32.Checksum(payload, castagnoli) != binary.BigEndian.Uint32(h[8:]) {
		return nil, "a record's checksum is wrong", nil
	}
	return payload, "", nil
}

// findRecord searches for the header of a record at offset from or later.
func findRecord(log io.ReaderAt, salt []byte, from, size int64) (offset int64, found bool, err error) {
	const step = 1 << 20
	buf := make([]byte, step+7)
	for ; from < size; from += step {
		n, err := log.ReadAt(buf[:min(int64(len(buf)), size-from)], from)
		if err != nil && err != io.EOF {
			return 0, false, err
		}
		for i := 0; i+8 <= n; i++ {
			length := binary.BigEndian.Uint32(buf[i:])
			if length == 0 || length > maxPayload {
				continue
			}
			at := from + int64(i)
			if binary.BigEndian.Uint32(buf[i+4:]) == recordCheck(salt, at, length) {
				return at, true, nil
			}
		}
	}
	return 0, false, nil
}
