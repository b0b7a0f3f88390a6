package node

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// worker_disk.go: what a worker does differently for a DiskMachine. It resumes at the database's checkpoint, and holds
// back entries until they are durable. Package machine has the reasons, and package capacity sizes the batches.

const (
	// followerPause is the shortest time between two batches of a follower at which no client waits. Fewer transactions
	// leave more of the disk to the log, for which the leader's clients do wait.
	followerPause = 25 * time.Millisecond
)

// loadState loads the stored state, opens the database of a DiskMachine, and completes the runner's Config.
func loadState(cfg *Config, runner *machine.Config) (raft.Stored, error) {
	m, err := machine.DiskMachineOf(cfg.Machine)
	if err != nil {
		return raft.Stored{}, err
	}
	st, err := loadLog(cfg.Storage, runner)
	if err != nil || m == nil {
		return st, err
	}
	if runner.Database, err = machine.OpenDatabase(m, runner.Store, cfg.Cluster, &st); err != nil {
		return st, err
	}
	// Only committed entries are applied, but the stored commitIndex may be older than the checkpoint.
	resumedAt, _ := runner.Database.ResumesAt()
	st.HardState.Commit = max(st.HardState.Commit, resumedAt)
	return st, nil
}

// attachDatabase completes the start of a node with a DiskMachine, before its event loop runs.
func (w *worker) attachDatabase() {
	n, d := w.n, w.disk
	w.pauseTimer = n.cfg.Clock.Timer(n.inbox.wakeLoop)
	admitted := n.cfg.Admitted
	n.cfg.Admitted = func(cluster uint64) error {
		if err := d.Enter(cluster); err != nil || admitted == nil {
			return err
		}
		return admitted(cluster)
	}
	if n.core.SnapshotIndex() == 0 { // otherwise skipSnapshot does this, when it knows the size of the snapshot
		n.snapshots.applied = d.LogBytes()
	}
	var distrust error
	w.resumedAt, distrust = d.ResumesAt()
	isNew := distrust == machine.ErrNoCheckpoint && n.core.View().LastIndex == 0
	if !isNew {
		n.emit(Event{Kind: EventDatabase, Index: w.resumedAt, Err: distrust})
	}
}

// skipSnapshot does the bookkeeping for the stored snapshot, which the database already has. It does not open the file,
// because a damaged or missing one can be replaced when a follower needs it.
func (w *worker) skipSnapshot(stored *raft.Snapshot) {
	n, s := w.n, &w.n.snapshots
	n.applied, s.index, s.size = stored.Index, stored.Index, len(stored.Data)
	if ref, err := machine.DecodeReference(stored.Index, stored.Data); stored.External && err == nil {
		s.size = int(ref.Size)
	}
	w.planAfter(s.size)
	s.applied = w.disk.LogBytes()
}

// holdUntilDurable takes committed entries, and skips those that the database already has.
func (w *worker) holdUntilDurable(entries []raft.Entry) {
	for len(entries) > 0 && entries[0].Index <= w.resumedAt {
		w.n.applied = entries[0].Index
		w.noteStep(entries[0].Index, machine.EntrySize(&entries[0]))
		entries = entries[1:]
	}
	if len(entries) > 0 {
		w.unsaved = append(w.unsaved, entries)
	}
	w.releaseDurable()
}

// releaseDurable queues the snapshot and the committed entries that this server's own log has stored.
func (w *worker) releaseDurable() {
	if p := w.unsavedSnapshot; p != nil {
		if p.Index > w.n.snapshots.durable {
			return
		}
		w.unsavedSnapshot = nil
		w.enqueueSnapshot(p)
	}
	if len(w.unsaved) == 0 || w.postponesBatch() {
		return
	}
	durable := w.n.core.Status().DurableIndex
	for len(w.unsaved) > 0 && w.unsaved[0][0].Index <= durable {
		entries := w.unsaved[0]
		count := min(uint64(len(entries)), durable-entries[0].Index+1)
		w.enqueue(entries[:count])
		w.releasedAt = w.n.now()
		if w.unsaved[0] = entries[count:]; len(w.unsaved[0]) == 0 {
			w.unsaved = slices.Delete(w.unsaved, 0, 1)
		}
	}
}

// postponesBatch reports whether committed entries should wait for followerPause. If so, a later round is scheduled.
func (w *worker) postponesBatch() bool {
	n, due := w.n, w.releasedAt+followerPause
	clientWaits := !n.proposals.Idle() || n.reads.Len() > 0
	if clientWaits || n.core.View().Role != raft.Follower || n.now() >= due {
		return false
	}
	w.pauseTimer.Reset(due)
	return true
}

// tendDatabase is called in each round of the event loop.
func (w *worker) tendDatabase() {
	n := w.n
	w.releaseDurable()
	if n.applied > 0 { // otherwise snapshots does not know the stored snapshot yet
		w.disk.NoteLog(n.snapshots.index, uint64(n.snapshots.applied))
	}
	if n.core.View().Leader != raft.None {
		w.runner.NoteLeader()
	}
}
