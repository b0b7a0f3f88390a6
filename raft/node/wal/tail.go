package wal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// tail.go: opens a long log without holding it in memory. The log of a large state can be as large as the state. So
// Open evicts the older committed entries of a Dir as soon as it has checked them. They are read from the disk again
// when they are needed.

const (
	// tailBytes is how many bytes of the newest entries stay in memory, for followers that lag a little.
	tailBytes = 2 << 20
	// evictStep is how many bytes are read between two evictions.
	evictStep = 1 << 20
	// entryOverhead is the memory that an entry takes besides its data.
	entryOverhead = 64
)

// rereader is a Store whose records can be read again.
type rereader interface {
	// reread returns a function that returns the records that Load has read, one per call. That function may be called
	// at the same time as the methods of Store, and fails once the records have been replaced.
	reread() (next func() ([]byte, error))
}

func (d *Dir) reread() func() ([]byte, error) {
	file, salt, offset, size := d.log(), d.header.salt, int64(headerSize), d.size
	in := bufio.NewReader(io.NewSectionReader(file, offset, size-offset))
	return func() ([]byte, error) {
		record, torn, err := readRecord(in, salt[:], offset, size)
		if torn != "" {
			err = fmt.Errorf("offset %d: %w: %s", offset, ErrCorrupt, torn)
		}
		offset += RecordHeader + int64(len(record))
		return record, withName(file, err)
	}
}

// eviction describes the entries that Open has evicted.
type eviction struct {
	// snapshot is the log's real snapshot. last is a snapshot without data that covers the evicted entries. It replaces
	// the real one in Log.stored, so that wire.ReplaySave can check later saves.
	last, snapshot *raft.Snapshot
	unchecked      int // bytes read since the last attempt to evict
	records        func() ([]byte, error)
}

// inEffect reports whether st is missing evicted entries. That is no longer the case after a later save with a
// snapshot.
func (e *eviction) inEffect(st *raft.Stored) bool { return e.last != nil && st.Snapshot == e.last }

// step is called after each record, and evicts the committed entries before the tail. The last committed entry stays.
func (e *eviction) step(st *raft.Stored, recordSize int) error {
	if e.unchecked += recordSize; e.unchecked < evictStep {
		return nil
	}
	e.unchecked = 0
	return e.evictAllBut(st, tailBytes)
}

// evictAllBut evicts the committed entries before a tail of the given number of bytes.
func (e *eviction) evictAllBut(st *raft.Stored, tail int) error {
	count := len(st.Entries)
	for kept := 0; count > 0 && (kept < tail || st.Entries[count-1].Index >= st.HardState.Commit); count-- {
		kept += entryOverhead + len(st.Entries[count-1].Data)
	}
	if count == 0 {
		return nil
	}
	if !e.inEffect(st) {
		e.snapshot = st.Snapshot
	}
	err := evict(st, count)
	e.last = st.Snapshot
	return err
}

// evict replaces the first entries of st, and its snapshot, with a snapshot that has no data.
func evict(st *raft.Stored, count int) (err error) {
	last := &raft.Snapshot{Index: st.Entries[count-1].Index, Term: st.Entries[count-1].Term}
	if s := st.Snapshot; s != nil {
		last.Configuration, last.ConfigurationIndex = s.Configuration, s.ConfigurationIndex
	}
	for _, e := range st.Entries[:count] {
		if e.Kind == raft.EntryConfiguration {
			if last.Configuration, err = raft.DecodeConfiguration(e.Data); err != nil {
				return fmt.Errorf("entry %d: %w", e.Index, err)
			}
			last.ConfigurationIndex = e.Index
		}
	}
	clear(st.Entries[:count]) // lets the garbage collector free the entries' records
	st.Snapshot, st.Entries = last, st.Entries[count:]
	return nil
}

// reader returns a function that returns the next batch of evicted entries at each call. That function replays the
// saves again, because an entry in an early record may have been overwritten before it was committed.
func (e *eviction) reader() func() ([]raft.Entry, error) {
	var st raft.Stored
	records, end := e.records, e.last.Index
	replay := func(kind byte, item []byte) error {
		if kind != itemSave {
			return nil
		}
		return wire.ReplaySave(&st, item)
	}
	return func() ([]raft.Entry, error) {
		for read := 0; ; {
			last := min(st.HardState.Commit, end)
			if (read >= evictStep || last == end) && len(st.Entries) > 0 && st.Entries[0].Index <= last {
				entries := slices.Clone(st.Entries[:last-st.Entries[0].Index+1])
				return entries, evict(&st, len(entries))
			}
			record, err := records()
			if err == nil {
				err = eachItem(record, replay)
			}
			if err != nil {
				return nil, fmt.Errorf("wal: %w", err)
			}
			read += len(record)
		}
	}
}

// LoadTail is like Load, but may leave the older committed entries of a long log on the disk. Then it sets
// raft.Stored.Evicted, and each call of readEvicted returns some more of those entries, in order, up to the last one.
// readEvicted may be called from any goroutine, but not concurrently. It fails if a save with a snapshot has replaced
// the log.
func (l *Log) LoadTail() (st raft.Stored, readEvicted func() ([]raft.Entry, error), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stored == nil {
		return st, nil, errors.New("wal: already loaded")
	}
	if st = *l.stored; l.eviction.inEffect(&st) {
		st.Snapshot, st.Evicted, readEvicted = l.eviction.snapshot, l.eviction.last, l.eviction.reader()
	}
	l.stored, l.eviction = nil, eviction{}
	return st, readEvicted, nil
}
