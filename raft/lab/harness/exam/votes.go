package exam

import (
	"fmt"
	"strings"
)

// askCandidateTerm generates questions about the term in which a new candidate requests votes.
func askCandidateTerm(r *run) (all []Question) {
	for i, e := range r.Events {
		if e["kind"] != "server" || e["role"] != "candidate" {
			continue
		}
		id, term := number(e, "server"), number(e, "term")
		s, newest := r.before[i][id], highestTerm(r.before[i])
		// Skip former leaders. A leader must step down before it can time out, and the timeline does not show that
		// step.
		if i == 0 || !s.up || s.leads || term != s.term+1 {
			continue
		}
		text := fmt.Sprintf("The election timeout of %s expires now. For which term does it request votes?", name(id))
		why := fmt.Sprintf("%s is in term %d, and a candidate increments its own term.", name(id), s.term)
		situation := "it knows the highest term"
		if s.term < newest {
			situation = "it is behind"
		}
		all = append(all, numberQuestions(i, situation, text, why, term, s.term, newest+1)...)
	}
	return all
}

// askVoteReply generates questions about how a server replies to RequestVote.
func askVoteReply(r *run) (all []Question) {
	for _, v := range r.requests("RequestVote") {
		if !r.fitsSender(v) || len(r.before[v.asked][v.from].log) != v.index {
			continue
		}
		s := r.before[v.arrived][v.to]
		ownIndex, ownTerm := s.last()
		isLater := s.term > v.term
		hasVoted := s.term == v.term && s.votedFor != nobody && s.votedFor != v.from
		isNewer := s.isMoreUpToDate(v.index, v.last)
		text := fmt.Sprintf("%s requests the vote of %s for term %d. The candidate's log %s. Does %s grant it?",
			name(v.from), name(v.to), v.term, describeLast(v.index, v.last), name(v.to))
		why := fmt.Sprintf("%s is in term %d, and its own log %s.", name(v.to), s.term, describeLast(ownIndex, ownTerm))
		if s.term == v.term && s.votedFor != nobody {
			why += fmt.Sprintf(" It has voted for %s in this term.", name(s.votedFor))
		}
		q, ok := question(v.arrived+1, text, why,
			choice{"Yes.", !isLater && !hasVoted && !isNewer},
			choice{"No: it is already in a later term.", isLater},
			choice{"No: it has voted for a different candidate in that term.", hasVoted},
			choice{"No: its own log is more up-to-date.", isNewer})
		if ok && (q.Right == 0) == v.yes {
			all = append(all, q)
		}
	}
	return all
}

// describeLast describes the last entry of a log.
func describeLast(index, term int) string {
	if index == 0 {
		return "is empty"
	}
	return fmt.Sprintf("ends at index %d with term %d", index, term)
}

// askDecidingVote generates questions about whether a vote completes a candidate's majority. It uses only elections
// that the candidate wins with exactly a majority.
func askDecidingVote(r *run) (all []Question) {
	for i, e := range r.Events {
		if e["kind"] != "server" || e["role"] != "leader" {
			continue
		}
		id := number(e, "server")
		term := r.before[i][id].term
		voters, arrivals := r.votesFor(id, i)
		need := len(r.Servers) / 2 // votes from other servers
		if len(voters) != need || e["term"] != nil && e["term"] != term {
			continue
		}
		var names []string
		for k, voter := range voters {
			names = append(names, name(voter))
			text := fmt.Sprintf(
				"%s is a candidate in term %d, and has so far received a vote only from %s. Does it become leader now?",
				name(id), term, strings.Join(names, " and from "))
			why := fmt.Sprintf("A majority is %d of %d. With its own vote, %s has %d.", need+1, len(r.Servers),
				name(id), k+2)
			missing := need - k - 1
			q, ok := question(arrivals[k]+1, text, why, choice{"Yes.", missing == 0},
				choice{"No: it needs one more vote.", missing == 1},
				choice{"No: it needs two more votes.", missing == 2},
				choice{"No: it must first commit an entry.", false})
			if ok {
				all = append(all, q)
			}
		}
	}
	return all
}

// votesFor returns the servers that granted a candidate their vote in its current term, in order of arrival, and the
// indexes of those arrivals. It searches only r.Events[:before].
func (r *run) votesFor(candidate, before int) (voters, arrivals []int) {
	term, sent := r.before[before][candidate].term, map[uint64]int{}
	for i, e := range r.Events[:before] {
		message, _ := e["message"].(uint64)
		vote := e["kind"] == "sent" && e["type"] == "RequestVote" && e["yes"] == true
		if vote && number(e, "to") == candidate && number(e, "term") == term {
			sent[message] = number(e, "from")
		}
		if voter, ok := sent[message]; ok && e["kind"] == "received" {
			voters, arrivals = append(voters, voter), append(arrivals, i)
		}
	}
	return voters, arrivals
}

// askTwoLeaders generates questions about which of two simultaneous leaders can still commit an entry. They ask only
// about the present terms, because the deposed leader may win a later election, and then commit its command after all.
func askTwoLeaders(r *run) (all []Question) {
	for i, e := range r.Events {
		if e["kind"] != "server" || e["role"] != "leader" {
			continue
		}
		newer, now := number(e, "server"), r.before[i+1]
		for older, s := range now {
			if older == newer || !s.leads || !s.up || !r.commits(newer, i+1) || r.commits(older, i+1) {
				continue
			}
			first, second := min(older, newer), max(older, newer)
			text := fmt.Sprintf("%s and %s both believe that they are the leader, and each receives a command. "+
				"Which of them can commit its command while it is still leader of its present term?",
				name(first), name(second))
			why := fmt.Sprintf("A majority voted for %s in term %d, so it rejects the entries that %s sends in term %d.",
				name(newer), now[newer].term, name(older), s.term)
			q, ok := question(i+1, text, why,
				choice{"Only " + name(first), newer == first}, choice{"Only " + name(second), newer == second},
				choice{"Both", false}, choice{"Neither", false})
			if ok && s.term < now[newer].term && now[newer].term == highestTerm(now) {
				all = append(all, q)
			}
		}
	}
	return all
}

// commits reports whether any server applies an entry that the leader appends in its current term after the event with
// index from.
func (r *run) commits(leader, from int) bool {
	term, index := r.before[from][leader].term, len(r.before[from][leader].log)
	for _, now := range r.before[from:] {
		for _, s := range now {
			for i := index; i < min(s.applied, len(s.log)); i++ {
				if s.log[i].Term == term {
					return true
				}
			}
		}
	}
	return false
}
