package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/linearizability"
)

// NotLinearizable is the rule in a story whose clients' answers have no order.
const NotLinearizable = "not linearizable"

// addition is an event of a story to which the clients' operations are added.
type addition struct {
	TimelineEvent
	at float64
	op int // its operation, ofStory or ofNote
	no int // the place in the story before, of its own events
}

const (
	ofStory = -1 // an event that the story had
	ofNote  = -2 // the note about the broken rule of the service
)

// AddClientOps adds the operations of a service's clients to a story. If some of them have no order, it adds
// only those on the same key, and the contradiction becomes the broken rule at the end. why is the broken
// rule of the service, if known: it becomes a note. Clients returns a sentence about the server that caused
// the contradiction, or "" if that is not known.
func (s *Timeline) AddClientOps(ops []linearizability.Op, verdict linearizability.Verdict, why *Finding) (cause string) {
	broken := len(verdict.Ops) > 0
	if n := len(s.Events); broken && n > 0 && s.Events[n-1]["kind"] == "broken" {
		s.Events = s.Events[:n-1]
	}
	begin := 0.0
	if len(s.Events) > 0 {
		begin, _ = s.Events[0]["at"].(float64)
	}
	all := operations(ops, verdict, begin)
	if why != nil {
		at := max(milliseconds(cmp.Or(why.At, time.Duration(s.End*float64(time.Millisecond)))), begin)
		e := TimelineEvent{"kind": "note", "text": why.Text, "by": "test", "server": nil, "at": at, "proof": true}
		if why.Server >= 0 {
			e["server"] = why.Server
		}
		all = append(all, addition{e, at, ofNote, 0})
	}
	proof := s.merge(all, verdict)
	if !broken {
		if why != nil {
			s.Events = append(s.Events, TimelineEvent{"at": s.End, "kind": "broken", "server": s.Events[proof[0]]["server"],
				"rule": string(why.Rule), "text": why.Text, "proof": proof})
		}
		return ""
	}
	last, server := ops[verdict.Last], any(nil)
	if last.Server > 0 {
		server = last.Server - 1
		text, place := s.unfit(last.Server-1, milliseconds(last.Return))
		if cause = text; text != "" {
			proof = append(proof, place)
			slices.Sort(proof)
		}
	}
	s.End = max(s.End, milliseconds(last.Return))
	s.Events = append(s.Events, TimelineEvent{"at": s.End, "kind": "broken", "server": server, "rule": NotLinearizable,
		"text": strings.TrimSpace(verdict.Text + " " + cause), "proof": proof})
	return cause
}

// operations returns the events of the clients in a story that begins at a time.
func operations(ops []linearizability.Op, verdict linearizability.Verdict, begin float64) (all []addition) {
	for i, o := range ops {
		proves := slices.Contains(verdict.Ops, i)
		switch {
		case len(verdict.Ops) > 0 && !proves && (o.Key != ops[verdict.Last].Key || o.Call > ops[verdict.Last].Return):
			continue
		case !proves && o.Return > 0 && milliseconds(o.Return) < begin:
			continue
		}
		at := max(milliseconds(o.Call), begin)
		all = append(all, addition{TimelineEvent{"kind": "asked", "operation": i, "text": o.String(), "at": at, "client": o.Client}, at, i, 0})
		if o.Return > 0 {
			at = max(milliseconds(o.Return), begin)
			all = append(all, addition{TimelineEvent{"kind": "answered", "operation": i, "text": o.Answer(), "at": at}, at, i, 0})
		}
	}
	return all
}

// merge adds events to a story in the order of time. It returns the places of those that prove the verdict.
func (s *Timeline) merge(added []addition, verdict linearizability.Verdict) (proof []int) {
	var all []addition
	for i, e := range s.Events {
		at, _ := e["at"].(float64)
		all = append(all, addition{e, at, ofStory, i})
	}
	all = append(all, added...)
	slices.SortStableFunc(all, func(a, b addition) int { return cmp.Compare(a.at, b.at) })
	places := make([]int, len(s.Events)) // of the earlier events
	s.Events = make([]TimelineEvent, len(all))
	for i, e := range all {
		s.Events[i] = e.TimelineEvent
		switch {
		case e.op == ofNote:
			proof = append(proof, i)
		case e.op == ofStory:
			places[e.no] = i
		case slices.Contains(verdict.Ops, e.op) && (e.TimelineEvent["kind"] == "asked" || e.op == verdict.Last):
			proof = append(proof, i)
		}
	}
	for _, e := range s.Events {
		if old, ok := e["proof"].([]int); ok {
			moved := make([]int, len(old))
			for i, place := range old {
				moved[i] = places[place]
			}
			e["proof"] = moved
		}
	}
	return proof
}

// unfit says why a server could not know the right answer at a time, and returns the place of the event
// that shows it. The text is empty if there is no such event.
func (s *Timeline) unfit(server int, until float64) (text string, place int) {
	terms := map[int]int{}
	led, in := -1, 0 // the event in which the newest leader began to lead, and its term then
	cut := -1
	for i, e := range s.Events {
		if e["at"].(float64) > until {
			break
		}
		id, ok := e["server"].(int)
		if e["kind"] != "server" || !ok {
			continue
		}
		if term, ok := e["term"].(int); ok {
			terms[id] = term
		}
		if is, ok := e["cut"].(bool); ok && id == server {
			cut = -1
			if is {
				cut = i
			}
		}
		if e["role"] == "leader" && (led < 0 || terms[id] > in) {
			led, in = i, terms[id]
		}
	}
	since := func(i int) float64 { return s.Events[i]["at"].(float64) / 1000 }
	switch {
	case cut >= 0:
		return fmt.Sprintf("Server %d gave this answer, and had been cut off since %.3f s.", server, since(cut)), cut
	case led >= 0 && s.Events[led]["server"] != server:
		return fmt.Sprintf("Server %d gave this answer, and server %d had led since %.3f s.", server, s.Events[led]["server"], since(led)), led
	}
	return "", 0
}
