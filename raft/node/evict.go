package node

import (
	"slices"
	"time"
)

// evict.go: evicts the log entries of a Streamer from memory soon after they are applied (raft.Core.Evict), so that a
// server needs little more memory than its state. Every server keeps the newest entries, for followers that lag a
// little when it becomes the leader. A leader also keeps the entries that its followers lack: all of them for a
// responsive follower, and a fraction of the state's size for an unresponsive one.

const (
	// evictStep is how many bytes of entries are evicted together.
	evictStep = 1 << 20
	// A server keeps leastKept bytes of entries, or the state's size divided by keptShare if that is more. For an
	// unresponsive follower, a leader keeps leastPostponed bytes, or the state's size divided by awayShare.
	leastKept = 8 << 20
	keptShare = 32
	awayShare = 4
)

// isStreamer reports whether the state machine is a Streamer, whose snapshots can be taken at any time and size.
func (w *worker) isStreamer() bool {
	_, ok := w.machine.(Streamer)
	return ok && w.sessionsSeen
}

// noteStep counts the bytes of applied entries, and records an index after every evictStep bytes.
func (w *worker) noteStep(index uint64, size int) {
	if w.stepBytes += size; w.stepBytes >= evictStep && w.isStreamer() {
		w.steps, w.stepBytes = append(w.steps, index), 0
	}
}

func (w *worker) evict(now time.Duration) {
	n, size := w.n, w.n.snapshots.size
	last := len(w.steps) - 1 - max(leastKept, size/keptShare)/evictStep
	if last < 0 || w.taking || n.snapshots.err != nil {
		return
	}
	forAway := len(w.steps) - 1 - max(leastPostponed, size/awayShare)/evictStep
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
