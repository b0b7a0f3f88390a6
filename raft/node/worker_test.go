package node

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestSlowApplyCausesNoElectionAndNoFailure(t *testing.T) {
	for command, count := range map[string]int{"sleep 50ms": 200, "sleep 20s": 2} {
		withWorkers(t, func(t *testing.T, c *workerCluster) {
			c.three()
			defer c.expectNoElection()()
			wait := c.proposeAll(c.anyFollower(), command, count)
			time.Sleep(time.Second)
			_, err := c.awaitLeader().Read(t.Context())
			must.Succeed(t, err)
			if errs := wait(); len(errs) > 0 || len(c.awaitAgreement()) != count {
				t.Errorf("%s: %d applied, %v", command, len(c.awaitAgreement()), errs)
			}
		})
	}
}

func TestSlowFollowersSlowTheLeaderDown(t *testing.T) {
	tier.Long(t)
	tier.Once(t)
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.configure = func(cfg *Config) { cfg.SnapshotBytes = -1 }
		c.delays = map[raft.ID]time.Duration{2: 100 * time.Millisecond, 3: 100 * time.Millisecond}
		c.three()
		defer c.expectNoElection()()
		const size = 180 << 10
		command := strings.Repeat("x", size)
		for i := range maxBacklog/size + 60 {
			c.propose(c.leader(), fmt.Sprint(i, command))
		}
		for _, s := range c.running() {
			if st := s.Status(); st.CommitIndex-st.LastApplied > maxBacklog/size+5 {
				t.Errorf("server %d has %d entries to apply", s.id, st.CommitIndex-st.LastApplied)
			}
		}
	})
}

func TestCommandsAreAppliedWhileAStreamIsWritten(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.stream, c.pause = true, 10*time.Second
		c.three()
		leader, expectNoElection := c.leader(), c.expectNoElection()
		captured := c.propose(leader, "first").Index
		go leader.Node.Snapshot(t.Context())
		for i := 0; leader.Status().SnapshotIndex == 0; i++ {
			time.Sleep(100 * time.Millisecond)
			began := time.Now()
			c.propose(leader, fmt.Sprint(i))
			if time.Since(began) > 10*time.Millisecond {
				t.Fatalf("a command takes %v", time.Since(began))
			}
		}
		if index := leader.Status().SnapshotIndex; index != captured {
			t.Errorf("the snapshot is of entry %d, not %d", index, captured)
		}
		expectNoElection()
		before := len(c.awaitAgreement())
		leader.crash()
		c.start(leader.id)
		if after := len(c.awaitAgreement()); after != before || leader.machine.restores() != 1 {
			t.Errorf("%d commands after a restart, %d before", after, before)
		}
	})
}

func TestSlowNonStreamingSnapshotCausesNoElection(t *testing.T) {
	tier.Once(t)
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.pause = 8 * time.Second
		c.configure = func(cfg *Config) { cfg.SnapshotBytes = 500 }
		c.three()
		defer c.expectNoElection()()
		for i := range 40 {
			c.propose(c.anyFollower(), fmt.Sprint(i))
		}
		c.awaitAgreement()
		if c.leader().Status().SnapshotIndex == 0 {
			t.Error("there was no snapshot")
		}
	})
}

// large grows the state to about a dozen snapshot blocks, and makes all servers take a snapshot.
func (c *workerCluster) large() {
	c.mustProposeAll(c.leader(), strings.Repeat("x", 50_000), 30)
	c.awaitAgreement()
	for _, s := range c.running() {
		c.mustSnapshot(s)
	}
}

// Only a Streamer's log is not kept in memory, so only that may grow far beyond the snapshot.
func TestStreamerIsSnapshottedLessOften(t *testing.T) {
	for stream, factor := range map[bool]int{false: 1, true: logPerSnapshot} {
		t.Run(fmt.Sprint("stream=", stream), func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				c.stream = stream
				c.configure = func(cfg *Config) { cfg.SnapshotBytes = 1000 }
				c.three()
				c.large()
				n := c.leader().Node
				n.mu.Lock()
				defer n.mu.Unlock()
				size, due := n.snapshots.size, n.snapshots.due
				if size < 1000 || due < factor*size || due > factor*size*3/2 {
					t.Errorf("after a snapshot of %d bytes, the next is due after %d", size, due)
				}
				const huge = 1 << 30
				n.executor.(*worker).planAfter(huge)
				if n.snapshots.due > (huge+maxExtraLog)*3/2 {
					t.Errorf("the log of a large state may grow to %d bytes", n.snapshots.due)
				}
			})
		})
	}
}

func TestStreamedSnapshotHasNoSizeLimitAndReachesNewServers(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.stream = true
		c.configure = func(cfg *Config) { cfg.Raft.MaxSnapshotBytes = 1000 }
		c.three()
		c.large()
		joiner := c.start(4)
		c.untilVoters(4)
		if all := c.awaitAgreement(); len(all) != 30 || joiner.machine.restores() != 1 {
			t.Errorf("%d commands, %d restores", len(all), joiner.machine.restores())
		}
		c.propose(joiner, "more")
		c.mustSnapshot(joiner)
		joiner.crash()
		c.start(4)
		if all, files := c.awaitAgreement(), c.stores[4].names(); len(all) != 31 || len(files) != 1 {
			t.Errorf("%d commands, the files %v", len(all), files)
		}
	})
}

func TestTransferOfASnapshotSurvivesFaults(t *testing.T) {
	tier.Long(t)
	full := errors.New("the disk is full")
	for name, fault := range map[string]func(c *workerCluster, joiner *server){
		"lost blocks": func(c *workerCluster, joiner *server) {
			c.net.Cut(c.leader().id, joiner.id, true)
			time.Sleep(20 * time.Millisecond)
			c.net.Cut(c.leader().id, joiner.id, false)
		},
		"the leader crashes":   func(c *workerCluster, _ *server) { c.leader().crash() },
		"the receiver crashes": func(c *workerCluster, joiner *server) { joiner.crash(); c.start(joiner.id) },
		"a newer snapshot": func(c *workerCluster, _ *server) {
			c.propose(c.leader(), "more")
			c.mustSnapshot(c.leader())
		},
		"a full disk": func(c *workerCluster, joiner *server) {
			store := c.stores[joiner.id]
			joiner.crash()
			store.change(func() { store.err = full })
			c.start(joiner.id)
			c.until("it is reported", 5*time.Second, func() bool { return errors.Is(joiner.Status().SnapshotErr, full) })
			store.change(func() { store.err = nil })
		},
	} {
		t.Run(name, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				c.three()
				c.large()
				joiner := c.start(4)
				c.until("the transfer is under way", 5*time.Second, func() bool {
					joiner.mu.Lock()
					defer joiner.mu.Unlock()
					f := joiner.executor.(*worker).fetch
					return f != nil && f.received > 0
				})
				fault(c, joiner)
				if all := c.awaitAgreement(); len(all) < 30 || joiner.Status().SnapshotErr != nil {
					t.Errorf("%d commands, %v", len(all), joiner.Status().SnapshotErr)
				}
			})
		})
	}
}

// The new server's link is so slow that many snapshots become due on the leader during one snapshot transfer. The
// transfer must still finish.
func TestNewServerCatchesUpUnderLoad(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.stream = true
		c.configure = func(cfg *Config) { cfg.SnapshotBytes, cfg.Raft.RetainedBytes = 1000, -1 }
		c.three()
		c.large()
		time.Sleep(snapshotPause)
		c.net.mu.Lock()
		c.net.extra = func(_, to raft.ID, frame []byte) time.Duration {
			if to == 4 && len(frame) > machine.BlockSize {
				return 100 * time.Millisecond
			}
			return 0
		}
		c.net.mu.Unlock()
		joiner := c.start(4)
		for i := 0; joiner.Status().LastApplied == 0; i++ {
			c.propose(c.leader(), fmt.Sprint(i, strings.Repeat("y", 30_000)))
			if i > 1000 {
				t.Fatal("the transfer does not end")
			}
		}
		c.awaitAgreement()
		if joiner.machine.restores() != 1 {
			t.Errorf("%d restores", joiner.machine.restores())
		}
	})
}

func TestStreamerLogIsEvictedFromMemory(t *testing.T) {
	tier.Long(t)
	tier.Once(t)
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.stream = true
		c.configure = func(cfg *Config) { cfg.SnapshotBytes = -1 }
		c.three()
		const size = 150_000
		write := func(name string, count int) {
			for i := range count {
				c.propose(c.leader(), fmt.Sprint(name, i, strings.Repeat("x", size)))
			}
		}
		away := c.anyFollower()
		away.crash()
		write("while away", 80)
		c.start(away.id)
		c.awaitAgreement()
		if away.machine.restores() > 0 {
			t.Error("the leader has not kept the log for a follower that was away")
		}
		write("together", 10)
		for _, s := range c.running() {
			if st := s.Status(); (st.LastIndex-st.FirstIndex)*size > leastKept+2*evictStep || st.SnapshotIndex > 0 {
				t.Errorf("server %d has the entries %d to %d", s.id, st.FirstIndex, st.LastIndex)
			}
		}
		away.crash()
		c.start(away.id) // the restarted server's storage has all entries
		joiner := c.start(4)
		if all := c.awaitAgreement(); len(all) != 90 || joiner.machine.restores() != 1 || away.machine.restores() > 0 {
			t.Errorf("%d commands, %d and %d restores", len(all), joiner.machine.restores(), away.machine.restores())
		}
	})
}

var snapshotDamages = map[string]func(files map[string][]byte, name string){
	"a flipped bit":  func(files map[string][]byte, name string) { files[name][3*machine.BlockSize] ^= 1 },
	"cut in a block": func(files map[string][]byte, name string) { files[name] = files[name][:machine.BlockSize+100] },
	"cut after one": func(files map[string][]byte, name string) {
		files[name] = files[name][:machine.BlockSize+machine.ChecksumSize]
	},
	"no file anymore": func(files map[string][]byte, name string) { delete(files, name) },
	"a bad sector":    func(files map[string][]byte, name string) { files[name] = nil },
}

func TestDamagedSnapshotStopsItsServer(t *testing.T) {
	tier.Once(t)
	for name, damage := range snapshotDamages {
		t.Run(name, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				c.three()
				c.large()
				leader := c.leader()
				store := c.stores[leader.id]
				file := store.names()[0]
				store.change(func() { damage(store.files, file) })
				c.start(4)
				for _, when := range []string{"it sends the file", "it starts"} {
					c.until("it stops when "+when, 5*time.Second, func() bool { return leader.Err() != nil })
					if err := leader.Err(); !strings.Contains(err.Error(), file) ||
						!errors.Is(err, machine.ErrDamaged) && !errors.Is(err, fs.ErrNotExist) {
						t.Errorf("when %s: %v", when, err)
					}
					leader.crash()
					if when != "it starts" {
						c.start(leader.id)
					}
				}
				if all := c.awaitAgreement(); len(all) != 30 {
					t.Errorf("%d commands", len(all))
				}
			})
		})
	}
}

func TestSnapshotThatCannotBeOpenedIsTriedAgain(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.three()
		c.large()
		leader, tooMany := c.leader(), errors.New("too many open files")
		store := c.stores[leader.id]
		store.change(func() { store.openErr = tooMany })
		c.start(4)
		c.until("it reports the error", 5*time.Second, func() bool {
			return errors.Is(leader.Status().SnapshotErr, tooMany)
		})
		store.change(func() { store.openErr = nil })
		if all := c.awaitAgreement(); len(all) != 30 || leader.Err() != nil {
			t.Errorf("%d commands; the leader: %v", len(all), leader.Err())
		}
	})
}

func TestFailedSnapshotIsReportedAndLosesNothing(t *testing.T) {
	full := errors.New("the disk is full")
	for _, want := range []error{ErrSnapshotTooLarge, full} {
		withWorkers(t, func(t *testing.T, c *workerCluster) {
			if want == ErrSnapshotTooLarge {
				c.configure = func(cfg *Config) { cfg.Raft.MaxSnapshotBytes = 100 }
			}
			c.three()
			leader, store := c.leader(), c.stores[c.leader().id]
			c.mustProposeAll(leader, "a command", 30)
			store.change(func() { store.err = full })
			if _, err := leader.Snapshot(t.Context()); !errors.Is(err, want) || !errors.Is(leader.Status().SnapshotErr, want) {
				t.Errorf("%v and %v, want %v", err, leader.Status().SnapshotErr, want)
			}
			c.start(4)
			if all := c.awaitAgreement(); len(all) != 30 {
				t.Errorf("%d commands", len(all))
			}
		})
	}
}

func TestSnapshotLimitHasItsDefault(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		n, limit := c.leader(), defaults.MaxSnapshotBytes
		if n.checkSnapshotSize(limit) != nil || !errors.Is(n.checkSnapshotSize(limit+1), ErrSnapshotTooLarge) {
			t.Errorf("the limit is not %d bytes", limit)
		}
	})
}

func TestStopWaitsForTheStateMachine(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.three()
		leader := c.leader()
		wait := c.proposeAll(leader, "sleep 1s", 3)
		time.Sleep(1500 * time.Millisecond)
		leader.Stop()
		applied := len(leader.machine.applied())
		errs := wait()
		time.Sleep(5 * time.Second)
		if applied != 2 || len(leader.machine.applied()) != 2 || len(errs) != 1 {
			t.Errorf("%d applied, later %d; %v", applied, len(leader.machine.applied()), errs)
		}
	})
}

func TestSlowStateMachineRefusesTooManyCommands(t *testing.T) {
	tier.Long(t)
	tier.Once(t)
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.three()
		leader := c.leader()
		slow := c.proposeAll(leader, "sleep 1m", 1)
		time.Sleep(time.Second)
		errs := c.proposeAll(leader, "c", maxOutstanding+9)()
		if len(errs) != 10 || !errors.Is(errs[0], ErrOverloaded) || len(slow()) > 0 ||
			len(c.awaitAgreement()) != maxOutstanding {
			t.Errorf("%d applied, %d refused", len(c.awaitAgreement()), len(errs))
		}
	})
}

func TestOnlyALostSnapshotIsAReasonToMoveTheDirectory(t *testing.T) {
	store := &memorySnapshots{files: map[string][]byte{}}
	snapshot, err := StoreSnapshot(store, 5, func(io.Writer) error { return nil })
	must.Succeed(t, err)
	for cause, isLost := range map[error]bool{fs.ErrNotExist: true, errors.New("too many open files"): false} {
		store.openErr = cause
		_, err := machine.OpenSnapshot(store, snapshot)
		if !errors.Is(err, cause) || strings.Contains(err.Error(), "move the directory away") != isLost {
			t.Errorf("after %q: %v", cause, err)
		}
	}
}
