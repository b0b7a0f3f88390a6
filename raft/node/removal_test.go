package node

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/membership"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/raft/wire"
)

const removeAfter = 30 * time.Second

func removing(cfg *Config) { cfg.RemoveAfter, cfg.Voters = removeAfter, raft.MaxMembers }

// voters returns the voters of the leader's configuration.
func (c *cluster) voters() []raft.ID {
	if l := c.leader(); l != nil {
		return l.Status().Configuration.Voters
	}
	return nil
}

// setDisconnected disconnects a server if lost is true, and reconnects it otherwise. Unlike setPartitioned, it notifies
// the other servers.
func (c *cluster) setDisconnected(s *server, lost bool) {
	c.setPartitioned(s, lost)
	for _, other := range c.others(s) {
		if lost {
			other.PeerDown(s.id)
		} else {
			other.PeerUp(s.id)
		}
	}
}

func TestAbsentServerIsRemoved(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.form(4)
		leader := c.leader()
		gone := c.others(leader)[0]
		gone.crash()
		start := c.clock.Now()
		time.Sleep(removeAfter / 2)
		st := leader.Status()
		if due, ok := st.Removals[gone.id]; len(st.Removals) != 1 || !ok ||
			due-start < removeAfter-time.Second || due-start > removeAfter+time.Second {
			t.Errorf("half way the removals are %v, at %v", st.Removals, st.Now)
		}
		c.until("it is removed", removeAfter, func() bool { return len(c.voters()) == 3 })
		if took := c.clock.Now() - start; took < removeAfter-100*time.Millisecond || took > removeAfter+2*time.Second {
			t.Errorf("it took %v", took)
		}
		c.propose(c.others(leader)[0], "three are left")
		time.Sleep(time.Second)
		if st := leader.Status(); len(st.Removals) != 0 || st.RemoveAfter != removeAfter {
			t.Errorf("removals %v after %v", st.Removals, st.RemoveAfter)
		}
		c.start(gone.id)
		<-gone.Done()
		if gone.Err() != ErrRemovedAway {
			t.Errorf("it came back and stopped with %v", gone.Err())
		}
	})
}

// Absent servers are removed only if that shrinks the quorum. So a teacher can close one of three tabs to explain
// majorities, and the cluster still has three members.
func TestRemovalOnlyIfTheQuorumShrinks(t *testing.T) {
	tier.Once(t)
	for _, test := range []struct{ voters, gone, left int }{
		{2, 1, 2}, {3, 1, 3}, {3, 2, 3}, {4, 1, 3}, {4, 2, 4}, {5, 1, 5}, {5, 2, 3}, {6, 1, 5}, {6, 2, 5}, {7, 3, 5},
	} {
		t.Run(fmt.Sprintf("%d of %d are gone", test.gone, test.voters), func(t *testing.T) {
			withCluster(t, func(t *testing.T, c *cluster) {
				c.configure = removing
				c.form(test.voters)
				leader := c.leader()
				for _, s := range c.others(leader)[:test.gone] {
					s.crash()
					time.Sleep(removeAfter / 10)
				}
				time.Sleep(removeAfter / 2)
				if due := len(leader.Status().Removals); due != test.voters-test.left {
					t.Errorf("%d removals are announced", due)
				}
				time.Sleep(3 * removeAfter)
				st := leader.Status()
				if n := len(st.Configuration.Voters); n != test.left || st.ConfigurationIndex > st.CommitIndex || len(st.Removals) != 0 {
					t.Errorf("%d voters, removals %v", n, st.Removals)
				}
			})
		})
	}
}

// Five servers are partitioned into groups of three, one and one. The connections stay open, so no server counts as
// absent, however long the partition lasts.
func TestPartitionedServersAreNotRemoved(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.form(5)
		leader := c.leader()
		for _, s := range c.others(leader)[:2] {
			c.setPartitioned(s, true)
		}
		time.Sleep(5 * removeAfter)
		if st := leader.Status(); len(st.Configuration.Voters) != 5 || len(st.Removals) != 0 {
			t.Errorf("voters %v, removals %v", st.Configuration.Voters, st.Removals)
		}
	})
}

// One of three servers is absent for a long time, and stays a member until a new server replaces it. The replacement is
// a single change, so the quorum stays at two of three.
func TestNewServerReplacesAbsentServer(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.three()
		gone := c.others(c.leader())[0]
		gone.crash()
		time.Sleep(2 * removeAfter)
		c.start(4)
		c.untilVoter(4)
		c.untilVoters(3)
		if slices.Contains(c.voters(), gone.id) {
			t.Errorf("%s is still a voter", gone.id)
		}
		for _, e := range c.awaitLeader().Entries(1, c.leader().Status().LastIndex) {
			if conf, err := raft.DecodeConfiguration(e.Data); e.Kind == raft.EntryConfiguration && (err != nil || len(conf.Voters) > 3) {
				t.Errorf("entry %d: %v, %v", e.Index, conf, err)
			}
		}
	})
}

// A server is removed while it is suspended, and finds the notification in its inbox when it resumes. It must stop with
// ErrRemovedAway, so that its tab rejoins as a new server. A server that is removed while running stops with ErrRemoved
// instead.
func TestSuspendedServerStopsWithErrRemovedAway(t *testing.T) {
	for _, after := range []time.Duration{removeAfter, 3 * time.Second} {
		t.Run(after.String(), func(t *testing.T) { stopUntilRemoved(t, after) })
	}
}

func stopUntilRemoved(t *testing.T, after time.Duration) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.RemoveAfter = after }
		c.form(4)
		asleep, awake := c.others(c.leader())[0], make(chan struct{})
		// Simulate a suspension by blocking the event loop.
		asleep.call(func() { asleep.answers = append(asleep.answers, func() { <-awake }) }, nil)
		for _, s := range c.others(asleep) {
			s.PeerDown(asleep.id)
		}
		c.until("it is removed", 2*after, func() bool { return len(c.voters()) == 3 })
		close(awake)
		<-asleep.Done()
		if asleep.Err() != ErrRemovedAway {
			t.Errorf("it woke and stopped with %v", asleep.Err())
		}

		asleep.crash()

		there := c.others(c.leader())[0]
		must.Succeed(t, c.leader().Remove(t.Context(), there.id))
		<-there.Done()
		if there.Err() != ErrRemoved {
			t.Errorf("removed while it ran, it stopped with %v", there.Err())
		}
	})
}

// A server that hears the leader, but cannot answer, is removed for its absence although it has noticed no silence.
func TestRemovalForAbsenceDoesNotDependOnTiming(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.form(4)
		leader := c.leader()
		mute := c.others(leader)[0]
		transport := mute.cfg.Transport
		mute.call(func() { mute.cfg.Transport = muteTransport{} }, func(error) {})
		time.Sleep(100 * time.Millisecond)
		leader.PeerDown(mute.id)
		c.until("it is removed", 2*removeAfter, func() bool { return len(c.voters()) == 3 })
		mute.call(func() { mute.cfg.Transport = transport }, func(error) {})
		leader.PeerUp(mute.id)
		<-mute.Done()
		if mute.Err() != ErrRemovedAway {
			t.Errorf("it stopped with %v", mute.Err())
		}
	})
}

type muteTransport struct{}

func (muteTransport) Send(raft.ID, []byte) bool { return true }

func TestRemovalOnRequestDoesNotDependOnTiming(t *testing.T) {
	for _, after := range []time.Duration{0, time.Minute} {
		ofThree(t, func(t *testing.T, c *cluster) {
			leader := c.leader()
			back := c.others(leader)[0]
			back.crash()
			time.Sleep(time.Second)
			back = c.start(back.id)
			c.until("it knows the leader", 10*time.Second, func() bool { return back.Status().Leader == leader.id })
			time.Sleep(after)
			must.Succeed(t, leader.Remove(t.Context(), back.id))
			<-back.Done()
			if back.Err() != ErrRemoved {
				t.Errorf("removed %v after it was back, it stopped with %v", after, back.Err())
			}
		})
	}
}

func TestNoRemovalWithoutQuorum(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.form(4)
		left := c.leader()
		others := c.others(left)
		others[0].crash()
		time.Sleep(removeAfter - time.Second)
		others[1].crash()
		time.Sleep(5 * removeAfter)
		if st := left.Status(); len(st.Configuration.Voters) != 4 || st.ConfigurationIndex > st.CommitIndex {
			t.Errorf("without quorum it went on to %v", st.Configuration)
		}
		c.start(others[1].id)
		c.until("a majority removes the other", 2*removeAfter, func() bool {
			return len(c.voters()) == 3 && !slices.Contains(c.voters(), others[0].id)
		})
	})
}

func TestSetRemoveAfter(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.form(4)
		leader := c.leader()
		c.others(leader)[0].crash()
		time.Sleep(removeAfter / 2)
		leader.SetRemoveAfter(0)
		time.Sleep(2 * removeAfter)
		if st := leader.Status(); len(st.Configuration.Voters) != 4 || len(st.Removals) != 0 || st.RemoveAfter != 0 {
			t.Errorf("switched off: %v, removals %v", st.Configuration, st.Removals)
		}
		leader.SetRemoveAfter(time.Nanosecond) // clamped to MinRemoveAfter, which exceeds the heartbeat interval
		c.until("it is removed", MinRemoveAfter, func() bool { return len(c.voters()) == 3 })
		time.Sleep(removeAfter)
		if len(c.voters()) != 3 || leader.Status().RemoveAfter != MinRemoveAfter {
			t.Errorf("%v", leader.Status().Configuration)
		}
	})
}

// Absent learners are removed too.
func TestSilentLearnerIsRemoved(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.three()
		c.start(4)
		c.until("it learns", time.Second, func() bool { return len(c.leader().Status().Configuration.Learners) == 1 })
		c.servers[4].crash()
		c.until("it is removed", 2*removeAfter, func() bool { return len(c.leader().Status().Configuration.Learners) == 0 })
		if len(c.voters()) != 3 {
			t.Errorf("voters %v", c.voters())
		}
	})
}

// suspendableClock is a clock that can be set forward, like a clock that runs while the machine is
// suspended.
type suspendableClock struct {
	*SystemClock
	slept atomic.Int64
}

func (s *suspendableClock) Now() time.Duration {
	return s.SystemClock.Now() + time.Duration(s.slept.Load())
}

func (s *suspendableClock) Timer(fire func()) Timer {
	return suspendableTimer{s.SystemClock.Timer(fire), s}
}

type suspendableTimer struct {
	Timer
	clock *suspendableClock
}

func (t suspendableTimer) Reset(at time.Duration) {
	t.Timer.Reset(at - time.Duration(t.clock.slept.Load()))
}

// Time during which the leader was suspended does not count as its followers' silence.
func TestSuspensionDoesNotCountAsSilence(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		clock := &suspendableClock{SystemClock: c.clock}
		c.configure = func(cfg *Config) {
			removing(cfg)
			if cfg.ID == 1 {
				cfg.Clock = clock
			}
		}
		c.form(4)
		leader := c.servers[1]
		if c.leader() != leader {
			t.Fatal("server 1 is to lead")
		}
		gone := c.others(leader)[0]
		gone.crash()
		start := c.clock.Now()
		time.Sleep(3 * time.Second)
		clock.slept.Add(int64(time.Hour))
		time.Sleep(removeAfter / 2)
		if c.leader() != leader {
			t.Fatal("the sleep deposed the leader")
		}
		if n := len(c.voters()); n != 4 {
			t.Errorf("%d voters: the sleep counted", n)
		}
		c.until("it is removed", removeAfter, func() bool { return len(c.voters()) == 3 })
		if took := c.clock.Now() - start; took < removeAfter-time.Second || took > removeAfter+5*time.Second {
			t.Errorf("awake it took %v", took)
		}
	})
}

// While a server was down, every member that it knew was replaced. It must learn of its removal from servers that it
// has never seen.
func TestServerLearnsOfRemovalFromUnknownServers(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.form(4)
		away := c.others(c.leader())[0]
		away.crash()
		c.until("it is removed", 2*removeAfter, func() bool { return len(c.voters()) == 3 })
		old := c.running()
		c.start(5)
		c.start(6)
		c.untilVoters(5)
		for _, s := range old {
			must.Succeed(t, c.servers[5].Remove(t.Context(), s.id))
			<-s.Done()
			s.crash()
		}
		c.propose(c.servers[5], "x")
		c.start(away.id)
		c.until("it finds out", 10*time.Second, func() bool { return away.Err() != nil })
		if away.Err() != ErrRemovedAway {
			t.Errorf("it stopped with %v", away.Err())
		}
	})
}

// A deposed leader must not tell an unknown server that it was removed, because the new leader may have admitted that
// server.
func TestDeposedLeaderDoesNotStopAMember(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.Raft.DisableCheckQuorum = true }
		c.three()
		old := c.leader()
		others := c.others(old)
		c.setPartitioned(old, true)
		c.until("the others elect", 3*time.Second, func() bool { l := c.leader(); return l != nil && l != old })
		c.net.Cut(4, old.id, true) // otherwise the old leader, which never steps down here, may admit server 4
		fresh := c.start(4)
		c.until("it is admitted", 3*time.Second, func() bool { return len(c.voters()) == 4 })
		c.net.Cut(fresh.id, old.id, false)
		c.net.Cut(others[0].id, fresh.id, true) // so that the new server campaigns
		c.net.Cut(others[1].id, fresh.id, true)
		time.Sleep(5 * time.Second)
		if err := fresh.Err(); err != nil {
			t.Errorf("a member was told that it was removed: %v", err)
		}
	})
}

// joinRecorder is a Transport that records the replies to Join requests.
type joinRecorder struct {
	Transport
	answers chan wire.JoinReply
}

func (r joinRecorder) Send(to raft.ID, frame []byte) bool {
	if f, err := wire.Decode(frame); err == nil && f.Kind == wire.KindJoinReply && to > 100 {
		r.answers <- f.JoinReply
	}
	return r.Transport.Send(to, frame)
}

// Every Join request gets a reply that tells the sender what to do next.
func TestEveryJoinIsAnswered(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		answers := make(chan wire.JoinReply, 100)
		c.configure = func(cfg *Config) { cfg.Transport = joinRecorder{cfg.Transport, answers} }
		ask := func(s *server, from raft.ID, cluster uint64, expelled bool) wire.JoinReply {
			t.Helper()
			h := wire.Header{Cluster: cluster, From: from}
			s.Deliver(from, wire.AppendJoin(nil, h, wire.Join{Expelled: expelled}))
			select {
			case r := <-answers:
				return r
			case <-time.After(time.Second):
				t.Errorf("no answer to %s, cluster %d, expelled %v", from, cluster, expelled)
				return wire.JoinReply{}
			}
		}
		check := func(what string, r wire.JoinReply, code wire.Code, leader raft.ID) {
			t.Helper()
			if r.Code != code || r.Leader != leader {
				t.Errorf("%s: %+v", what, r)
			}
		}
		outside := c.start(9)
		check("one outside", ask(outside, 101, 0, false), wire.CodeOutside, raft.None)
		outside.crash()
		delete(c.servers, 9)
		c.three()
		leader := c.leader()
		follower := c.others(leader)[0]
		check("a follower", ask(follower, 101, 0, false), wire.CodeNotLeader, leader.id)
		check("at first", ask(leader, 101, 0, false), wire.CodeOK, leader.id)
		check("another cluster", ask(leader, 101, 5, false), wire.CodeOtherCluster, leader.id)
		check("another cluster, a follower", ask(follower, 101, 5, false), wire.CodeOtherCluster, leader.id)
		check("expelled", ask(leader, 101, testCluster, true), wire.CodeRemoved, leader.id)

		c.setPartitioned(leader, true) // nothing commits
		for id := raft.ID(101); id < 101+raft.MaxMembers-3; id++ {
			leader.PeerUp(id)
			check("one of many", ask(leader, id, testCluster, false), map[bool]wire.Code{true: wire.CodeChanging}[id > 101], leader.id)
		}
		check("one too many", ask(leader, 200, testCluster, false), wire.CodeFull, leader.id)
		check("one of the many again", ask(leader, 130, testCluster, false), wire.CodeChanging, leader.id)
		check("expelled meanwhile", ask(leader, 200, testCluster, true), wire.CodeChanging, leader.id)
		time.Sleep(2 * time.Second)
		check("without a leader", ask(leader, 101, testCluster, false), wire.CodeUnavailable, raft.None)
	})
}

// A host has three tabs and a guest has four. Only five servers vote, so the host's tabs keep a quorum when the guest's
// laptop is closed.
func TestClusterContinuesWhenGuestsLeave(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.RemoveAfter = removeAfter }
		c.three()
		for id := raft.ID(4); id <= 7; id++ {
			c.start(id)
			time.Sleep(time.Second)
		}
		c.until("all are members, and five vote", 5*time.Second, func() bool {
			l := c.leader()
			return l != nil && len(l.Status().Configuration.Voters) == 5 && len(l.Status().Configuration.Learners) == 2
		})
		for id := raft.ID(4); id <= 7; id++ {
			c.servers[id].crash()
		}
		c.propose(c.servers[1], "the host goes on")
		c.until("the guests are forgotten, as far as fewer are needed then", 3*removeAfter, func() bool { return len(c.voters()) == 3 })
	})
}

// A learner replaces a voter that stays down, and the old voter returns as a learner. A voter that restarts quickly, as
// in a page reload, stays a voter.
func TestLearnerReplacesLostVoter(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.Voters = 3 }
		c.three()
		c.start(4)
		time.Sleep(3 * time.Second)
		if v := c.voters(); !slices.Equal(v, []raft.ID{1, 2, 3}) {
			t.Fatalf("the voters are %v", v)
		}
		gone := c.others(c.awaitLeader())[0]
		if gone.id == 4 {
			gone = c.others(c.leader())[1]
		}
		gone.crash()
		time.Sleep(membership.ReplaceVoterAfter / 2)
		back := c.start(gone.id)
		time.Sleep(3 * time.Second)
		if v := c.voters(); !slices.Equal(v, []raft.ID{1, 2, 3}) {
			t.Errorf("after a reload the voters are %v", v)
		}
		back.crash()
		c.until("another takes its place", 2*membership.ReplaceVoterAfter, func() bool {
			return slices.Contains(c.voters(), 4) &&
				!slices.Contains(c.voters(), gone.id)
		})
		back = c.start(gone.id)
		c.untilLearner(back)
		c.propose(back, "it stands by")
	})
}

// A voter was removed while it was down, and the current leader is only a learner in the voter's outdated
// configuration. The voter must still learn of its removal.
func TestRemovedVoterMeetsAFormerLearner(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.Voters, cfg.RemoveAfter = 3, 5*time.Second }
		c.form(3)
		c.start(4)
		c.until("the learner is in", 5*time.Second, func() bool {
			st := c.servers[3].Status()
			return st.Configuration.IsMember(4) && st.ConfigurationIndex <= st.CommitIndex
		})
		must.Succeed(t, c.leader().Transfer(t.Context(), 1))
		c.servers[3].crash()
		c.until("the learner votes, and the voter is removed", 20*time.Second, func() bool {
			conf := c.servers[4].Status().Configuration
			return conf.IsVoter(4) && !conf.IsMember(3) && !conf.Joint()
		})
		must.Succeed(t, c.leader().Transfer(t.Context(), 4))
		back := c.start(3)
		select {
		case <-back.Done():
			if err := back.Err(); !errors.Is(err, ErrRemoved) {
				t.Error(err)
			}
		case <-time.After(10 * time.Minute):
			t.Errorf("after 10 minutes it is a %s without a leader", back.Status().Role)
		}
	})
}

// A learner crashes before it learns of its admission, is removed while it is down, and then requests to join again.
// While it catches up, its log temporarily shows the removal.
func TestReadmissionAfterRemoval(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = removing
		c.three()
		stall := func(stalled bool) {
			for _, voter := range c.others(c.leader()) {
				voter.storage.Stall(stalled)
			}
		}
		stall(true)
		s := c.start(4)
		c.until("its log has it as a member", time.Second, func() bool { conf := s.Status().Configuration; return conf.IsMember(4) })
		time.Sleep(2 * saveDelay)
		s.crash()
		stall(false)
		c.until("it is removed", 2*removeAfter, func() bool { conf := c.leader().Status().Configuration; return !conf.IsMember(4) })
		for range 20 {
			c.propose(c.leader(), strings.Repeat("y", 10_000))
		}
		c.start(4)
		c.untilVoter(4)
		time.Sleep(time.Second)
		if err := s.Err(); err != nil {
			t.Errorf("it has stopped: %v", err)
		}
	})
}
