package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// A visitorTab is a tab in which a test can take the tour.
type visitorTab[T any] interface {
	tabLike
	startClose()
	// clickToOpen clicks an element, and returns the tab that it opens.
	clickToOpen(target locator) T
}

const (
	tourStep   = "tabraft-tour"
	tourButton = "tabraft-tour button.primary"
	// drawnCommands evaluates to the commands that are visible beside each server, by the server's name.
	drawnCommands = `Object.fromEntries([...document.querySelectorAll("tabraft-ring .server")].map((server) => [
		server.querySelector(".name").textContent,
		[...server.querySelectorAll(".command")].filter((command) => command.checkVisibility())
			.map((command) => command.textContent.trim()).join(", ")]))`
)

func TestTour(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	takeTour(t, &startRoom(t, browserOptions{}).cluster)
}

func TestFirefoxTour(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	takeTour(t, &startFoxRoom(t).cluster)
}

func TestWebKitTour(t *testing.T) {
	tier.Nightly(t)
	s, first := startServer(t), startWebKit(t).tabs[0]
	c := newCluster[*webkitTab](t)
	c.transport = byBroadcast
	c.openTab = func() *webkitTab {
		first.navigate(s.url)
		// Below this note, the ring has no room for the top server's third command.
		first.find("safari-note").wantText("Dismiss")
		first.find("safari-note button").click()
		return first
	}
	takeTour(t, &c)
}

func TestTourTellsACrashFromAClosedTab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	first := r.openTab()
	first.find("body.up tabraft-welcome").wantText("Open another tab")
	second := first.clickToOpen(first.find("tabraft-welcome button.primary"))
	r.waitCluster(2, first, second)
	name := second.state().Name
	wantReopen := func(isOffered bool) {
		t.Helper()
		waitTrue(t, first, fmt.Sprintf("the buttons that reopen a tab to be shown: %t", isOffered), spreadTimeout,
			fmt.Sprintf(`[%q, "tabraft-details button.primary"].every((button) =>
				document.querySelector(button).checkVisibility() === %t)`, tourButton, isOffered))
	}

	second.eval("tabraft.crash()", nil)
	first.front()
	first.find(tourStep).wantText(name + " has crashed. Press Restart in its tab.")
	first.find(`tabraft-ring .server[data-role="down"] .disc`).click()
	first.find("tabraft-details").wantText("It has crashed. Press Restart")
	wantReopen(false)

	second.startClose()
	first.find(tourStep).wantText("Bring " + name + " back")
	wantReopen(true)
	for _, part := range []string{tourStep, "tabraft-details"} {
		if text := first.find(part).wantText(name); contains(text, "crash") {
			t.Errorf("%s speaks of a crash after the tab was closed: %s", part, text)
		}
	}
}

func TestDetailsDropWhatIsNoLongerTrue(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	tabs[0].front()
	tabs[0].eval("tabraft.isolate(true)", nil)
	waitState(t, "no leader", leadTimeout, func(s State) bool { return s.Leader == "" }, tabs...)
	tabs[0].find(fmt.Sprintf(`tabraft-ring .server[aria-label*=%q] .disc`, tabs[1].state().Name)).click()
	tabs[0].find("tabraft-details").button("Make leader").click()
	const answer = `document.querySelector("tabraft-details [role=alert]").textContent`
	waitTrue(t, tabs[0], "a refusal", leadTimeout, answer+` !== ""`)
	tabs[0].eval("tabraft.isolate(false)", nil)
	r.waitCluster(2, tabs...)
	waitTrue(t, tabs[0], "the refusal to be gone", spreadTimeout, answer+` === ""`)
}

func TestOnlyServerOffersOnlyWhatHasAnEffect(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startRoom(t, browserOptions{}).openTabs(1)[0]
	tb.front()
	tb.press("/cut " + tb.state().Name + kb.Enter)
	tb.find(answers).wantText("has no others to be cut off from")

	tb.find("tabraft-room").button("More").click()
	tb.find("tabraft-room").button("Teaching tools").click()
	waitTrue(t, tb, "no offer of a partition, or of the leader's timeout", spreadTimeout,
		`document.querySelectorAll("tabraft-teaching li :disabled").length === 2`)
	tb.find(`tabraft-teaching [aria-label="Close"]`).click()

	tb.find("tabraft-ring .server .disc").click()
	tb.find("tabraft-details").button("Snapshot").click()
	waitTrue(t, tb, "no offer of a second snapshot of the same entries", spreadTimeout,
		`document.querySelector("tabraft-details button:disabled")?.textContent === "Snapshot"`)
}

func TestCutOffLeaderShowsWhatIsPendingUntilItStops(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	// With these settings, the leader stays in office on a busy machine, and without a majority.
	tabs[0].eval("tabraft.teach({checkQuorum: false})", nil)
	slowDown(t, 8, tabs)
	leader := r.waitCluster(2, tabs...)
	leader.front()
	leader.eval(`tabraft.partition([[tabraft.state().id]])`, nil)
	leader.press("/put x 1" + kb.Enter) // begins with an internal entry, for the session
	leader.find("tabraft-log .summary").wantText("pending")
	leader.find("tabraft-log tr[data-folded]").wantText("applied")
	leader.find(notice).wantText("Slow motion")

	leader.find("tabraft-room").button("More").click()
	leader.find(tourStep).wantText("Step")
	leader.find("tabraft-room").button("Start the tour").wantCount(0)
	leader.find("tabraft-room").button("Teaching tools").click()
	waitTrue(t, leader, "the tour to end", spreadTimeout, `document.querySelector("tabraft-tour").hidden`)
	leader.eval("tabraft.crash()", nil)
	leader.find("tabraft-teaching").wantText("does not know the room's settings")
	waitTrue(t, leader, "no settings in the banner", spreadTimeout,
		`document.querySelector("tabraft-banner .taught").textContent === ""`)
}

// takeTour follows the first page's tour with mouse and keyboard, and checks what is drawn after each step.
func takeTour[T visitorTab[T]](t *testing.T, c *cluster[T]) {
	first := c.openTab()
	first.find("body.up tabraft-welcome").wantText("Open another tab")
	second := first.clickToOpen(first.find("tabraft-welcome button.primary"))
	c.waitCluster(2, first, second)
	second.front()
	second.find(tourStep).wantText("Open one more tab")
	tabs := []T{first, second, second.clickToOpen(second.find(tourButton))}
	c.waitCluster(3, tabs...)
	// Slow motion lengthens the election timeout, so that a busy machine causes no elections of its own.
	slowDown(t, 8, tabs)
	tb := except(tabs, c.waitCluster(3, tabs...))[0]
	const green, circle = "✓ color = green", "✓ shape = circle"
	everywhere := func(commands string) map[string]string {
		drawn := map[string]string{}
		for _, tb := range tabs {
			drawn[tb.state().Name] = commands
		}
		return drawn
	}

	tb.front()
	tb.find(tourStep).wantText("Write something")
	waitDrawn(t, tb, everywhere(""))
	lookAtTour(t, tb, "1 open")
	tb.eval(`document.querySelector("`+tourButton+`").focus()`, nil)
	tb.press(kb.Enter)
	waitDrawn(t, tb, everywhere(green))
	waitTrue(t, tb, "the focus to pass from the button to its card", spreadTimeout,
		`document.activeElement.localName === "tabraft-tour"`)
	lookAtTour(t, tb, "2 write")

	var leader T
	waitFor(t, "the tour to ask for the current leader's tab", leadTimeout, func() error {
		leader = c.waitCluster(3, tabs...)
		tb = except(tabs, leader)[0]
		tb.front()
		if text, err := tb.find(tourStep).tryText(); !contains(text, "Close the tab of "+leader.state().Name) {
			return fmt.Errorf("it says %q (%v)", text, err)
		}
		return nil
	})
	survivors := except(tabs, leader)
	closed, here, other := leader.state().Name, tb.state().Name, survivors[1].state().Name
	leader.front() // so both survivors are hidden during the election
	leader.startClose()
	successor, _ := c.waitLeader(leadTimeout, 3, survivors...)
	for _, survivor := range survivors {
		survivor.front()
		survivor.find(tourStep).wantText("Replay, then write")
	}
	// Another election would replace the replay, so the timeout is now longer than any wait of this test.
	slowDown(t, 100, survivors)
	for _, survivor := range []T{survivors[1], tb} {
		survivor.front()
		waitDrawn(t, survivor, map[string]string{closed: green, here: green, other: green})
		watchReplay(t, survivor, closed, successor.state().Name, except(survivors, successor)[0].state().Name)
	}
	lookAtTour(t, tb, "3 kill")
	slowDown(t, 8, survivors)

	tb.press("/put shape circle" + kb.Enter)
	both := green + ", " + circle
	waitDrawn(t, tb, map[string]string{closed: green + ", ✕ shape = circle", here: both, other: both})
	tb.find(tourStep).wantText("Bring " + closed + " back")
	lookAtTour(t, tb, "5 write again")
	tb.find(`tabraft-ring .server[data-role="down"] .disc`).click()
	tb.find("tabraft-details button.primary").wantText("Open another tab")
	reopened := tb.clickToOpen(tb.find("tabraft-details button.primary"))
	tabs = append(survivors, reopened)
	c.waitCluster(3, tabs...)
	reopened.front()
	waitDrawn(t, reopened, map[string]string{closed: both, here: both, other: both})
	waitTrue(t, reopened, "the tour to offer to cut off the current leader", leadTimeout, `((state) =>
		document.querySelector("`+tourButton+`").textContent.startsWith(
			"Cut off " + state.members.find(({ id }) => id === state.leader)?.name))(tabraft.state())`)
	lookAtTour(t, reopened, "6 reopen")

	reopened.find(tourButton).click()
	reopened.find(tourStep).wantText("cannot reach a majority")
	reopened.find(tourStep).wantText(" elected ")
	wantOneButton(t, reopened, "Heal the partition")
	lookAtTour(t, reopened, "7 cut off")
	leader = tabs[slices.IndexFunc(tabs, func(tb T) (isCutOff bool) {
		tb.eval(`tabraft.fresh().then(({ id, teaching }) => teaching.groups.some((side) => side.join() === id))`, &isCutOff)
		return isCutOff
	})]
	leader.front()
	leader.press("/put size big" + kb.Enter)
	all := map[string]string{closed: both, here: both, other: both}
	all[leader.state().Name] += ", … size = big"
	waitDrawn(t, leader, all)
	leader.find(tourStep).wantText("Only a majority goes on")
	leader.find(tourButton).click()
	leader.find(tourStep).wantText("That is Raft")
	leader.find(`tabraft-tour [aria-label="End the tour"]`).click()
	waitTrue(t, leader, "the tour to end", spreadTimeout, `document.querySelector("tabraft-tour").hidden`)
}

// slowDown sets the room's slow motion, and waits until all tabs have it.
func slowDown[T anyTab](t *testing.T, factor int, tabs []T) {
	t.Helper()
	tabs[0].eval(fmt.Sprintf("tabraft.teach({slow: %d})", factor), nil)
	for _, tb := range tabs {
		waitTrue(t, tb, "slow motion", gatherTimeout, fmt.Sprintf("tabraft.state().teaching.slow === %d", factor))
	}
}

// watchReplay opens the replay of the last election, steps through it, and returns to the room.
func watchReplay[T visitorTab[T]](t *testing.T, tb T, closed, winner, voter string) {
	t.Helper()
	tb.find(tourStep).wantText("elected " + winner + " in place of " + closed)
	waitTrue(t, tb, "no note that repeats the card", spreadTimeout,
		`!document.querySelector("tabraft-election").checkVisibility()`)
	tb.find(tourButton).wantText("Replay the election")
	tb.find(tourButton).click()
	text := tb.find("dialog.replay").wantText("Messages between other servers are missing")
	for _, sentence := range []string{
		closed + " sends ", "The connection to " + closed + " closes", "As a shortcut",
		voter + " would vote for " + winner, voter + " grants its vote to " + winner,
		"Elected by the votes of " + winner + " and " + voter,
	} {
		var found bool
		if _, text, found = strings.Cut(text, sentence); !found {
			t.Fatalf("the replay of %v lacks %q, or has it too early", tb, sentence)
		}
	}
	tb.eval(`[...document.querySelectorAll("dialog.replay li")].find((step) => step.textContent.includes("grants"))
		.firstElementChild.id = "vote"`, nil)
	tb.eval(`document.querySelector("#vote").scrollIntoView()`, nil)
	tb.find("#vote").click()
	waitTrue(t, tb, "the vote on the ring", spreadTimeout,
		`document.querySelector("dialog.replay .message[data-reply] text")?.textContent === "✓"`)
	tb.find("dialog.replay #vote[aria-current]").wantText("Vote")
	lookAtTour(t, tb, "4 replay in "+tb.state().Role)
	tb.press(kb.Escape)
	waitTrue(t, tb, "the room", spreadTimeout, `document.querySelector("dialog.replay") === null`)
	tb.find(tourButton).wantText("put shape circle")
}

func wantOneButton(t *testing.T, tb anyTab, label string) {
	t.Helper()
	waitTrue(t, tb, "one button "+label, spreadTimeout, fmt.Sprintf(`[...document.querySelectorAll("button")]
		.filter((button) => button.checkVisibility() && button.textContent === %q).length === 1`, label))
}

// waitDrawn waits until the ring shows exactly the given commands beside each server.
func waitDrawn(t *testing.T, tb anyTab, want map[string]string) {
	t.Helper()
	waitFor(t, fmt.Sprintf("%v to draw %v", tb, want), spreadTimeout, func() error {
		var got map[string]string
		if err := tb.tryEval(drawnCommands, &got); err != nil || maps.Equal(got, want) {
			return err
		}
		return fmt.Errorf("it draws %v", got)
	})
}

// lookAtTour checks that a step of the tour is readable in all views, and that a small phone shows the card together
// with all servers and their commands. A low screen must have room for the log. The layout is the same in all browsers,
// and resizing Firefox is slow, so only Chromium is checked.
func lookAtTour(t *testing.T, visitor anyTab, step string) {
	t.Helper()
	if tb, isWebKit := visitor.(*webkitTab); isWebKit {
		tb.look("tour " + step)
	}
	tb, isChromium := visitor.(*tab)
	if !isChromium {
		return
	}
	tb.view(390, 664, "light")
	waitTrue(t, tb, "the card and the ring on one screen at "+step, spreadTimeout, `[...document.querySelectorAll(
		"tabraft-tour, tabraft-ring .server")].every((part) => part.getBoundingClientRect().bottom + scrollY <= innerHeight)`)
	for _, size := range [][2]int64{{1366, 657}, {1280, 600}, {960, 768}} {
		tb.view(size[0], size[1], "light")
		waitTrue(t, tb, fmt.Sprintf("room for three rows of the log at %s in %v", step, size), spreadTimeout, `(() => {
			const log = document.querySelector("tabraft-log .scroller"), row = log.querySelector("tbody tr:last-child");
			if (!log.checkVisibility()) return true; // a server's details take its place
			const rows = (log.clientHeight - log.querySelector("thead").offsetHeight) / row.offsetHeight;
			return rows >= 3 || rows;
		})()`)
	}
	wantReadable(t, tb, "tour "+step)
}

func (tb *tab) clickToOpen(target locator) *tab {
	b := tb.browser
	b.t.Helper()
	return b.adopt(newTab(b.t, b.pages, func() { target.click() }))
}

func (tb *firefoxTab) clickToOpen(target locator) *firefoxTab {
	f := tb.browser
	f.t.Helper()
	return f.adopt(newTab(f.t, f.contexts, func() { target.click() }))
}

func (tb *webkitTab) clickToOpen(target locator) *webkitTab {
	tb.t.Helper()
	target.click()
	return tb.browser.adoptNew()
}
