package node

import (
	"errors"
	"time"

	"tabraft/raft"
)

// slow_apply.go: handles a worker's state machine that falls behind, because one of its calls hangs or because all are
// slow. The server keeps voting and storing entries. But as the leader it could answer none of its own clients in time,
// and only a limited number of other servers' commands may wait for it. So it notifies the observer and transfers
// leadership.
//
// It transfers only to a voter whose storage report shows that it keeps up. So commands that are slow on every server
// cause no election.
//
// A restore, and the replay of the log at a start, may take long although nothing is wrong. They get their own event.

const (
	// slowApply is how far a state machine may fall behind, and the time between two attempts to transfer leadership.
	// It is less than ProposeTimeout, so that other servers' commands wait for the new leader.
	slowApply = 3 * time.Second
	// keepsUp is how far the next leader may seem to be behind. It allows for the age of its report.
	keepsUp = 2 * time.Second
	// stalledRestore is how long a restore may read nothing of its snapshot before it counts as hanging.
	stalledRestore = time.Minute
	// The commitIndex is sampled every sampleInterval, as long as fewer than maxSamples are unapplied.
	sampleInterval = 250 * time.Millisecond
	maxSamples     = 1024
)

var errSlowApply = errors.New("the state machine is more than 3 seconds behind")

// commitSample says that an entry was committed at a certain time.
type commitSample struct {
	index uint64
	at    time.Duration
}

// applyWatch measures how far the state machine is behind. Only the event loop uses it.
type applyWatch struct {
	unapplied []commitSample // the oldest first
	sampledAt time.Duration
	since     time.Duration // the time of the oldest sample or, if that is earlier, the start of the current call
	slow      bool          // since is at least slowApply ago
	index     uint64        // the next entry to apply when slow was set
	next      time.Duration // the earliest next attempt to transfer
	// loading is set if slow is set because of a restore or a replay that makes progress. loadedAt is the last entry
	// that was committed during the latest restore.
	loading  bool
	loadedAt uint64
}

// checkSlowApply checks whether the state machine is behind. It needs no timer, because the core's deadlines cause
// rounds often enough.
func (w *worker) checkSlowApply(now time.Duration) {
	n, a := w.n, &w.n.applyWatch
	activity := w.runner.Activity()
	if activity.AwaitsLeader {
		return
	}
	for len(a.unapplied) > 0 && a.unapplied[0].index <= n.applied {
		a.unapplied = a.unapplied[1:]
	}
	if w.queuedTo > n.applied && now-a.sampledAt >= sampleInterval && len(a.unapplied) < maxSamples {
		a.unapplied, a.sampledAt = append(a.unapplied, commitSample{w.queuedTo, now}), now
	}
	a.since = activity.CalledAt
	if len(a.unapplied) > 0 {
		a.since = min(a.since, a.unapplied[0].at)
	}
	snapshot := activity.Restoring
	hangs := activity.CalledAt <= now-slowApply
	if snapshot != nil {
		a.loadedAt = n.observed.commit
		hangs = activity.ReadAt <= now-stalledRestore
	}
	replayEnd := max(w.replayEnd, a.loadedAt)
	loads := !hangs && (snapshot != nil || n.applied < replayEnd)
	leadsWithBacklog := n.observed.role == raft.Leader && len(a.unapplied) > 0
	switch slow := a.since <= now-slowApply; {
	case slow && !a.slow && loads:
		a.slow, a.loading, a.index = true, true, n.applied+1
		if snapshot != nil {
			n.emit(Event{Kind: EventLoading, Index: snapshot.Index, Size: int(snapshot.Size)})
		} else {
			n.emit(Event{Kind: EventLoading, Index: replayEnd})
		}
	case slow && !a.slow, a.loading && hangs:
		a.slow, a.loading, a.index = true, false, n.applied+1
		n.emit(Event{Kind: EventSlowApply, Index: a.index, Err: errSlowApply})
	case a.slow && a.since > now-keepsUp:
		a.slow, a.loading = false, false
		n.emit(Event{Kind: EventSlowApply, Index: a.index})
	case slow && leadsWithBacklog && now >= a.next:
		w.transferToFaster(now)
	}
}

// transferToFaster transfers leadership to the voter that has applied the most, provided that it keeps up.
func (w *worker) transferToFaster(now time.Duration) {
	n, a := w.n, &w.n.applyWatch
	due := a.unapplied[0].index
	for _, sample := range a.unapplied {
		if now-sample.at >= keepsUp {
			due = sample.index
		}
	}
	st, best := n.core.Status(), raft.None
	for _, p := range st.Progress {
		report := n.recovery.heard[p.ID]
		mayLead := st.Configuration.IsVoter(p.ID) && now-p.LastHeard < n.electionTimeout()
		if mayLead && report != nil && report.Applied >= due {
			best, due = p.ID, report.Applied+1
		}
	}
	if best != raft.None && n.core.Transfer(now, best) == nil {
		a.next = now + slowApply
		n.emit(Event{Kind: EventSlowApply, Index: a.index, Err: errSlowApply, Peer: best})
	}
}
