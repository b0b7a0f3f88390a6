package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"

	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// A roomWalk is a user with several tabs, and a model of the rooms that those must show.
type roomWalk struct {
	t       *testing.T
	random  *rand.Rand
	browser *browser
	page    string
	friends []client.Room
	tabs    []*walkTab
	own     []string // the names of the rooms that the browser has created, the own room last
	ledger  *ledger  // nil if the pages do not write
}

func newRoomWalk(t *testing.T, address string, friends []client.Room) *roomWalk {
	return &roomWalk{t: t, random: rand.New(rand.NewPCG(tier.Seed(t), 0)), page: address, friends: friends,
		browser: startBrowser(t, browserOptions{})}
}

type walkTab struct {
	*tab
	rooms []string // the room of each history entry that the walk may go back to, the current one last
}

func (tb *walkTab) room() string { return tb.rooms[len(tb.rooms)-1] }

// A user opens pages in all the ways of the table in reference/react.md. Nobody is in the friends' rooms.
func TestWalkThroughRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	p := projectWith(t, archive(t), "vite", "react", "react-dom")
	p.write("links.jsx", routerSource(t, "links.jsx"))
	p.write("main.jsx", routerSource(t, "without-router.jsx"))
	p.page("./main.jsx")
	address := below(t, "/app", withStaticPage(buildWithVite(p, "./")))
	w := newRoomWalk(t, address, []client.Room{client.RandomRoom(), client.RandomRoom()})

	// The browser starts with the last room that 7aa63890 has stored.
	const obsolete = `localStorage["tabraft/last room/tabraft"]`
	first := w.browser.open(w.page + "static")
	w.waitRoom(first, "none")
	first.eval(fmt.Sprintf("%s = %q", obsolete, strings.TrimPrefix(w.friends[0].Fragment(), "#")), nil)
	w.add(w.browser.open(w.page), aNewRoom)
	waitTrue(t, first, "the deletion of the last room", spreadTimeout, obsolete+" === undefined")
	first.close()

	rounds := 1
	if tier.Enabled("nightly") {
		rounds = 6
	}
	w.take(w.steps(), rounds)
}

// take takes every step once per round, in a random order and in random tabs.
func (w *roomWalk) take(steps []roomStep, rounds int) {
	for range rounds {
		for _, i := range w.random.Perm(len(steps)) {
			tb := w.tabs[w.random.IntN(len(w.tabs))]
			tb.front()
			// In an own room, most wrong choices would look right.
			if slices.Contains(w.own, tb.room()) && w.random.IntN(4) > 0 {
				w.openInvitation(tb)
			}
			w.t.Logf("%v, in %s: %s", tb, tb.room(), steps[i].name)
			steps[i].take(tb)
			for len(w.tabs) > 3 {
				w.drop(w.tabs[w.random.IntN(len(w.tabs))]).close()
			}
		}
	}
}

type roomStep struct {
	name string
	take func(*walkTab)
}

func (w *roomWalk) steps() []roomStep {
	follow := func(selector string) func(*walkTab) {
		return func(tb *walkTab) { w.load(tb, tb.room(), func() { tb.find(selector).click() }) }
	}
	inNewTab := func(open func(*walkTab)) func(*walkTab) {
		return func(tb *walkTab) {
			opened := w.browser.adopt(newTab(w.t, w.browser.pages, func() { open(tb) }))
			w.add(opened, tb.room())
		}
	}
	return []roomStep{
		{"open an invitation", w.openInvitation},
		{"create a room", w.createRoom},
		{"follow a link", follow("#link")},
		{"follow a link without a referrer", follow("#private")},
		{"follow a link to a page without a provider, and one back", func(tb *walkTab) {
			w.viaStaticPage(tb, tb.room(), func() { tb.find("#static").click() })
		}},
		{"follow anchors on a page without a provider, and a link back", func(tb *walkTab) {
			w.openAnchors(tb)
			tb.rooms = []string{w.leave(tb, tb.room(), func() { tb.find("#link").click() })}
		}},
		{"follow anchors on a page without a provider, use its bookmark, and follow its link", func(tb *walkTab) {
			w.openAnchors(tb)
			w.viaStaticPage(tb, theOwnRoom, func() { tb.navigate(w.page + "static") })
		}},
		{"open a new tab from a page without a provider", func(tb *walkTab) {
			w.leave(tb, "none", func() { tb.find("#static").click() })
			w.add(w.browser.adopt(newTab(w.t, w.browser.pages, func() { tb.find("#blank").click() })), theOwnRoom)
			tb.front()
			tb.rooms = []string{w.leave(tb, tb.room(), func() { tb.find("#link").click() })}
		}},
		{"reload after a router has dropped the invitation", func(tb *walkTab) {
			reload := func() { tb.leaveBy(`history.pushState(history.state, "", "routed"), location.reload()`) }
			tb.rooms = []string{w.leave(tb, tb.room(), reload)}
		}},
		{"go back", w.goBack},
		{"follow a link with a target", inNewTab(func(tb *walkTab) { tb.find("#blank").click() })},
		{"middle-click a link", w.openInBackground},
		{"middle-click a link in an older own room, and use a bookmark in a new tab", func(tb *walkTab) {
			w.enterOlderOwnRoom(tb)
			tb.front()
			w.openInBackground(tb)
			w.drop(tb).close()
			w.bookmarkInNewTab(nil)
		}},
		{"let a script open a tab", inNewTab(func(tb *walkTab) { tb.find("#script").click() })},
		{"use a bookmark", func(tb *walkTab) {
			tb.find("#text").click() // a recent click must not count
			w.load(tb, theOwnRoom, func() { tb.navigate(w.page) })
		}},
		{"use a bookmark in a new tab", w.bookmarkInNewTab},
		{"use a bookmark of a page without a provider, and follow its link", func(tb *walkTab) {
			w.viaStaticPage(tb, theOwnRoom, func() { tb.navigate(w.page + "static") })
		}},
		{"let a background tab thaw in an older own room, and use a bookmark in a new tab", w.thaw},
		{"crash, and use a bookmark in a new tab", func(tb *walkTab) {
			w.crash(tb)
			w.bookmarkInNewTab(nil)
		}},
	}
}

// Besides a room's name, a step can expect one of these.
const (
	theOwnRoom = "the own room"
	aNewRoom   = "a new room"
)

// waitRoom checks the room that a page shows first, and returns its name.
func (w *roomWalk) waitRoom(tb *tab, want string) string {
	w.t.Helper()
	waitTrue(w.t, tb, "a room", loadTimeout, "!window.isLeft && Boolean(window.shown)")
	var got string
	tb.eval("window.shown", &got)
	isOwn := slices.Contains(w.own, got)
	isNew := !isOwn && !slices.ContainsFunc(w.friends, func(r client.Room) bool { return r.Name == got })
	switch {
	case want == got, want == theOwnRoom && got == w.own[len(w.own)-1]:
	case want == aNewRoom && isNew:
		w.own = append(w.own, got)
	default:
		w.t.Fatalf("%v is in %s, want %s; the browser's own rooms are %v", tb, got, want, w.own)
	}
	w.opened(tb, got)
	return got
}

// opened updates the model after a page has opened a room.
func (w *roomWalk) opened(tb *tab, room string) {
	w.t.Helper()
	if slices.Contains(w.own, room) {
		w.own = append(except(w.own, room), room)
	}
	if w.ledger != nil && room != "none" {
		w.ledger.visit(tb, room)
	}
}

// invitation returns a room with its latest key.
func (w *roomWalk) invitation(name string) client.Room {
	if w.ledger != nil && w.ledger.rooms[name].Name == name {
		return w.ledger.rooms[name]
	}
	return w.friends[slices.IndexFunc(w.friends, func(r client.Room) bool { return r.Name == name })]
}

// leave runs an action that loads another document, and checks and returns that document's room.
func (w *roomWalk) leave(tb *walkTab, want string, action func()) string {
	w.t.Helper()
	tb.eval(`window.isLeft = true, addEventListener("pageshow", (e) => { isLeft &&= !e.persisted })`, nil)
	action()
	return w.waitRoom(tb.tab, want)
}

// load is like leave, and also records the history entry.
func (w *roomWalk) load(tb *walkTab, want string, action func()) {
	w.t.Helper()
	var index int
	tb.eval("navigation.currentEntry.index", &index)
	room := w.leave(tb, want, action)
	var isReplaced bool
	tb.eval(fmt.Sprintf("navigation.currentEntry.index === %d", index), &isReplaced)
	if isReplaced {
		tb.rooms = tb.rooms[:len(tb.rooms)-1]
	}
	tb.rooms = append(tb.rooms, room)
}

func (w *roomWalk) viaStaticPage(tb *walkTab, want string, open func()) {
	w.leave(tb, "none", open)
	tb.rooms = []string{w.leave(tb, want, func() { tb.find("#link").click() })}
}

// openAnchors goes from a friend's room to the page without a provider, and adds two history entries there.
func (w *roomWalk) openAnchors(tb *walkTab) {
	w.openInvitation(tb)
	w.leave(tb, "none", func() { tb.find("#static").click() })
	tb.find("#faq").click()
	waitTrue(w.t, tb, "the first anchor", loadTimeout, `location.hash === "#faq"`)
	tb.find("#top").click()
	waitTrue(w.t, tb, "the second anchor", loadTimeout, `location.href.endsWith("#")`)
}

func (w *roomWalk) openInvitation(tb *walkTab) {
	others := slices.DeleteFunc(slices.Clone(w.friends), func(r client.Room) bool { return r.Name == tb.room() })
	friend := w.invitation(others[w.random.IntN(len(others))].Name)
	tb.navigate(friend.Link(w.page)) // at the same path, this loads no document
	w.waitChange(tb, friend.Name)
	tb.rooms = append(tb.rooms, friend.Name)
}

// waitChange waits for a room in a tab whose document may stay.
func (w *roomWalk) waitChange(tb *walkTab, want string) {
	waitTrue(w.t, tb, "the room "+want, loadTimeout, fmt.Sprintf("window.shown === %q", want))
	w.opened(tb.tab, want)
}

func (w *roomWalk) createRoom(tb *walkTab) {
	tb.find("#new").click()
	waitTrue(w.t, tb, "a new room", loadTimeout, fmt.Sprintf("![undefined, %q].includes(window.shown)", tb.room()))
	tb.rooms = append(tb.rooms, w.waitRoom(tb.tab, aNewRoom))
}

// goBack also follows a link, because that shows whether the tab has returned to the entry's room.
func (w *roomWalk) goBack(tb *walkTab) {
	if len(tb.rooms) < 2 || tb.rooms[len(tb.rooms)-2] == tb.room() {
		w.openInvitation(tb)
	}
	tb.rooms = tb.rooms[:len(tb.rooms)-1]
	tb.leaveBy("history.back()")
	w.waitChange(tb, tb.room())
	w.load(tb, tb.room(), func() { tb.find("#link").click() })
}

func (w *roomWalk) bookmarkInNewTab(*walkTab) { w.add(w.browser.open(w.page), theOwnRoom) }

// openInBackground middle-clicks a link. The new tab is hidden, so it does not change the own room.
func (w *roomWalk) openInBackground(tb *walkTab) {
	own := slices.Clone(w.own)
	w.add(w.browser.adopt(newTab(w.t, w.browser.pages, func() { middleClick(tb.tab, "#link") })), tb.room())
	w.own = own
}

// enterOlderOwnRoom creates a room in a tab, and then a newer one in a new tab.
func (w *roomWalk) enterOlderOwnRoom(tb *walkTab) {
	w.createRoom(tb)
	w.bookmarkInNewTab(nil)
	w.createRoom(w.tabs[len(w.tabs)-1])
}

func (w *roomWalk) thaw(tb *walkTab) {
	w.enterOlderOwnRoom(tb)
	tb.eval(`document.addEventListener("resume", () => { window.hasThawed = true })`, nil)
	tb.lifecycle(page.SetWebLifecycleStateStateFrozen)
	tb.lifecycle(page.SetWebLifecycleStateStateActive)
	waitTrue(w.t, tb, "a server after the thaw", loadTimeout, `window.hasThawed && cluster.state().role !== "stopped"`)
	w.bookmarkInNewTab(nil)
	w.drop(tb).close()
}

// crash ends all tabs that may share a process with the given one, after a click in it.
func (w *roomWalk) crash(tb *walkTab) {
	for _, other := range slices.Clone(w.tabs) {
		if other != tb {
			w.drop(other).close()
		}
	}
	tb.find("#text").click()
	w.drop(tb).crash()
}

func (w *roomWalk) add(tb *tab, want string) {
	w.t.Helper()
	w.tabs = append(w.tabs, &walkTab{tb, []string{w.waitRoom(tb, want)}})
}

func (w *roomWalk) drop(tb *walkTab) *tab {
	w.tabs = slices.DeleteFunc(w.tabs, func(other *walkTab) bool { return other == tb })
	return tb.tab
}

func middleClick(tb *tab, selector string) {
	tb.find(selector).clickWith(func(at point) { tb.pressButton("middle", at) })
}
