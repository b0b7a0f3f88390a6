package raft

import (
	"errors"
	"testing"

	"tabraft/raft/testkit/must"
)

// bugs_transfer_test.go: bugs in leadership transfer that real implementations shipped. bugs_doc_test.go lists all of
// them.

// Bug 19: a learner that was just made a voter gets TimeoutNow only after it has saved the whole log, including the
// entry that promotes it. Otherwise it would not know that it may campaign, or could not win.
func TestBug19TransferToPromotedLearner(t *testing.T) {
	c := lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 2, 3}, []ID{4})
	drain(t, c)
	if err := c.Transfer(c.now, 4); !errors.Is(err, ErrNotVoter) {
		t.Fatalf("transfer to a learner: %v", err)
	}
	acknowledge(t, c, 3, 2, 4)
	reconfigure(t, c, []ID{1, 2, 3, 4}, nil)
	must.Succeed(t, c.Transfer(c.now, 4))
	if out := drain(t, c); len(ofType(out, TimeoutNow)) > 0 {
		t.Fatal("TimeoutNow is sent before the promotion")
	}
	// The learner has received the entry but not saved it, so its reply to a heartbeat acknowledges only index 3.
	if out := step(t, c, Message{Type: AppendEntriesReply, From: 4, Term: 2, LogIndex: 3}); len(ofType(out, TimeoutNow)) > 0 {
		t.Fatal("TimeoutNow is sent before the promotion is durable")
	}
	only(t, step(t, c, Message{Type: AppendEntriesReply, From: 4, Term: 2, LogIndex: 4}), TimeoutNow, 4)
}

// transferring returns a leader during a transfer to server 2, which lacks an entry.
func transferring(t *testing.T) *Core {
	t.Helper()
	c := lead(t, testConfig(), 3)
	propose(t, c, []byte("x"))
	drain(t, c)
	must.Succeed(t, c.Transfer(c.now, 2))
	if _, _, err := c.Propose(c.now, []byte("y")); err != ErrTransferring {
		t.Fatal(err)
	}
	return c
}

// Bug 20: after a failed transfer, the leader accepts commands again.
func TestBug20TransferCutShort(t *testing.T) {
	for name, cut := range map[string]func(*Core){
		"the target does not answer": func(c *Core) {
			for began := c.now; c.now < began+testTimeout; {
				timeout(t, c)
				step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 2})
			}
		},
		"its connection closes": func(c *Core) { c.PeerDown(c.now, 2) },
		"another server leads for a while": func(c *Core) {
			step(t, c, Message{Type: AppendEntries, From: 3, Term: 3, LogIndex: 2, LogTerm: 2})
			elect(t, c, 3)
		},
		"it steps down": func(c *Core) {
			c.HandOver(c.now)
			elect(t, c, 3)
		},
	} {
		c := transferring(t)
		cut(c)
		drain(t, c)
		if _, _, err := c.Propose(c.now, []byte("z")); err != nil {
			t.Errorf("%s: a %s: %v", name, c.role, err)
		}
		if err := c.Transfer(c.now, 3); err != nil {
			t.Errorf("%s: another transfer: %v", name, err)
		}
	}
	// NextDeadline includes the end of the transfer, even between heartbeats.
	c := transferring(t)
	c.heartbeatDeadline = c.transfer.deadline + 1
	if c.NextDeadline() != c.transfer.deadline {
		t.Errorf("next deadline %s, the transfer's is %s", c.NextDeadline(), c.transfer.deadline)
	}
}

// Bug 20: a membership change that a transfer has paused resumes when the transfer fails.
func TestBug20ChangeResumesAfterTransfer(t *testing.T) {
	c := lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 2, 4}, nil)
	must.Succeed(t, c.Transfer(c.now, 4))
	drain(t, c)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 3})
	// The TimeoutNow is never delivered.
	only(t, step(t, c, Message{Type: AppendEntriesReply, From: 4, Term: 2, LogIndex: 3}), TimeoutNow, 4)
	if !c.Configuration().Joint() || c.commitIndex != 3 {
		t.Fatalf("%s, committed %d", c.Configuration(), c.commitIndex)
	}
	for c.transfer.target != None {
		timeout(t, c)
		acknowledge(t, c, 3, 2, 3)
	}
	if c.Configuration().Joint() {
		t.Fatal("the joint configuration stays")
	}
}

// Bug 21: the leader appends nothing during a transfer: no command, no membership change, and not the C_new of an
// earlier change.
func TestBug21NothingIsAppendedDuringTransfer(t *testing.T) {
	c := transferring(t)
	if _, err := c.Reconfigure([]ID{1, 2}, nil); err != ErrTransferring {
		t.Fatal(err)
	}
	c = lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 2, 3}, []ID{4})
	drain(t, c)
	acknowledge(t, c, 3, 2, 3)
	reconfigure(t, c, []ID{1, 2}, nil)
	drain(t, c)
	must.Succeed(t, c.Transfer(c.now, 2))
	only(t, step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 4}), TimeoutNow, 2)
	step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 4})
	if c.commitIndex != 4 || c.log.lastIndex() != 4 {
		t.Fatalf("committed %d, the log ends at %d", c.commitIndex, c.log.lastIndex())
	}
}

// A second transfer to the same target, or a transfer to the leader itself, changes nothing. A
// transfer to an unknown server is refused.
func TestTransferRefuses(t *testing.T) {
	c := transferring(t)
	deadline := c.transfer.deadline
	c.setNow(c.now + 1)
	if err := c.Transfer(c.now, 2); err != nil || c.transfer.deadline != deadline {
		t.Fatal("the deadline moves", err)
	}
	if err := c.Transfer(c.now, 3); err != ErrTransferring {
		t.Fatal(err)
	}
	c = lead(t, testConfig(), 3)
	if err := c.Transfer(c.now, 1); err != nil || c.transfer.target != None {
		t.Fatal("a transfer to itself", err)
	}
	if err := c.Transfer(c.now, 9); !errors.Is(err, ErrNotVoter) {
		t.Fatal(err)
	}
	// In a joint configuration, only a voter of C_new can be the target.
	reconfigure(t, c, []ID{1, 2, 4}, nil)
	if err := c.Transfer(c.now, 3); !errors.Is(err, ErrNotVoter) {
		t.Fatal(err)
	}
}

// After TimeoutNow, a server campaigns at once without pre-votes, and its vote requests have Force set. A candidate
// ignores TimeoutNow.
func TestTimeoutNow(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	out := step(t, c, Message{Type: TimeoutNow, From: 2, Term: 2})
	if c.role != Candidate || c.currentTerm != 3 || len(ofType(out, RequestPreVote)) > 0 || !only(t, out, RequestVote, 3).Force {
		t.Fatalf("a %s of term %d sends %v", c.role, c.currentTerm, out)
	}
	// TimeoutNow of an earlier term, or a second TimeoutNow, changes nothing.
	step(t, c, Message{Type: TimeoutNow, From: 2, Term: 2})
	step(t, c, Message{Type: TimeoutNow, From: 3, Term: 3})
	if c.role != Candidate || c.currentTerm != 3 {
		t.Fatalf("a %s of term %d", c.role, c.currentTerm)
	}
	// Servers that hear from the leader, and the leader itself, grant their vote if the request has Force set.
	voter := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, voter, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	forced := Message{Type: RequestVote, From: 3, Term: 3, LogIndex: 2, LogTerm: 2, Force: true}
	unforced := forced
	unforced.Force = false
	if out := step(t, voter, unforced); len(out) > 0 {
		t.Fatalf("it sends %v", out)
	}
	if only(t, step(t, voter, forced), RequestVoteReply, 3).Reject {
		t.Fatal("refused")
	}
	l := lead(t, testConfig(), 3)
	if only(t, step(t, l, forced), RequestVoteReply, 3).Reject || l.role != Follower {
		t.Fatalf("a %s refuses", l.role)
	}
}

// A departing leader hands over to the connected voter with the longest log.
func TestHandOverAsksLongestLog(t *testing.T) {
	c := lead(t, testConfig(), 5)
	reconfigure(t, c, []ID{1, 2, 3, 4, 5}, []ID{6})
	drain(t, c)
	for id, match := range map[ID]uint64{3: 3, 4: 3, 6: 3} {
		step(t, c, Message{Type: AppendEntriesReply, From: id, Term: 2, LogIndex: match})
	}
	c.Propose(c.now, []byte("x"))
	drain(t, c)
	acknowledge(t, c, 4, 4, 6)
	c.PeerDown(c.now, 4)
	drain(t, c)
	c.HandOver(c.now)
	out := ofType(drain(t, c), TimeoutNow)
	if len(out) != 1 || out[0].To != 3 || c.role != Follower || c.leader != None {
		t.Fatalf("a %s sends %v", c.role, out)
	}
}
