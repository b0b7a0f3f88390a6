package sim

import (
	"errors"

	"tabraft/raft"
)

// A read by ReadIndex sees everything that any server had committed when the client asked (section 8 of the paper).
// This is checked for each answer of the core, in addition to the clients' histories.

// readRequest is a ReadIndex request to the core: the last committed index at that time, and the waiting clients.
type readRequest struct {
	committed uint64
	readers   []reader
}

// reading is a group of reads that wait until the server has applied their read index.
type reading struct {
	index   uint64
	readers []reader
}

// askReads makes one ReadIndex request for all reads that are waiting at a server.
func (w *world) askReads(s *server) {
	waiting := s.asking
	s.asking = nil
	ticket, err := s.core.ReadIndex(w.localTime(s))
	w.observe(s)
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrOverloaded):
		for _, a := range waiting {
			w.refused(a.client, s)
		}
	case err != nil:
		w.fail(rulePossible, "server %d: ReadIndex: %v", s.name(), err)
	default:
		if len(waiting) > 1 {
			w.stats[ReadsBatched]++
		}
		s.asked[ticket] = readRequest{w.committed(), waiting}
	}
}

func (w *world) checkRead(s *server, r raft.Read) {
	a, known := s.asked[r.Ticket]
	if !known {
		return // the answer arrived twice
	}
	delete(s.asked, r.Ticket)
	if r.Index < a.committed {
		w.fail(ruleRead, "server %d may serve a read at index %d; %d was committed before it was asked for", s.name(),
			r.Index, a.committed)
	}
	s.reading = append(s.reading, reading{r.Index, a.readers})
}

// answerReads answers the reads whose index is applied.
func (w *world) answerReads(s *server) {
	if len(s.reading) == 0 {
		return
	}
	kept := s.reading[:0]
	for _, r := range s.reading {
		if r.index > s.applied {
			kept = append(kept, r)
			continue
		}
		for _, a := range r.readers {
			w.answerRead(a, s)
		}
	}
	clear(s.reading[len(kept):])
	s.reading = kept
}

// checkLeases checks that no leader of an earlier term still has a lease when s is elected. Such a
// leader would answer reads without the entries that s commits. (A leader elected by late votes,
// when a later term has a leader, commits nothing.)
func (w *world) checkLeases(s *server) {
	if !w.set.LeaseReads {
		return
	}
	for _, other := range w.servers {
		if !other.up() || other.view.Role != raft.Leader || other.view.Term >= s.view.Term {
			continue
		}
		if st := other.core.Status(); st.LeaseUntil > w.localTime(other) {
			w.fail(ruleLease, "server %d becomes leader in term %d while server %d has a lease for %v more in term %d",
				s.name(), s.view.Term, other.name(), st.LeaseUntil-w.localTime(other), st.Term)
		}
	}
}
