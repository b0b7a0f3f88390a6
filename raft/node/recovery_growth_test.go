//go:build !js

package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

// In these tests, a minority loses its data after a membership change, or a second history is started.

// grow lets servers join until the cluster has size voters, and commits the command "acknowledged".
func (f *bootstrapCluster) grow(size int, joining ...raft.ID) {
	f.up(joining...)
	f.until("they vote", time.Minute, func() bool {
		leader := f.leader()
		return leader != nil && len(leader.Status().Configuration.Voters) == size
	})
	time.Sleep(time.Second)
	f.propose(f.servers[1], "acknowledged")
}

func TestOldCopyOfTheFirstServerWaitsForTheOthers(t *testing.T) {
	withBootstrapCluster(t, 1, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1)
		f.propose(f.servers[1], "alone")
		old := f.disks[1].clone()
		f.grow(3, 2, 3)
		f.down(1, 2, 3)
		old.recovery.Suspect, f.disks[1] = "copied", old
		f.up(1)
		f.expectNoLeader()
		f.up(2, 3)
		f.settle("alone", "acknowledged")
	})
}

func TestServerDoesNotLeadWhileReplayingASoleVoterConfiguration(t *testing.T) {
	withBootstrapCluster(t, 1, 1, func(t *testing.T, f *bootstrapCluster) {
		f.configure = func(cfg *Config) { cfg.SnapshotBytes, cfg.Raft = 0, raft.Config{} }
		f.up(1)
		for i := range 300 {
			f.propose(f.servers[1], fmt.Sprint(i, strings.Repeat(".", 1000)))
		}
		f.grow(3, 2, 3)
		f.down(1)
		delete(f.disks, 1)
		f.up(1)
		f.until("it has a part of the log", time.Minute, func() bool { return f.servers[1].Status().LastIndex > 0 })
		f.down(2, 3)
		f.expectNoLeader()
		if st := f.servers[1].Status(); len(st.Configuration.Voters) != 1 || len(st.Recovery.Waiting) != 1 {
			t.Errorf("with %v it waits for %v", st.Configuration, st.Recovery.Waiting)
		}
		f.up(2, 3)
		f.settle("acknowledged")
	})
}

func TestTwoOldCopiesAmongFiveWaitForTheOthers(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3)
		f.settle()
		f.down(3)
		f.propose(f.servers[1], "three")
		one, two := f.disks[1].clone(), f.disks[2].clone()
		f.grow(5, 4, 5)
		f.down(1, 2, 4, 5)
		one.recovery.Suspect, two.recovery.Suspect, f.disks[1], f.disks[2] = "copied", "copied", one, two
		f.up(1, 2, 3)
		f.expectNoLeader()
		f.up(4, 5)
		f.settle("acknowledged")
	})
}

// A leader that removes itself is not among the new voters. The survey must still wait for that leader, because it may
// commit an entry with an acknowledgment that the recovering server sent before losing the entry.
func TestSurveyWaitsForALeaderThatRemovesItself(t *testing.T) {
	withBootstrapCluster(t, 4, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3, 4)
		f.settle()
		leader := f.leader()
		rest := f.others(leader)
		late, cutOff, victim := rest[0].id, rest[1].id, rest[2].id
		f.partition(leader.id, late, true)
		go leader.Remove(t.Context(), leader.id)
		for !leader.Status().LeftOut {
			time.Sleep(100 * time.Microsecond)
		}
		f.partition(leader.id, cutOff, true)
		answer := make(chan error, 1)
		leader.ProposeFunc([]byte("acknowledged"), 0, func(_ Result, err error) { answer <- err })
		time.Sleep(20 * time.Millisecond) // only the victim stores the command
		f.partition(leader.id, victim, true)
		f.down(victim)
		delete(f.disks, victim)
		f.up(victim)
		time.Sleep(exchangeInterval)
		f.partition(late, cutOff, true)
		f.partition(late, victim, true)
		f.partition(leader.id, late, false)
		must.Succeed(t, <-answer)
		f.down(leader.id)
		f.expectNoLeader()
		f.partition(late, cutOff, false)
		f.partition(late, victim, false)
		f.settle("acknowledged")
	})
}

func TestRecoveryDoesNotWaitForARemovedServerThatIsStillListed(t *testing.T) {
	withBootstrapCluster(t, 4, 1, func(t *testing.T, f *bootstrapCluster) {
		f.configure = func(cfg *Config) { cfg.Transport = listedPort{cfg.Transport.(*MemoryPort), f.ids()} }
		f.up(1, 2, 3, 4)
		f.settle()
		f.down(4)
		must.Succeed(t, f.servers[1].Remove(t.Context(), 4))
		f.propose(f.servers[1], "acknowledged")
		f.down(1, 2, 3)
		delete(f.disks, 3) // server 3 must learn of the removal from the others
		f.disks[1].recovery.Suspect, f.disks[2].recovery.Suspect = "copied", "copied"
		f.up(1, 2, 3)
		f.settle("acknowledged")
	})
}

func TestSoleServerThatBootstrapsAgainStopsPermanently(t *testing.T) {
	withBootstrapCluster(t, 1, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1)
		f.grow(3, 2, 3)
		f.down(1, 2, 3)
		delete(f.disks, 1)
		f.beginHistory(f.disks[2], f.disks[3])
		f.up(1)
		f.propose(f.servers[1], "second history")
		f.up(2, 3)
		f.until("it stops", 2*tellTime, func() bool { return errors.Is(f.servers[1].Err(), ErrSuperseded) })
		f.down(1, 2, 3)
		f.up(1)
		f.expectNoLeader()
		f.down(1)
		f.up(2, 3)
		f.settle("acknowledged")
	})
}

func TestServerWithTheLostWritesStopsAfterBothSidesHaveCompacted(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		fill := func(at raft.ID, n int) {
			for i := range n {
				f.propose(f.servers[at], fmt.Sprint(at, i, strings.Repeat(".", 100)))
			}
		}
		f.up(1, 2, 3)
		f.settle()
		f.down(3)
		fill(1, 100)
		f.down(1, 2)
		delete(f.disks, 2)
		f.beginHistory(f.disks[1])
		f.up(2, 3)
		f.servers[2].AcceptLoss()
		f.settle()
		fill(3, 300)
		f.down(2, 3) // servers 2 and 3 must remember their history across a restart
		f.up(1, 2, 3)
		f.until("it stops", 5*time.Second, func() bool { return errors.Is(f.servers[1].Err(), ErrSuperseded) })
		f.down(1)
		time.Sleep(time.Second) // the others notice that
		f.settle()
	})
}

func TestMajorityBootstrapsIfAskedTo(t *testing.T) {
	for _, asked := range [][]raft.ID{{2, 3}, {3}} {
		withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
			f.configure = func(cfg *Config) { cfg.BootstrapWithMajority = slices.Contains(asked, cfg.ID) }
			f.up(3)
			f.expectNoLeader()
			f.up(2)
			f.settle()
			f.propose(f.servers[2], "without 1")
			f.up(1)
			f.settle("without 1")
		})
	}
}

// A transport that was written for commit 027124a exchanges no storage reports, so the nodes send them as frames.
func TestServersRecoverOverATransportWithoutReports(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		f := &bootstrapCluster{cluster: c, disks: map[raft.ID]*disk{}}
		start := func(ids ...raft.ID) {
			for _, id := range ids {
				s := &server{id: id, storage: f.disks[id].MemoryStorage, port: c.net.Port(id),
					machine: &list{shared: c.history}}
				var err error
				s.Node, err = Start(Config{ID: id, Cluster: testCluster, Storage: f.disks[id], Transport: s.port,
					Machine: s.machine, Clock: c.clock, Rand: rand.New(rand.NewPCG(uint64(id), 0))})
				must.Succeed(t, err)
				c.servers[id] = s
				s.port.Attach(s.Node)
			}
		}
		for id := raft.ID(1); id <= 3; id++ {
			f.disks[id] = newDisk()
			f.disks[id].stored = storedAfter(raft.BootstrapCluster(1, 2, 3))
		}
		start(1, 2)
		old := f.disks[2].clone()
		f.propose(f.servers[1], "acknowledged")
		f.down(1, 2)
		old.recovery.Lost, f.disks[2] = "shorter", old
		start(2, 3)
		f.expectNoLeader()
		start(1)
		f.settle("acknowledged")

		f.down(1, 2, 3)
		for _, d := range f.disks {
			d.recovery.Suspect = "copied"
		}
		start(1, 2, 3)
		f.settle("acknowledged")
		for _, s := range f.running() {
			if silent := s.Status().Silent; silent != nil {
				t.Errorf("server %d takes %v for recovering", s.id, silent)
			}
		}
	})
}
