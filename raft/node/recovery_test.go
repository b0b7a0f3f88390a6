//go:build !js

package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

// disk is an in-memory RecoveryStorage. Tests simulate data loss by replacing it with an older clone.
type disk struct {
	*MemoryStorage
	mu       sync.Mutex
	cluster  uint64
	recovery Recovery
}

func newDisk() *disk { return &disk{MemoryStorage: NewMemoryStorage(saveDelay)} }

func (d *disk) LoadRecovery() Recovery {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.recovery
}

func (d *disk) SaveRecovery(r Recovery) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recovery = r
}

func (d *disk) admitted(cluster uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cluster = cluster
	return nil
}

// clone returns a copy of the durable state.
func (d *disk) clone() *disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := newDisk()
	c.stored, _ = d.Load()
	c.cluster, c.recovery = d.cluster, d.recovery
	return c
}

// bootstrapCluster runs a cluster as package server does: with Bootstrap and Repair, and with storage reports exchanged
// before the first frame and periodically afterwards.
type bootstrapCluster struct {
	*cluster
	random *rand.Rand
	size   int
	disks  map[raft.ID]*disk
	// former has the sequences of the disks that belong to an earlier history.
	former map[*disk]*sequence
	// mu guards cut and the servers' nodes.
	mu  sync.Mutex
	cut map[[2]raft.ID]bool
}

const exchangeInterval = 300 * time.Millisecond

func withBootstrapCluster(t *testing.T, size int, seed uint64, test func(t *testing.T, f *bootstrapCluster)) {
	synctest.Test(t, func(t *testing.T) {
		f := &bootstrapCluster{cluster: newCluster(t), random: rand.New(rand.NewPCG(seed, 59)), size: size,
			disks: map[raft.ID]*disk{}, cut: map[[2]raft.ID]bool{}}
		var teller sync.WaitGroup
		ctx, cancel := context.WithCancel(t.Context())
		defer teller.Wait()
		defer cancel()
		teller.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(exchangeInterval) {
				f.exchangeReports()
			}
		})
		test(t, f)
	})
}

// beginHistory announces a second history, which all disks except the given ones will have.
func (f *bootstrapCluster) beginHistory(former ...*disk) {
	f.former = map[*disk]*sequence{}
	for _, d := range former {
		f.former[d] = f.history
	}
	f.history = &sequence{t: f.t}
}

func (f *bootstrapCluster) ids() (ids []raft.ID) {
	for id := range f.size {
		ids = append(ids, raft.ID(id+1))
	}
	return ids
}

func (f *bootstrapCluster) exchangeReports() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, from := range f.running() {
		for _, to := range f.running() {
			if from != to && !f.cut[[2]raft.ID{from.id, to.id}] {
				must.Succeed(f.t, to.HandleStorageReport(from.id, from.StorageReport(raft.None)))
			}
		}
	}
}

// partition cuts or heals the link between two servers.
func (f *bootstrapCluster) partition(a, b raft.ID, cut bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cut[[2]raft.ID{a, b}], f.cut[[2]raft.ID{b, a}] = cut, cut
	f.net.Cut(a, b, cut)
	f.net.Cut(b, a, cut)
}

// up starts servers from their stored state. A server whose ID is above f.size joins instead of bootstrapping.
func (f *bootstrapCluster) up(ids ...raft.ID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		if s := f.servers[id]; s != nil && s.Node != nil {
			continue
		}
		if f.disks[id] == nil {
			f.disks[id] = newDisk()
		}
		d := f.disks[id]
		machine := &list{shared: cmp.Or(f.former[d], f.history)}
		s := &server{id: id, storage: d.MemoryStorage, port: f.net.Port(id), machine: machine}
		cfg := Config{
			ID: id, Storage: d, Transport: s.port, Machine: s.machine, Clock: f.clock, Repair: true, Admitted: d.admitted,
			Rand: rand.New(rand.NewPCG(f.random.Uint64(), 0)), SnapshotBytes: 4000, Raft: raft.Config{RetainedBytes: 500},
		}
		if c := d.clone(); c.stored.HardState.Term > 0 {
			cfg.Cluster = c.cluster
		}
		if int(id) <= f.size {
			proposal := f.random.Uint64() | 1
			cfg.Bootstrap = func() (Bootstrap, error) {
				return Bootstrap{First: raft.BootstrapCluster(f.ids()...), Digest: 1, Cluster: proposal}, nil
			}
		}
		if f.configure != nil {
			f.configure(&cfg)
		}
		var err error
		s.Node, err = newNode(cfg, cfg.Storage.Load)
		must.Succeed(f.t, err)
		for _, other := range f.running() {
			if !f.cut[[2]raft.ID{id, other.id}] {
				hello := other.StorageReport(id)
				must.Succeed(f.t, other.HandleStorageReport(id, s.StorageReport(other.id)))
				must.Succeed(f.t, s.HandleStorageReport(other.id, hello))
			}
		}
		f.servers[id] = s
		s.port.Attach(s.Node)
		// The event loop starts only now, because without the reports an empty sole server would bootstrap another
		// cluster.
		go s.run()
	}
}

func (f *bootstrapCluster) down(ids ...raft.ID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		if s := f.servers[id]; s != nil && s.Node != nil {
			s.crash()
		}
	}
}

func (f *bootstrapCluster) phase(id raft.ID) Phase { return f.servers[id].Status().Recovery.Phase }

// settle waits until the running servers have recovered and applied the same commands, including the given ones.
func (f *bootstrapCluster) settle(commands ...string) {
	f.t.Helper()
	f.until("all have recovered and agree", time.Minute, func() bool {
		leader := f.leader()
		return leader != nil && !slices.ContainsFunc(f.running(), func(s *server) bool {
			st := s.Status()
			return st.Recovery.Phase != PhaseNormal || st.Leader != leader.id || st.LastApplied != leader.Status().LastIndex
		})
	})
	first := f.running()[0].machine.applied()
	for _, s := range f.running() {
		if st := s.Status(); !slices.Equal(s.machine.applied(), first) || len(st.Foreign) > 0 || s.Err() != nil {
			f.t.Fatalf("server %d has another history: foreign %v, error %v", s.id, st.Foreign, s.Err())
		}
	}
	for _, command := range commands {
		if !slices.Contains(first, command) {
			f.t.Fatalf("the acknowledged command %q is lost", command)
		}
	}
}

// expectNoLeader checks that no server is elected for a long time.
func (f *bootstrapCluster) expectNoLeader() {
	f.t.Helper()
	for range 200 {
		time.Sleep(100 * time.Millisecond)
		if f.leader() != nil {
			f.t.Fatalf("server %d was elected", f.leader().id)
		}
	}
}

// diskFaults lists ways to damage a disk, with the evidence that package wal would report. old is an earlier copy of
// the disk.
var diskFaults = []struct {
	name  string
	apply func(old *disk) *disk
}{
	{"emptied", func(*disk) *disk { return newDisk() }},
	{"truncated", func(old *disk) *disk { d := old.clone(); d.recovery.Lost = "shorter"; return d }},
	{"restored from a copy", func(old *disk) *disk { d := old.clone(); d.recovery.Suspect = "copied"; return d }},
}

func TestBootstrapWaitsForAllInitialMembers(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2)
		f.expectNoLeader()
		if r := f.servers[2].Status().Recovery; r.Phase != PhaseBootstrap || !slices.Equal(r.Waiting, []raft.ID{3}) {
			t.Errorf("%+v", r)
		}
		var phases []Phase
		f.configure = func(cfg *Config) { cfg.Repair = false } // a normal bootstrap must not count as data loss
		f.up(3)
		f.until("there is a leader", 5*time.Second, func() bool {
			phases = append(phases, f.phase(1), f.phase(2), f.phase(3))
			return f.leader() != nil
		})
		f.settle()
		if slices.Max(phases) != PhaseBootstrap {
			t.Errorf("an initial member was in phase %d", slices.Max(phases))
		}
	})
}

func TestEachBootstrapHasItsOwnCluster(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3)
		f.propose(f.servers[1], "first")
		f.settle("first")
		f.down(1, 2, 3)
		old := f.disks[1]
		clear(f.disks)
		f.beginHistory(old)
		f.up(1, 2, 3)
		f.propose(f.servers[1], "second")
		f.settle("second")
		f.down(1)
		f.disks[1] = old
		f.up(1)
		time.Sleep(10 * time.Second)
		f.propose(f.servers[2], "third")
		if s := f.servers[1]; !errors.Is(s.Err(), ErrSuperseded) || slices.Contains(s.machine.applied(), "third") {
			t.Errorf("the server of the first cluster: %v, %+v", s.Err(), s.Status())
		}
	})
}

func TestInitialMembersWithDifferentFirstSavesWait(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2)
		f.configure = func(cfg *Config) {
			cfg.Bootstrap = func() (Bootstrap, error) {
				return Bootstrap{First: raft.BootstrapCluster(1, 2, 3), Digest: 2, Cluster: 5}, nil
			}
		}
		f.up(3)
		f.expectNoLeader()
		if r := f.servers[1].Status().Recovery; !slices.Equal(r.Mismatched, []raft.ID{3}) {
			t.Errorf("%+v", r)
		}
	})
}

// Server 3 is down while servers 1 and 2 acknowledge a command. The power fails, server 2 loses the command, and server
// 1 restarts last.
func TestDiskFaultInAPowerCutLosesNothing(t *testing.T) {
	for _, fault := range diskFaults {
		t.Run(fault.name, func(t *testing.T) {
			withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
				f.up(1, 2, 3)
				f.settle()
				f.down(3)
				old := f.disks[2].clone()
				f.propose(f.servers[1], "acknowledged")
				f.down(1, 2)
				f.disks[2] = fault.apply(old)
				for range 2 { // the loss is remembered across a restart
					f.down(2)
					f.up(2, 3)
					f.expectNoLeader()
				}
				if r := f.servers[2].Status().Recovery; r.Phase != PhaseSurvey || !slices.Equal(r.Waiting, []raft.ID{1}) {
					t.Errorf("%+v", r)
				}
				f.up(1)
				f.settle("acknowledged")
				f.down(1) // the next command commits only if server 2 is a full voter again
				f.propose(f.servers[2], "later")
			})
		})
	}
}

// The storage shows no sign of the rollback, and all servers have restarted. The only evidence is server 2's watermark,
// which server 3 has saved.
func TestStoredWatermarkRevealsARollback(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3)
		f.settle()
		old := f.disks[2].clone()
		f.propose(f.servers[1], "seen by all")
		time.Sleep(watermarkPause + 2*exchangeInterval)
		f.down(3)
		f.propose(f.servers[1], "acknowledged")
		f.down(1, 2)
		f.disks[2] = old
		f.up(2, 3)
		f.expectNoLeader()
		f.up(1)
		f.settle("seen by all", "acknowledged")
	})
}

func TestFollowerRecoversWithoutAnElection(t *testing.T) {
	for _, size := range []int{3, 5} {
		withBootstrapCluster(t, size, 1, func(t *testing.T, f *bootstrapCluster) {
			f.up(f.ids()...)
			f.settle()
			leader := f.leader()
			for i := range 100 { // enough for a snapshot
				f.propose(leader, fmt.Sprint(i))
			}
			term, others := leader.Status().Term, f.others(leader)
			if size == 5 {
				f.down(others[1].id) // so the recovering server cannot reach every server, and the leader is idle
			}
			f.down(others[0].id)
			delete(f.disks, others[0].id)
			f.up(others[0].id)
			f.settle("0", "99")
			if st := f.servers[others[0].id].Status(); st.Term != term || st.Vote != raft.Abstained {
				t.Errorf("of %d servers: term %d became %d, with the vote %v", size, term, st.Term, st.Vote)
			}
		})
	}
}

// A server recovers twice in one term. The second time, its peers remember that it abstained, but its restored disk has
// a vote for that term. The mismatch must not cause a third recovery.
func TestSecondRecoveryInATermIsFinal(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3)
		f.settle()
		id := f.others(f.leader())[0].id
		for _, d := range []*disk{newDisk(), f.disks[id].clone()} {
			f.down(id)
			f.disks[id] = d
			f.up(id)
			time.Sleep(3 * time.Second)
			f.settle()
		}
		f.down(id)
		f.configure = func(cfg *Config) { cfg.Repair = false } // another loss would now stop the server
		f.up(id)
		f.settle()
	})
}

func TestWipedServerThatHadJoinedRecovers(t *testing.T) {
	withBootstrapCluster(t, 2, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2)
		f.settle()
		f.up(3)
		f.untilVoters(3)
		f.down(2)
		f.propose(f.servers[1], "acknowledged")
		f.down(1, 3)
		delete(f.disks, 3)
		f.disks[2].recovery.Watermarks = ""
		f.up(2, 3)
		f.expectNoLeader()
		if f.phase(3) != PhaseSurvey {
			t.Errorf("phase %d", f.phase(3))
		}
		f.up(1)
		f.settle("acknowledged")
	})
}

func TestEmptyInitialMemberThatWasRemovedStops(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3)
		f.settle()
		f.down(3)
		must.Succeed(t, f.servers[1].Remove(t.Context(), 3))
		delete(f.disks, 3)
		f.up(3)
		f.until("it ends", 10*time.Second, func() bool { return errors.Is(f.servers[3].Err(), ErrRemoved) })
	})
}

func TestLostMajorityWaitsForAcceptLoss(t *testing.T) {
	withBootstrapCluster(t, 3, 1, func(t *testing.T, f *bootstrapCluster) {
		f.up(1, 2, 3)
		f.propose(f.servers[1], "kept")
		f.settle("kept")
		f.down(1, 2, 3)
		delete(f.disks, 2)
		delete(f.disks, 3)
		f.up(1, 2, 3)
		f.expectNoLeader()
		if f.phase(2) != PhaseMajorityLost {
			t.Errorf("phase %d", f.phase(2))
		}
		f.servers[2].AcceptLoss()
		f.settle("kept")
	})
}

// listedPort is a transport that has a list of all servers, like tlsnet.Transport.
type listedPort struct {
	*MemoryPort
	servers []raft.ID
}

func (p listedPort) Servers() []raft.ID { return p.servers }

// If every directory was restored from a copy, the logs may list too few voters. Recovery then needs either a list of
// servers or the operator's AcceptLoss.
func TestMovedClusterNeedsAListOrAcceptLoss(t *testing.T) {
	for i := range 6 {
		size, listed := 1+i/2, i%2 == 0
		withBootstrapCluster(t, size, 1, func(t *testing.T, f *bootstrapCluster) {
			f.up(f.ids()...)
			f.propose(f.servers[1], "acknowledged")
			f.down(f.ids()...)
			for _, d := range f.disks {
				d.recovery.Suspect = "copied"
			}
			if listed {
				f.configure = func(cfg *Config) { cfg.Transport = listedPort{cfg.Transport.(*MemoryPort), f.ids()} }
			}
			f.up(f.ids()...)
			if !listed {
				f.expectNoLeader()
				if f.phase(1) != PhaseMajorityLost {
					t.Errorf("phase %d", f.phase(1))
				}
				f.servers[1].AcceptLoss()
			}
			f.settle("acknowledged")
		})
	}
}
