package e2e

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// In WebKit, Safari's engine, the first lesson works, a student can fill the first gap, copy a link and open a room,
// and three tabs form a cluster even though Debian's build has no WebRTC. The long form also compiles the Raft and
// passes the first test, which can take two minutes on a busy machine.
func TestWebKit(t *testing.T) {
	tier.Browser(t)
	s := startServer(t)
	w := startWebKit(t)
	tb := w.tabs[0]
	tb.navigate(s.url + "learn/")
	stopFirstLeader(t, tb)

	tb.navigate(s.url + "lab/")
	waitFor(t, "the lab's files", loadTimeout, func() error { return tb.tryEval(`window.lab.files().length`, nil) })
	const rule = "args.Term == rf.currentTerm && rf.votedFor == nobody && " +
		"rf.upToDate(args.LastLogTerm, args.LastLogIndex)"
	for word := range strings.SplitAfterSeq(rule, " ") { // all at once could exceed one call's time limit
		tb.press(word)
	}
	waitTrue(t, tb, "the text in the first gap", spreadTimeout,
		`lab.files().some(({ text }) => text.includes("grant := args.Term == rf.currentTerm && rf.votedFor == nobody"))`)
	copyLinkAndPaste(t, tb)
	reachRoom(t, tb)
	if longForm() {
		if r := tb.runLabTest("InitialElection2A"); r.State != "passed" {
			t.Errorf("the first test %s: %s", r.State, r.Line)
		}
	}

	tb.navigate(s.url)
	c := newCluster[*webkitTab](t)
	c.transport = byBroadcast
	tabs := []*webkitTab{tb, w.open(s.url), w.open(s.url)}
	leader := c.waitCluster(3, tabs...)
	c.put(except(tabs, leader)[0], "colour", "green")
	tb.find(notice).wantText("This browser has no WebRTC, so only its own tabs can take part")
	leader.close()
	left := except(tabs, leader)
	_, took := c.waitLeader(gatherTimeout, 3, left...)
	t.Logf("a new leader %v after the old one's tab was closed", took.Round(time.Millisecond))
	c.put(left[0], "after", "yes")
	c.waitAcked(left...)
}

func copyLinkAndPaste(t *testing.T, tb *webkitTab) {
	tb.chooseInHeader("File", "Copy a link")
	// The notice passes, so the paste is the evidence.
	tb.eval(`document.body.prepend(Object.assign(document.createElement("input"), { id: "pasted" }))`, nil)
	tb.find("#pasted").click()
	waitFor(t, "the link on the clipboard", loadTimeout, func() error {
		tb.pressWithControl("v")
		return tb.tryEval(`((text) => { if (!/#work=.{1000}/.test(text)) throw new Error(text); })(pasted.value)`, nil)
	})
	tb.eval(`pasted.remove()`, nil)
}

// reachRoom chooses "Run it in tabs". WebKit blocks the new tab, so the page must offer a link instead of claiming it.
func reachRoom(t *testing.T, tb *webkitTab) {
	const link = ".notice-line:not([hidden], [data-passing]) a"
	tb.chooseInHeader("More", "Run it in tabs")
	tb.find(link).wantText("Open the room's tab")
	var notice string
	tb.eval(`document.querySelector(".notice-line").textContent`, &notice)
	if strings.Contains(notice, "runs in") {
		t.Errorf("the page claims a tab: %s", notice)
	}
	tb.find(link).click()
	room := tb.browser.adoptNew()
	waitTrue(t, room, "the room", loadTimeout, `window.room?.state()?.link !== undefined`)
	room.close()
}
