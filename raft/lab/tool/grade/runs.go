package grade

import (
	"slices"
	"time"

	"tabraft/raft/lab/suite"
)

// runs.go: decides how often a test runs. An explicit count is always run in full. With "runs auto":
//
//   - A test stops once its remaining runs cannot change its points, such as after the second failure under a rule of
//     19 in 20.
//   - A test with both passes and failures continues until its points are settled.
//   - A test whose runs all agree stops after a sample. The sample is larger if there is a sign of flakiness: another
//     test of the same part has both results, or a run nearly missed a deadline.
//
// All of this depends only on results, never on real time, so the grade is the same on every computer.

const (
	// A sample normally has sampleRuns runs. Cheap tests continue until they have cost minSampleCost, and expensive ones,
	// such as ReliableChurn with thousands of entries, stop at maxSampleCost.
	sampleRuns                   = 3
	minSampleCost, maxSampleCost = 800 * time.Millisecond, 12 * time.Second
	// suspectRuns and suspectCost replace sampleRuns and maxSampleCost if a test may be flaky.
	suspectRuns = 10
	suspectCost = 40 * time.Second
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
		case t.mixed(), (flaky[t.part] || t.NearDeadline) && t.Runs < suspectRuns && t.Cost < suspectCost:
			return true
		}
		return t.Runs < sampleRuns && t.Cost < maxSampleCost || t.Cost < minSampleCost
	}
}

// mixed reports whether a test has both passed and failed.
func (t *Test) mixed() bool { return t.Passed > 0 && t.Passed < t.Runs }

// settled reports whether a test gets the same points however its remaining runs end.
func (p *Points) settled(t *Test) bool {
	return t.Runs > 0 && p.share(t.Passed, p.Runs) == p.share(t.Passed+p.Runs-t.Runs, p.Runs)
}

// estimateCost estimates the CPU time of a run from figures that depend only on the seed, so that the estimate is the
// same on every computer. RealSeconds is such a figure, because the sandbox's clock counts goroutine switches. Commits
// are squared because a Raft persists its whole log for each entry. The weights were fitted to the textbook Raft and a
// public Raft, and tend to overestimate.
func estimateCost(r suite.Result) time.Duration {
	switches := time.Duration(r.RealSeconds * float64(time.Second))
	rpcs, commits := time.Duration(r.RPCs), time.Duration(min(r.Commits, 10_000))
	return 25*time.Millisecond + 7*switches + rpcs*400*time.Microsecond + commits*commits*2*time.Microsecond
}

// nearDeadline reports whether a run used more than half of the time allowed for one of the test's steps.
func nearDeadline(r suite.Result) bool {
	return slices.ContainsFunc(r.Gauges, func(g suite.Gauge) bool { return g.Unit == "s" && g.Value > g.Limit/2 })
}
