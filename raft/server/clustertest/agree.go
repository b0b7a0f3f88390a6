package clustertest

import (
	"bytes"
	"slices"
	"sync"

	"tabraft/raft/node"
	"tabraft/raft/server"
)

// agree.go: compares the states of the running servers.

// advice ends each report of a difference between servers.
const advice = "Apply must not depend on the order of a map, on a clock or on randomness, " +
	"and Snapshot and Restore must carry the whole state"

// state is a server's snapshot after the entry at index.
type state struct {
	id       int
	index    uint64
	snapshot []byte
	err      error // of the read
	failure  error // of the snapshot
}

// Agree waits until all running servers have applied the same commands, and fails the test unless they have the same
// state and have returned the same results. They must all be able to reach a leader.
func (c *Cluster[M]) Agree() {
	c.t.Helper()
	var states []*state
	c.await("all running servers to apply the same commands, which needs a quorum and no partition", func() bool {
		states = c.readStates()
		return !slices.ContainsFunc(states, func(s *state) bool { return s.err != nil || s.index != states[0].index })
	})
	if difference := c.history.firstDifference(); difference != "" {
		c.t.Fatalf("%s on two servers. %s", difference, advice)
	}
	for _, s := range states {
		if s.failure != nil {
			c.t.Fatalf("server %d cannot take a snapshot: %v", s.id, s.failure)
		}
		if first := states[0]; !c.same(first.snapshot, s.snapshot) {
			c.t.Fatalf("after the same commands, the states differ. %s\nserver %d: %.400q\nserver %d: %.400q",
				advice, first.id, first.snapshot, s.id, s.snapshot)
		}
	}
}

// readStates makes a linearizable read on all running servers at once.
func (c *Cluster[M]) readStates() (states []*state) {
	var reads sync.WaitGroup
	for i, m := range c.members {
		if !m.isUp() {
			continue
		}
		s := &state{id: i + 1}
		states = append(states, s)
		reads.Add(1)
		m.node.ReadFunc(0, func(at node.ReadResult, err error) {
			defer reads.Done()
			s.err = err
			if err == nil {
				s.index = at.Index
				s.snapshot, s.failure = snapshotOf(m.machine)
			}
		})
	}
	reads.Wait()
	return states
}

// snapshotOf and restore call the methods that a server would call.
func snapshotOf(m server.StateMachine) ([]byte, error) {
	var b bytes.Buffer
	err := node.Capture(m)(&b)
	return b.Bytes(), err
}

func restore(m server.StateMachine, snapshot []byte) error {
	if streamer, ok := m.(server.Streamer); ok {
		return streamer.RestoreStream(bytes.NewReader(snapshot))
	}
	return m.Restore(bytes.Clone(snapshot))
}

// restored returns a new machine with the state of a snapshot. The caller must close it.
func (c *Cluster[M]) restored(snapshot []byte) M {
	c.t.Helper()
	m := c.newMachine()
	if err := restore(m, snapshot); err != nil {
		closeMachines(m)
		c.t.Fatalf(unreadable, snapshot, err)
	}
	return m
}

func (c *Cluster[M]) mustRestore(m M, snapshot []byte) {
	if err := restore(m, snapshot); err != nil {
		c.t.Fatalf(unreadable, snapshot, err)
	}
}

const unreadable = "Restore cannot read the snapshot %.400q: %v"

// same reports whether two snapshots have the same state. An encoding such as gob writes the items of a map in any
// order, so snapshots that differ are compared through machines that restore them. A wrong Restore could make any two
// look equal, so they must also consist of the same bytes.
func (c *Cluster[M]) same(a, b []byte) bool {
	c.t.Helper()
	if bytes.Equal(a, b) {
		return true
	}
	first := c.restored(a)
	defer closeMachines(first)
	second := c.restored(b)
	defer closeMachines(second)
	if m, ok := any(first).(interface{ Equal(M) bool }); ok {
		return m.Equal(second)
	}
	twin := c.restored(a)
	defer closeMachines(twin)
	return countBytes(a) == countBytes(b) && firstDifference(first, twin, second) == ""
}

func countBytes(data []byte) (counts [256]int) {
	for _, b := range data {
		counts[b]++
	}
	return counts
}
