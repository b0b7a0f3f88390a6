package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
	"tabraft/raft/wire"
)

// lowBandwidthPort limits each link to a number of bytes per round trip, like the mesh's flow control window. Large
// frames are fragmented, and each fragment counts as activity at both ends. If loose is set, short Raft messages
// overtake large frames.
func (d distantNetwork) lowBandwidthPort(c *cluster, window int, loose bool) {
	c.net.mu.Lock() // servers may be running
	defer c.net.mu.Unlock()
	if loose {
		c.net.unordered = wire.MayOvertake
	}
	const part = 16 << 10
	jitter, free := c.net.extra, map[[2]raft.ID]time.Duration{}
	heard := func(after time.Duration, by, from raft.ID) {
		time.AfterFunc(after, func() {
			c.net.mu.Lock()
			port := c.net.ports[by]
			c.net.mu.Unlock()
			if port != nil { // the server is running
				port.node.Heard(from)
			}
		})
	}
	c.net.extra = func(from, to raft.ID, frame []byte) time.Duration {
		late := jitter(from, to, frame)
		if loose && wire.MayOvertake(frame) {
			return late
		}
		line, now := [2]raft.ID{from, to}, c.clock.Now()
		begins := max(0, free[line]-now)
		takes := func(bytes int) time.Duration {
			return begins + time.Duration(bytes)*d.roundTrip/time.Duration(window)
		}
		free[line] = now + takes(len(frame))
		for bytes := part; bytes < len(frame); bytes += part {
			heard(late+c.net.delay+takes(bytes), to, from)
			heard(late+c.net.delay+takes(bytes)+d.roundTrip/2, from, to)
		}
		return late + takes(len(frame))
	}
}

// Three members each write three 64 KB values at once. All writes succeed and are logged once, and the leader does not
// change, even if votes and heartbeats queue behind the values. The smallest window models the throughput of a link
// with 5% packet loss.
func TestLargeValuesOverHighLatencyLinks(t *testing.T) {
	tier.Once(t)
	const ms = time.Millisecond
	for _, line := range []struct {
		roundTrip time.Duration
		window    int
	}{{20 * ms, 64 << 10}, {100 * ms, 64 << 10}, {300 * ms, 64 << 10}, {800 * ms, 64 << 10}, {200 * ms, 6 << 10}} {
		for _, loose := range []bool{true, false} {
			if !loose && line.window < 64<<10 {
				continue // without overtaking, as in older versions, heartbeats would arrive too late on this link
			}
			t.Run(fmt.Sprintf("%v,window=%d,loose=%v", line.roundTrip, line.window, loose), func(t *testing.T) {
				withCluster(t, func(t *testing.T, c *cluster) {
					d := distantNetwork{line.roundTrip, 0}
					d.install(c, 1)
					d.lowBandwidthPort(c, line.window, loose)
					c.formWithin(3, 10*time.Second)
					time.Sleep(2 * time.Second)
					term, last, began := c.term(), c.awaitLeader().Status().LastIndex, c.clock.Now()
					results := make(chan error, 9)
					for _, s := range c.running() {
						for range 3 {
							s.ProposeFunc(make([]byte, 64<<10), 0, func(_ Result, err error) { results <- err })
						}
					}
					for range 9 {
						if err := <-results; err != nil {
							t.Error(err)
						}
					}
					t.Logf("nine values took %v", c.clock.Now()-began)
					if terms, entries := c.term()-term, c.leader().Status().LastIndex-last; terms != 0 || entries != 9 {
						t.Errorf("%d new terms, %d entries", terms, entries)
					}
				})
			})
		}
	}
}

// A new member receives a 10 MB snapshot within 15 s, with a round trip of 200 ms. Meanwhile no write takes more than a
// second.
func TestLargeSnapshotOverAHighLatencyLink(t *testing.T) {
	tier.Once(t)
	withCluster(t, func(t *testing.T, c *cluster) {
		d := distantNetwork{200 * time.Millisecond, 0}
		d.install(c, 1)
		d.lowBandwidthPort(c, 512<<10, true)
		c.formWithin(3, 10*time.Second)
		for range 80 {
			c.propose(c.leader(), strings.Repeat("x", 128<<10))
		}
		if _, err := c.leader().Snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.propose(c.leader(), "x")
		term, began := c.term(), c.clock.Now()
		joined := c.start(4)
		slowest := time.Duration(0)
		for joined.machine.restores() == 0 && c.clock.Now()-began < time.Minute {
			asked := c.clock.Now()
			c.propose(c.leader(), "y")
			slowest = max(slowest, c.clock.Now()-asked)
		}
		t.Logf("the snapshot took %v, a command meanwhile %v at most", c.clock.Now()-began, slowest)
		if took := c.clock.Now() - began; took > 15*time.Second || slowest > time.Second || c.term() != term {
			t.Error("that is too long")
		}
	})
}

// A distant server joins a single-server cluster. The leader sends the snapshot and the later entries only once, even
// though heartbeats overtake them.
func TestDistantMemberReceivesEachEntryOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		d := distantNetwork{200 * time.Millisecond, 0}
		d.install(c, 1)
		d.lowBandwidthPort(c, 192<<10, true)
		line, sent := c.net.extra, 0
		c.net.extra = func(from, to raft.ID, frame []byte) time.Duration {
			if to == 2 {
				sent += len(frame)
			}
			return line(from, to, frame)
		}
		creator := c.start(1)
		const count, size = 200, 16 << 10
		for i := range count {
			c.propose(creator, strings.Repeat("x", size))
			if i == count/4 {
				if _, err := creator.Snapshot(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
		}
		c.start(2)
		took := c.untilVotersWithin(2, time.Minute)
		t.Logf("%d KB in %v", sent>>10, took)
		if sent > count*size*11/10 {
			t.Errorf("%d KB were sent for %d KB", sent>>10, count*size>>10)
		}
	})
}
