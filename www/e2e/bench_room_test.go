package e2e

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"
)

const (
	// benchRoomMost is the size of a full room.
	benchRoomMost = 64
	// benchRoomTimeout bounds the time until all servers of a room are members.
	benchRoomTimeout = 3 * time.Minute
)

// benchRoom measures a small and a large room, made either of two tabs plus processes or of tabs only. About thirty
// tabs saturate two cores, so only the room with processes is filled to capacity.
func benchRoom(t *testing.T, table *table) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		return // a process's time is read from /proc
	}
	for _, kind := range []struct {
		name            string
		browsers, large int
	}{{"servers, two of them tabs", 0, benchRoomMost}, {"tabs in four browsers", 4, 24}} {
		for _, size := range []int{8, kind.large} {
			name := fmt.Sprint(size, " ", kind.name)
			t.Run(name, func(t *testing.T) { benchRoomOf(t, table, name, size, kind.browsers) })
		}
	}
}

// benchRoomOf measures one room. The first and the last server are tabs. Without browsers, all others are processes.
func benchRoomOf(t *testing.T, table *table, name string, size, browsers int) {
	r := startRoom(t, browserOptions{})
	first := r.openTabs(1)[0]
	link, all := first.state().Room.Link, []*browser{r.browser}
	for len(all) < browsers {
		all = append(all, startBrowser(t, browserOptions{}))
	}
	var fronts []*tab // a foreground page keeps the tabs from drawing, which is not measured here
	for _, b := range all {
		fronts = append(fronts, b.open(blank))
	}
	open := func(i int) *tab {
		defer fronts[i%len(all)].front()
		return all[i%len(all)].open(link)
	}
	spent := func() time.Duration { return treeTime(processTimes(t), os.Getpid()) }
	before, begun := spent(), time.Now()
	for i := 1; i < size-1; i++ {
		if browsers == 0 {
			startPeer(t, link)
		} else {
			// The tabs share two cores. If they start faster than they join, each of them takes minutes.
			waitState(t, "one more member", benchTimeout, func(s State) bool { return len(s.Members) > i }, open(i))
		}
	}
	last := open(size - 1)
	waitState(t, "all members", benchRoomTimeout, func(s State) bool { return reached(s) == size }, first, last)
	took, used := time.Since(begun), spent()-before
	table.add(name+": until the first and the last reach all", fmt.Sprintf("%.1f s", took.Seconds()), "",
		fmt.Sprintf("%.2f s of processor time for each", used.Seconds()/float64(size-1)))

	time.Sleep(2 * benchPhoneSettle)
	before, term := spent(), first.state().Term
	time.Sleep(benchIdle)
	idle := (spent() - before).Seconds() / benchIdle.Seconds()
	memory := 0.0
	for _, process := range descendants(processTimes(t), os.Getpid()) {
		memory += processMemory(process)
	}
	table.add(name+": at rest, for each server", fmt.Sprintf("%.1f %% of a core, %.0f MB",
		100*idle/float64(size), memory/float64(size)), "")

	commit := func() float64 { // in milliseconds; failed commands are retried
		return waitFor(t, "a commit", benchTimeout, func() error {
			return last.tryEval(`tabraft.put("time", String(Date.now()))`, nil)
		}).Seconds() * 1000
	}
	var commits []float64
	for range 20 {
		commits = append(commits, commit())
	}
	table.add(name+": a commit from the last: median, longest",
		millis(median(commits))+", "+millis(slices.Max(commits)), "",
		fmt.Sprintf("%d elections until the room was full, %d later", term-1, first.state().Term-term))

	if size == benchRoomMost {
		late := r.browser.open(link)
		took := waitFor(t, "the refusal", benchTimeout, func() error {
			s, err := late.tryState()
			if err == nil && !contains(s.Reason, "64") {
				err = fmt.Errorf("it says %q", s.Reason)
			}
			return err
		})
		table.add(name+": one more is told the limit", fmt.Sprintf("%.1f s", took.Seconds()), "", "with its start")
		late.dismiss()
	}
	waitFor(t, "the first to lead", benchTimeout, func() error {
		return first.tryEval("tabraft.transfer(tabraft.state().id)", nil)
	})
	begun = time.Now()
	first.startClose()
	commit()
	table.add(name+": from closing the leader to a commit", millis(time.Since(begun).Seconds()*1000), "")
	for _, b := range all {
		b.kill()
	}
}

// reached returns how many members a server can reach, itself included.
func reached(s State) (n int) {
	for _, m := range s.Members {
		if m.Reachable {
			n++
		}
	}
	return n
}
