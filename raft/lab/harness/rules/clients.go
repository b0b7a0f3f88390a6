package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/linearizability"
)

// NotLinearizable is the value of the key "rule" in the last event of a timeline whose client history is not
// linearizable.
const NotLinearizable = "not linearizable"

// A Note describes an event of a service that Raft's messages do not show.
type Note struct {
	At     time.Duration
	Server int // -1 if unknown
	Text   string
	// Actor, if set, names a group of servers or the configuration store, which gets a column of its own.
	Actor string
}

// event returns the note as evidence for a timeline. part is "evidence" or "fault".
func (n Note) event(part string) mergedEvent {
	return mergedEvent{TimelineEvent{"kind": "note", "text": n.Text, "by": "test", "server": serverOrNil(n.Server),
		"at": milliseconds(n.At), "proof": true, "service": part}, true, -1}
}

// AddClientOps adds the operations of a service's clients to the timeline. If the history is not linearizable, it adds
// only the operations on the affected key, and ends the timeline with that violation. cause, if not nil, is the
// service's bug, and becomes a note.
func (t *Timeline) AddClientOps(ops []linearizability.Op, verdict linearizability.Verdict, cause *Finding) {
	violated := len(verdict.Ops) > 0
	if n := len(t.Events); violated && n > 0 && t.Events[n-1]["kind"] == "broken" {
		t.Events = t.Events[:n-1]
	}
	start := 0.0
	if len(t.Events) > 0 {
		start = t.Events[0].at()
	}
	added := clientEvents(ops, verdict, start)
	t.explainClients(ops, cause, violated)
	if cause != nil && cause.IsRetry && cause.Rule == "" { // the timeline has no bug to show
		cause = nil
	}
	if cause != nil {
		for _, note := range cause.Notes {
			if note.Actor != "" {
				note.Server = t.columnOf(note.Actor)
			}
			added = append(added, note.event("evidence"))
		}
		at := cmp.Or(cause.At, time.Duration(t.End*float64(time.Millisecond)))
		added = append(added, Note{At: at, Server: cause.Server, Text: cause.Text}.event("fault"))
	}
	proof := t.merge(added)
	if !violated {
		if cause != nil {
			t.Events = append(t.Events, TimelineEvent{"at": t.End, "kind": "broken", "server": serverOrNil(cause.Server),
				"rule": string(cause.Rule), "text": cause.Text, "proof": proof})
		}
		return
	}
	last := ops[verdict.Last]
	t.End = max(t.End, milliseconds(last.Return))
	t.Events = append(t.Events, TimelineEvent{"at": t.End, "kind": "broken", "server": serverOrNil(last.Server - 1),
		"rule": NotLinearizable, "text": verdict.Text, "proof": proof})
}

// explainClients chooses the recorded lines of the service and the Clerk. cause may be nil.
func (t *Timeline) explainClients(ops []linearizability.Op, cause *Finding, violated bool) {
	oldest := slices.IndexFunc(ops, func(op linearizability.Op) bool { return op.Return == 0 })
	if cause != nil && cause.IsRetry && oldest >= 0 {
		t.Recording.explainRetry(t.Events, ops[oldest].Client, cause.At)
		return
	}
	if cause != nil {
		t.Recording.explainService(t.Events, cause, returnOf(ops, cause))
	}
	// A single server's clients nearly always have some operation in flight, which says nothing unless it is stuck.
	isWaiting := func(op linearizability.Op) bool {
		return op.Return == 0 && (len(t.Servers) > 1 || t.End-milliseconds(op.Call) > milliseconds(StuckAfter))
	}
	if i := slices.IndexFunc(ops, isWaiting); i >= 0 && !violated {
		t.Recording.explainClerk(t.Events, ops[i].Client)
	}
}

// NotReturned returns the diagnosis for an operation that is stuck for an unknown reason. It has no rule.
func NotReturned(op linearizability.Op) *Finding {
	text := fmt.Sprintf("client %d has not returned from %v, which it called at %.3f s", op.Client, op, op.Call.Seconds())
	return &Finding{Label: LabelStalled, Server: -1, Hints: []string{}, Text: text}
}

// StuckAfter is how long an operation must have waited for a report to say so.
const StuckAfter = 2 * time.Second

// StallAfter is how long an operation must have waited for the lab to say so while the test is still running.
const StallAfter = 20 * time.Second

// returnOf returns the operation that a Clerk has ended in violation of a rule, or nil.
func returnOf(ops []linearizability.Op, cause *Finding) *linearizability.Op {
	i := slices.IndexFunc(ops, func(op linearizability.Op) bool { return op.Return != 0 && op.Return == cause.At })
	if i < 0 || cause.Server >= 0 {
		return nil
	}
	return &ops[i]
}

// columnOf returns the index of a Note's Actor among the timeline's servers, and adds it if necessary.
func (t *Timeline) columnOf(actor string) int {
	column := TimelineServer{ID: actor, Name: actor, NotRaft: true}
	if !slices.Contains(t.Servers, column) {
		t.Servers = append(t.Servers, column)
	}
	return slices.Index(t.Servers, column)
}

func (e TimelineEvent) at() float64 {
	at, _ := e["at"].(float64)
	return at
}

// A mergedEvent is a timeline event with the bookkeeping that Timeline.merge needs.
type mergedEvent struct {
	TimelineEvent
	isEvidence bool
	oldIndex   int // its index before the merge, or -1 if it is new
}

// clientEvents returns the calls and returns of the operations, for a timeline that starts at the given time.
// Evidence, and the calls that are pending then, can precede it.
func clientEvents(ops []linearizability.Op, verdict linearizability.Verdict, start float64) (events []mergedEvent) {
	evidence := slices.Clone(verdict.Ops)
	for i, op := range ops { // add any duplicated append, because the counterexample has only the read
		last := ops[verdict.Last]
		appendsToKey := op.Kind == linearizability.Append && op.Key == last.Key && op.Value != ""
		if len(verdict.Ops) > 0 && appendsToKey && strings.Count(last.Got, op.Value) > 1 {
			evidence = append(evidence, i)
		}
	}
	for i, op := range ops {
		isEvidence := slices.Contains(evidence, i)
		unrelated := len(verdict.Ops) > 0 && (op.Key != ops[verdict.Last].Key || op.Call > ops[verdict.Last].Return)
		endedEarlier := op.Return > 0 && milliseconds(op.Return) < start
		if !isEvidence && (unrelated || endedEarlier) {
			continue
		}
		events = append(events, mergedEvent{TimelineEvent{"kind": "asked", "operation": i, "text": op.String(),
			"at": milliseconds(op.Call), "client": op.Client}, isEvidence, -1})
		if op.Return > 0 {
			events = append(events, mergedEvent{TimelineEvent{"kind": "answered", "operation": i, "text": op.Answer(),
				"at": milliseconds(op.Return)}, isEvidence && op.Return <= ops[verdict.Last].Return, -1})
		}
	}
	return events
}

// merge inserts the added events into the timeline in time order. It returns the new indexes of the added events that
// are evidence.
func (t *Timeline) merge(added []mergedEvent) (proof []int) {
	var merged []mergedEvent
	for i, e := range t.Events {
		merged = append(merged, mergedEvent{e, false, i})
	}
	merged = append(merged, added...)
	slices.SortStableFunc(merged, func(a, b mergedEvent) int { return cmp.Compare(a.at(), b.at()) })
	newIndex := make([]int, len(t.Events))
	t.Events = make([]TimelineEvent, len(merged))
	for i, e := range merged {
		t.Events[i] = e.TimelineEvent
		if e.isEvidence {
			proof = append(proof, i)
		} else if e.oldIndex >= 0 {
			newIndex[e.oldIndex] = i
		}
	}
	for _, e := range t.Events {
		old, _ := e["proof"].([]int)
		for i := range old {
			old[i] = newIndex[old[i]]
		}
	}
	return proof
}
