package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// A native server joins a cluster of tabs as a voter, and keeps its state in files.
func TestNativePeer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	r.fill(tabs[0], "before", 10)
	peer := startPeer(t, tabs[0].state().Room.Link)
	peer.waitVoter()
	waitVoters(t, 3, tabs...)
	r.put(tabs[1], "with a native server", "yes")

	// One tab and the native server are a majority of three.
	tabs[0].close()
	r.put(tabs[1], "one tab and a native server", "yes")

	// Without the native server there is no majority. Restarting the server from its files restores the majority.
	peer.kill()
	_, err := tabs[1].command("put", "alone", "no")
	wantNoQuorumError(t, err)
	peer.start()
	waitState(t, "a leader", gatherTimeout, func(s State) bool { return s.Leader != "" }, tabs[1])
	r.put(tabs[1], "after its restart", "yes")

	// A new tab takes over the first tab's server and catches up.
	back := r.openTab()
	waitVoters(t, 3, tabs[1], back)
	r.waitAcked(tabs[1], back)
	if err := peer.life.interrupt(stopTimeout); err != nil {
		t.Errorf("interrupted, it ends with %v", err)
	}
	r.put(back, "without it", "yes")
	r.waitAcked(tabs[1], back)
}
