package rules

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// A read that lacks an acknowledged write has one of three causes, which look alike to a client: the server never
// stored the value, it removed the value again, or it has the value and replied with something else. This file tells
// them apart.

// A Read describes a read whose result lacks Finding.Written.
type Read struct {
	Key       string
	RepliedAt time.Duration
	// OtherPuts has the values of the key's Puts with which the read's result does not begin.
	OtherPuts []string
	// IfStored replaces the finding if a recording shows that the server had the value when it replied.
	IfStored *Finding
}

// addRead adds the lines with which a server replied although it had the value or that of a later Put, or else the line
// that removed the value. It adds nothing if the server never stored the value.
func (q *chainBuilder) addRead(server *record.Server, cause *Finding) {
	var later *record.Value // the change of the key that followed the one in question
	for e := range record.Executions(q.until) {
		if e.Step.Server != server || e.At > cause.Read.RepliedAt+sameMoment {
			continue
		}
		switch change := changeOfKey(e, cause.Read.Key); {
		case change == nil:
		case !change.IsWrite() || !q.includes(change, cause.Written):
			later = change
		case later != nil && storesAnyOf(later, cause.Read.OtherPuts):
			// A Put is right to replace the value. The read lacks that one too, so its result came from elsewhere.
			q.addReply(server, cause.Read)
			q.add(e.Line, q.statementText(e)).isPlace = true
			return
		case later != nil:
			q.why(later.Ref.Execution())
			q.addStatement(e)
			return
		default:
			q.addReply(server, cause.Read)
			q.add(e.Line, q.statementText(e)).isPlace = true
			*cause = *cause.Read.IfStored
			return
		}
	}
}

// addSecondCopy adds the first line at which a server stored a value that contains a text twice, if there is one.
func (q *chainBuilder) addSecondCopy(server *record.Server, text string) {
	hasTwice := func(part string) bool { return strings.Count(part, text) > 1 }
	storesTwice := func(v *record.Value) bool {
		return isStore(v.Variable) && v.IsWrite() && !replacesStore(v) &&
			slices.ContainsFunc(scalarsOf(reflect.ValueOf(v.Data)), hasTwice)
	}
	var first *record.Execution
	for e := range record.Executions(q.until) { // the latest comes first
		if e.Step.Server == server && slices.ContainsFunc(e.Values(), storesTwice) {
			first = e
		}
	}
	if first != nil {
		q.why(first)
	}
}

// isStore reports whether a variable, which may be nil, is a service's map with strings as keys.
func isStore(v *record.Variable) bool {
	isServicesMap := v != nil && !v.OfRaft && v.GoType != nil && v.GoType.Kind() == reflect.Map
	return isServicesMap && v.GoType.Key().Kind() == reflect.String
}

// changeOfKey returns the operand with which a line has assigned or deleted a key, or replaced a whole store, or nil.
func changeOfKey(e *record.Execution, key string) *record.Value {
	for _, v := range e.Values() {
		changes := isStore(v.Variable) && (v.IsWrite() || calls("delete")(e.Site))
		if changes && (replacesStore(v) || hasRequest(e, key)) {
			return v
		}
	}
	return nil
}

func storesAnyOf(change *record.Value, values []string) bool {
	return slices.ContainsFunc(values, func(value string) bool { return holds(reflect.ValueOf(change.Data), value) })
}

func replacesStore(v *record.Value) bool {
	return v.IsWrite() && reflect.TypeOf(v.Data) == v.Variable.GoType
}

// includes reports whether a write has left a text in the store.
func (b *recordingBuilder) includes(write *record.Value, text string) bool {
	hasText := func(part string) bool { return strings.Contains(part, text) }
	if replacesStore(write) { // the map has changed since, so only its recorded text says what it had
		w := write.Variable.Before(write.Ref.Execution().Step.End)
		return w != nil && hasText(w.Value)
	}
	return slices.ContainsFunc(scalarsOf(reflect.ValueOf(write.Data)), hasText)
}

// addReply adds the line that gave a read's reply its value or, if there is none, the handler's last line.
func (q *chainBuilder) addReply(server *record.Server, read *Read) {
	var handler *record.Step
	for e := range record.Executions(q.until) {
		if e.At < read.RepliedAt-sameMoment {
			break
		}
		isHandler := e.Step.Server == server && e.Step.OfService && e.Step.Origin == nil
		if !isHandler || e.At > read.RepliedAt+sameMoment {
			continue
		}
		// One batch of entries can answer several requests at the same moment.
		if head := outermostCall(e); handler == nil || head.Name() == "Get" && hasRequest(head, read.Key) {
			handler = e.Step
		}
	}
	if handler == nil {
		return
	}
	// The step may begin inside the call in which the handler has waited for its result.
	ran := handler.Executions()
	call := outermostCall(ran[0])
	for _, e := range slices.Backward(append([]*record.Execution{call}, ran...)) {
		for _, v := range e.Values() {
			if v.IsWrite() && v.Name == "Value" {
				q.add(e.Line, fmt.Sprintf("set `%s` to %s", v.Text, brief(q.recorded.TextOf(v)))).only = v
				return
			}
		}
	}
	if call != ran[0] {
		q.add(call.Line, "made this call, and then replied without that value").isPlace = true
	} else {
		q.addEnd(handler, ", and replied without that value")
	}
}
