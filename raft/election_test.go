package raft

import (
	"errors"
	"testing"
)

// A server whose latest configuration is uncommitted and does not include it must still campaign. Otherwise no server
// could win here, because servers 2 and 3 refuse server 4, whose log is too short (dissertation, 4.2.2).
func TestServerLeftOutStillCampaigns(t *testing.T) {
	st := storedTerms(3, 1)
	joint := Configuration{Voters: []ID{4}, Outgoing: []ID{1, 2, 3}}
	st.Entries = append(st.Entries, configuration(2, 1, joint), configuration(3, 1, Configuration{Voters: []ID{4}}))
	st.HardState.Commit = 2
	c := newCore(t, testConfig(), st)

	timeout(t, c)
	if c.role != PreCandidate {
		t.Fatalf("it is a %s", c.role)
	}
	step(t, c, Message{Type: RequestPreVoteReply, From: 2, Term: 2})
	if c.role != PreCandidate {
		t.Fatal("server 2 decided, but it has no vote")
	}
	step(t, c, Message{Type: RequestPreVoteReply, From: 4, Term: 2})
	step(t, c, Message{Type: RequestVoteReply, From: 4, Term: 2})
	if c.role != Leader {
		t.Fatalf("it is a %s", c.role)
	}
	step(t, c, Message{Type: AppendEntriesReply, From: 4, Term: 2, LogIndex: 4})
	if c.commitIndex != 4 || c.role != Follower {
		t.Fatalf("it is a %s that committed %d", c.role, c.commitIndex)
	}
	for range 5 {
		timeout(t, c)
		if c.role != Follower {
			t.Fatalf("it is a %s after it was removed", c.role)
		}
	}
}

// Without pre-votes, a candidate that lost because of its old log waits a whole timeout, so that
// servers that can win campaign first.
func TestCandidateWithOldLogWaitsWholeTimeout(t *testing.T) {
	cfg := testConfig()
	cfg.DisablePreVote = true
	c := newCore(t, cfg, storedTerms(3, 1))
	for range 50 {
		timeout(t, c)
		lost := c.now
		for id := ID(2); id <= 3; id++ {
			step(t, c, Message{Type: RequestVoteReply, From: id, Term: c.currentTerm, Reject: true})
		}
		if wait := c.NextDeadline() - lost; c.role != Follower || wait < testTimeout {
			t.Fatalf("a %s that tries again after %s", c.role, wait)
		}
	}
}

// With pre-vote, only a server with an up-to-date log becomes a candidate. So a lost election means a split vote, and
// the candidate retries soon.
func TestSplitVoteIsRetriedSoon(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	timeout(t, c)
	step(t, c, Message{Type: RequestPreVoteReply, From: 2, Term: 2})
	for id := ID(2); id <= 3; id++ {
		step(t, c, Message{Type: RequestVoteReply, From: id, Term: 2, Reject: true})
	}
	if wait := c.NextDeadline() - c.now; c.role != Follower || wait > testTimeout/2 {
		t.Fatalf("a %s that tries again after %s", c.role, wait)
	}
}

// A server whose storage is slower than an election timeout can still win. It stays a candidate in
// the same term until its own vote is durable.
func TestSlowStorageWinsElection(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(1, 1))
	c.Tick(c.NextDeadline())
	rd, _ := c.Ready()
	if rd.Save == nil || rd.Save.HardState.Vote != 1 {
		t.Fatalf("no vote is saved: %+v", rd)
	}
	for range 5 {
		c.Tick(c.NextDeadline())
	}
	if c.role != Candidate || c.currentTerm != 2 {
		t.Fatalf("a %s of term %d, want the candidate of term 2", c.role, c.currentTerm)
	}
	if err := c.Saved(c.now, rd.Save.Seq); err != nil || c.role != Leader {
		t.Fatalf("a %s, %v", c.role, err)
	}
}

// Bug 5: replies to an earlier candidacy do not count, and no vote counts twice.
func TestBug05VoteRepliesCountOnceAndForTheirTerm(t *testing.T) {
	c := candidate(t, 5)
	timeout(t, c)
	if c.role != Candidate || c.currentTerm != 3 {
		t.Fatalf("a %s of term %d", c.role, c.currentTerm)
	}
	for range 3 {
		step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 3})
		step(t, c, Message{Type: RequestVoteReply, From: 3, Term: 2})
		step(t, c, Message{Type: RequestVoteReply, From: 4, Term: 2})
	}
	if c.role != Candidate {
		t.Fatalf("a %s with its own vote and one more of five", c.role)
	}
	step(t, c, Message{Type: RequestVoteReply, From: 5, Term: 3})
	if c.role != Leader {
		t.Fatalf("a %s with three votes of five", c.role)
	}
}

// A voter that is already in the current term refuses the candidate's request of the previous term, and its reply
// carries the current term. The voter then grants the request for the current term, and that grant counts.
func TestGrantAfterStaleRefusalCounts(t *testing.T) {
	c := candidate(t, 3)
	step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2, Reject: true})
	step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2})
	if c.role != Leader {
		t.Fatalf("a %s with two votes of three", c.role)
	}
	c = candidate(t, 3)
	step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2})
	if c.role != Leader {
		t.Fatalf("a %s", c.role)
	}
}

// A vote cannot arrive before the candidate has sent its requests, and it sends them only after its
// own vote is durable.
func TestVoteBeforeRequestIsImpossible(t *testing.T) {
	cfg := testConfig()
	cfg.DisablePreVote = true
	c := newCore(t, cfg, storedTerms(3, 1))
	c.Tick(c.NextDeadline())
	if c.role != Candidate {
		t.Fatalf("a %s", c.role)
	}
	for id := ID(2); id <= 3; id++ {
		if err := c.Step(c.now, Message{Type: RequestVoteReply, From: id, To: 1, Term: 2}); !errors.Is(err, ErrImpossible) {
			t.Fatalf("error %v", err)
		}
	}
	drain(t, c)
	if c.role != Candidate {
		t.Fatalf("a %s", c.role)
	}
}
