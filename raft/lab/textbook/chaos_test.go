package textbook

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
)

const chaosSeeds = 10 // each seed runs for a minute of virtual time

// service applies the entries of each server and makes a snapshot of every tenth. It checks that
// all servers apply the same entries in the same order (State Machine Safety, Figure 3).
type service struct {
	mu      sync.Mutex
	t       *testing.T
	history []any // the first command that was applied at each index, from 1
	at      []int // the last index that each server applied
}

func (s *service) run(i int, rf *Raft, applyCh chan ApplyMsg, from int) {
	s.mu.Lock()
	s.at[i] = from
	s.mu.Unlock()
	for {
		select {
		case msg := <-applyCh:
			s.apply(i, msg)
			if msg.CommandValid && msg.CommandIndex%10 == 0 {
				rf.Snapshot(msg.CommandIndex, fmt.Append(nil, msg.CommandIndex))
			}
		case <-rf.stop:
			return
		}
	}
}

func (s *service) apply(i int, msg ApplyMsg) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if msg.SnapshotValid {
		if string(msg.Snapshot) != fmt.Sprint(msg.SnapshotIndex) || msg.SnapshotIndex <= s.at[i] {
			s.t.Errorf("server %d at %d got a snapshot %q of %d", i, s.at[i], msg.Snapshot, msg.SnapshotIndex)
		}
		s.at[i] = msg.SnapshotIndex
		return
	}
	s.at[i]++
	if msg.CommandIndex != s.at[i] {
		s.t.Errorf("server %d applied %d after %d", i, msg.CommandIndex, s.at[i]-1)
	}
	switch {
	case s.at[i] == len(s.history)+1:
		s.history = append(s.history, msg.Command)
	case s.history[s.at[i]-1] != msg.Command:
		s.t.Errorf("server %d applied %v at %d, another %v", i, msg.Command, s.at[i], s.history[s.at[i]-1])
	}
}

// lowest returns the index that all servers have applied.
func (s *service) lowest() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	least := s.at[0]
	for _, at := range s.at {
		least = min(least, at)
	}
	return least
}

func TestChaos(t *testing.T) {
	seeds := uint64(chaosSeeds)
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { chaos(t, seed) })
		})
	}
}

// chaos runs servers for a minute with crashes, partitions, message loss and reordering. Each server is available about
// half of the time, so there is often a majority. Then the faults stop, and all servers must agree within ten seconds.
func chaos(t *testing.T, seed uint64) {
	const servers = 5
	rng := rand.New(rand.NewPCG(seed, 0))
	c := newCluster(t, servers, seed)
	defer c.kill()
	s := &service{t: t, at: make([]int, servers)}
	up := make([]bool, servers)
	start := func(i int) {
		from := 0 // the last index in the service's snapshot
		fmt.Sscan(string(c.saved[i].ReadSnapshot()), &from)
		if c.rafts[i].killed() {
			c.start(i)
		}
		up[i] = true
		go s.run(i, c.rafts[i], c.applied[i], from)
	}
	for i := range servers {
		start(i)
	}
	c.Reliable(false)
	for step := range 600 {
		for i := range servers {
			c.rafts[i].Start(step*10 + i)
		}
		switch i := rng.IntN(servers); {
		case rng.IntN(5) > 0:
		case rng.IntN(3) == 0:
			c.LongReordering(rng.IntN(2) == 0)
		case rng.IntN(2) == 0:
			c.setPartitioned(i, rng.IntN(4) == 0)
		case !up[i]:
			start(i)
		case rng.IntN(3) == 0:
			c.crash(i)
			up[i] = false
		}
		time.Sleep(time.Duration(rng.IntN(200)) * time.Millisecond)
	}
	c.Reliable(true)
	c.LongReordering(false)
	for i := range servers {
		if !up[i] {
			start(i)
		}
		c.setPartitioned(i, false)
	}
	time.Sleep(5 * time.Second)
	index, _, _ := c.leader().Start("the last")
	time.Sleep(5 * time.Second)
	if got := s.lowest(); got < index {
		t.Errorf("after ten peaceful seconds all have applied %d entries, want %d", got, index)
	}
	if index < 50 {
		t.Errorf("only %d commands were accepted: this test shows little", index)
	}
}

// setPartitioned disconnects a server from the others, or reconnects it.
func (c *cluster) setPartitioned(i int, off bool) {
	for life := 1; life <= c.life; life++ {
		for j := range c.rafts {
			c.Enable(labrpc.Link{From: i, To: j, Life: life}, !off)
			c.Enable(labrpc.Link{From: j, To: i, Life: life}, !off)
		}
	}
}
