//go:build !js

package node

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
)

// random_test.go: random faults in virtual time. For a long search:
//
//	go test ./raft/node -run Random -seeds 1000
var (
	seedsFlag = flag.Int("seeds", 3, "with how many seeds the random tests run")
	firstFlag = flag.Uint64("first", 1, "the first seed")
)

// randomRun is a cluster with random faults.
type randomRun struct {
	*cluster
	random  *rand.Rand
	ended   map[raft.ID]error // servers that stopped by themselves
	reports []reportInFlight  // unordered
}

type reportInFlight struct {
	from, to raft.ID
	text     string
}

// eachSeed runs a test in a cluster of three, once for each seed.
func eachSeed(t *testing.T, removeAfter time.Duration, test func(t *testing.T, c *randomRun)) {
	seeds := uint64(*seedsFlag)
	if testing.Short() {
		seeds = min(seeds, 1)
	}
	for seed := *firstFlag; seed < *firstFlag+seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &randomRun{cluster: newCluster(t), random: rand.New(rand.NewPCG(seed, 7)),
					ended: map[raft.ID]error{}}
				c.configure = func(cfg *Config) {
					cfg.Rand = rand.New(rand.NewPCG(c.random.Uint64(), uint64(cfg.ID)))
					cfg.SnapshotBytes, cfg.Raft.RetainedBytes = 20_000, 2000
					cfg.Raft.IdleInterval, cfg.RemoveAfter = 150*time.Millisecond, removeAfter
				}
				c.three()
				test(t, c)
			})
		})
	}
}

// anyServer returns one of the servers, which may be down.
func (c *randomRun) anyServer() *server { return c.servers[raft.ID(1+c.random.IntN(len(c.servers)))] }

// act sometimes injects or heals a fault. It then exchanges storage reports, and sleeps briefly.
func (c *randomRun) act() {
	switch s, other := c.anyServer(), c.anyServer(); c.random.IntN(40) {
	case 0:
		if s.Node != nil && len(c.running()) > 3 {
			s.crash()
		}
	case 1, 2, 3:
		c.restart(s)
	case 4:
		c.net.Cut(s.id, other.id, true)
	case 5, 6, 7:
		c.net.Cut(s.id, other.id, false)
	case 8:
		s.storage.Stall(true)
	case 9, 10, 11, 12:
		s.storage.Stall(false)
	case 13:
		if n := s.Node; n != nil {
			go n.Transfer(c.t.Context(), other.id)
		}
	case 14, 15: // without the agreement of the other servers
		if n := s.Node; n != nil {
			n.SetQuiet(800 * time.Millisecond)
			time.AfterFunc(time.Second, func() { n.SetQuiet(0) })
		}
	}
	c.sendReports(c.anyServer(), c.anyServer())
	time.Sleep(time.Duration(c.random.IntN(60)) * time.Millisecond)
}

// sendReports queues one server's storage report. It then delivers a random queued report, which may be old or a
// duplicate.
func (c *randomRun) sendReports(from, to *server) {
	if from.Node != nil && from != to {
		c.reports = append(c.reports, reportInFlight{from.id, to.id, from.StorageReport(to.id)})
	}
	if len(c.reports) > 0 {
		t := c.reports[c.random.IntN(len(c.reports))]
		if s := c.servers[t.to]; s.Node != nil {
			s.HandleStorageReport(t.from, t.text)
		}
	}
}

func (c *randomRun) restart(s *server) {
	if s.Node == nil && c.ended[s.id] == nil {
		c.start(s.id)
	}
}

// heal ends all faults, and waits until all servers have the same state.
func (c *randomRun) heal() {
	for _, a := range c.servers {
		a.storage.Stall(false)
		for _, b := range c.servers {
			c.net.Cut(a.id, b.id, false)
		}
	}
	for id := raft.ID(1); int(id) <= len(c.servers); id++ {
		c.restart(c.servers[id])
	}
	c.until("all servers have the same state", time.Minute, func() bool {
		c.noteStopped()
		synctest.Wait() // otherwise a pending command could be applied during the comparison below
		first := c.running()[0].Status()
		return !slices.ContainsFunc(c.running(), func(s *server) bool {
			st := s.Status()
			return st.Leader == raft.None || st.Leader != first.Leader || st.LastApplied != first.LastApplied || !st.Configuration.IsMember(s.id)
		})
	})
	for _, s := range c.running() {
		if got, want := s.machine.applied(), c.running()[0].machine.applied(); !slices.Equal(got, want) {
			c.t.Errorf("server %d has applied other commands (%d, the first %d): %+v", s.id, len(got), len(want), s.Status())
		}
		if foreign := s.Status().Foreign; len(foreign) > 0 {
			c.t.Errorf("server %d takes others for servers with another history: %v", s.id, foreign)
		}
	}
	for id, err := range c.ended {
		if err == ErrRolledBack {
			c.t.Errorf("server %d stopped, though its storage has never gone back", id)
		}
	}
}

// noteStopped records the servers that have stopped on their own.
func (c *randomRun) noteStopped() {
	for _, s := range c.running() {
		if err := s.Err(); err != nil {
			c.ended[s.id] = err
			s.crash()
		}
	}
}

// A command that succeeded is in the log, and one that definitely failed is not. A read sees every write that was
// acknowledged before the read began. Each request gets exactly one reply.
func TestRepliesAreCorrectUnderRandomFaults(t *testing.T) {
	eachSeed(t, 0, func(t *testing.T, c *randomRun) {
		c.start(4)
		c.start(5)
		c.untilVoters(5)
		var mu sync.Mutex
		answers, newest, executed, number := map[string]int{}, uint64(0), map[string]bool{}, 0
		for end := c.clock.Now() + 15*time.Second; c.clock.Now() < end; c.act() {
			s := c.anyServer()
			if s.Node == nil {
				continue
			}
			for range c.random.IntN(30) {
				number++
				command := fmt.Sprintf("%06d%s", number, strings.Repeat("x", c.random.IntN(1000)))
				mu.Lock()
				answers[command] = 0
				seen := newest
				mu.Unlock()
				s.ReadFunc(0, func(r ReadResult, err error) {
					if err == nil && r.Index < seen {
						t.Errorf("a read saw the state after entry %d, and entry %d was answered before", r.Index, seen)
					}
				})
				s.ProposeFunc([]byte(command), 0, func(r Result, err error) {
					mu.Lock()
					defer mu.Unlock()
					answers[command]++
					if err == nil {
						newest = max(newest, r.Index)
						executed[command] = true
					} else if errors.Is(err, ErrNoLeader) || errors.Is(err, ErrOverloaded) || strings.HasSuffix(err.Error(), "was not executed") {
						executed[command] = false
					}
				})
			}
		}
		c.heal()
		time.Sleep(ProposeTimeout)
		mu.Lock()
		defer mu.Unlock()
		applied := map[string]bool{}
		for _, command := range c.running()[0].machine.applied() {
			applied[command] = true
		}
		for command, n := range answers {
			if said, known := executed[command]; n != 1 || known && said != applied[command] {
				t.Errorf("command %.6s has %d answers. Executed: %t. The client was told: %t", command, n, applied[command], said)
			}
		}
	})
}

// Servers join and are removed, either on request or after a long absence. In the end, each server is a member or knows
// that it was removed.
func TestRandomMembershipChanges(t *testing.T) {
	eachSeed(t, 3*time.Second, func(t *testing.T, c *randomRun) {
		for end := c.clock.Now() + 30*time.Second; c.clock.Now() < end; c.act() {
			c.noteStopped()
			s, other := c.anyServer(), c.anyServer()
			switch c.random.IntN(40) {
			case 0:
				if len(c.servers) < 13 {
					c.start(raft.ID(len(c.servers) + 1))
				}
			case 1:
				if n := s.Node; n != nil && len(c.running()) > 3 {
					go func() {
						ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
						defer cancel()
						n.Remove(ctx, other.id)
					}()
				}
			default:
				if s.Node != nil {
					s.ProposeFunc(make([]byte, c.random.IntN(5000)), 0, func(Result, error) {})
				}
			}
		}
		c.heal()
		for id, err := range c.ended {
			if !errors.Is(err, ErrRemoved) {
				t.Errorf("server %d stopped: %v", id, err)
			}
		}
		c.until("enough servers vote", time.Minute, func() bool {
			c.noteStopped()
			leader := c.leader()
			return leader != nil && len(leader.Status().Configuration.Voters) == min(DefaultVoters, len(c.running()))
		})
	})
}
