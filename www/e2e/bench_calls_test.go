package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

// countCalls is JavaScript for a server's Worker. It counts the calls of the program's imports and exports by name.
const countCalls = `{
	self.calls = {imports: {}, exports: {}};
	const counted = (kind, all) => Object.fromEntries(Object.entries(all).map(([name, f]) =>
		[name, typeof f !== "function" ? f : (...args) => {
			calls[kind][name] = (calls[kind][name] ?? 0) + 1;
			return f(...args);
		}]));
	const {instantiate} = WebAssembly;
	WebAssembly.instantiate = async (program, imports) => {
		for (const name in imports) imports[name] = counted("imports", imports[name]);
		const instance = await instantiate(program, imports);
		return Object.defineProperty(instance, "exports", {value: counted("exports", instance.exports)});
	};
}`

// stopTime is JavaScript that stops a Worker's clocks and timers.
const stopTime = `{
	const mono = performance.now(), wall = Date.now();
	performance.now = () => mono;
	Date.now = () => wall;
	self.setTimeout = () => 0;
	true;
}`

// callCounts holds the calls per commit, by the name of the function.
type callCounts map[string]float64

func (c callCounts) total() (sum float64) {
	for _, n := range c {
		sum += n
	}
	return sum
}

// callsPerCommit makes commits one after the other, in a tab whose Worker runs countCalls.
func (tb *tab) callsPerCommit(commits int) (toJS, toGo callCounts) {
	worker := tb.server()
	worker.eval(`calls = {imports: {}, exports: {}}`, nil)
	tb.load(smallPut, 1, commits, 0)
	worker.eval("calls.imports", &toJS)
	worker.eval("calls.exports", &toGo)
	for _, counts := range []callCounts{toJS, toGo} {
		for name := range counts {
			counts[name] /= float64(commits)
		}
	}
	return toJS, toGo
}

// measureCalls counts the leader's calls between Go and JavaScript.
func measureCalls(t *testing.T, record func(figure, float64)) {
	leader, _ := startBarePages(t, openOptions{server: countCalls})
	leader.load(smallPut, 1, 100, 0)
	toJS, toGo := leader.callsPerCommit(2 * benchCommands)
	record(figure{name: "calls from Go to JavaScript", unit: "per commit"}, toJS.total())
	record(figure{name: "of these, by Go's runtime to read a clock", unit: "per commit"},
		toJS["runtime.nanotime1"]+toJS["runtime.walltime"])
	record(figure{name: "calls from JavaScript to Go", unit: "per commit"}, toGo.total())
}

// Time stands still during this test, so a slow machine adds no heartbeats or state updates to the counts.
func TestCommitMakesFewCallsToJavaScript(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	leader, followers := startBarePages(t, openOptions{server: countCalls})
	leader.must("put", "color", "green") // opens a session
	tabs := append(followers, leader)
	for _, tb := range tabs {
		tb.server().eval(stopTime, nil)
	}
	waitFor(t, "a leader", leadTimeout, func() (err error) {
		leader, err = leaderAmong(tabs)
		return err
	})
	toJS, toGo := leader.callsPerCommit(50)
	t.Logf("per commit, %.1f calls to JavaScript: %v\n%.1f calls to Go: %v", toJS.total(), toJS, toGo.total(), toGo)
	if toJS["flush"] < 1 {
		t.Error("not every commit was flushed through the bridge")
	}
	// Go's scheduler reads the clock about three times for each switch between goroutines.
	const maxToJS, maxBesidesScheduler, maxToGo = 82, 35, 13
	if toJS.total() > maxToJS || toJS.total()-toJS["runtime.nanotime1"] > maxBesidesScheduler ||
		toGo.total() > maxToGo {
		t.Errorf("want at most %d calls to JavaScript, %d without runtime.nanotime1, and %d calls to Go",
			maxToJS, maxBesidesScheduler, maxToGo)
	}
}
