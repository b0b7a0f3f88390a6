package sim

import "tabraft/raft"

// A leader counts only durable entries: up to its matchIndex for a follower, that follower's disk has the same log as
// the leader ("index of highest log entry known to be replicated on server", Figure 2). The exceptions are followers in
// a later term or with a damaged disk.

// matchSampling is the sampling rate of checkMatch: it checks one in this many acknowledgments in the leader's term.
const matchSampling = 8

// checkMatch checks a leader's matchIndex against the follower's disk after an acknowledgement.
func (w *world) checkMatch(s *server, m *raft.Message) {
	if s.view.Role != raft.Leader || m.Reject || m.Term == s.view.Term && w.stats[Delivered]%matchSampling != 0 {
		return
	}
	st := s.core.Status()
	for i := range st.Progress {
		p := &st.Progress[i]
		d := &w.servers[p.ID-1].disk
		if p.Match <= d.base || d.hard.Term > s.view.Term || w.servers[p.ID-1].loss.real {
			continue
		}
		if term, known := s.core.Term(p.Match); known && d.term(p.Match) != term {
			w.fail(ruleMatch, "server %d counts %d/%d as stored by server %d, whose disk ends at %d and has %d/%d there",
				s.name(), p.Match, term, p.ID, d.last(), p.Match, d.term(p.Match))
		}
	}
}
