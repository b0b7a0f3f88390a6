package node

import (
	"errors"
	"fmt"

	"tabraft/raft"
)

// limits.go: limits the memory that one peer can use on this server, and the terms that the core accepts.
//
// Anybody with the room's key can be a member, and Raft trusts its members. But no peer gets more than its share of
// this server's memory, and no peer can impersonate another. A rejected message changes nothing, and is reported to the
// observer as EventRejected. The limits on queued frames are in inbox.go, and those on forwarded commands in package
// proposal.

const (
	// maxTermRise is how far a message's term may be above this server's term. A term never falls,
	// and after the highest possible term there could be no election. A server that campaigns
	// without pause needs 77 days for 2^24 elections.
	maxTermRise = 1 << 24
)

// Reasons to refuse a message.
var (
	errNotMember = errors.New("it forwards commands, but is not in the cluster")
	errNonMember = errors.New("it answers in a higher term, but is not in the cluster")
	errFarTerm   = errors.New("its term is too far ahead to be true")
)

// checkTerm returns an error if a message must not raise this server's term. A server outside the configuration may
// lead or campaign, because this server's log may be behind (section 6). But its replies must not raise the term: a
// removed server replies to the last message that it got, and that reply would depose the leader. The caller holds mu.
func (n *Node) checkTerm(m *raft.Message) error {
	if m.Term <= n.observed.term {
		return nil // the common case, without the cost of a View
	}
	switch term := n.core.View().Term; {
	case m.Term <= term:
		return nil
	case m.Term-term > maxTermRise:
		return fmt.Errorf("%w: %d, here it is %d", errFarTerm, m.Term, term)
	case n.core.Configuration().IsMember(m.From):
		return nil
	}
	switch m.Type {
	case raft.RequestPreVote, raft.RequestVote, raft.AppendEntries, raft.InstallSnapshot, raft.TimeoutNow:
		return nil
	}
	return errNonMember
}
