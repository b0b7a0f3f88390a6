package clustertest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/environment"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/server"
)

const (
	// waitLimit is how long a method waits for the cluster, in virtual time, and pollInterval how often it looks.
	waitLimit    = time.Minute
	pollInterval = 10 * time.Millisecond
	// A server takes a snapshot after snapshotEntries entries.
	snapshotEntries = 5
)

// Cluster is a test's servers. Their ids count from 1. Only the test's own goroutine may call its methods, which fail
// the test if they cannot do their work.
type Cluster[M server.StateMachine] struct {
	t          testing.TB
	newMachine func() M
	network    *network
	tls        *tls.Config
	addresses  []string
	members    []*member[M]
	history    *history
	onStart    []func(id int)
}

// member is a server's directory, with its latest incarnation.
type member[M server.StateMachine] struct {
	dir     string
	server  *server.Server
	node    *node.Node
	machine M
	isOpen  bool // machine has not been closed
	joins   bool // the directory was wiped
}

func (m *member[M]) isUp() bool { return m.server != nil && m.server.Err() == nil }

// Run starts the given number of servers, waits for their cluster, and calls test. Afterwards it heals the network,
// restarts each server from a snapshot, and checks the state machine.
//
// newMachine is called for each start and for the checks, and must return an empty machine that shares no state with
// another. For a server.DiskMachine, it must open a new database. If a machine has a method Close, Run calls it once
// the machine is no longer needed.
func Run[M server.StateMachine](t *testing.T, servers int, newMachine func() M, test func(*testing.T, *Cluster[M])) {
	t.Helper()
	leftovers := inVirtualTime(t, func(t *testing.T) {
		run(t, servers, newMachine, func(c *Cluster[M]) { test(t, c) })
	})
	if leftovers != "" {
		t.Fatal(leftovers)
	}
}

// inVirtualTime runs a test, and describes the goroutines that it leaves behind, if there are any.
func inVirtualTime(t *testing.T, test func(*testing.T)) (leftovers string) {
	var bubble string
	defer func() {
		if panicked := recover(); panicked != nil {
			leftovers = explainLeftovers(panicked, bubble)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		bubble = currentBubble()
		test(t)
	})
	return ""
}

func run[M server.StateMachine](t testing.TB, servers int, newMachine func() M, test func(*Cluster[M])) {
	c := &Cluster[M]{t: t, newMachine: newMachine, network: newNetwork(), tls: newTLS(t), history: newHistory()}
	if servers < 1 {
		t.Fatalf("a cluster needs a server, and this one has %d", servers)
	}
	for id := 1; id <= servers; id++ {
		c.addresses = append(c.addresses, fmt.Sprintf("server%d:7001", id))
		c.members = append(c.members, &member[M]{dir: t.TempDir()})
	}
	t.Cleanup(func() {
		for id := 1; id <= servers; id++ {
			c.Stop(id)
		}
		c.replay()
	})
	for id := 1; id <= servers; id++ {
		c.Start(id)
	}
	c.Agree()
	test(c)
	c.restartAll()
}

// restartAll checks that the servers agree, also when each in turn has restarted from a snapshot.
func (c *Cluster[M]) restartAll() {
	c.Heal()
	var ids []int
	for i, m := range c.members {
		if m.server != nil && errors.Is(m.server.Err(), server.ErrRemoved) {
			continue
		}
		ids = append(ids, i+1)
		if !m.isUp() {
			c.Start(i + 1)
		}
	}
	c.Agree()
	for _, id := range ids {
		if s := c.Server(id); s.Err() == nil {
			if _, err := s.Snapshot(context.Background()); err != nil {
				c.t.Fatalf("server %d cannot take a snapshot: %v", id, err)
			}
			c.Start(id)
			c.Agree()
		}
	}
}

func (c *Cluster[M]) member(id int) *member[M] {
	c.t.Helper()
	if id < 1 || id > len(c.members) {
		c.t.Fatalf("there is no server %d: the ids are 1 to %d", id, len(c.members))
	}
	return c.members[id-1]
}

// Server returns a server. Each Start makes a new one.
func (c *Cluster[M]) Server(id int) *server.Server { return c.member(id).server }

// Machine returns a server's state machine. Read it only inside that server's View.
func (c *Cluster[M]) Machine(id int) M { return c.member(id).machine }

// Stop stops a server without a handover, and closes its machine. Its directory stays.
func (c *Cluster[M]) Stop(id int) {
	if m := c.member(id); m.isOpen {
		m.server.Stop()
		closeMachines(m.machine)
		m.isOpen = false
	}
}

// Wipe stops a server and empties its directory, as if its disk were lost. After the next Start, it gets the state from
// the other servers, which need a quorum without it until then.
func (c *Cluster[M]) Wipe(id int) {
	c.Stop(id)
	m := c.member(id)
	m.dir, m.joins = c.t.TempDir(), true
}

// OnStart calls f for each running server, and again after each later start of a server. Use it for what your program
// does after server.Start, such as calling Lead.
func (c *Cluster[M]) OnStart(f func(id int)) {
	c.onStart = append(c.onStart, f)
	for i, m := range c.members {
		if m.isUp() {
			f(i + 1)
		}
	}
}

// Start starts a server from its directory, with a new state machine. If the server is running, Start stops it first.
func (c *Cluster[M]) Start(id int) {
	c.t.Helper()
	c.Stop(id)
	m, machine := c.member(id), c.newMachine()
	snapshotIsDue := make(chan struct{}, 1)
	s, err := server.StartIn(server.Config{
		ID: uint64(id), Servers: c.addresses, Dir: m.dir, Join: m.joins, Machine: c.history.record(machine), TLS: c.tls,
		Logger: slog.New(slog.NewTextHandler(c.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
	}, environment.Environment{
		Disk:    func(d *wal.Dir, s *wal.Snapshots) (wal.Store, node.SnapshotStore) { return d, s },
		Clock:   node.NewSystemClock(),
		Network: c.network.listen(c.addresses[id-1]),
		Tune:    func(cfg *node.Config) { c.tune(cfg, snapshotIsDue) },
		Started: func(n *node.Node) { m.node = n },
	})
	if err != nil {
		closeMachines(machine)
		c.t.Fatalf("%v", err)
	}
	m.server, m.machine, m.isOpen = s, machine, true
	go takeSnapshots(s, snapshotIsDue)
	for _, f := range c.onStart {
		f(id)
	}
}

// tune makes a server ask for snapshots, and keep so few entries that a follower which falls behind gets a snapshot.
func (c *Cluster[M]) tune(cfg *node.Config, snapshotIsDue chan<- struct{}) {
	cfg.Raft.RetainedBytes = 256
	observer, applied := cfg.Observer, 0
	cfg.Observer = func(e node.Event) {
		observer(e)
		switch e.Kind {
		case node.EventResultsDiffer:
			c.history.noteDifference(fmt.Sprintf("the command at index %d has different results", e.Index))
		case node.EventApplied:
			applied += len(e.Entries)
		}
		if applied >= snapshotEntries && len(snapshotIsDue) == 0 {
			applied = 0
			snapshotIsDue <- struct{}{}
		}
	}
}

func takeSnapshots(s *server.Server, isDue <-chan struct{}) {
	for {
		select {
		case <-isDue:
			_, _ = s.Snapshot(context.Background()) // the server logs a failure, and restartAll fails at it
		case <-s.Done():
			return
		}
	}
}

// Partition cuts the given servers off from all others, in place of any earlier partition.
func (c *Cluster[M]) Partition(ids ...int) {
	c.t.Helper()
	side := map[string]bool{}
	for _, id := range ids {
		c.member(id)
		side[c.addresses[id-1]] = true
	}
	c.network.partition(side)
}

// Heal ends a partition.
func (c *Cluster[M]) Heal() { c.Partition() }

// Leader waits until a server leads and reaches a quorum, and returns its id.
func (c *Cluster[M]) Leader() (id int) {
	c.t.Helper()
	c.await("a leader, which needs a quorum", func() bool {
		id = 1 + slices.IndexFunc(c.members, (*member[M]).leads)
		return id > 0
	})
	return id
}

func (m *member[M]) leads() bool {
	if !m.isUp() || m.server.Status().Role != raft.Leader {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*pollInterval)
	defer cancel()
	_, err := m.node.Read(ctx)
	return err == nil && m.server.Status().Role == raft.Leader
}

// Propose commits a command at the leader, and returns the result of Apply.
func (c *Cluster[M]) Propose(command []byte) []byte {
	c.t.Helper()
	result, err := c.Server(c.Leader()).Propose(context.Background(), command)
	if err != nil {
		c.t.Fatalf("the command %.80q has failed: %v", command, err)
	}
	return result.Value
}

// await waits until a condition holds. It fails if a server has stopped by itself, as after an error of Restore.
func (c *Cluster[M]) await(what string, holds func() bool) {
	c.t.Helper()
	for end := time.Now().Add(waitLimit); ; time.Sleep(pollInterval) {
		done := holds()
		for i, m := range c.members {
			if err := m.server.Err(); err != nil && !errors.Is(err, server.ErrStopped) && !errors.Is(err, server.ErrRemoved) {
				c.t.Fatalf("server %d has stopped: %v", i+1, err)
			}
		}
		if done {
			return
		}
		if time.Now().After(end) {
			c.t.Fatalf("waited %v in vain for %s", waitLimit, what)
		}
	}
}
