package replica

import (
	"bufio"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
	"sync/atomic"
)

// State is the state machine of all contenders: a key-value store with integer keys. A command is a 4-byte key followed
// by the value. Values never change in place, so a snapshot captures the state by copying the slice of values.
type State struct {
	values [][]byte
	// bytes is the total size of the values, and sum is a checksum of all keys and values. Any goroutine may read both.
	bytes atomic.Int64
	sum   atomic.Uint32
}

// Apply applies a command.
func (s *State) Apply(command []byte) {
	s.set(int(binary.BigEndian.Uint32(command)), slices.Clone(command[4:]))
}

func (s *State) set(key int, value []byte) {
	for len(s.values) <= key {
		s.values = append(s.values, nil)
	}
	old := s.values[key]
	s.values[key] = value
	s.sum.Add(checksum(key, value) - checksum(key, old))
	s.bytes.Add(int64(len(value) - len(old)))
}

func checksum(key int, value []byte) uint32 { return uint32(key+1) * crc32.ChecksumIEEE(value) }

// Capture returns a function that writes the current state: the length and the bytes of each value.
func (s *State) Capture() func(io.Writer) error {
	values := slices.Clone(s.values)
	return func(to io.Writer) error {
		w := bufio.NewWriterSize(to, 64<<10)
		for _, v := range values {
			w.Write(binary.AppendUvarint(w.AvailableBuffer(), uint64(len(v))))
			if _, err := w.Write(v); err != nil {
				return err
			}
		}
		return w.Flush()
	}
}

// Restore replaces the state by a captured one.
func (s *State) Restore(from io.Reader) error {
	s.values = nil
	s.bytes.Store(0)
	s.sum.Store(0)
	r := bufio.NewReaderSize(from, 64<<10)
	for key := 0; ; key++ {
		size, err := binary.ReadUvarint(r)
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		value := make([]byte, size)
		if _, err := io.ReadFull(r, value); err != nil {
			return err
		}
		s.set(key, value)
	}
}
