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

// blocksOfReactGuide returns index.html, Room.jsx and main.jsx.
func blocksOfReactGuide(t *testing.T) (files []string) {
	for _, b := range doctest.All(t) {
		if b.Test == "TestReactGuide" {
			files = append(files, b.Code)
		}
	}
	return files
}

// serveReactApp serves files like those of blocksOfReactGuide, and returns the page's address. The page's cluster is
// window.tabraft.
func serveReactApp(t *testing.T, files []string) (page string) {
	signaling, p := startServer(t), newProject(t, archive(t))
	p.write("index.html", files[0])
	p.write("Room.jsx", strings.ReplaceAll(files[1], "http://localhost:8080/", signaling.url))
	p.write("main.jsx", strings.Replace(files[2], "</Room>", "<Probe /></Room>", 1)+`
		import { deleteRoom } from "tabraft"
		import * as hooks from "tabraft/react"
		window.alert = (text) => { document.querySelector("main").replaceChildren("alert: " + text) } // or it would hang
		function Probe() { Object.assign(window, { deleteRoom, tabraft: hooks.useRoom().cluster }) }`)
	page = p.develop("vite")
	acceptPages(signaling, page)
	return page
}

// reactApp serves the React guide's files, with the running test's last code block as main.jsx. It returns the page's
// address, and the results in the given guide's table.
func reactApp(t *testing.T, guide, mainJSX string) (page string, rows [][]string) {
	files := blocksOfReactGuide(t)
	files[2] = mainJSX
	return serveReactApp(t, files), regexp.MustCompile("(?m)\\. \\| `(.*)` \\|$").
		FindAllStringSubmatch(doctest.Read(t, "www/docs/build/"+guide), -1)
}

// inNewRoom presses the React guide's button, and waits for the next page.
func inNewRoom(tb *tab) *tab {
	tb.button("New room").wantVisible()
	tb.eval("void (window.isLeft = true)", nil)
	tb.button("New room").click()
	waitTrue(tb.browser.t, tb, "the new room", loadTimeout, "!window.isLeft && window.tabraft !== undefined")
	return tb
}

// The test runs the guide's files, and follows its table. Then it changes rooms.
func TestReactGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	page, rows := reactApp(t, "react.md", blocksOfReactGuide(t)[2])
	sees := func(tb *tab, text string) *tab { t.Helper(); tb.find("main").wantText(text); return tb }
	const alone = "Matches: 11. Players: 1."
	host := sees(inNewRoom(startBrowser(t, browserOptions{}).open(page)), alone)
	link := host.state().Room.Link
	first := sees(startBrowser(t, browserOptions{}).open(link), "Players: 2.")
	second := startBrowser(t, browserOptions{}).open(link)
	sees(first, rows[0][1])
	host.button("Take 3").click()
	sees(first, rows[1][1])
	first.reload()
	sees(first, rows[2][1])
	waitQuorum(t, 3, host, first, second)
	host.close()
	first.button("Take 3").click()
	second.button("Take 3").click()
	sees(first, rows[3][1])
	first.button("Skip the absent player").click()
	sees(first, rows[4][1]).eval("void (window.alert = (text) => { window.alerted = text })", nil)
	first.button("Take 3").click()
	waitTrue(t, first, "the rule's message", spreadTimeout, `window.alerted === "You cannot take that many." || alerted`)
	first.button("Take 2").click()
	sees(first, rows[5][1])

	// The skipped player gets a seat again.
	sees(host.browser.open(link), "You lose.").button("Play again").click()
	const again = "Matches: 11. Players: 3."
	sees(first, again)
	sees(inNewRoom(first), alone).leaveBy("history.back()")
	sees(first, again)

	// The name alone does not open a room that was deleted.
	first.eval("tabraft.leave()", nil)
	waitTrue(t, first, "the deletion", gatherTimeout,
		`deleteRoom(location.href, { storage: "matches" }).then(() => true, () => false)`)
	first.leaveBy(`location.href = "/about" + location.search`)
	sees(first, "You need an invitation")
	sees(inNewRoom(first), alone)

	// A newer version stops this page's machine, which only Game learns of.
	second.eval(`tabraft.machine("matches", { initial: {}, reduce: (game) => game, version: 2 }).ready`, nil)
	if text := second.find("main").wantText("This page is out of date."); strings.Contains(text, "version") {
		t.Errorf("a player reads %q", text)
	}

	// A host who has left before the last guest can start another game.
	link = first.state().Room.Link
	second.navigate(link)
	sees(second, "Players: 2.")
	leaveBeforeGuest(t, first, second)
	host = inNewRoom(sees(first.browser.open(link), "Matches: 11."))
	sees(host, alone).button("Take 3").click()
	sees(host, "Matches: 8.")
}

func TestRecoveryGuideInReact(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	page, rows := reactApp(t, "recovery.md", doctest.Read(t, "www/examples/recovery.jsx"))
	sees := func(tb *tab, text string) { t.Helper(); tb.find("main").wantText(text) }
	add := func(tb *tab, item string) {
		t.Helper()
		sees(tb, "List:")
		tb.field("Item").fill(item)
		tb.button("Add").click()
		sees(tb, item)
	}

	// The guest starts in a room of its own, and then opens the invitation in the same tab.
	home, away, link := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{}), ""
	host, guest := inNewRoom(home.open(page)), inNewRoom(away.open(page))
	add(host, "Monday")
	link = host.state().Room.Link
	sees(guest, "List: empty")
	guest.leaveBy(fmt.Sprintf("location.href = %q", link))
	sees(guest, rows[0][1])
	guest.eval(`location.hash = "rules"`, nil)

	host.close()
	guest.reload()
	sees(guest, rows[1][1])
	sees(guest, rows[2][1])
	guest.button("Continue").click()
	add(guest, "Tuesday")
	sees(guest, rows[3][1])
	guest.reload()
	sees(guest, "This room was continued without its host")
	guest.close()
	host = home.open(link)
	add(host, "Friday")
	guest = away.open(link)
	sees(guest, rows[4][1])
	sees(host, "Another list: Monday, Tuesday")
	add(host, "Saturday")
	sees(guest, rows[4][1]+", Saturday")
	guest.button("Use that one").click()
	sees(guest, rows[5][1])
	guest.reload()
	sees(guest, rows[5][1])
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
		cluster.watch("none", (_, replaced) => { window.told ??= replaced?.why })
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

// A phone freezes the only tab before the next one opens, so the vote had nowhere to go.
func TestFrozenTabBlocksNobody(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	home := startBrowser(t, browserOptions{realTimeouts: true})
	for _, quorum := range []string{"fixed", "dynamic", "host"} {
		page := pageWith(t, func() string {
			return fmt.Sprintf(`import { join } from "tabraft"
				const cluster = await join({ storage: "app", quorum: %q })
				cluster.watch("", (all) => { window.stored = Object.keys(all).join() })
				cluster.lead("sync", () => { window.hasLed = true })`, quorum)
		})
		c, first := newCluster[*tab](t), home.open(page)
		waitTrue(t, first, "the lead", gatherTimeout, "window.hasLed === true")
		c.put(first, "before", "yes")
		first.eval(`Promise.all(["lost", "seat"].map((key) => tabraft.putWhileOpen(key, "taken")))`, nil)
		wantRejection(t, first, `tabraft.cas("seat", null, "again")`, "mismatch")
		first.eval(`document.addEventListener("resume",
			() => { window.thawed = Promise.all([tabraft.entries(), tabraft.get("before")]) })`, nil)
		first.lifecycle("frozen")
		second := home.open(page)
		waitTrue(t, second, "the lead", gatherTimeout, `window.hasLed === true && stored === "before"`)
		c.put(second, "lost", "taken")
		first.lifecycle("active")
		waitTrue(t, first, "its own write", gatherTimeout,
			`thawed.then(([{ before }]) => before === "yes", ({ code }) => code === "no-leader")`)
		waitTrue(t, first, "the restored seat", gatherTimeout, `stored === "before,lost,seat"`)
		c.waitAcked(first, second)
		first.close()
		waitTrue(t, second, "only the durable keys", gatherTimeout, `stored === "before,lost"`)
		second.close()
	}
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
		tb.button("Continue without them…").click()
		tb.button("Force a new cluster").click()
		c.waitLeader(identityTimeout, 1, tb)
		tb.eval(fmt.Sprintf(`tabraft.put("color", %q)`, color), nil)
		tb.close()
	}
	first, second = browsers[0].open(link), browsers[1].open(link)
	first.button("Choose a version…").click()
	first.find("tabraft-conflict section:last-child").wantText("color = blue")
	first.eval(`tabraft.put("unseen", "yes")`, nil)
	first.find("tabraft-conflict section:last-child .danger").click()
	first.find("tabraft-conflict [role=alert]").wantText("Nothing was chosen")
	first.find("tabraft-conflict section:first-child").wantText("unseen = yes")
	first.find("tabraft-conflict section:last-child .danger").click()
	first.find("tabraft-anew .note").wantText("Another version of this room was chosen")
	c.waitLeader(identityTimeout, 2, first, second)
	waitTrue(t, first, "both versions", spreadTimeout, `Promise.all([tabraft.entries(),
		tabraft.read(tabraft.state().kept[0].id)]).then(([now, old]) => now.color === "blue" && old.color === "green")`)
}

func TestFirstPageOffersANewLinkAfterBothVersionsHaveMadeOne(t *testing.T) {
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
	var newest string
	for _, b := range browsers {
		tb := b.open(link)
		tb.button("Continue without them…").click()
		tb.button("Force a new cluster").click()
		c.waitLeader(identityTimeout, 1, tb)
		tb.eval("tabraft.newLink().then(() => tabraft.fresh()).then(({ room }) => room.link)", &newest)
		tb.close()
	}
	first, second = browsers[0].open(newest), browsers[1].open(newest)
	c.waitLeader(identityTimeout, 2, first, second)
	second.find("tabraft-banner [role=alert]").wantText("Both versions of this room have made a new link")
	first.button("Make a new link…").click()
	first.find("tabraft-invite details button").click()
	waitTrue(t, second, "another link", spreadTimeout, fmt.Sprintf("tabraft.state().room.link !== %q", newest))
	second.button("Make a new link…").wantCount(0)
}
