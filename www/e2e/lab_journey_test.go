package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// A student takes the tour and lesson 1, and solves gap 1. Then the student goes from the skeleton through parts A and
// B, looks at the other parts on the way, takes the Raft through the room's tour before it persists, and hands in the
// service. Everything is done with the mouse and the keyboard, and only the first page's address is typed.
func TestJourneyOfAStudent(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	b := startBrowser(t, browserOptions{})
	tb := followTourToLessons(t, b.open(staticFiles(t)))
	followLessonToLab(t, tb)
	solveFirstGap(t, tb)
	tooEarly := tb.runInTabs()
	tooEarly.find("body").wantText("Gap 3 is unsolved")
	tooEarly.close()
	tb.front()

	tb.fileMenu("the course's empty skeleton")
	tb.find(".task").wantText("Part A: leader election")
	wantShown(t, tb, true, besidesTheGap...)

	// The first draft has a field that Go does not send.
	raft := strings.Replace(raftInOneFile(t), "rf.persister.Save(buf.Bytes(), rf.snapshot)", "", 1)
	tb.pasteIntoEditor(strings.ReplaceAll(raft, "VoteGranted", "voteGranted"))
	tb.pressCtrlEnter()
	tb.find("lab-test:not([hidden]) .verdict").within(labBuildTimeout).
		wantText("voteGranted of RequestVoteReply starts with a lower-case")

	tb.find(".chain").within(labBuildTimeout).wantText("declares")
	tb.waitInEditor(".cm-line.current", "voteGranted")
	wantReadable(t, tb, "lower-case field")
	tb.find("lab-test:not([hidden])").button("← All tests").click()

	tb.pasteIntoEditor(raft)
	tb.pressCtrlEnter()
	tb.find("button.next").named("Next: part B").within(labBuildTimeout).click()
	tb.find(".task").wantText("Part B: log replication")
	tb.find("lab-test").wantCount(0)
	tb.openPart("Database")
	tb.openPart("Shards")
	tb.find(".chapters").button("Raft").click()
	tb.find(".parts .segments").button("Part B").click()
	tb.find("lab-tests .start button.run").named("Run").click()
	inTabs := tb.find(".in-tabs").button("Run it in tabs").within(labBuildTimeout)
	followRoomWithoutPersistence(t, tb.clickToOpen(inTabs))

	// The service's Clerk does not fail over yet, and the page shows where to go on.
	tb.front()
	tb.find(".chapters").button("Database").click()
	tb.find(".path").wantText("Gap 10: Find the leader")
	tb.press("ck.leader = (ck.leader + 1) % len(ck.servers)")
	tb.pressCtrlEnter()
	tb.find(".rows").within(labBuildTimeout).wantText("Gap 10 passes all 4 cases")
	checkReadOnOwnRaft(t, tb, raft)
	handInPartE(t, tb)
}

// checkReadOnOwnRaft answers gap 13 on a Raft that lacks the textbook's names: wrongly, correctly, and with a method
// that only this Raft has.
func checkReadOnOwnRaft(t *testing.T, tb *tab, raft string) {
	own := strings.ReplaceAll(raft, "currentTerm", "era") + "\nfunc (rf *Raft) Own() {}\n"
	tb.eval(fmt.Sprintf(`lab.write("raft.go", %q)`, own), nil)
	tb.eval(`window.starter = lab.files().find(({ name }) => name === "kvraft/server.go").text`, nil)
	tb.find(".path .gaps").button("13").click()
	const read = `reply.Err = kv.execute(Op{Request: args.Request, Kind: "Get", Key: args.Key})`
	for _, c := range []struct{ answer, verdict string }{
		{"_, " + read, "Gap 13: "},
		{"reply.Value, " + read, "Gap 13 passes all 4 cases"},
		{"kv.rf.Own(); reply.Value, " + read, "Gap 13 is unchecked"},
	} {
		tb.eval(fmt.Sprintf(`lab.write("kvraft/server.go", starter.replace(/if _, leads[^]*?, OK/, %q))`, c.answer), nil)
		tb.eval("void lab.build()", nil)
		tb.find(".rows h2").within(labBuildTimeout).wantText(c.verdict)
	}
	wantReadable(t, tb, "unchecked gap")
}

const (
	roomBanner = "section.trouble"
	bannerStep = "section.trouble .notice-line > :first-child"
	roomButton = "section.trouble button.primary"
)

// followRoomWithoutPersistence does what a room's banner asks for. The tabs come before the first command, because a
// server that moves forgets its log.
func followRoomWithoutPersistence(t *testing.T, host *tab) {
	host.front()
	host.find(roomBanner).within(labBuildTimeout).wantText("is the leader of term")
	host.find("h1").wantText("Your Raft")
	wantSteadyRows(t, host)
	tabs := openTabForEachServer(t, host)
	last := tabs[2]
	if text := last.find(roomBanner).within(labBuildTimeout).wantText("Send a command"); contains(text, "persisted") {
		t.Errorf("the banner reports its own instruction: %s", text)
	}
	last.find(roomButton).named("Send a command").click()
	last.repeatUntilDrawn("hello")
	waitTrue(t, last, "no check mark for a command that was only accepted", loadTimeout, `getComputedStyle(
		document.querySelector("tabraft-console [data-kind=done] .answer"), "::before").content === "none"`)
	wantReadable(t, last, "own Raft in tabs")
	tabs = loseAndRegainLeader(t, tabs)
	forwardCommand(t, tabs)
	for _, tb := range tabs {
		tb.close()
	}
}

func openTabForEachServer(t *testing.T, host *tab) []*tab {
	tabs := []*tab{host}
	for _, seat := range []string{"S1", "S2"} {
		from := tabs[len(tabs)-1]
		from.find(bannerStep).within(labBuildTimeout).wantText("Give each server a tab")
		tabs = append(tabs, from.openRoomTab("Open a tab for "+seat))
	}
	return tabs
}

// openRoomTab presses the banner's button, and returns the new tab once its server runs.
func (tb *tab) openRoomTab(label string) *tab {
	opened := tb.clickToOpen(tb.find(roomButton).named(label))
	opened.front()
	waitFor(tb.t, "the new tab's server", labBuildTimeout, func() error {
		_, err := opened.labRaft()
		return err
	})
	return opened
}

// loseAndRegainLeader closes the leader's tab, commits a command without it, and reopens it. It returns the open tabs.
func loseAndRegainLeader(t *testing.T, tabs []*tab) []*tab {
	tabs = closeLeader(t, tabs)
	survivor := tabs[0]
	if text := survivor.find(roomBanner).wantText("Send another command"); contains(text, "enough") {
		t.Errorf("before two servers have committed anything, the banner says: %s", text)
	}
	survivor.find(roomBanner).wantText("“hello” has survived")
	survivor.find(roomButton).named("Send another command").click()
	survivor.repeatUntil("world", `document.querySelector("section.trouble").textContent.includes("enough to commit")`)
	survivor.find(bannerStep).wantText("Reopen S")
	survivor.find(`cluster-ring [data-role="down"] [data-mark="missing"]`).wantVisible()
	wantReadable(t, survivor, "own Raft without its leader")

	reopened := survivor.openRoomTab("Reopen S")
	reopened.repeatUntilDrawn("world")
	tabs = append(tabs, reopened)
	for _, tb := range tabs {
		tb.front()
		tb.find(bannerStep).wantText("Go on in the lab")
	}
	return tabs
}

// closeLeader closes the tab that asks for it, and returns the others, of which the first is in front. On a busy
// machine that tab may just have lost its office. The banner then asks to reopen it, and to close the new leader.
func closeLeader(t *testing.T, tabs []*tab) []*tab {
	var leader *tab
	waitFor(t, "a tab that asks to be closed", labRunTimeout, func() error {
		for _, leader = range tabs {
			leader.front()
			if text, _ := leader.find(bannerStep).tryText(); contains(text, "Close this tab") {
				return nil
			}
		}
		return fmt.Errorf("there is none")
	})
	leader.close()
	tabs = except(tabs, leader)
	survivor := tabs[0]
	survivor.front()
	survivor.find("cluster-ring").wantText("away")
	var wasLeader bool
	survivor.eval(`room.state().seats.some(({ up, digest }) => !up && digest.raft.leader)`, &wasLeader)
	if wasLeader {
		return tabs
	}
	return closeLeader(t, append(tabs, survivor.openRoomTab("Reopen S")))
}

// forwardCommand types a command in the tab of a follower.
func forwardCommand(t *testing.T, tabs []*tab) {
	waitFor(t, "a follower's tab to forward a command", labRunTimeout, func() error {
		for _, tb := range tabs { // on a busy machine, the leader may have changed
			if own, err := tb.labRaft(); err == nil && !own.Leader {
				tb.startCommand("two")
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
	tb.find("lab-seat summary").named("S1").click()
	tb.eval(`{
		const top = () => Math.round(document.querySelector("lab-seat:last-child").getBoundingClientRect().top);
		window.tops = new Set([top()]);
		// This observer runs after the page's own, and so sees the layout that is painted.
		const observer = new ResizeObserver(() => tops.add(top()));
		for (const part of document.querySelectorAll("lab-seat, section.trouble")) observer.observe(part);
	}`, nil)
	tb.find("lab-seat [open]").button("Crash").click()
	tb.find("lab-seat [open]").button("Restart").click()
	tb.find("lab-seat [open] .facts").wantText("AppendEntries")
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
	tb.find("lab-seat summary").named("S2").click()
	tb.find("lab-seat [open]").wantCount(2)
	for _, seat := range []string{"S2", "S1"} {
		tb.find("lab-seat summary").named(seat).click()
	}
}

// repeatUntilDrawn waits until a lab room's ring shows a command as committed at all three servers.
func (tb *tab) repeatUntilDrawn(command string) {
	tb.t.Helper()
	tb.repeatUntil(command, fmt.Sprintf(`[...document.querySelectorAll("cluster-ring .server")].filter((server) =>
		[...server.querySelectorAll('[data-mark="committed"]')].some((c) => c.textContent.includes(%q))).length === 3`,
		command))
}

// repeatUntil waits until a command has made a JavaScript condition true. On a busy machine an election can reject or
// lose the command, and a student would then type it again.
func (tb *tab) repeatUntil(command, condition string) {
	tb.t.Helper()
	holdsSoon := fmt.Sprintf(`(async () => {
		const holds = () => %s;
		for (let i = 0; i < 50 && !holds(); i++) await new Promise((next) => setTimeout(next, 100));
		return holds();
	})()`, condition)
	waitFor(tb.t, "the effect of "+command, labRunTimeout, func() error {
		var holds bool
		if err := tb.tryEval(holdsSoon, &holds); err != nil || holds {
			return err
		}
		tb.startCommand(command)
		return fmt.Errorf("this is false: %s", condition)
	})
}

// raftInOneFile returns the textbook's Raft as the skeleton's one file.
func raftInOneFile(t *testing.T) string {
	files := goFiles(t, textbook)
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
