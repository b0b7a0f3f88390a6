package wal

import (
	"errors"
	"io"
	"log/slog"
	"slices"
	"testing"

	"tabraft/raft"
)

// discardLogger drops all log messages.
var discardLogger = slog.New(slog.DiscardHandler)

var (
	errFull  = errors.New("no space left on device")
	errPower = errors.New("power lost")
)

// memoryDisk is a disk with the two files of a log. It can fill up, or lose power.
type memoryDisk struct {
	a, b  memoryFile
	steps int // writes, syncs and truncations until power is lost; negative for never
	room  int // free bytes; negative for no limit
}

type memoryFile struct {
	disk    *memoryDisk
	name    string
	now     []byte
	durable []byte
}

func newMemory(log []byte) *memoryDisk {
	m := &memoryDisk{steps: -1, room: -1}
	m.a = memoryFile{m, "log-a", slices.Clone(log), slices.Clone(log)}
	m.b = memoryFile{disk: m, name: "log-b"}
	return m
}

func (m *memoryDisk) step() error {
	if m.steps == 0 {
		return errPower
	}
	if m.steps > 0 {
		m.steps--
	}
	return nil
}

// losePower simulates a power failure. share is the fraction of unsynced changes that reached the disk.
func (m *memoryDisk) losePower(share float64) {
	for _, f := range []*memoryFile{&m.a, &m.b} {
		// A prefix of the changed bytes reaches the disk. The file has either its old length or its new one.
		changed := int(float64(len(f.now)) * share)
		left := slices.Clone(f.durable)
		if share == 1 || len(f.now) > len(f.durable) {
			left = slices.Concat(f.now[:changed], f.durable[min(changed, len(f.durable)):])
		}
		f.now, f.durable = left, slices.Clone(left)
	}
	m.steps, m.room = -1, -1
}

func (m *memoryDisk) store() *Files { return NewFiles(&m.a, &m.b, discardLogger) }

func (f *memoryFile) Name() string         { return f.name }
func (f *memoryFile) Size() (int64, error) { return int64(len(f.now)), nil }
func (f *memoryFile) Close() error         { return nil }

func (f *memoryFile) ReadAt(b []byte, offset int64) (int, error) {
	if offset >= int64(len(f.now)) {
		return 0, io.EOF
	}
	n := copy(b, f.now[offset:])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memoryFile) WriteAt(b []byte, offset int64) (n int, err error) {
	if err = f.disk.step(); err != nil {
		b = b[:len(b)/2]
	}
	if room := f.disk.room; room >= 0 && len(b) > room {
		b, err = b[:room], errFull
	}
	if f.disk.room >= 0 {
		f.disk.room -= len(b)
	}
	if grow := int(offset) + len(b) - len(f.now); grow > 0 {
		f.now = append(f.now, make([]byte, grow)...)
	}
	return copy(f.now[offset:], b), err
}

func (f *memoryFile) Truncate(size int64) error {
	if err := f.disk.step(); err != nil {
		return err
	}
	f.now = f.now[:size]
	return nil
}

func (f *memoryFile) Sync() error {
	if err := f.disk.step(); err != nil {
		return err
	}
	f.durable = slices.Clone(f.now)
	return nil
}

func open(t testing.TB, s Store) *Log {
	t.Helper()
	l, err := Open(s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func load(t testing.TB, l *Log) raft.Stored {
	t.Helper()
	st, err := l.Load()
	if err != nil {
		t.Fatal(err)
	}
	return st
}

// stored returns the state in a store.
func stored(t testing.TB, s Store) raft.Stored {
	t.Helper()
	l := open(t, s)
	defer l.Close()
	return load(t, l)
}
