package raft

import "time"

// recovery.go: what a driver needs to bring back a server whose storage has lost something. Raft itself assumes
// that this never happens. Package node decides when it is safe.

// Abstained is the vote of a server that may have voted in the term, and has forgotten for whom. No server has this
// id.
const Abstained ID = 1<<64 - 1

// Abstain makes this server a follower, in the given term if that is later than its own. Unless it remembers a vote
// in its term, it gives none until the next one.
func (c *Core) Abstain(now time.Duration, term uint64) {
	c.setNow(now)
	c.becomeFollower(min(term, maxTerm), None)
	if c.votedFor == None && c.currentTerm > 0 {
		c.votedFor = Abstained
	}
	c.drawElectionDeadline()
}

// Forget tells a leader that a follower has lost entries that it has acknowledged. The leader probes the follower's
// log again. Other servers ignore the call.
func (c *Core) Forget(id ID) {
	if p := c.peer(id); p != nil {
		p.match = 0
		p.probe()
		p.next = c.log.lastIndex() + 1
	}
}
