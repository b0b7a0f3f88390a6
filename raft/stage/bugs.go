package stage

import (
	"fmt"
	"slices"

	"tabraft/raft"
)

// bugs.go: bugs that users can inject to see why a rule is needed. The cores stay correct; the simulator around them
// drops stored state or alters messages. Switching a bug changes only what happens afterwards.

const (
	forgetVotes = iota
	commitByCounting
	readAtOnce
	runTwice
	voteForAnyLog
	skipCheck
	bugCount
)

// toggle is something that a command switches on and off.
type toggle struct{ name, label string }

// bugs are the names for the command "bug", and their descriptions.
var bugs = [bugCount]toggle{
	{"forget-votes", "A restarted server forgets its vote"},
	{"commit-by-counting", "A leader commits every entry that a quorum has, whatever its term"},
	{"read-at-once", "Reads are answered without checking with a quorum"},
	{"run-twice", "A retried write takes effect twice"},
	{"vote-for-any-log", "A server votes for a candidate whose log is behind its own"},
	{"skip-check", "A follower does not compare the term of the previous entry"},
}

func (w *World) bug(a args) {
	i := slices.IndexFunc(bugs[:], func(f toggle) bool { return f.name == a.word(0) })
	if i < 0 {
		var names []string
		for _, b := range bugs {
			names = append(names, b.name)
		}
		panic(usagef("there is no bug %q: there are %s", a.word(0), enumerate(names)))
	}
	w.beginInput(0)
	w.bugs[i] = !a.has("off")
	w.hasLostRule = w.hasLostRule || w.bugs[i]
	w.printf("ok")
	for _, h := range w.runningHosts(nil) {
		was := h.seen
		w.observe(h) // with the bug commitByCounting, entries may commit at once
		w.printChanges(h, &was)
		w.output(h)
	}
}

// secondVote records a server's second vote in one term, cast after the server forgot its first vote.
type secondVote struct {
	voteKey
	first, second serverEvent
}

// votedTwice names the server whose two votes made two leaders of one term possible.
func (w *World) votedTwice(term uint64) string {
	for _, v := range w.doubleVotes {
		if v.term == term {
			w.proof = append(w.proof, v.first.eventRef, v.second.eventRef)
			return fmt.Sprintf(": S%d has voted for S%d and for S%d", v.voter, v.first.ID, v.second.ID)
		}
	}
	return ""
}

// countCommitted lets a leader with the injected bug commit every entry that a quorum has stored, regardless of the
// entry's term. A correct core commits by counting replicas only in its own term (section 5.4.2).
func (w *World) countCommitted(h *host) {
	if w.bugs[commitByCounting] && h.seen.Role == raft.Leader {
		match := map[raft.ID]uint64{h.id: lastOf(&h.disk)}
		for _, p := range h.core.Status().Progress {
			match[p.ID] = p.Match
		}
		for h.counted < h.seen.LastIndex && quorumHas(h.seen.conf.Voters, match, h.counted+1) &&
			quorumHas(h.seen.conf.Outgoing, match, h.counted+1) {
			h.counted++
		}
	}
	h.seen.CommitIndex = max(h.seen.CommitIndex, h.counted)
}

func quorumHas(ids []raft.ID, match map[raft.ID]uint64, index uint64) bool {
	have := 0
	for _, id := range ids {
		if match[id] >= index {
			have++
		}
	}
	return len(ids) == 0 || 2*have > len(ids)
}

// countedEntries returns the entries that are committed by counting alone, and not applied yet.
func (w *World) countedEntries(h *host) []raft.Entry {
	if h.counted <= h.seen.applied {
		return nil
	}
	log := &h.seen.log
	return log.entries[h.seen.applied-log.base : h.counted-log.base : h.counted-log.base]
}

// applyCountingBug makes a leader with the bug commitByCounting send the commit index that it reached by counting.
func (w *World) applyCountingBug(m *raft.Message) {
	if w.bugs[commitByCounting] && m.Type == raft.AppendEntries {
		m.Commit = max(m.Commit, w.host(m.From).counted)
	}
}

// asReceived returns a message as a server with the injected bugs reads it: the log position in the message is replaced
// by one that passes the election restriction, or the consistency check.
func (w *World) asReceived(h *host, m raft.Message) raft.Message {
	own := &h.seen.log
	switch {
	case w.bugs[voteForAnyLog] && (m.Type == raft.RequestVote || m.Type == raft.RequestPreVote):
		m.LogIndex, m.LogTerm = own.last(), min(m.Term, own.term(own.last()))
	case w.bugs[skipCheck] && m.Type == raft.AppendEntries && own.term(m.LogIndex) != 0:
		m.LogTerm = own.term(m.LogIndex)
	}
	return m
}

// readAtOnce answers a read from the server's applied state, without ReadIndex.
func (w *World) readAtOnce(h *host, op int) {
	value, newest := w.valueAt(h.seen.applied), w.valueAt(w.committed())
	w.printf("%d reads %s", h.id, value)
	answer := w.mark(`"kind":"note"`)
	w.note("raft", h, fmt.Sprintf("S%d answers: %s", h.id, value))
	w.answer(h, op, value)
	if value != newest {
		w.proof = []eventRef{w.commits[w.committed()-1].eventRef, answer}
		w.fail(ruleReads, h, "S%d answers %s, but %s was committed before the read began", h.id, value, newest)
	}
}
