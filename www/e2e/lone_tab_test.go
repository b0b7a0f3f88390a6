package e2e

// An owner and two guests share a list, each with up to three tabs. Every tab has stored a server of its own, so a
// browser can have several copies of the list, of different ages.

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

const maxTabsPerPerson = 3

// listPage keeps join()'s options in its query. enter() and leave() stand for the links of a router.
const listPage = `import { join } from "tabraft"
	let cluster, joining, list
	window.shown = null
	window.enter = async (query) => {
		history.replaceState(null, "", "?" + query)
		joining = join({ storage: "app", signal: %q, ...Object.fromEntries(new URLSearchParams(query)) })
		window.tabraft = cluster = await joining
		list = cluster.machine("items", { initial: [], reduce: (items, item) => [...items, item] })
		list.subscribe((items) => { window.shown = items }, () => {})
	}
	window.leave = async () => {
		history.replaceState(null, "", location.pathname)
		await (await joining).leave()
		list = window.shown = null
	}
	window.add = async (item) => list?.status.stale === false && Promise.race([
		list.dispatch(item).then(() => true, () => false),
		new Promise((resolve) => setTimeout(resolve, 6000, false)),
	])
	if (location.search) void enter(location.search.slice(1))`

// A listUser is a person with a browser.
type listUser struct {
	name    string
	browser *browser
	tabs    []*listTab
	// seen has the items that a lone tab of this browser must show.
	seen []string
}

type listTab struct {
	*tab
	hasLeft bool // the tab is open, but has left the room
}

func (u *listUser) tabsInRoom() []*listTab {
	return slices.DeleteFunc(slices.Clone(u.tabs), func(tb *listTab) bool { return tb.hasLeft })
}

type sharedList struct {
	t            *testing.T
	quorum       string
	page, query  string
	owner        *listUser
	users        []*listUser // the owner comes first
	written      int
	acknowledged []string
}

// newSharedList lets the owner create a list in one tab. Each guest's browser has the given options.
func newSharedList(t *testing.T, quorum string, guests ...browserOptions) *sharedList {
	signaling := startServer(t)
	script := fmt.Sprintf(listPage, signaling.url)
	l := &sharedList{t: t, quorum: quorum, page: pageWith(t, func() string { return script })}
	acceptPages(signaling, l.page)
	l.owner = &listUser{name: "the owner", browser: startBrowser(t, browserOptions{})}
	l.users = []*listUser{l.owner}
	for i, options := range guests {
		l.users = append(l.users, &listUser{name: fmt.Sprint("guest ", i+1), browser: startBrowser(t, options)})
	}
	l.query = "room=new&quorum=" + quorum
	first := l.open(l.owner)
	l.mustAdd(first)
	l.query = roomOfLink(first.tab, "tabraft.state().room.link").Fragment() + "&quorum=" + quorum
	first.eval(fmt.Sprintf(`history.replaceState(null, "", "?%s")`, l.query), nil)
	return l
}

func (l *sharedList) open(u *listUser) *listTab {
	l.t.Log(u.name, "opens a tab")
	tb := &listTab{tab: u.browser.open(l.page + "?" + l.query)}
	l.waitForScript(tb)
	u.tabs = append(u.tabs, tb)
	return tb
}

func (l *sharedList) waitForScript(tb *listTab) {
	waitTrue(l.t, tb, "the page's script", loadTimeout, `typeof add === "function"`)
}

func (l *sharedList) waitForServer(tb *listTab) {
	waitTrue(l.t, tb, "a server", loadTimeout, "window.tabraft !== undefined")
}

// remember adds a tab's items to those that its browser must show again. A tab that ends without leave() may not have
// stored that its last item is committed. It also shows committed entries that its own disk is still writing.
func (l *sharedList) remember(u *listUser, tb *listTab, withLast bool) {
	var shown []string
	tb.eval("shown ?? []", &shown)
	if !withLast && len(shown) > 0 {
		var unsaved int
		tb.eval("tabraft.fresh().then((state) => Math.max(0, state.lastApplied - state.durableIndex))", &unsaved)
		shown = shown[:max(0, len(shown)-1-unsaved)]
	}
	if len(shown) > len(u.seen) {
		u.seen = shown
	}
}

func (l *sharedList) close(u *listUser, tb *listTab) {
	l.t.Log(u.name, "closes", tb)
	l.remember(u, tb, false)
	tb.close()
	u.tabs = except(u.tabs, tb)
}

func (l *sharedList) quit(u *listUser) {
	for len(u.tabs) > 0 {
		l.close(u, u.tabs[0])
	}
}

func (l *sharedList) reload(u *listUser, tb *listTab) {
	l.t.Log(u.name, "reloads", tb)
	l.remember(u, tb, false)
	tb.reload()
	l.waitForScript(tb)
}

// followLink leaves the room, or returns to it.
func (l *sharedList) followLink(u *listUser, tb *listTab) {
	l.t.Log(u.name, "follows a link in", tb)
	if tb.hasLeft {
		tb.eval(fmt.Sprintf("enter(%q)", l.query), nil)
	} else {
		l.remember(u, tb, true)
		tb.eval("leave()", nil)
	}
	tb.hasLeft = !tb.hasLeft
}

// tryAdd reports whether the room has acknowledged a new item.
func (l *sharedList) tryAdd(tb *listTab) (isAcknowledged bool) {
	l.written++
	item := fmt.Sprint("item ", l.written)
	tb.eval(fmt.Sprintf("add(%q)", item), &isAcknowledged)
	if isAcknowledged {
		l.t.Log(tb.in(), "has added", item)
		l.acknowledged = append(l.acknowledged, item)
	}
	return isAcknowledged
}

func (l *sharedList) mustAdd(tb *listTab) {
	l.t.Helper()
	waitFor(l.t, tb.in()+" to write", loadTimeout, func() error {
		if l.tryAdd(tb) {
			return nil
		}
		state, _ := tb.tryState()
		return fmt.Errorf("%s: %s", state.Role, state.Reason)
	})
}

func (l *sharedList) waitForItems(tb *listTab, what string, items []string) {
	l.t.Helper()
	waitFor(l.t, tb.in()+" to show "+what, gatherTimeout, func() error {
		var shown []string
		tb.eval("shown ?? []", &shown)
		lacks := slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(shown, item) })
		if len(lacks) > 0 {
			return fmt.Errorf("it shows %d items, and lacks %q", len(shown), lacks)
		}
		return nil
	})
}

// checkLoneTabs checks each browser that has exactly one tab in the room.
func (l *sharedList) checkLoneTabs() {
	l.t.Helper()
	for _, u := range l.users {
		if tabs := u.tabsInRoom(); len(tabs) == 1 {
			l.waitForItems(tabs[0], "what its browser has shown", u.seen)
			if u == l.owner && l.quorum == "host" {
				l.mustAdd(tabs[0])
			}
		}
	}
}

// visitAlone closes all tabs. Then each browser opens the list while no other is there.
func (l *sharedList) visitAlone() {
	l.t.Helper()
	for _, u := range l.users {
		l.quit(u)
	}
	for _, u := range slices.Backward(l.users) {
		l.open(u)
		l.checkLoneTabs()
		l.quit(u)
	}
}

// gather opens one tab in each browser that has none. All must be able to write, and have every acknowledged item.
func (l *sharedList) gather() {
	l.t.Helper()
	for _, u := range l.users {
		if len(u.tabs) == 0 {
			l.open(u)
		}
	}
	for _, u := range l.users {
		l.mustAdd(u.tabs[0])
		l.waitForItems(u.tabs[0], "the acknowledged items", l.acknowledged)
	}
}

// takeRandomStep lets one user do something, and then any tab try to write.
func (l *sharedList) takeRandomStep(random *rand.Rand) {
	u := l.users[random.IntN(len(l.users))]
	// The pause lets the next event meet a tab in any phase of its start.
	pause := []time.Duration{0, 100, 700, 1500, 3000}[random.IntN(5)] * time.Millisecond
	var moves []func()
	if len(u.tabs) < maxTabsPerPerson {
		open := func() { l.open(u) }
		glance := func() {
			tb := l.open(u)
			l.waitForServer(tb)
			time.Sleep(pause / 2)
			l.close(u, tb)
		}
		moves = append(moves, open, open, glance, glance)
	}
	if len(u.tabs) > 0 {
		tb := u.tabs[random.IntN(len(u.tabs))]
		moves = append(moves, func() { l.close(u, tb) }, func() { l.reload(u, tb) }, func() { l.followLink(u, tb) },
			func() { l.quit(u) })
	}
	moves[random.IntN(len(moves))]()
	time.Sleep(pause)
	var writers []*listTab
	for _, u := range l.users {
		writers = append(writers, u.tabsInRoom()...)
	}
	if pick := random.IntN(1 << 20); len(writers) > 0 && l.tryAdd(writers[pick%len(writers)]) {
		l.tryAdd(writers[pick%len(writers)]) // so that the first item is not the last one: see remember
	}
}

// withIndexedDB is a browser in which tabraft stores its servers as in Firefox.
var withIndexedDB = browserOptions{userAgent: firefoxAgent}

func TestSearchForOldLists(t *testing.T) {
	tier.Nightly(t)
	for _, quorum := range []string{"host", "dynamic", "fixed"} {
		t.Run(quorum, func(t *testing.T) {
			t.Parallel()
			l, random, rounds := newSharedList(t, quorum, browserOptions{}, withIndexedDB), tier.Rand(t), 4
			if longForm() {
				rounds = 20
			}
			l.gather()
			for range rounds {
				// Rounds are short, because a browser's next tab would bring its old server up to date.
				for range 3 + random.IntN(5) {
					l.takeRandomStep(random)
					l.checkLoneTabs()
				}
				l.visitAlone()
				l.gather()
			}
		})
	}
}

// This is a short walk through the ways in which a guest's browser gets a server with an old list, or with none.
func TestLoneTabShowsTheNewestList(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	l := newSharedList(t, "host", browserOptions{})
	guest := l.users[1]
	l.gather()

	// The second tab's server stays behind.
	second := l.open(guest)
	l.waitForItems(second, "the list", l.acknowledged)
	l.close(guest, second)
	l.mustAdd(guest.tabs[0])
	l.mustAdd(guest.tabs[0])
	l.quit(guest)
	l.quit(l.owner)
	first := l.open(guest)
	l.checkLoneTabs()

	// Nobody can admit the third server. Its tab remains when the others close.
	second, third := l.open(guest), l.open(guest)
	l.waitForServer(second)
	l.waitForServer(third)
	l.close(guest, first)
	l.close(guest, second)
	l.checkLoneTabs()

	// The owner is lost, so the guest recovers the list.
	waitTrue(t, third, "found()", gatherTimeout, "tabraft.found().then(() => true, String)")
	l.mustAdd(third)
	l.waitForItems(third, "the acknowledged items", l.acknowledged)
}

// With IndexedDB, a new tab could take over the server of a suspended one, which has the most data.
func TestNewTabLeavesASuspendedTabItsServer(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	options := withIndexedDB
	options.realTimeouts = true
	l := newSharedList(t, "host", options)
	guest := l.users[1]
	l.gather()
	first, second, third := guest.tabs[0], l.open(guest), l.open(guest)
	for _, tb := range []*listTab{second, third} {
		l.waitForItems(tb, "the list", l.acknowledged)
	}
	l.close(guest, second)
	l.close(guest, third)
	l.mustAdd(first)
	l.mustAdd(first)
	waitTrue(t, first, "IndexedDB", spreadTimeout, `tabraft.state().storage.kind === "IndexedDB"`)
	id := first.state().ID
	first.signal(syscall.SIGSTOP)
	next := l.open(guest)
	l.mustAdd(next)
	first.signal(syscall.SIGCONT)
	l.mustAdd(first)
	if now := first.state().ID; now != id {
		t.Errorf("the suspended tab was server %s, and is now %s", id, now)
	}
}
