package suite

import (
	"runtime/pprof"
	"time"

	"tabraft/raft/lab/harness/rules"
)

// A External lends the suite's watchdog and its reading of stacks to a run of a test that is not the suite's: see package
// checkout/probe.
type External struct{ l *Base }

// NewExternal prepares the process for one run. It must be called outside the run's bubble.
func NewExternal(test string, seed uint64) External {
	prepare()
	return External{newBase(Case{Name: test, Service: true}, seed, false)}
}

// Begin marks the calling goroutine as the tester's, and calls each at every tick of the run's time.
func (g External) Begin(each func()) {
	g.l.markBubble()
	g.AsTester()
	go func() {
		for {
			time.Sleep(tick)
			g.l.ticks.Add(1)
			each()
		}
	}()
}

// Server returns a function that marks the calling goroutine, and those that it starts, as a server's.
func (g External) Server(name string) (mark func()) {
	labels := g.l.label(name)
	return func() { pprof.SetGoroutineLabels(labels) }
}

// AsTester marks the calling goroutine as the tester's.
func (g External) AsTester() { g.l.setLabels() }

// Watchdog returns when virtual time stands still, or after RealLimit. It must be called outside the bubble.
func (g External) Watchdog() *Failure { return g.l.watchdog(nil, RealLimit, SpinLimit) }

// ProcessorTime returns how much processor time the process has used.
func (External) ProcessorTime() time.Duration { return processorTime() }

// Elapsed returns roughly how long the run has taken in its own time. It may be called outside the bubble.
func (g External) Elapsed() time.Duration { return g.l.ticked() }

// Hangs returns the failure of a test that does not end. If goroutines wait for a lock, it says who may hold it.
func (g External) Hangs(message string) *Failure {
	f, s := &Failure{Kind: rules.Timeout, Message: message}, g.l.stacks()
	if why, finding, at := s.explainLock(); why != "" {
		f.Message += ": " + why
		f.Stacks, f.Finding, f.Code = s.ofLockers().studentsText(), finding, at.code()
	} else {
		f.Stacks = s.ofServer("tester").studentsText()
	}
	return f
}
