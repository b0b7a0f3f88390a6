package rules

import (
	"reflect"
	"testing"
	"time"

	"tabraft/raft/linearizability"
)

// Client operations are interleaved with the servers' events, and those that cannot be linearized are the evidence.
func TestTimelineIncludesClientOperations(t *testing.T) {
	const ms = time.Millisecond
	op := func(client int, call, ret time.Duration, kind linearizability.Kind, key, value string) linearizability.Op {
		o := linearizability.Op{Client: client, Call: call * ms, Return: ret * ms, Kind: kind, Key: key, Err: linearizability.OK}
		if kind == linearizability.Get {
			o.Got = value
		} else {
			o.Value = value
		}
		return o
	}
	ops := []linearizability.Op{op(1, 1, 2, linearizability.Put, "x", "1"), op(1, 3, 5, linearizability.Put, "x", "2"), op(3, 4, 6, linearizability.Put, "y", "9"), op(2, 7, 9, linearizability.Get, "x", "1")}
	ops[3].Server = 1
	s := &Timeline{End: 8, Events: []TimelineEvent{{"at": 2.0, "kind": "note", "text": "first"}, {"at": 8.0,
		"kind": "server", "server": 0, "cut": true}}}
	s.AddClientOps(ops, linearizability.Check(ops), nil)
	var got []any
	for _, e := range s.Events {
		got = append(got, e["at"], e["kind"], e["text"])
	}
	want := []any{
		1.0, "asked", "put x 1", // evidence keeps its time, although the timeline starts later
		2.0, "note", "first",
		2.0, "answered", "ok",
		3.0, "asked", "put x 2", 5.0, "answered", "ok",
		7.0, "asked", "get x",
		8.0, "server", nil,
		9.0, "answered", "1",
		9.0, "broken", "Client 2 read x=1 after client 1 had written x=2.",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	if proof := s.Events[len(s.Events)-1]["proof"]; !reflect.DeepEqual(proof, []int{0, 2, 3, 4, 5, 7}) {
		t.Errorf("the proof is %v", proof)
	}
}

func TestCallBeforeTheTimelineKeepsItsTime(t *testing.T) {
	s := &Timeline{End: 9, Events: []TimelineEvent{{"at": 8.0, "kind": "note"}}}
	s.AddClientOps([]linearizability.Op{{Call: 2 * time.Millisecond}}, linearizability.Verdict{}, nil)
	if e := s.Events[0]; e["kind"] != "asked" || e.at() != 2 {
		t.Errorf("the events are %v", s.Events)
	}
}

// The event that violated a service's rule is inserted as a note, and the final "broken" event refers to that note as
// its proof.
func TestServiceViolationIsInTimeline(t *testing.T) {
	why := &Finding{Rule: "a-rule", At: 3 * time.Millisecond, Server: 1, Text: "server 1 does it"}
	s := &Timeline{End: 9, Events: []TimelineEvent{{"at": 1.0, "kind": "note", "text": "first"}, {"at": 5.0,
		"kind": "note", "text": "last"}}}
	s.AddClientOps(nil, linearizability.Verdict{OK: true}, why)
	var got []any
	for _, e := range s.Events {
		got = append(got, e["at"], e["kind"], e["text"], e["server"], e["proof"])
	}
	want := []any{
		1.0, "note", "first", nil, nil,
		3.0, "note", "server 1 does it", 1, true,
		5.0, "note", "last", nil, nil,
		9.0, "broken", "server 1 does it", 1, []int{1},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestDuplicatedAppendIsEvidence(t *testing.T) {
	const ms = time.Millisecond
	ops := []linearizability.Op{
		{Call: ms, Return: 2 * ms, Kind: linearizability.Append, Key: "x", Value: "a", Err: linearizability.OK},
		{Call: 3 * ms, Return: 4 * ms, Kind: linearizability.Get, Key: "x", Got: "aa", Err: linearizability.OK},
	}
	s := &Timeline{End: 9, Events: []TimelineEvent{{"at": 9.0, "kind": "note"}}}
	s.AddClientOps(ops, linearizability.Check(ops), nil)
	if first := s.Events[s.Events[len(s.Events)-1]["proof"].([]int)[0]]; first["text"] != "append x a" || first.at() != 1 {
		t.Errorf("the evidence starts with %v", first)
	}
}

// The notes about a service's bug keep their times, even if they are older than the timeline's first event.
func TestServiceNotesKeepTheirTimes(t *testing.T) {
	why := &Finding{At: 3 * time.Millisecond, Text: "executed twice",
		Notes: []Note{{At: 2 * time.Millisecond, Text: "logs it"}}}
	s := &Timeline{End: 9, Events: []TimelineEvent{{"at": 8.0, "kind": "note"}}}
	s.AddClientOps(nil, linearizability.Verdict{OK: true}, why)
	var got []any
	for _, i := range s.Events[len(s.Events)-1]["proof"].([]int) {
		got = append(got, s.Events[i]["at"], s.Events[i]["service"])
	}
	if want := []any{2.0, "evidence", 3.0, "fault"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
