package grade

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"tabraft/raft/util/must"
)

// A run that waits for a busy computer is no endless loop. Here the process needs longer than its limit, but hardly any
// processor time.
func TestBusyComputerFailsNobody(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the slow process is a shell script")
	}
	slow := filepath.Join(t.TempDir(), "slow")
	script := "#!/bin/sh\necho\nread order\nsleep 0.5\necho '{\"verdict\":\"passed\"}'\nread order\n"
	must.Succeed(t, os.WriteFile(slow, []byte(script), 0o755))
	points := &Points{Runs: 1}
	o := Options{Host: []string{slow}, Limit: 900 * time.Millisecond, Points: points}
	w := &worker{grading: &grading{Options: o}, timeouts: &timeouts{}}
	defer w.stopHost()
	done := &Test{ID: "InitialElection2A"}
	if err := w.runTest(t.Context(), done, points.needsRun(nil)); err != nil || done.Passed != 1 {
		t.Errorf("%+v, %v; want a run that passed", done, err)
	}
}
