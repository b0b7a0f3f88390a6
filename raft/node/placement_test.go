package node

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/util/tier"
)

// placed is the transport of a server in one of two places.
type placed struct {
	Transport
	isAway    func(raft.ID) bool // whether a server is in the other place
	roundTrip time.Duration      // between the places
	faults    *Faults
}

func (p placed) Send(to raft.ID, frame []byte) bool {
	delay := time.Duration(0)
	if p.isAway(to) {
		delay = p.roundTrip / 2
	}
	p.faults.Pass(WayOut, to, delay, func() { p.Transport.Send(to, frame) })
	return true
}

func (p placed) RoundTrip(to raft.ID) time.Duration {
	if p.isAway(to) {
		return p.roundTrip
	}
	return 2 * linkDelay
}

// The first server is far from the two others, and leads. One of them takes over, once. For a small difference, nobody
// does.
func TestLeadershipComesNearer(t *testing.T) {
	tier.Once(t)
	for _, c := range []struct {
		roundTrip time.Duration
		moves     uint64
	}{{300 * time.Millisecond, 1}, {80 * time.Millisecond, 0}} {
		synctest.Test(t, func(t *testing.T) {
			all := newCluster(t)
			all.configure = func(cfg *Config) {
				far := func(id raft.ID) bool { return (id == 1) != (cfg.ID == 1) }
				cfg.Transport = placed{cfg.Transport, far, c.roundTrip,
					NewFaults(all.clock, rand.New(rand.NewPCG(1, uint64(cfg.ID))))}
			}
			all.form(3)
			before := all.term()
			if all.leader().id != 1 {
				t.Fatal("the founder does not lead")
			}
			time.Sleep(10 * time.Minute)
			if moves := all.term() - before; moves != c.moves || (all.leader().id != 1) != (c.moves > 0) {
				t.Errorf("%v: %d leaders later, %s leads", c.roundTrip, moves, all.leader().id)
			}
		})
	}
}

// After a move, the new leader's majority answers in less than half the time, so nobody wants to move back.
func TestNearerIsNeverMutual(t *testing.T) {
	for toLeader := time.Duration(0); toLeader < time.Second; toLeader += 10 * time.Millisecond {
		for own := 10 * time.Millisecond; own < time.Second; own += 10 * time.Millisecond {
			if leaders := toLeader - own; isNearer(toLeader, own) && (leaders <= 2*own || isNearer(toLeader, leaders)) {
				t.Fatalf("%v to the leader, %v to a majority", toLeader, own)
			}
		}
	}
}
