package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// waitCurrentLine waits until the editor marks a line that contains a text, including its inline values.
func waitCurrentLine(t *testing.T, tb *tab, text string) {
	t.Helper()
	waitTrue(t, tb, "the current line to have "+text, spreadTimeout,
		fmt.Sprintf(`!!%s.querySelector(".current")?.textContent.includes(%q)`, editorRoot, text))
}

// askWhy selects an inline value of the current line.
func askWhy(tb *tab, name string) {
	tb.eval(editorRoot+`.querySelector('.current [title^="Why is `+name+` "]').click()`, nil)
}

// followClearedVote debugs a Raft whose heartbeat handler prints votedFor and then clears it. The Raft's messages do
// not reveal this bug.
func followClearedVote(t *testing.T, tb *tab) {
	const panel = "#test-ReElection2A"
	// This seed randomizes the order of goroutines, so the smallest disturbance would change the replay.
	tb.eval(`void lab.run("ReElection2A", 2000001)`, nil)
	waitText(t, tb, ".chain", "follower.go:89 in acceptLeader changed votedFor from", labBuildTimeout)
	waitText(t, tb, panel+" > .actions", "Go to acceptLeader, line 89", spreadTimeout)
	waitTrue(t, tb, "the replay to be the same run", spreadTimeout, `lab.failures().every(({ replay }) => !replay)`)

	tb.labPress(".chain", "follower.go:89 in acceptLeader")
	waitText(t, tb, panel+" [aria-selected=true] samp", "forgets ", spreadTimeout)
	waitText(t, tb, panel+" .values [data-acting] [data-changed]", "-1", spreadTimeout)
	waitCurrentLine(t, tb, "rf.votedFor ← -1")
	tb.press("p")
	waitCurrentLine(t, tb, "say(rf.votedFor)")
	askWhy(tb, "rf.votedFor")
	waitCurrentLine(t, tb, "rf.votedFor = args.CandidateId")
	askWhy(tb, "args.CandidateId") // leads to the other server
	waitCurrentLine(t, tb, "CandidateId:")
	tb.press("b")
	tb.press("b")
	tb.press("n")
	waitCurrentLine(t, tb, "rf.votedFor = nobody")
	tb.eval(editorRoot+`.querySelector(".cm-lineNumbers .cm-activeLineGutter")
		.dispatchEvent(new MouseEvent("mousedown", { bubbles: true }))`, nil)
	waitText(t, tb, ".current-line", "Line 89 ran ", spreadTimeout)
	waitText(t, tb, ".current-line label", " in the first ", spreadTimeout)
	wantReadable(t, tb, "lab, recording")

	// Clicking a value jumps to its last write. The last write of currentTerm is in an earlier step.
	tb.eval(`[...document.querySelectorAll("`+panel+` .values tr")]
		.find((row) => row.firstChild.textContent === "currentTerm")
		.querySelector("[data-acting] button").click()`, nil)
	waitCurrentLine(t, tb, "rf.currentTerm = term")

	// The end of a log leads to its last change.
	tb.labPress(panel+" .log-runs", "end")
	waitText(t, tb, ".current-line h2", "Make, line", spreadTimeout)
	tb.press(kb.Escape)
}

// seeDeadlock debugs a Raft whose Start calls GetState while it holds the lock.
func seeDeadlock(t *testing.T, tb *tab) {
	const panel = "#test-BasicAgree2B"
	tb.eval(`void lab.run("BasicAgree2B", 1)`, nil)
	waitText(t, tb, panel+" .rest", "Deadlock Start holds the lock and calls GetState at raft.go:111", labBuildTimeout)
	waitText(t, tb, ".chain", "waits for the lock that it already holds", spreadTimeout)
	waitText(t, tb, ".chain", "in ticker has 1 goroutine waiting for the lock", spreadTimeout)
	wantReadable(t, tb, "lab, deadlock")
	tb.press(kb.Escape)
}
