package raft

import "testing"

// learner_test.go: tests of a learner whose log blocks an election.

// blockingLearner returns server 1, a learner beside the voters 2, 3 and 4. Its last entry, of term 3, is uncommitted.
func blockingLearner(t *testing.T, conf Configuration) *Core {
	t.Helper()
	st := storedTerms(3, 1, 2, 3)
	st.Entries[0], st.HardState.Commit = configuration(1, 1, conf), 2
	return newCore(t, testConfig(), st)
}

var withLearner = Configuration{Voters: []ID{2, 3, 4}, Learners: []ID{1}}

// promoterRequest comes from the deposed leader of term 2, whose uncommitted entry 3 promotes server 1.
func promoterRequest(typ MessageType) Message {
	return Message{Type: typ, From: 2, Term: 4, LogIndex: 3, LogTerm: 2}
}

func TestLearnerThatBlocksAnElectionLeadsUntilItsFirstCommit(t *testing.T) {
	for _, request := range []MessageType{RequestPreVote, RequestVote} {
		c := blockingLearner(t, withLearner)
		if out := step(t, c, promoterRequest(request)); len(out) != 1 || !out[0].Reject {
			t.Fatalf("%s: it answers %v", request, out)
		}
		if out := timeout(t, c); len(ofType(out, RequestPreVote)) != 3 {
			t.Fatalf("%s: it sends %v", request, out)
		}
		for _, from := range []ID{2, 3} {
			step(t, c, Message{Type: RequestPreVoteReply, From: from, Term: c.currentTerm + 1})
		}
		step(t, c, Message{Type: RequestVoteReply, From: 2, Term: c.currentTerm})
		if c.role != Candidate {
			t.Fatalf("%s: a %s with the vote of one of three voters", request, c.role)
		}
		step(t, c, Message{Type: RequestVoteReply, From: 3, Term: c.currentTerm})
		acknowledge(t, c, 4, 2)
		if c.role != Leader || c.commitIndex != 2 {
			t.Fatalf("%s: a %s has committed %d with one of three voters", request, c.role, c.commitIndex)
		}
		out := step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: c.currentTerm, LogIndex: 4})
		if c.role != Follower || c.commitIndex != 4 || len(ofType(out, TimeoutNow)) != 1 {
			t.Fatalf("%s: a %s has committed %d, and sends %v", request, c.role, c.commitIndex, out)
		}
		if out := timeout(t, c); len(out) > 0 {
			t.Errorf("%s: after its handover it sends %v", request, out)
		}
	}
}

func TestLearnerThatBlocksNoElectionDoesNotCampaign(t *testing.T) {
	heartbeat := Message{Type: AppendEntries, From: 3, Term: 4, LogIndex: 3, LogTerm: 3}
	for name, test := range map[string]struct {
		conf     Configuration
		messages []Message
	}{
		"nobody asks": {withLearner, nil},
		"the candidate has its log": {withLearner,
			[]Message{{Type: RequestPreVote, From: 2, Term: 4, LogIndex: 3, LogTerm: 3}}},
		"the candidate lacks a committed entry": {withLearner,
			[]Message{{Type: RequestPreVote, From: 2, Term: 4, LogIndex: 1, LogTerm: 1}}},
		"a leader has been elected": {withLearner, []Message{promoterRequest(RequestPreVote), heartbeat}},
		"it is no member":           {Configuration{Voters: []ID{2, 3, 4}}, []Message{promoterRequest(RequestPreVote)}},
	} {
		c := blockingLearner(t, test.conf)
		for _, m := range test.messages {
			step(t, c, m)
		}
		if out := timeout(t, c); len(out) > 0 {
			t.Errorf("%s: it sends %v", name, out)
		}
	}
}
