package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/capacity"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/testkit/tier"
)

// pipeline_test.go: overload whose bottleneck is not the state machine.

const (
	shortDeadline = 100 * time.Millisecond
	loadSize      = 2 << 10
	// byteTime makes a disk or a link carry 1,000 commands of loadSize per second.
	byteTime = time.Millisecond / loadSize
)

type freeMachine struct{}

func (freeMachine) Apply(uint64, []byte) []byte { return nil }
func (freeMachine) Snapshot() ([]byte, error)   { return nil, nil }
func (freeMachine) Restore([]byte) error        { return nil }

// narrowStorage is a disk that takes byteTime for each byte of a command.
type narrowStorage struct{ Storage }

func (s narrowStorage) Save(save *raft.Save, done func(error)) {
	var took time.Duration
	for _, e := range save.Entries {
		took += time.Duration(len(e.Data)) * byteTime
	}
	s.Storage.Save(save, func(err error) { time.Sleep(took); done(err) })
}

// narrowLinks makes each link take byteTime for each byte.
func (c *cluster) narrowLinks() {
	free := map[[2]raft.ID]time.Duration{}
	c.net.extra = func(from, to raft.ID, frame []byte) time.Duration {
		link, now := [2]raft.ID{from, to}, c.clock.Now()
		free[link] = max(free[link], now) + time.Duration(len(frame))*byteTime
		return free[link] - now
	}
}

// startFree starts three servers whose state machines take no time.
func (c *workerCluster) startFree() {
	c.launch = func(cfg Config) (*Node, error) {
		cfg.Machine = freeMachine{}
		return StartConcurrent(cfg, &memorySnapshots{files: map[string][]byte{}})
	}
	c.formWithin(3, time.Minute)
	for _, s := range c.running() {
		c.propose(s, "opens a session")
	}
}

// closedLoop runs clients that pause after an error. It returns the successes and the failures of the last second.
func closedLoop(n *Node, clients int, d time.Duration) (succeeded, failed int) {
	var successes, failures atomic.Int64
	var all sync.WaitGroup
	command, end := make([]byte, loadSize), time.Now().Add(d)
	for client := range clients {
		all.Go(func() {
			random := rand.New(rand.NewPCG(uint64(client), 1))
			for time.Now().Before(end) {
				ctx, cancel := context.WithTimeout(context.Background(), shortDeadline)
				_, err := n.Propose(ctx, command)
				cancel()
				count := &successes
				if err != nil {
					count = &failures
				}
				if left := time.Until(end); 0 < left && left < time.Second {
					count.Add(1)
				}
				if err != nil {
					time.Sleep(shortDeadline/4 + time.Duration(random.Int64N(int64(shortDeadline/2))))
				}
			}
		})
	}
	all.Wait()
	return int(successes.Load()), int(failures.Load())
}

func atLeaderAndFollower(t *testing.T, prepare func(*workerCluster), test func(*testing.T, *workerCluster, *server)) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				prepare(c)
				c.startFree()
				s := c.leader()
				if role == "follower" {
					s = c.anyFollower()
				}
				test(t, c, s)
			})
		})
	}
}

func TestOverloadKeepsHalfOfTheBestRateAtAnyBottleneck(t *testing.T) {
	tier.Once(t)
	for name, narrow := range map[string]func(*workerCluster){
		"disk":    func(c *workerCluster) { c.configure = func(cfg *Config) { cfg.Storage = narrowStorage{cfg.Storage} } },
		"network": func(c *workerCluster) { c.narrowLinks() },
	} {
		t.Run(name, func(t *testing.T) {
			atLeaderAndFollower(t, narrow, func(t *testing.T, c *workerCluster, s *server) {
				best, _ := closedLoop(s.Node, 40, 2*time.Second)
				overloaded, _ := closedLoop(s.Node, 400, 3*time.Second)
				t.Logf("%d successes per second, and %d under overload", best, overloaded)
				if best < 400 || overloaded < best/2 {
					t.Error("too few succeed")
				}
				if again, failed := closedLoop(s.Node, 20, 2*time.Second); failed > 0 {
					t.Errorf("afterwards, %d commands succeed and %d fail", again, failed)
				}
			})
		})
	}
}

// Commands need most of their deadline, but do not queue. Some time out when the disks stall.
func TestLongLatencyIsNotTakenForOverload(t *testing.T) {
	tier.Once(t)
	for _, share := range []time.Duration{50, 80} {
		t.Run(fmt.Sprint(int(share), " percent"), func(t *testing.T) {
			atLeaderAndFollower(t, func(*workerCluster) {}, func(t *testing.T, c *workerCluster, s *server) {
				closedLoop(s.Node, 2, time.Second) // the latency is short at first
				oneWay := shortDeadline * share / 100 / 2
				if s != c.leader() {
					oneWay /= 2
				}
				c.net.mu.Lock()
				c.net.delay = oneWay - saveDelay
				c.net.mu.Unlock()
				stall := func(stalled bool) {
					for _, s := range c.running() {
						s.storage.Stall(stalled)
					}
				}
				time.AfterFunc(time.Second, func() { stall(true) })
				time.AfterFunc(1500*time.Millisecond, func() { stall(false) })
				if succeeded, failed := closedLoop(s.Node, 20, 6*time.Second); failed > 0 {
					t.Errorf("%d commands succeed, and %d fail", succeeded, failed)
				}
			})
		})
	}
}

func TestPendingCommandsAreLimitedByBytes(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.startFree()
		s, command := c.anyFollower(), make([]byte, maxCommand)
		const fit = capacity.MaxPendingBytes / (maxCommand + machine.EntryOverhead)
		c.setPartitioned(s, true)
		refused := 0
		for range fit + 10 {
			s.ProposeFunc(command, 0, func(_ Result, err error) {
				if err == errPendingBytes { // reported before ProposeFunc returns
					refused++
				}
			})
		}
		if _, err := s.Propose(t.Context(), command); !errors.Is(err, ErrOverloaded) || refused != 10 {
			t.Errorf("%d commands are refused, and the next ends with %v", refused, err)
		}
		time.Sleep(3 * ProposeTimeout)
		c.setPartitioned(s, false)
		if _, err := s.Propose(t.Context(), command); err != nil {
			t.Errorf("when the others have failed: %v", err)
		}
	})
}

func TestUnsentCommandIsDroppedWhenItsCallerLeaves(t *testing.T) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		c.three()
		s := c.anyFollower()
		c.propose(s, "opens a session")
		c.setPartitioned(s, true)
		time.Sleep(time.Second) // it has lost its leader
		var all sync.WaitGroup
		for _, command := range []string{"first", "abandoned", "second"} {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			all.Go(func() {
				if _, err := s.Propose(ctx, []byte(command)); (err != nil) != (command == "abandoned") {
					t.Errorf("%s: %v", command, err)
				}
			})
			time.Sleep(time.Millisecond)
			if command == "abandoned" {
				cancel()
			}
		}
		c.setPartitioned(s, false)
		all.Wait()
		if applied := c.awaitAgreement()[1:]; !slices.Equal(applied, []string{"first", "second"}) {
			t.Errorf("the commands are %q", applied)
		}
	})
}

func TestErrorSaysWhetherACommandCanStillBeApplied(t *testing.T) {
	cutOff := func(c *workerCluster, s *server) {
		c.setPartitioned(s, true)
		time.Sleep(time.Second) // it has lost its leader
	}
	for name, test := range map[string]struct {
		hasSession bool
		fault      func(*workerCluster, *server)
		want       error // nil if the command is uncertain
	}{
		"without a leader":             {true, cutOff, ErrNoLeader},
		"without a leader and session": {false, cutOff, ErrNoLeader},
		"behind its session":           {false, func(*workerCluster, *server) {}, ErrOverloaded},
		"sent":                         {true, func(*workerCluster, *server) {}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				c.three()
				s := c.anyFollower()
				if test.hasSession {
					c.propose(s, "opens a session")
				}
				test.fault(c, s)
				ctx, cancel := context.WithTimeout(t.Context(), time.Microsecond)
				defer cancel()
				_, err := s.Propose(ctx, []byte("late"))
				for _, kind := range []error{ErrNoLeader, ErrOverloaded} {
					if errors.Is(err, kind) != (kind == test.want) || !errors.Is(err, context.DeadlineExceeded) {
						t.Errorf("the error is %v", err)
					}
				}
				c.setPartitioned(s, false)
				c.propose(s, "later")
				if applied := c.awaitAgreement(); slices.Contains(applied, "late") != (test.want == nil) {
					t.Errorf("the commands are %q", applied)
				}
			})
		})
	}
}
