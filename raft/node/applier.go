package node

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"tabraft/raft"
	"tabraft/raft/node/internal/capacity"
)

// applier.go: turns snapshots and committed entries into calls of the state machine, for a worker and for Replay.

// applier is the replicated state: the state machine and the table of sessions. One goroutine uses it.
type applier struct {
	machine  StateMachine
	disk     *database    // nil unless machine is a DiskMachine
	sessions sessionTable // nil until the log has an EntrySession
	at       ReadResult   // the last applied entry
}

// Replay sets a state machine to the state at the end of a stopped server's log, and returns the position of the last
// entry. Unlike a running server, it also applies the entries that are not known to be committed, because some of
// them may have been acknowledged. It calls storage.Load, and saves nothing. If the log is empty, the
// result is the latest snapshot in a store from wal.OpenReadOnly, whose term is unknown and given as 1. A
// DiskMachine must have a new database.
func Replay(storage Storage, store SnapshotStore, machine StateMachine) (ReadResult, error) {
	st, readEvicted, err := loadTail(storage)
	if err != nil {
		return ReadResult{}, err
	}
	if st.Snapshot == nil && len(st.Entries) == 0 {
		st.Snapshot = survivingSnapshot(store)
	}
	a := applier{machine: machine, sessions: sessionTable{}}
	if a.disk, err = scratchDatabase(machine); err != nil {
		return ReadResult{}, err
	}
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
	var batch []outcome
	for i := range entries {
		batch = append(batch, outcome{entry: &entries[i]})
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

// continuesBatch reports whether an entry may follow another in a batch. An upgrade must not overtake commands.
func continuesBatch(last, next *raft.Entry) bool {
	return next.Index == last.Index+1 && next.Kind != raft.EntryUpgrade
}

// execute applies the entries of some outcomes, and stores the results in them. It copies each result, which may be
// part of the state or of the log, because a client gets it while later commands are applied.
func (a *applier) execute(batch []outcome) error {
	if a.disk != nil {
		return a.executeOnDisk(batch)
	}
	for i := range batch {
		o := &batch[i]
		command, err := a.advance(o)
		if err != nil {
			return err
		}
		if o.hasResult {
			o.result = bytes.Clone(a.machine.Apply(o.entry.Index, command))
		}
	}
	return nil
}

// executeOnDisk applies a batch in one transaction. Even a batch without commands needs one, because a database that is
// behind the next snapshot could not be resumed.
func (a *applier) executeOnDisk(batch []outcome) error {
	d := a.disk
	if !d.trusted {
		if err := d.replace(a, d.Reset); err != nil {
			return fmt.Errorf("resetting the database: %w", err)
		}
	}
	for i := range batch {
		command, err := a.advance(&batch[i])
		if err != nil {
			return err
		}
		if batch[i].hasResult {
			d.batch = append(d.batch, Command{batch[i].entry.Index, command})
		}
	}
	results, err := d.commit(a, d.batch)
	d.batch = emptied(d.batch)
	if err != nil {
		return err
	}
	for i := range batch {
		if batch[i].hasResult {
			batch[i].result, results = bytes.Clone(results[0]), results[1:]
		}
	}
	return nil
}

// advance does everything for the entry of an outcome, except applying its command. It sets hasResult if the caller
// must do that.
func (a *applier) advance(o *outcome) (command []byte, err error) {
	e := o.entry
	switch e.Kind {
	case raft.EntryCommand:
		command, o.hasResult = e.Data, true
	case raft.EntryUpgrade:
		err = upgrade(a.machine, e)
	case raft.EntrySession:
		if o.server, o.stamp, command = cutStamp(e.Data); o.stamp.Session != 0 {
			o.verdict = a.sessions.admit(o.server, o.stamp)
			o.hasResult = o.verdict == executed
		}
	}
	a.at = ReadResult{e.Index, e.Term}
	return command, err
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
	if p.ref, err = decodeReference(s.Index, s.Data); err != nil {
		return nil, unreadableSnapshotError(p.ref, err)
	}
	p.size = p.ref.size
	p.file, err = store.Open(p.ref.name())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, unreadableSnapshotError(p.ref, err)
	}
	if err != nil { // the file may be intact, for example if too many are open
		return nil, fmt.Errorf("storage failed: opening %s: %w", p.ref.name(), err)
	}
	return p, nil
}

// load sets the state machine to a snapshot. It gives up when quit is closed.
func (a *applier) load(p *pendingRestore, quit <-chan struct{}) error {
	defer p.close()
	if a.disk != nil {
		return a.disk.replace(a, func() error { return a.loadState(p, quit) })
	}
	return a.loadState(p, quit)
}

func (a *applier) loadState(p *pendingRestore, quit <-chan struct{}) (err error) {
	a.at = ReadResult{p.Index, p.Term}
	if p.External {
		r := newBlockReader(p.file, p.ref, quit)
		if err = a.loadFile(r); r.err != nil && r.err != io.EOF {
			return unreadableSnapshotError(p.ref, r.err) // even if the state machine accepted the damaged data
		}
	} else {
		a.sessions, err = sessionTable{}, a.machine.Restore(p.Data)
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
