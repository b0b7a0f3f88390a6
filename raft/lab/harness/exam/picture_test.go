package exam

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/textbook"
)

// solvers answer each kind of question about Raft's rules as a student would, from the text and the diagram.
var solvers = map[string]func(t *testing.T, q Question) string{
	"term of a candidate": func(_ *testing.T, q Question) string {
		s := replayDiagram(q)[subject(q)]
		if s.fields["role"] == "leader" {
			return "a leader has no election timeout"
		}
		return fmt.Sprint(s.term() + 1)
	},
	"answer to a candidate": func(t *testing.T, q Question) string {
		m, s := lastMessage(t, q)
		vote, lastTerm := s.fields["votedFor"], 0
		if len(s.log) > 0 {
			lastTerm = s.log[len(s.log)-1].Term
		}
		switch {
		case s.term() > number(m, "term"):
			return "No: it is already in a later term."
		case s.term() == number(m, "term") && vote != nil && vote != m["from"]:
			return "No: it has voted for a different candidate in that term."
		case lastTerm > number(m, "indexTerm") || lastTerm == number(m, "indexTerm") && len(s.log) > number(m, "index"):
			return "No: its own log is more up-to-date."
		}
		return "Yes."
	},
	"answer to a leader": func(t *testing.T, q Question) string {
		m, s := lastMessage(t, q)
		switch index := number(m, "index"); {
		case s.term() > number(m, "term"):
			return "No: it is already in a later term."
		case len(s.log) < index:
			return "No: its log ends before prevLogIndex."
		case index > 0 && s.log[index-1].Term != number(m, "indexTerm"):
			return "No: its entry at prevLogIndex has another term."
		}
		return "Yes."
	},
	"deciding vote": func(_ *testing.T, q Question) string {
		missing := len(q.Timeline.Servers) / 2
		for _, e := range q.Timeline.Events {
			if isVoteFor(q.Timeline, e, subject(q), replayDiagram(q)[subject(q)].term()) {
				missing--
			}
		}
		if replayDiagram(q)[subject(q)].fields["role"] != "candidate" {
			return "the picture shows the answer"
		}
		return q.Choices[missing]
	},
	"two leaders": func(_ *testing.T, q Question) string {
		servers, named := replayDiagram(q), numbersIn(q.Text)
		a, b := servers[named[0]], servers[named[1]]
		if a.fields["role"] != "leader" || b.fields["role"] != "leader" {
			return "the picture does not show two leaders"
		}
		if a.term() > b.term() {
			return "Only " + name(named[0])
		}
		return "Only " + name(named[1])
	},
	"log after a message": func(t *testing.T, q Question) string {
		m, s := lastMessage(t, q)
		from := number(m, "index")
		sent := replayDiagram(q)[number(m, "from")].log[from : from+len(m["entries"].([]int))]
		return terms(slices.Concat(s.log[:from], sent))
	},
	"what can be committed": func(_ *testing.T, q Question) string {
		leader := replayDiagram(q)[subject(q)]
		match := []int{len(leader.log)}
		for _, found := range regexp.MustCompile(`(\d+) for S`).FindAllStringSubmatch(q.Text, -1) {
			match = append(match, numbersIn(found[1])...)
		}
		slices.Sort(match)
		commit := numbersIn(q.Text)[2]
		if commit != number(leader.fields, "commitIndex") {
			return "the table has another commitIndex"
		}
		if n := match[len(q.Timeline.Servers)/2]; n > commit && leader.log[n-1].Term == leader.term() {
			commit = n
		}
		return fmt.Sprint(commit)
	},
	"which command wins": func(_ *testing.T, q Question) string {
		// Each server that can win an election can go on to commit its whole log.
		index, servers, outcomes := numbersIn(q.Text)[0], replayDiagram(q), map[string]bool{}
		for _, candidate := range servers {
			votes := 0
			for _, voter := range servers {
				if slices.Compare(voter.end(), candidate.end()) <= 0 {
					votes++
				}
			}
			if votes > len(servers)/2 && len(candidate.log) >= index {
				outcomes[candidate.log[index-1].Text] = true
			} else if votes > len(servers)/2 {
				outcomes["a new command"] = true
			}
		}
		if len(outcomes) > 1 {
			return "That is not decided yet"
		}
		return slices.Collect(maps.Keys(outcomes))[0]
	},
}

// A drawnServer is a row of the page's table of servers.
type drawnServer struct {
	fields rules.TimelineEvent
	log    []entry
}

func (s drawnServer) term() int { return number(s.fields, "term") }

// end returns the term and the index of a server's last entry.
func (s drawnServer) end() []int {
	if len(s.log) == 0 {
		return []int{0, 0}
	}
	return []int{s.log[len(s.log)-1].Term, len(s.log)}
}

// replayDiagram replays a question's timeline as momentOf in www/src/pictures/timeline.ts does.
func replayDiagram(q Question) []drawnServer {
	servers := make([]drawnServer, len(q.Timeline.Servers))
	for i := range servers {
		servers[i].fields = rules.TimelineEvent{}
	}
	for _, e := range q.Timeline.Events {
		switch s := &servers[number(e, "server")]; e["kind"] {
		case "server":
			for field, value := range e {
				s.fields[field] = value
			}
		case "log":
			s.log = s.log[:number(e, "from")-1]
			s.log = append(s.log, e["entries"].([]rules.TimelineEntry)...)
		}
	}
	return servers
}

// lastMessage returns the message that the picture's last event sends or delivers, and its receiver.
func lastMessage(t *testing.T, q Question) (rules.TimelineEvent, drawnServer) {
	t.Helper()
	last := q.Timeline.Events[len(q.Timeline.Events)-1]
	for _, e := range q.Timeline.Events {
		if e["kind"] == "sent" && e["message"] == last["message"] {
			return e, replayDiagram(q)[number(e, "to")]
		}
	}
	t.Fatalf("%s\nthe picture does not show the message", q.Text)
	return nil, drawnServer{}
}

// subject returns the first server that a question names.
func subject(q Question) int { return numbersIn(regexp.MustCompile(`S\d`).FindString(q.Text))[0] }

func numbersIn(text string) (all []int) {
	for _, digits := range regexp.MustCompile(`\d+`).FindAllString(text, -1) {
		n, _ := strconv.Atoi(digits)
		all = append(all, n)
	}
	return all
}

// The page says "S0 learns that S2 is in term 5", so from then on the diagram must show S0 as a follower in term 5.
func TestServerThatLearnsOfHigherTermIsDrawnAsFollower(t *testing.T) {
	learned := 0
	for _, timeline := range runScenes(t, textbook.Make, 1) {
		r, replies := newRun(timeline), map[any]rules.TimelineEvent{}
		for i, e := range timeline.Events {
			if e["reply"] == true {
				replies[e["message"]] = e
			}
			reply := replies[e["message"]]
			to, term := number(reply, "to"), number(reply, "term")
			if e["kind"] != "received" || term <= r.before[i][to].term {
				continue
			}
			learned++
			if s := r.before[min(i+2, len(timeline.Events))][to]; s.leads || s.term != term {
				t.Errorf("after %v, the picture shows %+v", reply, s)
			}
		}
	}
	if learned == 0 {
		t.Error("no server learns of a higher term from a reply")
	}
}
