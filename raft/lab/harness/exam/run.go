package exam

import (
	"fmt"
	"maps"
	"slices"

	"tabraft/raft/lab/harness/rules"
)

// A run is the timeline of a scenario, together with each server's state before each event.
type run struct {
	*rules.Timeline
	before [][]server // indexed by event; the extra last element is the final state
	// trusted is the index of the first event that lowers a server's term, or the number of events. Such an event shows
	// that the timeline has misread a message, such as a pre-vote.
	trusted int
}

type entry = rules.TimelineEntry

// A server is the state of one server, as the question's picture shows it.
type server struct {
	up       bool
	leads    bool
	term     int
	votedFor int // the vote in the current term, or nobody
	log      []entry
	applied  int
}

const nobody = -1

func newRun(timeline *rules.Timeline) *run {
	r := &run{Timeline: withVolatileCommits(timeline), trusted: len(timeline.Events)}
	now := make([]server, len(timeline.Servers))
	for i := range now {
		now[i] = server{up: true, votedFor: nobody}
	}
	for i := range timeline.Events {
		r.before = append(r.before, slices.Clone(now))
		r.step(now, i)
	}
	r.before = append(r.before, now)
	return r
}

// withVolatileCommits returns a timeline in which a restart resets commitIndex and lastApplied, as in Figure 2. The
// lab's timelines keep them, to show what a server has ever applied.
func withVolatileCommits(timeline *rules.Timeline) *rules.Timeline {
	events := slices.Clone(timeline.Events)
	for i, e := range events {
		if e["up"] == true {
			events[i] = maps.Clone(e)
			events[i]["commitIndex"], events[i]["lastApplied"] = 0, 0
		}
	}
	return &rules.Timeline{Servers: timeline.Servers, Events: events}
}

// step applies event i to the servers' states in now. It reads only the events from which the page draws its table of
// servers, so a question cannot depend on state that the student does not see.
func (r *run) step(now []server, i int) {
	switch e := r.Events[i]; e["kind"] {
	case "server":
		s := &now[number(e, "server")]
		if term, ok := e["term"].(int); ok {
			if term < s.term {
				r.trusted = min(r.trusted, i)
			}
			s.term = term
		}
		if up, ok := e["up"].(bool); ok {
			s.up, s.leads = up, false
		}
		if role, ok := e["role"].(string); ok {
			s.leads = role == "leader"
		}
		if vote, changed := e["votedFor"]; changed && vote == nil {
			s.votedFor = nobody
		} else if changed {
			s.votedFor = number(e, "votedFor")
		}
		if _, ok := e["lastApplied"]; ok {
			s.applied = number(e, "lastApplied")
		}
	case "log":
		s, from := &now[number(e, "server")], number(e, "from")
		s.log = slices.Clone(s.log[:min(from-1, len(s.log))])
		added, _ := e["entries"].([]entry)
		s.log = append(s.log, added...)
	}
}

// last returns the index and the term of the last entry of a log.
func (s *server) last() (index, term int) {
	if len(s.log) == 0 {
		return 0, 0
	}
	return len(s.log), s.log[len(s.log)-1].Term
}

// isMoreUpToDate reports whether a server's log is more up-to-date than one with the given last entry (section 5.4.1).
func (s *server) isMoreUpToDate(index, term int) bool {
	ownIndex, ownTerm := s.last()
	return ownTerm > term || ownTerm == term && ownIndex > index
}

// termAt returns the term of an entry. It returns 0 for index 0.
func (s *server) termAt(index int) int {
	if index == 0 {
		return 0
	}
	return s.log[index-1].Term
}

// timelineUntil returns the timeline of the run's events before index place. For readability it omits accepted
// heartbeats and messages that never arrive, unless the last event sends them. It also omits the notes that the
// student's code has made, which may reveal an answer.
func (r *run) timelineUntil(place int) *rules.Timeline {
	timeline := &rules.Timeline{Servers: r.Servers}
	arrives, refused, hidden := map[uint64]bool{}, map[uint64]bool{}, map[uint64]bool{}
	for _, e := range r.Events {
		message, _ := e["message"].(uint64)
		if e["kind"] == "received" {
			arrives[message] = true
		}
		if e["reply"] == true && e["yes"] == false {
			refused[message], refused[message-1] = true, true // the reply and its request
		}
	}
	for i, e := range r.Events[:place] {
		message, isMessage := e["message"].(uint64)
		if e["kind"] == "sent" && i < place-1 {
			hidden[message] = !arrives[message] || isHeartbeat(e) && !refused[message]
		}
		if isHidden := isMessage && hidden[message] || e["by"] == "raft"; !isHidden {
			timeline.Events = append(timeline.Events, e)
		}
		timeline.End, _ = e["at"].(float64)
	}
	return timeline
}

// number returns an integer field of an event, or 0.
func number(e rules.TimelineEvent, field string) int {
	n, _ := e[field].(int)
	return n
}

// A request is a RequestVote or AppendEntries RPC together with its reply.
type request struct {
	asked         int // the index of the event that sends the request
	arrived, sent int // indexes of the events of the request's arrival and of its reply
	from, to      int
	term          int
	index, last   int // lastLogIndex and lastLogTerm, or prevLogIndex and prevLogTerm
	entries       int
	yes           bool
}

// requests returns the requests of one RPC type whose answer is known.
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
			open[message] = request{asked: place, arrived: i, from: number(s, "from"), to: number(s, "to"),
				term: number(s, "term"), index: number(s, "index"), last: number(s, "indexTerm"), entries: len(terms)}
		case e["kind"] == "sent" && isReply:
			if q, ok := open[message-1]; ok && e["yes"] != nil {
				q.sent, q.yes = i, e["yes"] == true
				all = append(all, q)
			}
		}
	}
	return all
}

// fitsSender reports whether the table showed the entry that a request names in its sender's log, when it was sent.
func (r *run) fitsSender(q request) bool {
	sender := r.before[q.asked][q.from]
	return q.index >= 0 && q.index <= len(sender.log) && sender.termAt(q.index) == q.last
}

func name(server int) string { return fmt.Sprintf("S%d", server) }
