package record

import "sync/atomic"

// A loop that polls, for example with a select that has a default, does not hang a test: after 100 rounds the patched
// runtime makes it sleep for a millisecond. But it runs so many lines that they displace all others from the recording,
// and that a replay takes minutes.

const (
	// minBurst is the number of lines that a spinning goroutine runs between two sleeps, at least.
	minBurst = 100
	// minRounds is how often the line at which it sleeps is among those lines. A call of Sleep is there only once.
	minRounds = 4
	// maxSpinning is the number of lines in spinning loops at which the recording is given up. They take about two
	// seconds to record.
	maxSpinning = 16 * maxKept
)

// abandonedFor is the loop for which the recording was given up, or nil.
var abandonedFor atomic.Pointer[Site]

// SpinningLoop returns the first line of a loop that has made the recording useless, or nil. If the recording was given
// up because of it, Inspect finds none. Otherwise the loop has displaced most of the earlier lines.
func SpinningLoop() *Site {
	loop := abandonedFor.Load()
	Inspect(func(r *Recording) {
		if r.spinningLines > maxKept {
			loop = r.spinningLoop
		}
	})
	return loop
}

// watchForSpin is called before g runs a line.
func (r *Recording) watchForSpin(g *goroutine) {
	last := g.lastLine.Execution()
	if last == nil || r.now-last.At <= instant {
		g.burst++
		return
	}
	burst := g.burst
	g.burst = 1
	if burst < minBurst {
		return
	}
	if loop := loopAround(last); loop != nil {
		r.spinningLoop, r.spinningLines = loop, r.spinningLines+burst
	}
	if r.spinningLines > maxSpinning {
		abandonedFor.Store(r.spinningLoop)
		active.Store(nil)
	}
}

// loopAround returns the first line of the loop in which a goroutine has kept running a line, or nil if it has not.
// The line may be in a function that the loop calls.
func loopAround(last *Execution) *Site {
	first, rounds := last, 0
	for e, n := last, 0; e != nil && n < minBurst; e, n = e.inStep.Execution(), n+1 {
		if e.Stack == last.Stack {
			rounds++
		}
		if e.Depth() < first.Depth() || e.Depth() == first.Depth() && e.Position < first.Position {
			first = e
		}
	}
	if rounds < minRounds {
		return nil
	}
	return first.Site
}
