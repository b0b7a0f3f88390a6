package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// A student takes the tour and lesson 1, and solves gap 1. Then the student goes from the skeleton through parts A and
// B, looks at the other parts on the way, runs the Raft in three tabs, closes its leader, and hands in the service.
// Everything is done with the mouse and the keyboard, and only the first page's address is typed.
func TestJourneyOfAStudent(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	b := startBrowser(t, browserOptions{})
	tb := followTourToLessons(t, b.open(staticFiles(t)))
	followLessonToLab(t, tb)
	solveFirstGap(t, tb)

	tb.clickText(".file-menu button", "File")
	tb.clickText("[role=menuitem]", "the course's empty skeleton")
	waitText(t, tb, ".task", "Part A: leader election", loadTimeout)
	wantShown(t, tb, true, besidesTheGap...)

	// The first draft has a field that Go does not send.
	raft := raftWithoutPersistence(t)
	tb.pasteIntoEditor(strings.ReplaceAll(raft, "VoteGranted", "voteGranted"))
	tb.pressCtrlEnter()
	waitText(t, tb, "lab-test:not([hidden]) .verdict", "voteGranted of RequestVoteReply starts with a lower-case",
		labBuildTimeout)
	waitText(t, tb, ".chain", "declares", labBuildTimeout)
	tb.waitInEditor(".cm-line.current", "voteGranted")
	wantReadable(t, tb, "lower-case field")
	tb.clickText("lab-test:not([hidden]) button", "← All tests")

	tb.pasteIntoEditor(raft)
	tb.pressCtrlEnter()
	tb.clickText("button.next", "Next: part B")
	waitText(t, tb, ".task", "Part B: log replication", loadTimeout)
	waitTrue(t, tb, "no card of part A", loadTimeout, `!document.querySelector("lab-test:not([hidden])")`)
	tb.openPart("Database")
	tb.openPart("Shards")
	tb.clickText(".chapters button", "Raft")
	tb.clickText(".parts .segments button", "Part B")
	tb.clickText("lab-tests .start button.run", "Run")
	inTabs := tb.waitClickable(".in-tabs button", "Run it in tabs")
	closeLeaderOfOwnRaft(t, tb.clickToOpen(inTabs))

	// The service's Clerk does not fail over yet, and the page shows where to go on.
	tb.front()
	tb.clickText(".chapters button", "Database")
	waitText(t, tb, ".path", "Gap 10: Find the leader", loadTimeout)
	tb.press("ck.leader = (ck.leader + 1) % len(ck.servers)")
	tb.pressCtrlEnter()
	waitText(t, tb, ".rows", "Gap 10 passes all 4 cases", labBuildTimeout)
	checkReadOnOwnRaft(t, tb, raft)
	handInPartE(t, tb)
}

// checkReadOnOwnRaft answers gap 13 on a Raft that lacks the textbook's names: wrongly, correctly, and with a method
// that only this Raft has.
func checkReadOnOwnRaft(t *testing.T, tb *tab, raft string) {
	own := strings.ReplaceAll(raft, "currentTerm", "era") + "\nfunc (rf *Raft) Own() {}\n"
	tb.eval(fmt.Sprintf(`lab.write("raft.go", %q)`, own), nil)
	tb.eval(`window.starter = lab.files().find(({ name }) => name === "kvraft/server.go").text`, nil)
	tb.clickText(".path .gaps button", "13")
	const read = `reply.Err = kv.execute(Op{Request: args.Request, Kind: "Get", Key: args.Key})`
	for _, c := range []struct{ answer, verdict string }{
		{"_, " + read, "Gap 13: "},
		{"reply.Value, " + read, "Gap 13 passes all 4 cases"},
		{"kv.rf.Own(); reply.Value, " + read, "Gap 13 is unchecked"},
	} {
		tb.eval(fmt.Sprintf(`lab.write("kvraft/server.go", starter.replace(/if _, leads[^]*?, OK/, %q))`, c.answer), nil)
		tb.eval("void lab.build()", nil)
		waitText(t, tb, ".rows h2", c.verdict, labBuildTimeout)
	}
	wantReadable(t, tb, "unchecked gap")
}

const (
	roomBanner = "section.trouble"
	roomButton = "section.trouble button.primary"
)

// closeLeaderOfOwnRaft does what a room's banner asks for: it opens a tab for each server, writes, closes the leader's
// tab, and reopens it. The tabs come first, because this Raft persists nothing.
func closeLeaderOfOwnRaft(t *testing.T, host *tab) {
	host.front()
	waitText(t, host, roomBanner, "is the leader of term", labBuildTimeout)
	waitText(t, host, "h1", "Your Raft", loadTimeout)
	wantSteadyRows(t, host)

	tabs := []*tab{host}
	for _, seat := range []string{"S1", "S2"} {
		from := tabs[len(tabs)-1]
		moved := from.clickToOpen(from.waitClickable(roomButton, "Open a tab for "+seat))
		moved.front()
		for _, words := range []string{seat, "restarted without having persisted anything", "Part C"} {
			waitText(t, moved, roomBanner, words, labBuildTimeout)
		}
		tabs = append(tabs, moved)
	}
	last := tabs[2]
	last.clickText(roomButton, "Send a command")
	last.repeatUntilDrawn("hello")
	waitTrue(t, last, "no check mark for a command that was only accepted", loadTimeout, `getComputedStyle(
		document.querySelector("tabraft-console [data-kind=done] .answer"), "::before").content === "none"`)
	wantReadable(t, last, "own Raft in tabs")

	var leader *tab
	waitFor(t, "a tab that asks to be closed", labRunTimeout, func() error {
		for _, leader = range tabs {
			leader.front()
			if text, _ := leader.text(roomBanner); contains(text, "Close this tab") {
				return nil
			}
		}
		return fmt.Errorf("there is none")
	})
	leader.close()
	tabs = except(tabs, leader)
	survivor := tabs[0]
	survivor.front()
	for _, words := range []string{"2 of 3 servers running", "leads the majority", "“hello” has survived"} {
		waitText(t, survivor, roomBanner, words, labRunTimeout)
	}
	waitText(t, survivor, "cluster-ring", "away", loadTimeout)
	wantReadable(t, survivor, "own Raft without its leader")

	reopened := survivor.clickToOpen(survivor.waitClickable(roomButton, "Reopen S"))
	reopened.front()
	waitText(t, reopened, roomBanner, "is the leader of term", labBuildTimeout)
	reopened.repeatUntilDrawn("hello")
	waitText(t, reopened, roomBanner, "go on in the lab", labRunTimeout)
	tabs = append(tabs, reopened)
	forwardCommand(t, tabs)
	for _, tb := range tabs {
		tb.close()
	}
}

// forwardCommand types a command in the tab of a follower.
func forwardCommand(t *testing.T, tabs []*tab) {
	waitFor(t, "a follower's tab to forward a command", labRunTimeout, func() error {
		for _, tb := range tabs { // on a busy machine, the leader may have changed
			if own, err := tb.labRaft(); err == nil && !own.Leader {
				tb.front()
				tb.click("#command")
				tb.press("two" + kb.Enter)
				return tb.tryEval(`(async () => {
					const last = () => document.querySelector("tabraft-console .item:last-child");
					while (!["done", "failed"].includes(last().dataset.kind))
						await new Promise((next) => setTimeout(next, 50));
					if (!last().textContent.includes("forwarded to the leader")) throw new Error(last().textContent);
				})()`, nil)
			}
		}
		return fmt.Errorf("there is no follower")
	})
}

// wantSteadyRows checks that the last server's row stays in place while the open row above it crashes and restarts, and
// while the banner grows.
func wantSteadyRows(t *testing.T, tb *tab) {
	tb.clickText("lab-seat summary", "S1")
	tb.eval(`{
		const top = () => Math.round(document.querySelector("lab-seat:last-child").getBoundingClientRect().top);
		window.tops = new Set([top()]);
		// This observer runs after the page's own, and so sees the layout that is painted.
		const observer = new ResizeObserver(() => tops.add(top()));
		for (const part of document.querySelectorAll("lab-seat, section.trouble")) observer.observe(part);
	}`, nil)
	tb.clickText("lab-seat [open] button", "Crash")
	tb.clickText("lab-seat [open] button", "Restart")
	waitText(t, tb, "lab-seat [open] .facts", "AppendEntries", labRunTimeout)
	var tops []int
	tb.eval(`(async () => {
		const line = document.querySelector(".trouble .notice-line");
		for (const height of ["4rem", ""]) {
			line.style.minHeight = height;
			for (let i = 0; i < 2; i++) await new Promise(requestAnimationFrame);
		}
		return [...tops];
	})()`, &tops)
	if slices.Max(tops)-slices.Min(tops) > 1 {
		t.Errorf("the last server's row has stood at %v", tops)
	}
	tb.clickText("lab-seat summary", "S2")
	waitTrue(t, tb, "the row above to stay open", spreadTimeout,
		`document.querySelectorAll("lab-seat [open]").length === 2`)
	for _, seat := range []string{"S2", "S1"} {
		tb.clickText("lab-seat summary", seat)
	}
}

// repeatUntilDrawn waits until a lab room's ring shows a command as committed at all three servers. On a busy machine
// an election can reject or lose it, and a student would then type it again.
func (tb *tab) repeatUntilDrawn(command string) {
	tb.t.Helper()
	drawn := fmt.Sprintf(`(async () => {
		const count = () => [...document.querySelectorAll("cluster-ring .server")].filter((server) =>
			[...server.querySelectorAll('.command[data-mark="committed"]')].some((c) => c.textContent.includes(%q))).length;
		for (let i = 0; i < 50 && count() < 3; i++) await new Promise((next) => setTimeout(next, 100));
		return count();
	})()`, command)
	waitFor(tb.t, command+" beside the servers", labRunTimeout, func() error {
		var got int
		if err := tb.tryEval(drawn, &got); err != nil || got == 3 {
			return err
		}
		tb.click("#command")
		tb.press(command + kb.Enter)
		return fmt.Errorf("it is beside %d", got)
	})
}

// openPart looks at another part of the lab, and closes its introduction.
func (tb *tab) openPart(title string) {
	tb.t.Helper()
	tb.clickText(".chapters button", title)
	tb.clickText("dialog.part-dialog button", "Go to the code")
	waitText(tb.t, tb, ".chapters [aria-current]", title, loadTimeout)
}

// pasteIntoEditor replaces the text of the open file.
func (tb *tab) pasteIntoEditor(text string) {
	tb.t.Helper()
	tb.click("code-editor .code")
	tb.shortcut(ctrl, "a", "KeyA", 'A')
	mustCall(tb, input.InsertText, input.InsertTextParams{Text: text})
}

// raftWithoutPersistence returns the textbook's Raft as the skeleton's one file, as it is before part C.
func raftWithoutPersistence(t *testing.T) string {
	files := textbookWith(t, "persist.go", "rf.persister.Save(buf.Bytes(), rf.snapshot)", "")
	delete(files, "persister.go")
	head := regexp.MustCompile(`(?s)^.*?package textbook\n(\s*import (\(.*?\)|"[^"]*"))?`)
	imports, body := map[string]string{}, ""
	for _, name := range sortedKeys(files) {
		before := head.FindString(files[name])
		_, declaration, _ := strings.Cut(before, "package textbook")
		for _, path := range regexp.MustCompile(`"[^"]*"`).FindAllString(declaration, -1) {
			imports[path] = ""
		}
		body += files[name][len(before):]
	}
	return "package raft\n\nimport (\n" + strings.Join(sortedKeys(imports), "\n") + "\n)\n" + body
}
