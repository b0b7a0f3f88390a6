package sim

import (
	"maps"
	"slices"
	"time"

	"tabraft/raft"
)

// bugs.go: injected bugs, each of which makes the environment break the core's contract. Even a correct core then
// violates Raft's safety. That shows that the checkers and Shrink work, and why the core needs each part of the
// contract.

type bug uint8

const (
	noBug bug = iota
	forgetVote
	forgetTerm
	reportEarly
	loseTail
	staleReads
	badClocks
)

var bugs = map[string]bug{
	// A restarted server has forgotten its vote.
	"forget-vote": forgetVote,
	// A restarted server has forgotten its vote, and knows only the term of its last entry.
	"forget-term": forgetTerm,
	// Saves are reported as durable before they are stored.
	"report-early": reportEarly,
	// A crash deletes the last stored entry.
	"lose-tail": loseTail,
	// Reads are answered at once from what the server has applied.
	"stale-reads": staleReads,
	// Leases are on, but clocks stand still while a server is suspended.
	"bad-clocks": badClocks,
}

// Bugs lists the possible values of Settings.Bug.
func Bugs() []string { return slices.Sorted(maps.Keys(bugs)) }

func (w *world) injectAtStart(s *server, st *raft.Stored) {
	switch w.bug {
	case forgetVote:
		st.HardState.Vote = raft.None
	case forgetTerm:
		st.HardState.Vote = raft.None
		st.HardState.Term = max(1, s.disk.term(s.disk.last()))
	}
}

func (w *world) injectAtCrash(s *server) {
	if d := &s.disk; w.bug == loseTail && len(d.entries) > 0 && d.last() > 1 {
		d.entries = d.entries[:len(d.entries)-1]
		d.hard.Commit = min(d.hard.Commit, d.last())
	}
}

// withBugSettings returns the settings that the injected bug needs.
func (s Settings) withBugSettings() Settings {
	if bugs[s.Bug] == badClocks {
		s.LeaseReads, s.NoCheckQuorum, s.NoStickiness = true, false, false
		s.Skew, s.JumpEvery = min(s.Skew, leaseSkew), 0
		s.SuspendEvery, s.SuspendMax = 100*time.Millisecond, time.Second
	}
	return s
}
