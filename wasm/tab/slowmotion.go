package tab

import (
	"math"
	"sync"
	"time"

	"tabraft/raft/node"
)

// This file implements slow motion, in which users can watch an election that normally takes a tenth of a second. It
// slows the node's timers and the injected link delays. Connections, telemetry and storage use Config.Clock.

// slowClock is a node.Clock that runs slower than another clock. When its speed changes, timers keep their deadlines
// in the slow clock's time.
type slowClock struct {
	real node.Clock

	mu       sync.Mutex
	factor   time.Duration // how many times slower this clock runs than the real one
	at, from time.Duration // the slow and the real time when factor was last set
	timers   map[*slowTimer]bool
}

func newSlowClock(real node.Clock) *slowClock {
	now := real.Now()
	return &slowClock{real: real, factor: 1, at: now, from: now, timers: map[*slowTimer]bool{}}
}

func (c *slowClock) Now() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now()
}

func (c *slowClock) now() time.Duration { return c.at + (c.real.Now()-c.from)/c.factor }

// slowDown makes the clock factor times slower than the real one.
func (c *slowClock) slowDown(factor int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.real.Now()
	c.at += (now - c.from) / c.factor
	c.from, c.factor = now, time.Duration(factor)
	for t := range c.timers {
		t.arm()
	}
}

// realTime converts a duration of this clock to real time.
func (c *slowClock) realTime(d time.Duration) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return d * c.factor
}

func (c *slowClock) Timer(fire func()) node.Timer {
	t := &slowTimer{clock: c, fire: fire}
	t.real = c.real.Timer(t.fired)
	return t
}

// slowTimer is a node.Timer of a slowClock.
type slowTimer struct {
	clock *slowClock
	fire  func()
	real  node.Timer
	at    time.Duration
}

func (t *slowTimer) Reset(at time.Duration) {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	t.at = at
	t.clock.timers[t] = true
	t.arm()
}

// arm sets the real timer.
func (t *slowTimer) arm() {
	c := t.clock
	if left := t.at - c.at; left < (math.MaxInt64-c.from)/c.factor {
		t.real.Reset(c.from + left*c.factor)
	} else {
		t.real.Stop() // the real deadline would overflow
	}
}

func (t *slowTimer) Stop() {
	t.clock.mu.Lock()
	defer t.clock.mu.Unlock()
	delete(t.clock.timers, t)
	t.real.Stop()
}

// fired is called by the real timer. The timer may have been set again meanwhile.
func (t *slowTimer) fired() {
	c := t.clock
	c.mu.Lock()
	due := c.timers[t] && c.now() >= t.at
	if due {
		delete(c.timers, t)
	}
	c.mu.Unlock()
	if due {
		t.fire()
	}
}
