package browser

import (
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/node"
)

const (
	minSleep = 100 * time.Millisecond
	maxSleep = 30 * time.Second
)

// Clock is the node.Clock of a tab.
//
// It follows the browser's monotonic clock. On Linux and macOS that clock stops while the machine sleeps, but a
// leader that wakes up must not believe that its followers heard from it a moment ago. So when the wall clock
// advances more than the monotonic clock, the difference counts as sleep. Since the user may also have set the wall
// clock, there are limits:
//
//   - A difference below minSleep is ignored as slewing or rounding.
//   - At most maxSleep counts at once. That outlasts every election timeout and lease, but is shorter than the
//     minute after which a leader removes an absent member. So setting the clock or closing the lid removes nobody.
//   - Setting the wall clock back has no effect, so time never decreases.
//
// A timer that was set before a sleep fires late by the duration of the sleep.
type Clock struct {
	start time.Time
	mu    sync.Mutex
	up    uptime
}

// NewClock returns a clock that starts at 0. Its timers are punctual only in a Worker, because browsers throttle the
// timers of a hidden page.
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
func (c *Clock) Timer(fire func()) node.Timer { return &timer{clock: c, fire: fire} }

// timer replaces its time.Timer at each Reset. Go's runtime would still wake up at the old time of a postponed timer,
// but forgets a stopped one when another is added.
type timer struct {
	clock   *Clock
	fire    func()
	pending atomic.Pointer[time.Timer]
}

func (t *timer) Reset(at time.Duration) {
	t.Stop()
	t.pending.Store(time.AfterFunc(at-t.clock.Now(), t.fire))
}

func (t *timer) Stop() {
	if pending := t.pending.Swap(nil); pending != nil {
		pending.Stop()
	}
}

// uptime measures elapsed time including system sleep, from readings of the monotonic clock and the wall clock.
type uptime struct {
	mono, wall time.Duration // last readings
	now        time.Duration
}

// advance records a reading of both clocks, and returns the combined time.
func (u *uptime) advance(mono, wall time.Duration) time.Duration {
	ran := max(mono-u.mono, 0)
	if sleep := wall - u.wall - ran; sleep >= minSleep {
		ran += min(sleep, maxSleep)
	}
	u.mono, u.wall = max(mono, u.mono), wall
	u.now += ran
	return u.now
}
