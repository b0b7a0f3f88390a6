package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"tabraft/raft/testkit/baseline"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The game of a release's React guide runs unchanged with today's package, in one room with a page of that release.
// Each of the two creates a room in turn. The test builds the release from the repository's history.
func TestReleasedPagesPlayWithNewOnes(t *testing.T) {
	tier.Nightly(t)
	for _, commit := range baseline.ReactReleases {
		t.Run(commit, func(t *testing.T) {
			source, signaling := buildRelease(t, commit), startServer(t)
			guide := output(t, source, "cat", "www/docs/build/react.md")
			guide = strings.ReplaceAll(guide, "http://localhost:8080/", signaling.url)
			old := serveGame(t, guide, filepath.Join(source, releasedPackage))
			current := serveGame(t, guide, archive(t))
			acceptPages(signaling, old, current)
			play(t, old, current)
			play(t, current, old)
		})
	}
}

const releasedPackage = "build/packages/tabraft.tgz"

// buildRelease returns the folder of a commit's source, in which it has built releasedPackage.
func buildRelease(t *testing.T, commit string) string {
	source, err := baseline.CheckOut(doctest.Root(t), commit)
	must.Succeed(t, err)
	output(t, source, "make", "packages", "PACK=-fast")
	return source
}

// blocksOf returns the code of the blocks in a guide that name a test.
func blocksOf(guide, test string) (blocks []string) {
	for _, m := range regexp.MustCompile("(?s)test="+test+"\n(.*?)```").FindAllStringSubmatch(guide, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// serveGame builds the three files of a React guide with an npm package, and returns the page's address.
func serveGame(t *testing.T, guide, npmPackage string) string {
	p := projectWith(t, npmPackage, "vite", "react", "react-dom")
	blocks := blocksOf(guide, "TestReactGuide")
	for i, name := range []string{"index.html", "Room.jsx", "main.jsx"} {
		p.write(name, blocks[i])
	}
	return below(t, "", buildWithVite(p, "/"))
}

// play lets the host create a room, and a guest at another address join it. Both move, and both reload.
func play(t *testing.T, hostsPage, guestsPage string) {
	sees := func(tb *tab, text string) { t.Helper(); waitText(t, tb, "main", text, loadTimeout) }
	host := startBrowser(t, browserOptions{}).open(hostsPage)
	sees(host, "Players: 1.")
	guest := startBrowser(t, browserOptions{}).open(roomOfLink(host, "location.href").Link(guestsPage))
	sees(guest, "Players: 2.")
	for i, tb := range []*tab{host, guest} {
		press(t, tb, "Take 3")
		left := fmt.Sprintf("Matches: %d.", 8-3*i)
		sees(host, left)
		sees(guest, left)
	}
	for _, tb := range []*tab{host, guest} {
		tb.reload()
		sees(tb, "Matches: 5.")
	}
	press(t, host, "Take 3")
	sees(guest, "Matches: 2.")
	host.browser.close()
	guest.browser.close()
}

// The list of this release's router guide stores its keys itself. Its code runs unchanged with today's package, which
// is deployed during a meeting. So old and new pages share the room, and the tabs of one browser.
func TestReleasedListRunsOnTodaysPackage(t *testing.T) {
	tier.Nightly(t)
	source := buildRelease(t, "3d486661")
	guide := output(t, source, "cat", "www/docs/build/routers.md")
	blocks := withProbes(blocksOf(guide, "TestRouterGuide"), ".")
	app := &routerApp{signaling: startServer(t)}
	var builds []http.Handler
	for _, npmPackage := range []string{filepath.Join(source, releasedPackage), archive(t)} {
		app.project = projectWith(t, npmPackage, "vite", "react", "react-dom", "react-router")
		app.addForReactRouter()
		for i, name := range []string{"lists.jsx", "index.html", "main.jsx"} {
			app.add(name, blocks[i])
		}
		builds = append(builds, buildWithVite(app.project, "/"))
	}
	var deployed atomic.Int32
	page := app.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		// The deployment keeps the old assets, because that release loads its program again when it reopens a list.
		build, probe := builds[deployed.Load()], httptest.NewRecorder()
		build.ServeHTTP(probe, r)
		if probe.Code == http.StatusNotFound {
			build = builds[0]
		}
		build.ServeHTTP(w, r)
	}))

	m := newMeeting(t, page, inReact)
	first, second := m.people[1], m.people[2]
	m.open(first)
	m.add(first)
	deployed.Store(1)
	m.open(second)
	secondTab := &person{name: "the first guest's new tab", browser: first.browser}
	m.open(secondTab)
	m.add(secondTab)
	m.addIfOwnerIsThere()
	m.close(secondTab)

	// The owner's new page has only the key that the old one has stored.
	m.close(m.owner)
	m.open(m.owner)
	m.addIfOwnerIsThere()
	m.comeAndGo()
}
