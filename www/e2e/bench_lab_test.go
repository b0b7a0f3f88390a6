package e2e

import (
	"fmt"
	"os/exec"
	"testing"
	"time"
)

// benchChanges is the number of edits to a student's Raft in each of benchLab's two series. During the first series the
// browser is still optimizing Go's compiler.
const benchChanges = 4

// benchLab measures how long a student waits for the results of tests: at the first visit of the lab's page, after a
// change, and for all tests, in the page and natively. It uses the reference Raft (package textbook).
func benchLab(t *testing.T) {
	const first = "InitialElection2A"
	s := newStudent(t)
	natively := func(flags ...string) float64 {
		begun, run := time.Now(), exec.Command(program(t), append([]string{"lab", "run", s.folder}, flags...)...)
		if said, err := run.CombinedOutput(); err != nil {
			t.Fatalf("tabraft lab run: %v\n%s", err, said)
		}
		return time.Since(begun).Seconds()
	}
	natively("-run", first) // so that Go's cache has the lab's packages
	printFigure("all 28 tests with `tabraft lab run`", natively(), "s")
	visitor := startBrowser(t, browserOptions{})
	begun := time.Now()
	tb := visitor.open(startServer(t).url + "lab/")
	tb.waitBuilt("")
	tb.runLabTest(first) // fails, because the starter Raft has unfilled gaps
	printFigure("first visit to the first result, with the given Raft", time.Since(begun).Seconds(), "s")
	benchCompletion(tb)
	visitor.close()

	url, _ := startLab(t, s.folder)
	b, built := startBrowser(t, browserOptions{}), ""
	// result waits for a new program, and runs the first test.
	result := func(begun time.Time) float64 {
		built = tb.waitBuilt(built)
		if r := tb.runLabTest(first); r.State != "passed" {
			t.Fatalf("%s %s: %s", first, r.State, r.Line)
		}
		return time.Since(begun).Seconds()
	}
	begun = time.Now()
	tb = b.open(url + "lab/")
	printFigure("first visit to the first result, with one's own Raft", result(begun), "s")
	var results []float64
	for i := range 2 * benchChanges {
		begun := time.Now()
		s.patch("election.go", "rf.role = Candidate\n", fmt.Sprintf("rf.role = Candidate\n\t_ = %d\n", i))
		results = append(results, result(begun))
	}
	printFigure("an edit to the first result, during the first edits", median(results[:benchChanges]), "s")
	printFigure("an edit to the first result, later", median(results[benchChanges:]), "s")
	begun = time.Now()
	tb.find("section.controls").button("All 28").click()
	tb.find("section.controls").within(labBuildTimeout).wantText("28 of 28 tests passed")
	printFigure("all 28 tests in the browser", time.Since(begun).Seconds(), "s")
	if checksRaces(tb) { // an earlier commit does not
		s.patch("", "", "")
		tb.waitBuilt(built)
		tb.runPart("B")
		begun = time.Now()
		tb.find(raceNote).within(labBuildTimeout).wantText("No data race was seen")
		printFigure("the check of part B for data races", time.Since(begun).Seconds(), "s")
	}
}

// measureGap measures the time from an edit of the first gap to the result of its cases. Each answer panics with its
// own message, so that its result can be told from the previous one.
func measureGap(t *testing.T, record func(figure, float64)) {
	tb := startBrowser(t, browserOptions{}).openLab(startServer(t).url)
	var times []float64
	for i := range benchChanges {
		begun, message := time.Now(), fmt.Sprint("edit ", i)
		tb.replaceInFiles(`/grant := .*/`, fmt.Sprintf("grant := func() bool { panic(%q) }()", message))
		tb.find(".controls").button("Check gap 1").click()
		tb.find(".rows").within(labBuildTimeout).wantText(message)
		times = append(times, time.Since(begun).Seconds())
	}
	record(figure{name: "an edit to a gap's result", unit: "s"}, median(times[1:])) // the first loads the compiler
}

func checksRaces(tb *tab) (does bool) {
	tb.eval(fmt.Sprintf("document.querySelector(%q) !== null", raceNote), &does)
	return does
}

// benchCompletion measures the time from typing a dot to the list of completions.
func benchCompletion(tb *tab) {
	tb.find(".build").within(labBuildTimeout).wantText("No compile errors")
	tb.edit("func (rf *Raft) edited() {\n\t‸\n}")
	tb.shortcut(ctrl, " ", "Space", 32)
	tb.waitInEditor(completionList, "rf")
	var times []float64
	for range 20 {
		tb.press("rf")
		time.Sleep(100 * time.Millisecond)
		tb.eval(`window.listed = new Promise((resolve) => addEventListener("keydown", ({ timeStamp }) => {
			const observer = new MutationObserver(() => {
				if (!`+editorRoot+`.querySelector("`+completionList+`")?.textContent.startsWith("applyCh")) return;
				observer.disconnect();
				resolve(performance.now() - timeStamp);
			});
			observer.observe(`+editorRoot+`, { subtree: true, childList: true, attributes: true });
		}, { once: true, capture: true })); 0`, nil)
		tb.press(".")
		var took float64
		tb.eval("listed", &took)
		times = append(times, took)
		tb.press("me++; ")
		time.Sleep(time.Second) // lets the compiler check the file
	}
	printFigure("a dot to the list of completions, median of 20", median(times), "ms")
}
