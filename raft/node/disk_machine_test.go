package node

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/testkit/must"
)

var errPowerOff = errors.New("the power is off")

// databaseFile is the content of a database. A snapshot is a copy of the whole file, with its checkpoint.
type databaseFile struct {
	Commands   []string
	Checkpoint []byte
}

// listOnDisk is a DiskMachine for one start of a server. Its list mirrors the file.
type listOnDisk struct {
	*list
	c    *diskCluster
	file *databaseFile
	// batches has the size of each batch that had commands. replaced counts the calls of Reset and Restore.
	batches  []int
	replaced int
}

func (m *listOnDisk) Checkpoint() ([]byte, error) { return m.file.Checkpoint, nil }

func (m *listOnDisk) ApplyBatch(commands []Command, checkpoint []byte) (results [][]byte, err error) {
	time.Sleep(m.c.perBatch + time.Duration(len(commands))*m.c.perCommand)
	for _, command := range commands {
		results = append(results, m.list.Apply(command.Index, command.Data))
	}
	if len(commands) > 0 {
		m.batches = append(m.batches, len(commands))
	}
	*m.file = databaseFile{m.applied(), bytes.Clone(checkpoint)}
	if m.c.dropsResults {
		results = nil
	}
	return results, nil
}

func (m *listOnDisk) Reset() error { return m.Restore([]byte("{}")) }

func (m *listOnDisk) Snapshot() ([]byte, error) {
	return json.Marshal(m.file)
}

func (m *listOnDisk) Restore(data []byte) error {
	m.replaced++
	*m.file = databaseFile{}
	if err := json.Unmarshal(data, m.file); err != nil {
		return err
	}
	if m.c.interruptsRestore {
		m.file.Commands = []string{"half of a restore"}
		return errPowerOff
	}
	commands, _ := json.Marshal(m.file.Commands)
	return m.list.Restore(commands)
}

// diskCluster is a cluster of DiskMachines.
type diskCluster struct {
	*workerCluster
	files    map[raft.ID]*databaseFile
	machines map[raft.ID]*listOnDisk

	perBatch, perCommand            time.Duration
	interruptsRestore, dropsResults bool

	mu       sync.Mutex
	distrust error // the Err of the latest EventDatabase
}

func withDatabases(t *testing.T, size int, test func(t *testing.T, c *diskCluster)) {
	withWorkers(t, func(t *testing.T, w *workerCluster) {
		c := &diskCluster{workerCluster: w, files: map[raft.ID]*databaseFile{}, machines: map[raft.ID]*listOnDisk{}}
		c.launch = c.startOnDisk
		c.form(size)
		c.exchangeReports()
		time.Sleep(time.Second)
		synctest.Wait() // the state machines are idle, so the test may change their settings
		test(t, c)
	})
}

func (c *diskCluster) startOnDisk(cfg Config) (*Node, error) {
	id := cfg.ID
	if c.stores[id] == nil {
		c.stores[id] = &memorySnapshots{files: map[string][]byte{}}
	}
	if c.files[id] == nil {
		c.files[id] = &databaseFile{}
	}
	m := &listOnDisk{list: cfg.Machine.(*list), c: c, file: c.files[id]}
	m.commands = slices.Clone(m.file.Commands)
	cfg.Machine, c.machines[id] = m, m
	cfg.Observer = func(e Event) {
		if e.Kind == EventDatabase {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.distrust = e.Err
		}
	}
	return StartConcurrent(cfg, c.stores[id])
}

// directory is a copy of everything that a server stores besides its database.
type directory struct {
	log   raft.Stored
	files map[string][]byte
}

func (c *diskCluster) copyDirectory(id raft.ID) (d directory) {
	time.Sleep(2 * commitPause) // lets the saves finish
	d.log, _ = c.servers[id].storage.Load()
	c.stores[id].change(func() { d.files = maps.Clone(c.stores[id].files) })
	return d
}

// putBack replaces the directory of a stopped server.
func (c *diskCluster) putBack(id raft.ID, d directory) {
	c.servers[id].storage = NewMemoryStorage(saveDelay)
	c.servers[id].storage.Put(&raft.Save{HardState: d.log.HardState, Snapshot: d.log.Snapshot, Entries: d.log.Entries})
	c.stores[id] = &memorySnapshots{files: maps.Clone(d.files)}
}

// write proposes commands at server 1, one after the other, and returns a copy of its database.
func (c *diskCluster) write(commands ...string) databaseFile {
	c.t.Helper()
	for _, command := range commands {
		c.propose(c.servers[1], command)
	}
	return *c.files[1]
}

// mustStartWith starts server 1, and checks why it distrusts its database, and what that has afterwards.
func (c *diskCluster) mustStartWith(distrust error, commands ...string) {
	c.t.Helper()
	c.start(1)
	c.awaitAgreement()
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := c.files[1].Commands; c.distrust != distrust || !slices.Equal(got, commands) {
		c.t.Fatalf("the database has %q after the verdict %v; want %q after %v", got, c.distrust, commands, distrust)
	}
	if replaced := c.machines[1].replaced; (replaced > 0) != (distrust != nil) {
		c.t.Fatalf("the database was replaced %d times", replaced)
	}
}

// beginHistory announces that the commands after the given ones will differ from the earlier history.
func (c *diskCluster) beginHistory(kept ...string) { c.history = &sequence{t: c.t, commands: kept} }

func TestRestartResumesWithoutRestoringOrRepeating(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		c.write("a")
		s.crash()
		c.mustStartWith(nil, "a")
		c.mustSnapshot(s) // it ends with an entry that has no command
		s.crash()
		c.mustStartWith(nil, "a")
		s.call(func() { // no session would hide a repetition of this command
			_, _, err := s.core.Propose(s.now(), []byte("b"))
			must.Succeed(t, err)
		}, func(err error) { t.Error(err) })
		time.Sleep(time.Second)
		s.crash()
		c.mustStartWith(nil, "a", "b")
		if batches := c.machines[1].batches; len(batches) > 0 {
			t.Errorf("the restart has applied batches of %d commands", batches)
		}
	})
}

// Without a quorum, a start stores no checkpoint.
func TestRestartsWithoutATransactionResume(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		last := c.propose(c.servers[1], "a").Index
		for _, s := range c.running() {
			s.crash()
		}
		for range 3 {
			s := c.start(1)
			time.Sleep(time.Second)
			if applied := s.Status().LastApplied; applied != last {
				t.Fatalf("the server has applied entry %d, and its database has entry %d", applied, last)
			}
			s.crash()
		}
		c.start(2)
		c.mustStartWith(nil, "a")
	})
}

func TestLostOrOlderDatabaseCatchesUp(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		older := c.write("a")
		c.write("b")
		s.crash()
		c.files[1] = &older
		c.mustStartWith(nil, "a", "b")

		beforeSnapshot := c.write("c")
		c.write("d")
		c.mustSnapshot(s)
		c.write("e")
		s.crash()
		c.files[1] = &beforeSnapshot
		c.mustStartWith(machine.ErrBehindTheLog, "a", "b", "c", "d", "e")

		s.crash()
		c.files[1] = nil
		c.mustStartWith(machine.ErrNoCheckpoint, "a", "b", "c", "d", "e")
		s.crash()
		c.mustStartWith(nil, "a", "b", "c", "d", "e")
	})
}

func TestDatabaseWithoutACheckpointIsEmptied(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		c.write("a")
		c.servers[1].crash()
		c.files[1].Checkpoint = nil
		c.mustStartWith(machine.ErrNoCheckpoint, "a")
	})
}

func TestDatabaseAheadOfAnOlderDirectoryIsRebuilt(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		c.write("a")
		older := c.copyDirectory(1)
		c.write("given up")
		c.servers[1].crash()
		c.putBack(1, older)
		c.beginHistory("a")
		c.mustStartWith(machine.ErrAheadOfLog, "a")
	})
}

// The copy has an uncommitted entry where the database has the one that has overwritten it.
func TestDatabaseWithAnotherEntryThanTheLogIsRebuilt(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		c.write("a")
		c.awaitAgreement()
		cut := func(is bool) {
			for _, other := range []raft.ID{2, 3} {
				c.net.Cut(1, other, is)
				c.net.Cut(other, 1, is)
			}
		}
		cut(true)
		for i := range 5 {
			s.ProposeFunc(fmt.Append(nil, "overwritten ", i), 0, func(Result, error) {})
		}
		older := c.copyDirectory(1)
		time.Sleep(2 * ProposeTimeout)
		cut(false)
		c.awaitLeader()
		c.awaitAgreement()
		for _, s := range c.running() {
			s.crash() // a running leader would not expect a follower to lose entries
		}
		c.putBack(1, older)
		c.start(2)
		c.start(3)
		c.awaitLeader()
		c.mustStartWith(machine.ErrAheadOfLog, "a")
	})
}

// Both histories have the same terms at the same indexes, so only the token tells them apart.
func TestDatabaseOfAGivenUpHistoryIsRebuilt(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		before := c.write("a")
		older := c.copyDirectory(1)
		s.crash()
		c.mustStartWith(nil, "a")
		givenUp := c.write("given up")
		s.crash()
		c.putBack(1, older)
		c.files[1] = &before
		c.beginHistory("a")
		c.mustStartWith(nil, "a")
		c.write("b")
		s.crash()
		c.files[1] = &givenUp
		c.mustStartWith(machine.ErrOtherToken, "a", "b")
	})
}

// The checkpoint with which a server has resumed vouches for no later one of that incarnation.
func TestLaterCopyOfAResumedDatabaseIsRebuilt(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		before := c.write("a")
		older := c.copyDirectory(1)
		givenUp := c.write("given up")
		s.crash()
		c.putBack(1, older)
		c.files[1] = &before
		c.beginHistory("a")
		c.mustStartWith(nil, "a")
		c.write("b")
		s.crash()
		c.files[1] = &givenUp
		c.mustStartWith(machine.ErrOtherToken, "a", "b")
	})
}

func TestDatabaseThatMayBeTheLastCopyStaysUntilThereIsALeader(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		c.write("a")
		older := c.copyDirectory(1)
		c.write("b")
		c.awaitAgreement()
		for _, s := range c.running() {
			s.crash()
		}
		c.putBack(1, older)
		for range 2 {
			s := c.start(1)
			time.Sleep(time.Minute)
			s.crash()
			if got := c.files[1].Commands; len(got) != 2 {
				t.Fatalf("without a leader, the database was changed to %q", got)
			}
		}
		c.start(2)
		c.start(3)
		c.awaitLeader()
		c.mustStartWith(machine.ErrOtherToken, "a", "b")
	})
}

func TestDatabaseOfAnotherClusterIsRefusedAndKept(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		c.write("a")
		foreign := databaseFile{[]string{"foreign"}, foreignCheckpoint()}
		kept := foreign
		c.files[2] = &kept
		joining := c.start(2)
		c.until("it stops", time.Second, func() bool { return joining.Err() != nil })
		if !errors.Is(joining.Err(), machine.ErrForeignDatabase) || joining.cluster != 0 {
			t.Errorf("a server that joins stops with %v, in cluster %d", joining.Err(), joining.cluster)
		}
		cfg := c.servers[1].cfg
		c.servers[1].crash()
		c.files[1], cfg.Machine = &kept, &list{}
		if _, err := c.startOnDisk(cfg); !errors.Is(err, machine.ErrForeignDatabase) {
			t.Errorf("a member starts with %v", err)
		}
		if !slices.Equal(kept.Commands, foreign.Commands) {
			t.Errorf("the database was changed to %q", kept.Commands)
		}
	})
}

func TestDamagedCheckpointIsRefused(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		intact, cfg := c.write("a").Checkpoint, c.servers[1].cfg
		c.servers[1].crash()
		for i := range intact {
			c.files[1].Checkpoint, cfg.Machine = bytes.Clone(intact), &list{}
			c.files[1].Checkpoint[i] ^= 1
			n, err := c.startOnDisk(cfg)
			if err == nil {
				n.Stop()
			}
			if !errors.Is(err, machine.ErrBadCheckpoint) {
				t.Fatalf("with damage in byte %d, the server starts with %v", i, err)
			}
		}
	})
}

// The interrupted restore leaves the checkpoint that was in the snapshot.
func TestInterruptedRestoreIsRepeated(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		c.write("a")
		c.mustSnapshot(s)
		s.crash()
		c.files[1], c.interruptsRestore = nil, true
		<-c.start(1).Done()
		s.crash()
		// In a snapshot from a backup, it is even that of another cluster.
		c.files[1].Checkpoint, c.interruptsRestore = foreignCheckpoint(), false
		c.mustStartWith(machine.ErrInterrupted, "a")
	})
}

func TestPowerCutNeverLeavesTheDatabaseAheadOfTheLog(t *testing.T) {
	for _, bySnapshot := range []bool{false, true} {
		withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
			c.write("a")
			must.Succeed(t, c.servers[1].Transfer(t.Context(), 2))
			c.awaitAgreement()
			s, leader, want := c.servers[1], c.awaitLeader(), []string{"a", "b"}
			if bySnapshot {
				s.crash()
				want[1] = strings.Repeat("b", 100_000)
				for i := range 1 + defaults.RetainedBytes/len(want[1]) {
					want = append(want, fmt.Sprint(i, want[1]))
				}
			}
			s.storage.Stall(true)
			for _, command := range want[1:] {
				c.propose(leader, command)
			}
			if bySnapshot {
				c.mustSnapshot(leader)
				c.start(1)
			}
			c.until("it knows the commit", time.Minute, func() bool {
				return s.Status().CommitIndex == leader.Status().CommitIndex
			})
			time.Sleep(time.Second)
			s.crash()
			s.storage.Stall(false)
			if got := c.files[1].Commands; len(got) != 1 {
				t.Fatalf("by snapshot: %t; the database has %d commands, and the log has one", bySnapshot, len(got))
			}
			c.start(1)
			if got := c.awaitAgreement(); !slices.Equal(got, want) {
				t.Errorf("%d of %d commands are applied", len(got), len(want))
			}
		})
	}
}

func TestCommandThatIsRepeatedAfterARestartIsAppliedOnce(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s := c.servers[1]
		repeated := append(machine.AppendStamp(nil, 2, machine.Stamp{Session: 1, Seq: 1, Done: 1}), "a"...)
		for range 2 {
			s.call(func() {
				_, _, err := s.core.ProposeSession(s.now(), repeated)
				must.Succeed(t, err)
			}, func(err error) { t.Error(err) })
			time.Sleep(time.Second)
			s.crash()
			c.mustStartWith(nil, "a")
		}
	})
}

func TestCommandsGetTheirOwnResultsWhileTheLeaderRestarts(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		c.perBatch = applyTime
		for round := range 10 {
			leader := c.awaitLeader()
			wait := c.proposeAll(c.anyFollower(), fmt.Sprint("round ", round), 20)
			time.Sleep(time.Duration(3*round) * time.Millisecond)
			leader.crash()
			c.start(leader.id)
			if errs := wait(); len(errs) > 0 {
				t.Fatal(errs[0])
			}
		}
		if all := c.awaitAgreement(); len(all) != 200 {
			t.Errorf("%d commands are applied", len(all))
		}
	})
}

func TestRestartsDoNotPostponeTheSnapshot(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		c.configure = func(cfg *Config) { cfg.SnapshotBytes = 10_000 }
		s, snapshots := c.servers[1], map[uint64]bool{}
		for i := range 20 {
			s.crash()
			c.start(1)
			c.write(fmt.Sprint(i, strings.Repeat("x", 3000)), fmt.Sprint(i))
			time.Sleep(time.Second)
			snapshots[s.Status().SnapshotIndex] = true
		}
		if len(snapshots) < 3 || len(snapshots) > 7 {
			t.Errorf("the snapshots were at %v", snapshots)
		}
	})
}

func TestExpensiveTransactionsTakeWholeBurstsWithoutARefusal(t *testing.T) {
	for _, perBatch := range []time.Duration{applyTime, 20 * applyTime} {
		withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
			c.perBatch = perBatch
			for i := range 40 {
				c.write(fmt.Sprint(i))
			}
			c.mustSucceed(c.offer("burst", 2000, 0, c.servers[1]))
			if batches := c.machines[1].batches[40:]; len(batches) > 10 {
				t.Errorf("the batches have %d commands", batches)
			}
		})
	}
}

func TestExpensiveCommandsInBatchesAreRefused(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		c.perCommand = applyTime
		burst := c.offer("burst", 3200, time.Second/400, c.running()...)
		burst.Wait()
		if burst.succeeded < 700 {
			t.Errorf("%d commands succeed, and %d time out", burst.succeeded, burst.late)
		}
		c.mustSucceed(c.offer("later", 40, 25*time.Millisecond, c.running()...))
	})
}

func TestMissingResultsStopTheServer(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		c.dropsResults = true
		_, err := c.servers[1].Propose(t.Context(), []byte("a"))
		if err == nil || !strings.Contains(err.Error(), "0 results for 1 commands") {
			t.Errorf("the command fails with %v", err)
		}
	})
}

func TestOnlyAWorkerOrAReplayIntoANewDatabaseTakesADiskMachine(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		s, used := c.servers[1], c.machines[1]
		c.write("a")
		c.mustSnapshot(s)
		c.write("b")
		cfg := s.cfg
		s.crash()
		if _, err := Replay(s.storage, c.stores[1], used); err != machine.ErrUsedDatabase {
			t.Errorf("a replay into the server's database ends with %v", err)
		}
		scratch := &listOnDisk{list: &list{shared: c.history}, c: c, file: &databaseFile{}}
		_, err := Replay(s.storage, c.stores[1], scratch)
		must.Succeed(t, err)
		if got := scratch.file.Commands; !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("the replay has %q", got)
		}
		c.files[1] = scratch.file
		c.mustStartWith(machine.ErrOtherToken, "a", "b")
		if canBootstrap {
			n, err := Start(cfg)
			if err == nil {
				n.Stop()
			}
			if err != errDiskInline {
				t.Errorf("Start ends with %v", err)
			}
		}
	})
}

func TestFollowerCollectsLargerBatchesOnlyWhileNoClientWaits(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		began := time.Now()
		for i := range 100 {
			c.write(fmt.Sprint(i))
		}
		took := time.Since(began)
		c.awaitAgreement()
		// The exact number depends on the order of goroutines. Without pauses, nearly each write is a batch.
		if batches := c.machines[2].batches; len(batches) > 2*int(1+took/followerPause) {
			t.Errorf("the follower has applied %d batches in %v", len(batches), took)
		}
		for i := range 10 {
			began = time.Now()
			c.propose(c.servers[2], fmt.Sprint("at the follower ", i))
			c.write(fmt.Sprint("at the leader ", i))
			_, err := c.servers[2].Read(t.Context())
			if took := time.Since(began); err != nil || took >= followerPause {
				t.Fatalf("two writes and a read take %v: %v", took, err)
			}
		}
	})
}

// These machines have some of the methods of a DiskMachine.
type (
	withBatches        struct{ *list }
	withoutReset       struct{ withBatches }
	withoutCheckpoint  struct{ withBatches }
	withOtherReset     struct{ withoutReset }
	withPointerMethods struct{ withoutReset }
	withOtherBatches   struct{ *list }
)

func (withBatches) ApplyBatch([]Command, []byte) ([][]byte, error) { return nil, nil }
func (withoutReset) Checkpoint() ([]byte, error)                   { return nil, nil }
func (withoutCheckpoint) Reset() error                             { return nil }
func (withOtherReset) Reset()                                      {}
func (*withPointerMethods) Reset() error                           { return nil }
func (withOtherBatches) ApplyBatch([]*raft.Entry) []any            { return nil } // in the manner of hashicorp/raft

func TestMachineWithAPartOfADiskMachineDoesNotStart(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.form(1)
		s, store := c.servers[1], c.stores[1]
		cfg := s.cfg
		s.crash()
		for _, test := range []struct {
			machine StateMachine
			want    string
		}{
			{withBatches{}, "add `Checkpoint() ([]byte, error)` and `Reset() error` to node.withBatches"},
			{withoutReset{}, "add `Reset() error` to"},
			{&withoutCheckpoint{}, "add `Checkpoint() ([]byte, error)` to"},
			{withOtherReset{}, "add `Reset() error` to"},
			{withPointerMethods{}, "pass a pointer"},
		} {
			cfg.Machine = test.machine
			_, concurrent := StartConcurrent(cfg, store)
			_, replay := Replay(s.storage, store, test.machine)
			errs := []error{concurrent, replay}
			if canBootstrap {
				_, inline := Start(cfg)
				errs = append(errs, inline)
			}
			for _, err := range errs {
				if err == nil || !strings.Contains(err.Error(), test.want) {
					t.Errorf("%T starts with %v, want %q", test.machine, err, test.want)
				}
			}
		}
		cfg.Machine = withOtherBatches{&list{shared: c.history}}
		n, err := StartConcurrent(cfg, store)
		must.Succeed(t, err)
		defer n.Stop()
		if r, err := n.Propose(t.Context(), []byte("a")); err != nil || !strings.HasSuffix(string(r.Value), ":a") {
			t.Errorf("with an ApplyBatch of other types, Apply returns %q, %v", r.Value, err)
		}
	})
}

// Server 2 is gone and server 3 is behind, so nothing commits until server 3 has a snapshot.
func TestLeaderReplacesItsDamagedSnapshotFromTheDatabase(t *testing.T) {
	for name, damage := range snapshotDamages {
		for _, since := range [][]string{nil, {"after the snapshot"}} {
			t.Run(fmt.Sprint(name, since), func(t *testing.T) {
				withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
					s, store := c.servers[1], c.stores[1]
					c.servers[3].crash()
					for i := range 1 + defaults.RetainedBytes/100_000 {
						c.write(fmt.Sprint(i, strings.Repeat("x", 100_000)))
					}
					c.mustSnapshot(s)
					want := c.write(since...).Commands
					time.Sleep(2 * commitPause)
					s.crash()
					c.servers[2].crash()
					store.change(func() { damage(store.files, slices.Min(slices.Collect(maps.Keys(store.files)))) })
					c.start(1)
					c.start(3)
					if got := c.awaitAgreement(); !slices.Equal(got, want) || c.machines[1].replaced > 0 {
						t.Fatalf("%d of %d commands are applied", len(got), len(want))
					}
					s.crash()
					c.files[1] = nil
					c.mustStartWith(machine.ErrNoCheckpoint, want...) // from the new snapshot
				})
			})
		}
	}
}

// foreignCheckpoint returns the checkpoint of another cluster's database, with the token 1 and no entries.
func foreignCheckpoint() []byte {
	b := append(binary.AppendUvarint([]byte{1}, testCluster+1), 1, 0, 0, 0, 0, 1)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}
