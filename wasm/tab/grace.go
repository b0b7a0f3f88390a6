package tab

import "time"

// This file keeps unplanned elections out of the browser tests, whose computer is often too busy for the real election
// timeout: see raft.Core.SetGrace. It has no effect elsewhere.

// testGrace is the grace period of a server whose Config.IsUnderTest is set. A longer one would gain nothing, because
// the mesh closes a link that is silent for half as long.
const testGrace = 10 * time.Second

// grace implements node.Config.Grace. A server whose links a user has disturbed has none, because that user waits for
// the effect.
func (inc *incarnation) grace() time.Duration {
	if !inc.s.cfg.IsUnderTest || inc.isDisturbed() {
		return 0
	}
	return testGrace
}

// isDisturbed reports whether a user has slowed down, partitioned or cut this server's links.
func (inc *incarnation) isDisturbed() bool {
	teaching := inc.s.readTeaching()
	return teaching.Slow > 1 || len(teaching.Groups) > 0 || !inc.faults.None()
}
