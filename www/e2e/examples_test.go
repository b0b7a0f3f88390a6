package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft/node"
	"tabraft/raft/testkit/tier"
)

// Runs the manual's example pages: a whiteboard on which two tabs draw, a page in which one tab polls on behalf of all,
// and a game. When the polling tab or the game's host closes, another tab takes over. The test also runs an example in
// the frames that the manual embeds.
func TestExamples(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	b := startBrowser(t, browserOptions{})

	first := b.open(s.url + "examples/whiteboard.html")
	first.find("[role=status]").wantText("Start a new board")
	first.button("New board").click()
	first.find("[role=status]").wantText("share this page's address")
	var link string
	first.eval("location.href", &link)
	second := b.open(link)
	second.find("[role=status]").wantText("2 people draw")
	for i, tb := range []*tab{first, second} {
		tb.front()
		tb.find("svg").click()
		for _, other := range []*tab{first, second} {
			other.find("polyline").wantCount(i + 1)
		}
	}
	second.eval(quickStroke, nil)
	for _, tb := range []*tab{first, second} {
		waitTrue(t, tb, "the whole stroke", spreadTimeout,
			`document.querySelector("polyline:nth-child(3)")?.points.length === 22`)
	}
	second.button("Clear").click()
	first.find("polyline").wantCount(0)
	second.close()
	first.find("[role=status]").wantText("share this page's address")
	first.close()

	tabs := b.openAll(s.url+"examples/poll.html", 3)
	for len(tabs) > 0 {
		var asks *tab
		waitFor(t, "one of the tabs to poll", gatherTimeout, func() error {
			asks = nil
			for _, tb := range tabs {
				if err := countOf(tb, "li", len(tabs)); err != nil {
					return err
				}
				if err := countOf(tb, "[aria-current]", 1); err != nil {
					return err
				}
				if text, _ := tb.find("[aria-current]").tryText(); contains(text, "(this tab) asks") {
					asks = tb
				}
			}
			if asks == nil {
				return errors.New("none says that it does")
			}
			return nil
		})
		asks.close()
		tabs = except(tabs, asks)
	}

	// The foreground page hosts the game, because browsers throttle background pages.
	host := b.open(s.url + "examples/game.html?room=new")
	waitFor(t, "the first page to be the host", gatherTimeout, func() error { return isGameHost(host) })
	host.eval("location.href", &link)
	player := b.open(link)
	waitFor(t, "the page in front to be the host", gatherTimeout, func() error { return isGameHost(player) })
	player.close()
	host.front()
	waitFor(t, "the game to go on", gatherTimeout, func() error { return isGameHost(host) })
	host.find("[role=status]").wantText("the game went on after")
	waitTrue(t, host, "the host's title to have the star", gatherTimeout, `document.title.startsWith("★")`)

	manual := b.open(s.url + "docs/build/javascript/")
	manual.button("Run in two frames").nth(0).click()
	frames := manual.find("iframe")
	frames.nth(0).find("form button:enabled").wantVisible()
	frames.nth(0).find("form input").fill("milk\r")
	frames.nth(1).find("li").wantText("milk")
}

// The creator of an example's room can reopen it and write. The game's creator needs a new room for that.
func TestGuestsDoNotLockCreatorsOutOfExamples(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s, home, away := startServer(t), startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	for _, example := range []string{"todo", "whiteboard", "game"} {
		// This join() shares the example's server. Its leave() makes the next one the last.
		exposed := func(tb *tab) *tab {
			waitTrue(t, tb, "the room of "+example, loadTimeout,
				`document.querySelector("[role=status]").textContent !== "Connecting…"`)
			tb.eval(fmt.Sprintf(`import("../tabraft.js").then(async ({ join }) => {
				const invitation = Object.fromEntries(new URLSearchParams(location.hash.slice(1)))
				window.tabraft = await join({ storage: %q, ...invitation })
				await tabraft.leave()
			})`, example), nil)
			return tb
		}
		page := s.url + "examples/" + example + ".html"
		creator := exposed(home.open(page + "?room=new"))
		link := creator.state().Room.Link
		leaveBeforeGuest(t, creator, exposed(away.open(link)))
		if example == "whiteboard" {
			guest := away.open(link)
			guest.find("[role=status]").wantText("Paused.")
			guest.find("svg").click()
			time.Sleep(node.ProposeTimeout + time.Second) // the first attempt to store the dot fails
			owner := home.open(link)
			owner.find("polyline").wantCount(1)
			guest.close()
			owner.close()
		}

		again := page + "?room=last"
		if example == "game" {
			again = link
		}
		creator = exposed(home.open(again))
		if example == "game" {
			creator.find("[role=status]").wantText("Paused until the missing players return.")
			creator.button("Start a new game").click()
			waitTrue(t, creator, "the next page", loadTimeout, `!("tabraft" in window)`)
			exposed(creator)
		} else if now := creator.state().Room.Link; now != link {
			t.Errorf("%s opens %s, want %s", example, now, link)
		}
		waitQuorum(t, 1, creator)
		c := newCluster[*tab](t)
		c.put(creator, "creator", "is back")
		creator.close()
	}
}

// quickStroke draws a 22-point line on the whiteboard, and finishes it while its first points are still being
// committed.
const quickStroke = `(async () => {
	const board = document.querySelector("svg"), at = (n) => ({ clientX: 200 + 5 * n, clientY: 200 });
	board.setPointerCapture = () => {};
	board.onpointerdown(at(0));
	await undefined;
	for (let n = 1; n <= 20; n++) board.onpointermove(at(n));
	board.onpointerup();
})()`

// isGameHost returns an error unless a page says that it is the host of the game.
func isGameHost(tb *tab) error {
	list, err := tb.find("ul").tryText()
	if err != nil {
		return err
	}
	for line := range strings.Lines(list) {
		if strings.HasPrefix(line, "★") && strings.Contains(line, "(you)") {
			return nil
		}
	}
	return fmt.Errorf("it shows:\n%s", list)
}

// countOf returns an error unless a page has n elements that match.
func countOf(tb *tab, selector string, n int) error {
	var found int
	err := tb.tryEval(fmt.Sprintf("document.querySelectorAll(%q).length", selector), &found)
	if err == nil && found != n {
		err = fmt.Errorf("%v has %d of %s, not %d", tb, found, selector, n)
	}
	return err
}
