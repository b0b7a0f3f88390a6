package node

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// evict.go: evicts the log entries of a Streamer from memory soon after they are applied (raft.Core.Evict), so that a
// server needs little more memory than its state. Every server keeps the newest entries, for followers that lag a
// little when it becomes the leader. A leader also keeps the entries that its followers lack: all of them for a
// responsive follower, and a fraction of the state's size for an unresponsive one.
//
// A restart does not load the older entries either, if the storage is a tailLoader. The worker then reads them as it
// applies them, while the server already takes part in Raft.

const (
	// evictStep is how many bytes of entries are evicted together.
	evictStep = 1 << 20
	// A server keeps leastKept bytes of entries, or the state's size divided by keptDivisor if that is more. For an
	// unresponsive follower, a leader keeps the larger of leastPostponed bytes and the state's size divided by
	// awayDivisor.
	leastKept   = 8 << 20
	keptDivisor = 32
	awayDivisor = 4
)

// isStreamer reports whether the state machine is a Streamer, whose snapshots can be taken at any time and size.
func (w *worker) isStreamer() bool {
	_, ok := w.n.cfg.Machine.(Streamer)
	return ok
}

// noteStep counts the bytes of applied entries, and records an index as a possible eviction point after every evictStep
// bytes.
func (w *worker) noteStep(index uint64, size int) {
	if w.stepBytes += size; w.stepBytes >= evictStep && w.isStreamer() {
		w.steps, w.stepBytes = append(w.steps, index), 0
	}
}

func (w *worker) evict(now time.Duration) {
	n, size := w.n, w.n.snapshots.size
	last := len(w.steps) - 1 - max(leastKept, size/keptDivisor)/evictStep
	if last < 0 || w.taking || n.snapshots.err != nil {
		return
	}
	forAway := len(w.steps) - 1 - max(leastPostponed, size/awayDivisor)/evictStep
	for _, p := range n.core.Status().Progress {
		lacking, _ := slices.BinarySearch(w.steps, p.Match+1)
		if now-p.LastHeard < n.electionTimeout() {
			last = min(last, lacking-1)
		} else {
			last = min(last, max(lacking-1, forAway))
		}
	}
	if last >= 0 {
		n.core.Evict(w.steps[last])
		w.steps = w.steps[last+1:]
	}
}

// tailLoader is a Storage that can leave the older entries of a long log on the disk: see wal.Log.LoadTail.
type tailLoader interface {
	LoadTail() (st raft.Stored, readEvicted func() ([]raft.Entry, error), err error)
}

func loadTail(storage Storage) (st raft.Stored, readEvicted func() ([]raft.Entry, error), err error) {
	if s, ok := storage.(tailLoader); ok {
		return s.LoadTail()
	}
	st, err = storage.Load()
	return st, nil, err
}

// loadLog loads the stored state, without the older entries if the state machine is a Streamer.
func loadLog(storage Storage, runner *machine.Config) (st raft.Stored, err error) {
	if _, ok := runner.Machine.(Streamer); !ok {
		return storage.Load()
	}
	if st, runner.ReadEvicted, err = loadTail(storage); st.Evicted != nil {
		runner.Evicted = st.Evicted.Index
	}
	return st, err
}
