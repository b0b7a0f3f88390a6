package raft

import "testing"

// The simulator found this case: a leader makes another server the only voter, and holds a lease that depends on that
// voter. If the voter restarts, it needs no other votes, but it must not win an election before the lease ends.
func TestSoleVoterRespectsLeaseAfterRestart(t *testing.T) {
	for _, lease := range []bool{false, true} {
		cfg := testConfig()
		cfg.LeaseReads = lease
		c := newCore(t, cfg, storedTerms(1, 1))
		if at := c.NextDeadline(); lease != (at >= testTimeout) {
			t.Errorf("leases %t: it campaigns at %s", lease, at)
		}
	}
}
