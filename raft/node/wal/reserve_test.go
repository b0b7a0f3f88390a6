package wal

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// warningLog is a Logger that fails the test at a warning.
type warningLog struct {
	node.NoLog
	t *testing.T
}

func (c warningLog) Warn(message string, pairs ...any) { c.t.Error(message, pairs) }

// The process is killed after it has written records of various sizes. The sizes make the log end at each byte of the
// padding pattern, at the end of the padding, and beyond the padding.
func TestPaddingIsNotDamage(t *testing.T) {
	path := t.TempDir()
	file := filepath.Join(path, logNames[0])
	var records [][]byte
	open := func() *Dir {
		d, err := OpenDir(path, warningLog{t: t})
		must.Succeed(t, err)
		count := 0
		must.Succeed(t, d.Load(func(record []byte) error {
			if count++; count > len(records) || !bytes.Equal(record, records[count-1]) {
				t.Fatalf("record %d is %.20q", count, record)
			}
			return nil
		}))
		if count != len(records) {
			t.Fatalf("%d of %d records", count, len(records))
		}
		d.smallRecords = reserveAfter
		return d
	}
	add := func(d *Dir, size int) {
		records = append(records, bytes.Repeat([]byte{byte(len(records))}, size))
		must.Succeed(t, d.Append(append(make([]byte, RecordHeader), records[len(records)-1]...)))
	}
	size := func() int64 {
		info, err := os.Stat(file)
		must.Succeed(t, err)
		return info.Size()
	}
	const rest = reserveBytes - RecordHeader
	for _, last := range []int{1, 2, 3, 4, 5, 6, 7, 8, rest - 8, rest - 7, rest - 1, rest, rest + 1} {
		d := open()
		add(d, 100)
		if size() != d.size+reserveBytes {
			t.Fatalf("the file has %d bytes, the log %d", size(), d.size)
		}
		add(d, last)
		d.reserved = 0 // as if the process were killed
		must.Succeed(t, d.Close())
	}
	d := open()
	add(d, 100)
	must.Succeed(t, d.Close())
	if size() != d.size {
		t.Errorf("after Close the file has %d bytes, the log %d", size(), d.size)
	}
	must.Succeed(t, open().Close())
}
