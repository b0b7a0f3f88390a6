package e2e

import (
	"slices"
	"testing"

	"tabraft/raft/testkit/tier"
)

// The browser and the signaling server are killed and restarted. The first reopened tab has every acknowledged command
// and can commit, because it also runs the other two servers. The next two tabs take over those servers.
func TestBrowserAndServerKilled(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	r.fill(tabs[1], "before", 30)
	ids := r.ids(tabs...)
	r.kill()
	r.server.kill()

	r.server.start()
	r.again()
	first := r.openTab()
	r.waitAlone(first, 2)
	r.put(first, "alone", "yes")
	r.waitAcked(first)
	first.front()
	first.find(notice).wantText("Welcome back")
	first.find("tabraft-ring").wantText("in this tab")
	first.find(notice).button("New room").click()
	first.find(notice).button("Back to room").click()
	r.waitAlone(first, 2)
	r.waitAcked(first)
	tabs = []*tab{first, r.openTab(), r.openTab()}
	r.waitCluster(3, tabs...)
	for _, tb := range tabs {
		if s := tb.state(); hosted(s) != 0 {
			t.Errorf("with three tabs, %v still runs %d other servers", tb, hosted(s))
		}
	}
	for _, id := range r.ids(tabs...) {
		if !slices.Contains(ids, id) {
			t.Errorf("a reopened tab is the new server %s", id)
		}
	}
	r.waitAcked(tabs...)
	r.put(tabs[0], "after", "yes")
	r.waitAcked(tabs...)
	sameLogs(t, tabs)
}
