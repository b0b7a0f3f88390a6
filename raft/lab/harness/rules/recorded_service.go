package rules

import (
	"cmp"
	"reflect"
	"slices"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/linearizability"
)

// explainService replaces the chain with the service's actions that led to a violation. This is a separate step
// because package causes finds the violation only after the timeline has been built.
// returned is the operation whose result is the violation, or nil.
func (r *Recording) explainService(events []TimelineEvent, cause *Finding, returned *linearizability.Op) {
	if r != nil && r.builder.submit != nil && cause.Label == LabelStalled { // the chain already shows where Submit waits
		return
	}
	r.replaceChain(events, func(q *chainBuilder) {
		q.addUnanswered(q.server(cause.Server), cause.Request)
		if cause.Read != nil {
			q.addRead(q.server(cause.Server), cause)
		} else if cause.Written != "" {
			q.addSecondCopy(q.server(cause.Server), cause.Written)
		}
		if len(q.chain) == 0 {
			q.addHandling(q.server(cause.Server), cause.Written)
		}
		if len(q.chain) == 0 && returned != nil {
			q.addClerksReturn(returned)
		} else if len(q.chain) == 0 {
			q.addLastStep(func(s *record.Step) bool {
				lane := q.laneOf(s.Server)
				isOffender := lane == cause.Server || cause.Server < 0 && lane >= firstClientLane
				return isOffender && (cause.At-s.At).Abs() < sameMoment
			})
		}
		q.addRequest(cause.Written)
	})
}

// explainClerk fills an empty chain with the leader's last reply, and the last step of a client.
func (r *Recording) explainClerk(events []TimelineEvent, client int) {
	if r != nil && len(r.Chain) == 0 {
		r.replaceChain(events, func(q *chainBuilder) {
			// The other servers are right to turn the client away.
			if leads := lastEvent(q.history, func(e *event) bool { return e.is(replied, appendEntries) }); leads != nil {
				q.addLastStep(func(s *record.Step) bool { return s.Server == leads.mark.Step.Server && s.Origin == nil })
			}
			q.addLastStep(func(s *record.Step) bool { return q.laneOf(s.Server) == firstClientLane+client })
		})
	}
}

func (r *Recording) replaceChain(events []TimelineEvent, explain query) {
	if r == nil || r.builder.lock != nil || r.builder.recorded.Panic != nil {
		return
	}
	record.Inspect(func(*record.Recording) {
		q := r.builder.newChain(r.builder.server(-1), r.builder.until)
		q.answer(explain)
		q.addLines(q.steps)
		for _, e := range events {
			q.linkRemarks(e)
		}
	})
}

// addLastStep adds the last write and the last line of the last matching step of a service or a Clerk.
func (q *chainBuilder) addLastStep(matches func(*record.Step) bool) {
	for _, s := range slices.Backward(q.steps) {
		if !s.OfService || !matches(s) {
			continue
		}
		for _, w := range slices.Backward(s.Writes) {
			if !w.Variable.OfRaft && w.Value != "" {
				q.add(w.Line, writeText(w))
				break
			}
		}
		q.addEnd(s, "")
		return
	}
}

// addClerksReturn adds the last line that a Clerk ran before an operation returned. The end of that step would be too
// late, because a step runs on into the client's next operation.
func (q *chainBuilder) addClerksReturn(op *linearizability.Op) {
	for e := range record.Executions(q.until) {
		isOfClerk := e.Step.OfService && q.laneOf(e.Step.Server) == firstClientLane+op.Client
		if isOfClerk && e.At <= op.Return && op.Return-e.At < sameMoment && !e.Unlocks() {
			q.add(e.Line, "reached this line").isPlace = true
			ran := slices.DeleteFunc(e.Step.Executions(), func(other *record.Execution) bool { return other.Seq > e.Seq })
			q.addLastHeld(ran, func(s *record.Site) bool { return s.Func == e.Func })
			return
		}
	}
}

// addHandling adds the line at which a server last stored a request's value, or the condition that skipped that line.
func (q *chainBuilder) addHandling(server *record.Server, written string) {
	stores := func(s *record.Site) bool {
		return slices.ContainsFunc(server.Variables, func(v *record.Variable) bool {
			return isStore(v) && assigns(v.Name)(s)
		})
	}
	hasValue := func(e *record.Execution) bool { return hasRequest(e, written) }
	for _, s := range slices.Backward(server.Steps) {
		if !s.OfService || s.End > q.until {
			continue
		}
		if q.whyNot(linesAbout(s.Executions(), hasValue), stores) {
			return
		}
	}
}

// linesAbout returns the executions from the first that has a certain request until that line takes another.
func linesAbout(ran []*record.Execution, hasIt func(*record.Execution) bool) []*record.Execution {
	first := slices.IndexFunc(ran, hasIt)
	if first < 0 {
		return nil
	}
	end := first + 1
	for end < len(ran) && ran[end].Site != ran[first].Site {
		end++
	}
	return ran[first:end]
}

// addRequest adds the line at which a Clerk put a value into a request.
func (q *chainBuilder) addRequest(written string) {
	isLiteral := func(o *record.Operand) bool { return o.Kind == record.Literal }
	for e := range record.Executions(q.until) {
		buildsRequest := e.Step.OfService && e.Has(isLiteral) && hasRequest(e, written)
		if buildsRequest && q.laneOf(e.Step.Server) >= firstClientLane {
			q.add(e.Line, "built the request")
			return
		}
	}
}

func hasRequest(e *record.Execution, written string) bool {
	return written != "" && slices.ContainsFunc(e.Values(), func(v *record.Value) bool {
		if v.Kind == record.Param { // a handler gets a pointer, whose source is a copy of the request
			v = cmp.Or(v.Source().Value(), v)
		}
		return holds(reflect.ValueOf(v.Data), written)
	})
}

// holds reports whether v or one of its fields is a string. It follows no pointers, whose targets may have changed.
func holds(v reflect.Value, text string) bool {
	switch v.Kind() {
	case reflect.String:
		return v.String() == text
	case reflect.Interface:
		return holds(v.Elem(), text)
	case reflect.Struct:
		for i := range v.NumField() {
			if holds(v.Field(i), text) {
				return true
			}
		}
	}
	return false
}
