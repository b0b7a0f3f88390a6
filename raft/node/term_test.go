package node

import (
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// sendTerm delivers one message with a high term to every server.
func (c *cluster) sendTerm(from raft.ID, typ raft.MessageType, term uint64) {
	for _, s := range c.running() {
		if s.id == from {
			continue
		}
		s.PeerUp(from)
		m := raft.Message{Type: typ, From: from, To: s.id, Term: term, Reject: typ != raft.AppendEntries && typ != raft.RequestVote}
		s.Deliver(from, wire.AppendRaft(nil, testCluster, []raft.Message{m}))
	}
}

// A message with an implausibly high term must not raise any server's term, because no election is possible after the
// maximum term.
func TestImplausibleTermIsRefused(t *testing.T) {
	for _, typ := range []raft.MessageType{raft.AppendEntriesReply, raft.RequestVoteReply, raft.AppendEntries, raft.RequestVote} {
		for _, from := range []raft.ID{nonMember, 3} {
			ofThree(t, func(t *testing.T, c *cluster) {
				c.servers[1].crash()
				c.servers[3].crash()
				c.until("nobody leads", 5*time.Second, func() bool { return c.servers[2].Status().Leader == raft.None })
				before := c.servers[2].Status().Term
				c.sendTerm(from, typ, 1<<62)
				synctest.Wait()
				if term := c.servers[2].Status().Term; term != before {
					t.Errorf("%s of %s: term %d, before %d", typ, from, term, before)
				}
				c.start(1)
				c.propose(c.servers[1], "goes on")
			})
		}
	}
}

// A server that campaigned during its removal replies to the last heartbeat with a higher term. The leader must not
// step down.
func TestReplyOfRemovedServerDoesNotDeposeLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, seen := threeWithRejections(t)
		term := leader.Status().Term
		leader.PeerUp(nonMember)
		answer := raft.Message{Type: raft.AppendEntriesReply, From: nonMember, To: leader.id, Term: term + 1,
			Reject: true}
		leader.Deliver(nonMember, wire.AppendRaft(nil, testCluster, []raft.Message{answer}))
		synctest.Wait()
		if s := leader.Status(); s.Role != raft.Leader || s.Term != term {
			t.Errorf("%v of term %d, before it led term %d", s.Role, s.Term, term)
		}
		if refused := seen.of(nonMember, errNonMember.Error()); refused != 1 {
			t.Errorf("%d refused", refused)
		}
		c.propose(leader, "still works")
	})
}
