package clustertest

import "bytes"

// fields.go: finds a field that Apply sets, and that a snapshot does not bring back. The machines that it compares
// belong to no server and were never read, so they have no watchers, and no cache that a read fills.

// checkFields repeats the recorded commands on two machines. After each, it compares the first with a third one that is
// restored from its snapshot.
func (c *Cluster[M]) checkFields() {
	m, twin := c.newMachine(), c.newMachine()
	defer func() { closeMachines(m, twin) }()
	for _, s := range c.history.steps {
		if !c.same(c.snapshot(m), s.before) { // after an upgrade, or if each new machine has another state
			c.mustRestore(m, s.before)
			c.mustRestore(twin, s.before)
		}
		m.Apply(s.index, bytes.Clone(s.command))
		twin.Apply(s.index, bytes.Clone(s.command))
		c.checkRoundTrip(m, twin, s.command)
	}
}

func (c *Cluster[M]) checkRoundTrip(m, twin M, command []byte) {
	again := c.restored(c.snapshot(m))
	defer closeMachines(again)
	if own, hasEqual := any(m).(interface{ Equal(M) bool }); hasEqual {
		if own.Equal(twin) && !own.Equal(again) {
			c.t.Fatalf("after the command %.80q, a machine is not Equal to one that has restored its snapshot", command)
		}
	} else if lost := firstDifference(m, twin, again); lost != "" {
		c.t.Fatalf("after the command %.80q, Snapshot and Restore do not bring back %T%s. A restart would lose it. JSON "+
			"and gob leave out a field whose name is in lower case.\nIf the field is no part of the state, as with a cache "+
			"or a statistic, give the machine the method `Equal(other %T) bool`, and compare only the state in it.",
			command, m, lost, m)
	}
}
