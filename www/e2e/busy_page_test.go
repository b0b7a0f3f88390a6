package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// A page that blocks its main thread does not affect its server. In a room of two, every commit needs both servers.
func TestServerOfABusyPageKeepsWorking(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	leader := r.waitCluster(2, tabs...)
	release := leader.block("for (;;);")
	r.fill(except(tabs, leader)[0], "meanwhile", 20)
	release()
	r.waitCluster(2, tabs...)
	r.waitAcked(tabs...)
}
