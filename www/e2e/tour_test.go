package e2e

import (
	"fmt"
	"maps"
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

// drawnCommands evaluates to the commands that are visible beside each server, by the server's name.
const drawnCommands = `Object.fromEntries([...document.querySelectorAll("tabraft-ring .server")].map((server) => [
	server.querySelector(".name").textContent,
	[...server.querySelectorAll(".command")].filter((command) => command.checkVisibility())
		.map((command) => command.textContent.trim()).join(", ")]))`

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
		first.find("safari-note").button("Dismiss").click()
		// Three WebKit tabs saturate two processors. A second election would then replace the one that the tour replays.
		first.find("body.up tabraft-welcome").wantCount(1)
		slowDown(t, 4, []*webkitTab{first})
		return first
	}
	takeTour(t, &c)
}

func TestTourAndDetailsFollowAnotherServer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	first := r.openTab()
	first.find("body.up tabraft-welcome").wantText("Open another tab")
	second := first.clickToOpen(first.find("tabraft-welcome button.primary"))
	r.waitCluster(2, first, second)
	detailsDropWhatIsNoLongerTrue(t, r, first, second)
	tourTellsACrashFromAClosedTab(t, first, second)
}

func detailsDropWhatIsNoLongerTrue(t *testing.T, r *room, first, second *tab) {
	first.front()
	first.eval("tabraft.isolate(true)", nil)
	waitState(t, "no leader", leadTimeout, func(s State) bool { return s.Leader == "" }, first, second)
	first.find(fmt.Sprintf(`tabraft-ring .server[aria-label*=%q] .disc`, second.state().Name)).click()
	first.find("tabraft-details").button("Make leader").click()
	refusal := first.find("tabraft-details [role=alert]:not(:empty)")
	refusal.wantCount(1)
	first.eval("tabraft.isolate(false)", nil)
	r.waitCluster(2, first, second)
	refusal.wantCount(0)
	first.find("tabraft-details").button("Close").click()
}

func tourTellsACrashFromAClosedTab(t *testing.T, first, second *tab) {
	name := second.state().Name
	wantReopenButtons := func(count int) {
		t.Helper()
		first.find(tourButton).wantCount(count)
		first.find("tabraft-details button.primary").wantCount(count)
	}

	second.eval("tabraft.crash()", nil)
	first.front()
	first.find(tourStep).wantText(name + " has crashed. Press Restart in its tab.")
	first.find(`tabraft-ring .server[data-role="down"] .disc`).click()
	first.find("tabraft-details").wantText("It has crashed. Press Restart")
	wantReopenButtons(0)

	second.startClose()
	first.find(tourStep).wantText("Bring " + name + " back")
	wantReopenButtons(1)
	for _, part := range []string{tourStep, "tabraft-details"} {
		if text := first.find(part).wantText(name); contains(text, "crash") {
			t.Errorf("%s speaks of a crash after the tab was closed: %s", part, text)
		}
	}
}

func TestCutOffLeaderShowsWhatIsPendingUntilItStops(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	// Without check-quorum, the leader stays in office without a majority. The banner is to show the slow motion.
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
	leader.find(tourStep).wantCount(0)
	leader.eval("tabraft.crash()", nil)
	leader.find("tabraft-teaching").wantText("does not know the room's settings")
	leader.find(teachingSettings).wantCount(0)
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
	leader := c.waitCluster(3, tabs...)
	survivors := except(tabs, leader)
	tb := survivors[0]
	closed, here, other := leader.state().Name, tb.state().Name, survivors[1].state().Name
	const green, circle = "✓ color = green", "✓ shape = circle"
	everywhere := func(commands string) map[string]string {
		return map[string]string{closed: commands, here: commands, other: commands}
	}

	tb.front()
	tb.find(tourStep).wantText("Write something")
	waitDrawn(t, tb, everywhere(""))
	lookAtTour(t, tb, "1 open")
	pressTabUntil(t, tb, tourButton)
	tb.press(kb.Enter)
	waitDrawn(t, tb, everywhere(green))
	tb.find(tourStep).wantText("Close the tab of " + closed)
	waitTrue(t, tb, "the focus to pass from the button to its card", spreadTimeout,
		`document.activeElement.localName === "tabraft-tour"`)
	lookAtTour(t, tb, "2 write")

	leader.front() // so both survivors are hidden during the election
	leader.startClose()
	successor, _ := c.waitLeader(leadTimeout, 3, survivors...)
	for _, survivor := range []T{survivors[1], tb} {
		survivor.front()
		survivor.find(tourStep).wantText("Replay, then write")
		waitDrawn(t, survivor, everywhere(green))
		watchReplay(t, survivor, closed, successor.state().Name, except(survivors, successor)[0].state().Name)
	}
	lookAtTour(t, tb, "3 kill")

	tb.press("/put shape circle" + kb.Enter)
	both := green + ", " + circle
	waitDrawn(t, tb, map[string]string{closed: green + ", ✕ shape = circle", here: both, other: both})
	tb.find(tourStep).wantText("Bring " + closed + " back")
	lookAtTour(t, tb, "5 write again")
	tb.find(`tabraft-ring .server[data-role="down"] .disc`).click()
	reopened := tb.clickToOpen(tb.find("tabraft-details button.primary").named("Open another tab"))
	tabs = append(survivors, reopened)
	leader = c.waitCluster(3, tabs...)
	reopened.front()
	waitDrawn(t, reopened, everywhere(both))
	reopened.find(tourButton).wantText("Cut off " + leader.state().Name)
	lookAtTour(t, reopened, "6 reopen")

	// A partition ends the grace period. Slow motion replaces it, and leaves time to read each sentence.
	slowDown(t, 8, tabs)
	reopened.find(tourButton).click()
	reopened.find(tourStep).wantText("cannot reach a majority")
	reopened.find(tourStep).wantText(" elected ")
	reopened.button("Heal the partition").wantCount(1)
	lookAtTour(t, reopened, "7 cut off")
	leader.front()
	leader.press("/put size big" + kb.Enter)
	all := everywhere(both)
	all[leader.state().Name] += ", … size = big"
	waitDrawn(t, leader, all)
	leader.find(tourStep).wantText("Only a majority goes on")
	leader.find(tourButton).click()
	leader.find(tourStep).wantText("That is Raft")
	leader.button("End the tour").click()
	leader.find(tourStep).wantCount(0)
}

// watchReplay opens the replay of the last election, steps through it, and returns to the room.
func watchReplay[T visitorTab[T]](t *testing.T, tb T, closed, winner, voter string) {
	t.Helper()
	tb.find(tourStep).wantText("elected " + winner + " in place of " + closed)
	tb.find("tabraft-election").wantCount(0) // this note would repeat the card
	tb.find(tourButton).named("Replay the election").click()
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
	tb.find("dialog.replay li > button").having("grants").nth(0).click()
	tb.find("dialog.replay .message[data-reply] text").wantText("✓")
	tb.find("dialog.replay li > [aria-current]").having("grants").wantText("Vote")
	lookAtTour(t, tb, "4 replay in "+tb.state().Role)
	tb.press(kb.Escape)
	tb.find("dialog.replay").wantCount(0)
	tb.find(tourButton).wantText("put shape circle")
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
