package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
)

// These tests play several visits to one room, on devices with separate browsers.

// press clicks the visible button with the given label, as soon as there is one.
func press(t *testing.T, tb *tab, label string) {
	t.Helper()
	waitTrue(t, tb, "the button "+label, gatherTimeout, fmt.Sprintf(`[...document.querySelectorAll("button")]
		.some((b) => b.textContent === %q && !b.disabled && b.checkVisibility() && (b.click(), true))`, label))
}

func TestRoomsGuideInReact(t *testing.T) {
	tier.Browser(t)
	if !strings.Contains(doctest.Read(t, "www/docs/build/react.md"), doctest.Blocks(t)[0]) {
		t.Error("the recipe in rooms.md differs from the one that TestReactGuide runs")
	}
}

// The test runs the guide's files, and follows its table.
func TestReactGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	signaling, p := startServer(t), newProject(t, archive(t))
	for i, name := range []string{"index.html", "Room.jsx", "main.jsx"} {
		p.write(name, strings.ReplaceAll(doctest.Blocks(t)[i], "http://localhost:8080/", signaling.url))
	}
	page := p.develop("vite")
	signaling.stop()
	signaling.flags = []string{"-origin", strings.TrimSuffix(page, "/")}
	signaling.start()
	rows := regexp.MustCompile("(?m)\\. \\| `(.*)` \\|$").
		FindAllStringSubmatch(doctest.Read(t, "www/docs/build/react.md"), -1)
	sees := func(tb *tab, text string) { t.Helper(); waitText(t, tb, "main", text, loadTimeout) }
	add := func(tb *tab, item string) {
		t.Helper()
		sees(tb, "List:")
		tb.eval(fmt.Sprintf(`document.querySelector("input").value = %q`, item), nil)
		press(t, tb, "Add")
		sees(tb, item)
	}

	// The guest starts in a room of its own, and then opens the invitation in the same tab.
	home, away, link := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{}), ""
	host, guest := home.open(page+"?course=8"), away.open(page+"?course=8")
	add(host, "Monday")
	if host.eval("location.href", &link); !strings.Contains(link, "?course=8#room=") {
		t.Fatalf("the host's address is %s", link)
	}
	sees(guest, "List: empty")
	guest.eval(fmt.Sprintf("location.href = %q", link), nil)
	sees(guest, rows[0][1])
	guest.eval(`location.hash = "rules"`, nil)
	press(t, host, "New room")
	sees(host, "List: empty")
	host.eval("history.back()", nil)
	sees(host, "List: Monday")

	host.close()
	guest.reload()
	sees(guest, rows[1][1])
	sees(guest, rows[2][1])
	press(t, guest, "Continue")
	add(guest, "Tuesday")
	sees(guest, rows[3][1])
	guest.close()
	host = home.open(link)
	add(host, "Friday")
	guest = away.open(link)
	sees(guest, rows[4][1])
	sees(host, "The other version: Monday, Tuesday")
	add(host, "Saturday")
	sees(guest, rows[4][1]+", Saturday")
	press(t, guest, "Use the other")
	sees(guest, rows[5][1])
	guest.reload()
	sees(guest, rows[5][1])
	waitTrue(t, guest, "a quorum", gatherTimeout, `document.querySelector("form button:enabled") !== null`)
	add(guest, "Sunday")
	sees(host, "List: Monday, Friday, Saturday, Sunday")
}

// The guest's machine writes a departure, an arrival and a snapshot while it is alone. None of that is a conflict.
func TestGuestThatOnlyLookedJoinsTheHost(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	page := appWith(t, `const count = (state) => ({ ...state, visits: state.visits + 1 })
		window.list = cluster.machine("list", { initial: { days: "", visits: 0 }, onArrive: count, onDepart: count,
			reduce: (state, day) => ({ ...state, days: state.days + day }) })
		cluster.watch("none", (_, replaced) => { window.told = replaced?.why })
		cluster.watch("\0machine/list\0snapshot",
			(all) => { window.saved = JSON.parse(Object.values(all)[0] ?? "{}").seq })`)
	home, away := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	host := home.open(page)
	waitQuorum(t, 1, host)
	link := host.state().Room.Link
	guest := away.open(link)
	waitQuorum(t, 1, guest)
	guest.eval(`list.dispatch("Mo")`, nil)
	host.close()
	waitTrue(t, guest, "the offer to continue", gatherTimeout, "list.status.waiting?.helps === false")
	guest.eval("tabraft.found()", nil)
	waitTrue(t, guest, "a snapshot after the host's departure", gatherTimeout,
		"list.state.visits > 2 && saved > list.state.visits")
	guest.close()

	host = home.open(link)
	waitQuorum(t, 1, host)
	host.eval(`list.dispatch("Tu")`, nil)
	guest = away.open(link)
	waitTrue(t, guest, "the host's history", gatherTimeout,
		`window.list?.state.days === "MoTu" && list.status.replaced?.why === "replaced" && told === "replaced"`)
	waitTrue(t, host, "no change", spreadTimeout, "list.status.replaced === null && list.status.conflicts.length === 0")
}

// A phone freezes the host's tab before the next one opens, so the vote had nowhere to go.
func TestFrozenTabReleasesItsVote(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	page, home, c := appWith(t, ""), startBrowser(t, browserOptions{}), newCluster[*tab](t)
	first := home.open(page)
	waitQuorum(t, 1, first)
	c.put(first, "before", "yes")
	first.lifecycle("frozen")
	second := home.open(page)
	waitQuorum(t, 1, second)
	c.put(second, "frozen", "yes")
	first.lifecycle("active")
	waitQuorum(t, 1, first, second)
	c.waitAcked(first, second)
}

func TestFirstPageOffersBothVersions(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	c, browsers := newCluster[*tab](t), []*browser{startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})}
	first := browsers[0].open(startServer(t).url)
	c.waitCluster(1, first)
	link := first.state().Room.Link
	second := browsers[1].open(link)
	c.waitCluster(2, first, second)
	first.close()
	second.close()
	for i, color := range []string{"green", "blue"} {
		tb := browsers[i].open(link)
		press(t, tb, "Continue without them…")
		press(t, tb, "Force a new cluster")
		c.waitLeader(identityTimeout, 1, tb)
		tb.eval(fmt.Sprintf(`tabraft.put("color", %q)`, color), nil)
		tb.close()
	}
	first, second = browsers[0].open(link), browsers[1].open(link)
	press(t, first, "Choose a version…")
	waitText(t, first, "tabraft-conflict section:last-child", "color = blue", gatherTimeout)
	first.click("tabraft-conflict section:last-child .danger")
	waitText(t, first, "tabraft-anew .note", "Another version of this room was chosen", gatherTimeout)
	c.waitLeader(identityTimeout, 2, first, second)
	waitTrue(t, first, "both versions", spreadTimeout, `Promise.all([tabraft.entries(),
		tabraft.read(tabraft.state().kept[0].id)]).then(([now, old]) => now.color === "blue" && old.color === "green")`)
}
