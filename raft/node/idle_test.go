package node

import (
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
)

// lossyTransport is a Transport that drops 10% of frames while loses is set.
type lossyTransport struct {
	Transport
	loses  *atomic.Bool
	random *rand.Rand
}

func (l lossyTransport) Send(to raft.ID, frame []byte) bool {
	return l.loses.Load() && l.random.IntN(10) == 0 || l.Transport.Send(to, frame)
}

// An idle cluster sends few heartbeats, yet keeps its leader for an hour without frame loss and an hour with 10% loss.
// Afterwards, replication and failover are as fast as in a busy cluster.
func TestIdleCluster(t *testing.T) {
	tier.Once(t)
	synctest.Test(t, func(t *testing.T) {
		const (
			delay   = 15 * time.Millisecond
			idle    = time.Hour
			timeout = 600 * time.Millisecond
		)
		c := newCluster(t)
		c.net = NewMemoryNetwork(delay)
		var loses atomic.Bool
		var heartbeats, campaigns atomic.Int64
		c.configure = func(cfg *Config) {
			cfg.Raft.ElectionTimeout, cfg.Raft.IdleInterval = timeout, 150*time.Millisecond
			cfg.Transport = lossyTransport{cfg.Transport, &loses, rand.New(rand.NewPCG(uint64(cfg.ID), 2))}
			cfg.Observer = func(e Event) {
				switch {
				case e.Kind != EventSent:
				case e.Message.Type == raft.AppendEntries:
					heartbeats.Add(1)
				case e.Message.Type == raft.RequestPreVote:
					campaigns.Add(1)
				}
			}
		}
		c.form(3)
		for _, loss := range []bool{false, true} {
			loses.Store(loss)
			heartbeats.Store(0)
			campaigns.Store(0)
			time.Sleep(idle)
			perSecond := float64(heartbeats.Load()) / 2 / idle.Seconds()
			t.Logf("loss %v: %.1f heartbeats a second to each follower", loss, perSecond)
			if perSecond > 10 {
				t.Error("those are too many")
			}
			if n := campaigns.Load(); n > 0 {
				t.Errorf("loss %v: %d requests for votes", loss, n)
			}
		}
		loses.Store(false)
		time.Sleep(time.Minute)

		leader := c.awaitLeader()
		began := c.clock.Now()
		c.propose(leader, "x")
		c.until("applied everywhere", 3*delay+2*saveDelay+defaults.HeartbeatInterval/5, func() bool {
			for _, s := range c.running() {
				if len(s.machine.applied()) == 0 {
					return false
				}
			}
			return true
		})
		t.Logf("a command is everywhere after %v", c.clock.Now()-began)
		time.Sleep(time.Minute)
		leader.crash()
		// No server waits for an election timeout, but two candidates may first split the votes.
		took := c.until("another leads", timeout, func() bool { return c.leader() != nil })
		t.Logf("a closed leader is replaced after %v", took)
	})
}
