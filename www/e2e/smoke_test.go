package e2e

import "testing"

// TestSmoke is the fast tier's only test in a browser, so it needs no more than the first page.
func TestSmoke(t *testing.T) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	r.put(leader, "color", "green")
	leader.close()
	left := except(tabs, leader)
	r.waitLeader(leadTimeout, 3, left...)
	for _, tb := range left {
		if got := tb.get("color").value(); got != "green" {
			t.Errorf("after the leader's tab was closed, %v reads %s", tb, got)
		}
	}
}
