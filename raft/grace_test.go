package raft

import (
	"testing"
	"time"
)

const testGrace = 10 * testTimeout

// untilRoleChanges lets time pass without messages, and returns how long the core has kept its role.
func untilRoleChanges(t *testing.T, c *Core) time.Duration {
	role, began := c.role, c.now
	for c.role == role {
		timeout(t, c)
	}
	return c.now - began
}

func TestGraceDelaysOnlyUnaskedElections(t *testing.T) {
	for name, c := range map[string]struct {
		event     func(*Core)
		isDelayed bool
	}{
		"silence":             {func(*Core) {}, true},
		"a closed connection": {func(c *Core) { c.PeerDown(c.now, 2) }, false},
		"no more grace":       {func(c *Core) { c.SetGrace(0) }, false},
		"another's pre-vote": {func(c *Core) {
			c.setNow(c.now + time.Millisecond)
			step(t, c, Message{Type: RequestPreVote, From: 3, Term: 4})
		}, false},
	} {
		follower := lead(t, testConfig(), 3)
		follower.SetGrace(testGrace)
		step(t, follower, Message{Type: AppendEntries, From: 2, Term: 3, LogIndex: follower.log.lastIndex(), LogTerm: 2})
		c.event(follower)
		waited := untilRoleChanges(t, follower)
		if c.isDelayed && waited < testGrace || !c.isDelayed && waited > 2*testTimeout {
			t.Errorf("after %s, the follower campaigns in %v", name, waited)
		}
	}
}

func TestGraceKeepsALeaderWhileItsConnectionsAreOpen(t *testing.T) {
	for _, isClosed := range []bool{false, true} {
		leader := lead(t, testConfig(), 3)
		leader.SetGrace(testGrace)
		if isClosed {
			leader.PeerDown(leader.now, 2)
			leader.PeerDown(leader.now, 3)
		}
		if waited := untilRoleChanges(t, leader); (waited < testGrace) != isClosed {
			t.Errorf("closed: %t; the leader steps down after %v", isClosed, waited)
		}
	}
}
