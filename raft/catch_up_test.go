package raft

import (
	"math/rand/v2"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// A follower behind a slow link needs a snapshot, while clients write at less than the link's bandwidth. It catches up,
// because the leader retains the entries after the snapshot until the follower has them.
func TestFollowerCatchesUpUnderLoad(t *testing.T) {
	const (
		oneWay   = 50 * time.Millisecond
		window   = 32 << 10 // the limit on the bytes in flight to a follower
		entry    = 1000
		snapshot = 8 << 20
		tick     = 5 * time.Millisecond
		// load is the number of bytes that clients write per round trip. The link carries two windows in that time.
		load = 1.3 * window
	)
	cfg := testConfig()
	cfg.MaxAppendBytes, cfg.MaxInflightBytes, cfg.MaxInflightMessages = window, window, 4
	l := lead(t, cfg, 3)
	cfg.ID, cfg.Rand = 3, rand.New(rand.NewPCG(3, 3))
	f := newCore(t, cfg, storedTerms(3, 1, 2))

	type travelling struct {
		at time.Duration
		m  Message
	}
	var link []travelling
	far, now := false, l.now
	start := now
	f.setNow(now)
	run := func(c *Core) {
		for {
			rd, ok := c.Ready()
			if !ok {
				return
			}
			if rd.Save != nil {
				must.Succeed(t, c.Saved(now, rd.Save.Seq))
			}
			for _, m := range rd.Messages {
				switch {
				case m.To == 2 && m.Type == AppendEntries:
					c.Step(now, Message{Type: AppendEntriesReply, From: 2, To: 1, Term: m.Term, Round: m.Round, LogIndex: m.LogIndex + uint64(len(m.Entries))})
				case m.To != 2 && far:
					link = append(link, travelling{now + oneWay, m})
				}
			}
		}
	}
	rng, applied, due, snapshots := rand.New(rand.NewPCG(1, 1)), 0, 0, 0
	data := make([]byte, snapshot)
	var sent *Snapshot
	write := func(bytes float64) {
		for ; bytes > 0; bytes -= entry + entryOverhead {
			if _, _, err := l.Propose(now, data[:entry]); err != nil {
				t.Fatal(err)
			}
			applied += entry + entryOverhead
		}
		run(l)
		if applied >= due { // take a snapshot after about its size in new entries, as package node does
			must.Succeed(t, l.Compact(l.lastApplied, data))
			applied, due = 0, snapshot+rng.IntN(snapshot/2)
			run(l)
		}
	}
	for l.log.base < 3 {
		write(window)
	}
	far = true
	perTick := load * float64(tick) / float64(2*oneWay)
	owed := 0.0
	for ; now-start < 20*time.Minute; now += tick {
		for len(link) > 0 && link[0].at <= now {
			m := link[0].m
			link = link[1:]
			c := l
			if m.To == 3 {
				c = f
			}
			must.Succeed(t, c.Step(now, m))
			run(c)
		}
		for _, c := range []*Core{l, f} {
			if now >= c.NextDeadline() {
				c.Tick(now)
				run(c)
			}
		}
		for owed += perTick; owed >= entry+entryOverhead; owed -= entry + entryOverhead {
			write(1)
		}
		p := l.peer(3)
		if p.snapshot != nil && p.snapshot != sent {
			sent = p.snapshot
			snapshots++
		}
		if p.match+100 >= l.commitIndex {
			t.Logf("caught up after %v and %d snapshots", now-start, snapshots)
			return
		}
	}
	t.Errorf("after %v and %d snapshots it still lacks %d entries", now-start, snapshots, l.commitIndex-l.peer(3).match)
}
