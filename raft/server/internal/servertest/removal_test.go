//go:build !js

package servertest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"tabraft/raft/node"
)

// A backlog takes half a minute over a slow link, unless a snapshot replaces it.
const backlogCommands, backlogCommandBytes = 100, 6000

// removalLimit is how long Remove may take, and then the removed server to stop. Both can wait for a slow link,
// over which an empty server gets the backlogs of up to three episodes.
const removalLimit = 3 * time.Minute

// removeDuringCatchUp lets one server catch up slowly, and asks any server to remove any server.
func (c *cluster) removeDuringCatchUp() {
	if len(c.servers) < 3 || len(c.servers) >= maxServers {
		return
	}
	slow := pick(c, []func() *host{c.slowReturn, c.slowReplacement, c.slowJoin})()
	c.pause()
	target := pick(c, []*host{slow, pick(c, c.servers)})
	target.leaving = true
	if !c.minorityLost() {
		target.leaving = false
		return
	}
	missesNotice := target == slow && !c.room && c.chance(2)
	if missesNotice {
		c.note("%d crashes", target.id)
		c.crash(target, false)
	}
	err := c.checkRemoval(pick(c, c.running()), target, c.chance(3))
	if missesNotice && err == nil {
		c.restartRemoved(target)
	}
}

func (c *cluster) writeBacklog() {
	c.commits(progressLimit)
	c.note("clients write a backlog")
	for range backlogCommands {
		c.checker.write(c.leader().incarnation, backlogCommandBytes)
	}
	c.commits(progressLimit)
}

// slowReturn restarts a server that has missed many writes. It returns that server, like the next two functions.
func (c *cluster) slowReturn() *host {
	s := pick(c, c.servers)
	c.note("%d crashes, and falls behind", s.id)
	c.crash(s, false)
	c.writeBacklog()
	return c.startSlowly(s)
}

// slowReplacement gives a server an empty directory.
func (c *cluster) slowReplacement() *host {
	s := pick(c, c.servers)
	if c.room || !c.mayDamage(s) {
		return c.slowReturn()
	}
	c.writeBacklog()
	c.note("%d loses its directory", s.id)
	c.empty(s)
	s.join, s.list = true, listOf(c.servers...)
	return c.startSlowly(s)
}

// slowJoin adds a new server.
func (c *cluster) slowJoin() *host {
	c.writeBacklog()
	return c.startSlowly(c.add(true))
}

// startSlowly starts a server behind a slow link, and waits until it is a member of a committed configuration. Before
// that, Remove may rightly say that there is no such server.
func (c *cluster) startSlowly(s *host) *host {
	c.throttle(s)
	c.start(s)
	isCatchingUp := func() bool {
		if !c.isMember(s) || s.incarnation == nil {
			return false
		}
		lead := c.leader().Status()
		return lead.ConfigurationIndex <= lead.CommitIndex && s.Status().Leader != 0
	}
	if !c.until(progressLimit, isCatchingUp) {
		c.fail("endless wait: server %d does not begin to catch up", s.id)
	}
	return s
}

// isMember reports whether there is a leader whose configuration has a server.
func (c *cluster) isMember(s *host) bool {
	leader := c.leader()
	if leader == nil {
		return false
	}
	conf := leader.Status().Configuration
	return conf.IsMember(s.id)
}

// checkRemoval calls Remove, and checks that its result is true and that writes go on. With handOver, the leader
// changes as soon as the call has returned.
func (c *cluster) checkRemoval(at, target *host, handOver bool) error {
	c.note("%d is asked to remove %d", at.id, target.id)
	result, n := make(chan error, 1), at.Node
	ctx, cancel := context.WithTimeout(context.Background(), removalLimit)
	defer cancel()
	go func() { result <- n.Remove(ctx, target.id) }()
	c.mustKeepServing(func() bool { return len(result) > 0 })
	err := <-result
	c.note("Remove returns %v", err)
	if handOver {
		c.handOver()
	}
	switch {
	case err == nil:
		c.mustStayRemoved(target)
	case errors.Is(err, node.ErrWouldLoseQuorum), errors.Is(err, node.ErrNoLeader): // these change nothing
		target.leaving = false
	default:
		c.fail("failed removal: %v", err)
	}
	c.mustKeepServing(func() bool { return true })
	return err
}

// handOver restarts the leader as an upgrade does.
func (c *cluster) handOver() {
	if s := c.leader(); s != nil && !s.leaving && !c.assumeRollback {
		c.note("%d hands over, and restarts", s.id)
		s.HandOver()
		c.crash(s, false)
		c.start(s)
	}
}

// mustKeepServing checks that writes commit without a long pause, at least once and until a condition holds.
func (c *cluster) mustKeepServing(until func() bool) {
	for {
		if !c.commits(noticeLimit) {
			c.fail("stalled removal: no write has committed for %v", noticeLimit)
		}
		if until() {
			return
		}
	}
}

// mustStayRemoved checks that a server stops, and that no leader admits it meanwhile.
func (c *cluster) mustStayRemoved(s *host) {
	if !c.until(removalLimit, func() bool {
		if c.isMember(s) {
			c.fail("undone removal: server %d is a member again", s.id)
		}
		return s.incarnation == nil
	}) {
		c.fail("endless wait: the removed server %d does not stop", s.id)
	}
}

func TestRemovalBesideALaggingVoterIsRefused(t *testing.T) {
	script(t, 3, func(c *cluster) {
		slow := c.slowReturn()
		for _, target := range without(c.servers, slow) {
			target.leaving = true
			if err := c.checkRemoval(c.leader(), target, false); !errors.Is(err, node.ErrWouldLoseQuorum) {
				c.fail("Remove has returned %v", err)
			}
		}
		c.settle()
	})
}

// A refusal would wait behind the caller's backlog, while the caller goes on repeating its request.
func TestRemovalAtALaggingCallerHasATrueResult(t *testing.T) {
	for _, ofLeader := range []bool{false, true} {
		for wait := time.Duration(0); wait < 3*time.Second; wait += 500 * time.Millisecond {
			t.Run(fmt.Sprint("ofLeader=", ofLeader, ", after ", wait), func(t *testing.T) {
				script(t, 3, func(c *cluster) {
					slow := c.slowReturn()
					c.run(wait)
					target := c.leader()
					if !ofLeader {
						target = without(without(c.servers, slow), target)[0]
					}
					target.leaving = true
					ctx, cancel := context.WithTimeout(c.t.Context(), removalLimit)
					defer cancel()
					err := slow.Remove(ctx, target.id)
					c.heal()
					c.run(noticeLimit)
					isMember := c.isMember(target)
					if isMember && !errors.Is(err, node.ErrWouldLoseQuorum) || !isMember && err != nil {
						c.fail("Remove has returned %v, and server %d is a member: %v", err, target.id, isMember)
					}
				})
			})
		}
	}
}

func TestServerThatIsRemovedWhileItCatchesUpStaysOut(t *testing.T) {
	ways := map[string]func(*cluster) *host{
		"new": (*cluster).slowJoin, "emptied": (*cluster).slowReplacement, "behind": (*cluster).slowReturn,
	}
	for name, startSlowly := range ways {
		for _, handOver := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", handOver=", handOver), func(t *testing.T) {
				script(t, 3, func(c *cluster) {
					slow := startSlowly(c)
					c.run(time.Second)
					slow.leaving = true
					if err := c.checkRemoval(c.leader(), slow, handOver); err != nil {
						c.fail("Remove has returned %v", err)
					}
					c.restartRemoved(slow)
				})
			})
		}
	}
}

// No notice reaches a server that is down, and its log does not show that it has been a member.
func TestJoiningServerThatMissesItsRemovalStaysOut(t *testing.T) {
	remove := func(c *cluster, s *host) {
		if err := c.checkRemoval(c.leader(), s, false); err != nil {
			c.fail("Remove has returned %v", err)
		}
	}
	restartOthers := func(c *cluster, s *host) {
		for _, other := range without(c.servers, s) {
			c.crash(other, false)
		}
		for _, other := range without(c.servers, s) {
			c.start(other)
		}
		c.commits(progressLimit)
	}
	detours := map[string]func(*cluster, *host){
		"none": remove,
		"the others restart before": func(c *cluster, s *host) {
			restartOthers(c, s)
			remove(c, s)
		},
		"the others restart afterwards": func(c *cluster, s *host) {
			remove(c, s)
			restartOthers(c, s)
		},
		"another directory has its id meanwhile": func(c *cluster, s *host) {
			first := s.dir
			c.empty(s)
			c.startSlowly(s)
			c.crash(s, false)
			remove(c, s)
			s.dir = first
		},
		"a server that was down meanwhile leads": func(c *cluster, s *host) {
			next := without(without(c.servers, s), c.leader())[0]
			c.crash(next, false)
			remove(c, s)
			c.start(next)
			c.run(noticeLimit)
			if err := c.leader().Transfer(c.t.Context(), next.id); err != nil {
				c.fail("Transfer has returned %v", err)
			}
		},
	}
	ways := map[string]func(*cluster) *host{"new": (*cluster).slowJoin, "emptied": (*cluster).slowReplacement}
	for way, startSlowly := range ways {
		for name, removeWithDetour := range detours {
			t.Run(way+", "+name, func(t *testing.T) {
				script(t, 5, func(c *cluster) {
					s := startSlowly(c)
					c.run(time.Second)
					s.leaving = true
					c.crash(s, false)
					removeWithDetour(c, s)
					c.restartRemoved(s)
					s.leaving = false
					c.rejoin(s) // an empty directory may use the id again
					c.settle()
					if !c.isMember(s) {
						c.fail("server %d has not joined again", s.id)
					}
				})
			})
		}
	}
}

// A server that has caught up is still joining after a crash, unless it has stored that it has finished.
func TestServerThatCrashesAsItFinishesJoiningStaysOut(t *testing.T) {
	for _, way := range []string{"new", "emptied"} {
		for delay := 5 * time.Millisecond; delay < 2*time.Second; delay *= 2 {
			t.Run(fmt.Sprint(way, ", crash after ", delay), func(t *testing.T) {
				script(t, 3, func(c *cluster) {
					s := without(c.servers, c.leader())[0]
					if way == "new" {
						s = c.add(true)
					} else {
						c.crash(s, false)
						c.empty(s)
						s.join = true
					}
					c.diskLatency = 100 * time.Millisecond
					c.start(s)
					for end := c.clock.Now() + progressLimit; c.report(s).Admitted.Index == 0; time.Sleep(c.latency) {
						if c.clock.Now() > end {
							c.fail("endless wait: server %d is not admitted", s.id)
						}
					}
					time.Sleep(delay)
					s.leaving = true
					c.crash(s, false)
					if err := c.checkRemoval(c.leader(), s, false); err != nil {
						c.fail("Remove has returned %v", err)
					}
					c.restartRemoved(s)
				})
			})
		}
	}
}

// Nothing from the leader that admits and removes the server arrives, so the next leader has to tell it. In most
// rounds, it has not learned a term by then, and its directory still counts as empty.
func TestServerThatIsRemovedBeforeItHearsALeaderStaysOut(t *testing.T) {
	for range 20 {
		script(t, 3, func(c *cluster) {
			leader, s := c.leader(), c.add(true)
			c.start(s)
			for s.Status().Cluster == 0 || !s.says(fmt.Sprintf("connected [id %d server %d", s.id, leader.id)) {
				time.Sleep(c.latency / 10)
			}
			c.network.block(leader.address, s.address)
			c.until(progressLimit, func() bool { return c.isMember(s) })
			s.leaving = true
			if err := c.checkRemoval(leader, s, true); err != nil {
				c.fail("Remove has returned %v", err)
			}
			c.restartRemoved(s)
		})
	}
}

// restartRemoved starts a removed server with its usual command, as a supervisor does.
func (c *cluster) restartRemoved(s *host) {
	c.note("a supervisor restarts %d", s.id)
	c.others = append(c.others, s)
	c.start(s)
	c.mustStayRemoved(s)
	c.settle()
}
