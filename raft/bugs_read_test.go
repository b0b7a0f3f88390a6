package raft

import (
	"math/rand/v2"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// bugs_read_test.go: bugs in linearizable reads that real implementations shipped. bugs_doc_test.go lists all of them.

// answers is like drain, and also returns the answers to reads.
func answers(t *testing.T, c *Core) (out []Message, reads []Read) {
	t.Helper()
	for {
		c.CheckInvariants()
		rd, ok := c.Ready()
		if !ok {
			return out, reads
		}
		out, reads = append(out, rd.Messages...), append(reads, rd.Reads...)
		if rd.Save != nil {
			saved(t, c, rd.Save.Seq)
		}
	}
}

// requestRead calls ReadIndex, which must succeed.
func requestRead(t *testing.T, c *Core) uint64 {
	t.Helper()
	ticket, err := c.ReadIndex(c.now)
	must.Succeed(t, err)
	return ticket
}

// stepReads is like step, and also returns the answers to reads.
func stepReads(t *testing.T, c *Core, m Message) ([]Message, []Read) {
	t.Helper()
	receive(t, c, m)
	return answers(t, c)
}

// leaseLeader returns the leader of three servers with lease reads. No entry of its term is
// committed.
func leaseLeader(t *testing.T) *Core {
	t.Helper()
	cfg := testConfig()
	cfg.LeaseReads = true
	c := newCore(t, cfg, storedTerms(3, 1))
	elect(t, c, 3)
	return c
}

// Bug 14: a leader serves no read before it has committed an entry of its term. Before that, it may
// not know all committed entries. Neither a lease nor a round of heartbeats changes this.
func TestBug14NoReadBeforeOwnTermCommits(t *testing.T) {
	plain := newCore(t, testConfig(), storedTerms(3, 1, 1, 1))
	elect(t, plain, 3)
	for name, c := range map[string]*Core{"plain": plain, "lease": leaseLeader(t)} {
		last := c.log.lastIndex()
		ticket := requestRead(t, c)
		if out, reads := answers(t, c); len(reads) > 0 || len(out) > 0 {
			t.Fatalf("%s: %v, sent %v", name, reads, out)
		}
		for range 3 {
			c.Tick(c.NextDeadline())
			_, reads := answers(t, c)
			for _, round := range []uint64{0, c.reads.round} {
				_, more := stepReads(t, c, Message{Type: AppendEntriesReply, From: 2, Term: c.currentTerm, LogIndex: 1, Round: round})
				reads = append(reads, more...)
			}
			if len(reads) > 0 {
				t.Fatalf("%s: read %v, committed %d, the term began at %d", name, reads, c.commitIndex, c.termStart)
			}
		}
		// After the commit, the read is answered with the new commitIndex.
		_, reads := stepReads(t, c, Message{Type: AppendEntriesReply, From: 2, Term: c.currentTerm, LogIndex: last, Round: c.reads.round})
		_, more := stepReads(t, c, Message{Type: AppendEntriesReply, From: 2, Term: c.currentTerm, LogIndex: last, Round: c.reads.round})
		if reads = append(reads, more...); len(reads) != 1 || reads[0] != (Read{ticket, last}) {
			t.Fatalf("%s: read %v, want ticket %d at %d", name, reads, ticket, last)
		}
	}
}

// Bug 15: a retried read is a new request. A late answer to the first request does not answer it.
func TestBug15RetriedReadIsNewRequest(t *testing.T) {
	c := lead(t, testConfig(), 3)
	first := requestRead(t, c)
	out, _ := answers(t, c)
	round := only(t, out, AppendEntries, 2).Round
	commitOne(t, c)
	second := requestRead(t, c)
	if first == second {
		t.Fatal("the same ticket twice")
	}
	if out, reads := answers(t, c); len(reads) > 0 || len(out) > 0 {
		t.Fatalf("%v, sent %v", reads, out) // the second read waits for the current round to finish
	}
	out, reads := stepReads(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 3, Round: round})
	if len(reads) != 1 || reads[0] != (Read{first, 2}) {
		t.Fatalf("%v", reads)
	}
	if next := only(t, out, AppendEntries, 3).Round; next == round {
		t.Fatal("the second read has no round of its own")
	}
	// A late reply of another follower to the first round changes nothing.
	if _, reads = stepReads(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 2, Round: round}); len(reads) > 0 {
		t.Fatalf("%v", reads)
	}
	if _, reads = stepReads(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 2, Round: round + 1}); len(reads) != 1 || reads[0] != (Read{second, 3}) {
		t.Fatalf("%v", reads)
	}
}

// Bug 15 on a follower: after a restart, the follower does not reuse the tickets that identified its earlier reads.
func TestBug15TicketsOfFollower(t *testing.T) {
	seen := map[uint64]bool{}
	for life := range uint64(3) {
		cfg := testConfig()
		cfg.Rand = rand.New(rand.NewPCG(life, 7))
		c := newCore(t, cfg, storedTerms(3, 1))
		step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
		for range 3 {
			ticket := requestRead(t, c)
			if m := only(t, drain(t, c), ReadIndex, 2); m.Hint != ticket || seen[ticket] {
				t.Fatalf("ticket %d again, or %+v", ticket, m)
			}
			seen[ticket] = true
		}
		ticket := c.lastTicket - 1
		if _, reads := stepReads(t, c, Message{Type: ReadIndexReply, From: 2, Term: 2, Hint: ticket, LogIndex: 1}); len(reads) != 1 || reads[0] != (Read{ticket, 1}) {
			t.Fatalf("%v", reads)
		}
		// Only the leader's answer counts.
		if _, reads := stepReads(t, c, Message{Type: ReadIndexReply, From: 3, Term: 2, Hint: ticket, LogIndex: 1}); len(reads) > 0 {
			t.Fatalf("%v", reads)
		}
	}
}

// withLease returns a leader that holds a lease.
func withLease(t *testing.T) *Core {
	t.Helper()
	c := leaseLeader(t)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 2})
	timeout(t, c)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 2, Round: c.reads.round})
	if !servedLocally(t, c) {
		t.Fatal("no lease")
	}
	return c
}

// servedLocally reports whether a read is served without any messages from other servers.
func servedLocally(t *testing.T, c *Core) bool {
	t.Helper()
	ticket := requestRead(t, c)
	_, reads := answers(t, c)
	return len(reads) == 1 && reads[0] == (Read{ticket, c.commitIndex})
}

// Bug 16: a transfer ends the lease, because other servers vote for the transfer's target even though they hear from
// the leader. A failed transfer does not restore the lease, because TimeoutNow may still arrive.
func TestBug16NoLeaseDuringTransfer(t *testing.T) {
	c := withLease(t)
	must.Succeed(t, c.Transfer(c.now, 2))
	only(t, drain(t, c), TimeoutNow, 2)
	if servedLocally(t, c) {
		t.Fatal("the lease is used while another server campaigns")
	}
	for c.transfer.target != None {
		timeout(t, c)
		step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 2, Round: c.reads.round})
	}
	timeout(t, c)
	step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 2, Round: c.reads.round})
	if c.role != Leader || c.reads.leaseUntil <= c.now || servedLocally(t, c) {
		t.Fatalf("a %s uses its lease, TimeoutNow may be on its way still", c.role)
	}
	// The lease holds while the target is still catching up.
	c = withLease(t)
	propose(t, c, []byte("x"))
	must.Succeed(t, c.Transfer(c.now, 3))
	if out := drain(t, c); len(ofType(out, TimeoutNow)) > 0 || !servedLocally(t, c) {
		t.Fatalf("%v", out)
	}
	// A leader that has handed over serves no reads.
	c = withLease(t)
	c.HandOver(c.now)
	if _, err := c.ReadIndex(c.now); err != ErrNotLeader {
		t.Fatal(err)
	}
}

// A lease starts when the round of heartbeats is sent, not when it is answered, and lasts 90% of an election timeout.
func TestLeaseBeginsWithRound(t *testing.T) {
	c := withLease(t)
	c.Tick(c.now + testTimeout - 1) // the old lease has ended
	began := c.now
	answers(t, c)
	if !c.reads.open {
		t.Fatal("no round")
	}
	c.setNow(began + 100*time.Millisecond)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 2, Round: c.reads.round})
	c.setNow(began + testTimeout*9/10 - 1)
	if !servedLocally(t, c) {
		t.Fatal("the lease is shorter")
	}
	c.setNow(began + testTimeout*9/10)
	if servedLocally(t, c) {
		t.Fatal("the lease is longer")
	}
}

// With leases, a server ignores candidates for an election timeout after it last heard from a
// leader. This holds even if its connection to the leader closed, or if it was restarted.
func TestFollowersRespectLease(t *testing.T) {
	cfg := testConfig()
	cfg.LeaseReads = true
	vote := Message{Type: RequestVote, From: 3, Term: 9, LogIndex: 9, LogTerm: 8}
	c := newCore(t, cfg, storedTerms(3, 1))
	if out := step(t, c, vote); len(out) > 0 || c.currentTerm != 1 {
		t.Fatalf("just started, it sends %v", out)
	}
	c.setNow(testTimeout - 1)
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	heard, deadline := c.now, c.NextDeadline()
	c.PeerDown(c.now, 2)
	if c.NextDeadline() != deadline {
		t.Fatal("it campaigns earlier")
	}
	c.setNow(heard + testTimeout - 1)
	if out := step(t, c, vote); len(out) > 0 {
		t.Fatalf("it sends %v", out)
	}
	c.setNow(heard + testTimeout)
	if only(t, step(t, c, vote), RequestVoteReply, 3).Reject {
		t.Fatal("it refuses for longer")
	}
}

// The leader limits the pending reads of each follower, and answers them with the read index of the next round of
// heartbeats. The leader's own reads are refused once maxReads are pending in total.
func TestReadsOfFollowers(t *testing.T) {
	c := lead(t, testConfig(), 3)
	receive(t, c, Message{Type: ReadIndex, From: 9, Term: 2, Hint: 1}) // not a member
	for i := range uint64(maxReads + 10) {
		receive(t, c, Message{Type: ReadIndex, From: 3, Term: 2, Hint: i})
	}
	if len(c.reads.waiting) != maxReadsOf {
		t.Fatalf("%d wait", len(c.reads.waiting))
	}
	for range maxReads - maxReadsOf {
		if _, err := c.ReadIndex(c.now); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.ReadIndex(c.now); err != ErrOverloaded {
		t.Fatal(err)
	}
	answers(t, c)
	out, _ := stepReads(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 2, Round: c.reads.round})
	if replies := ofType(out, ReadIndexReply); len(replies) != maxReadsOf || replies[7].Hint != 7 || replies[7].LogIndex != 2 || replies[7].To != 3 {
		t.Fatalf("%d answers", len(replies))
	}
}

// In a joint configuration, a read's round of heartbeats needs replies from both majorities. Learners do not count.
func TestReadRoundNeedsBothMajorities(t *testing.T) {
	c := lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 4, 5}, []ID{6})
	drain(t, c)
	ticket := requestRead(t, c)
	answers(t, c)
	for _, test := range []struct {
		from ID
		done bool
	}{{2, false}, {3, false}, {6, false}, {4, true}} {
		_, reads := stepReads(t, c, Message{Type: AppendEntriesReply, From: test.from, Term: 2, LogIndex: 1, Round: c.reads.round})
		if (len(reads) == 1 && reads[0].Ticket == ticket) != test.done {
			t.Fatalf("after the reply of %d: %v", test.from, reads)
		}
	}
}
