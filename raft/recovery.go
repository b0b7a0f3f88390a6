package raft

import "time"

// recovery.go: the calls that a driver needs to recover a server whose storage has lost data. Raft itself assumes that
// this never happens. Package node decides when these calls are safe.

// Abstained is the vote of a server that may have voted in the term, and has forgotten for whom. No server has this
// id.
const Abstained ID = 1<<64 - 1

// Abstain makes this server a follower, in the given term if that is later than its own. Unless it remembers a vote in
// that term, it grants no vote until the next term.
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
