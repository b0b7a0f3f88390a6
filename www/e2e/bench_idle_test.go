package e2e

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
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
}

func benchIdle(t *testing.T) {
	rooms := []idleRoom{{1, true}, {3, true}}
	compareBuilds(t, func(t *testing.T, record func(figure, float64)) {
		for i, cost := range measureIdle(t, rooms...) {
			r := rooms[i]
			record(figure{name: r.String() + ": wake-ups", unit: "per second"}, cost.wakeUps)
			record(figure{name: r.String() + ": CPU time of the pages", unit: "%"}, cost.pagesCPU)
			record(figure{name: r.String() + ": CPU time of the browser", unit: "%"}, cost.browserCPU)
		}
	}).print()
}

// wasm/tab checks these counts in virtual time. A real browser adds those of the page, signaling and Go's runtime.
func TestHiddenPagesRarelyWake(t *testing.T) {
	tier.Nightly(t)
	rooms, limits := []idleRoom{{1, true}, {3, false}}, []float64{1, 12}
	for i, cost := range measureIdle(t, rooms...) {
		if cost.wakeUps == 0 || cost.wakeUps > limits[i] {
			t.Errorf("%v: %.1f wake-ups per second, want some, and at most %v", rooms[i], cost.wakeUps, limits[i])
		}
	}
}

// measureIdle measures rooms at the same time, each in its own browser.
func measureIdle(t *testing.T, rooms ...idleRoom) (costs []idleCost) {
	var opened []hiddenRoom
	for _, r := range rooms {
		opened = append(opened, r.open(t))
	}
	time.Sleep(idleBefore)
	var woken []float64
	for _, r := range opened {
		woken = append(woken, r.wakeUps())
	}
	before, began := processTimes(t), time.Now()
	time.Sleep(idleWindow)
	after, seconds := processTimes(t), time.Since(began).Seconds()
	percent := func(pid int) float64 { return 100 * (treeTime(after, pid) - treeTime(before, pid)).Seconds() / seconds }
	for i, r := range opened {
		cost := idleCost{wakeUps: (r.wakeUps() - woken[i]) / seconds, browserCPU: percent(r.browser)}
		for _, tb := range r.tabs {
			cost.pagesCPU += percent(tb.pid())
		}
		costs = append(costs, cost)
	}
	return costs
}

// A hiddenRoom is an idleRoom that is open.
type hiddenRoom struct {
	browser       int // its process
	tabs, workers []*tab
}

func (r idleRoom) open(t *testing.T) hiddenRoom {
	room := startRoom(t, browserOptions{realTimeouts: true})
	if r.bare {
		address := startProxy(t, room.server, barePage, false)
		room.openTab = func() *tab { return room.open(address) }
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
	return hiddenRoom{w.main(), tabs, workers}
}

func (r hiddenRoom) wakeUps() (sum float64) {
	for _, worker := range r.workers {
		var n float64
		worker.eval("wakeUps", &n)
		sum += n
	}
	return sum
}
