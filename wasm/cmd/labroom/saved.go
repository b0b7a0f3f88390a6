package main

import (
	"fmt"
	"sync"

	"tabraft/raft/node/wal"
)

// maxSaved limits the total size of the state and the snapshot that a student's Raft saves, in bytes.
const maxSaved = 64 << 20

// saved is the persistent state of the student's server in this tab. The store holds one record, which each save
// replaces. The record is encoded as a message whose body is Raft's state followed by the snapshot, and whose offset is
// where the snapshot starts. A new program starts without state, because it may use a different encoding.
type saved struct {
	mu     sync.Mutex
	store  wal.Store
	record []byte // empty if nothing was saved
}

func openSaved(store wal.Store) (*saved, error) {
	s := &saved{store: store}
	err := store.Load(func(record []byte) error {
		s.record = record
		return nil
	})
	return s, err
}

// noteStart reports whether a program has started here before. At its first start it saves an empty state, so that
// the restart of a program that never saves can be told from a first start.
func (s *saved) noteStart(program uint64) (restarted bool, err error) {
	s.mu.Lock()
	restarted = len(s.record) > 0 && readMessage(s.record).program == program
	s.mu.Unlock()
	if restarted {
		return true, nil
	}
	return false, s.save(program, []byte{}, []byte{})
}

// load returns the state and the snapshot that the given program saved last, or nil if it saved nothing.
func (s *saved) load(program uint64) (state, snapshot []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := readMessage(s.record)
	if m.program != program || m.offset > len(m.body) {
		return nil, nil
	}
	return m.body[:m.offset], m.body[m.offset:]
}

// save returns once state and snapshot are durable. A nil argument means that the program sent an invalid value.
func (s *saved) save(program uint64, state, snapshot []byte) error {
	if state == nil || snapshot == nil || len(state)+len(snapshot) > maxSaved {
		return fmt.Errorf("state and snapshot must be bytes, at most %d MiB in total", maxSaved>>20)
	}
	m := message{program: program, offset: len(state), body: state}
	record := m.appendTo(make([]byte, wal.RecordHeader, wal.RecordHeader+messageHeader+len(state)+len(snapshot)))
	record = append(record, snapshot...)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.store.Replace(record); err != nil {
		return err
	}
	s.record = record[wal.RecordHeader:]
	return nil
}
