package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A reply to a command from before a restart must not be mistaken for the reply to a new command.
func TestReplyFromBeforeARestartIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, run := newCluster(t), uint64(0)
		c.configure = func(cfg *Config) { run++; cfg.Rand = rand.New(rand.NewPCG(run, 0)) }
		c.form(2) // nothing commits unless both servers are up
		leader := c.leader()
		client := c.others(leader)[0]
		last := leader.Status().LastIndex
		client.ProposeFunc([]byte("old"), 0, func(Result, error) {})
		c.until("the leader has the command", time.Second, func() bool { return leader.Status().LastIndex > last })
		client.crash()
		time.Sleep(100 * time.Millisecond)
		r, err := c.start(client.id).Propose(t.Context(), []byte("new"))
		if err != nil || !strings.HasSuffix(string(r.Value), ":new") {
			t.Errorf("the answer to the new command: %q, %v", r.Value, err)
		}
	})
}

// A follower retries its commands while nothing can commit. If the leader rejects a retry, the original may still be
// executed, so the client must not get ErrOverloaded.
func TestOverloadedMeansNotExecuted(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		leader := c.leader()
		others := c.others(leader)
		for _, s := range others {
			s.storage.Stall(true) // nothing can commit, but heartbeats still get replies
		}
		const n = 60
		errs, done := make([]error, n), make(chan int, n)
		for i := range n {
			others[0].ProposeFunc([]byte(fmt.Sprintf("%03d", i)+strings.Repeat("x", 100_000)), 0, func(_ Result, err error) {
				errs[i] = err
				done <- i
			})
		}
		time.Sleep(2 * time.Second)
		for _, s := range others {
			s.storage.Stall(false)
		}
		for range n {
			<-done
		}
		time.Sleep(time.Second)
		executed := map[string]bool{}
		for _, command := range leader.machine.applied() {
			executed[command[:3]] = true
		}
		for i, err := range errs {
			if errors.Is(err, ErrOverloaded) && executed[fmt.Sprintf("%03d", i)] {
				t.Errorf("command %d was executed, and its client was told: %v", i, err)
			}
		}
	})
}

// A leader that has reached its limit of uncommitted bytes names that limit in the error, for local and forwarded
// commands alike.
func TestErrorNamesTheUncommittedLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.configure = func(cfg *Config) { cfg.Raft.MaxUncommittedBytes = 1000 }
		c.three()
		leader := c.leader()
		others := c.others(leader)
		for _, s := range others {
			s.storage.Stall(true) // nothing can commit
		}
		done := make(chan error, 3)
		for _, s := range []*server{leader, leader, others[0]} {
			s.ProposeFunc(make([]byte, 900), 0, func(_ Result, err error) { done <- err })
			time.Sleep(100 * time.Millisecond)
		}
		for range 2 { // two of the commands are refused; the first one is still waiting
			if err := <-done; !errors.Is(err, ErrOverloaded) || !strings.Contains(err.Error(), "not committed yet") {
				t.Errorf("refused with %v", err)
			}
		}
		for _, s := range others {
			s.storage.Stall(false)
		}
		if err := <-done; err != nil {
			t.Errorf("the first command: %v", err)
		}
	})
}
