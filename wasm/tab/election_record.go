package tab

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// This file records the messages of the last election, so that tabraft's first page can replay it. The record is kept
// in the server, because a hidden page gets no message events. It begins with the old leader's last message, and ends
// with the new leader's first entry and its acknowledgments.

const (
	// maxElectionEvents limits a record. An election without a quorum repeats forever, so a full record drops its
	// oldest events, except for the first keptElectionEvents, which show how the leader was lost.
	maxElectionEvents  = 96
	keptElectionEvents = 2
	// firstEntryWindow is the number of a new leader's messages and replies in which its first entry is looked for.
	firstEntryWindow = 64
)

// electionTrace builds the view.ElectionRecord of each election. The mutex of electionRecorder guards it.
type electionTrace struct {
	current view.ElectionRecord // the events since the leader's last message
	last    view.ElectionRecord // the last election that has ended; its Term is 0 if there was none
	window  int                 // what remains of firstEntryWindow for last
	closed  bool                // the connection to the leader is closed
	// voteTerm is the last term in which this server has asked for votes or granted one. It ignores older leaders.
	voteTerm uint64
}

// traceMessage adds a message to the record for a replay. It must be called before observeMessage, which moves on to a
// new leader.
func (e *electionRecorder) traceMessage(m *raft.Message, received, lost bool, now func() time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch m.Type {
	case raft.RequestPreVote, raft.RequestPreVoteReply, raft.RequestVote, raft.RequestVoteReply, raft.TimeoutNow:
		e.trace.add(electionEvent(m, received, lost, now()))
		isVote := m.Type == raft.RequestVote || m.Type == raft.RequestVoteReply
		if isVote && !received && !m.Reject {
			e.trace.voteTerm = m.Term
		}
	case raft.AppendEntries, raft.InstallSnapshot:
		if m.Term < max(e.leader.term, e.trace.voteTerm) || lost {
			return
		}
		if m.Term > e.leader.term && e.leader.id != raft.None {
			e.trace.finish(m.Term)
		}
		event := electionEvent(m, received, lost, now())
		e.trace.addReplication(event)
		e.trace.restart(event)
	case raft.AppendEntriesReply:
		if e.trace.window > 0 {
			e.trace.addReplication(electionEvent(m, received, lost, now()))
		}
	}
}

// traceConnection adds to the record for a replay that the connection to a server has opened or closed.
func (e *electionRecorder) traceConnection(id raft.ID, isOpen bool, now time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.trace == nil || id != e.leader.id {
		return
	}
	e.trace.closed = !isOpen
	if !isOpen {
		e.trace.add(view.ElectionEvent{AtMs: now.Milliseconds(), Kind: view.ElectionClosed, Peer: id})
	}
}

func electionEvent(m *raft.Message, received, lost bool, now time.Duration) view.ElectionEvent {
	e := view.ElectionEvent{AtMs: now.Milliseconds(), Kind: view.ElectionSent, Type: m.Type.String(), Peer: m.To,
		Term: m.Term, Rejected: m.Reject, Entries: len(m.Entries), Lost: lost}
	if received {
		e.Kind, e.Peer = view.ElectionReceived, m.From
	}
	return e
}

// add appends an event to the election that may be under way.
func (t *electionTrace) add(e view.ElectionEvent) {
	if len(t.current.Events) == maxElectionEvents {
		t.current.Events = slices.Delete(t.current.Events, keptElectionEvents, keptElectionEvents+1)
		t.current.Omitted++
	}
	t.current.Events = append(t.current.Events, e)
}

// restart begins a new record with a message of the current leader, which shows that no election has replaced it.
func (t *electionTrace) restart(e view.ElectionEvent) {
	t.current = view.ElectionRecord{Events: append(t.current.Events[:0], e)}
	if t.closed { // the message was still in the node's inbox when the connection closed
		t.add(view.ElectionEvent{AtMs: e.AtMs, Kind: view.ElectionClosed, Peer: e.Peer})
	}
}

// finish ends the current record, because a leader of the given term has appeared.
func (t *electionTrace) finish(term uint64) {
	t.last, t.current = t.current, view.ElectionRecord{}
	t.last.Term, t.window, t.closed = term, firstEntryWindow, false
}

// addReplication adds a message of the new leader, or a reply to it, to the last election. Of each server, only the
// first request and the first acknowledgment are kept.
func (t *electionTrace) addReplication(e view.ElectionEvent) {
	if t.window == 0 || e.Term != t.last.Term || e.Rejected {
		return
	}
	t.window--
	isRepeat := slices.ContainsFunc(t.last.Events, func(old view.ElectionEvent) bool {
		return old.Term == e.Term && old.Type == e.Type && old.Peer == e.Peer
	})
	if !isRepeat {
		t.last.Events = append(t.last.Events, e)
	}
}

// ElectionRecord returns what this server sent and received during the last change of leader. It returns nil if there
// was none since the server started, or if Config.RecordsElections is not set.
func (s *Server) ElectionRecord() *view.ElectionRecord {
	inc, _ := s.current()
	if inc == nil {
		return nil
	}
	e := &inc.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.trace == nil || e.trace.last.Term == 0 {
		return nil
	}
	record := e.trace.last
	record.Events = slices.Clone(record.Events)
	return &record
}
