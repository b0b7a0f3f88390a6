package node

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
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

// Server 3 has missed the admission of server 4, and server 5 has not learned any member yet.
func TestRemoveAndTransferDoNotTrustAStaleLog(t *testing.T) {
	for name, call := range map[string]func(*Node, context.Context, raft.ID) error{
		"Remove": (*Node).Remove, "Transfer": (*Node).Transfer,
	} {
		for _, caller := range []raft.ID{3, 5} {
			ofThree(t, func(t *testing.T, c *cluster) {
				c.servers[3].crash()
				c.start(4)
				c.untilVoter(4)
				if caller != 3 {
					c.start(3)
				}
				if err := call(c.start(caller).Node, t.Context(), 4); err != nil {
					t.Errorf("%s at server %d: %v", name, caller, err)
				}
			})
		}
	}
}

func TestRemoveWithoutALeaderCannotTellWhoIsAMember(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		c.servers[1].crash()
		c.servers[2].crash()
		if err := c.servers[3].Remove(t.Context(), 99); !errors.Is(err, ErrNoLeader) {
			t.Errorf("Remove has returned %v", err)
		}
	})
}

// The voter that remains is far away, so it is always hundreds of entries behind the commitIndex.
func TestRemoveIsNotRefusedUnderLoad(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		near, far := c.others(leader)[0], c.others(leader)[1]
		c.delayFramesTo(far.id, 50*time.Millisecond)
		load, stop := context.WithCancel(t.Context())
		defer stop()
		go func(n *Node) {
			for load.Err() == nil {
				for range 20 {
					n.ProposeFunc([]byte("x"), 0, func(Result, error) {})
				}
				time.Sleep(time.Millisecond)
			}
		}(leader.Node)
		time.Sleep(200 * time.Millisecond)
		if lag := leader.Status().CommitIndex - far.Status().LastIndex; lag < 500 {
			t.Fatalf("the load is too light: the far voter is %d entries behind", lag)
		}
		must.Succeed(t, leader.Remove(t.Context(), near.id))
	})
}

func (c *cluster) delayFramesTo(id raft.ID, delay time.Duration) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.net.extra = func(_, to raft.ID, _ []byte) time.Duration {
		if to == id {
			return delay
		}
		return 0
	}
}
