package sim

import (
	"maps"
	"slices"

	"tabraft/raft"
)

// minority.go: a quorum must be able to elect a leader, whatever logs the faults have left behind. If all servers ran,
// the one with the newest log could hide a stall among the others.

// checkElectionWithMinorityDown crashes as many servers as the quorums allow, beginning with the latest leader. It
// then checks that the others elect a leader, which commits its whole log.
func (w *world) checkElectionWithMinorityDown() {
	victims := w.servers
	if len(w.leaders) > 0 {
		latest := w.leaders[slices.Max(slices.Collect(maps.Keys(w.leaders)))]
		victims = slices.Concat([]*server{latest}, victims)
	}
	crashed := false
	for _, s := range victims {
		if s.up() && w.hasQuorumsWithout(s) {
			w.do(Event{Kind: Crash, A: uint8(s.id)})
			crashed = true
		}
	}
	if !crashed {
		return
	}
	// A membership change that is under way may need a server that is down. Raft then promises no progress.
	w.runFaultFreeUntil("leader with a minority down", func() bool {
		return w.hasCommitted() || !w.hasQuorumsWithout(nil)
	})
	if w.hasCommitted() {
		w.stats[MinoritiesDown]++
	}
}

// hasQuorumsWithout reports whether the configuration of each running server has a quorum of running, intact voters,
// if one more server is down. That server may be nil.
func (w *world) hasQuorumsWithout(down *server) bool {
	runs := func(s *server) bool { return s.up() && s != down }
	counts := func(id raft.ID) bool { return runs(w.servers[id-1]) && !w.servers[id-1].loss.suspect }
	members := 0
	for _, s := range w.servers {
		if !runs(s) || len(s.conf.Voters) == 0 {
			continue
		}
		if !s.conf.HasQuorum(counts) {
			return false
		}
		members++
	}
	return members > 0
}

// hasCommitted reports whether a leader has committed its whole log, and that log has all committed entries.
func (w *world) hasCommitted() bool {
	leader := w.leaderNow()
	return leader != nil && leader.view.CommitIndex == leader.view.LastIndex && leader.view.CommitIndex == w.committed()
}
