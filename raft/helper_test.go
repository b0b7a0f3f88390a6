package raft

import (
	"math/rand/v2"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// Helpers for tests of a single core.

// testConfig returns the settings of server 1, with the default timeouts.
func testConfig() Config {
	return Config{ID: 1, Rand: rand.New(rand.NewPCG(1, 1))}
}

// noop returns a no-op entry.
func noop(index, term uint64) Entry { return Entry{Index: index, Term: term, Kind: EntryNoop} }

func configuration(index, term uint64, c Configuration) Entry {
	return Entry{Index: index, Term: term, Kind: EntryConfiguration, Data: c.Encode()}
}

// storedTerms returns the stored state of a server whose log has these terms. The first entry makes
// servers 1..n the voters.
func storedTerms(n int, terms ...uint64) Stored {
	var c Configuration
	for id := 1; id <= n; id++ {
		c.Voters = append(c.Voters, ID(id))
	}
	st := Stored{Entries: []Entry{configuration(1, terms[0], c)}}
	for i, term := range terms[1:] {
		st.Entries = append(st.Entries, noop(uint64(i)+2, term))
	}
	st.HardState.Term = terms[len(terms)-1]
	return st
}

// newCore calls New, which must succeed.
func newCore(t *testing.T, cfg Config, st Stored) *Core {
	t.Helper()
	c, err := New(cfg, st, 0)
	must.Succeed(t, err)
	return c
}

// drain calls Ready until there is nothing to do, completes saves immediately, and returns the messages.
func drain(t *testing.T, c *Core) []Message {
	t.Helper()
	out, _ := answers(t, c)
	return out
}

// step passes a valid message to the core, and returns the replies.
func step(t *testing.T, c *Core, m Message) []Message {
	t.Helper()
	receive(t, c, m)
	return drain(t, c)
}

// propose calls Propose, which must succeed.
func propose(t *testing.T, c *Core, command []byte) {
	t.Helper()
	_, _, err := c.Propose(c.now, command)
	must.Succeed(t, err)
}

func reconfigure(t *testing.T, c *Core, voters, learners []ID) {
	t.Helper()
	_, err := c.Reconfigure(voters, learners)
	must.Succeed(t, err)
}

// acknowledge makes each given follower acknowledge the leader's log up to index.
func acknowledge(t *testing.T, c *Core, index uint64, followers ...ID) {
	t.Helper()
	for _, id := range followers {
		step(t, c, Message{Type: AppendEntriesReply, From: id, Term: c.currentTerm, LogIndex: index})
	}
}

// timeout advances the time to the core's next deadline, and returns the messages that the core then sends.
func timeout(t *testing.T, c *Core) []Message {
	t.Helper()
	c.Tick(c.NextDeadline())
	return drain(t, c)
}

// candidate returns server 1 as the candidate of n servers in term 2. Pre-vote is off.
func candidate(t *testing.T, n int) *Core {
	t.Helper()
	cfg := testConfig()
	cfg.DisablePreVote = true
	c := newCore(t, cfg, storedTerms(n, 1))
	timeout(t, c)
	return c
}

// elect makes server 1 the leader of n servers, with the votes of the others, and drops the
// messages.
func elect(t *testing.T, c *Core, n int) {
	t.Helper()
	var others []ID
	for id := 2; id <= n; id++ {
		others = append(others, ID(id))
	}
	electAmong(t, c, others...)
}

// stepDown advances the time without messages until the leader steps down.
func stepDown(t *testing.T, c *Core) {
	t.Helper()
	for n := 0; c.role == Leader; n++ {
		timeout(t, c)
		if n > 100 {
			t.Fatal("it leads on without followers")
		}
	}
}

// ofType returns the messages of a type.
func ofType(ms []Message, t MessageType) []Message {
	var out []Message
	for _, m := range ms {
		if m.Type == t {
			out = append(out, m)
		}
	}
	return out
}

// only returns the message in ms that has the given type and receiver. The test fails unless there is exactly one.
func only(t *testing.T, ms []Message, typ MessageType, to ID) Message {
	t.Helper()
	var out []Message
	for _, m := range ofType(ms, typ) {
		if m.To == to {
			out = append(out, m)
		}
	}
	if len(out) != 1 {
		t.Fatalf("%d messages %s to %x, want 1, of %v", len(out), typ, uint64(to), ms)
	}
	return out[0]
}

const testTimeout = 400 * time.Millisecond // the default ElectionTimeout
