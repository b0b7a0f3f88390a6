package suite

import (
	"slices"
	"time"

	"tabraft/raft/lab/harness/loopcheck"
)

// A turnWatch is the watchdog of a program with one thread. There the other one cannot run while a
// goroutine loops and never waits. So the loop itself calls look: see package loopcheck.
type turnWatch struct {
	lab   *Base
	clock func() time.Duration // the real time
	found func(*Failure)       // does not return

	ticks         int64 // of the lab, since the time since
	since, looked time.Duration
	running       loops
}

// watchTurns begins to watch the loops of a run. The function that it returns ends that.
func watchTurns(l *Base, clock func() time.Duration, found func(*Failure)) (stop func()) {
	w := &turnWatch{lab: l, clock: clock, found: found, ticks: -1}
	loopcheck.Look = w.look
	return func() { loopcheck.Look = nil }
}

// closely is how long before the end look reads the stack at each call. So it sees all loops that
// are inside the endless one, and that one itself.
const closely = time.Second

func (w *turnWatch) look() {
	now := w.clock()
	if t := w.lab.ticks.Load(); t != w.ticks {
		w.ticks, w.since, w.running = t, now, loops{}
		return
	}
	still := now - w.since
	if still < deadlockAfter || now-w.looked < watchEvery && still < SpinLimit-closely {
		return
	}
	w.looked = now
	all := w.lab.stacks()
	// All other goroutines wait for the only thread.
	w.running.look(slices.DeleteFunc(slices.Clone(all), func(g goroutine) bool { return g.state != "running" }))
	w.outermost(all)
	if still > SpinLimit {
		w.found(w.lab.loopFailure(w.running.found(), all, still))
	}
}

// outermost keeps the first line at which a loop's function was seen: the loops inside the endless
// one come later.
func (w *turnWatch) outermost(s stacks) {
	for _, g := range s {
		at, calls := w.running.seen[g.id], g.calls()
		if at == nil || len(at.calls) == 0 || len(at.calls) > len(calls) {
			continue
		}
		if last := len(at.calls) - 1; calls[last].line() < at.calls[last].line() {
			at.calls[last] = calls[last]
		}
	}
}
