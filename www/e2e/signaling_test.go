package e2e

import (
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// rejoinTimeout bounds how long tabs take to connect to a restarted signaling server. It allows for the backoff that
// has grown while the server was down.
const rejoinTimeout = 40 * time.Second

// Without its signaling server a cluster elects leaders and commits commands. After a restart of
// the signaling server, the tabs connect to it and new tabs can join.
func TestSignalingKilled(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(4)
	r.put(tabs[0], "with", "yes")
	r.server.kill()
	waitState(t, "the tabs to miss the signaling server", spreadTimeout,
		func(s State) bool { return s.Signaling != "connected" }, tabs...)
	r.put(tabs[1], "without", "yes")
	r.waitAcked(tabs...)
	leader := r.waitCluster(4, tabs...)
	leader.startClose()
	tabs = except(tabs, leader)
	r.waitLeader(leadTimeout, 4, tabs...)
	r.put(tabs[0], "without, under a new leader", "yes")
	r.waitAcked(tabs...)

	r.server.start()
	waitState(t, "the tabs to find it again", rejoinTimeout,
		func(s State) bool { return s.Signaling == "connected" }, tabs...)
	tabs = append(tabs, r.openTab())
	r.waitCluster(4, tabs...)
	r.put(tabs[3], "with again", "yes")
	r.waitAcked(tabs...)
}
