package grade

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"tabraft/raft/util/must"
)

// A run on an overloaded computer is not mistaken for an endless loop. Here the process exceeds its limit in wall-clock
// time, but uses almost no CPU time.
func TestBusyComputerFailsNoSubmission(t *testing.T) {
	points := &Points{Runs: 1}
	w := scriptedWorker(t, points, "read order\nsleep 0.5\necho '{\"verdict\":\"passed\"}'\nread order\n")
	w.Limit = 900 * time.Millisecond
	done := &Test{ID: "InitialElection2A"}
	if err := w.runTest(t.Context(), done, points.needsRun(nil)); err != nil || done.Passed != 1 {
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
	err := w.runTest(t.Context(), test, points.needsRun(nil))
	if err != nil || test.Failure != nil || test.Untested == "" {
		t.Errorf("%+v, %v", test, err)
	}
}

// A failure is confirmed by a run in real time. Such a run is slow, so it is deferred until every test has run once.
func TestFailuresAreConfirmedAfterTheFirstRuns(t *testing.T) {
	points := &Points{Course: &Course{}, Runs: 1, Reliable: 1}
	w := scriptedWorker(t, points, `while read request; do case $request in
		*'"slow"'*'"real"'*) echo '{"verdict":"passed"}';;
		*) echo '{"verdict":"failed","failure":{}}';;
	esac; done`)
	all := []*Test{{ID: "slow"}, {ID: "wrong"}}
	for _, want := range []string{"1 0 true, 1 0 true, ", "1 1 false, 1 0 false, "} {
		got, needsRun := "", points.nextPhase(all)
		for _, test := range all {
			must.Succeed(t, w.runTest(t.Context(), test, needsRun))
			got += fmt.Sprintf("%d %d %v, ", test.Runs, test.Passed, test.Unconfirmed)
		}
		if got != want {
			t.Errorf("runs, passes and whether a failure is unconfirmed: %s; want %s", got, want)
		}
	}
	if all[0].Failure != nil || all[0].Overturned != 1 || !all[1].Confirmed {
		t.Errorf("%+v, %+v", all[0], all[1])
	}
}
