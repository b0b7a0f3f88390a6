package proposal

import (
	"time"

	"tabraft/raft"
)

// logged.go: the leader replies only after it has applied a command, which may take long. But a follower finds the
// commands of its session in its own log much earlier, and so can tell a slow leader from a lost frame.

// find returns the pending command with the Stamp s and its request number, or nil.
func (t *Tracker[C]) find(s Stamp) (*pending[C], uint64) {
	if session := t.stamped[s.Session]; session != nil {
		if request := session.Get(s.Seq); request != nil {
			return t.pending.Get(*request), *request
		}
	}
	return nil, 0
}

// Logged is called repeatedly while the current leader's uncommitted entry has the command with the Stamp s. Meanwhile
// the command is sent again only to another leader.
func (t *Tracker[C]) Logged(now time.Duration, s Stamp) {
	if p, _ := t.find(s); p != nil {
		p.at = now
	}
}

// Committed is called when the command with the Stamp s is committed at index. It is never sent again. Links are
// ordered, so a command of a session that was sent earlier and is not committed by now was lost.
func (t *Tracker[C]) Committed(s Stamp, index uint64) {
	p, request := t.find(s)
	if p == nil || p.executed > 0 {
		return
	}
	p.executed = index
	if p.sent != 1 {
		return // it is unknown which copy has arrived
	}
	for earlier := max(t.link.checked+1, t.pending.First()); earlier < request; earlier++ {
		if q := t.pending.Get(earlier); q != nil && q.awaitsCommit() && q.order < p.order {
			q.leader = raft.None
		}
	}
	t.link.checked = max(t.link.checked, request)
}

// awaitsCommit reports whether Committed would have been called for a command if it were committed, and was not.
func (p *pending[C]) awaitsCommit() bool {
	return p.Kind == raft.EntrySession && p.Stamp.Session != 0 && p.executed == 0
}
