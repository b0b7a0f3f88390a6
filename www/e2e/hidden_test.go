package e2e

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// hiddenFor is how long two of three tabs are hidden. Chromium slows their timers after 10 s.
const hiddenFor = 15 * time.Second

// stopPageTimers is JavaScript that throttles a page's timers more than any browser does: none of them fires.
const stopPageTimers = `(() => {
	for (let id = setTimeout(() => {}); id > 0; id--) clearTimeout(id);
	window.setTimeout = window.setInterval = window.requestAnimationFrame = () => 0;
	return true;
})()`

// workHidden hides two of three tabs for the duration d. Then the two must elect a leader and commit, although their
// pages have no timers at all.
func (w windowed[T]) workHidden(d time.Duration, problem string) {
	shown, _, tabs := w.stayHidden(d)
	waitState(w.t, "no other problem", gatherTimeout, func(s State) bool { return s.Problem == problem }, tabs...)
	hidden := except(tabs, shown)
	for _, tb := range hidden {
		tb.eval(stopPageTimers, nil)
	}
	// Without a leader, only the timers of the hidden servers can start an election.
	for _, tb := range tabs {
		tb.eval("tabraft.isolate(true)", nil)
	}
	waitState(w.t, "the leader to step down", leadTimeout, func(s State) bool { return s.Role != "leader" }, tabs...)
	for _, tb := range hidden {
		tb.eval("tabraft.isolate(false)", nil)
	}
	w.waitLeader(leadTimeout, 3, hidden...)
	for _, tb := range hidden {
		w.fill(tb, fmt.Sprint(tb), 4)
	}
	shown.eval("tabraft.isolate(false)", nil)
	w.waitAcked(tabs...)
}

// A headed browser has three tabs in one window, so only one is visible.
func TestHiddenTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	window(startRoom(t, browserOptions{realTimeouts: true, display: startDisplay(t)})).workHidden(hiddenFor, "")
}

func TestFirefoxHidden(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	inFirefoxWindow(t).workHidden(hiddenFor, "")
}

// In flight mode there are no data channels to exempt hidden pages from Chromium's intensive throttling. In Chromium
// 156, these pages' timers fire once a second, and a blank page's once a minute.
func TestHiddenInFlightMode(t *testing.T) {
	tier.Nightly(t)
	flightMode(t)
	w := inChromiumWindow(t)
	w.transport = byBroadcast
	w.workHidden(2*intensiveAfter+2*hiddenFor, "broadcast")
}
