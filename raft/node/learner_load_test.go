package node

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
)

// distantTransport is a transport that delays all frames to and from server 4.
type distantTransport struct {
	Transport
	id     raft.ID
	faults *Faults
}

func (f distantTransport) Send(to raft.ID, frame []byte) bool {
	if f.id != 4 && to != 4 {
		return f.Transport.Send(to, frame)
	}
	f.faults.Pass(WayOut, to, 50*time.Millisecond, func() { f.Transport.Send(to, frame) })
	return true
}

// A distant learner is promoted even under continuous writes, although it always lags by the entries in flight.
func TestFarLearnerBecomesVoterUnderLoad(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) {
			cfg.Transport = distantTransport{cfg.Transport, cfg.ID,
				NewFaults(c.clock, rand.New(rand.NewPCG(1, uint64(cfg.ID))))}
		}
		c.three()
		leader, over := c.leader().Node, make(chan struct{}) // keeps the Node, because the cleanup clears the field
		go func() {
			for {
				select {
				case <-over:
					return
				case <-time.After(time.Millisecond):
					leader.ProposeFunc([]byte("x"), 0, func(Result, error) {})
				}
			}
		}()
		c.start(4)
		votes := func() bool { return slices.Contains(leader.Status().Configuration.Voters, 4) }
		defer close(over)
		took := c.until("it votes", 30*time.Second, votes)
		t.Log(took)
	})
}
