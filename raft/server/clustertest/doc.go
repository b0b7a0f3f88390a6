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
// randomness, or if a snapshot does not bring back a field that Apply has set. It can find only what the test's commands
// show, so use each kind of command, on a state with several items.
//
// Run compares machines by their snapshots and their fields, also those in lower case. It skips functions, channels,
// locks and resources such as a *sql.DB. If equal states can differ otherwise, as in a private cache, give your machine
// M the method Equal(M) bool.
//
// Real sockets stop virtual time, so call your HTTP handlers with httptest.NewRecorder, and not through a server.
package clustertest

// To read the source, begin with cluster.go. agree.go, fields.go and replay.go have the checks.
