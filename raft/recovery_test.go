package raft

import "testing"

func TestAbstainingServerVotesOnlyInALaterTerm(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	c.Abstain(0, 5)
	for _, term := range []uint64{4, 5, 6} {
		out := step(t, c, Message{Type: RequestVote, From: 2, Term: term, LogIndex: 1, LogTerm: 1})
		if reply := only(t, out, RequestVoteReply, 2); reply.Reject != (term <= 5) {
			t.Errorf("in term %d: %v", term, reply)
		}
	}
	if c.Abstain(0, 6); c.View().Vote != 2 {
		t.Errorf("its vote became %v", c.View().Vote)
	}
}

func TestLeaderSendsForgottenEntriesAgain(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	elect(t, c, 3)
	propose(t, c, []byte("x"))
	drain(t, c)
	acknowledge(t, c, 3, 2, 3)
	c.Forget(2)
	out := step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: c.currentTerm, Reject: true, LogIndex: 3})
	if m := only(t, out, AppendEntries, 2); m.LogIndex != 0 || len(m.Entries) != 3 || c.commitIndex != 3 {
		t.Errorf("%v, with the commitIndex %d", m, c.commitIndex)
	}
}
