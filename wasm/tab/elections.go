package tab

import (
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// This file reconstructs the last change of leader from the messages that a server sends and receives, so that the page
// can describe it. Only the winner sees the votes, so it publishes its record in its digests.

type electionRecorder struct {
	mu     sync.Mutex
	leader leaderSeen // the newest leader
	// These fields hold the last term in which this server campaigned or saw a handover, the votes that it received in
	// that term, and the candidate to which the previous leader handed over, if any.
	term      uint64
	votes     []raft.ID
	successor raft.ID
	last      *view.Election // the last change of leader; immutable, so digests can be compared by pointer
}

// leaderSeen is a leader, its term, and the time of its latest message.
type leaderSeen struct {
	id   raft.ID
	term uint64
	at   time.Duration
}

// observeMessage records a message that this server has sent or received.
func (e *electionRecorder) observeMessage(m *raft.Message, received bool, now func() time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch m.Type {
	case raft.AppendEntries, raft.InstallSnapshot, raft.TimeoutNow:
		e.observeLeader(m.From, m.Term, !received, now())
	case raft.RequestVote:
		if (!received || m.Force) && m.Term != e.term {
			e.term, e.votes, e.successor = m.Term, nil, raft.None
		}
		if m.Force {
			e.successor = m.From
		}
	case raft.RequestVoteReply:
		granted := received && !m.Reject && m.Term == e.term
		if granted && !slices.Contains(e.votes, m.From) && len(e.votes) < raft.MaxMembers {
			e.votes = append(e.votes, m.From)
		}
	}
}

// observeLeader records a message from the leader of a term. The first such message of a term completes an election.
func (e *electionRecorder) observeLeader(id raft.ID, term uint64, isSelf bool, now time.Duration) {
	previous := e.leader
	if term < previous.term {
		return
	}
	e.leader = leaderSeen{id, term, now}
	if term == previous.term || previous.id == raft.None {
		return
	}
	e.last = &view.Election{Term: term, Leader: id, Previous: previous.id, Votes: []raft.ID{id},
		DurationMs: (now - previous.at).Milliseconds()}
	if e.term == term {
		e.last.Handover = e.successor == id
		if isSelf {
			e.last.Votes = append(e.last.Votes, e.votes...)
		}
	}
}

// latest returns the last change of leader that this server witnessed, or nil.
func (e *electionRecorder) latest() *view.Election {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.last
}
