package grade

import (
	"slices"
	"sort"
	"time"

	"tabraft/raft/lab/suite"
)

// runs.go: decides how often a test runs. An explicit count is always run in full. With "runs auto":
//
//   - A test stops once its remaining runs cannot change its points, such as after the second failure if 19 of 20
//     runs must pass.
//   - A test with both passes and failures continues until its points are settled.
//   - A test whose runs all agree stops after a sample. The sample is larger if there is a sign of flakiness: another
//     test of the same part has both passed and failed, or a run nearly missed a deadline.
//   - A course's own tests cost more, so their samples share a budget, which goes to the cheapest tests first.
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
	// courseBudget limits the cost of all samples of a course's tests together, unless one run of each costs more.
	courseBudget = 25 * time.Second
)

// nextPhase is like needsRun, but puts the runs that matter most first, in case time runs out: one run of every test,
// then the confirmations of failures, and only then the repetitions.
func (p *Points) nextPhase(all []*Test) func(*Test) bool {
	for _, isUrgent := range []func(*Test) bool{
		func(t *Test) bool { return t.Runs == 0 && t.Untested == "" },
		func(t *Test) bool { return t.Unconfirmed && t.Untested == "" },
	} {
		if slices.ContainsFunc(all, isUrgent) {
			return isUrgent
		}
	}
	return p.needsRun(all)
}

// needsRun returns a function that reports whether a test needs another run, given the runs so far of all tests of the
// submission.
func (p *Points) needsRun(all []*Test) func(*Test) bool {
	flaky := map[byte]bool{} // by part
	for _, t := range all {
		flaky[t.part] = flaky[t.part] || t.mixed()
	}
	limit := p.sampleLimit(all)
	return func(t *Test) bool {
		switch {
		case t.Runs == 0, t.Unconfirmed:
			return true
		case t.Runs >= p.Runs:
			return false
		case !p.Adaptive:
			return true
		case p.settled(t):
			return false
		case t.mixed(), (flaky[t.part] || t.NearDeadline) && t.Runs < suspectRuns && t.Cost < suspectCost:
			return true
		}
		return inSample(t.Runs, t.Cost, limit)
	}
}

// inSample reports whether a test's sample needs another run, given the number of its runs so far and their cost. It
// returns false if that run would probably raise the cost above limit.
func inSample(runs int, cost, limit time.Duration) bool {
	return cost+cost/time.Duration(runs) <= limit && (runs < sampleRuns && cost < maxSampleCost || cost < minSampleCost)
}

// sampleLimit returns the highest cost of one test's sample at which all samples fit into courseBudget.
func (p *Points) sampleLimit(all []*Test) time.Duration {
	const step = 50 * time.Millisecond
	steps := sort.Search(int(2*maxSampleCost/step), func(steps int) bool {
		total := time.Duration(0)
		for _, t := range all {
			each, runs := t.Cost/time.Duration(max(1, t.Runs)), 1
			for runs < p.Runs && inSample(runs, time.Duration(runs)*each, time.Duration(steps+1)*step) {
				runs++
			}
			total += time.Duration(runs) * each
		}
		return p.Course != nil && total > courseBudget
	})
	return time.Duration(steps) * step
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

// estimateCourseCost is estimateCost for a course's own tests, which do not count goroutine switches, and whose labgob
// encodes the whole log each time. The weights were fitted to four public Rafts with MIT's tests of 2025.
func estimateCourseCost(r suite.Result) time.Duration {
	rpcs, commits, bytes := time.Duration(r.RPCs), time.Duration(min(r.Commits, 10_000)), time.Duration(r.Bytes)
	return 30*time.Millisecond + rpcs*450*time.Microsecond + commits*commits*6*time.Microsecond + bytes*150
}

// nearDeadline reports whether a run used more than half of the time allowed for one of the test's steps.
func nearDeadline(r suite.Result) bool {
	return slices.ContainsFunc(r.Gauges, func(g suite.Gauge) bool { return g.Unit == "s" && g.Value > g.Limit/2 })
}
