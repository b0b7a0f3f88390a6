package e2e

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// waitCurrentLine waits until the editor marks a line that contains a text, including its inline values.
func waitCurrentLine(t *testing.T, tb *tab, text string) {
	t.Helper()
	tb.waitInEditor(".current", text)
}

// askWhy selects an inline value of the current line.
func askWhy(tb *tab, name string) {
	tb.t.Helper()
	tb.inEditor(`.current [title^="Why is ` + name + ` "]`).click()
}

// wantCalmDebugger checks that a laptop's window shows few controls, enough code, five aligned logs and a variable.
func wantCalmDebugger(t *testing.T, tb *tab) {
	t.Helper()
	tb.find(".log-runs").within(labBuildTimeout).wantText("S4")
	waitTrue(t, tb, "a calm debugger", spreadTimeout, `(() => {
		const box = (e) => e.getBoundingClientRect();
		const seen = (selector, root = document, frame = box(document.body)) => [...root.querySelectorAll(selector)]
			.filter((e) => e.checkVisibility() && box(e).left >= 0 && box(e).top >= frame.top && box(e).bottom <= frame.bottom);
		const editor = `+editorRoot+`, logs = seen(".log-runs tbody tr");
		const n = {
			controls: new Set(seen("button, a, summary, input").map((e) => e.closest("table") ?? e)).size,
			lines: seen(".cm-line", editor, box(editor.host)).length,
			logs: logs.filter((row) => box(row.lastChild).left === box(logs[0].lastChild).left).length,
			variables: seen(".values tbody tr").length,
		};
		return n.controls <= 20 && n.lines >= 26 && n.logs === 5 && n.variables > 0 || JSON.stringify(n);
	})()`)
}

// followClearedVote debugs a Raft whose heartbeat handler prints votedFor and then clears it. The Raft's messages do
// not reveal this bug.
func followClearedVote(t *testing.T, tb *tab) {
	const panel = "#test-ReElection2A"
	// This seed randomizes the order of goroutines, so the smallest disturbance would change the replay.
	tb.eval(`void lab.run("ReElection2A", 2000001)`, nil)
	tb.find(".chain").within(labBuildTimeout).wantText("follower.go:89 in acceptLeader changed votedFor from")
	waitCurrentLine(t, tb, "rf.votedFor = nobody")
	waitTrue(t, tb, "the replay to be the same run", spreadTimeout, `lab.failures().every(({ replay }) => !replay)`)

	tb.find(".chain").button("follower.go:89 in acceptLeader").click()
	tb.find(panel + " [aria-current] samp").wantText("forgets ")
	tb.find(panel + " .values [data-acting] [data-changed]").wantText("-1")
	waitCurrentLine(t, tb, "rf.votedFor ← -1")
	const names = `[...document.querySelectorAll("` + panel + ` .values tbody th")].map((e) => e.textContent).join()`
	tb.eval("window.names = "+names, nil)
	tb.press("pp")
	waitTrue(t, tb, "the variables to keep their order", spreadTimeout, "names === "+names)
	tb.press("n")
	waitCurrentLine(t, tb, "say(rf.votedFor)")
	askWhy(tb, "rf.votedFor")
	waitCurrentLine(t, tb, "rf.votedFor = args.CandidateId")
	tb.find(".current-line [aria-live]").wantText(": rf.votedFor = args.CandidateId. This is why rf.votedFor is ")

	askWhy(tb, "args.CandidateId") // leads to the other server
	waitCurrentLine(t, tb, "CandidateId:")
	tb.press("b")
	tb.press("b")
	// The keys that the buttons show work in the editor, and none of them is a character.
	waitTrue(t, tb, "no advertised key to be a character", spreadTimeout,
		`[...document.querySelectorAll("main kbd")].every(({ textContent }) => textContent.length > 1)`)
	tb.tabTo(tb.find("code-editor .code"))
	tb.shortcut(0, "F10", "F10", 121)
	tb.find(".current-line [aria-live]").wantText("line 89: rf.votedFor = nobody")
	waitCurrentLine(t, tb, "rf.votedFor = nobody")
	tb.inEditor(".cm-lineNumbers .cm-activeLineGutter").click()
	tb.find(".current-line").wantText("Line 89 ran ")
	tb.find(".current-line label").wantText(" in the first ")
	wantReadable(t, tb, "lab, recording")

	// Clicking a value jumps to its last write. The last write of currentTerm is in an earlier step.
	term := tb.find(panel + " .values tr").named("currentTerm")
	if term.count() == 0 {
		tb.find(panel).button("Other variables").click()
	}
	term.find("[data-acting] button").click()
	waitCurrentLine(t, tb, "rf.currentTerm = term")
	tb.find(panel + " .log-runs").wantCount(0) // the logs are still empty
	tb.press(kb.Escape)
}

// seeDeadlock debugs a Raft whose Start calls GetState while it holds the lock.
func seeDeadlock(t *testing.T, tb *tab) {
	const panel = "#test-BasicAgree2B"
	tb.eval(`void lab.run("BasicAgree2B", 1)`, nil)
	tb.find(panel + " .rest").within(labBuildTimeout).
		wantText("Deadlock Start holds the lock and calls GetState at raft.go:111")
	tb.find(panel + " .rest").button("raft.go:111").click()
	tb.waitInEditor(".cm-activeLine", "leads := rf.GetState()")
	tb.find(".chain summary").click()
	tb.find(".chain").wantText("waits for the lock that it already holds")
	tb.find(".chain").wantText("in ticker has 1 goroutine waiting for the lock")
	wantReadable(t, tb, "lab, deadlock")
	tb.press(kb.Escape)
}
