package rules

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file finds executions, writes and events in a recording. It adds nothing to a chain.

// ranFor returns the executions that led to a request, or that handled any other event.
func (q *chainBuilder) ranFor(e *event) []*record.Execution {
	step := cmp.Or(e.mark.Step, &record.Step{})
	ran := step.Executions()
	for e.kind == sent && step.Origin != nil && e.at-step.Origin.Step.At < handOver {
		step = step.Origin.Step
		ran = append(step.Executions(), ran...)
	}
	if e.isDelivery() && slices.ContainsFunc(ran, func(e *record.Execution) bool { return e.Sends }) {
		return q.ranBetween(ran[0].At, e.at+handOver) // another goroutine takes over
	}
	return ran
}

// stepOfCall returns another step of an event's RPC, or nil.
func (b *recordingBuilder) stepOfCall(of *event, kind eventKind) *event {
	return lastEvent(b.history, func(e *event) bool { return e.kind == kind && e.call == of.call })
}

// isRoutine reports whether a condition only tests for Kill, or is part of a loop over the peers.
func isRoutine(e *record.Execution) bool {
	const operandsOfKilled = 3 // as in rf.killed() == false
	onlyTestsKill := calls("killed")(e.Site) && len(e.Operands) <= operandsOfKilled
	loopsOverPeers := compares(e, "peers") && e.Result(0).Kind == "<"
	return onlyTestsKill || loopsOverPeers || compares(e, "me")
}

func compares(condition *record.Execution, name string) bool {
	return slices.ContainsFunc(condition.Result(0).Parts(), func(v *record.Value) bool { return v.Name == name })
}

// isArithmetic reports whether a line is in the student's own min or max.
func isArithmetic(e *record.Execution) bool {
	return strings.EqualFold(e.Func, "min") || strings.EqualFold(e.Func, "max")
}

// decider returns e or, if e is in a helper of one or two unconditional statements, the call of that helper.
func decider(e *record.Execution) *record.Execution {
	const maxSites = 3 // including the function's head
	isSetter := e.Caller != nil && e.LocalGuard() == nil && len(e.Function) <= maxSites
	if call := e.CalledBy.Execution(); isSetter && call != nil {
		return call
	}
	return e
}

// writes returns the offending server's writes of a variable before the violation, the latest first.
func (q *chainBuilder) writes(r role) (all []*record.Write) {
	const maxWrites = 500
	for w := named(q.offender, q.roles[r]).Before(q.before); w != nil && len(all) < maxWrites; w = w.Previous {
		if w.Value != "" {
			all = append(all, w)
		}
	}
	return all
}

// firstStep returns the step in which Make first ran on the offending server, or nil.
func (q *chainBuilder) firstStep() *record.Step {
	if len(q.offender.Variables) == 0 {
		return nil
	}
	return firstValue(q.offender.Variables[0].Last).Step
}

// lastRan returns the offending server's last matching execution before the violation, or nil.
func (q *chainBuilder) lastRan(matches func(*record.Execution) bool) *record.Execution {
	for e := range record.Executions(q.before) {
		if e.Step.Server == q.offender && matches(e) {
			return e
		}
	}
	return nil
}

// lastEvent returns the last of the events that have a step and match, or nil.
func lastEvent(events []event, matches func(*event) bool) *event {
	for i := len(events) - 1; i >= 0; i-- {
		if e := &events[i]; e.mark.Step != nil && e.mark.Step.Last.Stack != nil && matches(e) {
			return e
		}
	}
	return nil
}

// lastOuterLine returns a step's last line in its outermost function, other than an Unlock. That function need not be
// the step's first, because after a reply the step may begin inside a wrapper around Call.
func lastOuterLine(step *record.Step) record.Line {
	last := step.Last
	for _, e := range step.Executions() {
		if e.Depth() <= last.Depth() && !e.Unlocks() {
			last = e.Line
		}
	}
	return last
}

// ranBetween returns the offending server's executions in a span of time, in order.
func (q *chainBuilder) ranBetween(from, to time.Duration) (all []*record.Execution) {
	for e := range record.Executions(endOfRun) {
		if e.At < from {
			break
		}
		if e.Step.Server == q.offender && e.At <= to {
			all = append(all, e)
		}
	}
	slices.Reverse(all)
	return all
}

// lastOf returns the last of some executions whose statement is selected, or nil.
func lastOf(ran []*record.Execution, selected siteFilter) *record.Execution {
	for _, e := range slices.Backward(ran) {
		if selected(e.Site) {
			return e
		}
	}
	return nil
}

// outermostCall returns the line of the goroutine's first function that led to e, which may be e itself.
func outermostCall(e *record.Execution) *record.Execution {
	for e.Caller != nil && e.CalledBy.Execution() != nil {
		e = e.CalledBy.Execution()
	}
	return e
}
