package node

import (
	"errors"
	"fmt"

	"tabraft/raft"
)

// limits.go: limits the memory that one peer can use here, and the terms that the core accepts.
//
// Anybody with the room's key can be a member, and Raft trusts its members. But no peer gets more than its share of
// this server's memory, and no peer can impersonate another. A rejected message changes nothing, and is reported to the
// observer as EventRejected.

const (
	// maxForwarded and maxForwardedBytes limit the uncommitted commands that one peer has forwarded, and their bytes.
	// Further commands are answered with CodeOverloaded. A correct server has at most maxOutstanding commands in
	// flight, and may have sent each twice.
	maxForwarded      = 2 * maxOutstanding
	maxForwardedBytes = 8 << 20
	// maxTermRise is how far a message's term may be above this server's term. A term never falls,
	// and after the highest possible term there could be no election. A server that campaigns
	// without pause needs 77 days for 2^24 elections.
	maxTermRise = 1 << 24
	// appliedOverhead is added to the size of each entry, for the memory that it takes besides its
	// data.
	appliedOverhead = 64
)

// Reasons to refuse a message.
var (
	errNotMember = errors.New("it forwards commands, but is not in the cluster")
	errStranger  = errors.New("it answers in a higher term, but is not in the cluster")
	errFarTerm   = errors.New("its term is too far ahead to be true")
)

// checkTerm returns an error if a message must not raise this server's term. A server outside the configuration may
// lead or campaign, because this server's log may be behind (section 6). But its replies must not raise the term: a
// removed server replies to the last message that it got, and that reply would depose the leader. The caller holds mu.
func (n *Node) checkTerm(m *raft.Message) error {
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
	return errStranger
}

// forwardedLoad counts one peer's commands that are not committed yet, and their bytes.
type forwardedLoad struct{ commands, bytes int }

// mayForward reports whether a peer may forward another command of a size.
func (ps *proposals) mayForward(peer raft.ID, size int) bool {
	l := ps.loads[peer]
	return l.commands < maxForwarded && (l.commands == 0 || l.bytes+size <= maxForwardedBytes)
}

// await adds a waiter for the entry at an index. It replaces a waiter for an earlier entry at that
// index, which was never committed.
func (ps *proposals) await(index uint64, w waiter) {
	ps.forget(index)
	ps.inLog.set(index, w)
	if w.peer != raft.None {
		l := ps.loads[w.peer]
		ps.loads[w.peer] = forwardedLoad{l.commands + 1, l.bytes + w.size}
	}
}

// forget removes the waiter for the entry at an index, if there is one.
func (ps *proposals) forget(index uint64) (w waiter, found bool) {
	w, found = ps.inLog.remove(index)
	if w.peer == raft.None {
		return w, found
	}
	if l := ps.loads[w.peer]; l.commands > 1 {
		ps.loads[w.peer] = forwardedLoad{l.commands - 1, l.bytes - w.size}
	} else {
		delete(ps.loads, w.peer)
	}
	return w, found
}
