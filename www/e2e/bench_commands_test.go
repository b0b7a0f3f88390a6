package e2e

import (
	"fmt"
	"testing"
	"time"
)

// The baselines of measureBarePage, which measureWithoutRaft records.
const (
	plainWrite      = "replicated write without Raft"
	plainThroughput = "throughput without Raft"
	plainLarge      = "64 KB values without Raft"
)

// The baselines of measureFirstPage, which measureBarePage records.
const (
	bareWrite      = "bare page: commit"
	bareThroughput = "bare page: throughput"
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

// barePage is a page that joins a room and draws nothing.
const barePage = `<!doctype html><title>bare</title><script type="module">
	import { join } from "./tabraft.js";
	window.tabraft = await join({ storage: "bench" });
</script>`

// startBarePages starts a cluster of three tabs with barePage.
func startBarePages(t *testing.T) (leader *tab, followers []*tab) {
	r := startRoom(t, browserOptions{})
	address := startProxy(t, r.server, barePage, false)
	r.openTab = func() *tab { return r.open(address) }
	tabs := r.openTabs(3)
	leader = r.waitCluster(3, tabs...)
	return leader, except(tabs, leader)
}

// measureBarePage measures commands in three pages that only call join().
func measureBarePage(t *testing.T, record func(figure, float64)) {
	leader, followers := startBarePages(t)
	cold, warm, perSecond := leader.loadCommits()
	record(figure{bareWrite, "ms", plainWrite}, warm.P50)
	record(figure{bareWrite + ", p99", "ms", plainWrite + ", p99"}, warm.P99)
	record(figure{bareWrite + " in new tabs", "ms", plainWrite}, cold.P50)
	record(figure{bareThroughput, "/s", plainThroughput}, perSecond)
	record(figure{name: "bare page: read on the leader", unit: "ms"},
		leader.load(`(i) => tabraft.get("bench-" + i)`, 1, benchCommands, 0).P50)
	record(figure{name: bareWrite + " on a follower", unit: "ms"}, followers[0].load(smallPut, 1, benchCommands, 0).P50)
	record(figure{"bare page: 64 KB values from a follower", "MB/s", plainLarge},
		followers[0].loadLarge(`(i) => tabraft.put("large-" + i, "v".repeat(65000))`))
}

// measureFirstPage measures commands in three tabs with the site's first page, which draws the cluster.
func measureFirstPage(t *testing.T, record func(figure, float64)) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	cold, warm, perSecond := leader.loadCommits()
	record(figure{"first page: commit", "ms", bareWrite}, warm.P50)
	record(figure{"first page: commit, p99", "ms", bareWrite + ", p99"}, warm.P99)
	record(figure{"first page: commit in new tabs", "ms", bareWrite + " in new tabs"}, cold.P50)
	record(figure{"first page: throughput", "/s", bareThroughput}, perSecond)
	record(figure{name: "first page: until a follower shows a commit", unit: "ms"},
		timeUntilShown(leader, except(tabs, leader)[0]))
}

// loadCommits measures commits 100 to 400 of a new tab. It then measures latency and throughput after the browser has
// optimized the code.
func (tb *tab) loadCommits() (cold, warm loadResult, perSecond float64) {
	tb.load(smallPut, 1, 100, 0)
	cold = tb.load(smallPut, 1, benchCommands, 0)
	tb.load(smallPut, benchInFlight, 0, benchDuration)
	perSecond = tb.load(smallPut, benchInFlight, 0, benchDuration).PerSecond
	tb.load(smallPut, 1, 0, benchDuration)
	return cold, tb.load(smallPut, 1, 0, benchDuration), perSecond
}

// timeUntilShown returns the median time in milliseconds from the leader's answer to a single write to the frame in
// which the follower's log shows the entry as applied.
func timeUntilShown(leader, follower *tab) float64 {
	const now = "performance.timeOrigin + performance.now()"
	follower.front()
	var times []float64
	for i := range 5 {
		time.Sleep(450 * time.Millisecond) // lets the page finish drawing earlier writes
		follower.eval(fmt.Sprintf(`window.shown = (async () => {
			const row = () => document.querySelector("tabraft-log tr:last-child[data-mark=applied]");
			while (!row()?.textContent.includes("shown-%d")) await new Promise(requestAnimationFrame);
			return %s;
		})(), true`, i, now), nil)
		var committed, shown float64
		leader.eval(fmt.Sprintf(`tabraft.put("shown-%d", "").then(() => %s)`, i, now), &committed)
		follower.eval("shown", &shown)
		times = append(times, shown-committed)
	}
	return median(times)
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
	const middle = times.slice(times.length * 0.4, Math.ceil(times.length * 0.6));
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
