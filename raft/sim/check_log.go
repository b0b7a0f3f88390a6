package sim

import (
	"bytes"
	"unsafe"

	"tabraft/raft"
)

// Log Matching: "if two logs contain an entry with the same index and term, then the logs are identical in all entries
// up through the given index" (Figure 3). Every entry is checked once when it enters a log. It must be equal to every
// earlier entry with its index and term, and their preceding entries must have the same term.

// firstSeen is an entry as it first appeared in any log, with the term of the entry before it.
type firstSeen struct {
	raft.Entry
	previous    uint64
	nextAtIndex uint32 // the number of the next entry with the same index and a different term; 0 if none
}

// seenEntries has every entry that was ever in a log. The entries with one index form a linked list.
type seenEntries struct {
	all   []firstSeen // the entry with number n is all[n-1]
	first []uint32    // by log index: the number of the first entry in the linked list
}

// checkLog checks the changes that an input made to a server's log. It returns the first index at which entries were
// replaced or deleted, or 0.
func (w *world) checkLog(s *server) (replaced uint64) {
	last := s.view.LastIndex
	term, _ := s.core.Term(last)
	old := uint64(len(s.terms)) - 1
	if last == old && s.terms[last] == term {
		return 0
	}
	for uint64(len(s.terms)) <= last {
		s.terms = append(s.terms, 0)
	}
	first := s.core.FirstIndex()
	for i := max(first, last+1); i <= min(old, w.committed()); i++ {
		w.checkReplacing(s, i, s.terms[i])
	}
	if last < old {
		replaced = last + 1
	}
	for i := last; i >= first; i-- {
		t, _ := s.core.Term(i)
		if i <= old && s.terms[i] == t {
			break
		}
		if i <= old {
			replaced = i
			if i <= w.committed() {
				w.checkReplacing(s, i, s.terms[i])
			}
		}
		s.terms[i] = t
		w.checkEntry(s, i)
	}
	s.terms[last] = term
	s.terms = s.terms[:last+1]
	if replaced > 0 {
		w.stats[Conflicts]++
	}
	return replaced
}

func (w *world) checkEntry(s *server, index uint64) {
	e := &s.core.Entries(index, index)[0]
	previous, known := s.core.Term(index - 1)
	if !known || e.Index != index {
		w.fail(ruleMatching, "server %d has entry %d where %d should be, behind one of an unknown term", s.name(), e.Index,
			index)
	}
	for uint64(len(w.seen.first)) <= index {
		w.seen.first = append(w.seen.first, 0)
	}
	for i := w.seen.first[index]; i > 0; i = w.seen.all[i-1].nextAtIndex {
		b := &w.seen.all[i-1]
		if b.Term != e.Term {
			continue
		}
		if b.previous != previous || !sameEntry(&b.Entry, e) {
			w.fail(ruleMatching, "server %d has another entry %d/%d, or another one before it, than was seen before",
				s.name(), index, e.Term)
		}
		return
	}
	w.seen.all = append(w.seen.all, firstSeen{*e, previous, w.seen.first[index]})
	w.seen.first[index] = uint32(len(w.seen.all))
}

func sameEntry(a, b *raft.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Kind == b.Kind && len(a.Data) == len(b.Data) &&
		(unsafe.SliceData(a.Data) == unsafe.SliceData(b.Data) || bytes.Equal(a.Data, b.Data))
}
