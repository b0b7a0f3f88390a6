package browser

import (
	"sync"
	"time"

	"tabraft/raft/node"
)

const (
	minSleep = 100 * time.Millisecond
	maxSleep = 30 * time.Second
)

// Clock is the node.Clock of a tab.
//
// It follows the browser's monotonic clock. But on Linux and macOS this clock stands still while
// the machine sleeps, and a leader that wakes must not think that its followers heard from it a
// moment ago. So if the wall clock gains on the monotonic clock between two readings, the gain
// counts as time slept. The gain may also come from somebody who set the wall clock forward. Hence
// these limits:
//
//   - A gain of less than minSleep does not count: it is slewing or rounding.
//   - At most maxSleep counts at once. That is longer than any promise that a server makes of its
//     time (elections, leases), so all of them have run out when it wakes. It is shorter than the
//     minute after which a leader removes an absent member. So no member is removed because a clock
//     was set or a lid was shut.
//   - A wall clock that is set back does not count: time never goes back.
//
// A timer that was set before a sleep fires late, by the time slept.
type Clock struct {
	start time.Time
	mu    sync.Mutex
	up    uptime
}

// NewClock returns a clock that shows 0 now. The timers of a hidden page are slow, those of its
// Workers are not.
func NewClock() *Clock {
	now := time.Now()
	return &Clock{start: now, up: uptime{wall: time.Duration(now.UnixNano())}}
}

// Now implements node.Clock.
func (c *Clock) Now() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := time.Now()
	return c.up.advance(t.Sub(c.start), time.Duration(t.UnixNano()))
}

// Timer implements node.Clock.
func (c *Clock) Timer(fire func()) node.Timer { return node.NewTimer(c, fire) }

// uptime combines the readings of two clocks.
type uptime struct {
	mono, wall time.Duration // last readings
	now        time.Duration
}

// advance takes a reading of both clocks, and returns the time.
func (u *uptime) advance(mono, wall time.Duration) time.Duration {
	ran := max(mono-u.mono, 0)
	if sleep := wall - u.wall - ran; sleep >= minSleep {
		ran += min(sleep, maxSleep)
	}
	u.mono, u.wall = max(mono, u.mono), wall
	u.now += ran
	return u.now
}
