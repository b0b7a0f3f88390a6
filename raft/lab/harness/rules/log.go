package rules

import "time"

// unknownTerm is the term of an entry that must exist but was never seen.
const unknownTerm = -1

// A logModel has the known part of a server's log: the terms of entries that the server has told
// others about. The real log is at least as up-to-date.
type logModel struct {
	base    int // the index of entries[0], 0 or a snapshot's
	entries []modelEntry
	changed time.Duration
	by      int // the highest term of a leader with entries in it; the server itself may be that leader
}

type modelEntry struct {
	term int
	own  bool // it came from Start, and the server has not acknowledged it to others
}

func newLogModel() logModel {
	return logModel{entries: make([]modelEntry, 1), changed: -1}
}

func (l *logModel) last() (index, term int) {
	return l.base + len(l.entries) - 1, l.entries[len(l.entries)-1].term
}

// promised returns the last entry that the server has acknowledged to others. A leader that steps
// down may drop later ones, which it took by Start.
func (l *logModel) promised() (index, term int) {
	n := len(l.entries) - 1
	for n > 0 && l.entries[n].own {
		n--
	}
	return l.base + n, l.entries[n].term
}

// at returns the term of an entry, or unknownTerm.
func (l *logModel) at(index int) int {
	if index < l.base || index >= l.base+len(l.entries) {
		return unknownTerm
	}
	return l.entries[index-l.base].term
}

// lastOf returns the last index that may have an entry of a term, or of an earlier one.
func (l *logModel) lastOf(term int) int {
	i := len(l.entries) - 1
	for i > 0 && l.entries[i].term > term {
		i--
	}
	return l.base + i
}

func (l *logModel) truncateFrom(index int, at time.Duration) {
	if index > l.base && index < l.base+len(l.entries) {
		l.entries = l.entries[:index-l.base]
		l.changed = at
	}
}

// set records an entry. It deletes later entries that cannot follow this one.
func (l *logModel) set(index, term int, own bool, at time.Duration) {
	if index <= l.base {
		return
	}
	for l.base+len(l.entries) <= index {
		l.entries = append(l.entries, modelEntry{term: unknownTerm})
		l.changed = at
	}
	e := &l.entries[index-l.base]
	if e.term == term {
		e.own = e.own && own
		return
	}
	if e.term != unknownTerm || index+1 < l.base+len(l.entries) && l.entries[index+1-l.base].term < term {
		l.truncateFrom(index+1, at)
	}
	l.entries[index-l.base] = modelEntry{term: term, own: own}
	l.changed = at
}

// cutBehind deletes entries after index that are not of the leader's term. The leader's log may end
// at index, and then a follower may delete its later entries.
func (l *logModel) cutBehind(index, term int, at time.Duration) {
	for i := max(index, l.base) + 1; i < l.base+len(l.entries); i++ {
		if l.at(i) != term {
			l.truncateFrom(i, at)
			return
		}
	}
}

// snapshot records that a snapshot includes the log up to index, which was applied.
func (l *logModel) snapshot(index int, at time.Duration) {
	last, _ := l.last()
	if index > last {
		l.base, l.entries, l.changed = index, []modelEntry{{term: unknownTerm}}, at
	} else if index > l.base {
		l.entries = append([]modelEntry(nil), l.entries[index-l.base:]...)
		l.base = index
	}
}

// forget deletes all known entries, since the server may have deleted some.
func (l *logModel) forget(at time.Duration) {
	l.entries, l.changed = l.entries[:1], at
}

// dropOwn deletes entries that a crash may have destroyed: entries from Start that the server has
// not acknowledged to others.
func (l *logModel) dropOwn() {
	index, _ := l.promised()
	l.entries = l.entries[:index-l.base+1]
}

// older reports whether a log that ends with (index, term) is less up-to-date than a log that ends
// with (index2, term2): section 5.4.1.
func older(index, term, index2, term2 int) bool {
	return term < term2 || term == term2 && index < index2
}
