package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

func TestFirstPageAndAnApplicationKeepTheirRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site, b := staticFiles(t), startBrowser(t, browserOptions{})
	visit := func(page string) string {
		tb := b.open(site + page)
		defer tb.close()
		if page != "" {
			tb.joinAs("tabraft")
		}
		return waitWritable(t, tb).state().Room.Name
	}
	first, own := visit(""), visit("own.html")
	if again, ownAgain := visit(""), visit("own.html"); first == own || again != first || ownAgain != own {
		t.Errorf("the first page has opened %s and %s, and the application %s and %s", first, again, own, ownAgain)
	}
	wantRejection(t, b.open(site+"own.html"),
		fmt.Sprintf(`import("./tabraft.js").then(({ join }) => join({ storage: "tabraft", room: %q }))`, first), "link")
}

// The React guide's game is converted as the changelog says. Its creator has taken three matches in that release.
func TestGameOf2d06a34fKeepsItsRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	files := blocksOfReactGuide(t)
	files[1] = strings.Replace(files[1], "\n</>", "\n"+doctest.Blocks(t)[0]+"</>", 1)
	page, stored := serveReactApp(t, files), newestWith(released.Game)
	site := &server{url: page}
	link := site.link(stored.read(t, "game-link.txt"))

	creator := startBrowser(t, browserOptions{})
	creator.restore(site, stored, "origin-game.json.gz")
	tb := creator.open(page)
	tb.button("My last room").wantVisible()
	waitTrue(t, tb, "no room at the plain address", spreadTimeout, `!document.querySelector("[role=status]")`)
	tb.button("My last room").click()
	tb.find("main").wantText("Matches: 8. Players: 1.")
	if got := tb.state().Room.Link; got != link {
		t.Errorf("the button has opened %s, want %s", got, link)
	}

	guest := startBrowser(t, browserOptions{}).open(link)
	guest.find("main").wantText("Matches: 8. Players: 2.")
	guest.eval(`location.hash = "rules"`, nil)
	guest.reload()
	guest.find("main").wantText("Matches: 8. Players: 2.")

	// After Back from an invitation that was pasted at the plain address, the page is in no room.
	guest.navigate(page)
	guest.leaveBy(fmt.Sprintf("location.href = %q", link))
	guest.find("main").wantText("Matches: 8.")
	guest.leaveBy("history.back()")
	waitTrue(t, guest, "no room after Back", loadTimeout,
		`location.search === "" && document.querySelector("button") !== null && !document.querySelector("[role=status]")`)
}
