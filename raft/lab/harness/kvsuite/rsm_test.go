package kvsuite_test

import (
	"strings"
	"testing"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/service/kvraft1/rsm"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
	"tabraft/raft/testkit/must"
)

// raftOf2025 is the course's raftapi.Raft of 2025, which has Kill. ownErr is a student's own copy of rpc.Err.
type (
	raftOf2025 interface {
		raftapi.Raft
		Kill()
	}
	ownErr   string
	ownTypes struct{ *rsm.RSM }
)

func (r ownTypes) Raft() raftOf2025 { return r.RSM.Raft().(raftOf2025) }

func (r ownTypes) Submit(req any) (ownErr, any) {
	err, result := r.RSM.Submit(req)
	return ownErr(err), result
}

// runRSM runs Basic4A on the reference rsm, after passing it through wrap.
func runRSM(t *testing.T, wrap func(*rsm.RSM) any) suite.Report {
	start := func(ends []*labrpc.ClientEnd, me int, p *tester.Persister, maxState int, sm rsm.StateMachine) any {
		return wrap(rsm.MakeRSM(ends, me, p, maxState, sm))
	}
	lab := kvsuite.Lab{{Kind: course.RSM, Year: 2025, Start: start, Op: rsm.Op{}}}
	report, err := suite.Run(suite.Options{Make: lab, Run: "Basic4A", Seed: 1})
	must.Succeed(t, err)
	return report
}

func TestRSMWithTheCheckoutsOwnTypesPasses(t *testing.T) {
	if r := runRSM(t, func(r *rsm.RSM) any { return ownTypes{r} }).Results[0]; r.Verdict != suite.Passed {
		t.Error(r.Text(""))
	}
}

func TestPanicInTheLabGivesNoVerdict(t *testing.T) {
	report := runRSM(t, func(*rsm.RSM) any { return "no rsm" })
	r := report.Results[0]
	if r.Verdict != suite.Untested || r.Failure != nil || report.Passed() ||
		!strings.Contains(r.Text(""), "could not be tested") || !strings.Contains(r.Why, "lacks the method Submit") {
		t.Errorf("%s: %s", r.Verdict, r.Text(""))
	}
}
