package raft

import (
	"slices"
	"testing"
	"time"
)

// read_narrow_test.go: tests of rounds of reads that ask only a quorum.

func fastLeader(t *testing.T, cfg Config, servers int) *Core {
	c := lead(t, cfg, servers)
	c.SetBroadcastTime(100 * time.Microsecond)
	timeout(t, c) // announces the commit
	return c
}

func wantAsked(t *testing.T, c *Core, want ...ID) {
	t.Helper()
	var asked []ID
	for _, m := range drain(t, c) {
		asked = append(asked, m.To)
	}
	if !slices.Equal(asked, want) {
		t.Fatalf("round %d asks %v, want %v", c.reads.round, asked, want)
	}
}

// answerRound lets servers answer the latest round, and returns the number of reads that this completes.
func answerRound(t *testing.T, c *Core, from ...ID) (completed int) {
	t.Helper()
	for _, id := range from {
		_, reads := stepReads(t, c, Message{Type: AppendEntriesReply, From: id, Term: 2, LogIndex: 2, Round: c.reads.round})
		completed += len(reads)
	}
	return completed
}

func TestNarrowRoundAsksAQuorumOfThoseThatAnswered(t *testing.T) {
	c := fastLeader(t, testConfig(), 5)
	requestRead(t, c)
	wantAsked(t, c, 2, 3, 4, 5)
	answerRound(t, c, 5, 3, 4)
	for range 3 {
		requestRead(t, c)
		wantAsked(t, c, 3, 4)
		if answerRound(t, c, 3) != 0 || answerRound(t, c, 4) != 1 {
			t.Fatal("the read is not answered by exactly a quorum")
		}
	}
	timeout(t, c)
	requestRead(t, c)
	wantAsked(t, c, 2, 3, 4, 5)
}

func TestSilentFollowerDelaysOneReadBySpacing(t *testing.T) {
	c := fastLeader(t, testConfig(), 3)
	requestRead(t, c)
	drain(t, c)
	answerRound(t, c, 2, 3)
	requestRead(t, c)
	wantAsked(t, c, 2)
	if got := c.NextDeadline() - c.now; got != minRoundSpacing {
		t.Fatalf("the next deadline is in %v", got)
	}
	c.Tick(c.NextDeadline())
	wantAsked(t, c, 2, 3)
	if c.overlapDeadline() != never || answerRound(t, c, 3) != 1 {
		t.Fatal("the round for all is repeated, or does not answer the read")
	}
	requestRead(t, c)
	wantAsked(t, c, 3)
}

func TestRoundAsksAllUnlessTheNetworkIsKnownToBeFast(t *testing.T) {
	for _, broadcast := range []time.Duration{0, fastNetwork, 40 * time.Millisecond} {
		c := fastLeader(t, testConfig(), 3)
		c.SetBroadcastTime(broadcast)
		for range 2 {
			requestRead(t, c)
			wantAsked(t, c, 2, 3)
			answerRound(t, c, 2)
		}
	}
}

// With leases no round overlaps, so none could follow a narrow one.
func TestRoundAsksAllWithLeases(t *testing.T) {
	c := withLease(t)
	c.SetBroadcastTime(100 * time.Microsecond)
	c.reads.leaseUntil = 0
	requestRead(t, c)
	wantAsked(t, c, 2, 3)
}
