package node

import (
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

func TestRemoveRefusesToLeaveNoLiveQuorum(t *testing.T) {
	for _, byLeader := range []bool{true, false} {
		ofThree(t, func(t *testing.T, c *cluster) {
			leader := c.leader()
			live, dead := c.servers[leader.id%3+1], c.servers[(leader.id+1)%3+1]
			caller := live
			if byLeader {
				caller = leader
			}
			dead.crash()
			for _, s := range []*server{live, leader} {
				if err := caller.Remove(t.Context(), s.id); err != ErrWouldLoseQuorum {
					t.Fatalf("removing a live server: %v", err)
				}
			}
			c.start(dead.id)
			time.Sleep(time.Minute)
			if voters := c.voters(); len(voters) != 3 {
				t.Fatalf("a refused removal was carried out later: the voters are %v", voters)
			}
			dead.crash()
			must.Succeed(t, caller.Remove(t.Context(), dead.id))
			must.Succeed(t, caller.Remove(t.Context(), live.id))
		})
	}
}

// The first server removes itself right after it has transferred leadership. It has only just heard from another leader
// for the first time, but must not conclude that it was absent and stop with ErrRemovedAway.
func TestSelfRemovalDoesNotCountAsAbsence(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		first := c.start(1)
		c.start(2)
		c.until("both vote", time.Second, func() bool { return slices.Contains(c.voters(), 2) })
		must.Succeed(t, first.Transfer(t.Context(), 2))
		must.Succeed(t, first.Remove(t.Context(), 1))
		if err := first.Err(); err != ErrRemoved {
			t.Errorf("it stopped with: %v", err)
		}
	})
}
