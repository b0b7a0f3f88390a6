//go:build !js

package servertest

import (
	"context"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

const (
	// progressLimit is how long a cluster may take to commit a write, and then to bring all servers up to date.
	progressLimit = 20 * time.Second
	// noticeLimit is how long connected servers may take to notice that their histories differ, or to resume after
	// AcceptLoss.
	noticeLimit = 8 * time.Second
)

// commits reports whether a new write is acknowledged within a limit.
func (c *cluster) commits(limit time.Duration) bool {
	_, before, _, _ := c.checker.state()
	return c.until(limit, func() bool {
		_, _, acked, _ := c.checker.state()
		return acked > before
	})
}

// leader returns the running leader with the highest term, or nil.
func (c *cluster) leader() (leader *server) {
	term := uint64(0)
	for _, s := range c.running() {
		if st := s.Status(); st.Role == raft.Leader && st.Term > term {
			leader, term = s, st.Term
		}
	}
	return leader
}

// requestRemoval asks a server to remove a member, without waiting for the result.
func (c *cluster) requestRemoval(at *server, id raft.ID) {
	n := at.Node
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = n.Remove(ctx, id) // if the removal fails, cluster.converged requests it again
	}()
}

// converged reports whether all servers are members that have recovered and applied the leader's whole log. It also
// requests the removals that are still due.
func (c *cluster) converged() bool {
	leader := c.leader()
	if leader == nil || c.transfers.Load() > 0 {
		return false
	}
	lead := leader.Status()
	conf := lead.Configuration
	if conf.Joint() || lead.CommitIndex < lead.LastIndex {
		return false
	}
	for _, id := range conf.Members() {
		if !slices.ContainsFunc(c.servers, func(s *server) bool { return s.id == id && !s.leaving }) {
			c.requestRemoval(leader, id)
			return false
		}
	}
	for _, s := range c.servers {
		if s.leaving {
			c.retire(s)
			return false
		}
		if s.incarnation == nil {
			return false
		}
		st := s.Status()
		if st.Recovery.Phase != node.PhaseNormal || st.Leader != leader.id || st.Cluster != lead.Cluster ||
			st.LastApplied != lead.LastIndex || st.DurableIndex != lead.LastIndex || !conf.IsMember(s.id) {
			return false
		}
	}
	return len(conf.Voters) >= min(c.voters, len(c.servers))
}

func (c *cluster) converges(limit time.Duration) bool {
	c.quiet = true
	defer func() { c.quiet = false }()
	return c.until(limit, c.converged)
}

// endFaults heals the network, and starts all servers.
func (c *cluster) endFaults() {
	c.network.heal()
	for _, s := range c.running() {
		s.disk.writesUntilFailure.Store(0)
	}
	c.run(0) // a delayed isolation may just have taken effect
	for _, s := range c.shuffled() {
		c.start(s)
	}
}

// settle runs the fault-free period after an episode, and reports whether the cluster can continue.
func (c *cluster) settle() bool {
	c.note("all servers are up and connected")
	c.endFaults()
	switch {
	case c.checksSuspended():
		if !c.repair() {
			return false
		}
	case !c.commits(progressLimit):
		c.checkWaiting()
		c.fail("endless wait: no write commits, although all servers are up and a majority is intact")
	case !c.converges(progressLimit):
		c.checkWaiting()
		c.fail("endless wait: writes commit, but a server does not catch up")
	}
	c.run(5 * c.diskLatency) // lets the servers save the end of their recovery
	leader := c.leader()
	if leader == nil {
		c.fail("lost leader: the leader has stepped down without a fault")
	}
	h, st := leader.machine.history(), leader.Status()
	for _, s := range c.servers {
		if !s.machine.history().agrees(h) {
			c.fail("two histories: server %d follows server %d, but has applied other commands", s.id, leader.id)
		}
		if c.checksSuspended() {
			s.copies = nil // the copies may contain a discarded history
		}
		s.damaged, s.restore = false, nil
	}
	if c.checksSuspended() {
		c.checker.resume(h)
	}
	c.gone = nil
	c.configs.reset(st.ConfigurationIndex, st.Configuration)
	return true
}

// repair follows the manual's procedure for faults that the cluster does not tolerate. It returns false if so many
// servers are gone that only restoring a backup would help.
func (c *cluster) repair() bool {
	c.run(noticeLimit)
	for range 2*len(c.servers) + 1 {
		c.checkOneHistory()
		if c.commits(noticeLimit) && c.converges(noticeLimit) {
			return true
		}
		if !c.hasQuorum(c.servers) {
			c.note("no quorum is left")
			return false
		}
		c.checkWaiting()
		if !c.restartHalted() && !c.acceptLoss() {
			break
		}
		c.run(noticeLimit)
	}
	if !c.commits(progressLimit) {
		c.fail("no way out: no write commits, although all servers are up and the operator has accepted the loss")
	}
	if !c.converges(progressLimit) {
		c.checkOneHistory()
		c.fail("no way out: writes commit, but a server neither catches up nor stops")
	}
	return true
}

// restartHalted gives a halted server an empty directory, and lets it join again. It reports whether there was such a
// server. If no running server has a log, the halted server keeps its directory.
func (c *cluster) restartHalted() bool {
	for _, s := range c.servers {
		if s.halted == nil {
			continue
		}
		s.halted = nil
		if slices.ContainsFunc(c.running(), func(s *server) bool { return s.Status().LastIndex > 0 }) {
			c.note("the operator empties the directory of %d, and lets it join", s.id)
			s.dir, s.join, s.list = c.newDir(), true, idsOf(c.servers)
		}
		c.start(s)
		return true
	}
	return false
}

// acceptLoss calls AcceptLoss on a server in recovery, and reports whether there was one.
func (c *cluster) acceptLoss() bool {
	all := slices.DeleteFunc(c.running(), func(s *server) bool { return s.Status().Recovery.Phase == node.PhaseNormal })
	if len(all) == 0 {
		return false
	}
	// Prefer a server that is not already catching up.
	if waiting := slices.DeleteFunc(slices.Clone(all), func(s *server) bool {
		return s.Status().Recovery.Phase == node.PhaseCatchUp
	}); len(waiting) > 0 {
		all = waiting
	}
	s := pick(c, all)
	c.suspendChecks("the operator accepts a loss")
	c.note("AcceptLoss on %d", s.id)
	s.AcceptLoss()
	return true
}

// checkOneHistory checks that all servers that answer reads have the same history, and that servers with another
// history have stopped. The servers must have been connected for noticeLimit.
func (c *cluster) checkOneHistory() {
	for _, s := range c.running() {
		c.checker.write(s.incarnation, 0) // if there are two clusters, this makes their histories differ
	}
	c.run(time.Second)
	served := map[raft.ID]history{} // guarded by checker.mu
	for _, s := range c.running() {
		c.checker.read(s.incarnation, func(_ node.ReadResult, h history) { served[s.id] = h })
	}
	c.run(time.Second)
	servedBy := func(s *server) (h history, ok bool) {
		c.checker.mu.Lock()
		defer c.checker.mu.Unlock()
		h, ok = served[s.id]
		return h, ok
	}
	for _, a := range c.running() {
		h, serves := servedBy(a)
		for _, b := range c.running() {
			if !serves || h.agrees(b.machine.history()) {
				continue
			}
			if _, both := servedBy(b); both {
				c.fail("two histories: servers %d and %d both answer reads, with different commands", a.id, b.id)
			}
			if !c.waitsForHalted(b) {
				c.fail("superseded server runs: server %d answers reads, and server %d has other commands", a.id, b.id)
			}
		}
	}
}

// waitsForHalted reports whether a server's history lacks a quorum, but would have one if the halted servers returned
// with that history. The server cannot know that they will not, so it may keep waiting.
func (c *cluster) waitsForHalted(waiting *server) bool {
	conf, h := waiting.Status().Configuration, waiting.machine.history()
	hasQuorum := func(withHalted bool) bool {
		return conf.HasQuorum(func(id raft.ID) bool {
			return slices.ContainsFunc(c.servers, func(s *server) bool {
				agrees := s.incarnation != nil && h.agrees(s.machine.history())
				return s.id == id && (agrees || withHalted && s.halted != nil)
			})
		})
	}
	return !hasQuorum(false) && hasQuorum(true)
}

// checkWaiting checks that every server in a bootstrap or a survey reports which servers it waits for. A server that
// cannot reach any server with a log is exempt.
func (c *cluster) checkWaiting() {
	nameless := func(s *server) bool {
		if s.incarnation == nil {
			return false
		}
		r := s.Status().Recovery
		return (r.Phase == node.PhaseBootstrap || r.Phase == node.PhaseSurvey) && len(r.Waiting) == 0 &&
			slices.ContainsFunc(c.running(), func(peer *server) bool {
				return c.network.connected(s.incarnation, peer.incarnation) &&
					len(peer.Status().Configuration.Voters) > 0
			})
	}
	for _, s := range c.running() {
		if nameless(s) && !c.until(noticeLimit, func() bool { return !nameless(s) }) {
			c.fail("nameless wait: server %d waits, but does not say for whom", s.id)
		}
	}
}
