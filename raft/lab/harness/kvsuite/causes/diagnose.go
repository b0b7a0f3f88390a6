package causes

import (
	"cmp"
	"time"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

// The ways in which a service's test can fail, in addition to those in package rules. The values appear in JSON
// results.
const (
	WrongAnswer rules.Kind = "wrong answer of the service"
	NoAnswer    rules.Kind = "no answer"
	Minority    rules.Kind = "an answer without a majority"
	TooSlow     rules.Kind = "too slow"
	WrongConfig rules.Kind = "a wrong configuration"
	StaysLarge  rules.Kind = "moved data stays behind"
)

// A Symptom describes a test failure, together with the clients' history. The test may be the lab's or a course's own.
type Symptom struct {
	Kind    rules.Kind
	Message string
	At      time.Duration
	Ops     []linearizability.Op
	Verdict linearizability.Verdict
}

func (s Symptom) waits() bool { return s.Kind == NoAnswer || s.Kind == rules.Timeout }

// raftKind maps the symptom to the kind of failure that a Raft test would report, assuming that the Raft makes
// progress. It returns NoAnswer if no rule of Raft can explain the symptom.
func (s Symptom) raftKind() rules.Kind {
	switch s.Kind {
	case rules.Contradiction, WrongAnswer, Minority:
		return rules.Contradiction
	case rules.RuleBroken, rules.Panicked, rules.Blocked, rules.LogTooLarge:
		return s.Kind
	}
	return NoAnswer
}

// RaftKind returns the kind of failure that a Raft test would report, which determines the rules of Raft that can
// explain the symptom.
func (r *Recorder) RaftKind(s Symptom) rules.Kind {
	if s.waits() && r.RaftStalled(s.Ops, s.At) {
		return rules.Stalled
	}
	return s.raftKind()
}

// Explain returns the violation that explains a symptom of an unsharded service, or nil.
func (r *Recorder) Explain(s Symptom) *rules.Finding {
	if r.RaftKind(s) == rules.Stalled {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch l := r.analyze(s.Ops); s.Kind {
	case rules.Contradiction:
		return l.contradiction(s.Verdict)
	case WrongAnswer:
		return l.versions()
	case Minority:
		return l.withoutMajority()
	case NoAnswer, rules.Timeout:
		return l.unanswered(s.At)
	case TooSlow:
		return l.slow()
	case rules.LogTooLarge:
		return l.missingSnapshot()
	case rules.Panicked:
		return Panicked(s.Message)
	}
	return nil
}

// Stall describes an operation of an unsharded service that has waited for rules.StallAfter, or returns nil. Unlike
// Explain, it may be called in the middle of a run, which it does not change.
func (r *Recorder) Stall(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	return stallOf(ops, now, func() *rules.Finding { return r.analyze(ops).unanswered(now) })
}

// BareStall is like Recorder.Stall, for a service whose requests cannot be interpreted.
func BareStall(ops []linearizability.Op, now time.Duration) *rules.Finding {
	if op := waiting(ops, now); op >= 0 && now-ops[op].Call >= rules.StallAfter {
		return rules.NotReturned(ops[op])
	}
	return nil
}

// stallOf is like BareStall, but prefers the result of explain, which may be nil.
func stallOf(ops []linearizability.Op, now time.Duration, explain func() *rules.Finding) *rules.Finding {
	stall := BareStall(ops, now)
	if stall != nil {
		record.Aside(func() { stall = cmp.Or(explain(), stall) })
	}
	return stall
}
