package node

import (
	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// prepare.go: writes most of a snapshot's save in advance. That save contains all entries after the snapshot. Commands
// are committed while a large snapshot is written, so these entries may amount to gigabytes, and writing them at once
// would stall all other saves.

const (
	// prepareBytes is how many bytes of entries one call of Prepare writes. A remainder of less than leastPrepared
	// bytes is left to the save itself.
	prepareBytes  = 8 << 20
	leastPrepared = 256 << 10
	// prepareEntries bounds the number of entries that are prepared together.
	prepareEntries = 1 << 15
	// maxShortPasses limits how often a preparation reaches the end of a fast-growing log and still finds more than
	// leastPrepared bytes to write. After that the preparation ends.
	maxShortPasses = 4
)

// Preparer is a Storage that can write part of a save in advance, while other saves continue.
type Preparer interface {
	// Prepare announces that a later Save will have a snapshot and begin with the given committed entries. Further
	// calls pass a nil snapshot, and announce the entries that follow. Prepare may be slow, and must not change what
	// Load returns, because that Save may never come. An error only makes the Save slower.
	Prepare(snapshot *raft.Snapshot, entries []raft.Entry) error
}

// prepare writes the entries after an external snapshot in advance, through Preparer. It runs on the goroutine that has
// written the snapshot.
func (w *worker) prepare(at ReadResult, ref []byte) {
	n := w.n
	storage, ok := n.cfg.Storage.(Preparer)
	if !ok {
		return
	}
	snapshot := &raft.Snapshot{Index: at.Index, Term: at.Term, Data: ref, External: true}
	for next, short := at.Index+1, 0; short < maxShortPasses && !w.hasStopped(); snapshot = nil {
		n.mu.Lock()
		if snapshot != nil {
			snapshot.Configuration, snapshot.ConfigurationIndex = n.core.ConfigurationAt(at.Index)
		}
		entries := n.core.Entries(next, min(next+prepareEntries, n.core.View().CommitIndex))
		replaced := n.core.SnapshotIndex() >= at.Index // a snapshot from the leader has overtaken this one
		n.mu.Unlock()
		count, bytes := 0, 0
		for ; count < len(entries) && bytes < prepareBytes; count++ {
			bytes += machine.EntrySize(&entries[count])
		}
		if count == len(entries) && count <= prepareEntries {
			short++
		}
		littleIsLeft := snapshot == nil && bytes < leastPrepared
		if replaced || littleIsLeft || storage.Prepare(snapshot, entries[:count]) != nil {
			return
		}
		next += uint64(count)
	}
}
