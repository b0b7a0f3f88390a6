package builder

import (
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

func TestSummaryAndReportStateEachRuleAndHarmOnce(t *testing.T) {
	found := func(test string, rule rules.Rule) suite.Result {
		f := rules.NewFinding(rule, "1", "a fact")
		return suite.Result{Test: test, Verdict: suite.Passed,
			Beyond: &suite.Failure{Message: f.Text, Finding: f, Diagnosis: f, Harm: "harm of " + rule.String()}}
	}
	var r Report
	for _, next := range []suite.Result{found("A", rules.DoubleVote), found("B", rules.DoubleVote),
		found("C", rules.LogNotSaved), {Test: "D", Verdict: suite.Failed, Failure: &suite.Failure{}}} {
		r.Results = append(r.Results, Result{Result: next})
		text := r.Summary() + r.Shown().Report("")
		for _, x := range r.Results {
			if f := x.Beyond; f != nil && (strings.Count(text, f.Harm) != 1 || strings.Count(text, f.Finding.Sentence) != 1) {
				t.Errorf("the finding of %s is not stated once:\n%s", x.Test, text)
			}
		}
	}
}

func TestOnlyTheShownRunKeepsItsWholeOutput(t *testing.T) {
	report := Report{cases: suite.Cases()}
	first, second := report.cases[0].ID(), report.cases[1].ID()
	for seed, test := range []string{second, first, first, first, second} {
		failure := &suite.Failure{At: []float64{1, 5, 2, 3, 1}[seed]}
		report.add(Result{Result: suite.Result{Test: test, Seed: uint64(seed), Failure: failure}, WholeOutput: "text"})
	}
	report.sort()
	for _, r := range report.Results {
		if isShown := r.Seed == report.Shown().Seed; isShown != (r.WholeOutput != "") {
			t.Errorf("seed %d has the output %q", r.Seed, r.WholeOutput)
		}
	}
}
