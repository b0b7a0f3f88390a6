package node

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
)

// siteTransport is the transport of a server at one of two sites.
type siteTransport struct {
	Transport
	isAway    func(raft.ID) bool // whether a server is at the other site
	roundTrip time.Duration      // between the sites
	faults    *Faults
}

func (p siteTransport) Send(to raft.ID, frame []byte) bool {
	delay := time.Duration(0)
	if p.isAway(to) {
		delay = p.roundTrip / 2
	}
	p.faults.Pass(WayOut, to, delay, func() { p.Transport.Send(to, frame) })
	return true
}

func (p siteTransport) RoundTrip(to raft.ID) time.Duration {
	if p.isAway(to) {
		return p.roundTrip
	}
	return 2 * linkDelay
}

// The leader is far from the other two servers, so one of them takes over, exactly once. A small difference in latency
// causes no transfer.
func TestLeadershipMovesNearTheMajority(t *testing.T) {
	tier.Once(t)
	for _, c := range []struct {
		roundTrip time.Duration
		moves     uint64
	}{{300 * time.Millisecond, 1}, {80 * time.Millisecond, 0}} {
		synctest.Test(t, func(t *testing.T) {
			all := newCluster(t)
			all.configure = func(cfg *Config) {
				far := func(id raft.ID) bool { return (id == 1) != (cfg.ID == 1) }
				cfg.Transport = siteTransport{cfg.Transport, far, c.roundTrip,
					NewFaults(all.clock, rand.New(rand.NewPCG(1, uint64(cfg.ID))))}
			}
			all.form(3)
			before := all.term()
			if all.leader().id != 1 {
				t.Fatal("the first server does not lead")
			}
			time.Sleep(10 * time.Minute)
			if moves := all.term() - before; moves != c.moves || (all.leader().id != 1) != (c.moves > 0) {
				t.Errorf("%v: %d leaders later, %s leads", c.roundTrip, moves, all.leader().id)
			}
		})
	}
}

// A transfer at least halves the leader's latency to a majority, so leadership never moves back.
func TestLeadershipNeverMovesBackAndForth(t *testing.T) {
	for toLeader := time.Duration(0); toLeader < time.Second; toLeader += 10 * time.Millisecond {
		for own := 10 * time.Millisecond; own < time.Second; own += 10 * time.Millisecond {
			if leaders := toLeader - own; isNearer(toLeader, own) && (leaders <= 2*own || isNearer(toLeader, leaders)) {
				t.Fatalf("%v to the leader, %v to a majority", toLeader, own)
			}
		}
	}
}
