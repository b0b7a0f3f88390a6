package e2e

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/util/tier"
)

const (
	// Pages are hidden for idleBefore, and then measured for idleWindow, which spans one round of the rarest pings.
	idleBefore = 30 * time.Second
	idleWindow = 30 * time.Second
)

// countWakeUps is JavaScript for a server's Worker. It counts the timers and messages that resume the Go program.
const countWakeUps = `{
	const resume = Go.prototype._resume;
	self.wakeUps = 0;
	Go.prototype._resume = function () { wakeUps++; resume.call(this); };
	true;
}`

// An idleRoom is a room whose pages are all hidden. Each is bare and only calls join(), or is the first page.
type idleRoom struct {
	pages int
	bare  bool
}

func (r idleRoom) String() string {
	if r.bare {
		return fmt.Sprintf("bare page, %d hidden", r.pages)
	}
	return fmt.Sprintf("first page, %d hidden", r.pages)
}

// idleCost is what all pages of an idleRoom cost together.
type idleCost struct {
	wakeUps              float64 // per second
	pagesCPU, browserCPU float64 // in percent of a core
	firstCommit          float64 // in milliseconds
}

func benchIdle(t *testing.T) {
	var all []measurement
	for _, r := range []idleRoom{{1, true}, {3, true}, {1, false}, {3, false}} {
		all = append(all, func(t *testing.T, record func(figure, float64)) {
			cost := r.measure(t)
			record(figure{name: r.String() + ": wake-ups", unit: "per second"}, cost.wakeUps)
			record(figure{name: r.String() + ": CPU time of the pages", unit: "%"}, cost.pagesCPU)
			record(figure{name: r.String() + ": CPU time of the browser", unit: "%"}, cost.browserCPU)
			record(figure{name: r.String() + ": first commit afterwards", unit: "ms"}, cost.firstCommit)
		})
	}
	compareBuilds(t, all...).print()
}

// wasm/tab checks these counts in virtual time. A real browser adds those of the page, signaling and Go's runtime.
func TestHiddenPagesRarelyWake(t *testing.T) {
	tier.Nightly(t)
	for r, limit := range map[idleRoom]float64{{1, true}: 1, {3, false}: 12} {
		t.Run(r.String(), func(t *testing.T) {
			if n := r.measure(t).wakeUps; n == 0 || n > limit {
				t.Errorf("%.1f wake-ups per second, want some, and at most %v", n, limit)
			}
		})
	}
}

func (r idleRoom) measure(t *testing.T) (cost idleCost) {
	room := startRoom(t, browserOptions{})
	if r.bare {
		room.openTab = func() *tab {
			tb := room.open(room.server.url + "tabraft.js") // shown as text, so the page has no script of its own
			tb.joinAs("bare")
			return tb
		}
	}
	w := window(room)
	tabs := w.openTabs(r.pages)
	leader := w.waitCluster(r.pages, tabs...)
	leader.load(smallPut, 1, 10, 0)
	var workers []*tab
	for _, tb := range tabs {
		worker := tb.server()
		worker.eval(countWakeUps, nil)
		workers = append(workers, worker)
	}
	w.show(room.open(blank), tabs)
	time.Sleep(idleBefore)

	wakeUps := func() (sum float64) {
		for _, worker := range workers {
			var n float64
			worker.eval("wakeUps", &n)
			sum += n
		}
		return sum
	}
	woken, before, began := wakeUps(), processTimes(t), time.Now()
	time.Sleep(idleWindow)
	after, seconds := processTimes(t), time.Since(began).Seconds()
	cost.wakeUps = (wakeUps() - woken) / seconds
	for _, tb := range tabs {
		cost.pagesCPU += 100 * (after[tb.renderer].used - before[tb.renderer].used).Seconds() / seconds
	}
	cost.browserCPU = 100 * (treeTime(after, w.main()) - treeTime(before, w.main())).Seconds() / seconds
	leader.eval(`(async (began) => (await tabraft.put("k", "v"), performance.now() - began))(performance.now())`,
		&cost.firstCommit)
	return cost
}
