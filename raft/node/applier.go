package node

import (
	"errors"
	"fmt"
	"io"

	"tabraft/raft"
)

// applier.go: turns snapshots and committed entries into calls of the state machine, for a worker and for Replay.

// applier is the replicated state: the state machine and the table of sessions. One goroutine uses it.
type applier struct {
	machine  StateMachine
	sessions sessionTable // nil until the log has an EntrySession
	at       ReadResult   // the last applied entry
}

// Replay sets a state machine to the state at the end of a stopped server's log, and returns the position of the last
// entry. Unlike a running server, it also applies the entries that are not known to be committed, because some of
// them may have been acknowledged. It calls storage.Load, and saves nothing. If the log is empty, the
// result is the latest snapshot in a store from wal.OpenReadOnly, whose term is unknown and given as 1.
func Replay(storage Storage, store SnapshotStore, machine StateMachine) (ReadResult, error) {
	st, readEvicted, err := loadTail(storage)
	if err != nil {
		return ReadResult{}, err
	}
	if st.Snapshot == nil && len(st.Entries) == 0 {
		st.Snapshot = survivingSnapshot(store)
	}
	a := applier{machine: machine}
	if st.Snapshot != nil {
		p, err := openSnapshot(store, st.Snapshot)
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
	for i := range entries {
		o := outcome{entry: &entries[i]}
		if a.execute(&o); o.err != nil {
			return o.err
		}
	}
	return nil
}

// execute applies the entry of an outcome, and stores the result in that outcome.
func (a *applier) execute(o *outcome) {
	e := o.entry
	switch e.Kind {
	case raft.EntryCommand:
		o.result = a.machine.Apply(e.Index, e.Data)
	case raft.EntryUpgrade:
		o.err = upgrade(a.machine, e)
	case raft.EntrySession:
		if a.sessions == nil {
			a.sessions = sessionTable{}
		}
		var command []byte
		if o.server, o.stamp, command = cutStamp(e.Data); o.stamp.Session == 0 {
			break
		}
		if o.verdict = a.sessions.admit(o.server, o.stamp); o.verdict == executed {
			o.result = a.machine.Apply(e.Index, command)
		}
	}
	a.at = ReadResult{e.Index, e.Term}
}

// pendingRestore is a snapshot that is queued for the state machine. Its file is kept open, so that pruning cannot
// remove it.
type pendingRestore struct {
	*raft.Snapshot
	size uint64
	ref  reference
	file SnapshotFile
}

func (p *pendingRestore) close() {
	if p != nil && p.file != nil {
		p.file.Close()
	}
}

func openSnapshot(store SnapshotStore, s *raft.Snapshot) (_ *pendingRestore, err error) {
	p := &pendingRestore{Snapshot: s, size: uint64(len(s.Data))}
	if !s.External {
		return p, nil
	}
	if p.ref, err = decodeReference(s.Index, s.Data); err == nil {
		p.size = p.ref.size
		p.file, err = store.Open(p.ref.name())
	}
	if err != nil {
		return nil, unreadableSnapshotError(p.ref, err)
	}
	return p, nil
}

// load sets the state machine to a snapshot. It gives up when quit is closed.
func (a *applier) load(p *pendingRestore, quit <-chan struct{}) (err error) {
	defer p.close()
	a.at = ReadResult{p.Index, p.Term}
	if p.External {
		r := newBlockReader(p.file, p.ref, quit)
		if err = a.loadFile(r); r.err != nil && r.err != io.EOF {
			return unreadableSnapshotError(p.ref, r.err) // even if the state machine accepted the damaged data
		}
	} else {
		a.sessions, err = nil, a.machine.Restore(p.Data)
	}
	if err != nil {
		return fmt.Errorf("restoring the snapshot up to entry %d: %w", p.Index, err)
	}
	return nil
}

func (a *applier) loadFile(r *blockReader) (err error) {
	if a.sessions, err = r.sessions(); err != nil {
		return err
	}
	if streamer, ok := a.machine.(Streamer); ok {
		return streamer.RestoreStream(r)
	}
	data := make([]byte, r.left())
	if _, err := io.ReadFull(r, data); err != nil {
		return err
	}
	return a.machine.Restore(data)
}

func unreadableSnapshotError(ref reference, err error) error {
	return fmt.Errorf("cannot read %s, so move the directory away and start again: %w", ref.name(), err)
}
