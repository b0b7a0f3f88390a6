package raft

import (
	"errors"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// refinements_test.go: how long servers keep following a leader, and when the next election starts.

// Leader stickiness lasts for the minimum election timeout after the last message from the leader. During that time, a
// pre-vote is refused and a vote request gets no answer.
func TestStickinessEnds(t *testing.T) {
	ask := Message{Type: RequestPreVote, From: 3, Term: 3, LogIndex: 9, LogTerm: 1}
	vote := Message{Type: RequestVote, From: 3, Term: 3, LogIndex: 9, LogTerm: 1}
	for _, m := range []Message{ask, vote} {
		c := newCore(t, testConfig(), storedTerms(3, 1))
		step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
		c.setNow(testTimeout - 1)
		out := step(t, c, m)
		if m.Type == RequestPreVote {
			if reply := only(t, out, RequestPreVoteReply, 3); !reply.Reject || reply.Term != 2 {
				t.Fatalf("%+v", reply)
			}
		} else if len(out) > 0 || c.currentTerm != 2 {
			t.Fatalf("a %s of term %d sends %v", c.role, c.currentTerm, out)
		}
		c.setNow(testTimeout)
		if out := step(t, c, m); len(out) != 1 || out[0].Reject || out[0].Term != 3 {
			t.Fatalf("%s is answered with %v", m.Type, out)
		}
	}
}

// Votes and pre-votes are granted only to a candidate whose log is up to date (section 5.4.1). Both requests carry the
// index and term of the candidate's last entry.
func TestVotesDependOnTheLog(t *testing.T) {
	for _, test := range []struct {
		index, term uint64
		granted     bool
	}{{3, 2, true}, {4, 2, true}, {2, 2, false}, {9, 1, false}, {1, 3, true}} {
		answers := map[MessageType]MessageType{RequestPreVote: RequestPreVoteReply, RequestVote: RequestVoteReply}
		for request, answer := range answers {
			c := newCore(t, testConfig(), storedTerms(3, 1, 2, 2))
			asked := Message{Type: request, From: 2, Term: 4, LogIndex: test.index, LogTerm: test.term}
			reply := only(t, step(t, c, asked), answer, 2)
			if reply.Reject == test.granted || (c.votedFor == 2) != (test.granted && request == RequestVote) {
				t.Errorf("%s, a log that ends in %d/%d: %+v", request, test.index, test.term, reply)
			}
		}
	}
	c := newCore(t, testConfig(), storedTerms(3, 1, 2, 2))
	if m := only(t, timeout(t, c), RequestPreVote, 3); m.LogIndex != 3 || m.LogTerm != 2 || m.Term != 3 || m.Force {
		t.Fatalf("%+v", m)
	}
	out := step(t, c, Message{Type: RequestPreVoteReply, From: 2, Term: 3})
	if m := only(t, out, RequestVote, 3); m.LogIndex != 3 || m.LogTerm != 2 || m.Term != 3 || m.Force {
		t.Fatalf("%+v", m)
	}
}

// A server waits a full election timeout after each of these: becoming a pre-candidate or a candidate, stepping down,
// voting for another server, and hearing from the leader.
func TestEveryEventRestartsTheElectionTimeout(t *testing.T) {
	whole := func(c *Core, what string) {
		t.Helper()
		if d := c.NextDeadline() - c.now; d < testTimeout || d >= 2*testTimeout {
			t.Errorf("%s it waits %s", what, d)
		}
	}
	for range 20 {
		c := newCore(t, testConfig(), storedTerms(3, 1))
		timeout(t, c)
		whole(c, "as a pre-candidate")
		c.setNow(c.NextDeadline() - 1)
		step(t, c, Message{Type: RequestPreVoteReply, From: 2, Term: 2})
		whole(c, "as a candidate")
		if c.role != Candidate {
			t.Fatalf("a %s", c.role)
		}
		c.setNow(c.NextDeadline() - 1)
		step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2})
		stepDown(t, c)
		whole(c, "after its leadership")
		c.setNow(c.NextDeadline() - 1)
		step(t, c, Message{Type: RequestVote, From: 3, Term: 3, LogIndex: 9, LogTerm: 2})
		whole(c, "after its vote")
		if c.votedFor != 3 {
			t.Fatalf("it voted for %s", c.votedFor)
		}
		c.setNow(c.NextDeadline() - 1)
		step(t, c, Message{Type: AppendEntries, From: 3, Term: 3})
		whole(c, "after the leader's message")
		c.setNow(c.NextDeadline() - 1)
		step(t, c, chunkOf(9, "nine").of(3, 3))
		whole(c, "after a part of the leader's snapshot")
	}
}

// of returns a copy of the message with another sender and term.
func (m Message) of(from ID, term uint64) Message {
	m.From, m.Term = from, term
	return m
}

// After PeerDown, the leader treats a follower as connected again as soon as that follower sends a message.
func TestDisconnectedServerCountsAfterMessage(t *testing.T) {
	c := lead(t, testConfig(), 3)
	c.Propose(c.now, []byte("x"))
	drain(t, c)
	c.PeerDown(c.now, 3)
	step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 3})
	c.HandOver(c.now)
	only(t, drain(t, c), TimeoutNow, 3)
}

// A reply to a heartbeat round that the leader never started is rejected with ErrImpossible.
func TestAnswerToUnknownRound(t *testing.T) {
	c := lead(t, testConfig(), 3)
	for _, typ := range []MessageType{AppendEntriesReply, InstallSnapshotReply} {
		for _, round := range []uint64{1, 1 << 63} {
			if err := c.Step(c.now, Message{Type: typ, From: 2, To: 1, Term: 2, LogIndex: 2, Round: round}); !errors.Is(err, ErrImpossible) {
				t.Errorf("%s of round %d: error %v", typ, round, err)
			}
		}
	}
	if c.peer(2).round != 0 {
		t.Error("the reply counted")
	}
}

// A leader's pending reads are dropped when it loses leadership.
func TestReadsEndWithTheLeadership(t *testing.T) {
	c := lead(t, testConfig(), 3)
	waits := func() {
		requestRead(t, c)
		answers(t, c)
		requestRead(t, c)
	}
	waits()
	if c.reads.round != 1 || len(c.reads.asked) != 1 || len(c.reads.waiting) != 1 {
		t.Fatalf("%+v", c.reads)
	}
	stepDown(t, c)
	elect(t, c, 3)
	for id := ID(2); id <= 3; id++ {
		if _, reads := stepReads(t, c, Message{Type: AppendEntriesReply, From: id, Term: 3, LogIndex: 3}); len(reads) > 0 {
			t.Fatalf("%v", reads)
		}
	}
	if r := c.reads; r.round != 0 || r.open || len(r.asked)+len(r.waiting) > 0 || r.leaseUntil != 0 {
		t.Fatalf("%+v", r)
	}
}

// A refusal carries the term, so it waits until the term is durable (Figure 2).
func TestRefusalWaitsForTerm(t *testing.T) {
	for _, m := range []Message{
		{Type: RequestVote, From: 2, Term: 5, LogIndex: 1, LogTerm: 1}, // the candidate's log is behind
		{Type: AppendEntries, From: 2, Term: 5, LogIndex: 9, LogTerm: 4},
		{Type: InstallSnapshot, From: 2, Term: 5, LogIndex: 9, LogTerm: 4,
			Chunk: &Chunk{Size: 9, Data: []byte("half"), Configuration: Configuration{Voters: []ID{1}}.Encode(), ConfigurationIndex: 1}},
	} {
		c := newCore(t, testConfig(), storedTerms(3, 1, 2))
		receive(t, c, m)
		rd := take(t, c)
		if len(rd.Messages) > 0 || rd.Save.HardState.Term != 5 {
			t.Fatalf("%s: %+v", m.Type, rd)
		}
		receive(t, c, m) // again, while the save is in flight
		if rd, _ := c.Ready(); len(rd.Messages) > 0 {
			t.Fatalf("%s: %+v", m.Type, rd)
		}
		saved(t, c, rd.Save.Seq)
		if out := drain(t, c); len(out) != 2 || out[0].Term != 5 || out[1].Term != 5 {
			t.Fatalf("%s: %+v", m.Type, out)
		}
	}
}

// A leader steps down after an election timeout without a quorum, not earlier. Learners do not
// count as voters (dissertation, 6.2).
func TestCheckQuorum(t *testing.T) {
	c := lead(t, testConfig(), 5)
	heard := c.now
	for c.role == Leader {
		timeout(t, c)
		if c.role == Leader && c.now-heard < testTimeout {
			continue
		}
		if d := c.now - heard; d < testTimeout || d > testTimeout+100*time.Millisecond {
			t.Fatalf("a %s after %s", c.role, d)
		}
	}
	// Replies from one follower and one learner do not give the leader a quorum of five voters.
	c = lead(t, testConfig(), 5)
	reconfigure(t, c, []ID{1, 2, 3, 4, 5}, []ID{6})
	drain(t, c)
	for n := 0; c.role == Leader; n++ {
		acknowledge(t, c, 2, 2, 6)
		timeout(t, c)
		if n > 20 {
			t.Fatal("it still leads")
		}
	}
}

// Pre-votes that were granted for another term do not count.
func TestPreVotesOfAnotherTerm(t *testing.T) {
	st := storedTerms(5, 1)
	st.HardState.Term = 3
	c := newCore(t, testConfig(), st)
	timeout(t, c)
	for id := ID(2); id <= 5; id++ {
		step(t, c, Message{Type: RequestPreVoteReply, From: id, Term: 3})
		step(t, c, Message{Type: RequestPreVoteReply, From: id, Term: 9})
	}
	if c.role != PreCandidate || c.currentTerm != 3 {
		t.Fatalf("a %s of term %d", c.role, c.currentTerm)
	}
}

// A pre-candidate that votes for another server ends its own pre-vote. Late pre-vote replies must not make it campaign
// against the server that it voted for.
func TestVoteEndsPreCandidacy(t *testing.T) {
	st := storedTerms(3, 1)
	st.HardState.Term = 5
	c := newCore(t, testConfig(), st)
	timeout(t, c)
	if only(t, step(t, c, Message{Type: RequestVote, From: 2, Term: 5, LogIndex: 1, LogTerm: 1}), RequestVoteReply, 2).Reject {
		t.Fatal("refused")
	}
	step(t, c, Message{Type: RequestPreVoteReply, From: 3, Term: 6})
	if c.role != Follower || c.currentTerm != 5 {
		t.Fatalf("a %s of term %d", c.role, c.currentTerm)
	}
}

// A granted vote holds for the whole term. A refusal that arrives later from the same voter answers an earlier request,
// and is ignored.
func TestVoteHoldsDespiteLateRefusal(t *testing.T) {
	c := candidate(t, 5)
	step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2})
	step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2, Reject: true})
	step(t, c, Message{Type: RequestVoteReply, From: 3, Term: 2})
	if c.role != Leader {
		t.Fatalf("a %s with three votes of five", c.role)
	}
}

// A candidate that needs the votes of disconnected servers tries again soon.
func TestCandidateRetriesSoonWithoutDisconnectedVoters(t *testing.T) {
	for _, gone := range []bool{false, true} {
		c := newCore(t, testConfig(), storedTerms(3, 1))
		if gone {
			c.PeerDown(c.now, 3)
		}
		timeout(t, c)
		step(t, c, Message{Type: RequestPreVoteReply, From: 2, Term: 2})
		step(t, c, Message{Type: RequestVoteReply, From: 2, Term: 2, Reject: true})
		if soon := c.NextDeadline()-c.now < testTimeout/2; soon != gone || c.currentTerm != 2 {
			t.Errorf("server 3 is disconnected: %t; it tries again after %s", gone, c.NextDeadline()-c.now)
		}
	}
}

// After the connection to the leader closes, a server retries its pre-vote quickly, because the other servers may not
// have noticed yet. After one election timeout it returns to normal timeouts.
func TestPreVoteIsRepeatedSoonAfterClosedConnection(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, Message{Type: AppendEntries, From: 3, Term: 1})
	heard, asked := c.now, 0
	c.PeerDown(c.now, 3)
	for c.now-heard < testTimeout {
		timeout(t, c)
		asked++
	}
	if wait := c.NextDeadline() - c.now; asked < 3 || wait < testTimeout {
		t.Errorf("it asked %d times within an election timeout, and then waits %s", asked, wait)
	}
}

// A candidate ignores votes from non-voters.
func TestVotesOfNonVotersAreNotKept(t *testing.T) {
	c := candidate(t, 3)
	for id := ID(4); id < 1000; id++ {
		step(t, c, Message{Type: RequestVoteReply, From: id, Term: 2})
	}
	if len(c.votes) > 3 || c.role != Candidate {
		t.Fatalf("a %s with %d answers", c.role, len(c.votes))
	}
}

// The messages that wait for storage are bounded, and so are the read results that wait for Ready.
func TestWaitingMessagesAndAnswersAreLimited(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	for range maxHeld + 10 {
		receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
		receive(t, c, Message{Type: ReadIndexReply, From: 2, Term: 2, LogIndex: 1, Hint: 1})
	}
	if len(c.saves.held) != maxHeld || len(c.answered) != maxReads {
		t.Fatalf("%d messages and %d answers wait", len(c.saves.held), len(c.answered))
	}
}

// Impossibly large indexes are rejected, because incrementing them could overflow.
func TestImpossibleIndexIsRefused(t *testing.T) {
	chunk := &Chunk{Configuration: Configuration{Voters: []ID{1}}.Encode()}
	for _, index := range []uint64{maxIndex + 1, 1<<64 - 1} {
		for _, m := range []Message{
			{Type: InstallSnapshot, LogIndex: index, LogTerm: 1, Chunk: chunk},
			{Type: AppendEntries, LogIndex: index, LogTerm: 1},
			{Type: RequestVote, LogIndex: index, LogTerm: 1},
		} {
			m.From, m.To, m.Term = 2, 1, 2
			c := newCore(t, testConfig(), storedTerms(3, 1))
			if err := c.Step(c.now, m); !errors.Is(err, ErrImpossible) || c.currentTerm != 1 {
				t.Errorf("%s at %d: error %v, term %d", m.Type, index, err, c.currentTerm)
			}
		}
	}
	st := Stored{HardState: HardState{Term: 1}, Snapshot: &Snapshot{Index: maxIndex + 1, Term: 1, Configuration: Configuration{Voters: []ID{1}}}}
	if _, err := New(testConfig(), st, 0); err == nil {
		t.Error("a stored snapshot of an impossible index is accepted")
	}
}

// A lesson can toggle the refinements on running servers, with immediate effect.
func TestRefinementsSwitchedWhileRunning(t *testing.T) {
	follower := newCore(t, testConfig(), storedTerms(3, 1))
	vote := Message{Type: RequestVote, From: 3, Term: 3, LogIndex: 9, LogTerm: 1}
	step(t, follower, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	if out := step(t, follower, vote); len(out) > 0 {
		t.Fatalf("with a leader it answers %v", out)
	}
	must.Succeed(t, follower.SetRefinements(false, false, false))
	if reply := only(t, step(t, follower, vote), RequestVoteReply, 3); reply.Reject {
		t.Error("without stickiness it refuses its vote")
	}
	if out := timeout(t, follower); len(ofType(out, RequestVote)) != 2 || follower.role != Candidate {
		t.Errorf("without pre-vote it begins with %v", out)
	}

	leader := lead(t, testConfig(), 3)
	must.Succeed(t, leader.SetRefinements(true, false, true))
	for end := leader.now + 10*testTimeout; leader.now < end; {
		timeout(t, leader)
	}
	if leader.role != Leader {
		t.Error("without CheckQuorum a leader without answers steps down")
	}
	leader.SetRefinements(true, true, true)
	timeout(t, leader)
	if leader.role != Follower {
		t.Error("with CheckQuorum again it still leads")
	}

	cfg := testConfig()
	cfg.LeaseReads = true
	leases := newCore(t, cfg, storedTerms(3, 1))
	if err := leases.SetRefinements(false, false, true); err == nil || leases.cfg.DisablePreVote {
		t.Errorf("a refinement that leases need was turned off, error %v", err)
	}
}

// Campaign makes the election timeout expire immediately. On a leader it does nothing.
func TestCampaignNow(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	c.Campaign(c.now)
	if out := drain(t, c); len(ofType(out, RequestPreVote)) != 2 || c.now != 0 {
		t.Errorf("at %v it sends %v", c.now, out)
	}
	leader := lead(t, testConfig(), 3)
	leader.Campaign(leader.now)
	if out := drain(t, leader); len(out) > 0 || leader.role != Leader {
		t.Errorf("a %s sends %v", leader.role, out)
	}
}
