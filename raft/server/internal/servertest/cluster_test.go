//go:build !js

package servertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

// tick is the polling interval of the test's goroutine. That goroutine detects stopped servers and sends the
// clients' requests.
const tick = 100 * time.Millisecond

// cluster is one run of the test. Only the test's goroutine uses it, except for the parts that have a mutex.
type cluster struct {
	t *testing.T
	profile
	random    *rand.Rand
	clients   *rand.Rand // separate, so that one more request does not change all later faults
	databases databases
	root      string // parent of the servers' directories
	dirs      int
	clock     *node.SystemClock
	network   *network
	checker   *checker
	configs   configurations
	// servers has the machines of the history main, sorted by ID. others has machines outside it that may be running,
	// and retired has removed ones that are switched off.
	servers, others, retired []*host
	main                     *ledger
	// weakened is the guarantee that holds until the end of the next fault-free period, and used has all that have
	// held.
	weakened   guarantee
	used       [len(guaranteeNames)]bool
	lastID     raft.ID
	gone       []raft.ID // retired servers whose removal is not confirmed
	quiet      bool      // the clients send nothing
	scheduleMu sync.Mutex
	schedule   []string
	// transfers counts the leadership transfers in progress, which may depose the leader without a fault.
	transfers atomic.Int32
}

// note adds a line to the schedule, which is the event log that a failed run prints.
func (c *cluster) note(format string, args ...any) {
	c.scheduleMu.Lock()
	defer c.scheduleMu.Unlock()
	c.schedule = append(c.schedule, fmt.Sprintf("%7.2fs  ", c.clock.Now().Seconds())+fmt.Sprintf(format, args...))
}

// fail fails the test, and prints the schedule and the state of each server.
func (c *cluster) fail(format string, args ...any) {
	c.t.Helper()
	var states []string
	for _, s := range slices.Concat(c.servers, c.others) {
		states = append(states, s.describe())
	}
	c.scheduleMu.Lock()
	defer c.scheduleMu.Unlock()
	c.t.Fatalf("%s\n%+v\n%s\nat %.2fs:\n%s", fmt.Sprintf(format, args...), c.profile, strings.Join(c.schedule, "\n"),
		c.clock.Now().Seconds(), strings.Join(states, "\n"))
}

func (c *cluster) running() []*host { return runningOf(c.servers) }

func runningOf(hosts []*host) []*host {
	return slices.DeleteFunc(slices.Clone(hosts), func(s *host) bool { return s.incarnation == nil })
}

func idsOf(servers []*host) (ids []raft.ID) {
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

// newHost returns a machine with a new address and an empty directory.
func (c *cluster) newHost(id raft.ID) *host {
	dir := c.newDir()
	return &host{id: id, dir: dir, address: address(fmt.Sprintf("m%d:1", c.dirs)), belongs: c.main}
}

// add adds a server with an empty directory, without starting it.
func (c *cluster) add(join bool) *host {
	c.lastID++
	s := c.newHost(c.lastID)
	c.servers = append(c.servers, s)
	s.join, s.list = join, listOf(c.servers...)
	return s
}

// find returns the server with an id, or nil.
func (c *cluster) find(id raft.ID) *host {
	if i := slices.Index(idsOf(c.servers), id); i >= 0 {
		return c.servers[i]
	}
	return nil
}

func without(hosts []*host, s *host) []*host {
	return slices.DeleteFunc(slices.Clone(hosts), func(other *host) bool { return other == s })
}

// retire switches a machine off, and takes it out of the cluster.
func (c *cluster) retire(s *host) {
	c.crash(s, false)
	c.servers = without(c.servers, s)
	if s.leaving && !s.damaged {
		c.retired = append(c.retired, s)
	}
}

// replace retires a server that is still a member, and starts a new one that joins.
func (c *cluster) replace(s *host) {
	c.retire(s)
	c.gone = append(c.gone, s.id)
	next := c.add(true)
	c.note("%d is gone for good, and %d joins", s.id, next.id)
	c.start(next)
}

// wipe restarts a server with an empty directory. In a room, the server's ID is stored in the directory, so a new
// server replaces it.
func (c *cluster) wipe(s *host) {
	if c.room {
		c.replace(s)
		return
	}
	if !s.join && c.staleLists && !slices.ContainsFunc(c.servers, s.dials) {
		c.undetected("a server whose list names only itself cannot know that its cluster exists")
	}
	c.empty(s)
	c.start(s)
}

// reap handles the servers that have stopped on their own, or whose power has failed.
func (c *cluster) reap() {
	for _, s := range slices.Concat(c.servers, c.others) {
		if s.incarnation == nil {
			continue
		}
		inc, err, full := s.incarnation, s.Err(), s.disk.full.Load()
		if err == nil && c.room && s.Status().Recovery.Reason == node.ErrSuperseded.Error() {
			err = node.ErrSuperseded // it keeps running, so that its user can choose
		}
		if err == nil {
			if s.disk.blown.Load() {
				c.note("%d loses power during a write", s.id)
				c.crash(s, true)
			} else if c.weakened == linearizable && c.find(s.id) == s {
				c.unlistRemoved(s)
			}
			continue
		}
		c.note("%d stops: %v", s.id, err)
		switch c.crash(s, false); {
		case isForeignDatabase(err):
			c.replaceForeignDatabase(s, inc)
		case slices.Contains(c.others, s):
			s.halted = err
		case full && errors.Is(err, errDiskFull):
		case errors.Is(err, errBadSector) && s.damaged && !c.onDisk: // with a database, it makes a new snapshot
			c.note("the operator moves the directory of %d away", s.id)
			c.wipe(s)
		case errors.Is(err, node.ErrRemoved) && s.leaving:
			c.retire(s)
			c.gone = append(c.gone, s.id) // after a rollback, the cluster may list this server again
			c.configs.removed = append(c.configs.removed, s.id)
		case errors.Is(err, node.ErrSuperseded) && s.leaving && s.belongs != c.main: // it was retired before a restore
			c.retire(s)
		case c.room && errors.Is(err, node.ErrRolledBack) && s.damaged:
			c.replace(s)
		default:
			s.halted = err
			c.checkStop(s)
		}
	}
}

// run advances virtual time.
func (c *cluster) run(d time.Duration) { c.until(d, func() bool { return false }) }

// until advances virtual time until a condition holds, and reports whether that happened within the limit.
func (c *cluster) until(limit time.Duration, holds func() bool) bool {
	for end := c.clock.Now() + limit; ; time.Sleep(min(tick, end-c.clock.Now())) {
		synctest.Wait()
		if violation := locked(c.checker, func() string { return c.checker.violation }); violation != "" {
			c.fail("%s", violation)
		}
		c.reap()
		if holds() {
			return true
		}
		if c.clock.Now() >= end {
			return false
		}
		for _, hosts := range [][]*host{c.servers, c.others} {
			if up := runningOf(hosts); len(up) > 0 && !c.quiet && c.clients.IntN(2) == 0 {
				c.checker.write(up[c.clients.IntN(len(up))].incarnation, c.clients.IntN(100))
				c.checker.read(up[c.clients.IntN(len(up))].incarnation)
			}
		}
	}
}

// close stops all goroutines, so that the synctest bubble can exit.
func (c *cluster) close() {
	for _, s := range slices.Concat(c.servers, c.others) {
		c.crash(s, true)
	}
	time.Sleep(time.Second) // lets the nodes' background goroutines exit
}

func (c *cluster) chance(oneIn int) bool { return c.random.IntN(oneIn) == 0 }

func (c *cluster) between(least, most time.Duration) time.Duration {
	return least + time.Duration(c.random.Int64N(int64(most-least)+1))
}

func pick[T any](c *cluster, from []T) T { return from[c.random.IntN(len(from))] }

// shuffled returns the servers in a random order.
func (c *cluster) shuffled() []*host {
	all := slices.Clone(c.servers)
	c.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
