package e2e

import (
	"fmt"
	"strconv"
	"testing"

	"tabraft/raft/testkit/tier"
)

// On a small laptop, each gap opens at its first case and its hint, in a pane that has one scrollbar. Its picture shows
// the servers and the commands that the caption names.
func TestEveryGapOnASmallLaptop(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	tb.view(1366, 657, "light")
	firstGaps := map[int]string{10: "Database", 16: "Shards"}
	for gap := 1; gap <= 20; gap++ {
		if part, ok := firstGaps[gap]; ok {
			tb.openPart(part)
		}
		tb.find(".gaps").button(strconv.Itoa(gap)).click()
		tb.find(".rows h2").wantText(fmt.Sprintf("Gap %d must", gap))
		wantWhole(t, tb, ".rows > button, .rows tbody tr:nth-child(-n+6)")
		waitTrue(t, tb, fmt.Sprintf("the picture of gap %d to match its caption", gap), stageTimeout, `(() => {
			const frame = document.querySelector(".expected iframe");
			if (!frame) return !!document.querySelector(".expected .introduction");
			const picture = frame.contentDocument.querySelector("stage-scene > :first-child")?.textContent ?? "";
			const subjects = frame.previousSibling.textContent.match(/S\d|\w=\d|client|snapshot/gi);
			const missing = subjects?.filter((word) => !picture.includes(word)) ?? [];
			return missing.length === 0 || missing;
		})()`)
		waitTrue(t, tb, "no scrollbar within the pane", spreadTimeout, `(() => {
			const scrolls = (e) => /auto|scroll/.test(getComputedStyle(e).overflowY) && e.scrollHeight > e.clientHeight;
			const inner = [...document.querySelectorAll(".tests *")].filter(scrolls);
			return inner.length === 0 || inner.map((e) => e.className);
		})()`)
		tb.eval(`document.querySelector(".expected").scrollIntoView()`, nil) // the next gap must scroll back
	}
}

// A student checks the first gap before any edit, crashes in it, breaks given code, deletes all comments, and continues
// in another browser.
func TestGapsOfAStudentWhoLeavesThePath(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site := staticFiles(t)
	tb := startBrowser(t, browserOptions{}).openLab(site)
	tb.find(".controls").button("Check gap 1").click()
	tb.find(".rows h2").wantText("Gap 1: 2 of 7 cases fail.")
	tb.eval(`lab.write("crash.go", 'package raft\n\nimport "log"\n\n' +
		'func exit() bool { log.Fatal("no vote"); return false }\n\nfunc again() bool { return !again() }\n')`, nil)
	reasons := map[string]string{"exit()": "exits after printing “no vote”", "again()": "keeps calling itself"}
	for call, why := range reasons {
		tb.replaceInFiles(`/grant := .*/`, "grant := "+call)
		tb.find(".controls").button("Check gap 1").click()
		tb.find(".rows[data-state=wrong] .why").within(labBuildTimeout).wantText(why)
	}
	tb.replaceInFiles(`/grant := .*/`,
		"grant := args.Term == rf.currentTerm && (rf.votedFor == nobody || rf.votedFor == args.CandidateId)")
	tb.replaceInFiles(`"rf.currentTerm = term\n"`, "rf.currentTerm, rf.votedFor, rf.role = term, nobody, Follower\n")
	loseTicks(t, tb)

	tb.replaceInFiles(`", rf.role = term, nobody, Follower"`, " = term, nobody")
	tb.replaceInFiles(`/\t\/\/ GAP .*\n(\t\/\/.*\n)*/g`, "")
	var saved string
	tb.eval(`lab.save()`, &saved)
	link := tb.copyLink()
	tb.close()

	other := startBrowser(t, browserOptions{}).openLab(site)
	wantOpenedWorkChecked(t, other, func() { other.dropFile("myraft.txtar", []byte(saved)) })
	other.fileMenu("the course's empty skeleton") // the page forgets which gaps the work had
	other.waitFiles("raft.go util.go persister.go")
	wantOpenedWorkChecked(t, other, func() { other.leaveBy(fmt.Sprintf(`location.assign(%q)`, link)) })
}

// loseTicks begins with the answers to gaps 1 and 2. It breaks the given code of one and deletes the file of the other,
// and then restores the files.
func loseTicks(t *testing.T, tb *tab) {
	tb.find(".gaps").button("2").click()
	tb.find(".controls").button("Check gap 2").click()
	tb.find(".chapters").within(labBuildTimeout).wantText("Raft 2/9")
	tb.eval(`void (window.solved = lab.files())`, nil)
	tb.replaceInFiles(`"if term <= rf.currentTerm"`, "if term < rf.currentTerm")
	tb.find(".controls .run").click()
	tb.find(".rows[data-state=wrong] h2").within(labBuildTimeout).wantText("Gap 2")
	tb.waitGaps("✓ When to vote, 2 A new term")

	tb.find(".gaps").button("3").click()
	tb.fileMenu("Delete election.go")
	tb.find(".path").wantText("lack the functions of gaps 1, 3")
	tb.find(".chapters").wantText("Raft 0/9")
	wantReadable(t, tb, "lab, missing gaps")
	tb.eval(`for (const { name, text } of solved) lab.write(name, text)`, nil)
}

// wantOpenedWorkChecked opens work with a right answer to gap 1 and a wrong one to gap 2.
func wantOpenedWorkChecked(t *testing.T, tb *tab, open func()) {
	tb.eval(`window.saidChecking = false, void new MutationObserver(() => (window.saidChecking ||=
		document.querySelector(".chapters").textContent.includes("Raft checking"))
	).observe(document.querySelector(".chapters"), { subtree: true, childList: true })`, nil)
	open()
	waitTrue(t, tb, "the word that the answers are being checked", loadTimeout, `window.saidChecking === true`)
	tb.find(".rows[data-state=wrong] h2").within(labBuildTimeout).wantText("Gap 2: 2 of 5 cases fail.")
	tb.waitGaps("✓ When to vote, 2 A new term, 3 Count the votes")
	wantReadable(t, tb, "lab, opened work")
}
