package wal

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"sync"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/wire"
)

const (
	// MaxPending bounds the saves that wait for the store, in bytes. If a save exceeds the limit, that save and all
	// later ones fail: a server cannot run with a disk that is so far behind.
	MaxPending = 256 << 20
	// MaxSnapshot bounds a save with a snapshot, in bytes. Such a save does not count towards
	// MaxPending.
	MaxSnapshot = 768 << 20
	// maxPayload bounds a record's payload. One record gets everything that is pending.
	maxPayload = MaxSnapshot + MaxPending
	// SpaceNeeded is how many bytes must be free before a server resumes after its disk was full.
	SpaceNeeded = 2 << 20
	// keepBuffer is the largest buffer kept for the next record, in bytes. Bulk writes make records of about 8 MB.
	keepBuffer = 12 << 20
)

var (
	// ErrClosed: the log was closed.
	ErrClosed = errors.New("closed")
	// ErrPending: MaxPending is exceeded.
	ErrPending = fmt.Errorf("more than %d bytes wait for the disk", MaxPending)
	// ErrSnapshot: MaxSnapshot is exceeded.
	ErrSnapshot = fmt.Errorf("a snapshot of more than %d bytes", MaxSnapshot)
)

// Store keeps the records of one log. It fills in the header of each record that it writes: the
// first RecordHeader bytes. Load returns records without their headers. One goroutine at a time
// uses a Store. After a write has failed, only Load and Close are called.
type Store interface {
	// Load calls f for every record, the oldest first. f may keep the slice.
	Load(f func(record []byte) error) error
	// Append durably adds a record after the existing records.
	Append(record []byte) error
	// Replace durably replaces all records with the given record. A crash leaves either the old records or the new
	// record.
	Replace(record []byte) error
	// HasSpace returns an error if there is no space for SpaceNeeded more bytes. It is called after Load.
	HasSpace() error
	Close() error
}

// Meta describes the server that a log belongs to.
type Meta struct {
	Room    string  `json:"room"`    // the room's id
	Link    string  `json:"link"`    // the room's newest link
	ID      raft.ID `json:"id"`      // the server's id
	Cluster uint64  `json:"cluster"` // the cluster's id; 0 while it is unknown
	// Secret lets a server prove that it is the owner of this id.
	Secret [16]byte `json:"secret"`
}

// Log is the write-ahead log of one incarnation of a server. Save may be called from one goroutine at a time, and the
// other methods from any goroutine.
type Log struct {
	store Store
	// written is closed when the writer goroutine has ended.
	written chan struct{}

	mu      sync.Mutex
	wake    *sync.Cond   // signaled when pending grows or closed is set
	stored  *raft.Stored // nil after Load
	meta    Meta
	pending []byte // the next record; empty or longer than RecordHeader
	waiting int    // bytes of pending that count towards MaxPending
	// replace is set if pending begins with a snapshot. Then pending replaces all records.
	replace bool
	// snapshot is the data of the snapshot that pending begins with. The writer inserts it into pending at the offset
	// given by the field at.
	snapshot []byte
	at       int
	done     []func(error) // the callbacks of the saves in pending
	err      error         // the first error; nothing is written after it
	closed   bool
	recovery node.Recovery
	// promote is set if pending continues records that Prepare has staged. replacing is set while the writer replaces
	// the log. See prepare.go.
	promote, replacing bool
	prepared           *preparation
	eviction           eviction // see tail.go
}

var _ node.Storage = (*Log)(nil)

// Open reads the stored records. The caller must close the store, after the log.
func Open(store Store) (*Log, error) {
	l := newLog(store)
	if err := l.open(); err != nil {
		return nil, err
	}
	return l, nil
}

func newLog(store Store) *Log {
	l := &Log{store: store, written: make(chan struct{}), stored: &raft.Stored{}}
	l.wake = sync.NewCond(&l.mu)
	return l
}

// open replays the records that the store loads, and starts the writer.
func (l *Log) open() error {
	again, canReread := l.store.(rereader)
	err := l.store.Load(func(record []byte) error {
		// Browsers have no Dir, so the linker can leave the eviction out of tab.wasm.
		if err := eachItem(record, l.replay); err != nil || !canReread || runtime.GOOS == "js" {
			return err
		}
		return l.eviction.step(l.stored, len(record))
	})
	if err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	if canReread {
		l.eviction.records = again.reread()
	}
	go l.write()
	return nil
}

func (l *Log) replay(kind byte, item []byte) error {
	switch {
	case kind == itemSave && (len(item) == 0 || item[0] <= wire.SaveVersion):
		return wire.ReplaySave(l.stored, item)
	case kind == itemMeta:
		return errors.Join(json.Unmarshal(item, &l.meta), json.Unmarshal(item, &l.recovery))
	}
	return fmt.Errorf("%w (an item of kind %d)", ErrVersion, kind)
}

// Load returns the state that Open read, including the saves since then, so that a program can save raft.Bootstrap and
// start the first server of a cluster at once. Load can be called only once.
func (l *Log) Load() (raft.Stored, error) {
	st, readEvicted, err := l.LoadTail()
	if st.Evicted == nil {
		return st, err
	}
	var older []raft.Entry
	for len(older) == 0 || older[len(older)-1].Index < st.Evicted.Index {
		entries, err := readEvicted()
		if err != nil {
			return raft.Stored{}, err
		}
		older = append(older, entries...)
	}
	st.Evicted, st.Entries = nil, append(older, st.Entries...)
	return st, nil
}

// Meta returns the last Meta that SetMeta stored, even before a restart, or the zero Meta if there is none.
func (l *Log) Meta() Meta {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.meta
}

// SetMeta stores m before it returns. m must have a server id, and the id in a log never changes.
func (l *Log) SetMeta(m Meta) error {
	if was := l.Meta().ID; m.ID == raft.None || was != raft.None && was != m.ID {
		return fmt.Errorf("wal: the log is server %v's, not %v's", was, m.ID)
	}
	stored := make(chan error, 1)
	l.mu.Lock()
	l.meta = m
	text := encodeJSON(m)
	l.add(itemMeta, len(text), false, func(b []byte) []byte { return append(b, text...) },
		func(err error) { stored <- err })
	l.mu.Unlock()
	return <-stored
}

// Save queues s for the store and returns at once. The caller may change s afterwards, except for the
// data of its snapshot. Until Close, one goroutine calls the done functions, in the order of the saves.
// done must neither block for long nor call Close. After the first error, such as a full disk, every save
// fails with this error.
func (l *Log) Save(s *raft.Save, done func(error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stored != nil { // Load has not been called yet
		if err := wire.ReplaySave(l.stored, wire.AppendSave(nil, s)); err != nil {
			l.fail(err)
		}
	}
	replaces := s.Snapshot != nil
	if replaces {
		s, l.promote = l.unpreparedPart(s)
	}
	l.add(itemSave, wire.SaveSize(s), replaces, func(b []byte) []byte {
		if s.Snapshot == nil {
			return wire.AppendSave(b, s)
		}
		b = wire.AppendSaveHead(b, s)
		l.snapshot, l.at = s.Snapshot.Data, len(b)
		return wire.AppendSaveTail(b, s)
	}, done)
}

// add puts an item of size bytes into the next record. encode appends the item's bytes. The caller holds l.mu.
func (l *Log) add(kind byte, size int, replaces bool, encode func([]byte) []byte, done func(error)) {
	if l.closed {
		go done(fmt.Errorf("wal: %w", ErrClosed))
		return
	}
	if err := l.makeRoom(itemHeader+size, replaces); err != nil {
		l.fail(err)
	}
	if l.err == nil {
		l.pending = encode(appendItemHeader(l.pending, kind, size))
	}
	l.done = append(l.done, done)
	l.wake.Signal()
}

// makeRoom prepares pending for an item of size bytes. The caller holds l.mu.
func (l *Log) makeRoom(size int, replaces bool) error {
	if replaces {
		if size > MaxSnapshot {
			return ErrSnapshot
		}
		// The snapshot replaces everything that is stored or pending, except meta.
		l.pending, l.waiting, l.replace = l.pending[:0], 0, true
	} else if l.waiting+size > MaxPending {
		return ErrPending
	} else {
		l.waiting += size
	}
	if len(l.pending) == 0 {
		l.pending = append(l.pending, make([]byte, RecordHeader)...)
	}
	if replaces && l.meta.ID != raft.None {
		text := encodeJSON(l.meta)
		l.pending = append(appendItemHeader(l.pending, itemMeta, len(text)), text...)
	}
	if replaces && l.recovery != (node.Recovery{}) {
		text := encodeJSON(l.recovery)
		l.pending = append(appendItemHeader(l.pending, itemMeta, len(text)), text...)
	}
	return nil
}

// fail keeps the first error. The caller holds l.mu.
func (l *Log) fail(err error) {
	if l.err == nil {
		l.err = fmt.Errorf("wal: %w", err)
	}
}

// write is the writer goroutine. It takes the pending record, makes it durable, and calls the callbacks of its saves.
// It ends when the log is closed and nothing is pending.
func (l *Log) write() {
	defer close(l.written)
	var record []byte
	var done []func(error)
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		for len(l.done) == 0 && !l.closed {
			l.wake.Wait()
			// An fsync blocks its thread for a while. So first yield to the goroutines that send the same entries to
			// the followers, because a commit waits longer for the followers than for this disk. In a browser the
			// entries are already sent, and yielding would delay the acknowledgment until the earlier entries are
			// applied.
			if runtime.GOOS != "js" {
				l.mu.Unlock()
				runtime.Gosched()
				l.mu.Lock()
			}
		}
		if len(l.done) == 0 {
			return
		}
		record, l.pending = l.pending, record[:0]
		done, l.done = l.done, done[:0]
		replace, snapshot, at := l.replace, l.snapshot, l.at
		promote := l.promote
		l.waiting, l.replace, l.snapshot, l.promote, l.replacing = 0, false, nil, false, replace
		err := l.err
		l.mu.Unlock()
		switch {
		case err != nil:
		case promote:
			err = l.store.(stager).promote(record)
		case replace:
			err = l.store.Replace(insertSnapshot(record, at, snapshot))
		default:
			err = l.store.Append(record)
		}
		if cap(record) > keepBuffer {
			record = nil
		}
		l.mu.Lock()
		l.replacing = false
		if err != nil {
			l.fail(err)
			err = l.err
		}
		l.mu.Unlock()
		for i, f := range done {
			f(err)
			done[i] = nil
		}
		l.mu.Lock()
	}
}

// insertSnapshot returns a copy of record with the snapshot inserted at an offset. It copies in parts and yields
// between them, so that a browser's server is not blocked.
func insertSnapshot(record []byte, at int, snapshot []byte) []byte {
	whole := append(make([]byte, 0, len(record)+len(snapshot)), record[:at]...)
	for len(snapshot) > maxPart {
		whole, snapshot = append(whole, snapshot[:maxPart]...), snapshot[maxPart:]
		pause()
	}
	return append(append(whole, snapshot...), record[at:]...)
}

// Close waits until all saves are durable and reported. It returns the first error of a save, if
// there was one. Later saves fail with ErrClosed.
func (l *Log) Close() error {
	l.mu.Lock()
	l.closed = true
	l.wake.Signal()
	l.mu.Unlock()
	<-l.written
	return l.err
}
