//go:build !js

package suite_test

import (
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/textbook"
	"tabraft/raft/testkit/must"
)

// unpersistedRaft is a Raft that saves to a private Persister instead of the tester's.
func unpersistedRaft(peers []*labrpc.ClientEnd, me int, _ *tester.Persister,
	applyCh chan textbook.ApplyMsg) *textbook.Raft {
	return textbook.Make(peers, me, tester.MakePersister(), applyCh)
}

func TestFindingDoesNotEndACompleteRun(t *testing.T) {
	for test, want := range map[string]suite.Verdict{"UnreliableAgree": suite.Passed, "Persist1": suite.Failed} {
		var early *suite.Failure
		report, err := suite.Run(suite.Options{Make: unpersistedRaft, Run: test, Seed: 1, Mode: suite.Complete,
			OnFinding: func(r suite.Result) { early = r.Failure }})
		must.Succeed(t, err)
		r := report.Results[0]
		found := r.Beyond
		if want == suite.Failed {
			found = r.Failure
		}
		if r.Verdict != want || r.Course != want || early == nil || r.Seconds <= early.At || found == nil ||
			!found.Names(early.Finding.Rule) || (found.Kind == rules.RuleBroken) != (want == suite.Passed) {
			t.Errorf("%s: the course says %s:\n%s", test, r.Course, r.Text(""))
		}
	}
}
