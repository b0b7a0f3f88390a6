package machine

import (
	"errors"

	"tabraft/raft"
	"tabraft/raft/node/internal/capacity"
)

// replay.go: rebuilds the state of a stopped server, on the caller's goroutine.

// Replay restores the stored snapshot, applies all entries after it, and returns the position of the last one.
// readEvicted is as in Config.
func Replay(
	machine StateMachine, store SnapshotStore, st raft.Stored, readEvicted func() ([]raft.Entry, error),
) (_ Position, err error) {
	if st.Snapshot == nil && len(st.Entries) == 0 {
		st.Snapshot = survivingSnapshot(store)
	}
	a := applier{machine: machine, sessions: sessionTable{}}
	if a.disk, err = scratchDatabase(machine); err != nil {
		return Position{}, err
	}
	if st.Snapshot != nil {
		p, err := OpenSnapshot(store, st.Snapshot)
		if err == nil {
			err = a.load(p, nil)
		}
		if err != nil {
			return a.at, err
		}
	}
	for st.Evicted != nil && a.at.Index < st.Evicted.Index {
		entries, err := readEvicted()
		if err == nil {
			err = a.executeAll(entries)
		}
		if err != nil {
			return a.at, err
		}
	}
	if err = a.executeAll(st.Entries); err == nil && a.at.Index == 0 {
		err = errors.New("the log is empty")
	}
	return a.at, err
}

func (a *applier) executeAll(entries []raft.Entry) error {
	var batch []Outcome
	for i := range entries {
		batch = append(batch, Outcome{Entry: &entries[i]})
		if i+1 < len(entries) && len(batch) < capacity.MaxBatch && continuesBatch(&entries[i], &entries[i+1]) {
			continue
		}
		if err := a.execute(batch); err != nil {
			return err
		}
		batch = batch[:0]
	}
	return nil
}
