package node

import (
	"slices"
	"testing"
	"time"

	"tabraft/raft"
)

// The leader that admits a new server crashes before the change is committed. The next leader appends more than one
// message's worth of entries before it admits the server again. So the new server's log briefly lacks the admission,
// which the server must not mistake for a removal.
func TestJoinAfterAdmittingLeaderDiesInABusyCluster(t *testing.T) {
	for name, configure := range map[string]func(*Config){"entries": nil, "snapshot": frequentSnapshots} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, c *cluster) {
				c.configure = configure
				c.three()
				leader := c.leader()
				c.setPartitioned(leader, true)
				late := c.start(4)
				c.until("its log says that it was admitted", time.Second, func() bool {
					st := late.Status()
					return st.Configuration.IsMember(4) && st.ConfigurationIndex > st.CommitIndex
				})
				leader.crash()
				c.until("another leader", time.Second, func() bool { return c.leader() != nil })
				c.fill(c.leader(), "a", 500)
				c.until("it is a voter, or ends", 10*time.Second, func() bool {
					return late.Err() != nil || slices.Contains(c.voters(), 4) && late.Status().Leader != 0
				})
				if err := late.Err(); err != nil {
					t.Errorf("the new server ended: %v", err)
				}
			})
		})
	}
}

// The manual lets an operator stop another server once the new one reports that it votes. What the leader reports is
// not enough, because the others may not have that entry yet.
func TestServerThatReportsItsVoteToleratesAFailure(t *testing.T) {
	for _, victim := range []raft.ID{1, 2} {
		withCluster(t, func(t *testing.T, c *cluster) {
			c.form(2)
			late := c.start(3)
			c.until("it reports three voters", 10*time.Second, func() bool {
				conf := late.Status().Configuration
				return len(conf.Voters) == 3 && !conf.Joint()
			})
			c.servers[victim].crash()
			c.propose(late, "a")
		})
	}
}
