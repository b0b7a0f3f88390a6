package raft

import (
	"testing"
	"time"
)

// slow_network_test.go: tests of a core on a network with a long broadcast time (section 5.6 of the paper).

const broadcast = time.Second

// A candidate and a new leader wait long enough for replies to arrive. The configured election timeout applies
// unchanged as long as the broadcast time is at most a third of that timeout.
func TestElectionTimeoutFollowsBroadcastTime(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	for _, d := range []time.Duration{0, time.Millisecond, testTimeout / 3} {
		c.SetBroadcastTime(d)
		if c.timeout() != testTimeout {
			t.Errorf("%s with a broadcast time of %s", c.timeout(), d)
		}
	}
	c.SetBroadcastTime(broadcast)
	timeout(t, c)
	if wait := c.NextDeadline() - c.now; wait < broadcast*3/2 {
		t.Errorf("the candidate waits %s", wait)
	}
	elect(t, c, 3)
	for began := c.now; c.now < began+broadcast*3/2; {
		timeout(t, c)
	}
	if c.role != Leader {
		t.Errorf("a %s, before the first answers can come", c.role)
	}
}

// Two servers ask for pre-votes at the same time. Without a tie-break, both would win and then split the vote.
func TestFarCandidatesDoNotSplitTheVote(t *testing.T) {
	for other, role := range map[ID]Role{1: Follower, 3: PreCandidate} {
		cfg := testConfig()
		cfg.ID = 2
		c := newCore(t, cfg, storedTerms(3, 1))
		c.SetBroadcastTime(broadcast)
		timeout(t, c)
		answer := only(t, step(t, c, Message{Type: RequestPreVote, From: other, Term: 2, LogIndex: 1, LogTerm: 1}),
			RequestPreVoteReply, other)
		if answer.Reject || c.role != role {
			t.Errorf("server 2 is a %s after the request of %s: %+v", c.role, other, answer)
		}
	}
}

// A heartbeat overtakes a large entry, so the follower rejects the heartbeat. The leader resends the entry only after
// the first copy has had enough time to arrive.
func TestHeartbeatOvertakesEntries(t *testing.T) {
	c := lead(t, testConfig(), 3)
	c.SetBroadcastTime(broadcast)
	acknowledge(t, c, 2, 2, 3)
	propose(t, c, make([]byte, 1<<16))
	drain(t, c)
	refusal := Message{Type: AppendEntriesReply, From: 3, Term: 2, Reject: true, LogIndex: 3, Hint: 2, LogTerm: 2}
	for sent := c.now; c.now < sent+2*broadcast; timeout(t, c) {
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 3})
		if out := step(t, c, refusal); len(out) > 0 {
			t.Fatalf("after %s: %v", c.now-sent, out)
		}
	}
	for range 100 {
		timeout(t, c)
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 3})
	}
	if m := only(t, step(t, c, refusal), AppendEntries, 3); len(m.Entries) != 1 {
		t.Errorf("%+v", m)
	}
}

// An entry for a distant follower is lost after many others have arrived. The earlier entries do not delay its
// retransmission.
func TestEntryLostAfterManyOthers(t *testing.T) {
	c := lead(t, testConfig(), 3)
	c.SetRoundTrip(3, broadcast)
	step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 2})
	last := uint64(2)
	propose := func() {
		last++
		propose(t, c, make([]byte, 1<<16))
		drain(t, c)
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: last})
	}
	for range 100 {
		propose()
		step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: last})
	}
	propose()
	refusal := Message{Type: AppendEntriesReply, From: 3, Term: 2, Reject: true, LogIndex: last, Hint: last - 1, LogTerm: 2}
	for lost := c.now; len(step(t, c, refusal)) == 0; timeout(t, c) {
		if c.now > lost+6*broadcast {
			t.Fatalf("not repeated after %s", c.now-lost)
		}
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: last})
	}
}
