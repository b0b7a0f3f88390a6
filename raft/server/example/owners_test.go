package main

import (
	"testing"

	"tabraft/raft/server/clustertest"
)

func TestFirstClaimWins(t *testing.T) {
	newOwners := func() owners { return owners{} }
	clustertest.Run(t, 3, newOwners, func(t *testing.T, c *clustertest.Cluster[owners]) {
		for _, command := range []string{"blue Mia", "red Tom", "green Ann"} {
			c.Propose([]byte(command))
		}
		c.Partition(c.Leader())
		if owner := c.Propose([]byte("blue Tom")); string(owner) != "Mia" {
			t.Errorf("after a failover, blue belongs to %s", owner)
		}
		c.Heal()
		c.Start(2) // a restart, with a new machine
		var owner string
		err := c.Server(2).View(func() { owner = c.Machine(2)["red"] })
		if err != nil || owner != "Tom" {
			t.Errorf("after a restart, red belongs to %q: %v", owner, err)
		}
	})
}
