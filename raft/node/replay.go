package node

import (
	"io"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// replay.go: reads and prepares the directory of a server that is not running.

// Replay sets a state machine to the state at the end of a stopped server's log, and returns the position of the last
// entry. Unlike a running server, it also applies the entries that are not known to be committed, because some of
// them may have been acknowledged. It calls storage.Load, and saves nothing. If the log is empty, the
// result is the latest snapshot in a store from wal.OpenReadOnly, whose term is unknown and given as 1. A
// DiskMachine must have a new database.
func Replay(storage Storage, store SnapshotStore, m StateMachine) (ReadResult, error) {
	st, readEvicted, err := loadTail(storage)
	if err != nil {
		return ReadResult{}, err
	}
	return machine.Replay(m, store, st, readEvicted)
}

// StoreSnapshot writes a state into a store, as the initial state of a new cluster. It returns an external snapshot,
// which the caller completes with its term and configuration, and saves.
func StoreSnapshot(store SnapshotStore, index uint64, state func(io.Writer) error) (*raft.Snapshot, error) {
	ref, err := machine.StoreState(store, index, state)
	if err != nil {
		return nil, err
	}
	return &raft.Snapshot{Index: index, Data: ref.Encode(), External: true}, nil
}

// Capture returns a function that writes the current state of a machine. That must be called exactly once.
func Capture(m StateMachine) func(io.Writer) error {
	write, _ := machine.Capture(m)
	return write
}
