package main

import (
	"path/filepath"
	"testing"

	"tabraft/raft/server/clustertest"
)

func TestNoNumberIsSoldTwice(t *testing.T) {
	newTickets := func() tickets {
		state, err := openTickets(filepath.Join(t.TempDir(), "tickets.db"))
		if err != nil {
			t.Fatal(err)
		}
		return state
	}
	clustertest.Run(t, 3, newTickets, func(t *testing.T, c *clustertest.Cluster[tickets]) {
		c.Propose([]byte("Mia"))
		c.Partition(c.Leader())
		c.Propose([]byte("Tom"))
		c.Heal()
		c.Agree()
		c.Wipe(1)
		c.Start(1)
		if ticket := c.Propose([]byte("Ann")); string(ticket) != "3" {
			t.Errorf("the third customer has the ticket %s", ticket)
		}
		var ticket string
		var readErr error
		err := c.Server(1).View(func() { ticket, readErr = c.Machine(1).ticketOf("Tom") })
		if err != nil || readErr != nil || ticket != "2" {
			t.Errorf("after a lost disk, Tom has the ticket %q: %v, %v", ticket, err, readErr)
		}
	})
}
