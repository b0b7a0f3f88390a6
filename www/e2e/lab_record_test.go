package e2e

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// followClearedVote debugs a Raft whose heartbeat handler prints votedFor and then clears it. The Raft's messages do
// not reveal this bug.
func followClearedVote(t *testing.T, tb *tab) {
	const panel = "#test-ReElection2A"
	// This seed randomizes the order of goroutines, so the smallest disturbance would change the replay.
	tb.eval(`void lab.run("ReElection2A", 2000001)`, nil)
	waitText(t, tb, panel+" .chain", "follower.go:89 changed votedFor from", labBuildTimeout)
	waitText(t, tb, panel+" > .actions", "Go to acceptLeader, line 89", spreadTimeout)
	waitTrue(t, tb, "the replay to be the same run", spreadTimeout, `lab.failures().every(({ replay }) => !replay)`)

	tb.labPress(panel+" .chain", "follower.go:89")
	waitText(t, tb, panel+" [aria-selected=true] samp", "forgets ", spreadTimeout)
	waitText(t, tb, panel+" .values [data-acting] [data-changed]", "-1", spreadTimeout)
	waitText(t, tb, panel+" .source mark", "rf.votedFor = nobodyvotedFor = -1", spreadTimeout)
	waitText(t, tb, panel+" .source [data-skipped]", "reply.Term = rf.currentTerm", spreadTimeout)
	wantReadable(t, tb, "lab, recording")

	// Clicking a value jumps to its last write. The last write of currentTerm is in an earlier step.
	tb.eval(`[...document.querySelectorAll("`+panel+` .values tr")]
		.find((row) => row.firstChild.textContent === "currentTerm")
		.querySelector("[data-acting] button").click()`, nil)
	waitText(t, tb, panel+" .source mark", "rf.currentTerm = term", spreadTimeout)

	// Clicking an element of the log jumps to the last write of that element.
	tb.eval(`document.querySelector('`+panel+` .values button[title^="log[0]"]').click()`, nil)
	waitText(t, tb, panel+" .source h4", "The last change of log[0] on S", spreadTimeout)
	waitText(t, tb, panel+" .source h4", "in Make", spreadTimeout)
	tb.press(kb.Escape)
}

// seeDeadlock debugs a Raft whose Start calls GetState while it holds the lock.
func seeDeadlock(t *testing.T, tb *tab) {
	const panel = "#test-BasicAgree2B"
	tb.eval(`void lab.run("BasicAgree2B", 1)`, nil)
	waitText(t, tb, panel+" .rest", "Deadlock Start holds the lock and calls GetState at raft.go:111", labBuildTimeout)
	waitText(t, tb, panel+" .text[data-tag=fault]", "waits for the lock that it already holds", spreadTimeout)
	waitText(t, tb, panel+" .chain", "in ticker has 1 goroutine waiting for the lock", spreadTimeout)
	wantReadable(t, tb, "lab, deadlock")
	tb.press(kb.Escape)
}
