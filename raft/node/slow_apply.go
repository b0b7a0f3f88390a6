package node

import (
	"errors"
	"time"

	"tabraft/raft"
)

// slow_apply.go: handles a worker's state machine that hangs in Apply, for example because its database is stalled.
// The server keeps voting and storing entries. But as the leader it could answer none of its own clients, and only a
// limited number of other servers' commands may wait for it. So it notifies the observer and transfers leadership.
//
// It transfers only to a voter whose storage report shows that it has applied the entry. So a command that is slow on
// every server causes no election.

// slowApply is how long one call of Apply may take before it counts as hanging, and the time between two attempts to
// transfer leadership. It is less than ProposeTimeout, so that other servers' commands wait for the new leader.
const slowApply = 3 * time.Second

var errSlowApply = errors.New("the state machine's Apply has not returned for 3 seconds")

// applyWatch detects calls of Apply that hang. Only the event loop uses it.
type applyWatch struct {
	// index is the entry that the worker was applying in the last round, or 0, and since is when that was first seen.
	index uint64
	since time.Duration
	slow  bool          // the call has taken at least slowApply
	next  time.Duration // the earliest next attempt to transfer
	// reported has the last applied index of other servers, from their latest storage reports.
	reported map[raft.ID]uint64
}

// noteReport records the last applied index that a server has reported.
func (a *applyWatch) noteReport(from raft.ID, applied uint64) {
	if a.reported == nil || len(a.reported) > 2*raft.MaxMembers {
		a.reported = map[raft.ID]uint64{}
	}
	a.reported[from] = applied
}

// checkSlowApply checks whether Apply hangs. It needs no timer, because the core's deadlines cause rounds often enough.
func (w *worker) checkSlowApply(now time.Duration) {
	n, a := w.n, &w.n.applyWatch
	if index := w.applying.Load(); index != a.index || index == 0 {
		if a.slow {
			n.emit(Event{Kind: EventSlowApply, Index: a.index})
		}
		a.index, a.since, a.slow = index, now, false
		return
	}
	if now-a.since < slowApply {
		return
	}
	if !a.slow {
		a.slow = true
		n.emit(Event{Kind: EventSlowApply, Index: a.index, Err: errSlowApply})
	}
	if now < a.next || n.core.View().Role != raft.Leader {
		return
	}
	st, best := n.core.Status(), raft.None
	for _, p := range st.Progress {
		if st.Configuration.IsVoter(p.ID) && now-p.LastHeard < n.electionTimeout() && a.reported[p.ID] >= a.index &&
			(best == raft.None || a.reported[p.ID] > a.reported[best]) {
			best = p.ID
		}
	}
	if best != raft.None && n.core.Transfer(now, best) == nil {
		a.next = now + slowApply
		n.emit(Event{Kind: EventSlowApply, Index: a.index, Err: errSlowApply, Peer: best})
	}
}
