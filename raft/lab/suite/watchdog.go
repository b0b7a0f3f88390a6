package suite

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tabraft/raft/lab/harness/rules"
)

// Limits in real time, for runs in which virtual time stands still.
const (
	// watchEvery is the interval between two checks of the watchdog.
	watchEvery = 200 * time.Millisecond
	// deadlockAfter is how long no goroutine may run before the watchdog reports a deadlock.
	deadlockAfter = 2 * time.Second
	// SpinLimit is how long a goroutine may run in the same loop without letting virtual time pass.
	// Then the loop is reported. On an overloaded machine the limit is longer: until the process
	// has used half of it as processor time.
	SpinLimit = 5 * time.Second
	// spinFactor multiplies SpinLimit if virtual time stands still but no such goroutine is found.
	spinFactor = 4
	// spinLooks is how often the watchdog must see the student's code run before it reports a loop. The lab itself
	// may need long, to judge a history on a slow computer, and then the student's code runs for a moment.
	spinLooks = 5
	// RealLimit is the default limit for a test in real time.
	RealLimit = 10 * time.Minute
)

var started = time.Now()

// spins reports whether the process is in a loop. still is how long virtual time has stood still,
// and had is the processor time that the process has used meanwhile.
func spins(still, had, limit time.Duration) bool { return still > limit && had > limit/2 }

// watchdog waits, in real time, for the end of a run. It returns nil at the end, or the reason why
// it gave the run up. Under GOOS=js it can check only while all goroutines wait, so a page must
// stop a silent Worker by itself.
func (l *Base) watchdog(done <-chan struct{}, realLimit, spinLimit time.Duration) *Failure {
	every := time.NewTicker(watchEvery)
	defer every.Stop()
	begun := time.Now()
	last, since, had, lastStill := int64(-1), begun, processorTime(), ""
	running, seen := loops{}, 0
	for {
		select {
		case <-done:
			return nil
		case <-every.C:
		}
		if time.Since(begun) > realLimit {
			return l.stuck(rules.Timeout, false, fmt.Sprintf("the test was stopped after %v of real time", realLimit))
		}
		if t := l.ticks.Load(); t != last {
			last, since, had, lastStill = t, time.Now(), processorTime(), ""
			running, seen = loops{}, 0
			continue
		}
		still := time.Since(since)
		if still < deadlockAfter {
			continue
		}
		stacks := l.stacks()
		now := stacks.stillness()
		if now != "" && now == lastStill {
			return l.deadlock(stacks)
		}
		lastStill = now
		running.look(stacks)
		students := slices.ContainsFunc(stacks, func(g goroutine) bool { return g.running() && len(g.own()) > 0 })
		if students {
			seen++
		}
		if had := processorTime() - had; seen >= spinLooks && spins(still, had, spinLimit) {
			if at := running.found(); at != nil || students && spins(still, had, spinFactor*spinLimit) {
				return l.loopFailure(at, stacks, still)
			}
		}
	}
}

// stuck returns the failure of a run that the watchdog gives up.
func (l *Base) stuck(kind rules.Kind, running bool, message string) *Failure {
	return &Failure{Kind: kind, Message: message, At: l.ticked().Seconds(), Running: running, Stacks: l.stacks().studentsText()}
}

// ticked returns roughly how much virtual time has passed. It may be called from outside the
// bubble.
func (l *Base) ticked() time.Duration { return time.Duration(l.ticks.Load()) * tick }

// deadlock returns the failure of a run in which goroutines wait for locks and no goroutine runs.
func (l *Base) deadlock(s stacks) *Failure {
	why, finding, at := s.explainLock()
	f := l.stuck(rules.Deadlock, false, "nothing moves: "+cmp.Or(why, "goroutines wait for the network, or for locks that are never released"))
	f.Stacks = s.ofLockers().studentsText()
	f.Finding, f.Code = finding, at.code()
	return f
}
