//go:build !js

package servertest

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/util/must"
)

// tick is the polling interval of the test's goroutine. That goroutine connects servers, detects stopped servers and
// sends the clients' requests.
const tick = 100 * time.Millisecond

// cluster is one run of the test. Only the test's goroutine uses it, except for the parts that have a mutex.
type cluster struct {
	t *testing.T
	profile
	random   *rand.Rand
	root     string // parent of the servers' directories
	dirs     int
	clock    *node.SystemClock
	network  *network
	checker  *checker
	configs  configurations
	servers  []*server // sorted by ID; excludes retired servers
	lastID   raft.ID
	gone     []raft.ID // retired servers whose removal is not confirmed
	backup   *backup
	quiet    bool // the clients send nothing
	schedule []string
	// transfers counts the leadership transfers in progress, which may depose the leader without a fault.
	transfers atomic.Int32
}

// server is one machine, with its command line and its data directory.
type server struct {
	id           raft.ID
	*incarnation // nil while it is down
	dir          string
	list         []raft.ID // the servers in its address list
	join         bool
	restore      *backup
	proposals    map[string]uint64 // the cluster ID that it proposes in a bootstrap, for each data directory
	copies       []image           // backups of its directory, oldest first
	// damaged is set if the server has lost data since the last fault-free period. leaving is set if its removal was
	// requested.
	damaged, leaving bool
	// staleLength is set if a power cut may have left an outdated log length in lengthFile.
	staleLength bool
	halted      error // the error with which it stopped on its own; if set, only the operator restarts it
}

// incarnation is a server from one start to the next crash.
type incarnation struct {
	*node.Node
	id        raft.ID
	list      []raft.ID
	network   *network
	disk      *disk
	log       *wal.Log
	machine   *machine
	reportNow chan struct{}
	crashed   atomic.Bool
}

// backup is the result of a linearizable read.
type backup struct {
	at      node.ReadResult
	history history
}

// note adds a line to the schedule, which is the event log that a failed run prints.
func (c *cluster) note(format string, args ...any) {
	c.schedule = append(c.schedule, fmt.Sprintf("%7.2fs  ", c.clock.Now().Seconds())+fmt.Sprintf(format, args...))
}

// fail fails the test, and prints the schedule and the state of each server.
func (c *cluster) fail(format string, args ...any) {
	c.t.Helper()
	var states []string
	for _, s := range c.servers {
		states = append(states, s.describe())
	}
	c.t.Fatalf("%s\n%+v\n%s\nat %.2fs:\n%s", fmt.Sprintf(format, args...), c.profile, strings.Join(c.schedule, "\n"),
		c.clock.Now().Seconds(), strings.Join(states, "\n"))
}

func (s *server) describe() string {
	if s.incarnation == nil {
		return fmt.Sprintf("  %d: down, error %v", s.id, s.halted)
	}
	st := s.Status()
	return fmt.Sprintf("  %d: %v of term %d, cluster %04x, voters %d %d, learners %d, snapshot %d, commit %d, "+
		"last %d, recovery %v, %d foreign", s.id, st.Role, st.Term, st.Cluster>>48, st.Configuration.Voters,
		st.Configuration.Outgoing, st.Configuration.Learners, st.SnapshotIndex, st.CommitIndex, st.LastIndex,
		st.Recovery, len(st.Foreign))
}

func (c *cluster) running() []*server {
	return slices.DeleteFunc(slices.Clone(c.servers), func(s *server) bool { return s.incarnation == nil })
}

func (c *cluster) checksSuspended() bool {
	excused, _, _, _ := c.checker.state()
	return excused
}

func idsOf(servers []*server) (ids []raft.ID) {
	for _, s := range servers {
		ids = append(ids, s.id)
	}
	return ids
}

func (c *cluster) newDir() string {
	c.dirs++
	return filepath.Join(c.root, fmt.Sprint(c.dirs))
}

func (c *cluster) newRand() *rand.Rand { return rand.New(rand.NewPCG(c.random.Uint64(), 0)) }

// add adds a server with an empty directory, without starting it.
func (c *cluster) add(join bool) *server {
	c.lastID++
	s := &server{id: c.lastID, dir: c.newDir(), join: join, proposals: map[string]uint64{}}
	c.servers = append(c.servers, s)
	s.list = idsOf(c.servers)
	return s
}

// start starts a server, unless it is already running or has halted.
func (c *cluster) start(s *server) {
	if s.incarnation != nil || s.halted != nil {
		return
	}
	if !c.staleLists {
		s.list = idsOf(c.servers)
	}
	dir, err := wal.OpenDir(s.dir, node.NoLog{})
	must.Succeed(c.t, err)
	inc := &incarnation{
		id: s.id, network: c.network, machine: &machine{id: s.id, checker: c.checker},
		reportNow: make(chan struct{}, 1),
		disk: &disk{Dir: dir, path: s.dir, latency: c.between(time.Millisecond, c.diskLatency), random: c.newRand(),
			off: make(chan struct{})},
	}
	if inc.log, err = wal.Open(inc.disk); err != nil {
		must.Succeed(c.t, dir.Close())
		if !errors.Is(err, wal.ErrCorrupt) || !s.damaged {
			c.fail("unreadable directory: server %d: %v", s.id, err)
		}
		c.note("%d refuses its directory, so it gets an empty one", s.id)
		c.wipe(s)
		return
	}
	if c.room && s.damaged && inc.log.Meta().ID == raft.None {
		must.Succeed(c.t, errors.Join(inc.log.Close(), dir.Close()))
		c.wipe(s)
		return
	}
	started := make(chan struct{})
	defer close(started)
	cfg := node.Config{
		ID: s.id, Storage: inc.log, Transport: inc, Machine: inc.machine, Clock: c.clock, Rand: c.newRand(),
		Voters: c.voters, SnapshotBytes: c.snapshotBytes,
		Raft: raft.Config{HeartbeatInterval: 150 * time.Millisecond,
			MaxAppendBytes: c.appendBytes, RetainedBytes: 300},
		Admitted: func(cluster uint64) error { return inc.log.SetMeta(wal.Meta{ID: s.id, Cluster: cluster}) },
		Observer: func(e node.Event) {
			if e.Message == nil {
				<-started
				c.observe(inc, e)
			}
		},
	}
	if c.room {
		inc.Node, err = c.startPeer(s, inc.log, cfg)
	} else {
		inc.Node, err = c.startServer(s, inc.log, cfg)
	}
	if err != nil {
		must.Succeed(c.t, errors.Join(inc.log.Close(), dir.Close()))
		c.fail("failed start: server %d: %v", s.id, err)
	}
	s.incarnation, s.staleLength = inc, false
	go inc.sendReports()
}

// startPeer starts a node as wasm/tab does. There is no list of servers, and the first one creates the cluster.
func (c *cluster) startPeer(s *server, log *wal.Log, cfg node.Config) (*node.Node, error) {
	if log.Meta().ID == raft.None {
		meta := wal.Meta{ID: s.id}
		if !s.join {
			meta.Cluster = c.random.Uint64() | 1
			log.Save(raft.Bootstrap(s.id), func(error) {}) // SetMeta reports any error
		}
		if err := log.SetMeta(meta); err != nil {
			return nil, err
		}
	}
	cfg.Cluster = log.Meta().Cluster
	return node.Start(cfg)
}

// startServer starts a node as raft/server does.
func (c *cluster) startServer(s *server, log *wal.Log, cfg node.Config) (*node.Node, error) {
	store, err := wal.OpenSnapshots(s.dir)
	if err != nil {
		return nil, err
	}
	if !log.IsNew() {
		if c.assumeRollback {
			r := log.LoadRecovery()
			r.Suspect = "AssumeRollback is set"
			log.SaveRecovery(r)
		}
		cfg.Cluster = log.Meta().Cluster
	}
	if !s.join {
		cfg.Bootstrap = func() (node.Bootstrap, error) { return c.bootstrap(s, store) }
	}
	cfg.Repair, cfg.RemoveAfter = true, time.Hour
	cfg.Transport.(*incarnation).list = s.list
	return node.StartConcurrent(cfg, store)
}

func (c *cluster) bootstrap(s *server, store node.SnapshotStore) (node.Bootstrap, error) {
	digest := fnv.New64a()
	fmt.Fprint(digest, s.list, s.restore)
	s.proposals[s.dir] = cmp.Or(s.proposals[s.dir], c.random.Uint64()|1)
	b := node.Bootstrap{First: raft.BootstrapCluster(s.list...), Digest: digest.Sum64(), Cluster: s.proposals[s.dir]}
	if s.restore == nil {
		return b, nil
	}
	at := s.restore.at
	snapshot, err := node.StoreSnapshot(store, at.Index, func(w io.Writer) error {
		_, err := w.Write(s.restore.history.encode())
		return err
	})
	if err != nil {
		return b, err
	}
	snapshot.Term, snapshot.ConfigurationIndex, snapshot.Configuration.Voters = at.Term, at.Index, s.list
	b.First = &raft.Save{HardState: raft.HardState{Term: at.Term, Commit: at.Index}, Snapshot: snapshot}
	return b, nil
}

// observe runs on a node's event loop.
func (c *cluster) observe(inc *incarnation, e node.Event) {
	switch e.Kind {
	case node.EventRecovery:
		select {
		case inc.reportNow <- struct{}{}:
		default:
		}
	case node.EventRole, node.EventMembers:
		if st := inc.Status(); st.Role == raft.Leader {
			c.configs.add(st.ConfigurationIndex, st.Configuration)
		}
	}
}

// crash stops a server at once. If powerCut is set, its connections stay open, so the other servers notice only
// silence.
func (c *cluster) crash(s *server, powerCut bool) {
	inc := s.incarnation
	if inc == nil {
		return
	}
	s.incarnation = nil
	inc.crashed.Store(true)
	if inc.Stop(); inc.Status().Recovery.Phase != node.PhaseBootstrap || c.assumeRollback {
		clear(s.proposals)
	}
	close(inc.disk.off)
	_ = inc.log.Close() // Close fails if a write was interrupted
	must.Succeed(c.t, inc.disk.Close())
	if inc.disk.blown.Load() {
		inc.disk.remains.writeTo(c.t, s.dir)
		s.staleLength = true
	}
	if !powerCut {
		c.disconnect(s.id)
	}
}

func (c *cluster) disconnect(id raft.ID) {
	for other := range c.lastID {
		c.network.disconnect(id, other+1)
	}
}

// retire stops a server permanently.
func (c *cluster) retire(s *server) {
	c.crash(s, false)
	c.servers = slices.DeleteFunc(slices.Clone(c.servers), func(other *server) bool { return other == s })
}

// replace retires a server that is still a member, and starts a new one that joins.
func (c *cluster) replace(s *server) {
	c.retire(s)
	c.gone = append(c.gone, s.id)
	next := c.add(true)
	c.note("%d is gone for good, and %d joins", s.id, next.id)
	c.start(next)
}

// wipe restarts a server with an empty directory. In a room, the server's ID is stored in the directory, so a new
// server replaces it.
func (c *cluster) wipe(s *server) {
	if c.room {
		c.replace(s)
		return
	}
	if !s.join && c.staleLists && len(s.list) == 1 {
		c.suspendChecks("a server whose list names only itself cannot know that its cluster exists")
	}
	s.dir = c.newDir()
	c.start(s)
}

// reap handles the servers that have stopped on their own, or whose power has failed.
func (c *cluster) reap() {
	for _, s := range c.running() {
		switch err := s.Err(); {
		case err == nil && s.disk.blown.Load():
			c.note("%d loses power during a write", s.id)
			c.crash(s, true)
		case err == nil && c.room && c.checksSuspended() && s.Status().Recovery.Reason == node.ErrSuperseded.Error():
			c.note("%d is out of service, and its user keeps the other history", s.id)
			c.replace(s)
		case err == nil:
		case errors.Is(err, node.ErrRemoved) && s.leaving:
			c.note("%d stops: %v", s.id, err)
			c.retire(s)
			c.gone = append(c.gone, s.id) // after a rollback, the cluster may list this server again
			c.configs.removed = append(c.configs.removed, s.id)
		case c.room && (errors.Is(err, node.ErrRolledBack) && s.damaged || c.checksSuspended()):
			c.note("%d stops: %v", s.id, err)
			c.replace(s)
		case c.checksSuspended():
			c.note("%d stops: %v", s.id, err)
			c.crash(s, false)
			s.halted = err
		default:
			c.fail("needless stop: server %d: %v", s.id, err)
		}
	}
}

// run advances virtual time.
func (c *cluster) run(d time.Duration) { c.until(d, func() bool { return false }) }

// until advances virtual time until a condition holds, and reports whether that happened within the limit.
func (c *cluster) until(limit time.Duration, holds func() bool) bool {
	for end := c.clock.Now() + limit; ; time.Sleep(min(tick, end-c.clock.Now())) {
		synctest.Wait()
		if _, _, _, violation := c.checker.state(); violation != "" {
			c.fail("%s", violation)
		}
		if c.reap(); holds() {
			return true
		}
		if c.clock.Now() >= end {
			return false
		}
		c.network.closeDead()
		running := c.running()
		for i, a := range running {
			for _, b := range running[:i] {
				if !c.network.connected(a.incarnation, b.incarnation) && c.chance(2) {
					latency := c.between(time.Millisecond, c.latency)
					must.Succeed(c.t, c.network.connect(a.incarnation, b.incarnation, latency))
				}
			}
		}
		if len(running) > 0 && !c.quiet && c.chance(2) {
			c.checker.write(pick(c, running).incarnation, c.random.IntN(100))
			c.checker.read(pick(c, running).incarnation, func(node.ReadResult, history) {})
		}
	}
}

// close stops all goroutines, so that the synctest bubble can exit.
func (c *cluster) close() {
	for _, s := range c.servers {
		c.crash(s, true)
	}
	for id := range c.lastID {
		c.disconnect(id + 1)
	}
	time.Sleep(time.Second) // lets the nodes' background goroutines exit
}

func (c *cluster) chance(oneIn int) bool { return c.random.IntN(oneIn) == 0 }

func (c *cluster) between(least, most time.Duration) time.Duration {
	return least + time.Duration(c.random.Int64N(int64(most-least)+1))
}

func pick[T any](c *cluster, from []T) T { return from[c.random.IntN(len(from))] }

// shuffled returns the servers in a random order.
func (c *cluster) shuffled() []*server {
	all := slices.Clone(c.servers)
	c.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
