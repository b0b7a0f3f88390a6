//go:build !js

package servertest

import (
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
			if sets = append(sets, conf.Voters); conf.Joint() {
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
func (c *cluster) hasQuorum(servers []*server) bool {
	ids := idsOf(servers)
	return !slices.ContainsFunc(c.configs.voterSets(0), func(voters []raft.ID) bool {
		conf := raft.Configuration{Voters: voters}
		return !conf.HasQuorum(func(id raft.ID) bool { return slices.Contains(ids, id) })
	})
}

// suspendChecks records that the faults exceed what the cluster promises to tolerate. Until the end of the next
// fault-free period, writes may be lost and the cluster may need the operator.
func (c *cluster) suspendChecks(why string) {
	if !c.checksSuspended() {
		c.note("beyond the guarantee: %s", why)
		c.checker.suspend(why)
	}
}
