package engine

import (
	"slices"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/unsent"
	"tabraft/raft/linearizability"
)

// Evidence is what is known about a failure. Each source fills in its own fields, and Diagnose chooses among them. The
// lab's tests and a course's own tests (package probe) have the same sources. Any field but Failure may be empty.
type Evidence struct {
	// Failure is what the failed check has observed, or the result of an earlier Diagnose.
	Failure Failure

	// Raft is the explanation of the Raft's observer, with the diagram.
	Raft *rules.Explanation
	// NotYet is what has not happened in the whole run of a Raft's test.
	NotYet *rules.NotYet
	// Unsent lists the unexported fields that have lost a value.
	Unsent []unsent.Field
	// ShortWait is the wait of a loop that hardly waits, and FailedCall the first Call that could not succeed.
	ShortWait, FailedCall *Slip
	// HasDelayed is set if the seed has delayed a goroutine.
	HasDelayed bool
	// FirstFinding is the run's first finding, which was diagnosed when it occurred.
	FirstFinding *Failure

	// OfService is set for the test of a service, to which the rest of this group belongs.
	OfService bool
	// Service is the rule that the service has violated, or a fact without a rule.
	Service *rules.Finding
	// GroupIsStuck is set if Raft is about a group that has no leader, or does not reply.
	GroupIsStuck bool
	// WaitingClient names an operation that has not returned.
	WaitingClient *rules.Finding
	// Contradiction describes the operations that are not linearizable.
	Contradiction string
	// EmptyMethods names the skeleton's methods that were called, and only return.
	EmptyMethods *rules.NotYet

	// Only a host knows the rest, from the source code or from another run.

	// Field is the declaration of one of the fields in Failure.Unsent.
	Field *unsent.Declaration
	// LoopStart is the line at which Failure.Loop begins.
	LoopStart *rules.Code
	// Line is the line that has violated the likeliest rule in a run with stack traces.
	Line *rules.Code
	// Aimed is the failure of a run in mode Aimed.
	Aimed *Failure
}

// A blockage is what the stacks suggest about goroutines that wait. It is a guess, because a mutex does not record its
// holder.
type blockage struct {
	finding *rules.Finding
	code    *rules.Code // may be nil
	clause  string      // continues the failure's message, or is ""
}

// noteLock records the lock for which goroutines wait, and reports whether there is one.
func (f *Failure) noteLock(s stacks) bool {
	clause, finding, holder := s.explainLock()
	if clause == "" {
		return false
	}
	f.Stacks, f.Server = s.ofLockers().studentsText(), holder.server
	f.blockage = &blockage{finding, holder.code(), clause}
	return true
}

// addRaft adds the explanation of an observer. kind is the failure's kind from the Raft's point of view.
func (b *Base) addRaft(e *Evidence, watch *rules.Observer, kind rules.Kind) {
	f := &e.Failure
	if f.Kind == rules.TooMuchWork {
		f.Code = b.meter.busiestSender()
	}
	if kind == rules.TooMuchWork && b.meter.stuck.Load() != nil {
		kind = rules.NoAgreement // the test would have waited in vain for the server that is stuck
	}
	waited := slices.Contains([]rules.Kind{rules.NoLeader, rules.NoAgreement, rules.Timeout, rules.Stalled}, kind)
	if server := watch.Unresponsive(); waited && server != "" && f.Stacks == "" {
		if f.noteLock(b.stacks().ofServer(server)) {
			f.blockage.clause = "" // the test's own message is complete
		}
	}
	e.Raft = new(watch.Explain(kind))
	if f.blockage != nil && e.Raft.Timeline.Recording == nil {
		e.Raft.Timeline = watch.Timeline(f.blockage.finding)
	}
	e.Unsent = unsent.Fields(watch.SawRestart())
	e.ShortWait, e.FailedCall = b.meter.shortWaits.slip(), b.failedCall.Load().slip()
}

// Culprit says whose finding Diagnose prefers, so that a source can draw the diagram for it. service is e.Service or
// nil, and isRaft is set if the likeliest rule is the Raft's.
func (e Evidence) Culprit() (service *rules.Finding, isRaft bool) {
	f := Diagnose(e)
	if e.Service != nil && (f.Finding == e.Service || f.Diagnosis == e.Service) {
		return e.Service, false
	}
	return nil, f.Finding != nil
}

// handlingTime is long enough for a leader to commit and apply a request, even if some messages are lost.
const handlingTime = 500 * time.Millisecond

// AddClients adds a service's clients to the diagram of e.Raft, and with them the lines of the service and the Clerk.
// group is nil if there are several.
func (e *Evidence) AddClients(group *rules.Observer, ops []linearizability.Op, verdict linearizability.Verdict) {
	why, isRaft := e.Culprit()
	if isRaft {
		verdict = linearizability.Verdict{} // the timeline ends with the Raft's violation
	}
	// A test fails long after a wrong reply or an unanswered request, so the last events of the run are irrelevant.
	var end time.Duration
	if len(verdict.Ops) > 0 {
		end = ops[verdict.Last].Return
	} else if why != nil && len(why.Request) > 0 {
		end = why.At + handlingTime
	}
	if group != nil && end > 0 {
		if t := group.TimelineUntil(end); len(t.Events) > 0 {
			e.Raft.Timeline = t
		}
	}
	waiting := slices.IndexFunc(ops, func(op linearizability.Op) bool {
		return op.Return == 0 && e.Failure.At-op.Call.Seconds() > rules.StuckAfter.Seconds()
	})
	if waiting >= 0 && len(verdict.Ops) == 0 {
		e.WaitingClient = rules.NotReturned(ops[waiting])
	}
	e.Raft.Timeline.AddClientOps(ops, verdict, why)
}

// WithHarm returns f, the first finding of a run, with a safety violation that has followed it. If the observer
// attributes the violation to a different rule, the result is about that rule.
func (f Failure) WithHarm(harm string, watch *rules.Observer) *Failure {
	if f.Harm != "" {
		return &f
	}
	f.Harm = harm
	raft := watch.Explain(rules.RuleBroken)
	if raft.Finding == nil || f.Finding == nil || raft.Finding.Rule == f.Finding.Rule {
		return &f
	}
	observed := Failure{Kind: f.Kind, Message: raft.Finding.Text, At: raft.Finding.At.Seconds(), Harm: harm,
		Unsent: f.Unsent, AfterSnapshot: f.AfterSnapshot}
	return Diagnose(Evidence{Failure: observed, Raft: &raft, NotYet: f.NotYet})
}
