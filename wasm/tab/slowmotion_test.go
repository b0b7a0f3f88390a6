//go:build !js

package tab

import (
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/node"
)

// Changing the speed makes neither the clock nor its timers jump.
func TestSlowClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSlowClock(node.NewSystemClock())
		var mu sync.Mutex
		times := map[string]time.Duration{}
		fired := func(name string) time.Duration {
			mu.Lock()
			defer mu.Unlock()
			return times[name]
		}
		at := func(name string, due time.Duration) node.Timer {
			timer := c.Timer(func() {
				mu.Lock()
				defer mu.Unlock()
				times[name] = c.Now()
			})
			timer.Reset(due)
			return timer
		}
		at("one", time.Second)
		at("ten", 10*time.Second)
		at("stopped", 2*time.Second).Stop()
		at("never", math.MaxInt64)
		moved := at("moved", time.Minute)
		real := time.Now()
		pass := func(d, now time.Duration) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if got := c.Now(); got != now {
				t.Errorf("after %v it is %v, want %v", time.Since(real), got, now)
			}
		}
		pass(500*time.Millisecond, 500*time.Millisecond)
		c.slowDown(50)
		pass(24*time.Second, 980*time.Millisecond)
		if fired("one") != 0 {
			t.Error("a timer went at the old pace")
		}
		pass(time.Second, time.Second)
		if fired("one") != time.Second || c.realTime(time.Second) != 50*time.Second {
			t.Errorf("fired at %v, a second lasts %v", fired("one"), c.realTime(time.Second))
		}
		c.slowDown(10)
		pass(10*time.Second, 2*time.Second)
		c.slowDown(1)
		moved.Reset(3 * time.Second)
		pass(8*time.Second, 10*time.Second)
		if fired("ten") != 10*time.Second || fired("moved") != 3*time.Second || fired("stopped") != 0 || fired("never") != 0 {
			t.Errorf("ten fired at %v, moved at %v, stopped at %v, never at %v", fired("ten"), fired("moved"), fired("stopped"), fired("never"))
		}
	})
}
