package rules

import (
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// ErrorField returns the name of the field in which a service's reply has its error, or "".
func ErrorField(reply any) string {
	if t := reflect.TypeOf(reply); t != nil && t.Kind() == reflect.Struct {
		for _, field := range reflect.VisibleFields(t) {
			if field.IsExported() && strings.Contains(strings.ToLower(field.Name), "err") {
				return field.Name
			}
		}
	}
	return ""
}

// explainRetry replaces the chain with the lines behind the reply that a client got at some time, and with the Clerk's
// tests of that reply. It names no line to start at, because the line that refuses a request is usually correct.
func (r *Recording) explainRetry(events []TimelineEvent, client int, at time.Duration) {
	if r == nil || r.builder.lock != nil || r.builder.submit != nil { // those chains show who is blocked
		return
	}
	r.replaceChain(events, func(q *chainBuilder) {
		var later []*record.Execution // the Clerk's lines from one call to the next, the latest first
		for e := range record.Executions(q.until) {
			if e.Step.Server == nil || q.laneOf(e.Step.Server) != firstClientLane+client {
				continue
			}
			later = append(later, e)
			if reply := e.Reply(); reply != nil && e.At > at {
				later = nil
			} else if reply != nil {
				q.addChoiceOfError(reply)
				q.addTestsOfReply(later, serverOf(reply.Ref), at)
				break
			}
		}
		for i := range q.chain { // their other sources would lead into the Raft
			q.chain[i].isPlace = true
		}
	})
	r.Code, r.Start = nil, 0
}

// addChoiceOfError adds the line that chose a reply's error, and the condition behind that choice.
func (q *chainBuilder) addChoiceOfError(reply *record.Value) {
	field := ErrorField(reply.Data)
	chosen := originOfField(reply, field)
	if chosen == nil {
		return
	}
	// The error may be a default, which a later line would have replaced.
	rest := slices.DeleteFunc(chosen.Step.Executions(), func(e *record.Execution) bool {
		return e.ID <= chosen.ID || e.CalledBy != chosen.CalledBy
	})
	if !q.addBlocker(rest, assigns(field)) {
		q.addGuard(chosen)
	}
	// Nearly every reply depends on what Start returned, and the Raft's reasons for that explain nothing.
	q.chain = slices.DeleteFunc(q.chain, func(r Remark) bool { return r.line.Package() != chosen.Package() })
	q.addServicesWrites()
	q.addStatement(chosen)
}

// addServicesWrites adds the last writes of the service's variables on which the chain's conditions depend.
func (q *chainBuilder) addServicesWrites() {
	for _, condition := range q.chain {
		for _, operand := range condition.relevantValues() {
			for _, v := range flowInto(operand) {
				if e := v.Ref.Execution(); v.Variable != nil && !v.Variable.OfRaft && !v.IsWrite() {
					q.addLastWrite(read{e.Step.Server, v.Variable, e.Seq, v})
				}
			}
		}
	}
}

// originOfField follows a field of a struct back through its copies on one server. It returns the first line that had
// the value, or nil.
func originOfField(v *record.Value, field string) *record.Execution {
	origin := v.Ref
	for i := 0; i < maxFlow && v != nil; i++ {
		source := v.Field(field)
		if source.ID == 0 || source == v.Ref {
			source = v.Source()
		}
		if inputs := v.Inputs(); source.ID == 0 && len(inputs) == 1 { // a conversion or a type assertion
			source = inputs[0].Ref
		}
		if source.Execution() == nil || serverOf(source) != serverOf(origin) {
			break
		}
		origin, v = source, source.Value()
	}
	return origin.Execution()
}

// addTestsOfReply adds a Clerk's conditions on values from a server. lines has the latest first.
func (q *chainBuilder) addTestsOfReply(lines []*record.Execution, server *record.Server, at time.Duration) {
	isFromServer := func(v *record.Value) bool { return serverOf(v.Source()) == server }
	for _, e := range slices.Backward(lines) {
		if e.IsDecision() && slices.ContainsFunc(flowInto(e.Result(0)), isFromServer) {
			r := q.add(e.Line, q.statementText(e))
			r.At, r.order = max(r.At, milliseconds(at)), math.MaxInt32 // the line may have begun with the call
		}
	}
}
