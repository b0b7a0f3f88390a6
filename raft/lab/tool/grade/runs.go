package grade

import (
	"slices"
	"time"

	"tabraft/raft/lab/suite"
)

// runs.go: how often a test runs. An explicit number is always made in full. Otherwise runs go where results disagree:
//
//   - A test stops once its remaining runs cannot change its points, such as after the second failure under a rule of
//     19 in 20.
//   - A test with both passes and failures goes on until then.
//   - A test whose runs all agree stops after a sample. The sample is larger if there is a sign of flakiness: another
//     test of the same part has both results, or a run nearly missed a deadline.
//
// All of this depends only on results, never on real time, so the grade is the same on every computer.

const (
	// A sample has sampleRuns runs. It has more until they have cost leastWork, and fewer once they have cost mostWork,
	// as one run of ReliableChurn does for a Raft that commits thousands of entries.
	sampleRuns          = 3
	leastWork, mostWork = 800 * time.Millisecond, 12 * time.Second
	// These replace sampleRuns and mostWork if there is a sign of flakiness.
	suspectRuns = 10
	suspectWork = 40 * time.Second
)

// needsRun returns a function that reports whether a test needs another run, given the runs so far of all tests of the
// submission.
func (p *Points) needsRun(all []*Test) func(*Test) bool {
	flaky := map[byte]bool{} // by part
	for _, t := range all {
		flaky[t.part] = flaky[t.part] || t.mixed()
	}
	return func(t *Test) bool {
		switch {
		case t.Runs >= p.Runs:
			return false
		case !p.Adaptive:
			return true
		case p.settled(t):
			return false
		case t.mixed(), (flaky[t.part] || t.Close) && t.Runs < suspectRuns && t.Work < suspectWork:
			return true
		}
		return t.Runs < sampleRuns && t.Work < mostWork || t.Work < leastWork
	}
}

// mixed reports whether a test has both passed and failed.
func (t *Test) mixed() bool { return t.Passed > 0 && t.Passed < t.Runs }

// settled reports whether a test gets the same points however its remaining runs end.
func (p *Points) settled(t *Test) bool {
	return t.Runs > 0 && p.share(t.Passed, p.Runs) == p.share(t.Passed+p.Runs-t.Runs, p.Runs)
}

// work estimates the CPU time of a run from figures that depend only on the seed. RealSeconds is one of them, because
// the sandbox's clock counts switches between goroutines. A Raft saves its whole log for each entry, hence the square.
// The weights are fitted to the textbook's Raft and a public one.
func work(r suite.Result) time.Duration {
	switches := time.Duration(r.RealSeconds * float64(time.Second))
	rpcs, commits := time.Duration(r.RPCs), time.Duration(min(r.Commits, 10_000))
	return 25*time.Millisecond + 7*switches + rpcs*400*time.Microsecond + commits*commits*2*time.Microsecond
}

// closeCall reports whether a run has used more than half of the time that the test allows for one of its steps.
func closeCall(r suite.Result) bool {
	return slices.ContainsFunc(r.Gauges, func(g suite.Gauge) bool { return g.Unit == "s" && g.Value > g.Limit/2 })
}
