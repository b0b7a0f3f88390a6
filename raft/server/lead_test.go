package server_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"tabraft/raft/server"
	"tabraft/raft/server/clustertest"
	"tabraft/raft/testkit/must"
)

// counter counts its commands. The command "slow" takes a second.
type counter struct{ n int }

func newCounter() *counter { return &counter{} }

func (c *counter) Apply(_ uint64, command []byte) []byte {
	if string(command) == "slow" {
		time.Sleep(time.Second)
	}
	c.n++
	return nil
}

func (c *counter) Snapshot() ([]byte, error) { return fmt.Append(nil, c.n), nil }
func (c *counter) Restore(data []byte) error { _, err := fmt.Sscan(string(data), &c.n); return err }

// jobs records which servers run their job.
type jobs struct {
	mu      sync.Mutex
	running []int
}

func (j *jobs) lead(s *server.Server, id int) {
	s.Lead(func(ctx context.Context) {
		j.mu.Lock()
		j.running = append(j.running, id)
		j.mu.Unlock()
		<-ctx.Done()
		j.mu.Lock()
		j.running = slices.DeleteFunc(j.running, func(other int) bool { return other == id })
		j.mu.Unlock()
	})
}

func (j *jobs) expect(t *testing.T, when string, ids ...int) {
	t.Helper()
	time.Sleep(5 * time.Second)
	j.mu.Lock()
	defer j.mu.Unlock()
	if !slices.Equal(j.running, ids) {
		t.Errorf("%s, the job runs on %v, want %v", when, j.running, ids)
	}
}

func TestJobRunsWhileItsServerLeads(t *testing.T) {
	clustertest.Run(t, 3, newCounter, func(t *testing.T, c *clustertest.Cluster[*counter]) {
		var j jobs
		first := c.Leader()
		for id := 1; id <= 3; id++ {
			j.lead(c.Server(id), id)
		}
		j.expect(t, "at first", first)
		c.Partition(first)
		time.Sleep(5 * time.Second)
		j.expect(t, "in a partition", c.Leader())
		c.Heal()
		c.Agree()
		must.Succeed(t, c.Server(first).Transfer(t.Context(), c.Server(first).Status().ID))
		j.expect(t, "after a transfer", first)
		must.Succeed(t, c.Server(first).Close())
		j.expect(t, "after Close", c.Leader())
		c.Stop(c.Leader())
		j.expect(t, "without a quorum")
	})
}

func TestJobBeginsWhenTheMachineHasCaughtUp(t *testing.T) {
	clustertest.Run(t, 1, newCounter, func(t *testing.T, c *clustertest.Cluster[*counter]) {
		c.Propose([]byte("quick"))
		go c.Server(1).Propose(t.Context(), []byte("slow"))
		time.Sleep(100 * time.Millisecond) // it is committed, and is being applied
		seen := make(chan int)
		c.Server(1).Lead(func(context.Context) { seen <- c.Machine(1).n })
		if n := <-seen; n != 2 {
			t.Errorf("the job sees %d of 2 commands", n)
		}
	})
}
