package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const (
	// idleFor is how long the processor time of idle tabs is measured.
	idleFor = 15 * time.Second
	// idleSettle is how long the tabs are idle before the measurement.
	idleSettle = 15 * time.Second
	// clockTick is the kernel's unit of CPU time. USER_HZ is 100 on all platforms that Go supports.
	clockTick = 10 * time.Millisecond
	// maxIdleCPU is the largest share of one processor that all pages of an idle cluster may use
	// together.
	maxIdleCPU = 1.0
)

// TestLongIdle measures the processor time of idle clusters of three and five tabs in one window,
// of which one is visible.
func TestLongIdle(t *testing.T) {
	tier.Nightly(t)
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("a process's time is read from /proc")
	}
	for _, n := range []int{3, 5} {
		t.Run(fmt.Sprintf("Chromium, %d tabs", n), func(t *testing.T) { longIdle(t, n, inChromiumWindow(t)) })
		t.Run(fmt.Sprintf("Firefox, %d tabs", n), func(t *testing.T) { longIdle(t, n, inFirefoxWindow(t)) })
	}
}

func longIdle[T browserTab[T]](t *testing.T, n int, w windowed[T]) {
	tabs := w.openTabs(n)
	leader := w.waitCluster(n, tabs...)
	shown := except(tabs, leader)[0]
	w.show(shown, tabs)
	pages := map[int]string{} // by process id; tabs may share a process
	for _, tb := range tabs {
		what := visibility(tb) + " follower"
		if tb == leader {
			what = visibility(tb) + " leader"
		}
		pid := w.pid(tb)
		if pid == 0 {
			t.Fatalf("the process of %v is not known", tb)
		}
		if pages[pid] != "" {
			what = pages[pid] + " and " + what
		}
		pages[pid] = what
	}
	time.Sleep(idleSettle)

	before := processTimes(t)
	begun := time.Now()
	time.Sleep(idleFor)
	after := processTimes(t)
	took := time.Since(begun)
	percent := func(d time.Duration) string { return fmt.Sprintf("%.1f %%", 100*d.Seconds()/took.Seconds()) }
	var all time.Duration
	for pid, what := range pages {
		used := after[pid].used - before[pid].used
		t.Logf("idle cluster of %d, %s: %s of one processor", n, what, percent(used))
		all += used
	}
	t.Logf("idle cluster of %d: %s of one processor for all pages, %s for the whole browser", n,
		percent(all), percent(treeTime(after, w.main())-treeTime(before, w.main())))
	if all.Seconds() > maxIdleCPU*took.Seconds() {
		t.Errorf("that is more than %.0f %%", 100*maxIdleCPU)
	}
}

// A processTime is a process's parent and processor time, from /proc.
type processTime struct {
	parent int
	used   time.Duration // all threads of the process, without its children
}

// processTimes returns the times of all processes, by their ids.
func processTimes(t testing.TB) map[int]processTime {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/stat")
	must.Succeed(t, err)
	times := map[int]processTime{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // the process has exited
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		must.Succeed(t, err)
		// The process's name, in parentheses, may contain any characters. Of the fields after the name, the 2nd is the
		// parent's PID, and the 12th and 13th are the user and kernel times in ticks.
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		if len(fields) < 13 {
			t.Fatalf("%s: %q", file, text)
		}
		var numbers [3]int
		for i, field := range []string{fields[1], fields[11], fields[12]} {
			if numbers[i], err = strconv.Atoi(field); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
		}
		times[pid] = processTime{numbers[0], time.Duration(numbers[1]+numbers[2]) * clockTick}
	}
	return times
}

// treeTime returns the processor time of a process and all its descendants.
func treeTime(times map[int]processTime, root int) time.Duration {
	used := times[root].used
	for _, pid := range descendants(times, root) {
		used += times[pid].used
	}
	return used
}

// descendants returns a process's children, recursively.
func descendants(times map[int]processTime, root int) (all []int) {
	for pid, p := range times {
		if p.parent == root {
			all = append(append(all, pid), descendants(times, pid)...)
		}
	}
	return all
}
