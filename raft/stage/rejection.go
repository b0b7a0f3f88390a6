package stage

import (
	"fmt"

	"tabraft/raft"
)

// rejection.go: why a server rejects a request. A reply does not carry its reason, so the world works it out from the
// request and the server's state at the moment when the request arrives.

// cause is the rule of Figure 2 by which a server rejects a request.
type cause int

const (
	unknownCause cause = iota
	staleTerm
	votedForAnother
	votedForItself
	outdatedLog
	hearsLeader
	missingEntry
	conflictingEntry
)

// rejection is a cause, and a sentence about it from the server to the sender of the request. The sentence names no
// server, because the page does not renumber the names in a message.
type rejection struct {
	cause    cause
	sentence string
}

// replyKey identifies the replies to a request. With manual storage, they are sent some time after it has arrived.
type replyKey struct {
	link
	kind        string
	term, index uint64
}

// refusal is a RequestVote or an AppendEntries that a server has rejected.
type refusal struct {
	server, sender raft.ID
	cause          cause
}

// noteRequest records why h would reject a request that is about to reach it.
func (w *World) noteRequest(h *host, m *raft.Message) {
	key := replyKey{link{m.To, m.From}, m.Type.String() + "Reply", max(h.seen.Term, m.Term), m.LogIndex}
	switch m.Type {
	case raft.RequestPreVote:
		key.term, key.index = h.seen.Term, 0
	case raft.RequestVote:
		key.index = 0
	case raft.AppendEntries, raft.InstallSnapshot:
	default:
		return
	}
	if why := h.seen.rejectionOf(m); why.cause == unknownCause {
		delete(w.rejections, key)
	} else {
		w.rejections[key] = why
	}
}

// rejectionIn returns the reason for a reply that rejects a request.
func (w *World) rejectionIn(reply *raft.Message) rejection {
	if !reply.Reject {
		return rejection{}
	}
	return w.rejections[replyKey{link{reply.From, reply.To}, reply.Type.String(), reply.Term, reply.LogIndex}]
}

// rejectionOf returns the reason for which a server in this state would reject a request.
func (s *checkedState) rejectionOf(m *raft.Message) rejection {
	if m.Term < s.Term {
		return rejection{staleTerm, fmt.Sprintf("Your term %d is over: I am in term %d.", m.Term, s.Term)}
	}
	switch m.Type {
	case raft.RequestVote, raft.RequestPreVote:
		return s.rejectionOfCandidate(m)
	case raft.AppendEntries:
		return s.rejectionOfEntries(m)
	}
	return rejection{}
}

func (s *checkedState) rejectionOfCandidate(m *raft.Message) rejection {
	lastIndex := s.log.last()
	lastTerm := s.log.term(lastIndex)
	isPreVote := m.Type == raft.RequestPreVote
	hasVoted := m.Term == s.Term && s.Vote != raft.None && s.Vote != m.From
	switch {
	case isPreVote && m.Term == s.Term:
		return rejection{staleTerm, fmt.Sprintf("Term %d has already begun.", s.Term)}
	case hasVoted && s.Vote == m.To:
		return rejection{votedForItself, "I have already voted for myself."}
	case hasVoted:
		return rejection{votedForAnother, "I have already voted for another server."}
	case lastTerm > m.LogTerm || lastTerm == m.LogTerm && lastIndex > m.LogIndex:
		return rejection{outdatedLog,
			fmt.Sprintf("My log is more up-to-date: it ends with entry %d of term %d.", lastIndex, lastTerm)}
	case isPreVote && s.Leader != raft.None:
		return rejection{hearsLeader, "The current term still has a leader."}
	}
	return rejection{}
}

func (s *checkedState) rejectionOfEntries(m *raft.Message) rejection {
	if m.LogIndex > s.log.last() {
		return rejection{missingEntry, fmt.Sprintf("I have no entry %d. My log ends at %d.", m.LogIndex, s.log.last())}
	}
	if term := s.log.term(m.LogIndex); term != 0 && term != m.LogTerm {
		return rejection{conflictingEntry,
			fmt.Sprintf("My entry %d is of term %d, not %d.", m.LogIndex, term, m.LogTerm)}
	}
	return rejection{}
}

// noteRefusedVote records a RequestVoteReply that rejects, for the goals and captions of lessons.
func (w *World) noteRefusedVote(voter *host, reply *raft.Message) {
	cause := w.rejectionIn(reply).cause
	w.refusals[refusal{voter.id, reply.To, cause}] = true
	w.lastRefusal = fmt.Sprintf("S%d refuses to vote for S%d", voter.id, reply.To)
	switch cause {
	case votedForAnother:
		w.lastRefusal += fmt.Sprintf(": it has already voted for S%d in term %d", voter.seen.Vote, voter.seen.Term)
	case outdatedLog:
		w.lastRefusal += ": its own log is more up-to-date"
	}
}
