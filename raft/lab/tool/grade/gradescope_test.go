package grade

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

// Gradescope shows nothing of a program that takes too long. So when the time is up, the tests that
// have run count, and the others say that they did not run.
func TestGradescopeTimeIsUp(t *testing.T) {
	tier.Lab(t)
	sources, err := mutants.TextbookFiles("../../../..")
	must.Succeed(t, err)
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, sources))
	points, err := ParsePoints([]byte("runs 1\nInitialElection 5\nReElection 5\nManyElections 5\n"))
	must.Succeed(t, err)
	ctx, stop := context.WithCancelCause(t.Context())
	o := Options{Points: points, Host: []string{os.Args[0]}, Parallel: 1, Lab: "http://localhost:8080/lab/",
		OnProgress: func(_ string, done, _ int) {
			if done == 1 {
				stop(context.DeadlineExceeded)
			}
		}}
	results := filepath.Join(t.TempDir(), "results.json")
	must.Succeed(t, GradeOne(ctx, dir, results, o))
	text, err := os.ReadFile(results)
	must.Succeed(t, err)
	var got struct {
		Score  float64
		Output string
		Tests  []struct{ Status, Output string }
	}
	if err := json.Unmarshal(text, &got); err != nil || got.Score != 5 || len(got.Tests) != 3 || !strings.Contains(got.Output, "time was up") ||
		got.Tests[0].Status != "passed" || got.Tests[1].Status != "failed" || got.Tests[2].Output != "It did not run." {
		t.Errorf("%+v, %v", got, err)
	}
}
