package e2e

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// A visitor goes through the situations that the walks of www/test/room/walk cannot reach, because they need the page's
// elements, the browser's storage or a second browser. Each part begins with the room that the previous one has left.
func TestWalkThroughTheRoom(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := returnAndGetTheLog(t, r)
	writeOnBothSides(t, r, tabs)
	host := returnToTwoVersions(t, r, tabs)
	guest := returnAsAGuest(t, r, host[0])
	removeWithADoubleClick(t, host[0], host[1])

	r.server.kill()
	guest.close()
	host[0].find(notice).wantText("nothing can commit here. The signaling server cannot be reached")
}

// After all tabs were closed, a new tab still gets the log, and not only a snapshot.
func returnAndGetTheLog(t *testing.T, r *room) []*tab {
	tabs := r.openTabs(2)
	r.put(tabs[0], "one", "1")
	r.waitAcked(tabs...)
	r.kill()
	r.again()
	first := r.openTab()
	r.waitAlone(first, 1)
	tabs = []*tab{first, r.openTab(), r.openTab()}
	r.waitCluster(3, tabs...)
	r.waitAcked(tabs...)
	for _, tb := range tabs {
		if index := tb.state().SnapshotIndex; index != 0 {
			t.Errorf("%v has a snapshot up to %d in place of the log", tb, index)
		}
	}
	return tabs
}

// The write of a leader that is cut off overwrites the majority's after the heal, and the console says why.
func writeOnBothSides(t *testing.T, r *room, tabs []*tab) {
	old := r.waitCluster(3, tabs...)
	others := except(tabs, old)
	r.put(old, "session", "opened")
	old.eval(`tabraft.teach({ checkQuorum: false, slow: 10 })`, nil) // so that it takes the write, and waits for long
	old.front()
	old.eval(`tabraft.partition([[tabraft.state().id]])`, nil)
	waitState(t, "the partition", spreadTimeout, func(s State) bool { return s.Problem == "partition" }, old)
	old.press("/put w minority" + kb.Enter)
	old.find("tabraft-log").wantText("put w = minority")
	r.elect(others...)
	r.put(others[0], "w", "majority")
	old.eval(`tabraft.teach({ checkQuorum: true, slow: 1, groups: [] })`, nil)
	old.find(answers).wantText(`sent again, as its entry was discarded: w = "minority"`)
	look(t, old, "sent again")
	r.acked["w"] = "minority"
	r.waitAcked(tabs...)
}

// One tab misses a write, and then continues without the others. The servers that it has left behind are still stored,
// so a later tab finds two versions, of which its own has no quorum. It returns two tabs of the chosen version.
func returnToTwoVersions(t *testing.T, r *room, tabs []*tab) []*tab {
	others := except(tabs, r.waitCluster(3, tabs...))
	alone := others[0]
	others = except(tabs, alone)
	alone.eval(`tabraft.isolate(true)`, nil)
	r.put(others[0], "old", "1")
	r.waitAcked(others...)
	delete(r.acked, "old")
	for _, tb := range others {
		tb.close()
	}
	alone.eval(`tabraft.isolate(false)`, nil)
	alone.front()
	alone.find(notice).within(offerTimeout).button("Continue without them…").click()
	alone.button("Force a new cluster").click()
	r.waitLeader(identityTimeout, 1, alone)
	r.put(alone, "new", "1")
	alone.close()

	first := r.openTab()
	first.front()
	greeting := first.find(notice + ` [role="status"]`).nth(0).wantText("Welcome back")
	if !regexp.MustCompile(`^Welcome back: this server is yours, last opened [^.]+\.$`).MatchString(greeting) {
		t.Errorf("the greeting says more than the page knows: %s", greeting)
	}
	second := r.openTab()
	for _, tb := range []*tab{first, second} {
		tb.front()
		tb.find(notice).wantText("This room has two versions")
	}
	waitTrue(t, second, "its servers to count as gone", offerTimeout, `tabraft.state().gone.length > 0`)
	look(t, second, "two versions")
	second.find(notice).button("Choose a version…").click()
	second.find(`tabraft-conflict [aria-label="The other version"]`).button("Keep this one").click()
	r.waitLeader(identityTimeout, 2, first, second)
	r.waitAcked(first, second)
	return []*tab{first, second}
}

// The site's address opens a guest's own room, and offers the way back: first in the welcome, and later in the banner.
func returnAsAGuest(t *testing.T, r *room, host *tab) *tab {
	away, room := startBrowser(t, browserOptions{}), host.state().Room
	guest := away.open(room.Link)
	waitMember := func() {
		t.Helper()
		waitTrue(t, guest, "the host's room", loadTimeout, fmt.Sprintf(`window.tabraft?.state().room.name === %q &&
			tabraft.state().role === "follower" && tabraft.state().quorum.alive === 3`, room.Name))
	}
	waitMember()
	guest.find(notice).wantText("3 servers")
	for _, place := range []string{"tabraft-welcome", notice} {
		guest.navigate(r.server.url)
		waitTrue(t, guest, "its own room", loadTimeout, `window.tabraft?.state().role === "leader"`)
		back := guest.find(place).button("Back to room " + room.Name)
		back.wantVisible()
		look(t, guest, "back in "+place)
		back.click()
		waitMember()
	}
	return guest
}

// The second click of a double click does not confirm the removal of a server.
func removeWithADoubleClick(t *testing.T, tb, other *tab) {
	tb.front()
	tb.find(fmt.Sprintf(`tabraft-ring .server[aria-label*=%q] .disc`, other.state().Name)).click()
	remove := tb.find("tabraft-details button.danger")
	remove.click()
	remove.wantText("Remove permanently?")
	remove.clickWith(tb.secondClickAt)
	tb.eval(`new Promise(requestAnimationFrame)`, nil)
	remove.wantText("Remove permanently?")
	remove.click()
	waitState(t, "two members", gatherTimeout, func(s State) bool { return len(s.Members) == 2 }, tb)
}
