package raft

import (
	"math"
	"time"
)

// quiet.go: rare heartbeats for a cluster that nobody uses. The time that they add between two messages does not count
// as silence, so a heartbeat may be exactly as late as in an idle cluster. Only timing changes, so servers that
// disagree about being quiet cause at most an election.

// quiet describes the current or the latest quiet period.
type quiet struct {
	interval time.Duration // between heartbeats; 0 once the period has ended
	next     time.Duration // when a leader next sends heartbeats to all followers
	// Up to slack of a server's silence is excused, if it was before the time until.
	slack, until time.Duration
}

// SetQuiet replaces Config.IdleInterval with a longer interval, to save energy, until it is called with 0. A leader
// sends heartbeats that rarely, and a follower waits that much longer for them. So call it on the followers first, and
// end it on all servers as soon as one has work. It does nothing without an IdleInterval, or with Config.LeaseReads.
func (c *Core) SetQuiet(now, interval time.Duration) {
	c.setNow(now)
	switch q := &c.quiet; {
	case c.cfg.IdleInterval == 0 || c.cfg.LeaseReads || interval == q.interval:
		return
	case interval > c.cfg.IdleInterval:
		*q = quiet{interval: interval, next: c.now, slack: interval - c.cfg.IdleInterval, until: math.MaxInt64}
	case q.interval == 0:
		return
	case c.role == Leader:
		q.interval, q.until = 0, c.now
	default:
		// A heartbeat is due as soon as the leader can have learned of the end. So a leader that has failed meanwhile
		// delays a command no longer than one that fails now.
		q.interval, q.until = 0, c.now+c.broadcastTime-c.cfg.IdleInterval
		if c.role == Follower {
			c.electionDeadline = min(c.electionDeadline, max(q.until, c.leaderContact)+c.electionTimeout)
		}
	}
	c.heartbeatDeadline = min(c.heartbeatDeadline, c.now)
}

// silence returns how long a server has been silent that was last heard at the given time.
func (c *Core) silence(heard time.Duration) time.Duration {
	return c.now - max(heard, min(heard+c.quiet.slack, c.quiet.until))
}

// awaitHeartbeat restarts the election timeout after contact with the leader.
func (c *Core) awaitHeartbeat() {
	c.drawElectionDeadline()
	if c.quiet.interval > 0 {
		c.electionDeadline += c.quiet.slack
	}
}

// nextIdleHeartbeat returns when an idle leader sends its next heartbeats.
func (c *Core) nextIdleHeartbeat() time.Duration {
	if c.quiet.interval > 0 {
		return c.quiet.next
	}
	return c.heartbeatAt + c.cfg.IdleInterval
}
