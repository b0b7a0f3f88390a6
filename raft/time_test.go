package raft

import (
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// A tick that is late by an election timeout means that the server was suspended. A follower then restarts its election
// timer instead of campaigning.
func TestSuspendedFollowerDoesNotCampaign(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	for range 5 {
		step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
		wake := c.NextDeadline() + testTimeout
		c.Tick(wake)
		if out := drain(t, c); c.role != Follower || len(out) > 0 {
			t.Fatalf("a %s that sends %v", c.role, out)
		}
		if d := c.NextDeadline() - wake; d < testTimeout || d >= 2*testTimeout {
			t.Fatalf("it waits %s", d)
		}
	}
	// A tick that is late by less than an election timeout does not mean a suspension.
	c.Tick(c.NextDeadline() + testTimeout/2)
	drain(t, c)
	if c.role != PreCandidate {
		t.Fatalf("a %s", c.role)
	}
}

// A suspended leader does not count the suspension as silence of its followers.
func TestLeaderIgnoresSilenceDuringSuspension(t *testing.T) {
	c := lead(t, testConfig(), 3)
	c.Tick(c.now + time.Hour)
	if out := drain(t, c); c.role != Leader || len(ofType(out, AppendEntries)) != 2 {
		t.Fatalf("a %s that sends %v", c.role, out)
	}
	woken := c.now
	stepDown(t, c)
	if d := c.now - woken; d < testTimeout-50*time.Millisecond || d > testTimeout+100*time.Millisecond {
		t.Fatalf("it stepped down after %s", d)
	}
}

// On a machine where all timers fire late, a server must not assume a suspension every time. A follower without a
// leader must campaign, and a leader without followers must step down.
func TestSlowTimersAreNotMistakenForSuspension(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	for n := 1; c.role == Follower; n++ {
		c.Tick(c.now + time.Minute)
		drain(t, c)
		if n > 2 {
			t.Fatal("it never campaigns")
		}
	}
	c = lead(t, testConfig(), 3)
	for n := 1; c.role == Leader; n++ {
		c.Tick(c.now + time.Second)
		drain(t, c)
		if n > 20 {
			t.Fatal("it never steps down")
		}
	}
	// A leader with late timers stays leader as long as a majority answers.
	c = lead(t, testConfig(), 3)
	for range 50 {
		c.Tick(c.now + time.Second)
		drain(t, c)
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 2})
	}
	if c.role != Leader {
		t.Fatalf("a %s", c.role)
	}
}

// The only voter never waits for others, even after a suspension.
func TestSoleVoterLeadsAtOnce(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(1, 1))
	if c.NextDeadline() != 0 {
		t.Fatalf("it waits until %s", c.NextDeadline())
	}
	c.Tick(time.Hour)
	drain(t, c)
	if c.role != Leader || c.commitIndex != 2 {
		t.Fatalf("a %s that committed %d", c.role, c.commitIndex)
	}
}

// Time that runs backwards does no harm.
func TestTimeRunsBackwards(t *testing.T) {
	c := lead(t, testConfig(), 3)
	before := c.now
	c.Tick(0)
	must.Succeed(t, c.Step(0, Message{Type: AppendEntriesReply, From: 2, To: 1, Term: 2, LogIndex: 2}))
	c.PeerDown(-time.Hour, 3)
	drain(t, c)
	if c.now != before || c.role != Leader {
		t.Fatalf("a %s at %s, was %s", c.role, c.now, before)
	}
}

// Ticks before the deadline do nothing.
func TestEarlyTicksDoNothing(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	deadline := c.NextDeadline()
	for at := time.Duration(0); at < deadline; at += time.Millisecond {
		c.Tick(at)
		if rd, ok := c.Ready(); ok || c.NextDeadline() != deadline {
			t.Fatalf("at %s: %+v", at, rd)
		}
	}
}

// After PeerDown for the leader, a follower campaigns soon. PeerDown for another server changes
// nothing.
func TestPeerDown(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	before := c.NextDeadline()
	c.PeerDown(c.now, 3)
	if c.NextDeadline() != before || c.leader != 2 {
		t.Fatal("it left its leader because of another server")
	}
	c.PeerDown(c.now, 2)
	if d := c.NextDeadline() - c.now; d > 100*time.Millisecond || c.leader != None {
		t.Fatalf("it waits %s for leader %s", d, c.leader)
	}
	// The follower grants pre-votes now, although it heard from the leader just before.
	if only(t, step(t, c, Message{Type: RequestPreVote, From: 3, Term: 3, LogIndex: 1, LogTerm: 1}), RequestPreVoteReply, 3).Reject {
		t.Fatal("it refuses, although its leader is disconnected")
	}
	// The leader's next message cancels a spurious PeerDown.
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	if c.leader != 2 || c.NextDeadline()-c.now < testTimeout {
		t.Fatal("the wrong PeerDown still has an effect")
	}
}

// After PeerDown, a leader resends the entries that the peer has not acknowledged.
func TestPeerDownAtLeader(t *testing.T) {
	c := lead(t, testConfig(), 3)
	c.Propose(c.now, []byte("x"))
	drain(t, c)
	c.PeerDown(c.now, 2)
	again := only(t, drain(t, c), AppendEntries, 2)
	if again.LogIndex != 2 || len(again.Entries) != 1 {
		t.Fatalf("%+v", again)
	}
}
