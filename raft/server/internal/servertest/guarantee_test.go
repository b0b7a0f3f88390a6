//go:build !js

package servertest

import (
	"cmp"
	"slices"
	"sync"

	"tabraft/raft"
)

// configurations records every leader's configurations since the last fault-free period.
type configurations struct {
	mu  sync.Mutex
	all []indexedConfiguration
	// Only the test's goroutine uses these fields. committed is the index of the latest committed configuration, so
	// earlier ones are obsolete. removed lists the servers that have stopped because they were removed.
	committed uint64
	removed   []raft.ID
}

type indexedConfiguration struct {
	index uint64
	raft.Configuration
}

func (cs *configurations) add(index uint64, conf raft.Configuration) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.all = append(cs.all, indexedConfiguration{index, conf})
}

func (cs *configurations) reset(index uint64, conf raft.Configuration) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.all, cs.committed, cs.removed = []indexedConfiguration{{index, conf}}, index, nil
}

// voterSets returns the voter sets of all configurations at or after an index. A joint configuration has two sets.
func (cs *configurations) voterSets(from uint64) (sets [][]raft.ID) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, conf := range cs.all {
		if conf.index >= from {
			sets = append(sets, conf.Voters)
			if conf.Joint() {
				sets = append(sets, conf.Outgoing)
			}
		}
	}
	return sets
}

// intactMargin returns the lowest number of intact voters, and the highest number of servers that have lost data, over
// all configurations that may be in force. It counts a leaving server as absent, and a learner as already promoted.
func (c *cluster) intactMargin() (intact, lost int) {
	for _, s := range c.running() {
		if st := s.Status(); st.ConfigurationIndex <= st.CommitIndex {
			c.configs.committed = max(c.configs.committed, st.ConfigurationIndex)
		}
	}
	intact, lost = len(c.servers), len(c.gone)-len(c.configs.removed)
	for _, s := range c.servers {
		if s.damaged {
			lost++
		}
	}
	for _, voters := range c.configs.voterSets(c.configs.committed) {
		count := 0
		for _, s := range c.servers {
			if !s.damaged && !s.leaving && slices.Contains(voters, s.id) {
				count++
			}
		}
		intact = min(intact, count)
	}
	return intact, lost
}

// minorityLost reports whether a majority of the voters is intact in every configuration that may be in force.
func (c *cluster) minorityLost() bool {
	intact, lost := c.intactMargin()
	return intact > lost
}

// hasQuorum reports whether the given servers are a quorum of every configuration since the last fault-free period.
func (c *cluster) hasQuorum(servers []*host) bool {
	ids := idsOf(servers)
	return !slices.ContainsFunc(c.configs.voterSets(0), func(voters []raft.ID) bool {
		conf := raft.Configuration{Voters: voters}
		return !conf.HasQuorum(func(id raft.ID) bool { return slices.Contains(ids, id) })
	})
}

// guarantee is what must hold under the faults so far. Under every one, no command is applied twice, the results of one
// server never go back, a server that stops keeps its data, and the advice in the logs leads to one working history.
type guarantee int

const (
	// linearizable: no write is lost, no read is stale, no server stops, and the operator is not needed.
	linearizable guarantee = iota
	// undetectedMinority: a minority has lost data without evidence. The writes that all intact voters had survive, and
	// the intact servers that stop are no quorum.
	undetectedMinority
	// acceptedLoss: a majority has lost data, or the operator has accepted a loss. The writes that all intact voters
	// had survive.
	acceptedLoss
	// undetectedMajority: a majority has lost data, some of it without evidence, and may go on without the others.
	undetectedMajority
)

var guaranteeNames = [...]string{"linearizable", "undetected loss on a minority", "loss on a majority",
	"undetected loss on a majority"}

// weaken lowers the guarantee until the end of the next fault-free period.
func (c *cluster) weaken(to guarantee, why string) {
	if to <= c.weakened {
		return
	}
	c.note("%s: %s", guaranteeNames[to], why)
	for _, s := range c.running() {
		s.noteDurable()
	}
	c.checker.mu.Lock()
	defer c.checker.mu.Unlock()
	if l := c.main; to == undetectedMajority {
		l.kept = nil
	} else if !l.mayFork {
		l.kept = l.longest[:l.seen]
		for _, s := range c.servers {
			if !s.damaged && slices.Contains(slices.Concat(c.configs.voterSets(0)...), s.id) {
				l.kept = l.kept[:min(len(l.kept), len(s.durable))]
			}
		}
	}
	c.main.mayFork, c.weakened, c.used[to] = true, to, true
}

// undetected records a loss of data that the manual lists as undetectable.
func (c *cluster) undetected(why string) {
	if c.weakened <= undetectedMinority {
		c.weaken(undetectedMinority, why)
	} else {
		c.weaken(undetectedMajority, why)
	}
}

// checkStop checks that the guarantee allows a server to stop.
func (c *cluster) checkStop(s *host) {
	stopped := slices.DeleteFunc(slices.Clone(c.servers), func(s *host) bool { return s.damaged || s.halted == nil })
	if c.weakened == linearizable || c.weakened == undetectedMinority && c.hasQuorum(stopped) {
		c.fail("needless stop: server %d: %v", s.id, s.halted)
	}
}

// checkKept checks the history with which the cluster goes on.
func (c *cluster) checkKept(h history) {
	if !h.extends(c.main.kept) {
		c.fail("lost write: the surviving history lacks some of the %d commands that could be kept", len(c.main.kept))
	}
}

// bestLogCanLead reports whether the running server with the most commits could be elected by the running ones.
func (c *cluster) bestLogCanLead() bool {
	best := slices.MaxFunc(c.running(), func(a, b *host) int {
		return cmp.Compare(a.Status().CommitIndex, b.Status().CommitIndex)
	})
	conf, up := best.Status().Configuration, idsOf(c.running())
	return conf.IsVoter(best.id) && conf.HasQuorum(func(id raft.ID) bool { return slices.Contains(up, id) })
}
