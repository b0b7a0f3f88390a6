package builder

import (
	"context"
	"errors"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

func TestOnlyARaceInTheExtraRunChangesAVerdict(t *testing.T) {
	failed := func(kind rules.Kind) Result {
		return Result{Result: suite.Result{Verdict: suite.Failed, Failure: &suite.Failure{Kind: kind}}}
	}
	passed := Result{Result: suite.Result{Verdict: suite.Passed}}
	for name, c := range map[string]struct {
		extra   Result
		err     error
		verdict suite.Verdict
		warning string
	}{
		"passes":          {passed, nil, suite.Passed, ""},
		"has a race":      {failed(rules.DataRace), nil, suite.Failed, ""},
		"panics":          {failed(rules.Panicked), nil, suite.Passed, "not checked for data races"},
		"reaches a limit": {failed(rules.TooMuchWork), nil, suite.Passed, "not checked for data races"},
		"cannot start":    {Result{}, errors.New("no memory"), suite.Passed, "did not finish: no memory"},
	} {
		check := RaceCheck(func(context.Context, suite.Case, uint64) (Result, error) { return c.extra, c.err })
		r := check.after(t.Context(), suite.Case{}, passed)
		warnings := strings.Join(r.Warnings, "\n")
		if r.Verdict != c.verdict || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("an extra run that %s: %s, with the warnings %q", name, r.Verdict, warnings)
		}
	}
}

func TestFailedRunsAreCheckedUnlessTheyReachedALimit(t *testing.T) {
	report := &Report{}
	for _, f := range []struct {
		test    string
		failure *suite.Failure
	}{
		{"Spins", &suite.Failure{Kind: rules.Spin}},
		{"Works", &suite.Failure{Kind: rules.TooMuchWork}},
		{"Hangs", &suite.Failure{Kind: rules.Timeout}},
		{"Grows", CrashResult("Grows", 1, suite.AtMaxMemory+"\n", "").Failure},
		{"Passes", nil},
		{"Clean", &suite.Failure{Kind: rules.NoLeader}},
		{"Clean", &suite.Failure{Kind: rules.NoLeader}},
		{"Racy", &suite.Failure{Kind: rules.Panicked}},
		{"Later", &suite.Failure{Kind: rules.NoLeader}},
	} {
		report.cases = append(report.cases, suite.Case{Name: f.test, Service: true})
		report.Results = append(report.Results, Result{Result: suite.Result{Test: f.test, Failure: f.failure}})
	}
	var checked []string
	check := RaceCheck(func(_ context.Context, test suite.Case, _ uint64) (r Result, err error) {
		checked = append(checked, test.Name)
		if test.Name == "Racy" {
			r.Failure = &suite.Failure{Kind: rules.DataRace}
		}
		return r, nil
	})
	failed, race := check.BehindFailure(t.Context(), report)
	if race == nil || failed.Test != "Racy" || strings.Join(checked, " ") != "Clean Racy" {
		t.Errorf("checked %v, and found %v in %v", checked, race, failed)
	}
}
