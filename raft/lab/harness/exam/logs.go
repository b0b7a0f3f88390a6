package exam

import (
	"fmt"
	"slices"
	"strings"
)

// askAppendReply generates questions about how a server replies to AppendEntries.
func askAppendReply(r *run) (all []Question) {
	for _, a := range r.requests("AppendEntries") {
		if a.entries == 0 && a.yes {
			continue // the picture does not show accepted heartbeats
		}
		s := r.before[a.arrived][a.to]
		isLater, isShort := s.term > a.term, len(s.log) < a.index
		differs := !isShort && s.termAt(a.index) != a.last
		text := fmt.Sprintf("%s, leader of term %d, sends AppendEntries with prevLogIndex %d and prevLogTerm %d. "+
			"Does %s accept it?", name(a.from), a.term, a.index, a.last, name(a.to))
		why := fmt.Sprintf("%s is in term %d, and its log, by terms, is %s.", name(a.to), s.term, terms(s.log))
		q, ok := question(a.arrived+1, text, why,
			choice{"Yes.", !isLater && !isShort && !differs},
			choice{"No: it is already in a later term.", isLater},
			choice{"No: its log ends before prevLogIndex.", isShort},
			choice{"No: its entry at prevLogIndex has another term.", differs})
		if ok && (q.Right == 0) == a.yes {
			all = append(all, q)
		}
	}
	return all
}

// terms describes a log by the terms of its entries.
func terms(log []entry) string {
	if len(log) == 0 {
		return "empty"
	}
	var all []string
	for _, e := range log {
		all = append(all, fmt.Sprint(e.Term))
	}
	return "[" + strings.Join(all, " ") + "]"
}

// askLogAfterAppend generates questions about a follower's log after it accepts entries. The reply confirms the log
// only up to the last new entry, so a request is skipped if the follower's log extends beyond that entry.
func askLogAfterAppend(r *run) (all []Question) {
	for _, a := range r.requests("AppendEntries") {
		old, now := r.before[a.arrived][a.to].log, r.before[a.sent][a.to].log
		if !a.yes || a.entries == 0 || len(now) != a.index+a.entries || len(old) > len(now) || slices.Equal(old, now) {
			continue
		}
		sent := now[a.index:]
		text := fmt.Sprintf("With each entry written as its term, the log of %s is %s. It accepts %s after index %d. "+
			"What is its log then?", name(a.to), terms(old), terms(sent), a.index)
		why := fmt.Sprintf("The logs match up to index %d. After it, the follower keeps the entries that match, and "+
			"the leader's entries replace those that conflict.", a.index)
		choices := []choice{{terms(now), true}}
		for _, wrong := range [][]entry{
			slices.Concat(old, sent), old, slices.Concat(old[:a.index], old[min(len(old), a.index+1):], sent),
			now[:len(now)-1], sent,
		} {
			text := terms(wrong)
			if len(choices) < 4 && !slices.ContainsFunc(choices, func(c choice) bool { return c.text == text }) {
				choices = append(choices, choice{text, false})
			}
		}
		slices.SortFunc(choices, func(a, b choice) int { return strings.Compare(a.text, b.text) })
		if q, ok := question(a.arrived+1, text, why, choices...); ok && len(choices) > 2 {
			all = append(all, q)
		}
	}
	return all
}

// askCommitIndex generates questions about a leader's commitIndex after it receives a reply. The leader's next
// AppendEntries must confirm the answer.
func askCommitIndex(r *run) (all []Question) {
	matchedInTerm, senders := map[int]map[int]int{}, map[uint64]request{}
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
			matchedInTerm[s.term] = map[int]int{}
		}
		matched := matchedInTerm[s.term]
		before := committable(s, matched, a.from, len(r.Servers))
		matched[a.to] = max(matched[a.to], a.index+a.entries)
		n := committable(s, matched, a.from, len(r.Servers))
		if n <= before || r.nextCommit(i, a.from) != n {
			continue
		}
		var known []string
		for id := range r.Servers {
			if id != a.from {
				known = append(known, fmt.Sprintf("%d for %s", matched[id], name(id)))
			}
		}
		text := fmt.Sprintf("%s is leader of term %d. After the reply of %s, its matchIndex is %s. "+
			"Up to which index can it commit?", name(a.from), s.term, name(a.to), strings.Join(known, ", "))
		why := fmt.Sprintf("A majority, the leader included, has entry %d, which is from the leader's own term.", n)
		if q, ok := question(i+1, text, why, numberChoices(n, before, len(s.log), n+1, n-1)...); ok {
			all = append(all, q)
		}
	}
	return all
}

// committable returns the highest index that a leader knows a majority to have, or 0 if that entry is from an
// earlier term.
func committable(s server, matched map[int]int, leader, servers int) int {
	all := []int{len(s.log)}
	for id := range servers {
		if id != leader {
			all = append(all, matched[id])
		}
	}
	slices.Sort(all)
	if n := all[(servers-1)/2]; n <= len(s.log) && s.termAt(n) == s.term {
		return n
	}
	return 0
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

// askAppliedCommand generates questions about which of two conflicting entries at the same index is applied.
func askAppliedCommand(r *run) (all []Question) {
	asked := map[int]bool{}
	for i := range r.Events {
		for index, wins := range r.decidedEntries(i) {
			if asked[index] {
				continue
			}
			for id, s := range r.before[i] {
				if len(s.log) < index || s.log[index-1] == wins || s.log[index-1].Text == "" || wins.Text == "" {
					continue
				}
				loses := s.log[index-1]
				text := fmt.Sprintf("Entry %d is command %s on %s, but command %s on %s. "+
					"Which command do the servers apply at index %d?",
					index, loses.Text, name(id), wins.Text, r.holders(i, index, wins), index)
				why := fmt.Sprintf("A majority has %s from the latest term, %d, so every later leader has it too.",
					wins.Text, wins.Term)
				q, ok := question(i, text, why, choice{min(wins.Text, loses.Text), wins.Text < loses.Text},
					choice{max(wins.Text, loses.Text), wins.Text > loses.Text},
					choice{"Both, one after the other", false}, choice{"Neither of them", false})
				if ok && wins.Term == highestTerm(r.before[i]) {
					all, asked[index] = append(all, q), true
					break
				}
			}
		}
	}
	return all
}

// decidedEntries returns, by index, the entries that a majority stores before event i and that are applied only later
// in the run.
func (r *run) decidedEntries(i int) map[int]entry {
	count, won := map[int]map[entry]int{}, map[int]entry{}
	for _, s := range r.before[i] {
		for k, e := range s.log {
			if count[k+1] == nil {
				count[k+1] = map[entry]int{}
			}
			count[k+1][e]++
		}
	}
	for index, entries := range count {
		for e, n := range entries {
			if n > len(r.Servers)/2 && !r.isApplied(i, index) && r.appliesOnly(index, e) {
				won[index] = e
			}
		}
	}
	return won
}

// holders returns the names of the servers that store entry e at the given index before event i.
func (r *run) holders(i, index int, e entry) string {
	var names []string
	for id, s := range r.before[i] {
		if len(s.log) >= index && s.log[index-1] == e {
			names = append(names, name(id))
		}
	}
	if last := len(names) - 1; last > 1 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, " and ")
}

func (r *run) isApplied(i, index int) bool {
	return slices.ContainsFunc(r.before[i], func(s server) bool { return s.applied >= index })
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
