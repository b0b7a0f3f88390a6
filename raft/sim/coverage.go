package sim

import (
	"slices"

	"tabraft/raft"
)

// coverage.go: counts the situations in Stats that span several events.

// coverage remembers earlier events, to detect the situations in Stats that span several events.
type coverage struct {
	joint          map[uint64]*server // by the index of a joint configuration: the leader that appended it
	timeoutNowTerm map[raft.ID]uint64 // by server: the last term in which it got a TimeoutNow
	lastElected    *server            // the last server that was elected
	round          readRound          // the latest round of reads
	roundAnswered  bool               // a reply to that round has arrived
	cut            bool               // at least one link is cut
}

type readRound struct{ term, number uint64 }

func newCoverage() coverage {
	return coverage{joint: map[uint64]*server{}, timeoutNowTerm: map[raft.ID]uint64{}}
}

func (w *world) countSent(m *raft.Message) {
	w.stats[Sent]++
	switch m.Type {
	case raft.AppendEntries:
		w.countRound(m)
	case raft.InstallSnapshot:
		w.stats[ChunksSent]++
	case raft.TimeoutNow:
		w.coverage.timeoutNowTerm[m.To] = m.Term
	}
}

// countRound counts a round of reads that a leader begins before any reply to its last one has arrived.
func (w *world) countRound(m *raft.Message) {
	c := &w.coverage
	if m.Term < c.round.term || m.Term == c.round.term && m.Round <= c.round.number {
		return
	}
	if m.Term == c.round.term && c.round.number > 0 && !c.roundAnswered && len(w.servers[m.From-1].conf.Voters) > 1 {
		w.stats[RoundsOverlapped]++
	}
	c.round, c.roundAnswered = readRound{m.Term, m.Round}, false
}

// countMessage counts a message as it arrives.
func (w *world) countMessage(m *raft.Message) {
	isReply := m.Type == raft.AppendEntriesReply || m.Type == raft.InstallSnapshotReply
	if c := &w.coverage; isReply && m.Term == c.round.term && m.Round == c.round.number {
		c.roundAnswered = true
	}
	if !m.Reject {
		return
	}
	switch m.Type {
	case raft.RequestPreVoteReply:
		w.stats[PreVoteRefusals]++
	case raft.AppendEntriesReply:
		w.stats[Refusals]++
	case raft.InstallSnapshotReply:
		if m.Hint > 0 {
			w.stats[SnapshotsResumed]++
		}
	}
}

// countInstall counts a snapshot whose last chunk has just arrived.
func (w *world) countInstall(s *server, m *raft.Message) {
	if m.Type != raft.InstallSnapshot || s.core.SnapshotIndex() <= s.view.SnapshotIndex {
		return
	}
	w.stats[SnapshotsInstalled]++
	if s.view.LastIndex > s.view.CommitIndex {
		w.stats[SnapshotOverLog]++
	}
}

func (w *world) countElected(s *server) {
	w.stats[Leaders]++
	if w.coverage.lastElected == s {
		w.stats[Reelected]++
	}
	w.coverage.lastElected = s
	if term := w.coverage.timeoutNowTerm[s.id]; term > 0 && term+1 == s.view.Term {
		w.stats[TransfersDone]++
	}
}

func (w *world) countCommitted(f *committedEntry) {
	w.stats[Committed]++
	if f.Term < f.committedIn {
		w.stats[CommittedOlder]++
	}
	if w.coverage.cut {
		w.stats[CommittedWhilePartitioned]++
	}
	if f.Kind != raft.EntryConfiguration {
		return
	}
	conf, err := raft.DecodeConfiguration(f.Data)
	if err != nil {
		w.fail(rulePossible, "entry %d: %v", f.Index, err)
	}
	w.checkConfiguration(f, &conf)
	if conf.Joint() {
		w.coverage.joint[f.Index] = w.leaders[f.Term]
		return
	}
	// Find the previous configuration. If it is joint, this entry completes the membership change.
	i := f.Index - 1
	for i > 0 && w.commits[i].Kind != raft.EntryConfiguration {
		i--
	}
	if began, was := w.coverage.joint[i]; was {
		if began != w.leaders[f.Term] {
			w.stats[JointByOther]++
		}
		if by := w.leaders[f.committedIn]; by != nil && !conf.IsMember(by.id) {
			w.stats[LeadersRemoved]++
		}
	}
}

// countChange counts a membership change that a leader has just begun.
func (w *world) countChange(s *server, was *raft.Configuration) {
	conf := s.core.Configuration()
	if !conf.Joint() {
		return
	}
	w.stats[Joint]++
	if slices.ContainsFunc(conf.Voters, func(id raft.ID) bool { return slices.Contains(was.Learners, id) }) {
		w.stats[LearnersPromoted]++
	}
	if !slices.ContainsFunc(conf.Voters, was.IsVoter) {
		w.stats[VotersReplaced]++
	}
}

// countChanges updates the coverage counters for the changes that an input made to a server's state.
func (w *world) countChanges(s *server, was *raft.View) {
	now := &s.view
	if was.Transferring != raft.None && now.Transferring == raft.None && now.Role == raft.Leader {
		w.stats[TransfersCut]++
	}
}
