package tester

import (
	"bytes"
	"reflect"
	"sync"
)

// A Store keeps a Persister's state durably, beyond the end of the process, for example in a file or a browser's
// database.
type Store interface {
	// Save atomically replaces the saved state and snapshot, and returns once they are durable. It is never called
	// concurrently, and must not keep or modify the slices. Raft relies on the state after Save returns, so a store
	// that cannot save must stop the server instead of returning.
	Save(raftstate, snapshot []byte)
}

// A Persister holds the persistent state of one server: Raft's own state and the service's latest
// snapshot. A restarted server finds the state of the last save. All methods may be called from any
// goroutine. They copy their arguments and results.
type Persister struct {
	mu        sync.Mutex
	raftstate []byte
	snapshot  []byte
	saves     int
	store     Store
	// nilIfEmpty is set for a Raft of the years until 2020, whose Persister returned nil if nothing was saved.
	nilIfEmpty bool
}

// MakePersister returns an empty Persister that keeps its state in memory.
func MakePersister() *Persister {
	return &Persister{}
}

// NewPersister returns a Persister with a state that was loaded from store. It saves to store. If
// store is nil, it keeps the state in memory only.
func NewPersister(raftstate, snapshot []byte, store Store) *Persister {
	return &Persister{raftstate: bytes.Clone(raftstate), snapshot: bytes.Clone(snapshot), store: store}
}

// As converts the Persister to type t. t must be a type to which a *Persister is assignable, or a pointer to a struct
// whose first field is a *Persister, which students use to add methods. ok is false for any other type.
func (ps *Persister) As(t reflect.Type) (value reflect.Value, ok bool) {
	value = reflect.ValueOf(ps)
	if value.Type().AssignableTo(t) {
		return value, true
	}
	if t.Kind() != reflect.Pointer || t.Elem().Kind() != reflect.Struct || t.Elem().NumField() == 0 {
		return value, false
	}
	if first := t.Elem().Field(0); first.Type != value.Type() || !first.IsExported() {
		return value, false
	}
	around := reflect.New(t.Elem())
	around.Elem().Field(0).Set(value)
	return around, true
}

// Save replaces Raft's state and the snapshot in one step, so after a crash both are old or both
// are new. (2023 and later.)
func (ps *Persister) Save(raftstate, snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.save(bytes.Clone(raftstate), bytes.Clone(snapshot))
}

// SaveRaftState replaces Raft's state and keeps the snapshot. (Until 2022.)
func (ps *Persister) SaveRaftState(state []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.save(bytes.Clone(state), ps.snapshot)
}

// SaveSnapshot replaces the snapshot and keeps Raft's state. (2016, 2017 and COS-418.)
func (ps *Persister) SaveSnapshot(snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.save(ps.raftstate, bytes.Clone(snapshot))
}

// SaveStateAndSnapshot is the name of Save from 2018 to 2022.
func (ps *Persister) SaveStateAndSnapshot(state, snapshot []byte) {
	ps.Save(state, snapshot)
}

func (ps *Persister) save(raftstate, snapshot []byte) {
	if ps.store != nil {
		ps.store.Save(raftstate, snapshot)
	}
	ps.raftstate, ps.snapshot = raftstate, snapshot
	ps.saves++
}

// ReadRaftState returns Raft's last saved state. As in the course, the result is empty rather than nil if nothing was
// saved.
func (ps *Persister) ReadRaftState() []byte {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return ps.read(ps.raftstate)
}

func (ps *Persister) read(saved []byte) []byte {
	if ps.nilIfEmpty && len(saved) == 0 {
		return nil
	}
	return append([]byte{}, saved...)
}

// RaftStateSize returns the number of bytes of Raft's state.
func (ps *Persister) RaftStateSize() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return len(ps.raftstate)
}

// ReadSnapshot returns the last saved snapshot. As in the course, the result is empty rather than nil if nothing was
// saved.
func (ps *Persister) ReadSnapshot() []byte {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return ps.read(ps.snapshot)
}

// SnapshotSize returns the number of bytes of the snapshot.
func (ps *Persister) SnapshotSize() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return len(ps.snapshot)
}

// Saves returns the number of saves.
func (ps *Persister) Saves() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return ps.saves
}

// Copy returns a separate Persister with the same contents, in memory only. After a crash, a tester
// gives a copy to the restarted server. Remaining goroutines of the crashed server cannot write
// into it.
func (ps *Persister) Copy() *Persister {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return NewPersister(ps.raftstate, ps.snapshot, nil)
}

// Checkpoint is the name of Copy since 2026.
func (ps *Persister) Checkpoint() *Persister { return ps.Copy() }
