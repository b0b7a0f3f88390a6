package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// The leader's Worker stalls for longer than the real election timeout, as it may on a busy computer.
func TestOnlyAnAskedElectionTakesPlace(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	term := leader.state().Term
	leader.server().eval("for (const end = Date.now() + 1500; Date.now() < end; );", nil)
	if written := r.put(leader, "after", "the stall"); written.Term != term {
		t.Errorf("term %d follows term %d", written.Term, term)
	}
	if next := r.cutOff(leader, except(tabs, leader)...); next.state().Term <= term {
		t.Error("an election that the test has asked for does not take place")
	}
}
