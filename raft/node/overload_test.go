package node

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
)

// overloadedClock is the clock of an overloaded computer. The server is repeatedly descheduled, which delays its timers
// and messages.
type overloadedClock struct {
	Clock
	longest atomic.Int64 // the longest scheduling delay, in nanoseconds
	seed    uint64
}

// late returns the time at which the server actually runs a task that is due at the given time.
func (b *overloadedClock) late(due time.Duration) time.Duration {
	longest := b.longest.Load()
	turn := time.Duration(longest) + 30*time.Millisecond
	began := due / turn * turn
	waits := rand.New(rand.NewPCG(b.seed, uint64(began))).Int64N(longest + 1)
	return max(due, began+time.Duration(waits))
}

// wait blocks the event loop until the current scheduling delay ends.
func (b *overloadedClock) wait() { now := b.Now(); time.Sleep(b.late(now) - now) }

func (b *overloadedClock) Timer(fire func()) Timer { return overloadedTimer{b, b.Clock.Timer(fire)} }

type overloadedTimer struct {
	on *overloadedClock
	Timer
}

func (t overloadedTimer) Reset(at time.Duration) { t.Timer.Reset(t.on.late(max(at, t.on.Now()))) }

// Elections stay rare even if scheduling delays reach a second. Once the load ends, failover is fast again.
// There are about 0.3 elections per minute, and 32 with a fixed election timeout. A split vote can delay any single
// failover, but if the timeout's extension did not decay, even the fastest would take 1.5 s.
func TestBusyComputersKeepALeader(t *testing.T) {
	const runs, maxPerRun = 4, 6
	total, fastest := 0, time.Hour
	for seed := range uint64(runs) {
		elections, failover := runOverloaded(t, seed)
		total, fastest = total+elections, min(fastest, failover)
	}
	if total > runs*maxPerRun {
		t.Errorf("%d elections in %d minutes", total, runs)
	}
	if fastest > 2*defaults.ElectionTimeout+100*time.Millisecond {
		t.Errorf("without load, the fastest failover took %v", fastest)
	}
}

// runOverloaded counts a cluster's elections in a minute of overload, and measures a failover a minute later.
func runOverloaded(t *testing.T, seed uint64) (elections int, failover time.Duration) {
	withCluster(t, func(t *testing.T, c *cluster) {
		var computers []*overloadedClock
		var terms sync.Map // from the observers, because Status would block virtual time while an event loop waits
		var counting atomic.Bool
		c.configure = func(cfg *Config) {
			b := &overloadedClock{Clock: cfg.Clock, seed: seed<<8 | uint64(cfg.ID)}
			cfg.Rand = rand.New(rand.NewPCG(seed, uint64(cfg.ID)))
			computers = append(computers, b)
			observer := cfg.Observer
			cfg.Clock, cfg.Observer = b, func(e Event) {
				if e.Kind == EventReceived {
					if e.Message.Type == raft.RequestVote {
						terms.LoadOrStore(e.Message.Term, counting.Load())
					}
					b.wait()
				}
				if observer != nil {
					observer(e)
				}
			}
		}
		c.form(5)
		for _, b := range computers {
			b.longest.Store(int64(time.Second))
		}
		time.Sleep(20 * time.Second)
		counting.Store(true)
		time.Sleep(time.Minute)
		for _, counted := range terms.Range {
			if counted.(bool) {
				elections++
			}
		}
		for _, b := range computers {
			b.longest.Store(0)
		}
		time.Sleep(time.Minute)
		leader := c.awaitLeader()
		c.setPartitioned(leader, true) // a closed connection would trigger failover sooner
		failover = c.awaitSuccessor(leader)
	})
	return elections, failover
}

// Neither a suspension nor a few scheduling delays change the election timeout. Repeated delays extend the timeout, and
// the extension then decays.
func TestRepeatedDelaysExtendTheElectionTimeout(t *testing.T) {
	const timeout, ms = 400 * time.Millisecond, time.Millisecond
	var s overload
	for _, c := range []struct{ now, late, added time.Duration }{
		{1 * time.Second, 50 * ms, 0},
		{2 * time.Second, 300 * ms, 0},
		{3 * time.Second, time.Minute, 0},
		{4 * time.Second, time.Minute, 0},
		{5 * time.Second, 210 * ms, 0},
		{5 * time.Second, 390 * ms, 0},
		{5 * time.Second, 50 * ms, 0},
		{6 * time.Second, 200 * ms, overloadFactor * 200 * ms},
		{7 * time.Second, 0, overloadFactor * 200 * ms},
		{6*time.Second + overloadHalfLife, 0, overloadFactor * 100 * ms},
		{6*time.Second + 3*overloadHalfLife, 0, overloadFactor * 25 * ms},
		{6*time.Second + 4*overloadHalfLife, 0, 0},
	} {
		if added := s.note(c.now, c.late, overloadFactor, timeout); added != c.added {
			t.Errorf("at %v, %v late: %v more, not %v", c.now, c.late, added, c.added)
		}
	}
}
