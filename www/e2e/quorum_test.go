package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
)

func TestRoomsGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	page := appWith(t, `document.body.innerHTML = '<p id="notice"></p>' +
			'<button id="continueButton" hidden>Continue</button><button id="newGameButton">New game</button>'
		`+strings.Join(doctest.Blocks(t), ""))
	home, c := startBrowser(t, browserOptions{}), newCluster[*tab](t)
	host := home.open(page)
	waitQuorum(t, 1, host)
	link := host.state().Room.Link
	away := startBrowser(t, browserOptions{})
	guest := away.open(link)
	waitQuorum(t, 1, host, guest)
	c.put(guest, "guest", "was here")
	var device string
	host.eval("tabraft.state().device", &device)

	// The host leaves gracefully, and the guest continues alone. Then the host returns, and votes again.
	host.eval("tabraft.leave()", nil)
	c.put(guest, "host", "has left")
	host.close()
	host = home.open(link)
	waitTrue(t, host, "the host's vote", gatherTimeout,
		fmt.Sprintf(`tabraft.state().role === "leader" && tabraft.state().device === %q`, device))
	waitQuorum(t, 1, host, guest)
	c.waitAcked(host, guest)
	wantRejection(t, host, `library.join({ storage: "game", quorum: "host" })`, "invalid")
	wantRejection(t, host, `library.deleteRoom(tabraft.state().room.link, { storage: "game" })`, "taken")

	// The host, which is the only voter, vanishes. The guest's page names the missing host, and the guest continues
	// alone.
	name := host.state().Name
	host.close()
	guest.find("#notice").wantText("Waiting for " + name)
	guest.button("Continue").click()
	waitQuorum(t, 1, guest)
	c.put(guest, "found", "anew")
	c.waitAcked(guest)

	// The host works alone too. Both sides then run the merge.
	guest.close()
	host = home.open(link)
	waitQuorum(t, 1, host)
	c.put(host, "alone", "too")
	host.eval(`tabraft.putWhileOpen("online", "host")`, nil)
	waitTrue(t, host, "no ephemeral key in read()", gatherTimeout,
		`tabraft.read(tabraft.state().cluster).then((all) => !("online" in all))`)
	guest = away.open(link)
	for _, tb := range []*tab{host, guest} {
		waitTrue(t, tb, "the merged history", gatherTimeout, `tabraft.entries().then((all) =>
			"found" in all && "alone" in all && "online" in all && tabraft.state().conflicts.length === 0)`)
	}
	waitQuorum(t, 1, host, guest)
	c.waitAcked(host, guest)

	guest.button("New game").click()
	waitTrue(t, guest, "another cluster", gatherTimeout, "current() !== tabraft")
	guest.eval("void (window.tabraft = current())", nil)
	waitQuorum(t, 1, guest)
	if guest.state().Room.Link == link || guest.get("guest").Value != nil {
		t.Error("the new room is the old one")
	}
	waitTrue(t, guest, "only the two files of the new room's server", gatherTimeout, `(async () => {
		const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle("game")
		const files = await Array.fromAsync(folder.keys())
		return files.length === 2 || files
	})()`)
}

// Each device is a separate browser. While the host writes, the guests depart one by one, 3 s apart. Each guest first
// tries to become the leader.
func TestGuestsLeaveOneAfterAnother(t *testing.T) {
	tier.Nightly(t)
	const devices, gap = 6, 3 * time.Second
	departures := []func(*tab){
		// The tab goes silent.
		func(tb *tab) { tb.signal(syscall.SIGSTOP); t.Cleanup(func() { tb.signal(syscall.SIGCONT) }) },
		(*tab).close,
		func(tb *tab) { tb.eval("tabraft.leave()", nil) },
	}
	host := startBrowser(t, browserOptions{realTimeouts: true}).open(appWith(t, ""))
	waitQuorum(t, 1, host)
	tabs, c := []*tab{host}, newCluster[*tab](t)
	for len(tabs) < devices {
		tabs = append(tabs, startBrowser(t, browserOptions{realTimeouts: true}).open(host.state().Room.Link))
	}
	waitQuorum(t, 5, tabs...)
	host.eval(`void (async () => {
		for (window.longest = 0; ; await new Promise((next) => setTimeout(next, 50))) {
			const began = performance.now()
			while (!await tabraft.put("host", "writes").catch(() => false));
			longest = Math.max(longest, performance.now() - began)
		}
	})()`, nil)
	for i, guest := range tabs[1:] {
		c.put(guest, fmt.Sprint("guest ", i), "was here")
		guest.eval("tabraft.transfer(tabraft.state().id).catch(() => {})", nil) // fails for a learner
		departures[i%len(departures)](guest)
		time.Sleep(gap)
	}
	waitQuorum(t, 1, host)
	c.put(host, "host", "writes")
	c.waitAcked(host)
	var longest float64
	host.eval("longest", &longest)
	t.Logf("the host's longest wait was %.0f ms", longest)
}
