package e2e

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// The lab page compiles each change of a student's Raft and runs the tests. The Raft is correct at first, then has
// several bugs, and then does not compile.
func TestLabPage(t *testing.T) {
	tier.Browser(t)
	s := newStudent(t)
	url, _ := startLab(t, s.folder)
	b := startBrowser(t, browserOptions{})
	tb := b.open(url + "lab/")
	at := tb.waitBuilt("")
	link := tb.copyLink()
	s.write("later.go", "package textbook // saved after the link\n")
	at = tb.waitBuilt(at)

	t.Run("the whole suite", func(t *testing.T) {
		wholeSuite(t, tb)
		s.compareDigests(tb, "ManyElections2A", "Backup2B", "Figure82C", "SnapshotInstallUnCrash2D")
	})
	t.Run("a link with a seed and with older code", func(t *testing.T) {
		first := tb.runLabTest("Figure82C")
		seed := strings.TrimPrefix(first.Again[strings.Index(first.Again, "with seed"):], "with seed ")
		other := b.open(link + "&test=Figure82C&seed=" + seed)
		other.find(".from-link:not([hidden])").wantText("The link has other code than myraft")
		waitTrue(t, other, "the folder's files, without an editor or an offer to restore", loadTimeout,
			`lab.save().includes("saved after the link") && document.querySelector("code-editor").readOnly &&
				!document.body.innerText.includes("Restore it")`)
		other.waitBuilt("")
		if again := other.waitLabTest("Figure82C"); again.Line != first.Line || again.Digest != first.Digest || first.Digest == "" {
			t.Errorf("seed %s gave\n%s\nand, by its link in another tab,\n%s", seed, first.Line, again.Line)
		}
		other.close()
	})
	t.Run("many seeds", func(t *testing.T) {
		tb.selectTest("BasicAgree2B")
		tb.repeatTests("Repeat BasicAgree", 6)
		tb.find("#test-BasicAgree2B .rate").named("6 of 6 passed").within(labRunTimeout).wantVisible()
	})

	t.Run("thousands of runs, stopped", func(t *testing.T) {
		tb.repeatTests("Repeat all parts", 200)
		if slowest := pageDelay(tb, time.Second); slowest > maxDelay {
			t.Errorf("the page did not come to its events for %.0f ms", slowest)
		}
		tb.find("section.controls").button("Stop").click()
		waitTrue(t, tb, "the runs to stop", spreadTimeout,
			`!document.querySelector('[data-state="running"], [data-state="waiting"]')`)
	})

	t.Run("two results", func(t *testing.T) {
		s.patch("election.go", "rf.votedFor = rf.me\n\trf.persist()", "rf.votedFor = rf.me")
		at = tb.waitBuilt(at)
		tb.eval(`void lab.run("Persist12C", 1)`, nil)
		const panel = "#test-Persist12C"
		tb.waitLabTest("Persist12C")
		tb.find(panel + " .state").wantText("passed, with a finding")
		waitTrue(t, tb, "only the new code's result to count", spreadTimeout,
			`document.querySelector(".summary").textContent.startsWith("1 of 1 test passed")`)
		tb.find(panel + " .course").wantText("Lab check")
		wantReadable(t, tb, "lab, two results")
		tb.find(panel).button("← All tests").click()
		tb.find(panel + " .course").wantText("Passes")
	})
	t.Run("the debugger", func(t *testing.T) {
		s.patch("election.go", " || rf.currentTerm != args.Term || !reply.VoteGranted", " || !reply.VoteGranted")
		at = tb.waitBuilt(at)
		tb.eval(`location.hash = "test=Figure8Unreliable2C&seed=3"`, nil)
		debugFailure(t, tb)
	})
	t.Run("the recording", func(t *testing.T) {
		s.write("say.go", "package textbook\n\nimport \"fmt\"\n\nfunc say(v int) { fmt.Println(\"forgets\", v) }\n")
		const follows = "\trf.role = Follower\n"
		s.patch("follower.go", follows, follows+"\tsay(rf.votedFor)\n\trf.votedFor = nobody\n")
		at = tb.waitBuilt(at)
		followClearedVote(t, tb)
		s.patch("raft.go", "if rf.role != Leader || rf.killed() {", "if _, leads := rf.GetState(); !leads {")
		at = tb.waitBuilt(at)
		seeDeadlock(t, tb)
	})

	for _, c := range []struct{ name, file, old, replacement, test, words string }{
		{"state not saved", "persist.go", "rf.persister.Save(buf.Bytes(), rf.snapshot)", "_ = rf.snapshot", "Persist12C", "persist"},
		{"too many heartbeats", "leader.go", "time.Sleep(heartbeatInterval)", "time.Sleep(heartbeatInterval / 50)", "Count2B", "RPCs"},
		{"panic in a goroutine", "apply.go", "rf.log[rf.lastApplied-rf.snapshotIndex].Command", "rf.log[rf.lastApplied].Command", "SnapshotBasic2D", "index out of range"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.patch(c.file, c.old, c.replacement)
			at = tb.waitBuilt(at)
			r := tb.runLabTest(c.test)
			t.Logf("%s\n%s", r.Line, r.Report)
			if r.State != "failed" || !contains(r.Report, c.words) || !contains(r.Report, "Run again with seed") {
				t.Errorf("it %s, and the report lacks %q or how to repeat it", r.State, c.words)
			}
			if c.words == "index out of range" && (!contains(r.Line, "server ") || !contains(r.Line, "apply.go")) {
				t.Errorf("the line does not tell server and place: %s", r.Line)
			}
		})
	}

	t.Run("does not compile", func(t *testing.T) {
		s.patch("election.go", "rf.role = Candidate\n", "rf.rule = Candidate\n")
		text := tb.find(".problems").within(labBuildTimeout).wantText("election.go:")
		// The language service's suggestion replaces the first explanation when it arrives.
		explained := contains(text, "*Raft has nothing called rule") || contains(text, "Did you mean rf.role?")
		if !contains(text, "rf.rule undefined") || !explained {
			t.Errorf("the page says\n%s", text)
		}
	})
	t.Run("prints and loops forever", func(t *testing.T) {
		// The printed lines are long, because the page may miss the output of the last 100 ms before the infinite loop.
		s.write("say.go", "package textbook\n\nimport \"fmt\"\n\nfunc say(i int) { fmt.Printf(\"line %0200d\\n\", i) }\n")
		const head = "func (rf *Raft) ticker() {\n\tfor !rf.killed() {\n"
		const prints = "\t\tfor i := range 20_000 {\n\t\t\tsay(i)\n\t\t}\n"
		const loops = "\t\tfor rf.me >= 0 {\n\t\t\tfor range rf.peers {\n\t\t\t}\n\t\t}\n"
		s.patch("election.go", head, head+prints+loops)
		before, _, _ := strings.Cut(goFiles(t, textbook)["election.go"], head)
		line := strconv.Itoa(strings.Count(before+head+prints, "\n") + 1) // that of the outer loop
		at = tb.waitBuilt(at)
		tb.showTests()
		tb.find("section.controls").button("Run all parts").click()
		slowest := pageDelay(tb, 3*time.Second)
		r := tb.waitLabTest("InitialElection2A")
		if r.State != "failed" || !contains(r.Line, " s without waiting") ||
			!contains(r.Line, "ticker (election.go:"+line+")") {
			t.Errorf("it %s: %s\n%s", r.State, r.Line, r.Report)
		}
		var isBrief bool
		tb.eval(`(({ text, dropped }) => dropped > 0 && text.includes("line ") && text.length < 300_000)(
			lab.failures().find(({ test }) => test === "InitialElection2A").output)`, &isBrief)
		if !isBrief {
			t.Error("a run that nobody has opened does not have just the end of its output")
		}
		if slowest > maxDelay {
			t.Errorf("the page did not come to its events for %.0f ms", slowest)
		}
		tb.showTests()
		tb.find("section.controls").wantText("2 runs in a row ended in a busy loop")
		tb.selectTest("InitialElection2A")
		tb.find("#test-InitialElection2A > .actions").wantText("Go to ticker, line " + line)
	})
	t.Run("allocates without bound", func(t *testing.T) {
		s.patch("election.go", "rf.role = Candidate\n", "rf.role = Candidate\n\tvar hoard [][]byte\n\tfor rf.me >= 0 {\n\t\thoard = append(hoard, make([]byte, 16<<20))\n\t}\n\t_ = hoard\n")
		at = tb.waitBuilt(at)
		r := tb.runLabTest("InitialElection2A")
		t.Logf("%s\n%s", r.Line, r.Report)
		if r.State != "failed" || !contains(r.Line, "out of memory") {
			// The source line is not checked, because the last allocation may not be the cause.
			t.Errorf("it %s: %s", r.State, r.Line)
		}
	})
	for _, m := range tb.messages() {
		if m.IsException() || m.Type == "error" {
			t.Errorf("console, %s: %s", m.Type, m.Text)
		}
	}
}

// debugFailure uses the debugger with the keyboard, in a tab that has followed a link to a failing run.
func debugFailure(t *testing.T, tb *tab) {
	defer tb.view(windowWidth, windowHeight, "light")
	const (
		panel = "#test-Figure8Unreliable2C"
		fault = panel + " .text[data-tag=fault]"
		// inView is true if the headline and the fault are visible and not covered.
		inView = `["` + panel + ` h3", "` + fault + `"].every((selector) => {
			const element = document.querySelector(selector), { left, top, bottom } = element.getBoundingClientRect();
			return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(left + 2, y)));
		})`
	)
	toggleAllSteps := func() {
		t.Helper()
		tb.find(panel).button("More").click()
		tb.find(panel).field("All steps").click()
		tb.press(kb.Escape) // closes the menu
	}
	tb.view(1366, 768, "light")
	tb.find(fault).within(labBuildTimeout).wantText("becomes leader")
	tb.eval(`document.querySelector(".notice-line").hidden = true`, nil) // only a served folder has this notice
	wantCalmDebugger(t, tb)
	waitTrue(t, tb, "the fault to be in view", spreadTimeout, inView)
	tb.find(panel + " .log-runs").button("S0").click() // the name of a log leads to its last change
	waitCurrentLine(t, tb, "rf.log")
	toggleAllSteps()
	tb.eval(`document.querySelector("`+panel+` .trace").scrollTop = 0`, nil)
	waitTrue(t, tb, "the fault to be out of view", spreadTimeout, "!"+inView)
	tb.press("f")
	waitTrue(t, tb, "the way back to the fault", spreadTimeout, inView)
	tb.find(panel + " .message").wantText("The decisive message")
	toggleAllSteps()
	tb.press("w")
	waitTrue(t, tb, "the answer to What if", labRunTimeout,
		`/^(Still fails|Now passes) /.test(document.querySelector("`+panel+` h3").textContent)`)
	tb.find(panel + " .trace .head").wantText("With the message delayed")
	wantReadable(t, tb, "lab, what if") // also finds texts that overlap or lack contrast
	tb.press(kb.Escape)
	wantReadable(t, tb, "lab, debugger")
	tb.view(390, 664, "light")
	tb.eval(`scrollTo(0, 0)`, nil)
	tb.press("f")
	waitInSight(t, tb, panel+" h3, code-editor .code")
	tb.press(kb.Escape)
	tb.find(".summary").wantText("of 1 test passed")
}

// wholeSuite runs all tests once.
func wholeSuite(t *testing.T, tb *tab) {
	tb.setSeed(7) // a fixed seed makes this test deterministic
	tb.find("section.controls").button("All 28").click()
	begun := time.Now()
	slowest := pageDelay(tb, 3*time.Second)
	text := tb.find("section.controls").within(4 * time.Minute).wantText("of 28 tests passed.")
	took := time.Since(begun)
	var lines string
	tb.eval(`[...document.querySelectorAll("lab-test")].map((r) => r.id.slice(5) + " " + r.dataset.state + " " +
		r.querySelector(".time").textContent + "  " + r.querySelector(".line").textContent).join("\n")`, &lines)
	t.Logf("28 tests in %v; the page came to its events within %.0f ms\n%s", took.Round(100*time.Millisecond), slowest, lines)
	if !contains(text, "28 of 28 tests passed") {
		t.Errorf("the page says %s", text)
	}
	if slowest > maxDelay {
		t.Errorf("the page did not come to its events for %.0f ms", slowest)
	}
}
