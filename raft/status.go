package raft

import (
	"maps"
	"time"
)

// View is the frequently changing part of a core's state. It is cheap enough to copy after every input.
type View struct {
	Role        Role
	Term        uint64
	Vote        ID // votedFor
	Leader      ID
	CommitIndex uint64
	LastIndex   uint64
	// ConfigurationIndex is the index of the entry with the configuration in force. If that index is above CommitIndex,
	// the configuration may still be undone.
	ConfigurationIndex uint64
	// LeftOut is set if this server was a member and is not in the configuration in force. That
	// configuration may still be undone.
	LeftOut bool
	// TermCommitted is set once this leader has committed an entry of its own term.
	TermCommitted bool
	// SnapshotIndex is the last index that the snapshot covers, or 0 if there is no snapshot.
	SnapshotIndex uint64
	// Transferring is the server to which this leader transfers leadership, or None.
	Transferring ID
	// Deadline is when the server acts next if nothing arrives: it campaigns or, as the leader, sends
	// heartbeats.
	Deadline time.Duration
}

// Status is a detailed copy of a core's state, for display and for tests.
type Status struct {
	View
	ID          ID
	LastApplied uint64
	// DurableIndex is the end of the part of the log known to be stored.
	DurableIndex uint64
	// FirstIndex is the index of the oldest entry in memory.
	FirstIndex    uint64
	SnapshotTerm  uint64
	Configuration Configuration
	// Votes are the answers to a candidate or pre-candidate so far.
	Votes map[ID]bool
	// UncommittedBytes is the size of the leader's uncommitted entries.
	UncommittedBytes int
	// LeaseUntil is the time until which a leader with Config.LeaseReads may answer reads without a round of
	// heartbeats.
	LeaseUntil time.Duration
	// Timeout is the length of the whole wait that ends at Deadline.
	Timeout time.Duration
	// MayCampaign is set if the server starts an election when its timeout expires. That includes a server whose
	// removal is not committed yet.
	MayCampaign bool
	// Progress is the leader's state for each other server, ordered by id.
	Progress []ProgressStatus
}

// ProgressState is the mode in which a leader replicates to a follower or learner.
type ProgressState uint8

const (
	// Probe: the leader looks for the place where the logs match, with one AppendEntries at a time.
	Probe ProgressState = iota
	// Replicate: the leader sends entries without waiting for acknowledgements.
	Replicate
	// SendSnapshot: the leader sends a snapshot, since the follower needs entries that are compacted
	// away.
	SendSnapshot
)

func (s ProgressState) String() string {
	return [...]string{"probe", "replicate", "snapshot"}[s]
}

// ProgressStatus is a leader's state for one follower or learner.
type ProgressStatus struct {
	ID        ID
	State     ProgressState
	Match     uint64 // matchIndex
	Next      uint64 // nextIndex
	Commit    uint64 // the highest commitIndex sent to the follower
	Inflight  int    // unanswered AppendEntries with entries
	LastHeard time.Duration
	// SnapshotIndex is the index of the snapshot that is being sent. SnapshotReceived of its
	// SnapshotSize bytes have arrived.
	SnapshotIndex                  uint64
	SnapshotReceived, SnapshotSize uint64
}

// View returns the frequently changing part of the core's state.
func (c *Core) View() View {
	return View{
		Role: c.role, Term: c.currentTerm, Vote: c.votedFor, Leader: c.leader,
		CommitIndex: c.commitIndex, LastIndex: c.log.lastIndex(),
		ConfigurationIndex: c.configurationIndex(), LeftOut: c.leftOut(),
		TermCommitted: c.role == Leader && c.commitIndex >= c.termStart,
		SnapshotIndex: c.SnapshotIndex(), Transferring: c.transfer.target, Deadline: c.NextDeadline(),
	}
}

// MatchIndex returns a leader's matchIndex for another server, or 0 if it does not replicate to that server.
func (c *Core) MatchIndex(id ID) uint64 {
	if p := c.peer(id); p != nil {
		return p.match
	}
	return 0
}

// Status returns a copy of the server's state. Only the slices of its Configuration are shared.
func (c *Core) Status() Status {
	s := Status{
		View: c.View(), ID: c.cfg.ID, LastApplied: c.lastApplied,
		DurableIndex: c.saves.durableIndex, FirstIndex: c.FirstIndex(), Configuration: *c.Configuration(),
		Votes: maps.Clone(c.votes), Timeout: max(c.electionTimeout, c.electionDeadline-c.now),
		MayCampaign: c.mayCampaign(),
	}
	if c.snapshot != nil {
		s.SnapshotTerm = c.snapshot.Term
	}
	if c.role == Leader {
		s.Timeout = max(c.cfg.HeartbeatInterval, c.heartbeatDeadline-c.heartbeatAt)
		s.UncommittedBytes = c.uncommittedBytes
		if c.cfg.LeaseReads && !c.reads.handedOver {
			s.LeaseUntil = c.reads.leaseUntil
		}
	}
	for _, p := range c.peers {
		s.Progress = append(s.Progress, p.status())
	}
	return s
}

func (p *progress) status() ProgressStatus {
	s := ProgressStatus{ID: p.id, State: Replicate, Match: p.match, Next: p.next, Commit: p.sentCommit,
		Inflight: len(p.window.inflight), LastHeard: p.lastHeard}
	switch {
	case p.snapshot != nil:
		s.State = SendSnapshot
		s.SnapshotIndex, s.SnapshotReceived, s.SnapshotSize = p.snapshot.Index, p.received, uint64(len(p.snapshot.Data))
	case p.probing:
		s.State = Probe
	}
	return s
}
