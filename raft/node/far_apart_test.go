package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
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
// takes about three round trips plus an election timeout. Split votes can repeat, so the bound is on the median.
//
// Consecutive packet losses can cause an election or a timeout, so with loss these are rates. The elections per run are
// below 0.02 at 1% loss, and 0.16 at 5%. If timeouts ignored the broadcast time, they would be 0.5 and 5.9.
func TestStableLeaderAndFastFailoverAtAnyLatency(t *testing.T) {
	tier.Once(t)
	const ms = time.Millisecond
	for _, c := range []struct {
		roundTrip                             time.Duration
		lost, runs, maxElections, maxTimeouts int
	}{
		{20 * ms, 0, 3, 0, 0}, {100 * ms, 0, 3, 0, 0}, {200 * ms, 0, 3, 0, 0}, {300 * ms, 0, 3, 0, 0},
		{500 * ms, 0, 3, 0, 0}, {800 * ms, 0, 3, 0, 0}, {200 * ms, 1, 16, 4, 2}, {200 * ms, 5, 5, 12, 4},
	} {
		t.Run(fmt.Sprintf("%v,lost=%d", c.roundTrip, c.lost), func(t *testing.T) {
			seen := distantRuns{failovers: map[string][]time.Duration{}}
			for seed := range uint64(c.runs) {
				seen.add(t, distantNetwork{c.roundTrip, c.lost}, seed)
			}
			if seen.elections > c.maxElections || seen.timeouts > c.maxTimeouts {
				t.Errorf("%d elections and %d failed calls in %d runs", seen.elections, seen.timeouts, c.runs)
			}
			most := 2*time.Second + 4*c.roundTrip
			for how, times := range seen.failovers {
				slices.Sort(times)
				if times[len(times)/2] > most {
					t.Errorf("%s: another leads after %v, want a median of at most %v", how, times, most)
				}
			}
		})
	}
}

// distantRuns has the totals of several runs on a distantNetwork.
type distantRuns struct {
	elections, timeouts int                        // while no server has failed
	failovers           map[string][]time.Duration // by the way in which the leader stopped
}

// add uses a new cluster for a minute, half of it idle, and then stops its leader in each way.
func (r *distantRuns) add(t *testing.T, d distantNetwork, seed uint64) {
	withCluster(t, func(t *testing.T, c *cluster) {
		d.install(c, seed)
		c.formWithin(3, time.Minute)
		time.Sleep(time.Second)
		before, puts := c.awaitLeader().Status(), uint64(0)
		time.Sleep(30 * time.Second)
		for began := c.clock.Now(); c.clock.Now()-began < 30*time.Second; puts += 3 {
			for _, s := range c.running() {
				command := fmt.Sprint(puts, s.id)
				_, err := s.Propose(t.Context(), []byte(command))
				if err == nil {
					_, err = s.Read(t.Context())
				}
				if err != nil {
					t.Log(err)
					r.timeouts++
				} else if !slices.Contains(s.machine.applied(), command) {
					t.Errorf("%s does not see its own command", s.id)
				}
			}
		}
		after := c.awaitLeader().Status()
		r.elections += int(after.Term - before.Term)
		if logged := after.LastIndex - before.LastIndex; logged != puts && d.lost == 0 {
			t.Errorf("%d commands are %d entries", puts, logged)
		}
		for _, how := range []string{"closed", "crashed", "cut off"} {
			leader := c.awaitLeader()
			back := c.stopLeader(how, leader)
			r.failovers[how] = append(r.failovers[how], c.awaitSuccessor(leader))
			back()
			time.Sleep(10 * time.Second)
		}
	})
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

// Many clients read with random pauses, so a round of heartbeats is always under way. A follower's read also travels to
// the leader and back.
func TestConcurrentReadsTakeOneRoundTripOnTheLeader(t *testing.T) {
	for _, roundTrip := range []time.Duration{40 * time.Millisecond, 400 * time.Millisecond} {
		withCluster(t, func(t *testing.T, c *cluster) {
			c.net.delay = roundTrip / 2
			c.formWithin(3, time.Minute)
			time.Sleep(5 * time.Second)
			leader := c.awaitLeader()
			for s, trips := range map[*server]time.Duration{leader: 1, c.others(leader)[0]: 2} {
				for _, clients := range []int{3, 64} {
					times := timeReads(t, s, clients, 2*roundTrip)
					median, slowest := times[len(times)/2], times[len(times)-1]
					if median > trips*roundTrip*11/10 || slowest > trips*roundTrip*12/10 {
						t.Errorf("%d clients, %d round trips of %v: the median read takes %v, the slowest %v",
							clients, trips, roundTrip, median, slowest)
					}
				}
			}
		})
	}
}

// timeReads returns the sorted durations of the reads of some clients, which pause for up to maxPause before each.
func timeReads(t *testing.T, s *server, clients int, maxPause time.Duration) []time.Duration {
	const readsPerClient = 10
	times := make([]time.Duration, clients*readsPerClient)
	var all sync.WaitGroup
	for client := range clients {
		all.Go(func() {
			random := rand.New(rand.NewPCG(uint64(client), 1))
			for i := range readsPerClient {
				time.Sleep(time.Duration(random.Int64N(int64(maxPause))))
				began := time.Now()
				if _, err := s.Read(t.Context()); err != nil {
					t.Error(err)
				}
				times[client*readsPerClient+i] = time.Since(began)
			}
		})
	}
	all.Wait()
	slices.Sort(times)
	return times
}
