package raft

import (
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// read_overlap_test.go: tests of rounds of reads that overlap.

// beginOverlappingRound requests a read while a round is open, and waits for the read's own round.
func beginOverlappingRound(t *testing.T, c *Core) (ticket, round uint64) {
	t.Helper()
	ticket, last := requestRead(t, c), c.reads.round
	if out := drain(t, c); len(out) > 0 {
		t.Fatalf("the round begins at once: %v", out)
	}
	c.Tick(c.NextDeadline())
	if c.reads.round != last+1 || c.NextDeadline() <= c.now {
		t.Fatalf("after the Tick at %v, the round is %d and the deadline %v", c.now, c.reads.round, c.NextDeadline())
	}
	return ticket, only(t, drain(t, c), AppendEntries, 2).Round
}

func TestEachReadIsAnsweredByItsOwnRoundOrALaterOne(t *testing.T) {
	c := lead(t, testConfig(), 3)
	timeout(t, c) // announces the commit
	first := requestRead(t, c)
	firstRound := only(t, drain(t, c), AppendEntries, 2).Round
	commitOne(t, c)
	second, _ := beginOverlappingRound(t, c)
	third, thirdRound := beginOverlappingRound(t, c)
	fourth, fourthRound := beginOverlappingRound(t, c)
	for _, step := range []struct {
		from  ID
		round uint64
		want  []Read
	}{
		{2, firstRound, []Read{{first, 2}}},
		{3, firstRound, nil},
		{3, thirdRound, []Read{{second, 3}, {third, 3}}},
		{2, thirdRound, nil},
		{2, fourthRound, []Read{{fourth, 3}}},
	} {
		reply := Message{Type: AppendEntriesReply, From: step.from, Term: 2, LogIndex: 2, Round: step.round}
		if _, reads := stepReads(t, c, reply); !slices.Equal(reads, step.want) {
			t.Fatalf("after the answer of %d to round %d: %v, want %v", step.from, step.round, reads, step.want)
		}
	}
}

func TestSpacingOfRoundsGrowsWithTheBroadcastTime(t *testing.T) {
	const ms = time.Millisecond
	for broadcast, spacing := range map[time.Duration]time.Duration{0: 4 * ms, 40 * ms: 4 * ms, 320 * ms: 20 * ms} {
		for _, transfers := range []bool{false, true} {
			c := lead(t, testConfig(), 3)
			c.SetBroadcastTime(broadcast)
			timeout(t, c)
			if transfers {
				must.Succeed(t, c.Transfer(c.now, 3))
			}
			requestRead(t, c)
			drain(t, c)
			began := c.now
			beginOverlappingRound(t, c)
			if c.now-began != spacing {
				t.Errorf("with a broadcast time of %v, rounds are %v apart", broadcast, c.now-began)
			}
		}
	}
}

func TestRoundsDoNotOverlapWithLeasesOrWithTooManyReads(t *testing.T) {
	leases := testConfig()
	leases.LeaseReads = true
	for name, test := range map[string]struct {
		cfg   Config
		reads int
	}{"leases": {leases, 1}, "too many reads": {testConfig(), maxReads}} {
		c := lead(t, test.cfg, 3)
		for range test.reads {
			requestRead(t, c)
		}
		drain(t, c)
		round := c.reads.round
		requestRead(t, c)
		timeout(t, c)
		if c.reads.round != round {
			t.Errorf("%s: another round begins", name)
		}
	}
}
