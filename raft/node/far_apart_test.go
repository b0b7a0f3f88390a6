package node

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
)

// distantNetwork simulates a long-distance network whose round-trip time varies by 25%. A lost packet delays its frame
// and all later frames until the retransmission. The first retransmission is a fast retransmit, as in TCP, and each
// further one takes a second.
type distantNetwork struct {
	roundTrip time.Duration
	lost      int // packet loss in percent
}

// install makes a cluster use this network, and tunes the servers as package tab does.
func (d distantNetwork) install(c *cluster, seed uint64) {
	random := rand.New(rand.NewPCG(seed, uint64(d.roundTrip)))
	c.net.delay = d.roundTrip * 3 / 8
	c.net.extra = func(_, _ raft.ID, _ []byte) time.Duration {
		late := time.Duration(random.Int64N(int64(d.roundTrip/4) + 1))
		if random.IntN(100) < d.lost {
			late += d.roundTrip + 150*time.Millisecond
			for random.IntN(100) < d.lost {
				late += time.Second
			}
		}
		return late
	}
	c.configure = func(cfg *Config) {
		cfg.Rand = rand.New(rand.NewPCG(seed, uint64(cfg.ID)))
		cfg.Raft = raft.Config{ElectionTimeout: 350 * time.Millisecond, IdleInterval: 200 * time.Millisecond,
			MaxAppendBytes: 32 << 10, SnapshotChunkBytes: 72 << 10, MaxInflightBytes: 8 * 72 << 10, MaxInflightMessages: 4}
	}
}

func (c *cluster) term() (latest uint64) {
	for _, s := range c.running() {
		latest = max(latest, s.Status().Term)
	}
	return latest
}

// stopLeader takes a leader out of service, and returns a function that brings it back. The parameter how is "cut off",
// "crashed" or "closed".
func (c *cluster) stopLeader(how string, leader *server) (back func()) {
	switch how {
	case "cut off":
		c.setPartitioned(leader, true)
		return func() { c.setPartitioned(leader, false) }
	case "crashed": // the peers are not notified
		leader.port.Detach(false)
		leader.storage.Crash()
		leader.Stop()
		leader.Node = nil
	case "closed":
		leader.crash()
	}
	return func() { c.start(leader.id) }
}

// At any latency, the leader does not change for a minute, both idle and under load. Every server can read and write,
// and each command is logged once. Failover takes about 2.5 round trips if the leader's connections close. Otherwise it
// takes about three round trips plus an election timeout, or plus two timeouts after a split vote.
func TestStableLeaderAndFastFailoverAtAnyLatency(t *testing.T) {
	tier.Once(t)
	const ms = time.Millisecond
	for _, d := range []distantNetwork{{20 * ms, 0}, {100 * ms, 0}, {200 * ms, 0}, {300 * ms, 0}, {500 * ms, 0},
		{800 * ms, 0}, {200 * ms, 1}, {200 * ms, 5}} {
		for seed := range uint64(3) {
			t.Run(fmt.Sprintf("%v,lost=%d,seed=%d", d.roundTrip, d.lost, seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { d.test(t, seed) })
			})
		}
	}
}

func (d distantNetwork) test(t *testing.T, seed uint64) {
	c := newCluster(t)
	d.install(c, seed)
	c.formWithin(3, 10*time.Second)
	time.Sleep(time.Second)
	term, entries, puts := c.term(), c.leader().Status().LastIndex, uint64(0)
	time.Sleep(30 * time.Second)
	for began := c.clock.Now(); c.clock.Now()-began < 30*time.Second; puts += 3 {
		for _, s := range c.running() {
			command := fmt.Sprint(puts, s.id)
			if c.propose(s, command); !c.seen(s, command) {
				t.Errorf("%s does not see its own command", s.id)
			}
		}
	}
	// Consecutive packet losses can delay all of a leader's replies, and so cause an election.
	extraTerms := uint64(d.lost / 2)
	if now := c.term(); now > term+extraTerms {
		t.Errorf("%d new terms without a fault", now-term)
	}
	if logged := c.leader().Status().LastIndex - entries; logged != puts && d.lost == 0 {
		t.Errorf("%d commands are %d entries", puts, logged)
	}
	for _, how := range []string{"closed", "crashed", "cut off"} {
		leader, before := c.leader(), c.term()
		back := c.stopLeader(how, leader)
		took := c.until("another leads", time.Minute, func() bool {
			l := c.leader()
			return l != nil && l != leader && l.Status().Term > before
		})
		t.Logf("%s: another leads after %v", how, took)
		if most := 2*time.Second + 4*d.roundTrip + time.Duration(d.lost)*time.Second; took > most {
			t.Errorf("that is more than %v", most)
		}
		back()
		time.Sleep(10 * time.Second)
	}
}

// All three servers become voters without an extra election, even with a round trip of 800 ms.
func TestThreeServersBecomeVotersAtAnyLatency(t *testing.T) {
	tier.Once(t)
	for seed := range uint64(50) {
		withCluster(t, func(t *testing.T, c *cluster) {
			distantNetwork{800 * time.Millisecond, 0}.install(c, seed)
			c.formWithin(3, 10*time.Second)
			if term := c.term(); term != 2 {
				t.Errorf("seed %d: term %d", seed, term)
			}
		})
	}
}
