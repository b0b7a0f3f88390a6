package node

import (
	"slices"
	"time"

	"tabraft/raft"
)

// latency.go: adapts timeouts to the network's latency. A Transport that implements Distant measures the round-trip
// time to each server, and all timeouts grow with it. On a fast network they are as in Config.

// Distant is a Transport that measures the round-trip time to each connected server.
type Distant interface {
	// RoundTrip returns the shortest round-trip time to a connected server, or 0 while it is unknown. It must not
	// block.
	RoundTrip(id raft.ID) time.Duration
}

const (
	// measureInterval is how often the round-trip times are read from the Transport.
	measureInterval = 250 * time.Millisecond
	// slowRoundTrip is the shortest round-trip time at which error messages mention the slow network.
	slowRoundTrip = 200 * time.Millisecond
)

// latency has the measured round-trip times. Only the event loop uses it.
type latency struct {
	next time.Duration // when to measure again
	// broadcast is the core's broadcast time: the time in which a majority answers, not counting this server.
	broadcast time.Duration
	// own is this server's commit latency if it were the leader: the time in which a majority answers, counting this
	// server. It is 0 if unknown.
	own         time.Duration
	leader      time.Duration // the round trip to the leader
	nearerSince time.Duration // since when this server has had a much lower latency than the leader: see placement.go
}

// measureRoundTrips reads the round-trip times from the Transport, once per measureInterval.
func (n *Node) measureRoundTrips(now time.Duration) {
	by, ok := n.cfg.Transport.(Distant)
	if d := &n.latency; ok && now >= d.next {
		d.next = now + measureInterval
		v, conf := n.view()
		if v.Leader != raft.None && v.Leader != n.cfg.ID {
			d.leader = by.RoundTrip(v.Leader)
		}
		for _, id := range conf.Members() {
			n.core.SetRoundTrip(id, by.RoundTrip(id))
		}
		own, broadcast := majorityTimes(n.cfg.ID, conf, by.RoundTrip)
		d.own = own
		if broadcast > 0 {
			d.broadcast = broadcast
			n.core.SetBroadcastTime(broadcast)
		}
		n.requestLeadership(now, v, conf)
	}
}

// majorityTimes returns the times in which a majority of the voters answers a server, counting and not counting that
// server itself. Elections need the second time, because the nearest voter may be the leader that has failed. A time is
// 0 if no round-trip time is known.
func majorityTimes(
	self raft.ID, conf raft.Configuration, roundTrip func(raft.ID) time.Duration,
) (with, without time.Duration) {
	var known []time.Duration
	voters := 0
	for _, id := range conf.Members() {
		if !conf.IsVoter(id) {
			continue
		}
		voters++
		if id != self {
			if d := roundTrip(id); d > 0 {
				known = append(known, d)
			}
		}
	}
	if len(known) == 0 {
		return 0, 0
	}
	slices.Sort(known)
	if others := voters / 2; 0 < others && others <= len(known) {
		with = known[others-1]
	}
	return with, known[min(voters/2, len(known)-1)]
}

// networkTime is how long a request and its response may spend in the network: to the leader, from there to a majority,
// and back.
func (d *latency) networkTime() time.Duration { return 6 * max(d.leader, d.broadcast) }

// explain adds the round-trip time to an error's message if the network is slow.
func (d *latency) explain(err error) error {
	if f, ok := err.(*Failure); ok && d.broadcast >= slowRoundTrip {
		return failure(f.Code, "%s (slow network, %d ms)", f.Message, d.broadcast.Milliseconds())
	}
	return err
}

// NoLeader returns an ErrNoLeader, whose message has the round-trip time if the network is slow.
func (n *Node) NoLeader() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.latency.explain(ErrNoLeader)
}
