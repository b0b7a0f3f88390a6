package builder

import (
	"context"
	"strings"
	"testing"
	"time"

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
		Replay(replay).Record(t.Context(), r)
		if text := r.Text(""); !strings.Contains(text, "FAILED after 0.000 s: no leader") ||
			!strings.Contains(text, why) {
			t.Errorf("no %q in\n%s", why, text)
		}
	}
}
