package sim

import (
	"time"

	"tabraft/raft"
)

// scenarios.go: liveness checks for a healthy cluster. They run at the end of the fault-free phase, so they start from
// any state that a run can leave behind.

const (
	// scenarioTime is how many election timeouts a leader must stay the leader in a scenario, and how long checkRejoin
	// keeps a follower partitioned.
	scenarioTime = 8
	// transferTime is how long a transfer may take, in election timeouts.
	transferTime = 2
)

// runScenarios runs all scenarios. Without pre-vote, CheckQuorum and stickiness the core guarantees less, so only
// checkFailover runs.
func (w *world) runScenarios() {
	if w.set.hasRefinements() && w.bug != badClocks {
		w.checkLeaderStays("nothing happened")
		w.checkHandOver()
		w.checkRejoin()
	}
	w.checkFailover()
}

// checkLeaderStays checks that a healthy cluster keeps its leader.
func (w *world) checkLeaderStays(why string) {
	leader := w.leaderNow()
	term := leader.view.Term
	w.runFor(scenarioTime * w.set.ElectionTimeout)
	if leader.view.Role != raft.Leader || leader.view.Term != term {
		w.checkingWholeRun = true
		w.fail(ruleStable, "%s, and the leader of term %d was deposed: %s", why, term, w.describe())
	}
}

func (w *world) runFor(d time.Duration) {
	for until := w.now + d; w.now < until; {
		w.faultFreeRound()
	}
}

// otherVoter returns the next voter after the leader, or nil if the leader is the only voter.
func (w *world) otherVoter(leader *server) *server {
	for i := range w.servers {
		if s := w.servers[(leader.name()+i)%len(w.servers)]; s != leader && leader.conf.IsVoter(s.id) {
			return s
		}
	}
	return nil
}

// checkHandOver checks that another voter takes over when the leader is asked to hand over to it.
func (w *world) checkHandOver() {
	leader := w.leaderNow()
	target := w.otherVoter(leader)
	if target == nil {
		return
	}
	w.do(Event{Kind: Transfer, A: uint8(leader.id), B: uint8(target.id)})
	for until := w.now + transferTime*w.set.ElectionTimeout; w.now < until && w.leaderNow() != target; {
		w.faultFreeRound()
	}
	if w.leaderNow() != target {
		w.checkingWholeRun = true
		w.fail(ruleTransfer, "server %d was asked to make way for server %d, which does not lead: %s", leader.name(),
			target.name(), w.describe())
	}
	w.runFaultFreeUntil("commit after a transfer",
		func() bool { return target.view.TermCommitted || w.leaderNow() != target })
}

// checkRejoin checks that a partitioned follower does not depose the leader when the partition heals.
func (w *world) checkRejoin() {
	leader := w.leaderNow()
	if len(leader.conf.Voters) < 3 {
		return // with two voters, the leader needs its follower
	}
	w.cutOff = w.otherVoter(leader)
	w.runFor(scenarioTime * w.set.ElectionTimeout)
	w.cutOff = nil
	w.checkLeaderStays("a follower came back")
}

// checkFailover checks that another server takes over and commits when the leader crashes.
func (w *world) checkFailover() {
	leader := w.leaderNow()
	if leader == nil || len(leader.conf.Voters) < 3 {
		return
	}
	w.do(Event{Kind: Crash, A: uint8(leader.id)})
	w.runFaultFreeUntil("new leader", func() bool {
		now := w.leaderNow()
		return now != nil && now.view.TermCommitted
	})
	w.do(Event{Kind: Start, A: uint8(leader.id)})
}
