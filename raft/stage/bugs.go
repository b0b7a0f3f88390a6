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
}

func (w *World) bug(a args) {
	i := slices.IndexFunc(bugs[:], func(f toggle) bool { return f.name == a.word(0) })
	if i < 0 {
		panic(usagef("there is no bug %q: there are %s, %s, %s and %s", a.word(0), bugs[0].name, bugs[1].name,
			bugs[2].name, bugs[3].name))
	}
	w.beginInput(0)
	w.bugs[i] = !a.has("off")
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

// readAtOnce answers a read from the server's applied state, without ReadIndex.
func (w *World) readAtOnce(h *host, op int) {
	value, newest := w.valueAt(h.seen.applied), w.valueAt(w.committed())
	w.printf("%d reads %s", h.id, value)
	answer := w.mark(`"kind":"note"`)
	w.note("raft", h, fmt.Sprintf("S%d answers: %s", h.id, value))
	if op != noOp {
		w.answer(h, op, value)
		return
	}
	if value != newest {
		w.proof = []eventRef{w.commits[w.committed()-1].eventRef, answer}
		w.fail(ruleReads, h, "S%d answers %s, but %s was committed before the read began", h.id, value, newest)
	}
}
