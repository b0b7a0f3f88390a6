package e2e

// The first half of TestJourneyOfAStudent, from the first page to gap 1. Each step presses the highlighted button, or
// does what the page asks for.

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// followTourToLessons takes the tour from its first tab, and returns the tab of the lessons.
func followTourToLessons(t *testing.T, first *tab) *tab {
	c := newCluster[*tab](t)
	c.transport = byBroadcast
	open := func(from *tab, button, label string) *tab {
		t.Helper()
		from.front()
		opened := from.clickToOpen(from.waitClickable(button, label))
		opened.front()
		return opened
	}
	second := open(first, "body.up tabraft-welcome .primary", "Open another tab")
	c.waitCluster(2, first, second)
	// In slow motion, a busy machine causes no elections of its own, during which the tour hides its button.
	slowDown(t, 8, []*tab{first, second})
	c.waitCluster(2, first, second)
	tb := open(second, tourButton, "Open another tab")
	tabs := []*tab{first, second, tb}
	c.waitCluster(3, tabs...)
	tb.clickText(tourButton, "put color green")

	waitText(t, tb, tourStep, "Close the leader's tab", leadTimeout)
	var leader *tab
	waitFor(t, "a ★ in a title", leadTimeout, func() error {
		at := slices.IndexFunc(tabs, func(tb *tab) (hasStar bool) {
			tb.eval(`document.title.startsWith("★")`, &hasStar)
			return hasStar
		})
		if at < 0 {
			return fmt.Errorf("there is none")
		}
		leader = tabs[at]
		return nil
	})
	leader.close()
	tabs = except(tabs, leader)
	tb = tabs[0]
	tb.front()
	waitText(t, tb, tourStep, "starts a new term", leadTimeout)
	tb.clickText(tourButton, "Replay the election")
	waitText(t, tb, "dialog.replay", "normally waits for a random timeout. As a shortcut", spreadTimeout)
	tb.clickText("dialog.replay button", "Back to the room")
	tb.clickText(tourButton, "put shape circle")

	tb = open(tb, tourButton, "Open another tab")
	tabs = append(tabs, tb)
	c.waitCluster(3, tabs...)
	tb.clickText(tourButton, "Cut off ")
	waitText(t, tb, tourStep, " elected ", leadTimeout)
	tb.clickText(tourButton, "Heal the partition")
	lessons := open(tb, tourButton, "Go to the lessons")
	for _, tb := range tabs {
		tb.close()
	}
	return lessons
}

// followLessonToLab answers the question of lesson 1 as the replay suggests, plays the lesson, and goes to its gap.
func followLessonToLab(t *testing.T, tb *tab) {
	waitText(t, tb, ".which", "Lesson 1 ", stageTimeout)
	waitText(t, tb, ".tasks .primary", "Skip the question", spreadTimeout)
	tb.clickText(".choices button", "The server with the lowest ID")
	waitFor(t, "the end of the lesson", labRunTimeout, func() error {
		var label string
		tb.eval(firstWithText(".tasks .primary:not([aria-disabled]), .end .next", "")+`?.textContent ?? ""`, &label)
		if label == "Next lesson" {
			return nil
		}
		if label != "" {
			tb.eval(`document.querySelector(".tasks .primary").focus()`, nil)
			tb.press(" ") // unlike Enter, it does not follow the link that gets the focus at the end
		}
		return fmt.Errorf("the button is %q", label)
	})
	waitText(t, tb, ".why", "shortcut, and go in the order of their IDs", spreadTimeout)
	tb.clickText(".end a", "Implement it")
}

// besidesTheGap has selectors for the parts of the lab that a gap's screen leaves out, apart from the files.
var besidesTheGap = []string{".parts .segments", ".test-names", ".many", ".figure"}

const otherFiles = ".files [aria-selected=false]"

// solveFirstGap begins on arrival in the lab.
func solveFirstGap(t *testing.T, tb *tab) {
	waitText(t, tb, ".path", "Gap 1: When to vote", loadTimeout)
	tb.waitLab()
	tb.view(1366, 657, "light")
	wantPrimary(t, tb, "Check gap 1")
	wantWhole(t, tb, ".rows tr")
	wantShown(t, tb, false, append(besidesTheGap, otherFiles)...)
	tb.view(windowWidth, windowHeight, "light")

	// The clock stands still, because Tab leaves only for a while after Escape.
	const isInEditor = `document.activeElement.matches("code-editor .code")`
	waitTrue(t, tb, "the focus in the editor", loadTimeout, isInEditor)
	tb.eval(`window.before = { code: lab.save(), now: Date.now }, Date.now = ((now) => () => now)(Date.now())`, nil)
	tb.press(kb.Escape + kb.Tab)
	tb.eval(`void (Date.now = before.now)`, nil)
	waitTrue(t, tb, "Escape and Tab to leave the editor", spreadTimeout, `lab.save() === before.code && !`+isInEditor)

	tb.clickText(".gaps button", "1") // selects the gap's condition again
	tb.press("args.Term == rf.currentTerm && (rf.votedFor == nobody || rf.votedFor == args.CandidateId)")
	tb.clickText("lab-tests .primary", "Check gap 1")
	waitText(t, tb, ".rows", "Gap 1 passes all", labBuildTimeout)
	wantShown(t, tb, true, besidesTheGap...)
	tb.clickText("lab-tests .primary", "Next: gap 2")

	wantPrimary(t, tb, "Check gap 2")
	if text, _ := tb.text("lab-tests .start"); contains(text, "passed") {
		t.Errorf("a gap that was never checked says %q", text)
	}
	wantShown(t, tb, false, append(besidesTheGap, otherFiles)...)
	tb.clickText("lab-tests button", "Show the tests")
	wantShown(t, tb, true, besidesTheGap...)
	tb.clickText(".files [aria-selected=true]", "")
	wantShown(t, tb, true, otherFiles)

	tb.clickText(".gaps button", "2")
	tb.press("rf.votedFor, rf.role = nobody, Follower" + kb.Escape + kb.Enter) // Escape closes the completions
	tb.clickText("lab-tests .primary", "Check gap 2")
	waitText(t, tb, "lab-tests .primary", "Next: gap 3", labBuildTimeout)
	waitText(t, tb, "lab-test:not([hidden])", "ReElection", spreadTimeout)
}

// wantShown waits until the first match of each selector is visible, or until none is.
func wantShown(t *testing.T, tb *tab, isShown bool, selectors ...string) {
	t.Helper()
	for _, selector := range selectors {
		waitTrue(t, tb, fmt.Sprintf("%s to be shown: %t", selector, isShown), labBuildTimeout,
			fmt.Sprintf("%s.checkVisibility() === %t", firstMatch(selector), isShown))
	}
}
