package exam

import (
	"fmt"
	"slices"
)

// table.go: a question's table is inferred from messages. That fails for some correct Rafts, such as those whose leader
// appends a no-op, which no call of Start reveals. So a question is asked only if Raft can reach its table.

// maxEntries is the number of log indexes that fit on a printed sheet: see www/src/lab/exam/print.ts.
const maxEntries = 8

// canShow reports whether a question may show the state before the event with index place.
func (r *run) canShow(place int) bool {
	now := r.before[place]
	isTooLong := slices.ContainsFunc(now, func(s server) bool { return len(s.log) > maxEntries })
	return place <= r.trusted && !isTooLong && isPossible(now)
}

// isPossible reports whether a state has Raft's invariants (Figure 3).
func isPossible(now []server) bool {
	for id, a := range now {
		if !a.isPossible() || !isOnMajority(now, a.log[:a.applied]) || a.leads && !mayLead(now, id) {
			return false
		}
		if slices.ContainsFunc(now, func(b server) bool { return !logsMatch(a.log, b.log) }) {
			return false
		}
	}
	return true
}

// isPossible reports whether a server has the entries that it has applied, and none from a term that it has not seen.
func (s *server) isPossible() bool {
	_, lastTerm := s.last()
	return s.applied <= len(s.log) && lastTerm <= s.term &&
		slices.IsSortedFunc(s.log, func(a, b entry) int { return a.Term - b.Term })
}

// mayLead reports whether a server can be the leader of its term: a majority has reached that term, nobody else leads
// it, and the server has all of its entries, and all that were committed before it.
func mayLead(now []server, id int) bool {
	leader := now[id]
	for other, s := range now {
		isRival := other != id && s.leads && s.term == leader.term
		if isRival || s.term <= leader.term && !hasPrefix(leader.log, s.log[:min(s.applied, len(s.log))]) {
			return false
		}
		for i, e := range s.log {
			if e.Term == leader.term && !hasPrefix(leader.log, s.log[:i+1]) {
				return false
			}
		}
	}
	return leader.votedFor == id && isMajority(now, func(s server) bool { return s.term >= leader.term })
}

// logsMatch reports whether two logs have the Log Matching property: an equal index and term imply equal entries up to
// there.
func logsMatch(a, b []entry) bool {
	for i := range min(len(a), len(b)) {
		if a[i].Term == b[i].Term && !hasPrefix(a, b[:i+1]) {
			return false
		}
	}
	return true
}

// hasPrefix compares only terms, because the timeline may learn an entry's command later.
func hasPrefix(log, prefix []entry) bool {
	return len(log) >= len(prefix) &&
		slices.EqualFunc(log[:len(prefix)], prefix, func(a, b entry) bool { return a.Term == b.Term })
}

func isOnMajority(now []server, prefix []entry) bool {
	return isMajority(now, func(s server) bool { return hasPrefix(s.log, prefix) })
}

func isMajority(now []server, counts func(server) bool) bool {
	n := 0
	for _, s := range now {
		if counts(s) {
			n++
		}
	}
	return n > len(now)/2
}

// describeTable returns a text that is equal for two states if a reader could take their tables for the same.
func describeTable(now []server) (text string) {
	for _, s := range now {
		text += fmt.Sprintln(s.term, terms(s.log))
	}
	return text
}
