package node

import (
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// placement.go: moves leadership to a server with low latency to the others. A distant leader delays every commit, so a
// voter that could reach a quorum much faster requests a leadership transfer.
//
// The voter knows only its own round-trip times, but it can bound the leader's. Every quorum of the leader shares a
// server with the voter's nearest quorum, and the path from the leader through that server to the voter is no shorter
// than the direct path. So the leader's commit latency is at least the round-trip time between leader and voter, minus
// the voter's own commit latency.
//
// A transfer more than halves the commit latency, so leadership cannot move in circles.

const (
	// nearerFor is how long a voter must have the lower latency before it requests a transfer, and how long it then
	// waits before the next request.
	nearerFor = 30 * time.Second
	// nearerBy is the smallest gain in latency that is worth an election.
	nearerBy = 100 * time.Millisecond
)

// isNearer reports whether a voter could commit much faster than the leader. toLeader is the round-trip time between
// them, and own is the time in which a quorum answers the voter, counting the voter itself.
func isNearer(toLeader, own time.Duration) bool {
	return own > 0 && toLeader-own > 2*own+nearerBy
}

// requestLeadership requests a leadership transfer if this server has been nearer to the others for nearerFor.
func (n *Node) requestLeadership(now time.Duration, v raft.View, conf raft.Configuration) {
	d := &n.latency
	followsLeader := v.Leader != raft.None && v.Leader != n.cfg.ID
	eligible := followsLeader && conf.IsVoter(n.cfg.ID) && !conf.Joint()
	if !eligible || !isNearer(d.leader, d.own) {
		d.nearerSince = now
		return
	}
	if now-d.nearerSince >= nearerFor {
		d.nearerSince = now
		if n.cfg.MayTakeOver == nil || n.cfg.MayTakeOver() {
			n.cfg.Transport.Send(v.Leader, wire.AppendTransfer(nil, n.header(), n.cfg.ID))
		}
	}
}
