package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"

	"github.com/chromedp/chromedp/kb"
)

// projectors are the sizes in which lecturers show the first page.
var projectors = [][2]int64{{1920, 1080}, {1366, 768}, {1280, 800}, {1280, 720}}

func TestLargeTextShowsTheWholeAnswer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.open(r.server.url + "?hall")
	r.waitCluster(1, tb)
	other := r.openTab()
	r.waitCluster(2, tb, other)
	other.close()
	tb.front()
	waitState(t, "no leader", leadTimeout, func(s State) bool { return s.Leader == "" }, tb)
	tb.press("/put lone 1" + kb.Enter)
	tb.find(answers).wantText("was not executed")
	wantWholeAnswer := func(state string) {
		for _, size := range projectors {
			tb.view(size[0], size[1], "light")
			look(t, tb, fmt.Sprint(state, " ", size[0], "x", size[1]))
			wantWhole(t, tb, answers+" .item:last-child p, "+answers+" input")
		}
	}
	wantWholeAnswer("during the tour")
	tb.find(tourStep + " .quiet").click()
	wantWholeAnswer("after the tour")
	openTeachingTools(tb)
	wantWholeAnswer("with the teaching tools")
}

func TestLogShowsThatARepeatedWriteHadNoEffect(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	followers := except(tabs, leader)
	writer, next := followers[0], followers[1]
	r.put(writer, "session", "opened")
	slowDown(t, 10, tabs) // lengthens the write's timeout

	// The write reaches the next leader, but the writer hears nothing, and sends it again.
	writer.eval(fmt.Sprintf(`tabraft.link(%q, { block: true, way: "in" })
		.then(() => void tabraft.put("sent", "once").catch(() => {}))`, leader.state().ID), nil)
	waitTrue(t, next, "the write", spreadTimeout, `tabraft.entries().then(({ sent }) => sent === "once")`)
	r.cutOff(leader, next, writer)
	next.front()
	row := next.find(`tabraft-log tr[data-mark="repeated"]`).nth(0)
	row.wantText("no effect: put sent = once")
	for _, isLarge := range []bool{false, true} {
		next.eval(fmt.Sprintf(`document.documentElement.toggleAttribute("data-hall", %v)`, isLarge), nil)
		for _, size := range projectors {
			next.view(size[0], size[1], "light")
			waitTrue(t, next, fmt.Sprint("the words to fit in ", size), spreadTimeout, `(() => {
				const cell = document.querySelector('tabraft-log tr[data-mark="repeated"] .entry'), words = new Range()
				words.setStart(cell.firstChild.firstChild, 0)
				words.setEnd(cell.firstChild.firstChild, "no effect: put".length)
				return words.getBoundingClientRect().right <= cell.getBoundingClientRect().right
			})()`)
			look(t, next, fmt.Sprint("repeated ", size[0], "x", size[1], " ", isLarge))
		}
	}
}

func TestNewInTheAddressLeavesAWayBack(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.openTabs(1)[0]
	tb.button("Show this tab's log").click()
	r.put(tb, "color", "green")
	first := tb.state().Room.Name
	waitRoom := func(isFirst bool) {
		t.Helper()
		waitTrue(t, tb, "the room", loadTimeout, fmt.Sprintf(
			"window.tabraft?.state().waiting === null && (tabraft.state().room.name === %q) === %v", first, isFirst))
	}
	for _, isNewTab := range []bool{false, true} {
		if isNewTab {
			tb.close()
			tb = r.open(r.server.url + "#new")
		} else {
			tb.leaveBy(`location.hash = "new"`)
		}
		waitRoom(false)
		tb.find(notice).button("Back to room " + first).wantVisible()
		tb.eval(`tabraft.put("other", "room")`, nil)
		tb.close()

		tb = r.openTab()
		tb.find(notice).button("New room").wantVisible()
		if isNewTab {
			wantReadable(t, tb, "welcome back")
		}
		tb.find(notice).button("Back to room " + first).click()
		waitRoom(true)
		r.waitAcked(tb)
	}
}

func TestQuestionToContinueEndsWhenTheRoomWorks(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(4)
	r.waitCluster(4, tabs...)
	r.put(tabs[0], "color", "green")
	r.waitAcked(tabs...)
	tabs[2].close()
	tabs[3].close()
	for _, tb := range tabs[:2] {
		tb.front()
		tb.find(notice).within(gatherTimeout).button("Continue without them…").click()
	}
	tabs[1].button("Force a new cluster").click()
	r.waitLeader(identityTimeout, 2, tabs[:2]...)
	tabs[0].front()
	tabs[0].find("tabraft-anew dialog[open]").wantCount(0)
}

// A double click replaces the link once, whether the room answers before its second click or after it.
func newLinkIsMadeOnce(t *testing.T, _ *room, tb *tab) {
	tb.find("tabraft-room").button("Invite").click()
	invite := tb.find("tabraft-invite dialog[open]")
	wantRotations := func(n int) {
		t.Helper()
		invite.wantText("This is the new link.")
		invite.find("output").wantText(strings.SplitAfter(tb.state().Room.Link, "#")[1])
		waitTrue(t, tb, fmt.Sprint(n, " rotations"), spreadTimeout, fmt.Sprintf("rotations === %d || rotations", n))
	}
	// The calls reach the server only while window.gate is resolved.
	tb.eval(`{
		const { newLink } = tabraft
		window.rotations = 0
		window.gate = new Promise((resolve) => { window.openGate = resolve })
		tabraft.newLink = () => (rotations++, gate.then(newLink))
	}`, nil)

	// On a phone, the opened question scrolls the QR code under the title.
	tb.view(360, 560, "light")
	question := invite.button("Did the link reach the wrong people?")
	question.click()
	const scrolled = `document.querySelector("tabraft-invite dialog").scrollTop`
	waitTrue(t, tb, "the dialog to scroll", spreadTimeout, scrolled+" >= 60 || "+scrolled)
	tb.eval(scrolled+" = 60", nil) // the length of the text decides how far it has gone
	look(t, tb, "phone")
	wantWhole(t, tb, "#invite-title")
	question.click()
	tb.view(windowWidth, windowHeight, "light")

	var at point
	click := func() {
		question.click()
		invite.button("Make a new link").clickWith(func(p point) { at = p; tb.clickAt(p) })
	}
	click()
	tb.secondClickAt(at)
	tb.clickAt(at) // an impatient user
	invite.wantText("Making a new link…")
	waitTrue(t, tb, "no old link", spreadTimeout, `[...document.querySelectorAll("tabraft-invite :is(output, .qr)")]
		.every((part) => !part.checkVisibility({ visibilityProperty: true })) &&
		document.querySelector("tabraft-invite .primary").disabled`)
	look(t, tb, "waiting")
	tb.eval("openGate()", nil)
	wantRotations(1)

	click()
	invite.button("Copy link").wantFocus()
	tb.secondClickAt(at)
	wantRotations(2)
	look(t, tb, "renewed")
	invite.button("Close").click()
}
