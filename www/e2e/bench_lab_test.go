package e2e

import (
	"fmt"
	"os/exec"
	"slices"
	"testing"
	"time"
)

// benchChanges is the number of edits in each of benchLab's two series. During the first series the browser is still
// optimizing Go's compiler.
const benchChanges = 4

// labRest is long enough for the page's idle compiler to exit, and for the browser to release its memory.
const labRest = 25 * time.Second

// memory returns the total proportional set size of the browser's pages in MB, on Linux.
func (b *browser) memory() float64 {
	sum := 0.0
	for _, renderer := range b.renderers() {
		sum += processMemory(renderer)
	}
	return sum
}

// benchLab measures how long a student waits for test results with the textbook Raft: on the first visit, after an
// edit, and for all tests, both in the page and natively.
func benchLab(t *testing.T, table *table) {
	const first = "InitialElection2A"
	s := newStudent(t)
	natively := func(flags ...string) (seconds, processor float64) {
		begun, run := time.Now(), exec.Command(program(t), append([]string{"lab", "run", s.folder}, flags...)...)
		if said, err := run.CombinedOutput(); err != nil {
			t.Fatalf("tabraft lab run: %v\n%s", err, said)
		}
		return time.Since(begun).Seconds(), (run.ProcessState.UserTime() + run.ProcessState.SystemTime()).Seconds()
	}
	natively("-run", first) // so that Go's cache has the lab's packages
	native, processor := natively()
	table.add("all 28 tests natively, with the build", fmt.Sprintf("%.1f s", native), "2 s", fmt.Sprintf("%.1f s of processor time", processor))
	visitor := startBrowser(t, browserOptions{})
	begun := time.Now()
	tb := visitor.open(startServer(t).url + "lab/")
	tb.waitBuilt("")
	tb.runLabTest(first) // the starter Raft has gaps, so it fails
	table.add("first visit of /lab/ with the given Raft, to the first test's result", fmt.Sprintf("%.1f s", time.Since(begun).Seconds()), "6 s", "")
	benchCompletion(tb, table)
	visitor.close()
	url, _ := startLab(t, s.folder)
	b := startBrowser(t, browserOptions{})
	// result waits for a new program, and runs the first test.
	at := ""
	result := func(tb *tab, begun time.Time) (built, all float64) {
		at = tb.waitBuilt(at)
		built = time.Since(begun).Seconds()
		if r := tb.runLabTest(first); r.State != "passed" {
			t.Fatalf("%s %s: %s", first, r.State, r.Line)
		}
		return built, time.Since(begun).Seconds()
	}
	visit := func(b *browser, what, goal string) {
		at = ""
		begun := time.Now()
		tb = b.open(url + "lab/")
		built, all := result(tb, begun)
		table.add(what+" of /lab/ with a Raft of one's own, to the first test's result", fmt.Sprintf("%.1f s", all), goal, fmt.Sprintf("%.1f s until the Raft is compiled", built))
	}
	// During its first run, Go's compiler competes for the CPU with the browser that is optimizing it.
	plain := startBrowser(t, browserOptions{flags: map[string]any{"js-flags": "--liftoff-only"}})
	visit(plain, "first visit, in a browser that optimises no programs,", "")
	plain.close()
	visit(b, "first visit", "6 s")
	var builds, results []float64
	for i := range 2 * benchChanges {
		begun := time.Now()
		s.patch("election.go", "rf.role = Candidate\n", fmt.Sprintf("rf.role = Candidate\n\t_ = %d\n", i))
		built, all := result(tb, begun)
		builds, results = append(builds, built), append(results, all)
	}
	for i, which := range []string{"first", "next"} {
		from, to := i*benchChanges, (i+1)*benchChanges
		table.add(fmt.Sprintf("a change to the first test's result, median of the %s %d", which, benchChanges),
			fmt.Sprintf("%.1f s", median(results[from:to])), "1.5 s", fmt.Sprintf("%.1f s until the Raft is compiled", median(builds[from:to])))
	}
	building := b.memory()
	time.Sleep(labRest)
	table.add("memory of /lab/ after a change, and after a rest", fmt.Sprintf("%.0f and %.0f MB", building, b.memory()), "400 MB at rest", "")
	begun = time.Now()
	tb.labPress("section.controls", "All 28")
	waitText(t, tb, "section.controls", "28 of 28 tests passed", labRunTimeout)
	table.add("all 28 tests in a tab", fmt.Sprintf("%.1f s", time.Since(begun).Seconds()), "10 s", fmt.Sprintf("%.1f s natively", native))
	visit(b, "a later visit", "")
}

// benchCompletion measures the time from typing a dot to the list of completions.
func benchCompletion(tb *tab, table *table) {
	waitText(tb.t, tb, ".build", "No compile errors", labBuildTimeout)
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
		time.Sleep(time.Second) // the compiler checks the file
	}
	table.add("a dot to the list of completions, median of 20", fmt.Sprintf("%.0f ms", median(times)), "100 ms",
		fmt.Sprintf("at most %.0f ms", slices.Max(times)))
}
