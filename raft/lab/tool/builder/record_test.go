package builder

import (
	"context"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

func TestRunThatCannotBeRecordedKeepsItsVerdictAndSaysWhy(t *testing.T) {
	for why, err := range map[string]error{
		"does not compile with the recorder's calls in it: a.go:1": &BuildError{"a.go:1\nb.go:2"},
		"took longer than":             context.DeadlineExceeded,
		"did not fail in the same way": nil,
	} {
		r := suite.Result{Verdict: suite.Failed, Failure: &suite.Failure{Message: "no leader"}}
		replay := func(context.Context, string, uint64, time.Duration) (Result, error) { return Result{}, err }
		r = Replay(replay).Record(t.Context(), Result{Result: r}).Result
		if text := r.Text(""); !strings.Contains(text, ": no leader") ||
			!strings.Contains(text, why) {
			t.Errorf("no %q in\n%s", why, text)
		}
	}
}

func TestReportComesWhollyFromTheFirstReplayThatFails(t *testing.T) {
	failed := func(run string, recording *rules.Recording) Result {
		return Result{Result: suite.Result{Verdict: suite.Failed, Failure: &suite.Failure{Message: run + " message",
			Harm: run + " harm", Trace: run + " diagram", Diagnosis: &rules.Finding{Text: run + " diagnosis"},
			Timeline: &rules.Timeline{Recording: recording}}}}
	}
	replays := []Result{{}, failed("second", &rules.Recording{}), failed("third", &rules.Recording{})}
	replay := func(context.Context, string, uint64, time.Duration) (r Result, _ error) {
		r, replays = replays[0], replays[1:]
		return r, nil
	}
	text := Replay(replay).Record(t.Context(), failed("first", nil)).Text("")
	if strings.Count(text, "second") != 4 || strings.Contains(text, "first") || strings.Contains(text, "third") {
		t.Error(text)
	}
}
