package e2e

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// lab_runs.go: runs the lab's tests in its page, and reads their results.

// waitBuilt waits until the page has built a new program, and returns that program's address.
func (p *pageAPI) waitBuilt(before string) string {
	p.t.Helper()
	now := ""
	waitFor(p.t, "a new build", labBuildTimeout, func() error {
		err := p.tryEval(`document.documentElement.dataset.program ?? ""`, &now)
		if err == nil && (now == "" || now == before) {
			err = errors.New("there is no new program yet")
		}
		return err
	})
	return now
}

// showTests makes the list of tests visible. The debugger covers it, and a gap that is not yet checked folds it.
func (p *pageAPI) showTests() {
	p.t.Helper()
	p.find("lab-tests .start, [data-debug] lab-test").wantVisible()
	for _, name := range []string{"← All tests", "Show the tests"} {
		if button := p.find("lab-tests").button(name); button.count() > 0 {
			button.click()
		}
	}
}

// selectTest opens the panel of a test, such as ReElection2A, from the list of its part.
func (p *pageAPI) selectTest(test string) {
	p.t.Helper()
	p.showTests()
	var label string
	p.eval(fmt.Sprintf(`document.getElementById("test-%s").ariaLabel`, test), &label)
	name, part, _ := strings.Cut(label, " ")
	row := p.find(".test-names").button(name + ":")
	if row.count() == 0 {
		p.find(".parts .segments").button("Part " + part).click()
	}
	row.click()
}

// inManySeeds unfolds the section "Many seeds", lets use work in it, and folds it again.
func (p *pageAPI) inManySeeds(use func(section locator)) {
	p.t.Helper()
	p.showTests()
	section := p.find("lab-tests .many")
	section.button("Many seeds").click()
	use(section)
	section.button("Many seeds").click()
}

// setSeed fixes the seed of the following runs.
func (p *pageAPI) setSeed(seed int) {
	p.t.Helper()
	p.inManySeeds(func(section locator) { section.field("First seed").fill(strconv.Itoa(seed)) })
}

// repeatTests starts many runs with a button such as "Repeat all parts".
func (p *pageAPI) repeatTests(button string, times int) {
	p.t.Helper()
	p.inManySeeds(func(section locator) {
		section.field("Runs of each test").fill(strconv.Itoa(times))
		section.button(button).click()
	})
}

// runLabTest runs one test and waits for its end.
func (p *pageAPI) runLabTest(test string) labRow {
	p.t.Helper()
	p.selectTest(test)
	p.find("#test-" + test).button("Run").click()
	return p.waitLabTest(test)
}

func (p *pageAPI) waitLabTest(test string) labRow {
	p.t.Helper()
	var r labRow
	waitFor(p.t, test+" to end", labBuildTimeout, func() (err error) {
		if r, err = p.labRow(test); err == nil && r.State != "passed" && r.State != "failed" {
			err = fmt.Errorf("it is %s", r.State)
		}
		return err
	})
	return r
}

// A labRow is the row of one test in the lab's page.
type labRow struct {
	State, Rate, Line, Report, Again, Digest string
}

func (p *pageAPI) labRow(test string) (labRow, error) {
	var r labRow
	err := p.tryEval(fmt.Sprintf(`(() => {
		const row = document.getElementById("test-%s");
		const text = (selector) => row.querySelector(selector)?.textContent ?? "";
		// While a run waits for the compiler, the row still has the previous result.
		const State = document.querySelector(".summary").textContent.startsWith("Compiling") ? "waiting" : row.dataset.state;
		return {Digest: row.dataset.digest ?? "", State, Rate: text(".rate"), Line: text(".line"),
			Report: text(".report pre"),
			Again: [...row.querySelectorAll("button")].find((b) => b.textContent.startsWith("Run again"))?.textContent ?? ""};
	})()`, test), &r)
	return r, err
}

// printedOutput unfolds what a test's run has printed, waits until the line above it has some words, and returns it.
func (tb *tab) printedOutput(test, words string) (output string) {
	tb.t.Helper()
	section := tb.find("#test-" + test + " .output")
	section.wantVisible()
	if section.find(".note").count() == 0 {
		section.button("Printed output").click()
	}
	section.find(".note").having(words).within(labRunTimeout).wantVisible()
	// The page does not lay out the lines that are out of view, so innerText would lack them.
	tb.eval(fmt.Sprintf(`document.querySelector("#test-%s .output pre").textContent`, test), &output)
	return output
}

// runPart runs a part of the lab, and waits until it has passed.
func (p *pageAPI) runPart(part string) {
	p.t.Helper()
	p.showTests()
	if tabs := p.find(".parts .segments"); tabs.count() > 0 { // a service with one part has none
		tabs.button("Part " + part).click()
	}
	p.find("section.controls").button("Run part " + part).click()
	waitTrue(p.t, p.tab, "part "+part+" to pass", labBuildTimeout, fmt.Sprintf(`
		document.querySelector(".summary").ariaBusy === "false" &&
		document.querySelector('.parts [title="Part %s"] small').dataset.state === "passed"`, part))
}

const raceNote = "lab-tests .races"

// maxDelay is the longest time, in ms, for which running tests may delay an event of the page on a busy machine. The
// usual delay on an idle machine is 100 ms. A Raft that blocked the page would cause a delay of 10 s.
const maxDelay = 5000

// pageDelay watches the page's event loop for the duration d, and returns its longest stall in ms.
func pageDelay(tb *tab, d time.Duration) float64 {
	var slowest float64
	tb.eval(fmt.Sprintf(`new Promise((done) => {
		const channel = new MessageChannel(), end = performance.now() + %d;
		let last = performance.now(), slowest = 0;
		channel.port1.onmessage = () => {
			const now = performance.now();
			slowest = Math.max(slowest, now - last);
			last = now;
			if (now > end) done(slowest);
			else setTimeout(() => channel.port2.postMessage(0), 5);
		};
		channel.port2.postMessage(0);
	})`, d.Milliseconds()), &slowest)
	return slowest
}
