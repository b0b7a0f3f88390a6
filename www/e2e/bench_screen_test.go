package e2e

import (
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
)

const (
	// benchShown is how many changes benchScreen writes.
	benchShown = 100
	// benchFilled is the initial length of the log, which exceeds what the page's table ever shows.
	benchFilled = 220
	// benchIdle is how long idle pages are measured.
	benchIdle = 10 * time.Second
)

// watchScreen records when a value is on screen, that is, when the first frame after it entered the page's log has been
// painted. Times are Unix milliseconds, so that they can be compared across pages.
const watchScreen = `document.querySelector("tabraft-welcome")?.end();
window.e2eShown = {};
new MutationObserver((changes) => {
	for (const { addedNodes } of changes) for (const node of addedNodes) {
		const name = /screen-\d+/.exec(node.textContent)?.[0];
		if (name) requestAnimationFrame(() => setTimeout(() => { e2eShown[name] ??= performance.timeOrigin + performance.now(); }));
	}
}).observe(document.querySelector("tabraft-log tbody"), { childList: true }), true`

// benchScreen measures the CPU usage of three idle visible tabs, and the time until a committed change is on their
// screens, both on an idle machine and while another program keeps one processor busy.
func benchScreen(t *testing.T, table *table) {
	r := startRoom(t, browserOptions{})
	table.name(r.browser)
	var tabs []*tab
	for range 3 {
		tabs = append(tabs, r.openWith(r.server.url, openOptions{window: true}))
		r.waitCluster(len(tabs), tabs...)
	}
	for _, tb := range tabs {
		if tb.hidden() {
			t.Fatalf("%v is hidden", tb)
		}
		tb.eval(watchScreen, nil)
	}
	r.fill(tabs[0], "k", benchFilled) // a new entry costs more in a long log
	benchQuiet(t, tabs, table)
	for run, load := range []string{"nothing else to do", "one processor busy"} {
		var over atomic.Bool
		if run == 1 {
			go func() {
				runtime.LockOSThread()
				for !over.Load() {
				}
			}()
		}
		shown := r.shown(tabs, run*benchShown)
		over.Store(true)
		table.add(fmt.Sprintf("from commit to the screens of three visible tabs, %s, p50 and p95", load),
			millis(median(shown))+", "+millis(share(shown, .95)), "p95 at most 100 ms")
	}
}

// benchQuiet measures the CPU time of idle tabs.
func benchQuiet(t *testing.T, tabs []*tab, table *table) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		return // a process's time is read from /proc
	}
	before, begun := processTimes(t), time.Now()
	time.Sleep(benchIdle)
	after, took := processTimes(t), time.Since(begun)
	most := 0.0
	for _, tb := range tabs {
		most = max(most, (after[tb.renderer].used-before[tb.renderer].used).Seconds()/took.Seconds())
	}
	table.add("processor time of a visible tab with nothing to do, the largest of three", fmt.Sprintf("%.1f %% of one core", 100*most), "at most 6 %")
}

// shown writes changes numbered from first, and returns the time from each reply until each tab displayed the change.
func (r *room) shown(tabs []*tab, first int) []float64 {
	r.t.Helper()
	committed := map[string]float64{}
	expression := fmt.Sprintf(`(async () => {
		const times = {};
		for (let i = %d; i < %d; i++) {
			await tabraft.put("k", "screen-" + i);
			times["screen-" + i] = performance.timeOrigin + performance.now();
			await new Promise((done) => setTimeout(done, 150 + i %% 7 * 20));
		}
		return times;
	})()`, first, first+benchShown)
	if err := tabs[0].evalWithin(benchTimeout, expression, &committed); err != nil {
		r.t.Fatal(err)
	}
	var took []float64
	for _, tb := range tabs {
		seen := map[string]float64{}
		tb.eval("e2eShown", &seen)
		for name, at := range committed {
			if seen[name] == 0 {
				r.t.Errorf("%v never showed %s", tb, name)
				continue
			}
			took = append(took, max(0, seen[name]-at))
		}
	}
	return took
}
