// Package clustertest runs your state machine on real servers inside one test. They need no ports or certificates, and
// run in virtual time (package testing/synctest), so an election costs no real time. They take a snapshot after every
// few commands.
//
//	clustertest.Run(t, 3, newQueue, func(t *testing.T, c *clustertest.Cluster[*queue]) {
//		c.Propose([]byte("add a job"))
//		c.Partition(c.Leader())
//		c.Propose([]byte("take a job"))
//	})
//
// Run fails the test if the servers' states or results differ, if Apply depends on the order of a map, on a clock or on
// randomness, or if a snapshot does not bring the state back. It can find only what the test's commands show, so use
// each kind of command, on a state with several items. It sees a state only through snapshots and results, so check any
// other field yourself after a restart.
//
// Two machines have the same state if their snapshots are equal, apart from the order of a map's items. If equal states
// can have other snapshots, give your machine M the method Equal(M) bool.
//
// Read cluster.go first, then agree.go and replay.go, which have the checks.
package clustertest
