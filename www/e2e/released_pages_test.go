package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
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
			source, err := baseline.CheckOut(doctest.Root(t), commit)
			must.Succeed(t, err)
			signaling := startServer(t)
			output(t, source, "make", "packages", "PACK=-fast")
			guide := output(t, source, "cat", "www/docs/build/react.md")
			guide = strings.ReplaceAll(guide, "http://localhost:8080/", signaling.url)
			old := serveGame(t, guide, filepath.Join(source, "build/packages/tabraft.tgz"))
			current := serveGame(t, guide, archive(t))
			signaling.stop()
			signaling.flags = []string{"-origin", strings.TrimSuffix(old, "/") + "," + strings.TrimSuffix(current, "/")}
			signaling.start()
			play(t, old, current)
			play(t, current, old)
		})
	}
}

// serveGame builds the three files of a React guide with an npm package, and returns the page's address.
func serveGame(t *testing.T, guide, npmPackage string) string {
	p := projectWith(t, npmPackage, "vite", "react", "react-dom")
	blocks := regexp.MustCompile("(?s)test=TestReactGuide\n(.*?)```").FindAllStringSubmatch(guide, -1)
	for i, name := range []string{"index.html", "Room.jsx", "main.jsx"} {
		p.write(name, blocks[i][1])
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
