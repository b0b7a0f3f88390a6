package node

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/copies"
)

// second_copy.go: a leader whose device has all votes answers that device's clients only once another device has
// stored their commands. Package copies says for which devices it waits.
//
// The answer is delayed and not the commit, which would cost the other devices' clients a second round trip. They need
// no delay, because a server holds a result back until it has the entry itself.

// secondCopy is a leader's state for that rule.
type secondCopy struct {
	copies.Tracker
	isNeeded bool         // no connected server on another device is a voter
	held     []heldResult // in log order
}

// heldResult is the result of an applied entry. Its command is still pending, so it can fail as uncertain.
type heldResult struct {
	entry  raft.Entry
	result []byte
}

// DevicesChanged tells the node that Config.OnOtherDevices has a new result, which it otherwise learns a moment later.
func (n *Node) DevicesChanged() {
	n.call(func() {
		if n.core.View().Role == raft.Leader {
			n.findOtherDevices(n.now())
			n.secondCopy.Update(n.now(), n.core)
		}
	}, func(error) {})
}

// findOtherDevices updates the servers that can have a second copy.
func (n *Node) findOtherDevices(now time.Duration) {
	conf := n.core.Configuration()
	others := slices.DeleteFunc(n.cfg.OnOtherDevices(), func(id raft.ID) bool { return !n.peers[id] || !conf.IsMember(id) })
	n.secondCopy.SetServers(now, n.core.View(), others)
	n.secondCopy.isNeeded = !slices.ContainsFunc(others, conf.IsVoter)
}

// holdsBack reports whether the result of an entry must wait for releaseResults, and keeps it in that case.
func (n *Node) holdsBack(e *raft.Entry, result []byte) bool {
	c := &n.secondCopy
	if len(c.held) == 0 && (!c.isNeeded || e.Index <= c.Copied()) || c.Has(n.forwarded.Sender(e.Index)) {
		return false
	}
	c.held = append(c.held, heldResult{raft.Entry{Index: e.Index, Term: e.Term}, result})
	return true
}

// releaseResults answers the commands that have their second copy, or need none anymore.
func (n *Node) releaseResults(now time.Duration, v raft.View) {
	c := &n.secondCopy
	if v.Role != raft.Leader {
		if len(c.held) > 0 { // only the next leader can know of a copy, and the sessions make a retry harmless
			last := c.held[len(c.held)-1].entry.Index
			n.proposals.Retry(last)
			n.forwarded.Retry(last)
			n.inbox.wakeLoop()
		}
		*c = secondCopy{}
		return
	}
	c.Update(now, n.core)
	if len(c.held) == 0 {
		return
	}
	for copied := c.Copied(); len(c.held) > 0 && c.held[0].entry.Index <= copied; c.held = c.held[1:] {
		n.answerNow(&c.held[0].entry, c.held[0].result, true)
	}
	n.forwarded.Flush(n.cfg.Transport, n.header(), n.peers)
}
