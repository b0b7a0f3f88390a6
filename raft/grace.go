package raft

import "time"

// grace.go: a grace period for silent servers, for tests that run in real time on a busy computer and want no election
// but those that they cause. Only timing changes, so it cannot affect safety.

type grace struct {
	period time.Duration
	// endedAt is when another server last asked for a pre-vote. An election has then begun, and a follower takes part
	// with its usual timeout.
	endedAt time.Duration
}

// SetGrace makes a follower wait at least d for its leader before it campaigns, and a leader as long for a quorum
// before it steps down. A closed connection ends the wait, as it ends an election timeout: see PeerDown. SetGrace is
// meant for tests.
func (c *Core) SetGrace(d time.Duration) { c.grace.period = d }

// excusesLeader reports whether a follower whose election timeout has passed keeps waiting for its leader.
func (c *Core) excusesLeader() bool {
	isUnchallenged := c.grace.endedAt <= c.leaderContact
	return c.grace.period > 0 && c.leader != None && isUnchallenged && c.silence(c.leaderContact) < c.grace.period
}

// excusesFollower reports whether a leader still counts a silent follower toward its quorum.
func (c *Core) excusesFollower(p *progress) bool {
	return c.grace.period > 0 && !c.disconnected[p.id] && c.silence(p.lastHeard) < c.grace.period
}
