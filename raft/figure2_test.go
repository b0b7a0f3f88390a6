package raft

import "testing"

// figure2_test.go: clauses of Figure 2 that no other test checks in isolation.

// AppendEntries 2: "Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm". The
// follower's log and commitIndex stay unchanged.
func TestAppendEntriesChecksConsistency(t *testing.T) {
	for _, test := range []struct{ index, term uint64 }{{3, 3}, {2, 3}, {4, 3}, {9, 2}, {2, 1}} {
		c := newCore(t, testConfig(), storedTerms(3, 1, 2, 2))
		reply := only(t, step(t, c, Message{Type: AppendEntries, From: 2, Term: 4, LogIndex: test.index, LogTerm: test.term,
			Commit: 3, Entries: []Entry{noop(test.index+1, 4)}}), AppendEntriesReply, 2)
		if !reply.Reject || reply.LogIndex != test.index || c.log.lastIndex() != 3 || c.log.lastTerm() != 2 || c.commitIndex != 0 {
			t.Errorf("after %d/%d: %+v, the log ends in %d/%d, committed %d", test.index, test.term, reply,
				c.log.lastIndex(), c.log.lastTerm(), c.commitIndex)
		}
	}
}

// AppendEntries 3 and 4: a conflicting entry is deleted with all entries after it. Entries that are
// already in the log stay.
func TestAppendEntriesReplacesConflictingEntries(t *testing.T) {
	for _, test := range []struct {
		terms []uint64 // terms of the entries from index 3 on, sent by the leader of term 4
		want  []uint64 // the terms of the resulting log
	}{
		{nil, []uint64{1, 1, 2, 2, 2}},
		{[]uint64{2}, []uint64{1, 1, 2, 2, 2}},
		{[]uint64{2, 2, 2, 4, 4}, []uint64{1, 1, 2, 2, 2, 4, 4}},
		{[]uint64{3}, []uint64{1, 1, 3}},
		{[]uint64{2, 3, 4}, []uint64{1, 1, 2, 3, 4}},
		{[]uint64{2, 2, 3}, []uint64{1, 1, 2, 2, 3}},
	} {
		c := newCore(t, testConfig(), storedTerms(3, 1, 1, 2, 2, 2))
		var es []Entry
		for i, term := range test.terms {
			es = append(es, noop(3+uint64(i), term))
		}
		reply := only(t, step(t, c, Message{Type: AppendEntries, From: 2, Term: 4, LogIndex: 2, LogTerm: 1, Entries: es}), AppendEntriesReply, 2)
		same := int(c.log.lastIndex()) == len(test.want)
		for i, term := range test.want {
			same = same && c.log.term(uint64(i)+1) == term
		}
		if !same || reply.Reject || reply.LogIndex != 2+uint64(len(es)) {
			t.Errorf("terms %v from 3 on: the log is %v, the reply %+v", test.terms, c.log.pieces, reply)
		}
	}
}

// Leaders: "if command received from client: append entry to local log". An entry that is larger
// than MaxAppendBytes is sent alone.
func TestLargeEntryIsSentAlone(t *testing.T) {
	cfg := testConfig()
	cfg.MaxAppendBytes, cfg.MaxInflightBytes = 100, 100
	c := lead(t, cfg, 2)
	for _, n := range []int{10, 500, 10} {
		propose(t, c, make([]byte, n))
	}
	// The window has room for the large entry after the small one.
	out := ofType(drain(t, c), AppendEntries)
	if len(out) != 2 || len(out[0].Entries) != 1 || len(out[1].Entries) != 1 || len(out[1].Entries[0].Data) != 500 {
		t.Fatalf("%v", out)
	}
	if out = step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 3}); len(ofType(out, AppendEntries)) > 0 {
		t.Fatalf("beyond the window: %v", out)
	}
	out = ofType(step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 4}), AppendEntries)
	if len(out) != 1 || len(out[0].Entries) != 1 || out[0].LogIndex != 4 {
		t.Fatalf("%v", out)
	}
}

// Leaders: there is one unanswered probe at a time, and each heartbeat repeats it.
func TestProbeIsRepeated(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	elect(t, c, 3)
	for range 3 {
		c.Propose(c.now, []byte("x"))
		for _, m := range drain(t, c) {
			if m.To == 2 {
				t.Fatalf("a second probe: %+v", m)
			}
		}
		out := timeout(t, c)
		if m := only(t, out, AppendEntries, 2); m.LogIndex != 1 || len(m.Entries) == 0 || m.Entries[0].Index != 2 {
			t.Fatalf("%+v", m)
		}
		// Server 3 replies, so that the leader does not step down for lack of a quorum.
		step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: c.log.lastIndex()})
	}
}

// A new commitIndex is sent promptly even without new entries: the next heartbeat comes after a fifth of the usual
// interval.
func TestCommitIndexIsSentPromptly(t *testing.T) {
	c := lead(t, testConfig(), 3)
	drain(t, c)
	timeout(t, c)
	c.Propose(c.now, []byte("x"))
	drain(t, c)
	if d := c.NextDeadline() - c.now; d != c.cfg.HeartbeatInterval {
		t.Fatalf("the heartbeat is due in %s", d)
	}
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 3})
	if d := c.NextDeadline() - c.now; c.commitIndex != 3 || d != c.cfg.HeartbeatInterval/5 {
		t.Fatalf("committed %d, the heartbeat is due in %s", c.commitIndex, d)
	}
	if m := only(t, timeout(t, c), AppendEntries, 2); m.Commit != 3 || len(m.Entries) > 0 {
		t.Fatalf("%+v", m)
	}
}

// If new entries already carry the new commitIndex, the leader keeps the usual heartbeat interval.
func TestNextEntriesCarryTheCommit(t *testing.T) {
	c := lead(t, testConfig(), 3)
	drain(t, c)
	timeout(t, c)
	due := c.now + c.cfg.HeartbeatInterval
	for index := uint64(3); index < 6; index++ {
		c.Propose(c.now, []byte("x"))
		if m := only(t, drain(t, c), AppendEntries, 2); m.Commit != index-1 {
			t.Fatalf("%+v", m)
		}
		if c.NextDeadline() != due {
			t.Fatalf("at %s the heartbeat is due at %s, not %s", c.now, c.NextDeadline(), due)
		}
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: index})
		c.setNow(c.now + c.cfg.HeartbeatInterval/10)
	}
}

// The first heartbeat of a new leader comes one interval after its first entry.
func TestFirstHeartbeat(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	elect(t, c, 3)
	if d := c.NextDeadline() - c.now; d != c.cfg.HeartbeatInterval {
		t.Fatalf("the first heartbeat is due in %s", d)
	}
}
