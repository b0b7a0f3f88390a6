package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/proposal"
	"tabraft/raft/node/internal/readindex"
	"tabraft/raft/testkit/must"
)

// seen reports whether a read on s observes a previously acknowledged command.
func (c *cluster) seen(s *server, command string) bool {
	c.t.Helper()
	r, err := s.Read(c.t.Context())
	if err != nil {
		c.t.Fatalf("read at %s: %v", s.id, err)
	}
	if r.Index == 0 || r.Term == 0 {
		c.t.Errorf("read at %s: %+v", s.id, r)
	}
	return slices.Contains(s.machine.applied(), command)
}

func TestReadsAtEveryServer(t *testing.T) {
	for _, lease := range []bool{false, true} {
		t.Run(fmt.Sprint("lease=", lease), func(t *testing.T) {
			withCluster(t, func(t *testing.T, c *cluster) {
				c.configure = func(cfg *Config) { cfg.Raft.LeaseReads = lease }
				c.three()
				for i, writer := range c.running() {
					for j, reader := range c.running() {
						command := fmt.Sprint(i, j)
						c.propose(writer, command)
						if !c.seen(reader, command) {
							t.Errorf("a command of %s is not seen at %s", writer.id, reader.id)
						}
					}
				}
				last := c.leader().Status().LastIndex
				for range 100 {
					c.seen(c.leader(), "00")
				}
				if now := c.leader().Status().LastIndex; now != last {
					t.Errorf("reads grew the log from %d to %d", last, now)
				}
			})
		})
	}
}

// Clients can read at a learner, too.
func TestLearnerReads(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		learner := c.start(4)
		c.until("it learns", time.Second, func() bool {
			return slices.Contains(learner.Status().Configuration.Learners, learner.id) && learner.Status().Leader != raft.None
		})
		c.propose(c.servers[1], "x")
		if !c.seen(learner, "x") {
			t.Error("the learner returned an old state")
		}
	})
}

// Concurrent reads are batched, so they need only a few messages.
func TestReadsShareTickets(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		var asked int
		c.configure = func(cfg *Config) {
			if cfg.ID == 2 {
				cfg.Observer = func(e Event) {
					if e.Kind == EventSent && e.Message.Type == raft.ReadIndex {
						asked++
					}
				}
			}
		}
		c.three()
		s := c.servers[2]
		if c.leader() == s {
			t.Fatal("server 2 leads, so it would ask nobody")
		}
		done := make(chan error, 1000)
		for range 10 {
			for range 100 {
				s.ReadFunc(0, func(_ ReadResult, err error) { done <- err })
			}
			time.Sleep(time.Millisecond / 10)
		}
		for range 1000 {
			must.Succeed(t, <-done)
		}
		synctest.Wait()
		if asked == 0 || asked > 3*readindex.MaxTickets {
			t.Errorf("1000 reads took %d messages", asked)
		}
	})
}

func TestReadWithoutQuorum(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		left := c.leader()
		for _, s := range c.others(left) {
			s.crash()
		}
		start := c.clock.Now()
		_, err := left.Read(t.Context())
		if !errors.Is(err, ErrNoLeader) || !strings.Contains(err.Error(), "no leader with a majority") {
			t.Errorf("by a leader that just lost its followers: %v", err)
		}
		if took := c.clock.Now() - start; took < ProposeTimeout || took > ProposeTimeout+2*proposal.RecheckInterval {
			t.Errorf("it failed after %v, want %v", took, ProposeTimeout)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := left.Read(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("cancelled: %v", err)
		}
	})
}

// A deposed leader must not serve reads, even if it does not know yet that it was deposed.
func TestNoStaleReadFromReplacedLeader(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		old := c.leader()
		c.setPartitioned(old, true)
		read := make(chan bool, 1)
		go func() {
			_, err := old.Read(t.Context())
			read <- err == nil && !slices.Contains(old.machine.applied(), "new")
		}()
		var leader *server
		c.until("the others elect", 3*time.Second, func() bool { leader = c.leader(); return leader != nil && leader != old })
		c.propose(leader, "new")
		go func() { // this read starts after the command was acknowledged
			_, err := old.Read(t.Context())
			read <- err == nil && !slices.Contains(old.machine.applied(), "new")
		}()
		time.Sleep(time.Second)
		c.setPartitioned(old, false)
		for range 2 {
			if <-read {
				t.Error("a stale read")
			}
		}
	})
}

// A read is retried if its request is lost, or if the leader crashes.
func TestReadsAreRetried(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		follower := c.others(leader)[0]
		done := make(chan error, 1)
		ask := func() {
			follower.ReadFunc(0, func(_ ReadResult, err error) { done <- err })
		}
		c.net.Cut(follower.id, leader.id, true) // the request is lost
		ask()
		time.Sleep(50 * time.Millisecond)
		c.net.Cut(follower.id, leader.id, false)
		start := c.clock.Now()
		must.Succeed(t, <-done)
		if took := c.clock.Now() - start; took > proposal.ResubmitAfter+2*proposal.RecheckInterval {
			t.Errorf("after a lost request, the read took %v", took)
		}
		ask()
		time.Sleep(linkDelay / 2)
		leader.crash()
		must.Succeed(t, <-done)
	})
}

func TestReadsOfAStoppedServer(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		s := c.start(2) // no cluster admits it
		done := make(chan error, maxOutstanding+2)
		for range maxOutstanding + 1 {
			s.ReadFunc(0, func(_ ReadResult, err error) { done <- err })
		}
		if err := <-done; !errors.Is(err, ErrOverloaded) || !strings.Contains(err.Error(), "8192 reads are waiting") {
			t.Errorf("one too many: %v", err)
		}
		synctest.Wait()
		s.Stop()
		for range maxOutstanding {
			if err := <-done; !errors.Is(err, ErrStopped) {
				t.Fatalf("error %v", err)
			}
		}
		if _, err := s.Read(t.Context()); !errors.Is(err, ErrStopped) {
			t.Errorf("after the stop: %v", err)
		}
	})
}
