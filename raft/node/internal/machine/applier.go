package machine

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"tabraft/raft"
)

// applier.go: turns snapshots and committed entries into calls of the state machine, for a Runner and for Replay.

// applier is the replicated state: the state machine and the table of sessions. One goroutine uses it.
type applier struct {
	machine  StateMachine
	disk     *Database    // nil unless machine is a DiskMachine
	sessions sessionTable // nil until the log has an EntrySession
	at       Position     // the last applied entry
	isUsed   bool         // a command, an upgrade or a snapshot has reached the machine
}

// Outcome is the result of applying an entry, or of restoring a snapshot.
type Outcome struct {
	Entry   *raft.Entry
	Result  []byte
	Server  raft.ID // the proposer of an EntrySession
	Stamp   Stamp
	Verdict Verdict
	// HasResult is set if the entry has a command for the state machine.
	HasResult bool

	Restored *Snapshot
	Err      error // if set, stops the server
}

// EntryOverhead is added to the size of each entry, for the memory that it takes besides its data.
const EntryOverhead = 64

// EntrySize returns about how much memory an entry takes.
func EntrySize(e *raft.Entry) int { return EntryOverhead + len(e.Data) }

// continuesBatch reports whether an entry may follow another in a batch. An upgrade must not overtake commands.
func continuesBatch(last, next *raft.Entry) bool {
	return next.Index == last.Index+1 && next.Kind != raft.EntryUpgrade
}

// execute applies the entries of some outcomes, and stores the results in them. It copies each result, which may be
// part of the state or of the log, because a client gets it while later commands are applied.
func (a *applier) execute(batch []Outcome) error {
	if a.disk != nil {
		return a.executeOnDisk(batch)
	}
	for i := range batch {
		o := &batch[i]
		command, err := a.advance(o)
		if err != nil {
			return err
		}
		if o.HasResult {
			o.Result = bytes.Clone(a.machine.Apply(o.Entry.Index, command))
		}
	}
	return nil
}

// executeOnDisk applies a batch in one transaction. Even a batch without commands needs one, because a database that is
// behind the next snapshot could not be resumed.
func (a *applier) executeOnDisk(batch []Outcome) error {
	d := a.disk
	if !d.trusted {
		if err := d.replace(a, d.machine.Reset); err != nil {
			return fmt.Errorf("resetting the database: %w", err)
		}
	}
	for i := range batch {
		command, err := a.advance(&batch[i])
		if err != nil {
			return err
		}
		if batch[i].HasResult {
			d.batch = append(d.batch, Command{batch[i].Entry.Index, command})
		}
	}
	results, err := d.commit(a, d.batch)
	clear(d.batch)
	d.batch = d.batch[:0]
	if err != nil {
		return err
	}
	for i := range batch {
		if batch[i].HasResult {
			batch[i].Result, results = bytes.Clone(results[0]), results[1:]
		}
	}
	return nil
}

// advance does everything for the entry of an outcome, except applying its command. It sets HasResult if the caller
// must do that.
func (a *applier) advance(o *Outcome) (command []byte, err error) {
	e := o.Entry
	switch e.Kind {
	case raft.EntryCommand:
		command, o.HasResult = e.Data, true
	case raft.EntryUpgrade:
		err = Upgrade(a.machine, e)
	case raft.EntrySession:
		if o.Server, o.Stamp, command = CutStamp(e.Data); o.Stamp.Session != 0 {
			o.Verdict = a.sessions.admit(o.Server, o.Stamp)
			o.HasResult = o.Verdict == Executed
		}
	}
	a.at = Position{e.Index, e.Term}
	a.isUsed = a.isUsed || o.HasResult || e.Kind == raft.EntryUpgrade
	return command, err
}

// Snapshot is a snapshot that waits for the state machine. Its file is kept open, so that pruning cannot remove it.
type Snapshot struct {
	*raft.Snapshot
	Size uint64
	ref  Reference
	file SnapshotFile
}

// Close releases a snapshot that will not be restored. It does nothing for nil.
func (p *Snapshot) Close() {
	if p != nil && p.file != nil {
		p.file.Close()
	}
}

// OpenSnapshot prepares a snapshot from the log for Runner.Restore.
func OpenSnapshot(store SnapshotStore, s *raft.Snapshot) (_ *Snapshot, err error) {
	p := &Snapshot{Snapshot: s, Size: uint64(len(s.Data))}
	if !s.External {
		return p, nil
	}
	if p.ref, err = DecodeReference(s.Index, s.Data); err != nil {
		return nil, UnreadableError(p.ref, err)
	}
	p.Size = p.ref.Size
	p.file, err = store.Open(p.ref.Name())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, UnreadableError(p.ref, err)
	}
	if err != nil { // the file may be intact, for example if too many are open
		return nil, fmt.Errorf("storage failed: opening %s: %w", p.ref.Name(), err)
	}
	return p, nil
}

// load sets the state machine to a snapshot. It gives up when quit is closed.
func (a *applier) load(p *Snapshot, quit <-chan struct{}) error {
	defer p.Close()
	if a.disk != nil {
		return a.disk.replace(a, func() error { return a.loadState(p, quit) })
	}
	if !a.isUsed && a.takeIfEqual(p, quit) {
		return nil
	}
	a.isUsed = true
	return a.loadState(p, quit)
}

// takeIfEqual takes the position and the sessions of a snapshot whose state the machine has already, and reports whether
// it did. That spares Restore the empty state, which many encodings do not bring back as it was: a map becomes nil, or
// no lines become one empty line.
func (a *applier) takeIfEqual(p *Snapshot, quit <-chan struct{}) bool {
	var stored io.Reader = bytes.NewReader(p.Data)
	sessions, err := sessionTable{}, error(nil)
	if p.External {
		r := newBlockReader(p.file, p.ref, quit)
		sessions, err = r.sessions()
		stored = r
	}
	if err != nil || !hasState(a.machine, stored) {
		return false
	}
	a.at, a.sessions = Position{p.Index, p.Term}, sessions
	return true
}

func (a *applier) loadState(p *Snapshot, quit <-chan struct{}) (err error) {
	a.at = Position{p.Index, p.Term}
	if p.External {
		r := newBlockReader(p.file, p.ref, quit)
		if err = a.loadFile(r); r.err != nil && r.err != io.EOF {
			return UnreadableError(p.ref, r.err) // even if the state machine accepted the damaged data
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

// UnreadableError says what to do about a snapshot that cannot be read.
func UnreadableError(ref Reference, err error) error {
	return fmt.Errorf("cannot read %s, so move the directory away and start again: %w", ref.Name(), err)
}

// Upgrade carries out a committed EntryUpgrade.
func Upgrade(m StateMachine, e *raft.Entry) error {
	machine, ok := m.(Upgrader)
	err := fmt.Errorf("this state machine has no commands of version %d", e.Data[0])
	if ok {
		err = machine.Upgrade(e.Data[0])
	}
	if err != nil {
		return fmt.Errorf("entry %d: %w", e.Index, err)
	}
	return nil
}
