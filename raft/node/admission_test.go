package node

import (
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/membership"
)

// setPartitioned cuts (or heals) the links between a server and all others, in both directions.
func (c *cluster) setPartitioned(from *server, cut bool) {
	for _, s := range c.others(from) {
		c.net.Cut(from.id, s.id, cut)
		c.net.Cut(s.id, from.id, cut)
	}
}

// untilVoter waits until a leader counts a server among the voters.
func (c *cluster) untilVoter(id raft.ID) {
	c.t.Helper()
	c.until("it is a voter", 10*time.Second, func() bool { return slices.Contains(c.voters(), id) })
}

// untilLearner waits until a server knows that it is a learner.
func (c *cluster) untilLearner(s *server) {
	c.t.Helper()
	c.until("it is a learner", time.Second, func() bool {
		st := s.Status()
		return slices.Contains(st.Configuration.Learners, s.id) && st.ConfigurationIndex <= st.CommitIndex
	})
}

// untilRemoved waits until a leader has removed an absent server.
func (c *cluster) untilRemoved(leader *server, id raft.ID) {
	c.t.Helper()
	c.until("it is removed", 2*removeAfter, func() bool {
		st := leader.Status()
		return !st.Configuration.IsMember(id) && st.ConfigurationIndex <= st.CommitIndex
	})
}

// The leader admits a server and crashes before that change is committed. The new server's log lists it as a learner,
// but no other log does, so it must request to join again.
func TestJoinAfterAdmittingLeaderDies(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		c.setPartitioned(leader, true)
		late := c.start(4)
		c.until("its log says that it was admitted", time.Second, func() bool {
			st := late.Status()
			return st.Configuration.IsMember(4) && st.ConfigurationIndex > st.CommitIndex
		})
		leader.crash()
		c.untilVoter(4)
	})
}

// The leader that admits a server keeps running, but is partitioned from all servers except the new one.
func TestJoinAfterAdmittingLeaderIsCutOff(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		c.setPartitioned(leader, true)
		c.start(4)
		c.untilVoter(4)
	})
}

// A joining server is redirected to a leader that has since been partitioned and replaced. It must try the other
// servers too.
func TestJoinAfterWrongLeaderHint(t *testing.T) {
	for _, silent := range []bool{false, true} { // the old leader either replies that it knows no leader, or is silent
		ofThree(t, func(t *testing.T, c *cluster) {
			leader := c.leader()
			entering := make(chan struct{})
			c.configure = func(cfg *Config) {
				admitted := cfg.Admitted
				cfg.Admitted = func(cluster uint64) error {
					close(entering)
					time.Sleep(5 * time.Second) // simulates slow storage, during which the server cannot finish joining
					return admitted(cluster)
				}
			}
			c.start(4)
			<-entering
			time.Sleep(membership.RetryInterval)
			c.setPartitioned(leader, true)
			c.net.Cut(4, leader.id, false)
			c.net.Cut(leader.id, 4, silent)
			c.untilVoter(4)
		})
	}
}

// A learner crashes and is removed while it is down. After the restart, no leader contacts the learner, and a learner
// never campaigns. It must still either learn of its removal or join again.
func TestLearnerRemovedWhileAway(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.three()
		leader := c.leader()
		away := c.start(4)
		c.untilLearner(away)
		away.crash()
		c.untilRemoved(leader, 4)
		time.Sleep(time.Second)
		// If the server's storage does not show its earlier membership, the leader admits it again.
		c.start(4)
		c.until("it is a voter again, or knows that it was removed", 10*time.Second, func() bool {
			return away.Err() == ErrRemovedAway || slices.Contains(c.voters(), 4)
		})
	})
}

// A learner that was only disconnected remembers its membership, so it learns that it was removed.
func TestDisconnectedLearnerStopsWithErrRemovedAway(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.three()
		leader := c.leader()
		away := c.start(4)
		c.untilLearner(away)
		c.setDisconnected(away, true)
		c.untilRemoved(leader, 4)
		c.setDisconnected(away, false)
		c.until("it ends", 10*time.Second, func() bool { return away.Err() != nil })
		if away.Err() != ErrRemovedAway {
			t.Error(away.Err())
		}
	})
}

// While a joining server saves its cluster ID, that cluster disappears and a member of another cluster connects. The
// joining server must still notice the other cluster, or it would wait forever.
func TestClusterDisappearsWhileServerJoins(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.form(1)
		c.configure = func(cfg *Config) {
			admitted := cfg.Admitted
			cfg.Admitted = func(cluster uint64) error {
				time.Sleep(time.Second)
				return admitted(cluster)
			}
		}
		late := c.start(4)
		time.Sleep(time.Second / 2)
		c.servers[1].crash()
		c.startNonMember()
		c.until("it knows of the other cluster", 5*time.Second, func() bool {
			s := late.Status()
			return s.Cluster == testCluster && s.Foreign[nonMember] == testCluster+1
		})
	})
}

// While a joining server saves its cluster ID, it also sends a join request to another cluster. Afterwards it must keep
// sending requests to its own cluster.
func TestJoinBetweenTwoClusters(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.form(1)
		entering := make(chan struct{})
		c.configure = func(cfg *Config) {
			admitted := cfg.Admitted
			cfg.Admitted = func(cluster uint64) error {
				close(entering)
				time.Sleep(5 * time.Second)
				return admitted(cluster)
			}
		}
		late := c.start(4)
		<-entering
		c.startNonMember()
		c.net.Cut(1, 4, true) // forces server 4 to contact the other cluster
		time.Sleep(4 * time.Second)
		c.net.Cut(1, 4, false)
		c.until("its cluster admits it", 10*time.Second, func() bool {
			s := late.Status()
			return s.Cluster == testCluster && s.Configuration.IsMember(4)
		})
	})
}
