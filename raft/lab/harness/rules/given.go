package rules

import "time"

var LogMisstated = rule("log-misstated", about{
	sentence: "What an RPC says about the sender's log is so: prevLogTerm is the term at prevLogIndex, lastLogTerm that at lastLogIndex.",
	where:    "Figure 2, arguments of AppendEntries and RequestVote; after a snapshot, indexes begin behind it (7)",
	certain:  true,
	question: "Which entry stands at the index that this request names?",
	look:     "After a snapshot the first entry of your slice is no longer index 0. Have one function translate.",
	explains: ranks{NoAgreement: 6, LostCommand: 3, ApplyDiffers: 3},
})

// An entryKey identifies an entry: index and term determine its command (Figure 3, Log Matching).
type entryKey struct{ index, term int }

// newer returns the last entry of the more up-to-date log (5.4.1).
func newer(a, b entryKey) entryKey {
	if older(a.index, a.term, b.index, b.term) {
		return b
	}
	return a
}

// given has the entries that a server may have had in all its lives: entries that it received and
// did not refuse, and entries that it took by Start. Some of them may be deleted since. The log
// cannot have other entries.
type given struct {
	entries map[entryKey]bool
	// terms has the term of the first entry at each index, and several the indexes with entries of other
	// terms.
	terms   map[int]int
	several map[int]bool
	// own are the terms in which the server may have made entries that the watch has not seen.
	own map[int]bool
	// best is the last entry of the most up-to-date log that the server can have had.
	best entryKey
	// covered is the last index in the server's snapshots. It may never have received the entries
	// of a snapshot one by one.
	covered int
}

func newGiven() given {
	return given{entries: map[entryKey]bool{}, terms: map[int]int{}, several: map[int]bool{}, own: map[int]bool{}}
}

func (g *given) add(k entryKey) {
	g.entries[k] = true
	if first, known := g.terms[k.index]; !known {
		g.terms[k.index] = k.term
	} else if first != k.term {
		g.several[k.index] = true
	}
	g.best = newer(g.best, k)
}

// lacks reports whether a request has an entry that the server did not have before. The server may
// have saved all other entries already.
func (s *server) lacks(c *callSeen) bool {
	for i, term := range c.entries {
		if index := c.index + 1 + i; index > s.given.covered && !s.mayHave(entryKey{index, term}) {
			return true
		}
	}
	return false
}

// take adds the entries or the snapshot of a request.
func (g *given) take(c *callSeen) {
	for i, term := range c.entries {
		g.add(entryKey{c.index + 1 + i, term})
	}
	if c.kind == installSnapshot {
		g.add(c.newest())
		g.covered = max(g.covered, c.index)
	}
}

// another reports whether the server was given an entry at the same index with another term.
func (g *given) another(index, term int) bool {
	first, known := g.terms[index]
	return known && first != term || g.several[index]
}

// mayHave reports whether a server may have, or may have had, an entry.
func (s *server) mayHave(k entryKey) bool {
	if k.index <= 0 || s.given.entries[k] || s.given.own[k.term] {
		return true
	}
	for c := range s.open { // it may have handled the request already
		if i := k.index - c.index - 1; i >= 0 && i < len(c.entries) && c.entries[i] == k.term || c.kind == installSnapshot && c.newest() == k {
			return true
		}
	}
	return false
}

// claims checks an entry that a server names in an RPC as part of its own log. The server must have
// been given this entry.
func (w *logs) claims(now time.Duration, s *server, k entryKey, what string) {
	if s.mayHave(k) {
		return
	}
	const format = "server %d says in %s of term %d that its log has an entry of term %d at index %d, which nobody ever gave it"
	if what == "RequestVote" && s.given.best != newer(s.given.best, k) {
		w.certainly(LogMisstated, indexes, now, s.id, format, s.id, what, s.term, k.term, k.index)
	} else {
		w.likely(LogMisstated, indexes, now, s.id, format, s.id, what, s.term, k.term, k.index)
	}
}
