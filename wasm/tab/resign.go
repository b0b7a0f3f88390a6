package tab

import (
	"slices"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// This file has the first step of leave(), in which a page hands over its votes and its latest writes.

const (
	// resignTimeout is how long Resign waits for another device to take over.
	resignTimeout = 3 * time.Second
	resignPoll    = 20 * time.Millisecond
	// silentAfter is how long a leader hears nothing from a server before Resign stops waiting for it.
	silentAfter = time.Second
)

// Resign hands over the votes of this server and of its page's extras, before Leave. It blocks until the other servers
// can continue without those votes, and another device has the log, for at most resignTimeout. It returns at once if
// the quorum is fixed or lost.
func (s *Server) Resign() {
	inc, _ := s.current()
	if inc == nil {
		return
	}
	if rule, _ := inc.quorumRule(); rule.Quorum == view.QuorumFixed || s.State().Role == view.RoleJoining {
		return
	}
	s.quorum.leaving.Store(true)
	inc.sendDigest(inc.digest().frame(), true)
	// The leader may be promoting this server right now, so use a no-op write as a barrier. The write reaches the
	// leader after the digest, and so comes after any such promotion in the log.
	var barrier atomic.Uint64
	s.Do(kv.Command{Op: kv.Delete, Key: kv.Hidden + "departure"}, func(r Result, _ *node.Failure) {
		barrier.Store(max(r.Index, 1))
	})
	for end := s.slowClock.Now() + resignTimeout; s.slowClock.Now() < end && inc.node.Err() == nil; {
		st, servers := inc.node.Status(), inc.placements()
		connected := func(id raft.ID) bool { return servers[id] != placement{} }
		if st.Leader == raft.None && !st.Configuration.HasQuorum(connected) {
			return
		}
		index := barrier.Load()
		if index > 0 && index <= st.LastIndex && inc.hasResigned(st, servers) && !inc.awaitsCopy(st, index) {
			return
		}
		inc.sleep(resignPoll)
	}
}

// hasResigned reports whether the handover is complete. That is the case when this page runs no voter. If no other
// device stays to take the vote, it is complete when this page runs the only voter.
func (inc *incarnation) hasResigned(st node.Status, servers map[raft.ID]placement) bool {
	conf := st.Configuration
	if conf.Joint() || st.ConfigurationIndex > st.CommitIndex {
		return false
	}
	here := func(id raft.ID) bool { return servers[id].page == servers[inc.s.id].page }
	rule, _ := inc.quorumRule()
	if slices.ContainsFunc(slices.Concat(candidates(rule, servers, st.Leader)...), here) {
		return len(conf.Voters) == 1 && here(conf.Voters[0])
	}
	return !slices.ContainsFunc(conf.Voters, here)
}

// awaitsCopy reports whether no other device votes or has stored the log up to index, although one is catching up.
func (inc *incarnation) awaitsCopy(st node.Status, index uint64) (awaits bool) {
	others := inc.onOtherDevices()
	if slices.ContainsFunc(others, st.Configuration.IsVoter) {
		return false
	}
	for _, id := range others {
		// A server that does not lead knows only the digests, which come later.
		stored, answers := inc.telemetry.reportOf(id).digest.DurableIndex, !inc.faults.Blocked(id)
		if i := slices.IndexFunc(st.Progress, func(p raft.ProgressStatus) bool { return p.ID == id }); i >= 0 {
			stored, answers = st.Progress[i].Match, st.Now-st.Progress[i].LastHeard < silentAfter
		}
		if stored >= index {
			return false
		}
		awaits = awaits || answers
	}
	return awaits
}
