package node

import (
	"slices"
	"time"

	"tabraft/raft"
)

// worker_disk.go: what a worker does differently for a DiskMachine. It resumes at the database's checkpoint, and holds
// back entries until they are durable. disk_machine.go has the reasons, and package capacity sizes the batches.

const (
	// A batch ends with the entry that exceeds maxBatchBytes.
	maxBatchBytes = 4 << 20
	// followerPause is the shortest time between two batches of a follower at which no client waits. Fewer transactions
	// leave more of the disk to the log, for which the leader's clients do wait.
	followerPause = 25 * time.Millisecond
)

// loadState loads the stored state, and opens the database of a DiskMachine.
func (w *worker) loadState(cfg *Config) (raft.Stored, error) {
	m, err := diskMachineOf(cfg.Machine)
	if err != nil {
		return raft.Stored{}, err
	}
	st, err := w.loadLog(cfg.Storage)
	if err != nil || m == nil {
		return st, err
	}
	if w.disk, err = openDatabase(m, w.store, cfg.Cluster, &st); err != nil {
		return st, err
	}
	if w.disk.trusted {
		w.at, w.sessions, w.resumedAt = w.disk.found.at, w.disk.found.sessions, w.disk.found.at.Index
		// Only committed entries are applied, but the stored commitIndex may be older than the checkpoint.
		st.HardState.Commit = max(st.HardState.Commit, w.resumedAt)
	}
	return st, nil
}

// attachDatabase completes the start of a node with a DiskMachine, before its event loop runs.
func (w *worker) attachDatabase() {
	n, d := w.n, w.disk
	w.cost.InBatches = true
	w.pauseTimer = n.cfg.Clock.Timer(n.inbox.wakeLoop)
	admitted := n.cfg.Admitted
	n.cfg.Admitted = func(cluster uint64) error {
		if err := d.enter(cluster); err != nil || admitted == nil {
			return err
		}
		return admitted(cluster)
	}
	if d.mayBeLastCopy() {
		w.led = make(chan struct{})
	}
	if d.trusted && d.found.snapshotIndex == n.core.SnapshotIndex() {
		d.snapshotIndex.Store(d.found.snapshotIndex)
		d.logBytes.Store(d.found.logBytes)
	}
	if n.core.SnapshotIndex() == 0 { // otherwise skipSnapshot does this, when it knows the size of the snapshot
		n.snapshots.applied = int(d.logBytes.Load())
	}
	isNew := d.distrust == errNoCheckpoint && n.core.View().LastIndex == 0
	if !isNew {
		n.emit(Event{Kind: EventDatabase, Index: w.resumedAt, Err: d.distrust})
	}
}

// skipSnapshot does the bookkeeping for the stored snapshot, which the database already has. It does not open the file,
// because a damaged or missing one can be replaced when a follower needs it.
func (w *worker) skipSnapshot(stored *raft.Snapshot) {
	n, s := w.n, &w.n.snapshots
	n.applied, s.index, s.size = stored.Index, stored.Index, len(stored.Data)
	if ref, err := decodeReference(stored.Index, stored.Data); stored.External && err == nil {
		s.size = int(ref.size)
	}
	n.planSnapshot(s.size)
	s.applied = int(w.disk.logBytes.Load())
}

// holdUntilDurable takes committed entries, and skips those that the database already has.
func (w *worker) holdUntilDurable(entries []raft.Entry) {
	for len(entries) > 0 && entries[0].Index <= w.resumedAt {
		w.n.applied = entries[0].Index
		w.noteStep(entries[0].Index, entrySize(&entries[0]))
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
		w.disk.logBytes.Store(uint64(n.snapshots.applied))
		w.disk.snapshotIndex.Store(n.snapshots.index)
	}
	if w.awaitsLeader() && n.core.View().Leader != raft.None {
		w.calledAt.Store(int64(never)) // the wait was no call of the state machine
		close(w.led)
	}
}

// awaitsLeader reports whether the database must not be replaced yet.
func (w *worker) awaitsLeader() bool { return w.led != nil && !isClosed(w.led) }

// awaitLeader waits on the worker's goroutine until the database may be replaced.
func (w *worker) awaitLeader() error {
	if !w.awaitsLeader() {
		return nil
	}
	select {
	case <-w.led:
		w.calledAt.Store(int64(w.n.now()))
		return nil
	case <-w.quit:
		return ErrStopped
	}
}
