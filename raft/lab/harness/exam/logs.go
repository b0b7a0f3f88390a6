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
		if !r.fitsSender(a) {
			continue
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
		if !r.fitsSender(a) || a.index > len(old) {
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
		if q, ok := question(a.arrived+1, text, why, choices...); ok && len(choices) > 2 {
			q.situation = "it appends"
			if !hasPrefix(now, old) {
				q.situation = "it replaces entries"
			}
			all = append(all, q)
		}
	}
	return all
}
