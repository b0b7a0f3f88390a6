package e2e

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const (
	enduranceCommands = 1_000_000
	enduranceStep     = 100_000
	enduranceTimeout  = 10 * time.Minute // per step, on a busy machine
	// enduranceStorage bounds the stored bytes of three servers with a map of 1,000 keys in one
	// browser. Each server stores a log of at most 1.5 times the size that triggers a snapshot (4
	// MiB), a snapshot, and the data that it is writing.
	enduranceStorage = 3 * 16 << 20
	// enduranceGrowth bounds the growth of a tab's memory after the first tenth of the load.
	enduranceGrowth = 128 << 20

	// steadyRate is the load of TestSteadyLoad, in commands per second.
	steadyRate = 50
)

// stored is JavaScript that returns the stored bytes of all servers of this browser.
const stored = `(async () => {
	let bytes = 0;
	const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle("tabraft");
	for await (const file of folder.values()) bytes += (await file.getFile()).size;
	return bytes;
})()`

// memory is like tab.resident, but fails the test if the size is unknown.
func (tb *tab) memory() int {
	tb.browser.t.Helper()
	bytes := tb.resident()
	if bytes == 0 {
		tb.browser.t.Fatalf("%v: the memory of its renderer is not known", tb)
	}
	return int(bytes)
}

func megabytes(bytes int) string { return fmt.Sprintf("%.1f MB", float64(bytes)/1e6) }

// After a million commands of 100 bytes, storage and memory depend on the size of the map, not on
// the number of commands.
func TestMillionCommands(t *testing.T) {
	tier.Nightly(t)
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	leader.front()
	var early int
	for done := 0; done < enduranceCommands; done += enduranceStep {
		var times loadResult
		must.Succeed(t, leader.evalWithin(enduranceTimeout, loadCall(smallPut, 1024, enduranceStep, 0), &times))
		var kept int
		leader.eval(stored, &kept)
		held := leader.memory()
		t.Logf("%9d commands: %6.0f/s, %s stored by three servers, %s in memory, of followers %s and %s",
			done+enduranceStep, times.PerSecond, megabytes(kept), megabytes(held),
			megabytes(except(tabs, leader)[0].memory()), megabytes(except(tabs, leader)[1].memory()))
		if kept > enduranceStorage {
			t.Errorf("three servers store %s", megabytes(kept))
		}
		if early == 0 {
			early = held
		}
		if held > early+enduranceGrowth {
			t.Errorf("the leader's tab holds %s, %s after the first %d commands", megabytes(held), megabytes(early), enduranceStep)
		}
	}
	r.waitCluster(3, tabs...)
	if s := leader.state(); s.CommitIndex < enduranceCommands {
		t.Errorf("committed up to %d", s.CommitIndex)
	}
}

// A tab's memory does not grow under steady load. TABRAFT_LONG sets the duration in minutes; the default is 3.
func TestSteadyLoad(t *testing.T) {
	tier.Nightly(t)
	long := os.Getenv("TABRAFT_LONG")
	minutes, err := strconv.Atoi(long)
	if err != nil {
		minutes = 3
	}
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	leader.front()
	leader.eval(fmt.Sprintf(`window.steady = {done: 0, failed: 0}, setInterval(() => {
		for (let i = 0; i < %d; i++) tabraft.put("key-" + steady.done %% 1000, "v".repeat(100)).then(() => steady.done++, () => steady.failed++);
	}, 100), true`, steadyRate/10), nil)
	var first int
	done := 0
	for minute := range minutes {
		time.Sleep(time.Minute) // the load keeps running meanwhile
		var steady struct{ Done, Failed int }
		var kept int
		leader.eval("steady", &steady)
		leader.eval(stored, &kept)
		held := leader.memory()
		t.Logf("minute %d: %d commands, %d failed, %s in memory, of followers %s and %s, %s stored", minute+1, steady.Done, steady.Failed,
			megabytes(held), megabytes(except(tabs, leader)[0].memory()), megabytes(except(tabs, leader)[1].memory()), megabytes(kept))
		if first == 0 {
			first = held
		}
		if held > first+enduranceGrowth {
			t.Errorf("the leader's tab holds %s, %s after a minute", megabytes(held), megabytes(first))
		}
		if steady.Failed > 0 || steady.Done <= done {
			t.Errorf("%d commands done, %d failed", steady.Done, steady.Failed)
		}
		done = steady.Done
	}
}
