package node

import (
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/membership"
	"tabraft/raft/wire"
)

// notifyRemoval delivers a removal notice to a server, as if the peer with the ID from had sent it.
func notifyRemoval(to *server, from raft.ID) {
	h := wire.Header{Cluster: testCluster, From: from}
	to.Deliver(from, wire.AppendJoinReply(nil, h, wire.JoinReply{Code: wire.CodeRemoved, Leader: from}))
}

// A server accepts a removal notice only in reply to its own request. Otherwise any server in the room could make a
// member delete its state.
func TestUnsolicitedRemovalNoticeIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, seen := threeWithRejections(t)
		told := func(when string, s *server) {
			t.Helper()
			notifyRemoval(s, nonMember)
			synctest.Wait()
			if err := s.Err(); err != nil {
				t.Fatalf("%s: %v", when, err)
			}
		}
		leader.PeerUp(nonMember)
		told("it leads", leader)
		for _, s := range c.others(leader) {
			s.crash()
		}
		c.until("it does not lead", 5*time.Second, func() bool { return leader.Status().Leader == raft.None })
		told("it knows no leader", leader)
		if refused := seen.of(nonMember, errNotAsked.Error()); refused != 2 {
			t.Errorf("%d refused", refused)
		}

		// After StrandedAfter, the server also sends join requests to the non-member, because all members that it knows
		// may have been replaced. From then on it accepts the notice.
		time.Sleep(membership.StrandedAfter + 2*membership.RetryInterval)
		notifyRemoval(leader, nonMember)
		<-leader.Done()
		if err := leader.Err(); err != ErrRemovedAway {
			t.Errorf("it ended with %v", err)
		}
	})
}

// A reply that arrives long after the request is ignored.
func TestLateRemovalNoticeIsIgnored(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.start(1)
		late := c.start(2)
		late.PeerUp(nonMember) // until it is admitted, server 2 also sends join requests to the non-member
		c.until("it is in", 5*time.Second, func() bool { st := late.Status(); return st.Configuration.IsVoter(2) && st.Leader == 1 })
		time.Sleep(joinReplyTimeout + time.Second)
		c.servers[1].crash()
		c.until("it knows no leader", 5*time.Second, func() bool { return late.Status().Leader == raft.None })
		notifyRemoval(late, nonMember)
		synctest.Wait()
		if err := late.Err(); err != nil {
			t.Errorf("it ended with %v", err)
		}
	})
}

// A new server joins only a cluster to which it has sent a request.
func TestUnsolicitedJoinReplyIsIgnored(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		fresh := c.start(4) // no PeerUp yet, because that could make server 4 contact the non-member first
		h := wire.Header{Cluster: testCluster + 1, From: nonMember}
		fresh.Deliver(nonMember, wire.AppendJoinReply(nil, h, wire.JoinReply{Leader: nonMember}))
		synctest.Wait()
		if cluster := fresh.Status().Cluster; cluster != 0 {
			t.Errorf("it is in cluster %d", cluster)
		}
	})
}

// When a full cluster rejects a server, that server learns the reason immediately and remains outside any cluster.
func TestServerLearnsThatClusterIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		var why error
		c.configure = func(cfg *Config) {
			cfg.Observer = func(e Event) {
				if e.Kind == EventNotYet {
					why = e.Err
				}
			}
		}
		fresh := c.start(4)
		fresh.PeerUp(nonMember)
		synctest.Wait() // until the new server has sent its request
		h := wire.Header{Cluster: testCluster, From: nonMember}
		fresh.Deliver(nonMember, wire.AppendJoinReply(nil, h, wire.JoinReply{Code: wire.CodeFull, Leader: nonMember}))
		synctest.Wait()
		if cluster := fresh.Status().Cluster; why != ErrFull || cluster != 0 {
			t.Errorf("it was told %v, and is in cluster %d", why, cluster)
		}
	})
}
