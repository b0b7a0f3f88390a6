package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
)

func TestSlowLeaderGetsEachCommandOnce(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) {
		leader := c.leader()
		before := leader.Status().LastIndex
		waits := []func() []error{c.proposeAll(leader, "own", 200)}
		time.Sleep(200 * time.Millisecond)
		waits = append(waits, c.proposeAll(c.anyFollower(), "forwarded", 50))
		for _, wait := range waits {
			if errs := wait(); len(errs) > 0 {
				t.Fatal(errs[0])
			}
		}
		if entries := leader.Status().LastIndex - before; entries != 250 {
			t.Errorf("250 commands became %d entries", entries)
		}
	})
}

func TestLeaderThatCommitsSlowlyGetsEachCommandOnce(t *testing.T) {
	withSlowApply(t, func(t *testing.T, c *workerCluster) {
		leader := c.leader()
		before := leader.Status().LastIndex
		for _, s := range c.running() {
			s.storage.Stall(true)
		}
		wait := c.proposeAll(c.anyFollower(), "forwarded", 10)
		time.Sleep(2 * time.Second)
		for _, s := range c.running() {
			s.storage.Stall(false)
		}
		if errs, entries := wait(), leader.Status().LastIndex-before; len(errs) > 0 || entries != 10 {
			t.Errorf("10 commands became %d entries, with the errors %v", entries, errs)
		}
	})
}

// losingTransport loses the first frame that contains the word "lost".
type losingTransport struct {
	Transport
	hasLost bool
}

func (l *losingTransport) Send(to raft.ID, frame []byte) bool {
	if !l.hasLost && strings.Contains(string(frame), "lost") {
		l.hasLost = true
		return true
	}
	return l.Transport.Send(to, frame)
}

// With a fast follower, the leader's replies keep coming, but only for commands that the follower has finished.
func TestLostCommandIsSentAgainWhileTheLeaderIsSlow(t *testing.T) {
	for _, followerTime := range []time.Duration{0, applyTime} {
		for _, later := range []int{0, 100} {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				c.delays = map[raft.ID]time.Duration{1: applyTime, 2: followerTime, 3: followerTime}
				c.configure = func(cfg *Config) { cfg.Transport = &losingTransport{Transport: cfg.Transport} }
				c.three()
				c.exchangeReports()
				leader, follower := c.leader(), c.anyFollower()
				c.propose(follower, "first")
				c.propose(leader, "second")
				before := leader.Status().LastIndex
				defer c.proposeAll(leader, "backlog", 200)()
				time.Sleep(applyTime)
				defer c.proposeAll(follower, "lost", 1)()
				time.Sleep(applyTime)
				for i := range later {
					follower.ProposeFunc(fmt.Append(nil, "later ", i), 0, func(Result, error) {})
					time.Sleep(applyTime)
				}
				time.Sleep(time.Duration(100-later) * applyTime)
				if entries := int(leader.Status().LastIndex - before); entries != 201+later {
					t.Errorf("with a follower that takes %v, %d commands became %d entries",
						followerTime, 201+later, entries)
				}
			})
		}
	}
}
