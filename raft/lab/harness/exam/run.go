package exam

import (
	"fmt"
	"slices"

	"tabraft/raft/lab/harness/rules"
)

// run.go: a run, event by event, with the state of each server between them.

// A run is the story of a run, and what the servers had said of themselves before each event.
type run struct {
	*rules.Story
	before [][]server // by event; the last one is the end
}

type entry struct {
	term int
	text string
}

// A server is what can be seen of a server from outside.
type server struct {
	up, cut  bool
	leads    bool
	term     int
	votedFor int // in this term, or nobody
	log      []entry
	applied  int
}

const nobody = -1

func newRun(story *rules.Story) *run {
	r := &run{Story: story}
	now := make([]server, len(story.Servers))
	for i := range now {
		now[i] = server{up: true, votedFor: nobody}
	}
	for i := range story.Events {
		r.before = append(r.before, slices.Clone(now))
		r.step(now, i)
	}
	r.before = append(r.before, now)
	return r
}

// step applies an event.
func (r *run) step(now []server, i int) {
	switch e := r.Events[i]; e["kind"] {
	case "server":
		s := &now[number(e, "server")]
		s.observe(number(e, "term"))
		if up, ok := e["up"].(bool); ok {
			s.up, s.leads = up, false
		}
		if isCut, ok := e["cut"].(bool); ok {
			s.cut = isCut
		}
		if role, ok := e["role"].(string); ok {
			s.leads = role == "leader"
		}
		if _, ok := e["votedFor"]; ok {
			s.votedFor = number(e, "votedFor")
		}
		if _, ok := e["lastApplied"]; ok {
			s.applied = number(e, "lastApplied")
		}
	case "log":
		s, from := &now[number(e, "server")], number(e, "from")
		s.log = slices.Clone(s.log[:min(from-1, len(s.log))])
		s.log = append(s.log, r.entries(i)...)
	case "sent":
		s := &now[number(e, "from")]
		s.observe(number(e, "term")) // a refusal has the term of its sender
		switch isReply := e["reply"] == true; {
		case e["type"] != "RequestVote":
		case !isReply:
			s.votedFor = number(e, "from")
		case e["yes"] == true:
			s.votedFor = number(e, "to")
		}
	}
}

// observe takes over a later term.
func (s *server) observe(term int) {
	if term > s.term {
		s.term, s.votedFor, s.leads = term, nobody, false
	}
}

// last returns the index and the term of the last entry of a log.
func (s *server) last() (index, term int) {
	if len(s.log) == 0 {
		return 0, 0
	}
	return len(s.log), s.log[len(s.log)-1].term
}

// termAt returns the term of an entry. Index 0 has term 0 in each log.
func (s *server) termAt(index int) int {
	if index == 0 {
		return 0
	}
	return s.log[index-1].term
}

// until returns the story up to an event, without it. Nothing that happens later is in it. Heartbeats are not either,
// nor what a server sends in vain while it is cut off: there is so much of it that nobody would see the rest.
func (r *run) until(place int) *rules.Story {
	story := &rules.Story{Servers: r.Servers}
	arrives, hidden := map[uint64]bool{}, map[uint64]bool{}
	for _, e := range r.Events {
		if message, ok := e["message"].(uint64); ok && e["kind"] == "received" {
			arrives[message] = true
		}
	}
	for _, e := range r.Events[:place] {
		message, _ := e["message"].(uint64)
		if e["kind"] == "sent" {
			hidden[message] = !arrives[message] || isHeartbeat(e) && (e["reply"] != true || e["yes"] == true)
		}
		if !hidden[message] {
			story.Events = append(story.Events, e)
		}
		story.End, _ = e["at"].(float64)
	}
	return story
}

// entries returns the entries of a "log" event.
func (r *run) entries(i int) []entry {
	var all []entry
	given, _ := r.Events[i]["entries"].([]rules.StoryEntry)
	for _, e := range given {
		all = append(all, entry{e.Term, e.Text})
	}
	return all
}

// number returns a field that is a number, or 0.
func number(e rules.StoryEvent, field string) int {
	n, _ := e[field].(int)
	return n
}

// A request is an RPC of a candidate or a leader, and the reply that its receiver sent.
type request struct {
	arrived, sent int // the places where the request arrived and where its reply was sent
	from, to      int
	term          int
	index, last   int // of the entry that the sender names, and its term
	entries       int
	yes           bool
}

// requests returns all requests of a type that were answered.
func (r *run) requests(kind string) []request {
	sent, open := map[uint64]int{}, map[uint64]request{}
	var all []request
	for i, e := range r.Events {
		message, _ := e["message"].(uint64)
		switch isReply := e["reply"] == true; {
		case e["kind"] == "sent" && e["type"] == kind && !isReply:
			sent[message] = i
		case e["kind"] == "received":
			place, ok := sent[message]
			if !ok {
				continue
			}
			s := r.Events[place]
			terms, _ := s["entries"].([]int)
			open[message] = request{arrived: i, from: number(s, "from"), to: number(s, "to"), term: number(s, "term"),
				index: number(s, "index"), last: number(s, "indexTerm"), entries: len(terms)}
		case e["kind"] == "sent" && isReply:
			if q, ok := open[message-1]; ok {
				q.sent, q.yes = i, e["yes"] == true
				all = append(all, q)
			}
		}
	}
	return all
}

func name(server int) string { return fmt.Sprintf("S%d", server) }
