package exam

import (
	"fmt"
	"slices"
	"strings"
)

// askCommitIndex generates questions about a leader's commitIndex after a reply has raised a matchIndex. The leader's
// next AppendEntries must confirm the answer.
func askCommitIndex(r *run) (all []Question) {
	matchedInTerm, senders := map[int][]int{}, map[uint64]request{}
	for _, a := range r.requests("AppendEntries") {
		message, _ := r.Events[a.sent]["message"].(uint64)
		senders[message] = a
	}
	for i, e := range r.Events {
		message, _ := e["message"].(uint64)
		a, ok := senders[message]
		if !ok || e["kind"] != "received" || !a.yes {
			continue
		}
		s := r.before[i][a.from]
		if !s.leads || s.term != a.term {
			continue
		}
		if matchedInTerm[s.term] == nil {
			matchedInTerm[s.term] = make([]int, len(r.Servers))
		}
		matched, reached := matchedInTerm[s.term], a.index+a.entries
		matched[a.from] = len(s.log)
		// The table has what the leader has applied, which must be all that it had committed.
		isCurrent := s.commitAfter(matched) == s.applied
		if reached <= matched[a.to] {
			continue
		}
		matched[a.to] = reached
		if isCurrent && reached > s.applied && slices.Max(matched) == len(s.log) &&
			r.nextCommit(i, a.from) == s.commitAfter(matched) {
			all = append(all, commitQuestions(i+1, s, a.from, matched)...)
		}
	}
	return all
}

// commitQuestions asks for the commitIndex of the leader s, given its matchIndex for each server.
func commitQuestions(place int, s server, leader int, matched []int) []Question {
	var known []string
	highest := 0
	for id, index := range matched {
		if id != leader {
			known, highest = append(known, fmt.Sprintf("%d for %s", index, name(id))), max(highest, index)
		}
	}
	text := fmt.Sprintf("%s is leader of term %d, and its commitIndex is %d. After a reply, its matchIndex is %s. "+
		"By the rules of Figure 2, what is its commitIndex then?",
		name(leader), s.term, s.applied, strings.Join(known, ", "))
	n, stored := s.commitAfter(matched), onMajority(matched)
	var situation, why string
	switch {
	case n > s.applied:
		// Two situations make a commit as likely as none, so that "unchanged" is no good guess either.
		situation = fmt.Sprint("a majority of ", len(matched))
		why = fmt.Sprintf("Entry %d is the last one that a majority has, the leader included, and it is from the "+
			"leader's own term.", n)
	case stored > s.applied:
		situation = "an earlier term"
		why = fmt.Sprintf("A majority has entry %d, but it is from term %d. A leader commits by counting only the "+
			"entries of its own term (Figure 8).", stored, s.termAt(stored))
	default:
		situation = "a minority"
		why = fmt.Sprintf("By matchIndex, fewer than %d of the %d servers have an entry after index %d, the leader "+
			"included.", len(matched)/2+1, len(matched), n)
	}
	return numberQuestions(place, situation, text, why, n, highest, s.applied, len(s.log))
}

// onMajority returns the highest index that a majority has, given the last matching index of each server.
func onMajority(matched []int) int {
	return slices.Sorted(slices.Values(matched))[(len(matched)-1)/2]
}

// commitAfter applies the leader's last rule of Figure 2, starting from the entries that it has applied.
func (s *server) commitAfter(matched []int) int {
	if n := onMajority(matched); n > s.applied && n <= len(s.log) && s.termAt(n) == s.term {
		return n
	}
	return s.applied
}

// nextCommit returns the commit index in the first AppendEntries that a leader sends after the event with index from,
// or -1 if another reply arrives first.
func (r *run) nextCommit(from, leader int) int {
	replies := map[uint64]bool{}
	for i, e := range r.Events {
		message, _ := e["message"].(uint64)
		isTo := e["kind"] == "sent" && e["reply"] == true && number(e, "to") == leader && e["type"] == "AppendEntries"
		replies[message] = replies[message] || isTo && len(e["entries"].([]int)) > 0
		switch {
		case i <= from:
		case e["kind"] == "received" && replies[message]:
			return -1
		case e["kind"] == "sent" && e["type"] == "AppendEntries" && e["reply"] != true && number(e, "from") == leader:
			return number(e, "commit")
		}
	}
	return -1
}

// askAppliedCommand generates questions about which of two conflicting entries at the same index will be applied.
func askAppliedCommand(r *run) (all []Question) {
	asked := map[string]bool{}
	for i, e := range r.Events {
		if e["kind"] != "log" {
			continue
		}
		for index := 1; index <= maxEntries; index++ {
			if q, ok := r.askWhichWins(i+1, index); ok && !asked[q.Text+q.situation] {
				all, asked[q.Text+q.situation] = append(all, q), true
			}
		}
	}
	return all
}

// askWhichWins returns the question about an index before an event, if the servers have two different entries there.
func (r *run) askWhichWins(place, index int) (q Question, ok bool) {
	now := r.before[place]
	var rivals []entry // in the order of the servers, which is no hint
	for _, s := range now {
		if s.applied >= index {
			return q, false
		}
		if len(s.log) >= index && !slices.Contains(rivals, s.log[index-1]) {
			rivals = append(rivals, s.log[index-1])
		}
	}
	if len(rivals) != 2 || rivals[0].Text == "" || rivals[1].Text == "" || rivals[0].Term == rivals[1].Term {
		return q, false
	}
	a, b := rivals[0], rivals[1]
	isDecided := func(e entry) bool {
		isStored := isMajority(now, func(s server) bool { return s.has(index, e) })
		return isStored && e.Term == highestTerm(now) && r.appliesOnly(index, e)
	}
	forA, forB := electableWith(now, index, a), electableWith(now, index, b)
	isOpen := forA != nobody && forB != nobody
	situation, why := "open", fmt.Sprintf("The logs of %s and of %s are each up-to-date enough for a majority, so "+
		"either server can win the next election, and overwrite the other's entry.", name(forA), name(forB))
	for _, e := range rivals {
		if isDecided(e) {
			situation = "decided"
			why = fmt.Sprintf("A majority has %s from the latest term, %d, so every later leader has it too.",
				e.Text, e.Term)
		}
	}
	text := fmt.Sprintf("Entry %d is command %s on %s, but command %s on %s. Servers may still crash and restart, and "+
		"messages may be lost. Which command will be applied at index %[1]d?",
		index, a.Text, holders(now, index, a), b.Text, holders(now, index, b))
	q, ok = question(place, text, why, choice{a.Text, isDecided(a)}, choice{b.Text, isDecided(b)},
		choice{"That is not decided yet", isOpen}, choice{"Both, one after the other", false})
	q.situation = situation
	return q, ok
}

// has reports whether a server stores entry e at the given index.
func (s *server) has(index int, e entry) bool { return len(s.log) >= index && s.log[index-1] == e }

// electableWith returns a server that stores entry e at the given index, and that a majority would vote for in a new
// term, or nobody.
func electableWith(now []server, index int, e entry) int {
	for id, candidate := range now {
		grants := func(voter server) bool { return !voter.isMoreUpToDate(candidate.last()) }
		if candidate.has(index, e) && isMajority(now, grants) {
			return id
		}
	}
	return nobody
}

// holders returns the names of the servers that store entry e at the given index.
func holders(now []server, index int, e entry) string {
	var names []string
	for id, s := range now {
		if s.has(index, e) {
			names = append(names, name(id))
		}
	}
	if last := len(names) - 1; last > 1 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, " and ")
}

// appliesOnly reports whether some server applies entry e at the given index, and no server applies a different entry
// there.
func (r *run) appliesOnly(index int, e entry) bool {
	applied := false
	for _, now := range r.before {
		for _, s := range now {
			if s.applied >= index && len(s.log) >= index {
				if s.log[index-1] != e {
					return false
				}
				applied = true
			}
		}
	}
	return applied
}

// highestTerm returns the highest term of any server.
func highestTerm(now []server) (term int) {
	for _, s := range now {
		term = max(term, s.term)
	}
	return term
}
