package raft

import (
	"testing"
	"time"
)

const testQuiet = 3 * testTimeout

func idleConfig() Config {
	cfg := testConfig()
	cfg.IdleInterval = 150 * time.Millisecond
	return cfg
}

func TestQuietLeaderWakesOnlyForHeartbeats(t *testing.T) {
	c := lead(t, idleConfig(), 3)
	c.SetQuiet(c.now, testQuiet)
	for range 3 {
		if n := len(ofType(timeout(t, c), AppendEntries)); n != 2 {
			t.Fatalf("%d heartbeats, want 2", n)
		}
		sent := c.now
		c.setNow(sent + time.Millisecond)
		for _, id := range []ID{2, 3} {
			if wait := c.NextDeadline() - sent; wait != c.cfg.HeartbeatInterval {
				t.Fatalf("an unanswered heartbeat is repeated after %v", wait)
			}
			step(t, c, Message{Type: AppendEntriesReply, From: id, Term: 2, LogIndex: c.log.lastIndex()})
		}
		if wait := c.NextDeadline() - sent; wait != testQuiet {
			t.Fatalf("the next heartbeat is due after %v", wait)
		}
	}
	end := c.now + 2*testTimeout
	c.SetQuiet(end, 0)
	if n := len(ofType(timeout(t, c), AppendEntries)); n != 2 || c.now != end {
		t.Fatalf("%d heartbeats %v after the end, want 2 at once", n, c.now-end)
	}
	for c.role == Leader && c.now < end+2*testTimeout {
		timeout(t, c)
	}
	if c.now-end != testTimeout {
		t.Errorf("without replies, the leader steps down after %v", c.now-end)
	}
}

func TestQuietFollowerWaitsLongerUntilTheEnd(t *testing.T) {
	c := lead(t, idleConfig(), 3)
	c.SetQuiet(c.now, testQuiet)
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 3, LogIndex: c.log.lastIndex(), LogTerm: 2})
	if wait := c.NextDeadline() - c.now; wait <= testQuiet {
		t.Fatalf("the follower waits only %v", wait)
	}
	c.SetQuiet(c.now+testTimeout, 0)
	if !c.sticky() {
		t.Error("the follower would vote against a leader that is not late")
	}
	if wait := c.NextDeadline() - c.now; wait != c.electionTimeout-c.cfg.IdleInterval {
		t.Errorf("after the end, the follower waits %v of %v", wait, c.electionTimeout)
	}
}
