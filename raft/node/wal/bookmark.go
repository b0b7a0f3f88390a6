package wal

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"tabraft/raft"
	"tabraft/raft/node"
)

// bookmark.go: opens a long log without reading all of it, for a state machine that already has the older entries. A
// goroutine reads the log behind its writer, as Open would, and regularly stores the result so far in the file
// "bookmark". The next start continues from there. The file is JSON, followed by its crc.
//
// A bookmark is only a shortcut, so it is written without a sync. A start reads the whole log if the bookmark is
// damaged or does not match the log, or if the directory may be a copy. Damage before the bookmark is found when those
// entries are needed, as it is for a snapshot.

const (
	bookmarkName = "bookmark"
	// bookmarkStep is how many bytes are appended between two bookmarks. A bookmark stays tailBytes behind the end.
	bookmarkStep = 2 << 20
	// maxBookmark bounds the file, in bytes. It is large only if many entries are uncommitted.
	maxBookmark = 16 << 20
)

// bookmark is the result of reading a log up to Offset.
type bookmark struct {
	Salt   [saltSize]byte
	Offset int64
	// LastAt and LastSum are the offset and the crc of the last record before Offset.
	LastAt  int64
	LastSum uint32

	Meta     Meta
	Recovery node.Recovery
	// The snapshot of Stored stands for the evicted entries, and Snapshot is the real one: see eviction.
	Stored   raft.Stored
	Snapshot *raft.Snapshot
}

// restore sets a log that is being opened to the bookmark.
func (b *bookmark) restore(l *Log) {
	*l.stored, l.meta, l.recovery = b.Stored, b.Meta, b.Recovery
	l.stored.Entries = slices.Clone(b.Stored.Entries) // later saves overwrite and clear them
	l.eviction = eviction{last: b.Stored.Snapshot, snapshot: b.Snapshot}
}

// bookmarks is the state of a Dir that keeps a bookmark.
type bookmarks struct {
	path string
	// startedAt is the size of the log when the latest update began. Only the log's writer uses it.
	startedAt     int64
	busy, closing atomic.Bool
	updating      sync.WaitGroup
	// latest is the last bookmark, or nil. Only the running update uses it.
	latest *bookmark
}

// OpenAtBookmark is like Open, but reads only the last few megabytes of a Dir that was opened this way before. It is
// for a node.DiskMachine that is also a node.Streamer, because any other state machine needs the whole log.
func OpenAtBookmark(store Store) (*Log, error) {
	dir, ok := store.(interface{ keepBookmarks() *bookmarks })
	if !ok {
		return Open(store)
	}
	l, marks := newLog(store), dir.keepBookmarks()
	if marks.latest != nil {
		marks.latest.restore(l)
	}
	if err := l.open(); err != nil {
		return nil, err
	}
	records := l.eviction.records
	l.eviction.records = func() ([]byte, error) {
		record, err := records()
		if errors.Is(err, ErrCorrupt) {
			_ = os.Remove(marks.path) // so that the next start checks the whole log, and says what to do
		}
		return record, err
	}
	return l, nil
}

// keepBookmarks makes Load skip the records before a bookmark that matches the log, and Append move that bookmark.
func (d *Dir) keepBookmarks() *bookmarks {
	marks := &bookmarks{path: filepath.Join(d.identity.path, bookmarkName)}
	if b := readBookmark(marks.path); b != nil && d.matches(b) {
		marks.latest, d.skipped = b, b.Offset-headerSize
	} else {
		_ = os.Remove(marks.path) // the file may not exist
	}
	d.bookmarks = marks
	return marks
}

// matches reports whether the log still has the records that a bookmark has covered. Load reports any error.
func (d *Dir) matches(b *bookmark) bool {
	was, known, _ := readLength(d.length)
	if !known || d.identity.isCopy(was.fingerprint) || d.chooseLogFile() != nil || d.header.salt != b.Salt {
		return false
	}
	size, _ := d.log().Size()
	in := io.NewSectionReader(d.log(), b.LastAt, b.Offset-b.LastAt)
	record, torn, err := readRecord(in, b.Salt[:], b.LastAt, size)
	return err == nil && torn == "" && crc32.Checksum(record, castagnoli) == b.LastSum
}

// readBookmark returns the bookmark in a file, or nil if that is missing or damaged.
func readBookmark(path string) *bookmark {
	if info, err := os.Stat(path); err != nil || info.Size() > maxBookmark {
		return nil
	}
	data, _ := os.ReadFile(path)
	end, b := len(data)-crc32.Size, &bookmark{}
	intact := end > 0 && binary.BigEndian.Uint32(data[end:]) == crc32.Checksum(data[:end], castagnoli)
	if !intact || json.Unmarshal(data[:end], b) != nil {
		return nil
	}
	return b
}

func (b *bookmark) write(path string) error {
	data := encodeJSON(b)
	data = binary.BigEndian.AppendUint32(data, crc32.Checksum(data, castagnoli))
	if len(data) > maxBookmark {
		return nil // the earlier bookmark stays
	}
	if err := os.WriteFile(path+".new", data, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// appended is called after each append. It starts an update of the bookmark if that is due.
func (m *bookmarks) appended(s *Files) {
	if m == nil {
		return
	}
	m.startedAt = min(m.startedAt, s.size) // a new log is shorter
	if s.size-m.startedAt < bookmarkStep || m.busy.Swap(true) {
		return
	}
	m.startedAt = s.size
	file, salt, size := s.log(), s.header.salt, s.size
	m.updating.Go(func() {
		defer m.busy.Store(false)
		// An update fails if a snapshot replaces the log meanwhile. The next one then starts from the beginning.
		if m.latest, _ = m.advance(file, salt, size); m.latest != nil {
			_ = m.latest.write(m.path) // an error only makes the next start slower
		}
	})
}

// advance reads from the latest bookmark up to the tail of a log, and returns the bookmark there. It returns nil for a
// log whose entries must stay in memory, or that contains a snapshot's data.
func (m *bookmarks) advance(file File, salt [saltSize]byte, size int64) (*bookmark, error) {
	l, b := newLog(nil), &bookmark{Salt: salt, Offset: headerSize}
	if m.latest != nil && m.latest.Salt == salt {
		b = m.latest
		b.restore(l)
	}
	in := bufio.NewReaderSize(io.NewSectionReader(file, b.Offset, size-b.Offset), evictStep)
	for b.Offset < size-tailBytes && !m.closing.Load() {
		record, torn, err := readRecord(in, salt[:], b.Offset, size)
		if torn != "" {
			err = fmt.Errorf("%w: %s", ErrCorrupt, torn)
		}
		if err == nil {
			err = eachItem(record, l.replay)
		}
		if err == nil {
			err = l.eviction.step(l.stored, len(record))
		}
		if err != nil {
			return nil, err
		}
		b.LastAt, b.LastSum = b.Offset, crc32.Checksum(record, castagnoli)
		b.Offset += RecordHeader + int64(len(record))
	}
	err := l.eviction.evictAllBut(l.stored, 0)
	if s := l.eviction.snapshot; err != nil || !l.eviction.inEffect(l.stored) || s != nil && !s.External {
		return nil, err
	}
	b.Meta, b.Recovery, b.Stored, b.Snapshot = l.meta, l.recovery, *l.stored, l.eviction.snapshot
	return b, nil
}

// close waits for a running update.
func (m *bookmarks) close() {
	if m != nil {
		m.closing.Store(true)
		m.updating.Wait()
	}
}
