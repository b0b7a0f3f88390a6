package e2e

// The room walk with real routers, below <RoomProvider invitation>. Its pages write, and a ledger checks where to.

import (
	"fmt"
	"slices"
	"testing"

	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// routes are the paths of the applications' pages.
var routes = []string{"/", "/results", "/routed"}

func TestWalkWithReactRouter(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	app := newViteApp(t)
	app.addForReactRouter()
	app.add("links.jsx", routerSource(t, "links.jsx"))
	app.add("main.jsx", routerSource(t, "react-router-app.jsx"))
	walkWithRouter(t, app.serve(buildWithVite(app.project, "/")), app.signaling)
}

func TestWalkWithNext(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	app := newNextApp(t)
	app.addForNext()
	app.add("app/links.jsx", routerSource(t, "links.jsx"))
	app.add("app/layout.jsx", routerSource(t, "next-layout.jsx"))
	for _, route := range routes {
		writer := "../writer.jsx"
		if route == "/" {
			writer = "./writer.jsx"
		}
		app.add("app"+route+"/page.jsx", fmt.Sprintf(`import { Writer } from %q
			export default function Page() { return <Writer followsAddress /> }`, writer))
	}
	walkWithRouter(t, app.serve(buildWithNext(app.project)), app.signaling)
}

// walkWithRouter takes the router's steps. The nightly tier repeats them without the Navigation API, and then mixes
// them with all other steps.
func walkWithRouter(t *testing.T, page string, signaling *server) {
	w := newRoomWalk(t, page, startFriend(t, signaling))
	w.ledger = newLedger(t)
	w.add(w.browser.open(page), aNewRoom)
	w.take(w.routerSteps(), 1)
	if tier.Enabled("nightly") {
		w.drop(w.tabs[0]).close()
		w.add(w.browser.openWith(page, openOptions{inject: "window.navigation = undefined"}), theOwnRoom)
		w.take(w.routerSteps(), 1)
		w.drop(w.tabs[0]).close()
		w.bookmarkInNewTab(nil)
		w.take(slices.Concat(w.routerSteps(), w.steps()), 1)
	}
	tb := w.tabs[0]
	tb.front()
	w.ledger.check(func(room client.Room) *tab {
		tb.navigate(room.Link(page))
		return tb.tab
	})
}

// routerSteps stay in one document.
func (w *roomWalk) routerSteps() []roomStep {
	// thenRefresh adds the step after which a router restores the address that it knows.
	thenRefresh := func(step func(*walkTab)) func(*walkTab) {
		return func(tb *walkTab) {
			step(tb)
			refreshRouter(tb.tab)
			w.stay(tb)
		}
	}
	return []roomStep{
		{"follow a router's link to another page and room", w.routeToOtherRoom},
		{"follow a router's link to another room on the same page", func(tb *walkTab) {
			room := w.otherRoom(tb)
			followRouterLink(tb.tab, pathOf(tb.tab)+"#"+room.Fragment())
			w.enter(tb, room.Name)
		}},
		{"follow a router's links to another room, and to each page without an invitation", func(tb *walkTab) {
			w.routeToOtherRoom(tb)
			for _, route := range except(routes, pathOf(tb.tab)) {
				followRouterLink(tb.tab, route)
				w.stay(tb)
			}
		}},
		{"let the router open another room, and write at once", func(tb *walkTab) {
			w.routeToOtherRoom(tb) // after an anchor, the address would not say where the write belongs
			room := w.otherRoom(tb)
			tb.eval(fmt.Sprintf(`router.push(%q), writer.write("hasty")`, w.otherRoute(tb)+"#"+room.Fragment()), nil)
			w.enter(tb, room.Name)
		}},
		{"follow a router's link to another room, and go back", thenRefresh(func(tb *walkTab) {
			room := tb.room()
			w.routeToOtherRoom(tb)
			tb.leaveBy("history.back()")
			w.enter(tb, room)
		})},
		{"paste an invitation, and refresh", thenRefresh(func(tb *walkTab) {
			room := w.otherRoom(tb)
			tb.eval(fmt.Sprintf("location.hash = %q", room.Fragment()), nil)
			w.enter(tb, room.Name)
		})},
		{"follow a router's link to another room, create a room, and refresh", thenRefresh(func(tb *walkTab) {
			w.routeToOtherRoom(tb)
			w.createRoom(tb)
		})},
		{"follow an anchor, and refresh", thenRefresh(func(tb *walkTab) { tb.find("#rules").click() })},
		{"follow a router's link to an anchor, and refresh", thenRefresh(func(tb *walkTab) {
			followRouterLink(tb.tab, w.otherRoute(tb)+"#faq")
		})},
		{"revoke the invitation while writing, and refresh", thenRefresh(func(tb *walkTab) {
			tb.eval(`Promise.all([cluster.newLink(), writer.write("revoking")])`, nil)
		})},
	}
}

func (w *roomWalk) routeToOtherRoom(tb *walkTab) {
	room := w.otherRoom(tb)
	followRouterLink(tb.tab, w.otherRoute(tb)+"#"+room.Fragment())
	w.enter(tb, room.Name)
}

// otherRoom returns a friend's or an own room, but not the tab's.
func (w *roomWalk) otherRoom(tb *walkTab) client.Room {
	names := slices.Clone(w.own)
	for _, room := range w.friends {
		names = append(names, room.Name)
	}
	names = except(names, tb.room())
	return w.invitation(names[w.random.IntN(len(names))])
}

func (w *roomWalk) otherRoute(tb *walkTab) string {
	others := except(routes, pathOf(tb.tab))
	return others[w.random.IntN(len(others))]
}

// enter waits for another room in the same document.
func (w *roomWalk) enter(tb *walkTab, room string) {
	w.waitChange(tb, room)
	tb.rooms = []string{room}
}

// stay checks that the tab is still in its room.
func (w *roomWalk) stay(tb *walkTab) {
	w.ledger.visit(tb.tab, tb.room())
	tb.rooms = []string{tb.room()}
}

func pathOf(tb *tab) (path string) {
	tb.eval("location.pathname", &path)
	return path
}

// followRouterLink clicks a link of the application's router, and waits until the router has shown its page.
func followRouterLink(tb *tab, to string) {
	t := tb.browser.t
	tb.eval(fmt.Sprintf("router.setTarget(%q)", to), nil)
	waitTrue(t, tb, "the link", loadTimeout, fmt.Sprintf("router.target === %q", to))
	tb.find("#target").click()
	waitTrue(t, tb, "the page "+to, loadTimeout, fmt.Sprintf(`router.path === %q.split("#")[0]`, to))
}

// refreshRouter runs a Server Action in Next.js, and navigates to the router's own location in react-router.
func refreshRouter(tb *tab) {
	tb.eval("window.versionBefore = router.version, void router.refresh()", nil)
	waitTrue(tb.browser.t, tb, "the refresh", loadTimeout, "router.version !== versionBefore")
}
