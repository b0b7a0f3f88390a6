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

func (c *cluster) commandsSoFar() uint32 {
	return locked(c.checker, func() uint32 { return c.checker.commands })
}

// commits reports whether a new write is acknowledged within a limit.
func (c *cluster) commits(limit time.Duration) bool { return c.serves(c.main, limit) }

// serves is like commits, for any history.
func (c *cluster) serves(l *ledger, limit time.Duration) bool {
	before := c.commandsSoFar()
	return c.until(limit, func() bool { return locked(c.checker, func() bool { return l.acked > before }) })
}

// leader returns the running leader with the highest term, or nil.
func (c *cluster) leader() (leader *host) {
	term := uint64(0)
	for _, s := range c.running() {
		if st := s.Status(); st.Role == raft.Leader && st.Term > term {
			leader, term = s, st.Term
		}
	}
	return leader
}

// awaitLeader waits until all running servers follow one leader in its term, and returns that leader.
func (c *cluster) awaitLeader() (leader *host) {
	if !c.until(progressLimit, func() bool {
		leader = c.leader()
		return leader != nil && !slices.ContainsFunc(c.running(), func(s *host) bool {
			st := s.Status()
			return st.Leader != leader.id || st.Term != leader.Status().Term
		})
	}) {
		c.fail("endless wait: the running servers do not agree on a leader")
	}
	return leader
}

// requestRemoval asks a server to remove a member, without waiting for the result.
func (c *cluster) requestRemoval(at *host, id raft.ID) {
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
		if !slices.ContainsFunc(c.servers, func(s *host) bool { return s.id == id && !s.leaving }) {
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
			st.Term != lead.Term || st.LastApplied != lead.LastIndex || st.DurableIndex != lead.LastIndex ||
			!conf.IsMember(s.id) {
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
		s.disk.nearlyFull.Store(false)
		s.machine.resume()
		if s.disk.full.Load() {
			c.crash(s, false)
		}
	}
	for _, s := range c.others {
		c.crash(s, false)
	}
	c.others = nil
	c.run(0) // a delayed isolation may just have taken effect
	for _, s := range c.shuffled() {
		c.start(s)
	}
}

// settle runs the fault-free period after an episode.
func (c *cluster) settle() {
	c.note("all servers are up and connected")
	c.endFaults()
	if c.weakened != linearizable {
		c.repair()
	}
	switch {
	case !c.commits(progressLimit):
		c.checkWaiting()
		c.fail("endless wait: no write commits, although all servers are up")
	case !c.converges(progressLimit):
		c.checkWaiting()
		c.fail("endless wait: writes commit, but a server does not catch up")
	}
	converged := c.leader().machine.history()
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
		if c.weakened != linearizable {
			s.copies, c.retired = nil, nil // they may contain a discarded history
		}
		s.damaged, s.settled, s.restore, s.durable = false, true, "", converged
		c.checker.mu.Lock()
		s.intact = true
		c.checker.mu.Unlock()
	}
	c.checkKept(h)
	if c.weakened != linearizable {
		c.checker.mu.Lock()
		*c.main = ledger{longest: h, seen: len(converged), epoch: c.main.epoch + 1}
		c.checker.mu.Unlock()
	}
	c.gone, c.weakened = nil, linearizable
	c.configs.reset(st.ConfigurationIndex, st.Configuration)
}

// checkWaiting checks that every server in a bootstrap or a survey says what it waits for, once it reaches a server
// with a log.
func (c *cluster) checkWaiting() {
	nameless := func(s *host) bool {
		return s.incarnation != nil && !c.explainsItself(s) && slices.ContainsFunc(c.running(), func(peer *host) bool {
			return c.network.connected(s.endpoint, peer.endpoint) && len(peer.Status().Configuration.Voters) > 0
		})
	}
	for _, s := range c.running() {
		if nameless(s) && !c.until(noticeLimit, func() bool { return !nameless(s) }) {
			c.fail("nameless wait: server %d waits, but does not say for whom", s.id)
		}
	}
}

// explainsItself reports whether a server that waits names the missing servers, or those with another history. It
// cannot see a partition between others, so during one it is enough to say that it needs a leader.
func (c *cluster) explainsItself(s *host) bool {
	st := s.Status()
	r := st.Recovery
	return r.Phase != node.PhaseBootstrap && r.Phase != node.PhaseSurvey || len(r.Waiting) > 0 ||
		len(st.Foreign) > 0 && s.says(adviceChoose) || c.network.partitioned() && s.says(adviceLeader)
}
