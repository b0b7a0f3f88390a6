package e2e

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// hiddenFor is how long two of three tabs are hidden. Chromium slows their timers after 10 s.
const hiddenFor = 15 * time.Second

// hiddenCommandTimeout bounds a command while tabs are hidden. It is under a second, because browsers run the timers of
// hidden pages only once a second.
const hiddenCommandTimeout = 500 * time.Millisecond

// wantNoTimerDelay fails the test if a tab's commands wait for a timer of a hidden page. One slow command
// may be the machine's fault, but such a timer would delay every command after the first.
func (c *cluster[T]) wantNoTimerDelay(tb T) {
	c.t.Helper()
	fastest := time.Hour
	for i := range 4 {
		start := time.Now()
		c.put(tb, fmt.Sprintf("%d from %v", i, tb), "yes")
		if i > 0 {
			fastest = min(fastest, time.Since(start))
		}
	}
	if fastest > hiddenCommandTimeout {
		c.t.Errorf("each command from %v took %v or more", tb, fastest)
	}
}

// watchChanges is JavaScript that collects changes of leader, term and role.
const watchChanges = `window.changes = [], ["leader", "term", "role"].forEach((kind) =>
	tabraft.on(kind, (e) => changes.push(kind + " " + JSON.stringify(e)))), true`

// A headed browser has three tabs in one window, so only one is visible.
func TestHiddenTabs(t *testing.T) {
	tier.Browser(t)
	window(startRoom(t, browserOptions{display: startDisplay(t)})).stayHidden(hiddenFor, "")
}

func TestFirefoxHidden(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	inFirefoxWindow(t).stayHidden(hiddenFor, "")
}

// In flight mode there are no data channels to exempt hidden pages from Chromium's intensive throttling. In Chromium
// 156, these pages' timers fire once a second, and a blank page's once a minute.
func TestHiddenInFlightMode(t *testing.T) {
	tier.Nightly(t)
	flightMode(t)
	w := inChromiumWindow(t)
	w.transport = byBroadcast
	w.stayHidden(2*intensiveAfter+2*hiddenFor, "broadcast")
}
