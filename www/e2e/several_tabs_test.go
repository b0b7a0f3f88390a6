package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// Checks the features that need several tabs and no unplanned election. Each leaves the room whole for the next.
func TestSeveralTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	serverOfABusyPageKeepsWorking(r, tabs)

	tabs = append(tabs, r.openTab())
	anyTabTransfersLeadership(t, r, tabs)
	serverThatCrashedBeforeANewLinkReturns(r, tabs)
}

// A page that blocks its main thread does not affect its server. In a room of two, every commit needs both servers.
func serverOfABusyPageKeepsWorking(r *room, tabs []*tab) {
	leader := r.waitCluster(2, tabs...)
	release := leader.block("for (;;);")
	r.fill(except(tabs, leader)[0], "meanwhile", 20)
	release()
	r.waitCluster(2, tabs...)
	r.waitAcked(tabs...)
}

// Any tab can make any server the leader, and commands commit meanwhile.
func anyTabTransfersLeadership(t *testing.T, r *room, tabs []*tab) {
	leader := r.waitCluster(3, tabs...)
	others := except(tabs, leader)
	for _, c := range []struct{ by, to *tab }{{leader, others[0]}, {others[1], others[1]}, {others[0], leader}} {
		c.by.eval(`window.puts = Promise.all(Array.from({length: 100}, (_, i) => tabraft.put("k" + i, "v")))
			.then(() => true), true`, nil)
		if _, err := c.by.command("transfer", c.to.state().ID); err != nil {
			t.Fatalf("%v has %v lead: %v", c.by, c.to, err)
		}
		isLeader := func(s State) bool { return s.Role == "leader" }
		waitState(t, fmt.Sprintf("%v to lead", c.to), spreadTimeout, isLeader, c.to)
		c.by.eval("puts", nil)
		r.waitCluster(3, tabs...)
	}
	_, err := leader.command("transfer", "00000000000000ff")
	wantFailure(t, err, "failed", "no such server")
	_, err = leader.command("transfer", "nobody")
	wantFailure(t, err, "invalid", "16")
	// The console line has the same command.
	others[0].front()
	others[0].press("/transfer " + leader.state().Name + "\r")
	others[0].find(answers).wantText("leads")
}

func serverThatCrashedBeforeANewLinkReturns(r *room, tabs []*tab) {
	follower := except(tabs, r.waitCluster(3, tabs...))[0]
	follower.eval("tabraft.crash()", nil)
	except(tabs, follower)[0].eval("tabraft.newLink()", nil)
	follower.eval("tabraft.restart()", nil)
	r.waitCluster(3, tabs...)
}
