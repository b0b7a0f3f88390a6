package grade

import (
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/suite"
)

// schedule.go: predicts the runs of a correct submission, for the plan. No grade depends on it.

// A Group lists the tests that get the same number of runs as long as they pass.
type Group struct {
	Runs  int
	Tests []string
}

// Schedule returns the tests by their number of runs, fewest first, and the rough CPU time of a correct submission.
func (p *Points) Schedule() (groups []Group, cpu time.Duration) {
	cpu = buildTime
	for _, t := range p.tests(nil) {
		for p.needsRun(t) {
			t.Runs, t.Passed = t.Runs+1, t.Passed+1
		}
		i, found := slices.BinarySearchFunc(groups, t.Runs, func(g Group, runs int) int { return g.Runs - runs })
		if !found {
			groups = slices.Insert(groups, i, Group{Runs: t.Runs})
		}
		groups[i].Tests = append(groups[i].Tests, t.Name)
		cpu += time.Duration(t.Runs) * p.typicalRun(t)
	}
	return groups, cpu
}

// buildTime is the typical CPU time for compiling a submission to WebAssembly, and from there to native code.
const buildTime = 10 * time.Second

// typicalRun returns the typical CPU time of one run of a test.
func (p *Points) typicalRun(t *Test) time.Duration {
	_, unknown := suite.Find(t.ID)
	switch {
	case p.Service != "":
		return 2 * time.Second
	case strings.Contains(t.ID, "Churn"), strings.Contains(t.ID, "Figure8Unreliable"):
		return 2500 * time.Millisecond
	case unknown != nil, t.part >= 'C':
		return 300 * time.Millisecond
	}
	return 100 * time.Millisecond
}
