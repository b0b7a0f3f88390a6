package rules

import (
	"slices"
	"time"
)

// An entryID identifies an entry, because index and term determine its command (Figure 3, Log Matching).
type entryID struct{ index, term int }

// olderThan reports whether a log that ends with a is less up-to-date than one that ends with b (5.4.1).
func (a entryID) olderThan(b entryID) bool {
	return a.term < b.term || a.term == b.term && a.index < b.index
}

func newer(a, b entryID) entryID {
	if a.olderThan(b) {
		return b
	}
	return a
}

// unknownTerm is the term of an entry that must exist but was never observed.
const unknownTerm = -1

// A knownLog is a lower bound on a server's log: the terms of the entries that the server has shown it has.
type knownLog struct {
	base       int // the index of entries[0]: 0, or the last index of a snapshot
	entries    []knownEntry
	changedAt  time.Duration
	leaderTerm int // the highest term of a leader that has written to the log
}

type knownEntry struct {
	term  int
	local bool // the entry came from Start, and the server has not acknowledged it to anyone
}

func (l *knownLog) lastIndex() int { return l.base + len(l.entries) - 1 }

// lastPromised returns the last entry that the server has acknowledged to another server. If the server is a deposed
// leader, it may drop all later entries.
func (l *knownLog) lastPromised() entryID {
	n := len(l.entries) - 1
	for n > 0 && l.entries[n].local {
		n--
	}
	return entryID{l.base + n, l.entries[n].term}
}

// termAt returns the term of an entry, or unknownTerm.
func (l *knownLog) termAt(index int) int {
	if index < l.base || index > l.lastIndex() {
		return unknownTerm
	}
	return l.entries[index-l.base].term
}

func (l *knownLog) has(id entryID) bool { return l.termAt(id.index) == id.term }

// lastIndexUpTo returns the last index whose entry may be from the given term or an earlier one.
func (l *knownLog) lastIndexUpTo(term int) int {
	i := len(l.entries) - 1
	for i > 0 && l.entries[i].term > term {
		i--
	}
	return l.base + i
}

func (l *knownLog) truncateFrom(index int, now time.Duration) {
	if index > l.base && index <= l.lastIndex() {
		l.entries, l.changedAt = l.entries[:index-l.base], now
	}
}

// set records an entry, and deletes later entries that cannot follow it.
func (l *knownLog) set(id entryID, local bool, now time.Duration) {
	if id.index <= l.base {
		return
	}
	for l.lastIndex() < id.index {
		l.entries, l.changedAt = append(l.entries, knownEntry{term: unknownTerm}), now
	}
	e := &l.entries[id.index-l.base]
	if e.term == id.term {
		e.local = e.local && local
		return
	}
	if e.term != unknownTerm || id.index < l.lastIndex() && l.termAt(id.index+1) < id.term {
		l.truncateFrom(id.index+1, now)
	}
	*e, l.changedAt = knownEntry{id.term, local}, now
}

// truncateStale deletes the first entry after index that is not from the leader's term, and all entries after it. The
// leader's log may end at index, in which case a follower is allowed to delete these entries.
func (l *knownLog) truncateStale(index, leaderTerm int, now time.Duration) {
	for i := max(index, l.base) + 1; i <= l.lastIndex(); i++ {
		if l.termAt(i) != leaderTerm {
			l.truncateFrom(i, now)
		}
	}
}

// compact records that a snapshot covers the log up to index.
func (l *knownLog) compact(index int, now time.Duration) {
	if index > l.lastIndex() {
		l.base, l.entries, l.changedAt = index, []knownEntry{{term: unknownTerm}}, now
	} else if index > l.base {
		l.base, l.entries = index, slices.Clone(l.entries[index-l.base:])
	}
}

// forget drops all entries from the model, because the server may have deleted any of them.
func (l *knownLog) forget(now time.Duration) { l.entries, l.changedAt = l.entries[:1], now }

// dropLocal drops the entries that came from Start and were never acknowledged, because a crash may lose them.
func (l *knownLog) dropLocal() { l.entries = l.entries[:l.lastPromised().index-l.base+1] }

// A possibleLog is an upper bound on a server's log: every entry that the server has received without rejecting it, or
// has appended in Start, in any incarnation.
type possibleLog struct {
	entries     map[entryID]bool
	firstTerm   map[int]int  // by index: the term of the first entry received there
	overwritten map[int]bool // the indexes that have received entries from several terms
	ownTerms    map[int]bool // the terms in which the server may have created entries that were not observed
	newest      entryID      // the end of the most up-to-date log that the server can have had
	compacted   int          // the last index covered by its snapshots
}

func (p *possibleLog) add(id entryID) {
	p.entries[id] = true
	if first, known := p.firstTerm[id.index]; !known {
		p.firstTerm[id.index] = id.term
	} else if first != id.term {
		p.overwritten[id.index] = true
	}
	p.newest = newer(p.newest, id)
}

// addRequest adds the entries or the snapshot of a request.
func (p *possibleLog) addRequest(c *call) {
	for i := range c.entries {
		p.add(c.entry(i))
	}
	if c.kind == installSnapshot {
		p.add(c.lastEntry())
		p.compacted = max(p.compacted, c.index)
	}
}

// hasConflict reports whether the server has also received an entry with a different term at the same index.
func (p *possibleLog) hasConflict(id entryID) bool {
	first, known := p.firstTerm[id.index]
	return known && first != id.term || p.overwritten[id.index]
}

// knowledge is an upper bound on what a server can know about the cluster. A Raft may put such information in any field
// of any message, so every message is assumed to carry all of its sender's knowledge.
type knowledge struct {
	commit int       // the highest index known to be committed
	newest []entryID // by server: the newest entry that it may have
}

func (k *knowledge) merge(other knowledge) {
	k.commit = max(k.commit, other.commit)
	for id, entry := range other.newest {
		k.newest[id] = newer(k.newest[id], entry)
	}
}

// A call is an RPC in flight.
type call struct {
	request
	method                         string
	from, to                       int
	fromIncarnation, toIncarnation int
	sentAt, deliveredAt            time.Duration
	stack                          stack     // the sender's stack
	carries                        knowledge // the sender's knowledge in the request, then the receiver's in the reply
	entries                        []int     // the terms of the entries
	overtaken                      bool      // a request that was sent later arrived earlier
	hasNewEntries                  bool      // at least one entry is certainly new to the receiver

	handled bool
	reply   reply
	// unverified is set if the reply was positive although the receiver was not known to have the entry at
	// prevLogIndex.
	unverified bool
	// deferred holds the violations that are reported only if the leader acts on the reply: see deferViolation.
	deferred []Finding
}

// logPosition returns the index and the term in the request's arguments: lastLogIndex and lastLogTerm of RequestVote,
// prevLogIndex and prevLogTerm of AppendEntries, or lastIncludedIndex and lastIncludedTerm of InstallSnapshot.
func (c *call) logPosition() entryID { return entryID{c.index, c.logTerm} }

func (c *call) entry(i int) entryID { return entryID{c.index + 1 + i, c.entries[i]} }

// lastEntry returns the last entry that the request delivers, or the zero entryID.
func (c *call) lastEntry() entryID {
	switch {
	case c.kind == installSnapshot:
		return c.logPosition()
	case len(c.entries) > 0:
		return c.entry(len(c.entries) - 1)
	}
	return entryID{}
}
