package grade

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// A run on an overloaded computer is not mistaken for an endless loop. Here the process exceeds its limit in wall-clock
// time, but uses almost no CPU time.
func TestBusyComputerFailsNoSubmission(t *testing.T) {
	points := &Points{Runs: 1}
	w := scriptedWorker(t, points, "read order\nsleep 0.5\necho '{\"verdict\":\"passed\"}'\nread order\n")
	w.Limit = 3 * time.Second
	done := &Test{ID: "InitialElection2A"}
	if err := w.runTest(t.Context(), done, points.needsRun); err != nil || done.Passed != 1 {
		t.Errorf("%+v, %v; want a run that passed", done, err)
	}
}

// scriptedWorker returns a worker whose sandbox is a shell script.
func scriptedWorker(t *testing.T, points *Points, script string) *worker {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the process is a shell script")
	}
	program := filepath.Join(t.TempDir(), "sandbox")
	must.Succeed(t, os.WriteFile(program, []byte("#!/bin/sh\necho\n"+script), 0o755))
	o := Options{Host: []string{program}, Limit: RunLimit, Points: points}
	w := &worker{grading: &grading{Options: o}, timeouts: &timeouts{}}
	t.Cleanup(w.stopHost)
	return w
}

func TestSandboxCrashFailsNoSubmission(t *testing.T) {
	points, test := &Points{Runs: 1}, &Test{}
	w := scriptedWorker(t, points, "read request\nexit 137\n")
	err := w.runTest(t.Context(), test, points.needsRun)
	if err != nil || test.Failure != nil || test.Untested == "" {
		t.Errorf("%+v, %v", test, err)
	}
}

// Whether a run ends within its CPU time depends on the computer, so it decides no points.
func TestOverlongRunIsNotCounted(t *testing.T) {
	points, test := &Points{Runs: 12}, &Test{}
	w := scriptedWorker(t, points, fmt.Sprintf("read request\necho 0\necho %d\nread request\n", 2*RunLimit))
	err := w.runTest(t.Context(), test, points.needsRun)
	if err != nil || test.Runs != 0 || test.Untested == "" {
		t.Errorf("%+v, %v", test, err)
	}
}
