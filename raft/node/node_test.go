package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/proposal"
	"tabraft/raft/testkit/must"
)

const (
	testCluster = 77
	saveDelay   = 2 * time.Millisecond
	linkDelay   = time.Millisecond
)

var defaults = raft.Config{}.WithDefaults()

// sequence is the longest list of commands that any server of a cluster has had.
type sequence struct {
	t        *testing.T
	mu       sync.Mutex
	commands []string
	diverged bool // only the first difference is reported
}

// compare fails the test unless a server's commands from a position on are those that the other servers have there.
func (s *sequence) compare(from int, commands []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := from; i < len(commands) && !s.diverged; i++ {
		if i == len(s.commands) {
			s.commands = append(s.commands, commands[i])
		} else if commands[i] != s.commands[i] {
			s.diverged = true
			s.t.Errorf("command %d is %.40q on one server, and %.40q on another", i+1, commands[i], s.commands[i])
		}
	}
}

// list is a state machine that remembers every command, and compares it with those of the other servers.
type list struct {
	shared *sequence

	mu       sync.Mutex
	commands []string
	restored int
}

func (l *list) Apply(index uint64, command []byte) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.commands = append(l.commands, string(command))
	l.shared.compare(len(l.commands)-1, l.commands)
	return fmt.Appendf(nil, "%d:%s", index, command)
}

// Snapshot and Restore encode the commands as JSON.
func (l *list) Snapshot() ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return json.Marshal(l.commands)
}

func (l *list) Restore(data []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.restored++
	l.commands = nil
	err := json.Unmarshal(data, &l.commands)
	l.shared.compare(0, l.commands)
	return err
}

func (l *list) restores() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.restored
}

func (l *list) applied() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.commands)
}

// server is one server of a test cluster, with its storage, its transport and its state machine.
type server struct {
	*Node
	id      raft.ID
	cluster uint64
	storage *MemoryStorage
	port    *MemoryPort
	machine *list
}

type cluster struct {
	t       *testing.T
	net     *MemoryNetwork
	clock   *SystemClock
	servers map[raft.ID]*server
	// history is the sequence of the servers that start later.
	history *sequence
	// configure, if set, changes the Config of servers that start later.
	configure func(*Config)
	// launch starts a node.
	launch func(Config) (*Node, error)
}

// withCluster runs a test in virtual time with an empty cluster. ofThree does the same with three running servers.
func withCluster(t *testing.T, test func(t *testing.T, c *cluster)) {
	synctest.Test(t, func(t *testing.T) { test(t, newCluster(t)) })
}

func ofThree(t *testing.T, test func(t *testing.T, c *cluster)) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.three()
		test(t, c)
	})
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, net: NewMemoryNetwork(linkDelay), clock: NewSystemClock(), servers: map[raft.ID]*server{}}
	c.launch, c.history = Start, &sequence{t: t}
	t.Cleanup(func() {
		for _, s := range c.servers {
			if s.Node != nil {
				s.crash()
			}
		}
		time.Sleep(10 * time.Second) // lets pending deliveries and saves finish
	})
	return c
}

// start runs a server. Server 1 bootstraps the cluster, and the others join it.
func (c *cluster) start(id raft.ID) *server {
	s := c.servers[id]
	if s == nil {
		s = &server{id: id, storage: NewMemoryStorage(saveDelay)}
		if id == 1 {
			s.storage.Put(raft.Bootstrap(id))
			s.cluster = testCluster
		}
		c.servers[id] = s
	}
	s.port, s.machine = c.net.Port(id), &list{shared: c.history}
	cfg := Config{
		ID: id, Cluster: s.cluster, Storage: s.storage, Transport: s.port, Machine: s.machine, Clock: c.clock,
		Rand:     rand.New(rand.NewPCG(uint64(id), 1)),
		Admitted: func(cluster uint64) error { s.cluster = cluster; return nil },
	}
	if c.configure != nil {
		c.configure(&cfg)
	}
	n, err := c.launch(cfg)
	must.Succeed(c.t, err)
	s.Node = n
	s.port.Attach(n)
	return s
}

// crash stops a server as if its tab were closed, so the other servers see the connection close.
func (s *server) crash() {
	s.port.Detach(true)
	s.storage.Crash()
	s.Stop()
	s.Node = nil
}

// until polls ok once per virtual millisecond, or less often on a slow network, and returns how long it waited. It
// fails the test if that exceeds limit.
func (c *cluster) until(what string, limit time.Duration, ok func() bool) time.Duration {
	c.t.Helper()
	start := c.clock.Now()
	for !ok() {
		if c.clock.Now()-start > limit {
			for id, s := range c.servers {
				if s.Node != nil {
					c.t.Logf("%x: %+v err %v", uint64(id), s.Status(), s.Err())
				}
			}
			c.t.Fatalf("not within %v: %s", limit, what)
		}
		time.Sleep(max(time.Millisecond, c.net.delay/16))
	}
	return c.clock.Now() - start
}

func (c *cluster) running() []*server {
	var all []*server
	for _, s := range c.servers {
		if s.Node != nil {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b *server) int { return int(a.id) - int(b.id) })
	return all
}

// awaitLeader waits until all running servers follow one leader in its term, and returns that leader. A scenario calls
// it before its next step if an election may be in progress, as after a sleep.
func (c *cluster) awaitLeader() (leader *server) {
	c.t.Helper()
	c.until("all follow one leader", time.Minute, func() bool {
		leader = c.leader()
		return leader != nil && !slices.ContainsFunc(c.running(), func(s *server) bool {
			st := s.Status()
			return s.Err() == nil && (st.Leader != leader.id || st.Term != leader.Status().Term)
		})
	})
	return leader
}

// awaitSuccessor waits until a server other than old leads, and returns how long that took.
func (c *cluster) awaitSuccessor(old *server) time.Duration {
	c.t.Helper()
	return c.until("another leads", time.Minute, func() bool { l := c.leader(); return l != nil && l != old })
}

// leader returns the leader with the highest term at this moment, or nil.
func (c *cluster) leader() *server {
	var best *server
	for _, s := range c.running() {
		if st := s.Status(); st.Role == raft.Leader && (best == nil || st.Term > best.Status().Term) {
			best = s
		}
	}
	return best
}

// three starts a cluster of three voters.
func (c *cluster) three() {
	c.t.Helper()
	c.form(3)
}

// form starts a cluster of n voters.
func (c *cluster) form(n int) {
	c.t.Helper()
	c.formWithin(n, 3*time.Second)
}

func (c *cluster) formWithin(n int, limit time.Duration) {
	c.t.Helper()
	for id := 1; id <= n; id++ {
		c.start(raft.ID(id))
	}
	c.untilVotersWithin(n, limit)
}

func (c *cluster) untilVoters(n int) {
	c.t.Helper()
	c.untilVotersWithin(n, 3*time.Second)
}

func (c *cluster) untilVotersWithin(n int, limit time.Duration) time.Duration {
	c.t.Helper()
	return c.until(fmt.Sprintf("%d voters everywhere", n), limit, func() bool {
		for _, s := range c.running() {
			st := s.Status()
			if len(st.Configuration.Voters) != n || st.Configuration.Joint() || len(st.Configuration.Learners) > 0 ||
				st.ConfigurationIndex > st.CommitIndex || st.Leader == raft.None {
				return false
			}
		}
		return true
	})
}

func (c *cluster) propose(s *server, command string) Result {
	c.t.Helper()
	r, err := s.Propose(c.t.Context(), []byte(command))
	if err != nil {
		c.t.Fatalf("propose %s at %s: %v", command, s.id, err)
	}
	return r
}

func TestClusterOfThreeForms(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		for _, s := range c.running() {
			if s.cluster != testCluster {
				t.Errorf("%s stored cluster %d", s.id, s.cluster)
			}
		}
	})
}

func TestProposeAtAnyServer(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		for i, s := range c.running() {
			command := fmt.Sprint("c", i)
			r := c.propose(s, command)
			if want := fmt.Sprintf("%d:%s", r.Index, command); string(r.Value) != want || r.Term == 0 {
				t.Errorf("result %q, want %q", r.Value, want)
			}
		}
		c.until("applied everywhere", time.Second, func() bool {
			for _, s := range c.running() {
				if !slices.Equal(s.machine.applied(), []string{"c0", "c1", "c2"}) {
					return false
				}
			}
			return true
		})
	})
}

// By the time a client gets its result, its own server has applied the command. The result does not wait for the
// leader's next heartbeat.
func TestCommandIsAppliedLocallyBeforeItsResult(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		for _, s := range c.running() {
			began := c.clock.Now()
			command := s.id.String()
			c.propose(s, command)
			if !slices.Contains(s.machine.applied(), command) {
				t.Errorf("%s has not applied a command that it answered; it leads: %v", s.id, s == c.leader())
			}
			if took := c.clock.Now() - began; took > 2*saveDelay+4*linkDelay {
				t.Errorf("answered at %s after %v", s.id, took)
			}
		}
	})
}

func TestFailoverAfterLeaderCloses(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		old := c.leader()
		c.propose(old, "kept")
		old.crash()
		took := c.until("a new leader", time.Second, func() bool { return c.leader() != nil })
		if took > 250*time.Millisecond {
			t.Errorf("a closed leader was replaced after %v", took)
		}
		c.propose(c.leader(), "after")
		if got := c.leader().machine.applied(); !slices.Equal(got, []string{"kept", "after"}) {
			t.Errorf("commands %q", got)
		}
		back := c.start(old.id)
		c.until("it catches up", time.Second, func() bool { return len(back.machine.applied()) == 2 })
	})
}

func TestProposeWaitsForALeader(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		left := c.servers[2]
		c.servers[1].crash()
		c.servers[3].crash()
		c.until("it notices", 2*time.Second, func() bool { return left.Status().Leader == raft.None })
		done := make(chan error, 1)
		go func() {
			_, err := left.Propose(t.Context(), []byte("waits"))
			done <- err
		}()
		time.Sleep(ProposeTimeout / 2)
		c.start(3)
		must.Succeed(t, <-done)
	})
}

func TestProposeWithoutQuorumFails(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		left := c.leader()
		for _, s := range c.others(left) {
			s.crash()
		}
		if _, err := left.Propose(t.Context(), []byte("taken")); !errors.Is(err, ErrUncertain) {
			t.Errorf("by a leader that just lost its followers: %v", err)
		}
		start := c.clock.Now()
		if _, err := left.Propose(t.Context(), []byte("not taken")); !errors.Is(err, ErrNoLeader) {
			t.Errorf("without a leader: %v", err)
		}
		if took := c.clock.Now() - start; took < ProposeTimeout || took > ProposeTimeout+2*proposal.RecheckInterval {
			t.Errorf("it failed after %v, want %v", took, ProposeTimeout)
		}
	})
}

func TestForwardedCommandIsSentToTheNextLeader(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		follower := c.others(leader)[0]
		done := make(chan error, 1)
		go func() {
			_, err := follower.Propose(t.Context(), []byte("x"))
			done <- err
		}()
		time.Sleep(linkDelay / 2) // the command is in flight
		leader.crash()
		must.Succeed(t, <-done)
	})
}

func TestRemove(t *testing.T) {
	for _, what := range []string{"follower", "leader", "itself", "dead"} {
		t.Run(what, func(t *testing.T) {
			ofThree(t, func(t *testing.T, c *cluster) {
				leader := c.leader()
				follower, other := c.others(leader)[0], c.others(leader)[1]
				by, gone := leader, follower
				switch what {
				case "leader":
					by, gone = follower, leader
				case "itself":
					by, gone = follower, follower
				case "dead":
					gone.crash()
				}
				must.Succeed(t, by.Remove(t.Context(), gone.id))
				if what != "dead" {
					<-gone.Done()
					if gone.Err() != ErrRemoved {
						t.Errorf("it stopped with %v", gone.Err())
					}
				}
				c.propose(other, "goes on")
				if what == "dead" {
					back := c.start(gone.id)
					<-back.Done()
					if back.Err() != ErrRemovedAway {
						t.Errorf("it came back and stopped with %v", back.Err())
					}
				}
				if err := other.Remove(t.Context(), 99); err != ErrNotMember {
					t.Errorf("a non-member: %v", err)
				}
			})
		})
	}
}

func TestManyServersJoinAtOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.configure = func(cfg *Config) { cfg.Voters = 9 }
		c.form(9)
	})
}

func TestStorageFailureStopsTheServer(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		full := errors.New("disk full")
		leader.storage.Fail(full)
		r, err := leader.Propose(t.Context(), []byte("x"))
		if !errors.Is(err, full) {
			t.Errorf("result %+v, error %v", r, err)
		}
		<-leader.Done()
		if !errors.Is(leader.Err(), full) {
			t.Errorf("stopped with %v", leader.Err())
		}
		if _, err := leader.Propose(t.Context(), []byte("y")); !errors.Is(err, full) {
			t.Errorf("after the stop: %v", err)
		}
		c.until("the others elect", 2*time.Second, func() bool { l := c.leader(); return l != nil && l != leader })
	})
}

func TestStoppedWhileProposing(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.form(1)
		s := c.servers[1]
		done := make(chan error, 1)
		s.ProposeFunc([]byte("x"), 0, func(_ Result, err error) { done <- err })
		s.crash()
		if err := <-done; !errors.Is(err, ErrStopped) {
			t.Errorf("error %v", err)
		}
	})
}

func TestBadFramesChangeNothing(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		s := c.servers[2]
		before := s.Status()
		for _, frame := range [][]byte{nil, {9}, bytes.Repeat([]byte{1}, 40), bytes.Repeat([]byte{0xff}, 300_000)} {
			s.Deliver(1, frame)
		}
		for range 3 * maxInboxFrames {
			s.Deliver(3, []byte{1, 2, 3})
		}
		synctest.Wait()
		after := s.Status()
		if after.Term != before.Term || after.CommitIndex < before.CommitIndex || s.Err() != nil {
			t.Errorf("before %+v, after %+v, error %v", before, after, s.Err())
		}
		c.propose(s, "still works")
	})
}

func TestServerOfAnotherClusterIsNotAdmitted(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		odd := c.startNonMember()
		time.Sleep(2 * time.Second)
		if v := len(c.servers[1].Status().Configuration.Voters); v != 3 {
			t.Errorf("%d voters", v)
		}
		if l := odd.Status(); l.Role != raft.Leader || len(l.Configuration.Voters) != 1 {
			t.Errorf("the non-member's own cluster has changed: %+v", l)
		}
	})
}

func TestTooLargeCommandIsRefused(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.start(1)
		if _, err := c.servers[1].Propose(t.Context(), make([]byte, maxCommand+1)); err != ErrTooLarge {
			t.Errorf("error %v", err)
		}
	})
}

func TestProposeCancelled(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		c.servers[1].crash()
		c.servers[3].crash()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := c.servers[2].Propose(ctx, []byte("x")); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("error %v", err)
		}
	})
}

// A call still gets a reply if it arrives in the event loop's final iteration.
func TestCallInTheLastLoopIterationGetsAReply(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		s := c.start(1)
		c.until("it leads", 5*time.Second, func() bool { return s.Status().Role == raft.Leader })
		answered := make(chan error, 1)
		s.inbox.put(input{kind: inputCall, call: func() { // runs in the loop, so the next iteration gets both inputs
			s.inbox.put(input{kind: inputStop, err: ErrStopped})
			s.call(func() { answered <- nil }, func(err error) { answered <- err })
		}})
		<-s.Done()
		synctest.Wait()
		select {
		case <-answered:
		default:
			t.Error("the call was never answered")
		}
	})
}
