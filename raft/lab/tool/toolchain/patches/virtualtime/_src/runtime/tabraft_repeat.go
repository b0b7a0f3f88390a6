// What makes a native run depend only on its seed. The hooks are in 9-repeat.patch.

package runtime

import "internal/runtime/atomic"

// followsSeed reports whether this is a native program whose bubble has a seed and one core.
func followsSeed() bool { return GOARCH != "wasm" && orderState != 0 && gomaxprocs == 1 }

// switches counts how often the scheduler has started or resumed a goroutine.
var switches atomic.Uint32

// noteSwitch is called before gp runs. It reports whether that must be left out of the P's schedtick. On every 61st
// tick the scheduler turns to the global run queue, where a bubble's goroutines wait after Gosched, or if more than 256
// are runnable. A goroutine outside the bubble wakes in real time, and would shift that turn.
func noteSwitch(gp *g) (isOutside bool) {
	if !followsSeed() {
		return false
	}
	switches.Add(1)
	return gp.bubble == nil
}

// resetSchedtick makes a new bubble independent of what the process has run before.
func resetSchedtick() {
	if followsSeed() {
		getg().m.p.ptr().schedtick = 0
	}
}

// timeSlice is how long a goroutine keeps the core, in nanoseconds. It is long enough for a busy computer and for a
// recorded run, and still lets the watchdog look at an endless loop.
const timeSlice = 250e6

// lastSwitch has the value of switches that sysmon has last seen, and since when.
var lastSwitch struct {
	count uint32
	seen  int64
}

// keepsCore reports whether sysmon must leave the running goroutine alone.
func keepsCore(now int64) bool {
	if !followsSeed() {
		return false
	}
	if count := switches.Load(); count != lastSwitch.count {
		lastSwitch.count, lastSwitch.seen = count, now
	}
	return now-lastSwitch.seen < timeSlice
}

// tickTime is roughly how far the clock of a WebAssembly host advances per schedtick, in nanoseconds.
const tickTime = 1000

// mutexClock returns the time by which a mutex notices that a goroutine has waited for a millisecond, and then hands
// the lock to it. It is never 0, which a mutex takes for "has not waited".
func mutexClock() int64 {
	if gp := getg(); followsSeed() && gp.bubble != nil {
		return 1 + int64(gp.m.p.ptr().schedtick)*tickTime
	}
	return nanotime()
}

// swapInBubble is like swapRandomly, but ignores the goroutines in the queue that are outside the bubble.
func swapInBubble(pp *p, gp *g, h, t uint32) *g {
	slot := func(i uint32) *guintptr { return &pp.runq[i%uint32(len(pp.runq))] }
	queued := uint32(0)
	for i := h; i != t; i++ {
		if slot(i).ptr().bubble != nil {
			queued++
		}
	}
	skip := orderRandn(gp, queued+1)
	for i := h; i != t; i++ {
		displaced := slot(i).ptr()
		if displaced.bubble == nil {
			continue
		}
		if skip == 0 {
			slot(i).set(gp)
			return displaced
		}
		skip--
	}
	return gp
}

var hashKeyState uint64

// drawsHashKey reports whether a native runtime is starting, and has no thread yet. It then draws the hash key, in a
// place that depends on the processor and on the release of Go. Each thread's generator is seeded later, at random.
func drawsHashKey() bool { return GOARCH != "wasm" && sched.mnext == 0 }
