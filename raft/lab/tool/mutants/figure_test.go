package mutants

import (
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/builder"
)

// Every rule that a report attributes to Figure 2 belongs to one statement, and every statement has a coverage point.
func TestFigure2IsComplete(t *testing.T) {
	in := map[rules.Rule]int{}
	for _, s := range Figure2() {
		if len(s.Coverage) == 0 {
			t.Errorf("nothing shows whether a Raft keeps %q", s.Text)
		}
		for _, r := range s.Rules {
			in[r]++
		}
	}
	for _, r := range rules.All() {
		_, where := r.Statement()
		if n := in[r]; n > 1 || n == 0 && strings.HasPrefix(where, "Figure 2") && !r.IsForService() {
			t.Errorf("%s is in %d statements", r, n)
		}
	}
}

// checkCoverage checks that, with a correct Raft, each test listed in Figure2 reaches its coverage point.
func checkCoverage(t *testing.T, program string) {
	t.Helper()
	results := map[string][]builder.Result{}
	for _, s := range Figure2() {
		for _, trial := range s.Coverage {
			if results[trial.Test] == nil {
				results[trial.Test] = run(t, program, only(trial.Test), sampleSeeds)
			}
			if !slices.ContainsFunc(results[trial.Test], func(r builder.Result) bool {
				return slices.Contains(r.Trials,
					trial.Point)
			}) {
				t.Errorf("%s does not bring this about: %s", trial.Test, trial.Point)
			}
		}
	}
}
