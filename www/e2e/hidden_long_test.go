package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"

	"github.com/chromedp/chromedp"
)

const (
	// hiddenLong is how long TestLongHidden keeps two of three tabs hidden. Both browsers throttle fully by then.
	hiddenLong = 2 * time.Minute
	// maxHeartbeatGap is the shortest election timeout. The p99 interval between a leader's messages must be below it.
	maxHeartbeatGap = 600 * time.Millisecond
	// Throughput is measured rateTurns times for rateSeconds each, with rateOutstanding commands in flight.
	rateTurns       = 3
	rateSeconds     = 3
	rateOutstanding = 16
	// minHiddenThroughput is the minimum throughput of a hidden tab, as a fraction of a visible tab's. A throttled tab
	// would reach 1%.
	minHiddenThroughput = 0.3
)

// intensiveAfter is the time after which Chromium runs the timers of hidden tabs only once a minute. These tests
// shorten it from the default of five minutes. In pages with an open data channel, timers still run once a second.
const intensiveAfter = 10 * time.Second

var intensive = map[string]any{"enable-features": fmt.Sprintf("IntensiveWakeUpThrottling:grace_period_seconds/%d", int(intensiveAfter.Seconds()))}

// A windowed is a browser whose tabs share one window, together with the cluster that they form.
type windowed[T browserTab[T]] struct {
	*cluster[T]
	pid  func(T) int // the process that runs the tab's page
	main func() int  // the PID of the browser's main process
}

func inChromiumWindow(t *testing.T) windowed[*tab] {
	return window(startRoom(t, browserOptions{realTimeouts: true, flags: intensive}))
}

func window(r *room) windowed[*tab] {
	return windowed[*tab]{&r.cluster, (*tab).pid,
		func() int { return chromedp.FromContext(r.ctx).Browser.Process().Pid }}
}

func inFirefoxWindow(t *testing.T) windowed[*firefoxTab] {
	r := startFoxRoomWith(t, withRealTimeouts)
	return windowed[*firefoxTab]{&r.cluster, (*firefoxTab).process, func() int { return r.life.cmd.Process.Pid }}
}

// show puts one tab in front and waits until all others are hidden.
func (w windowed[T]) show(shown T, tabs []T) {
	w.t.Helper()
	shown.front()
	waitFor(w.t, "the other tabs to be hidden", callTimeout, func() error { return onlyShown(shown, tabs) })
}

func onlyShown[T tabLike](shown T, tabs []T) error {
	for _, tb := range tabs {
		if tb.hidden() != (tb != shown) {
			return fmt.Errorf("%v is hidden: %v", tb, tb.hidden())
		}
	}
	return nil
}

// rate returns a tab's throughput in commits per second.
func (w windowed[T]) rate(tb T) float64 {
	w.t.Helper()
	var times loadResult
	call := loadCall(smallPut, rateOutstanding, 0, rateSeconds*time.Second)
	if err := tb.evalWithin(benchTimeout, call, &times); err != nil {
		w.t.Fatalf("%v: commands failed: %v", tb, err)
	}
	return times.PerSecond
}

// watchHeartbeats is JavaScript that records the milliseconds between the leader's messages, and counts how often a
// timer fires.
const watchHeartbeats = `window.ticks = 0, setInterval(() => ticks++, 100), window.beats = [], window.lastBeat = 0, ` +
	`((leader) => tabraft.on("message", (m) => {
	if (m.dir !== "received" || m.peer !== leader) return;
	const now = performance.now();
	if (lastBeat) beats.push(now - lastBeat);
	lastBeat = now;
}))(tabraft.state().leader), true`

// stayHidden opens three tabs and leaves only one follower visible for the duration d.
// The browser must throttle the others.
func (w windowed[T]) stayHidden(d time.Duration) (shown, leader T, tabs []T) {
	t := w.t
	tabs = w.openTabs(3)
	leader = w.waitCluster(3, tabs...)
	shown = except(tabs, leader)[0]
	w.show(shown, tabs)
	for _, tb := range tabs {
		tb.eval(watchHeartbeats, nil)
	}
	time.Sleep(d) // no calls meanwhile, because every call wakes the tabs

	for _, tb := range tabs {
		var ticks int
		tb.eval("ticks", &ticks)
		t.Logf("a timer of 100 ms ran %d times in the %s page in %v", ticks, visibility(tb), d)
		// Browsers start throttling a hidden page's timers after 10 s.
		if limit := int((d-10*time.Second)/time.Second*2) + 100; tb.hidden() && ticks > limit {
			t.Errorf("that is more than %d: nothing was throttled", limit)
		}
	}
	if err := onlyShown(shown, tabs); err != nil {
		t.Errorf("in the end %v", err)
	}
	return shown, leader, tabs
}

// TestLongHidden is a benchmark that hides the leader and one follower of three tabs. Heartbeats must stay punctual,
// and afterwards commands must commit nearly as fast as in visible tabs. It prints the figures.
func TestLongHidden(t *testing.T) {
	tier.Nightly(t)
	t.Run("Chromium", func(t *testing.T) { longHidden(t, inChromiumWindow(t)) })
	t.Run("Firefox", func(t *testing.T) { longHidden(t, inFirefoxWindow(t)) })
}

func longHidden[T browserTab[T]](t *testing.T, w windowed[T]) {
	shown, leader, tabs := w.stayHidden(hiddenLong)
	for _, tb := range except(tabs, leader) {
		var beats []float64
		tb.eval("beats", &beats)
		if len(beats) == 0 {
			t.Fatalf("%v heard nothing of the leader", tb)
		}
		t.Logf("%s follower: %d messages of the hidden leader, %s, %s and %s apart (p50, p99, max)",
			visibility(tb), len(beats),
			millis(median(beats)), millis(quantile(beats, .99)), millis(slices.Max(beats)))
		if p99 := quantile(beats, .99); p99 >= float64(maxHeartbeatGap.Milliseconds()) {
			t.Errorf("99 of 100 messages of the leader come within %s", millis(p99))
		}
	}
	// Alternate the measurements, so that other load on the machine affects both.
	var hidden, visible []float64
	for range rateTurns {
		w.show(shown, tabs)
		hidden = append(hidden, w.rate(leader))
		w.show(leader, tabs)
		visible = append(visible, w.rate(leader))
	}
	ratio := median(hidden) / median(visible)
	t.Logf("commits a second of the leader's tab, %d outstanding: hidden %.0f, visible %.0f; hidden to visible %.2f", rateOutstanding, hidden, visible, ratio)
	if ratio < minHiddenThroughput {
		t.Errorf("a hidden tab commits %.2f of what a visible one does", ratio)
	}
}

func visibility[T tabLike](tb T) string {
	if tb.hidden() {
		return "hidden"
	}
	return "visible"
}
