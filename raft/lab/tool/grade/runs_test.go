package grade

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/util/must"
)

// Each string in results describes one test, with one character for each seed: a pass (.), a failure (X), or a pass
// that nearly ran out of time (o). All further runs pass. The first two tests are in part A, and the third in part B.
func TestFlakyTestsGetMoreRuns(t *testing.T) {
	always := strings.Repeat("X", 20)
	for _, test := range []struct {
		name, settings string
		rpcs           int
		results        [3]string
		runs           [3]int
		points         float64
	}{
		{"all pass", "", 5000, [3]string{}, [3]int{3, 3, 3}, 3},
		{"cheap tests run more often", "", 10, [3]string{}, [3]int{19, 19, 19}, 3},
		{"costly tests run less often", "", 30_000, [3]string{}, [3]int{1, 1, 1}, 3},
		{"two failures settle a test", "", 5000, [3]string{always}, [3]int{2, 3, 3}, 2},
		{"one failure in 20 is allowed", "", 5000, [3]string{".X"}, [3]int{20, 10, 3}, 3},
		{"a flaky test exposes its part", "", 5000, [3]string{"..X.X", ".......X...X"}, [3]int{5, 12, 3}, 1},
		{"a run near its deadline", "", 5000, [3]string{2: ".o....X..X"}, [3]int{3, 3, 10}, 2},
		{"proportional points need all runs", "reliable 0%", 5000, [3]string{"X.XXXX", always}, [3]int{20, 10, 3},
			1.75},
		{"an explicit number", "runs 20", 5000, [3]string{always}, [3]int{20, 20, 20}, 2},
	} {
		p, err := ParsePoints(nil, []byte(test.settings+"\nInitialElection 1\nReElection 1\nBasicAgree 1\n"))
		must.Succeed(t, err)
		m := &Scorecard{Tests: p.tests(nil)}
		var runs [3]int
		for more := true; more; {
			more = false
			needsRun := p.nextPhase(m.Tests)
			for i, one := range m.Tests {
				for ; needsRun(one); more = true {
					r := suite.Result{Verdict: suite.Passed, RPCs: test.rpcs}
					switch (test.results[i] + strings.Repeat(".", 20))[one.Runs] {
					case 'X':
						r.Verdict = suite.Failed
					case 'o':
						r.Gauges = []suite.Gauge{{Unit: "s", Value: 8, Limit: 10}}
					}
					one.add(builder.Result{Result: r})
				}
				runs[i] = one.Runs
			}
		}
		if p.score(m); runs != test.runs || m.Points != test.points {
			t.Errorf("%s: %v runs and %v points, want %v and %v", test.name, runs, m.Points, test.runs, test.points)
		}
	}
}

// The time budget goes to the fast tests, but a slow test still runs once.
func TestSamplesOfACoursesTestsShareABudget(t *testing.T) {
	p := &Points{Course: &Course{}, Runs: 20, Adaptive: true, Reliable: 0.95}
	var all []*Test
	rpcs := append(slices.Repeat([]int{100, 1000}, 12), 8000, 8000, 12_000)
	for range rpcs {
		all = append(all, &Test{ofCourse: true})
	}
	total := time.Duration(0)
	for more := true; more; {
		more, total = false, 0
		needsRun := p.nextPhase(all)
		for i, one := range all {
			for ; needsRun(one); more = true {
				one.add(builder.Result{Result: suite.Result{Verdict: suite.Passed, RPCs: rpcs[i]}})
			}
			total += one.Cost
		}
	}
	if total > courseBudget || total < courseBudget*9/10 || all[0].Runs < sampleRuns || all[len(all)-1].Runs != 1 {
		t.Errorf("they cost %v, with %d runs of a cheap test", total, all[0].Runs)
	}
}

// A Raft that fails only because the sandbox lacks a system call gets no grade, instead of 0 points.
func TestMissingSystemCallIsNoFailure(t *testing.T) {
	var test Test
	test.add(builder.CrashResult("InitialElection2A", 1, "2000/01/01 pipe: Not implemented on wasip1", ""))
	if test.Failure != nil || !strings.Contains(test.Untested, "pipe") {
		t.Errorf("%+v", test)
	}
}
