package e2e

// The first half of TestJourneyOfAStudent, from the first page to gap 1. Each step presses the highlighted button, or
// does what the page asks for.

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// followTourToLessons takes the tour from its first tab, and returns the tab of the lessons.
func followTourToLessons(t *testing.T, first *tab) *tab {
	c := newCluster[*tab](t)
	c.transport = byBroadcast
	open := func(from *tab, button, label string) *tab {
		t.Helper()
		opened := from.clickToOpen(from.find(button).named(label))
		opened.front()
		return opened
	}
	second := open(first, "body.up tabraft-welcome .primary", "Open another tab")
	c.waitCluster(2, first, second)
	tb := open(second, tourButton, "Open another tab")
	tabs := []*tab{first, second, tb}
	leader := c.waitCluster(3, tabs...)
	tb.find(tourButton).named("put color green").click()

	tb.find(tourStep).wantText("Close the leader's tab")
	waitTrue(t, leader, "a ★ in the title", spreadTimeout, `document.title.startsWith("★")`)
	leader.close()
	tabs = except(tabs, leader)
	tb = tabs[0]
	tb.front()
	tb.find(tourStep).wantText("starts a new term")
	tb.find(tourButton).named("Replay the election").click()
	tb.find("dialog.replay").wantText("normally waits for a random timeout. As a shortcut")
	tb.find("dialog.replay").button("Back to the room").click()
	tb.find(tourButton).named("put shape circle").click()

	tb = open(tb, tourButton, "Open another tab")
	tabs = append(tabs, tb)
	c.waitCluster(3, tabs...)
	slowDown(t, 8, tabs) // in place of the grace period, which a partition ends
	tb.find(tourButton).named("Cut off ").click()
	tb.find(tourStep).wantText(" elected ")
	tb.find(tourButton).named("Heal the partition").click()
	lessons := open(tb, tourButton, "Go to the lessons")
	for _, tb := range tabs {
		tb.close()
	}
	return lessons
}

// followLessonToLab answers the question of lesson 1 as the replay suggests, plays the lesson, and goes to its gap.
func followLessonToLab(t *testing.T, tb *tab) {
	tb.find(".which").wantText("Lesson 1 ")
	tb.find(".tasks .primary").wantText("Skip the question")
	tb.find(".choices").button("The server with the lowest ID").click()
	waitFor(t, "the end of the lesson", labRunTimeout, func() error {
		label, _ := tb.find(".tasks .primary:not([aria-disabled]), .end .next").nth(0).tryText()
		if label == "Next lesson" {
			return nil
		}
		if label != "" {
			pressTabUntil(t, tb, ".tasks .primary")
			tb.press(" ") // unlike Enter, it does not follow the link that gets the focus at the end
		}
		return fmt.Errorf("the button is %q", label)
	})
	tb.find(".why").wantText("shortcut, and go in the order of their IDs")
	tb.find(".end a").named("Implement it").click()
}

// besidesTheGap has selectors for the parts of the lab that a gap's screen leaves out, apart from the files.
var besidesTheGap = []string{".parts .segments", ".test-names", ".many", ".figure"}

const otherFiles = ".files [aria-selected=false]"

// solveFirstGap begins on arrival in the lab.
func solveFirstGap(t *testing.T, tb *tab) {
	tb.find(".path").wantText("Gap 1: When to vote")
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

	tb.find(".gaps").button("1").click() // selects the gap's condition again
	tb.press("args.Term == rf.currentTerm && (rf.votedFor == nobody || rf.votedFor == args.CandidateId)")
	tb.find("lab-tests .primary").named("Check gap 1").click()
	tb.find(".rows").within(labBuildTimeout).wantText("Gap 1 passes all")
	wantShown(t, tb, true, besidesTheGap...)
	tb.find("lab-tests .primary").named("Next: gap 2").click()

	wantPrimary(t, tb, "Check gap 2")
	if text, _ := tb.find("lab-tests .start").tryText(); contains(text, "passed") {
		t.Errorf("a gap that was never checked says %q", text)
	}
	wantShown(t, tb, false, append(besidesTheGap, otherFiles)...)
	tb.find("lab-tests").button("Show the tests").click()
	wantShown(t, tb, true, besidesTheGap...)
	tb.find(".files [aria-selected=true]").click()
	wantShown(t, tb, true, otherFiles)

	tb.find(".gaps").button("2").click()
	tb.press("rf.votedFor, rf.role = nobody, Follower" + kb.Escape + kb.Enter) // Escape closes the completions
	tb.find("lab-tests .primary").named("Check gap 2").click()
	tb.find("lab-tests .primary").within(labBuildTimeout).wantText("Next: gap 3")
	tb.find("lab-test:not([hidden])").wantText("ReElection")
}

// wantShown waits until the first match of each selector is visible, or until none is.
func wantShown(t *testing.T, tb *tab, isShown bool, selectors ...string) {
	t.Helper()
	for _, selector := range selectors {
		waitTrue(t, tb, fmt.Sprintf("%s to be shown: %t", selector, isShown), labBuildTimeout,
			fmt.Sprintf("document.querySelector(%q).checkVisibility() === %t", selector, isShown))
	}
}
