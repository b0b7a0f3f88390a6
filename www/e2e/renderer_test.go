package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

func TestProcessesOfTabsThatOpenedTogetherAreFound(t *testing.T) {
	tier.Nightly(t)
	tabs := startBrowser(t, browserOptions{}).openAll(startServer(t).url+"docs/", 3)
	for _, tb := range tabs {
		waitTrue(t, tb, "the page", loadTimeout, `location.pathname === "/docs/"`)
		t.Logf("%v has process %d", tb, tb.pid())
		tb.kill() // fails unless the end of that process crashes this tab
	}
}
