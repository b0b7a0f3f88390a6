package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// withoutWebRTC disables WebRTC as privacy extensions do.
const withoutWebRTC = `window.RTCPeerConnection = function () {}`

// In a Chromium without WebRTC, tabs still form a cluster, and the page shows a note, not a warning, that others cannot
// join. A guest in another such browser is told why it cannot join.
func TestWithoutWebRTC(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	r.transport = byBroadcast
	tabs := []*tab{r.openWith(r.server.url, openOptions{inject: withoutWebRTC}), r.openWith(r.server.url, openOptions{inject: withoutWebRTC})}
	leader := r.waitCluster(2, tabs...)
	r.put(leader, "colour", "green")
	leader.front()
	leader.find(notice).wantText("For others to join, allow WebRTC")
	var mood string
	leader.eval(`document.querySelector("tabraft-banner").dataset.mood`, &mood)
	if mood != "note" {
		t.Errorf("the page's mood is %s", mood)
	}
	guest := startBrowser(t, browserOptions{}).openWith(leader.state().Room.Link, openOptions{inject: withoutWebRTC})
	guest.find(notice).wantText("open the link in another browser")
	for _, tb := range append(tabs, guest) {
		for _, m := range tb.messages() {
			if m.IsException() || m.Type == "error" {
				t.Errorf("console of %v, %s: %s", tb, m.Type, m.Text)
			}
		}
	}
}
