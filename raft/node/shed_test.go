package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
)

const (
	applyTime     = 10 * time.Millisecond
	clientTimeout = 2 * time.Second
)

// withSlowApply runs a test with three servers that can apply 100 commands a second, and have applied some.
func withSlowApply(t *testing.T, test func(t *testing.T, c *workerCluster)) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.delays = map[raft.ID]time.Duration{1: applyTime, 2: applyTime, 3: applyTime}
		c.three()
		c.exchangeReports()
		for _, s := range c.running() {
			c.mustProposeAll(s, fmt.Sprint("warm-up ", s.id), 20)
		}
		c.awaitAgreement()
		test(t, c)
	})
}

// offered counts the outcomes of commands that have a deadline.
type offered struct {
	sync.WaitGroup
	mu              sync.Mutex
	succeeded, late int
	refused         []string
}

// offer starts commands at regular intervals at the given servers in turn, whether or not earlier ones have finished.
func (c *workerCluster) offer(prefix string, count int, interval time.Duration, at ...*server) *offered {
	o := &offered{}
	for i := range count {
		n, command := at[i%len(at)].Node, fmt.Sprint(prefix, " ", i)
		o.Go(func() {
			ctx, cancel := context.WithTimeout(c.t.Context(), clientTimeout)
			defer cancel()
			began := time.Now()
			_, err := n.Propose(ctx, []byte(command))
			o.mu.Lock()
			defer o.mu.Unlock()
			switch {
			case err == nil:
				o.succeeded++
			case errors.Is(err, ErrOverloaded) && time.Since(began) == 0:
				o.refused = append(o.refused, command)
			default:
				o.late++
			}
		})
		time.Sleep(interval)
	}
	return o
}

func (c *workerCluster) mustSucceed(o *offered) {
	c.t.Helper()
	o.Wait()
	if len(o.refused) > 0 || o.late > 0 {
		c.t.Errorf("%d commands succeed, %d are refused, and %d time out", o.succeeded, len(o.refused), o.late)
	}
}

func TestBurstIsRefusedAtOnceAndLeavesNoBacklog(t *testing.T) {
	for name, targets := range map[string]func(*workerCluster) []*server{
		"at all servers": func(c *workerCluster) []*server { return c.running() },
		"at the leader":  func(c *workerCluster) []*server { return []*server{c.leader()} },
		"at a follower":  func(c *workerCluster) []*server { return []*server{c.anyFollower()} },
	} {
		for _, perSecond := range []int{400, 1500} {
			t.Run(fmt.Sprint(perSecond, " a second ", name), func(t *testing.T) {
				withSlowApply(t, func(t *testing.T, c *workerCluster) {
					burst := c.offer("burst", 2*perSecond, time.Second/time.Duration(perSecond), targets(c)...)
					burst.Wait()
					if burst.succeeded < 300 || burst.late > 0 {
						t.Errorf("%d commands succeed, and %d time out", burst.succeeded, burst.late)
					}
					c.mustSucceed(c.offer("later", 40, 25*time.Millisecond, c.running()...))
					applied, counted := c.awaitAgreement(), uint64(0)
					if slices.ContainsFunc(burst.refused, func(s string) bool { return slices.Contains(applied, s) }) {
						t.Error("a refused command was applied")
					}
					for _, s := range c.running() {
						counted += s.Status().Refused
					}
					if counted != uint64(len(burst.refused)) {
						t.Errorf("%d refusals are counted as %d", len(burst.refused), counted)
					}
				})
			})
		}
	}
}

func TestSpikeCountsTheCommandsThatAreNotInTheLogYet(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) {
		wait := c.proposeAll(c.leader(), "without a deadline", 100)
		time.Sleep(2 * defaults.HeartbeatInterval) // the follower learns that they are committed
		spike := c.offer("spike", 1000, 0, c.anyFollower())
		spike.Wait()
		if errs := wait(); len(errs) > 0 || spike.succeeded < 40 || spike.late > 0 {
			t.Errorf("%d commands succeed and %d time out; without a deadline: %v", spike.succeeded, spike.late, errs)
		}
	})
}

// The slow commands are too rare to show among the latest calls.
func TestOverloadByRareSlowCommandsIsRefused(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.form(1)
		for i := range 40 { // each round takes 100 ms, and offers 250 ms of work
			c.offer(fmt.Sprint("sleep 250ms ", i), 1, 0, c.leader())
			c.offer(fmt.Sprint("quick ", i), 25, 4*time.Millisecond, c.leader())
		}
		time.Sleep(clientTimeout)
		c.mustSucceed(c.offer("later", 10, applyTime, c.leader()))
		c.awaitAgreement()
	})
}

func TestCommandsWithoutADeadlineAreNotRefused(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) { c.mustProposeAll(c.anyFollower(), "patient", 1000) })
}

func TestCommandWhoseDeadlineHasPassedDoesNotEnterTheLog(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) {
		ctx, cancel := context.WithTimeout(t.Context(), 0)
		defer cancel()
		_, err := c.leader().Propose(ctx, []byte("late"))
		time.Sleep(time.Second)
		if !errors.Is(err, context.DeadlineExceeded) || slices.Contains(c.awaitAgreement(), "late") {
			t.Errorf("the command fails with %v, and is applied", err)
		}
	})
}

func TestOneLongApplyCausesNoRefusal(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) {
		c.propose(c.leader(), "sleep 10s")
		c.mustSucceed(c.offer("after", 120, 0, c.leader()))
		long := c.offer("sleep 1s", 1, applyTime, c.leader())
		c.mustSucceed(c.offer("behind", 80, 15*time.Millisecond, c.leader()))
		c.mustSucceed(long)
	})
}

func TestElectionCausesNoRefusal(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) {
		c.leader().crash()
		c.mustSucceed(c.offer("meanwhile", 100, 20*time.Millisecond, c.running()...))
	})
}

func TestRestoreAndReplayCauseNoRefusal(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.form(1)
		s := c.leader()
		c.mustProposeAll(s, "in the snapshot", 10)
		c.mustSnapshot(s)
		c.propose(s, "sleep 300ms")
		c.mustProposeAll(s, "in the log", 3000)
		s.crash()
		c.restoreTime = time.Second
		c.mustSucceed(c.offer("meanwhile", 400, 5*time.Millisecond, c.start(1)))
	})
}

func TestSlowerDiskRefusesNothingThatFits(t *testing.T) {
	withDatabases(t, 3, func(t *testing.T, c *diskCluster) {
		c.perBatch = 2 * time.Millisecond
		c.mustSucceed(c.offer("fast", 200, 2*time.Millisecond, c.running()...))
		time.Sleep(time.Second)
		synctest.Wait()
		c.perBatch = 300 * time.Millisecond
		c.mustSucceed(c.offer("slow", 2500, 2*time.Millisecond, c.running()...))
	})
}

func TestCostOfACommandIsRememberedThroughACalmPeriod(t *testing.T) {
	withDatabases(t, 1, func(t *testing.T, c *diskCluster) {
		c.perCommand = applyTime
		c.mustProposeAll(c.servers[1], "shows the cost", 30)
		c.mustSucceed(c.offer("calm", 100, 3*applyTime, c.servers[1]))
		spike := c.offer("spike", 1000, 0, c.servers[1])
		spike.Wait()
		if spike.succeeded < 100 || spike.late > 0 {
			t.Errorf("%d commands succeed, and %d time out", spike.succeeded, spike.late)
		}
	})
}

func TestThreeSlowCommandsRefuseNoCheapOnes(t *testing.T) {
	for _, silence := range []time.Duration{time.Millisecond, 3 * time.Second} {
		withWorkers(t, func(t *testing.T, c *workerCluster) {
			c.form(1)
			c.mustProposeAll(c.leader(), "before", 10)
			c.mustProposeAll(c.leader(), "sleep 1s", 3)
			time.Sleep(silence)
			c.mustSucceed(c.offer("cheap", 900, 0, c.leader()))
		})
	}
}
