package e2e

import (
	"fmt"
	"testing"
	"time"
)

// The baselines of measureCommits, which measureWithoutRaft records.
const (
	plainWrite      = "replicated write without Raft"
	plainThroughput = "throughput without Raft"
	plainLarge      = "64 KB values without Raft"
)

const (
	benchCommands = 300 // the number of commands in a latency measurement
	benchInFlight = 1024
	benchDuration = 2 * time.Second // the duration of a warm-up, and of a throughput measurement
)

// measureWithoutRaft measures replicated writes in plain JavaScript: see startPlainReplicas.
func measureWithoutRaft(t *testing.T, record func(figure, float64)) {
	leader, follower := startPlainReplicas(t)
	const put = `() => put("v".repeat(100))`
	leader.load(put, benchInFlight, 0, benchDuration/2)
	record(figure{name: plainThroughput, unit: "/s"}, leader.load(put, benchInFlight, 0, benchDuration/2).PerSecond)
	leader.load(put, 1, benchCommands, 0)
	times := leader.load(put, 1, benchCommands, 0)
	record(figure{name: plainWrite, unit: "ms"}, times.P50)
	record(figure{name: plainWrite + ", p99", unit: "ms"}, times.P99)
	var posted float64
	leader.eval("posted", &posted)
	follower.eval(fmt.Sprintf("posted = %.0f", posted), nil)
	record(figure{name: plainLarge, unit: "MB/s"}, follower.loadLarge(`() => put("v".repeat(65000))`))
}

// measureCommits measures commands in three tabs: first while they are new, and then after the browser has optimized
// their code.
func measureCommits(t *testing.T, record func(figure, float64)) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	follower := except(tabs, leader)[0]
	const put, get = smallPut, `(i) => tabraft.get("bench-" + i)`
	leader.load(put, 1, 100, 0)
	record(figure{"commit in new tabs, commits 100 to 400", "ms", plainWrite}, leader.load(put, 1, 300, 0).P50)
	leader.load(put, benchInFlight, 0, benchDuration)
	record(figure{"throughput of 100-byte writes, 1,024 in flight", "/s", plainThroughput},
		leader.load(put, benchInFlight, 0, benchDuration).PerSecond)
	leader.load(put, 1, 0, 2*benchDuration)
	times := leader.load(put, 1, benchCommands, 0)
	record(figure{"commit in warm tabs", "ms", plainWrite}, times.P50)
	record(figure{"commit in warm tabs, p99", "ms", plainWrite + ", p99"}, times.P99)
	record(figure{name: "read on the leader", unit: "ms"}, leader.load(get, 1, benchCommands, 0).P50)
	record(figure{name: "commit on a follower", unit: "ms"}, follower.load(put, 1, benchCommands, 0).P50)
	record(figure{"64 KB values from a follower", "MB/s", plainLarge},
		follower.loadLarge(`(i) => tabraft.put("large-" + i, "v".repeat(65000))`))
}

// runLoad is a JavaScript function that calls command repeatedly, with inFlight calls in flight. It makes count calls
// or, if count is 0, runs for duration milliseconds. Browsers round their clock to 0.1 ms, so the median is estimated
// as the mean of the middle fifth of the samples.
const runLoad = `async (command, inFlight, count, duration) => {
	const times = [], began = performance.now();
	let next = 0;
	await Promise.all(Array.from({length: inFlight}, async () => {
		while (count ? next < count : performance.now() - began < duration) {
			const start = performance.now();
			await command(next++);
			times.push(performance.now() - start);
		}
	}));
	const perSecond = times.length / (performance.now() - began) * 1000;
	times.sort((a, b) => a - b);
	const middle = times.slice(times.length * 0.4, times.length * 0.6);
	return {perSecond, p50: middle.reduce((a, b) => a + b) / middle.length, ` +
	`p99: times[Math.floor(times.length * 0.99)]};
}`

// smallPut is a command for runLoad that writes 100 bytes to one of 1,000 keys.
const smallPut = `(i) => tabraft.put("bench-" + i % 1000, "v".repeat(100))`

// loadCall returns a call of runLoad, which fails if a command does.
func loadCall(command string, inFlight, count int, duration time.Duration) string {
	return fmt.Sprintf("(%s)(%s, %d, %d, %d)", runLoad, command, inFlight, count, duration.Milliseconds())
}

// loadResult is the result of runLoad. Latencies are in milliseconds.
type loadResult struct{ PerSecond, P50, P99 float64 }

// load brings the tab to the front, and calls runLoad in it. command is a JavaScript function of the call's number.
func (tb *tab) load(command string, inFlight, count int, duration time.Duration) (result loadResult) {
	tb.browser.t.Helper()
	tb.front()
	if err := tb.evalWithin(benchTimeout, loadCall(command, inFlight, count, duration), &result); err != nil {
		tb.browser.t.Fatalf("%s: %v", command, err)
	}
	return result
}

// loadLarge writes a hundred values of 65,000 bytes at once, and returns the MB per second.
func (tb *tab) loadLarge(command string) float64 {
	return tb.load(command, 100, 100, 0).PerSecond * 0.065
}
