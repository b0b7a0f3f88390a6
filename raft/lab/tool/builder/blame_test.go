package builder

import (
	"slices"
	"testing"

	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

// Rerunning a service on a correct Raft shows whether the bug is in the service or in the student's Raft.
func TestCompare(t *testing.T) {
	passed := Result{Result: suite.Result{Verdict: suite.Passed}}
	failed := Result{Result: suite.Result{Verdict: suite.Failed, Failure: &suite.Failure{}}}
	unread := Result{Result: suite.Result{Verdict: suite.Failed, Failure: &suite.Failure{
		Finding: &rules.Finding{Rule: causes.SnapshotNotRead},
	}}}
	panicked := Result{Result: suite.Result{Verdict: suite.Failed, Failure: &suite.Failure{
		Kind: rules.Panicked, Stacks: "client 0 runs\n    kvraft.(*Clerk).Put (client.go:9)\n",
	}}}
	four := func(r Result) []Result { return slices.Repeat([]Result{r}, 4) }
	for _, c := range []struct {
		textbooks  []Result
		failed, of int
		want       Fault
	}{
		{four(failed), 0, 0, Service}, {four(unread), 4, 4, Unknown}, {four(passed), 0, 0, ""},
		{four(passed), 4, 4, Raft}, {four(passed), 1, 4, Unknown}, {append(four(passed), failed), 4, 4, Service},
		{four(panicked), 4, 4, Unknown},
	} {
		if b := BlameFromRuns(failed, c.textbooks, c.failed, c.of); b.Fault != c.want {
			t.Errorf("%d of %d fail, and it is %q: %s; want %q", c.failed, c.of, b.Fault, b.Text, c.want)
		}
	}
}

func TestPanicInARaftHandlerIsBlamedOnTheRaft(t *testing.T) {
	for call, want := range map[string]bool{"Raft.AppendEntries": true, "KVServer.Get": false} {
		f := &suite.Failure{Kind: rules.Panicked, Message: "server 1 panicked in " + call + ": index out of range"}
		if b := BlameFromReport(Result{Result: suite.Result{Failure: f}}); (b != nil && b.Fault == Raft) != want {
			t.Errorf("%s: %+v", call, b)
		}
	}
}
