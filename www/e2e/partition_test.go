package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// An isolated leader steps down and commits nothing, while the others elect a new leader. When the partition heals, the
// old leader becomes a follower and receives the new log.
func leaderIsolated[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	old := c.waitCluster(3, tabs...)
	c.put(old, "before", "yes")
	term := old.state().Term
	var problem string
	old.eval("tabraft.isolate(true).then(() => tabraft.state().problem)", &problem)
	if problem != "isolated" {
		t.Errorf("when isolate() is answered, the state has the problem %q", problem)
	}
	others := except(tabs, old)
	var leader T
	waitFor(t, "another leader", gatherTimeout, func() (err error) {
		leader, err = leaderAmong(others)
		return err
	})
	if now := leader.state().Term; now <= term {
		t.Errorf("the new leader leads in term %d, the old one did in %d", now, term)
	}
	waitState(t, "the isolated leader to stop leading", gatherTimeout,
		func(s State) bool { return s.Role != "leader" && s.Reason != "" }, old)
	committed := old.state().CommitIndex
	_, err := old.command("put", "cut off", "no")
	wantNoQuorumError(t, err)
	if now := old.state().CommitIndex; now != committed {
		t.Errorf("an isolated server committed: index %d became %d", committed, now)
	}
	c.put(others[0], "meanwhile", "yes")
	c.put(others[1], "meanwhile too", "yes")

	old.eval("tabraft.isolate(false)", nil)
	c.waitCluster(3, tabs...)
	c.put(old, "healed", "yes")
	c.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// Commands commit if the leader hears from only one of two followers. If it hears from neither, it steps down, even
// though the followers still receive its messages.
func TestLinkOneWay(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	others := except(tabs, leader)
	deafTo := func(tb *tab, way string) {
		leader.eval(fmt.Sprintf("tabraft.link(%q, {block: %v, way: %q})", tb.state().ID, way != "both", way), nil)
	}
	deafTo(others[0], "in")
	r.put(others[1], "unanswered by one", "yes")
	r.waitAcked(others...) // the follower still receives entries
	deafTo(others[1], "in")
	var next *tab
	waitFor(t, "another leader than the deaf one", gatherTimeout, func() (err error) {
		next, err = leaderAmong(others)
		return err
	})
	r.put(next, "without the deaf", "yes")
	deafTo(others[0], "both")
	deafTo(others[1], "both")
	r.waitCluster(3, tabs...)
	// Now the followers receive nothing from the leader, but the leader still receives from them.
	leader = r.waitCluster(3, tabs...)
	others = except(tabs, leader)
	deafTo(others[0], "out")
	deafTo(others[1], "out")
	waitFor(t, "another leader than the mute one", gatherTimeout, func() (err error) {
		next, err = leaderAmong(others)
		return err
	})
	r.put(next, "without the mute", "yes")
	deafTo(others[0], "both")
	deafTo(others[1], "both")
	r.waitCluster(3, tabs...)
	r.waitAcked(tabs...)
	sameLogs(t, tabs)
}
