package raft

import (
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// Empty entries also count toward the size of a message.
func TestEmptyEntriesFillMessages(t *testing.T) {
	cfg := testConfig()
	cfg.MaxAppendBytes = 10 * entryOverhead
	c := newCore(t, cfg, storedTerms(2, 1))
	elect(t, c, 2)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 2})
	for range 25 {
		c.Propose(c.now, nil)
	}
	var sizes []int
	for _, m := range ofType(drain(t, c), AppendEntries) {
		sizes = append(sizes, len(m.Entries))
	}
	if len(sizes) != 3 || sizes[0] != 10 || sizes[1] != 10 || sizes[2] != 5 {
		t.Fatalf("messages with %v entries", sizes)
	}
}

// A follower answers heartbeats even if a save takes longer than an election timeout. Otherwise the leader would lose
// its quorum.
func TestSlowStorageAnswersHeartbeats(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	err := c.Step(c.now, Message{Type: AppendEntries, From: 2, To: 1, Term: 2, LogIndex: 1, LogTerm: 1, Entries: []Entry{noop(2, 2), noop(3, 2)}})
	must.Succeed(t, err)
	rd, _ := c.Ready()
	if rd.Save == nil || len(rd.Messages) != 0 {
		t.Fatalf("%+v", rd)
	}
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 3, LogTerm: 2})
	beat, _ := c.Ready()
	if m := only(t, beat.Messages, AppendEntriesReply, 2); m.LogIndex != 1 || m.Reject {
		t.Fatalf("answered with %+v, only index 1 is durable", m)
	}
	saved(t, c, rd.Save.Seq)
	if m := only(t, drain(t, c), AppendEntriesReply, 2); m.LogIndex != 3 {
		t.Fatalf("acknowledged with %+v", m)
	}
}

// A refusal waits for the save of the term, not for entries that are being saved.
func TestRefusalDoesNotWaitForEntries(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1, Entries: []Entry{noop(2, 2)}})
	take(t, c)
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 5, LogTerm: 2, Entries: []Entry{noop(6, 2)}})
	rd, _ := c.Ready()
	if m := only(t, rd.Messages, AppendEntriesReply, 2); !m.Reject || m.Hint != 2 {
		t.Fatalf("%+v", m)
	}
}

// The first heartbeat of a term is not answered before the term is durable.
func TestHeartbeatOfNewTermWaitsForTerm(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
	rd, _ := c.Ready()
	if len(rd.Messages) != 0 || rd.Save == nil || rd.Save.HardState.Term != 2 {
		t.Fatalf("%+v", rd)
	}
	saved(t, c, rd.Save.Seq)
	only(t, drain(t, c), AppendEntriesReply, 2)
}

// A leader's reply to a forwarded command names a committed entry. The follower advances its commitIndex to that entry
// only if its own log has the entry.
func TestCommittedNeedsMatchingEntry(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1, 1, 2))
	for _, answer := range []struct{ index, term, commit uint64 }{{3, 3, 0}, {4, 3, 0}, {2, 1, 2}, {1, 1, 2}, {3, 2, 3}} {
		c.Committed(answer.index, answer.term)
		if c.commitIndex != answer.commit {
			t.Errorf("entry %d of term %d is committed: commitIndex %d, not %d", answer.index, answer.term, c.commitIndex, answer.commit)
		}
	}
}

// An idle leader sends heartbeats every IdleInterval. After an unanswered heartbeat, a command or a
// read, the next heartbeat comes after a HeartbeatInterval.
func TestIdleInterval(t *testing.T) {
	cfg := testConfig()
	cfg.IdleInterval = 150 * time.Millisecond
	c := lead(t, cfg, 3)
	answer := func(ids ...ID) {
		t.Helper()
		c.setNow(c.now + time.Millisecond)
		for _, id := range ids {
			step(t, c, Message{Type: AppendEntriesReply, From: id, Term: 2, LogIndex: c.log.lastIndex(), Round: c.reads.round})
		}
	}
	next := func(want time.Duration) {
		t.Helper()
		sent := c.now
		for len(ofType(timeout(t, c), AppendEntries)) == 0 {
		}
		if c.now-sent != want {
			t.Fatalf("the next heartbeat goes after %v, want %v", c.now-sent, want)
		}
	}
	timeout(t, c)
	answer(2, 3)
	next(cfg.IdleInterval - time.Millisecond)
	answer(2)
	next(c.cfg.HeartbeatInterval - time.Millisecond)
	answer(2, 3)

	timeout(t, c) // no heartbeat is due at this deadline
	c.Propose(c.now, []byte("x"))
	drain(t, c)
	next(c.cfg.HeartbeatInterval)
	answer(2, 3)
	next(c.cfg.HeartbeatInterval / 5) // an early heartbeat carries the new commitIndex
	answer(2, 3)

	timeout(t, c)
	c.ReadIndex(c.now)
	drain(t, c)
	next(c.cfg.HeartbeatInterval)

	// Once server 3 has been silent for an election timeout, the leader returns to IdleInterval.
	for start := c.now; c.now-start < testTimeout; timeout(t, c) {
		answer(2)
	}
	for len(ofType(timeout(t, c), AppendEntries)) == 0 {
	}
	answer(2)
	next(cfg.IdleInterval - time.Millisecond)
}

// Learners get every fourth heartbeat of an idle leader. A heartbeat that a learner does not answer is retried before
// the next regular one, to that learner only. The learner must not time out meanwhile.
func TestLearnersGetFewerHeartbeats(t *testing.T) {
	cfg := testConfig()
	cfg.IdleInterval = 150 * time.Millisecond
	c := lead(t, cfg, 3)
	reconfigureTo(t, c, 3, []ID{1, 2}, []ID{3})
	const lost = 3 // the heartbeat that does not arrive
	times := map[ID][]time.Duration{}
	for len(times[3]) < lost+2 {
		for _, m := range ofType(timeout(t, c), AppendEntries) {
			times[m.To] = append(times[m.To], c.now)
			if m.To == 3 && len(times[3]) == lost {
				continue
			}
			c.setNow(c.now + time.Millisecond)
			step(t, c, Message{Type: AppendEntriesReply, From: m.To, Term: 2, LogIndex: c.log.lastIndex(), Round: m.Round})
		}
	}
	for i, idles := range []time.Duration{4, 4, 2, 4} {
		if gap, want := times[3][i+1]-times[3][i], idles*cfg.IdleInterval; gap != want {
			t.Errorf("heartbeat %d for the learner comes after %v, want %v", i+1, gap, want)
		}
	}
	for i, at := range times[2][1:] {
		if gap := at - times[2][i]; gap != cfg.IdleInterval {
			t.Errorf("the voter hears heartbeat %d after %v", i+1, gap)
		}
	}

	c.Propose(c.now, []byte("x"))
	drain(t, c)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: c.log.lastIndex()})
	if told := ofType(timeout(t, c), AppendEntries); len(told) != 2 || told[1].Commit != c.log.lastIndex() {
		t.Errorf("the commit is told by %v", told)
	}

	cfg.ID = 3
	st := storedTerms(1, 1)
	st.Entries[0] = configuration(1, 1, Configuration{Voters: []ID{1, 2}, Learners: []ID{3}})
	learner := newCore(t, cfg, st)
	step(t, learner, Message{Type: AppendEntries, From: 1, Term: 2, LogIndex: 1, LogTerm: 1})
	if wait := learner.NextDeadline() - learner.now; wait < 4*cfg.ElectionTimeout {
		t.Errorf("the learner misses its leader after %v", wait)
	}
}
