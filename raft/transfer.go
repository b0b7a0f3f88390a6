package raft

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// transfer.go: leadership transfer (dissertation, 3.10). The leader stops accepting commands, brings the target's log
// up to date, and tells the target to campaign without waiting. If the target does not lead within an election timeout,
// the leader accepts commands again.

var (
	// ErrTransferring: the leader is handing leadership to another server. Retry with that server, or with this one if
	// the transfer fails.
	ErrTransferring = errors.New("raft: leadership is being transferred")
	// ErrNotVoter: only a voter can lead.
	ErrNotVoter = errors.New("raft: that server is not a voter")
)

// transfer is the state of a leadership transfer, which is in progress while target is set.
type transfer struct {
	target   ID
	deadline time.Duration
}

// Transfer asks the leader to hand leadership to target, a voter. The leader gives up if target has
// not taken over after an ElectionTimeout. Until then, Propose and Reconfigure return
// ErrTransferring.
func (c *Core) Transfer(now time.Duration, target ID) error {
	c.setNow(now)
	switch {
	case c.role != Leader:
		return ErrNotLeader
	case c.transfer.target != None && c.transfer.target != target:
		return ErrTransferring
	case c.transfer.target == target || target == c.cfg.ID:
		return nil
	}
	p := c.peer(target)
	if p == nil || !slices.Contains(c.Configuration().Voters, target) {
		return fmt.Errorf("%w: %s", ErrNotVoter, target)
	}
	c.transfer = transfer{target, c.now + c.timeout()}
	c.completeTransfer(p)
	return nil
}

// completeTransfer tells the target to campaign, once it has the whole log.
func (c *Core) completeTransfer(p *progress) {
	if c.transfer.target == p.id && p.match == c.log.lastIndex() {
		c.sendTimeoutNow(p)
	}
}

func (c *Core) sendTimeoutNow(p *progress) {
	c.reads.handedOver = true
	c.send(Message{Type: TimeoutNow, To: p.id, Term: c.currentTerm})
}

// endTransfer ends a transfer that failed. The leader accepts commands again.
func (c *Core) endTransfer() {
	c.transfer = transfer{}
	c.afterCommit() // a membership change may have been waiting
}

// HandOver is for a leader that must leave immediately. It tells the voter with the longest log to campaign, even if
// that log lacks entries, and becomes a follower.
func (c *Core) HandOver(now time.Duration) {
	c.setNow(now)
	if c.role == Leader {
		c.stepDownToBest()
	}
}

// stepDownToBest sends TimeoutNow to the connected voter with the longest log, and steps down.
func (c *Core) stepDownToBest() {
	var best *progress
	for _, p := range c.peers {
		connectedVoter := slices.Contains(c.Configuration().Voters, p.id) && !c.disconnected[p.id]
		if connectedVoter && (best == nil || p.match > best.match) {
			best = p
		}
	}
	if best != nil {
		c.sendTimeoutNow(best)
	}
	c.becomeFollower(c.currentTerm, None)
}

// handleTimeoutNow starts an election at the leader's request, if this server is a voter.
func (c *Core) handleTimeoutNow(m *Message) {
	noOtherLeader := c.leader == m.From || c.leader == None
	eligible := c.Configuration().IsVoter(c.cfg.ID) && c.mayCampaign()
	if noOtherLeader && c.role != Candidate && eligible {
		c.becomeCandidate(true)
	}
}
