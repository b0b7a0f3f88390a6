package tab

import (
	"slices"
	"sync"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// This file records the last election, so that tabraft's first page can describe and replay it. The record is kept in
// the server, because a hidden page gets no message events. It begins with the old leader's last message, and ends with
// the new leader's first entry and its acknowledgments.

const (
	// maxElectionEvents limits a record, because an election without a quorum repeats forever: see makeRoom.
	maxElectionEvents = 96
	// keptElectionEvents is the number of events at a record's start that always stay. They show how the leader was lost.
	keptElectionEvents = 16
	// firstEntryWindow is the number of a new leader's messages and replies in which its first entry is looked for.
	firstEntryWindow = 64
)

// electionTrace builds the view.ElectionRecord of each election.
type electionTrace struct {
	inc *incarnation

	mu        sync.Mutex
	current   view.ElectionRecord // the events since the leader's last message
	last      view.ElectionRecord // the last election that has ended; its Term is 0 if there was none
	window    int                 // what remains of firstEntryWindow for last
	connected map[raft.ID]bool
	// leaderTerm is the term of the newest leader, or 0 before the first one. ownTerm is this server's term. The leaders
	// of earlier terms than these are ignored.
	leaderTerm, ownTerm uint64
	ownRole             raft.Role
}

// setRole records this server's role and term.
func (t *electionTrace) setRole(role raft.Role, term uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ownRole, t.ownTerm = role, term
}

// addMessage records a message that this server has sent or received.
func (t *electionTrace) addMessage(m *raft.Message, received bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch m.Type {
	case raft.RequestPreVote, raft.RequestPreVoteReply, raft.RequestVote, raft.RequestVoteReply, raft.TimeoutNow:
		t.add(t.eventOf(m, received))
	case raft.AppendEntries, raft.InstallSnapshot:
		if m.Term >= max(t.leaderTerm, t.ownTerm) {
			t.addLeaderMessage(t.eventOf(m, received))
		}
	case raft.AppendEntriesReply:
		if t.window > 0 {
			t.addAcknowledgment(t.eventOf(m, received))
		}
	}
}

// traceConnection records that the connection to a server has opened or closed.
func (inc *incarnation) traceConnection(id raft.ID, isOpen bool) {
	t := inc.trace
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.newEvent(view.ElectionOpened, id)
	if isOpen {
		t.connected[id] = true
	} else {
		e.Kind = view.ElectionClosed
		delete(t.connected, id)
	}
	t.add(e)
	t.window = 0 // the last record cannot show this change, so it must not show later messages
}

func (t *electionTrace) newEvent(kind string, peer raft.ID) view.ElectionEvent {
	return view.ElectionEvent{AtMs: t.inc.s.cfg.Clock.Now().Milliseconds(), Kind: kind, Peer: peer,
		OwnRole: t.ownRole.String(), OwnTerm: t.ownTerm}
}

func (t *electionTrace) eventOf(m *raft.Message, received bool) view.ElectionEvent {
	e := t.newEvent(view.ElectionReceived, m.From)
	e.Type, e.Term, e.Rejected, e.Entries = m.Type.String(), m.Term, m.Reject, len(m.Entries)
	if !received {
		e.Kind, e.Peer = view.ElectionSent, m.To
		e.Lost = !t.connected[m.To] || t.inc.isCutFrom(m.To)
	}
	return e
}

// add appends an event to the election that may be under way.
func (t *electionTrace) add(e view.ElectionEvent) {
	if len(t.current.Events) == maxElectionEvents {
		t.makeRoom()
	}
	t.current.Events = append(t.current.Events, e)
}

// makeRoom removes one event from the older half of the current record. If possible, that is a retry, which is then
// counted in its first attempt. Otherwise it is a message rather than a connection, on which later pictures depend.
func (t *electionTrace) makeRoom() {
	events := t.current.Events
	oldestMessage := -1
	for i := keptElectionEvents; i < maxElectionEvents/2; i++ {
		if events[i].Type == "" {
			continue
		}
		first := slices.IndexFunc(events[:i], func(e view.ElectionEvent) bool { return isSameMessage(e, events[i]) })
		if first >= 0 {
			events[first].Repeats += 1 + events[i].Repeats
			t.current.Events = slices.Delete(events, i, i+1)
			return
		}
		if oldestMessage < 0 {
			oldestMessage = i
		}
	}
	dropped := max(oldestMessage, keptElectionEvents)
	t.current.Omitted += 1 + events[dropped].Repeats
	t.current.Events = slices.Delete(events, dropped, dropped+1)
}

func isSameMessage(a, b view.ElectionEvent) bool {
	a.AtMs, a.Repeats, a.OwnRole, a.OwnTerm = b.AtMs, b.Repeats, b.OwnRole, b.OwnTerm
	return a == b
}

// addLeaderMessage records a message of the newest leader. Its first one ends an election, even if it is lost.
func (t *electionTrace) addLeaderMessage(e view.ElectionEvent) {
	if e.Term > t.leaderTerm && t.leaderTerm > 0 {
		t.finish(e)
	}
	t.leaderTerm = e.Term
	if t.window > 0 && e.Term == t.last.Term {
		t.window--
		// The leader sends to all members before it gets a reply. Any later message is not its first.
		if !t.lastHas(e.Peer, e.Type) && !t.lastHas(raft.None, raft.AppendEntriesReply.String()) {
			t.last.Events = append(t.last.Events, e)
		}
	}
	if e.Lost {
		return
	}
	// The message shows that no election has replaced the leader, so a new record begins with it.
	t.current = view.ElectionRecord{Events: append(t.current.Events[:0], e)}
	if !t.connected[e.Peer] { // the message was still in the node's inbox when the connection closed
		t.add(t.newEvent(view.ElectionClosed, e.Peer))
	}
}

// addAcknowledgment adds a reply to the last election, if it is the first to accept the new leader's first message.
func (t *electionTrace) addAcknowledgment(e view.ElectionEvent) {
	t.window--
	wasReached := slices.ContainsFunc(t.last.Events, func(request view.ElectionEvent) bool {
		isFirstEntry := request.Type == raft.AppendEntries.String() && request.Term == t.last.Term
		return isFirstEntry && request.Peer == e.Peer && !request.Lost
	})
	isAccepted := e.Term == t.last.Term && !e.Rejected
	if wasReached && isAccepted && !t.lastHas(e.Peer, e.Type) {
		t.last.Events = append(t.last.Events, e)
	}
}

// lastHas reports whether the last election has a message of a type in its winner's term. raft.None matches any peer.
func (t *electionTrace) lastHas(peer raft.ID, messageType string) bool {
	return slices.ContainsFunc(t.last.Events, func(e view.ElectionEvent) bool {
		return e.Term == t.last.Term && e.Type == messageType && (peer == raft.None || e.Peer == peer)
	})
}

// finish ends the current record at the new leader's first message.
func (t *electionTrace) finish(first view.ElectionEvent) {
	t.last, t.current = t.current, view.ElectionRecord{}
	t.last.Term, t.window = first.Term, firstEntryWindow
	self, conf := t.inc.s.id, t.inc.diagnostics.configuration()
	ids := append([]raft.ID{self, first.Peer}, conf.Members()...)
	for _, e := range t.last.Events {
		if e.Type != "" {
			ids = append(ids, e.Peer)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		t.last.Servers = append(t.last.Servers, view.ElectionServer{ID: id, Name: view.Name(id), Voter: conf.IsVoter(id),
			Connected: id == self || t.connected[id], Cut: id != self && t.inc.isCutFrom(id)})
	}
}

// ElectionRecord returns what this server sent and received during the last change of leader. It returns nil if there
// was none since the server started, or if Config.Teaches is not set.
func (s *Server) ElectionRecord() *view.ElectionRecord {
	inc, _ := s.current()
	if inc == nil || inc.trace == nil {
		return nil
	}
	t := inc.trace
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last.Term == 0 {
		return nil
	}
	record := t.last
	record.Servers, record.Events = slices.Clone(record.Servers), slices.Clone(record.Events)
	return &record
}
