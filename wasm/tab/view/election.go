package view

import (
	"slices"

	"tabraft/raft"
)

// Election describes a change of leader.
type Election struct {
	// The term that the new leader won.
	Term uint64 `json:"term"`
	// Id of the new leader.
	Leader raft.ID `json:"leader"`
	// Id of the leader before it. The two are equal if a leader was re-elected.
	Previous raft.ID `json:"previous"`
	// True if the previous leader asked the new one to take over, so that no election timeout had to expire.
	Handover bool `json:"handover"`
	// Ids of the servers whose votes elected the leader, beginning with its own.
	Votes []raft.ID `json:"votes"`
	// Milliseconds from the previous leader's last message to the new leader's first.
	DurationMs int64 `json:"durationMs"`
}

// election returns the last change of leader that this server witnessed, or nil. It prefers the record that the winner
// has published, so that all servers describe the election in the same way. A winner that never saw the previous
// leader, as after a reload, has no record. The method then combines this server's own record with the votes that the
// members report.
func (f *Facts) election(members []Member) *Election {
	own := f.Run.Election
	if own == nil || own.Leader == f.ID {
		return own
	}
	report := f.Run.Reports[own.Leader]
	if report.Term < own.Term || report.Term == own.Term && report.Leader != own.Leader {
		return nil // the winner's report is still on its way
	}
	if e := report.Election; e != nil && e.Term == own.Term && e.Leader == own.Leader &&
		0 < len(e.Votes) && len(e.Votes) <= raft.MaxMembers {
		return e
	}
	if f.Node.Term != own.Term {
		return nil // the members no longer report the votes of that term
	}
	e := *own
	e.Votes = slices.Clone(own.Votes)
	for _, m := range members {
		if m.ID != e.Leader && m.Term == e.Term && m.VotedFor == e.Leader {
			e.Votes = append(e.Votes, m.ID)
		}
	}
	return &e
}

// ElectionRecord is one server's part in a change of leader, for the first page: see www/src/room/election.ts.
type ElectionRecord struct {
	Term uint64 `json:"term"` // the term that the new leader won
	// Servers are the members at the end of the election, and the peers of its messages, in the order of their ids.
	Servers []ElectionServer `json:"servers"`
	Events  []ElectionEvent  `json:"events"`
	// Omitted is the number of events that were dropped from a long election.
	Omitted int `json:"omitted"`
}

// ElectionServer is a server as the recording server knew it at the end of an election.
type ElectionServer struct {
	ID        raft.ID `json:"id"`
	Name      string  `json:"name"`
	Voter     bool    `json:"voter"`
	Connected bool    `json:"connected"`
	Cut       bool    `json:"cut"` // a user had cut the link to it
}

// The values of ElectionEvent.Kind.
const (
	ElectionSent     = "sent"
	ElectionReceived = "received"
	ElectionClosed   = "closed" // the connection to the peer has closed
	ElectionOpened   = "opened"
)

// ElectionEvent is a message between this server and a peer, or the start or end of their connection.
type ElectionEvent struct {
	AtMs     int64   `json:"atMs"` // real time, on this server's clock
	Kind     string  `json:"kind"`
	Type     string  `json:"type"` // as in MessageEvent
	Peer     raft.ID `json:"peer"`
	Term     uint64  `json:"term"`
	Rejected bool    `json:"rejected"`
	Entries  int     `json:"entries"`
	Lost     bool    `json:"lost"` // the message was sent without a connection, or over a link that a user had cut
	// OwnRole and OwnTerm are the state in which the event has found this server.
	OwnRole string `json:"ownRole"`
	OwnTerm uint64 `json:"ownTerm"`
	// Repeats is the number of later, equal messages that have no event of their own.
	Repeats int `json:"repeats"`
}
