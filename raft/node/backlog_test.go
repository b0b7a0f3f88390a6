package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

// backlogCase is what a server has missed. On the links of behindOnASlowLink, each takes over 15 s to arrive.
type backlogCase struct {
	name          string
	entries, size int
	isCompacted   bool
}

var backlogCases = []backlogCase{
	{"small entries", 400, 1 << 10, false},
	{"large entries", 3, 128 << 10, false},
	{"snapshot", 3, 128 << 10, true},
}

// behindOnASlowLink starts a server that lacks a backlog, whose last command is "last". Two others are the quorum.
func (c *cluster) behindOnASlowLink(b backlogCase, isNew bool) (leader, behind *server) {
	d := distantNetwork{100 * time.Millisecond, 0}
	d.install(c, 1)
	c.formWithin(3, 10*time.Second)
	leader = c.leader()
	id := c.others(leader)[0].id
	if isNew {
		id = 4
	} else {
		c.others(leader)[0].crash()
	}
	for range b.entries {
		c.propose(leader, strings.Repeat("x", b.size))
	}
	if b.isCompacted {
		_, err := leader.Snapshot(c.t.Context())
		must.Succeed(c.t, err)
	}
	c.propose(leader, "last")
	d.lowBandwidthPort(c, 2<<10, true)
	return leader, c.start(id)
}

// emptyLinks stops all servers, and waits for the frames that are still queued.
func (c *cluster) emptyLinks() {
	for _, s := range c.running() {
		s.crash()
	}
	time.Sleep(time.Hour)
}

func forEachBacklog(t *testing.T, test func(t *testing.T, c *cluster, leader, behind *server)) {
	for _, b := range backlogCases {
		for _, isNew := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s,new=%v", b.name, isNew), func(t *testing.T) {
				withCluster(t, func(t *testing.T, c *cluster) {
					leader, behind := c.behindOnASlowLink(b, isNew)
					t.Cleanup(c.emptyLinks)
					test(t, c, leader, behind)
				})
			})
		}
	}
}

// A read does not fail for lack of a leader while the leader is sending what the read needs.
func TestReadWaitsWhileItsDataArrives(t *testing.T) {
	forEachBacklog(t, func(t *testing.T, c *cluster, _, behind *server) {
		began := c.clock.Now()
		if !c.seen(behind, "last") {
			t.Error("a stale read")
		}
		if took := c.clock.Now() - began; took < 2*ProposeTimeout {
			t.Errorf("the backlog arrived in %v, which tests no timeout", took)
		}
	})
}

// A follower still receives heartbeats and some entries from a leader that does not hear it. Its read must fail.
func TestReadFailsWhenItsDataStopsArriving(t *testing.T) {
	for _, deafAfter := range []time.Duration{0, time.Second, 7 * time.Second} {
		t.Run(deafAfter.String(), func(t *testing.T) {
			forEachBacklog(t, func(t *testing.T, c *cluster, leader, behind *server) {
				done := make(chan error, 1)
				behind.ReadFunc(0, func(_ ReadResult, err error) { done <- err })
				time.Sleep(deafAfter)
				c.net.Cut(behind.id, leader.id, true)
				// What is already on the link arrives for a few more seconds.
				c.until("the read ends", 4*ProposeTimeout, func() bool {
					c.propose(leader, "more")
					return len(done) > 0
				})
				if err := <-done; !errors.Is(err, ErrNoLeader) {
					t.Errorf("the read ended with %v", err)
				}
			})
		})
	}
}

// fullDisk has no room for the last byte of a snapshot file.
type fullDisk struct{ SnapshotStore }

func (d fullDisk) Create(write func(io.Writer) (string, error)) error {
	if _, err := write(io.Discard); err != nil {
		return err
	}
	return errors.New("no space left on device")
}

// After StartConcurrent, a snapshot is a file, and the leader's answers queue behind its blocks. A read waits for the
// download, but not for one attempt after another.
func TestReadWaitsForOneDownloadOfASnapshotFile(t *testing.T) {
	for name, want := range map[string]error{"stored": nil, "disk is full": ErrNoLeader} {
		t.Run(name, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				t.Cleanup(c.emptyLinks)
				c.configure = func(cfg *Config) { cfg.SnapshotBytes = -1 }
				c.net.extra = func(_, _ raft.ID, _ []byte) time.Duration { return 0 }
				c.three()
				leader := c.leader()
				away := c.others(leader)[0]
				away.crash()
				for range 64 {
					c.propose(leader, strings.Repeat("x", 32<<10))
				}
				time.Sleep(time.Second)
				c.mustSnapshot(leader)
				isFull := want != nil
				// With a full disk the answers overtake the blocks, so that the leader's silence does not end the read.
				distantNetwork{roundTrip: 100 * time.Millisecond}.lowBandwidthPort(c.cluster, 6<<10, isFull)
				if isFull {
					c.launch = func(cfg Config) (*Node, error) {
						return StartConcurrent(cfg, fullDisk{c.stores[away.id]})
					}
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				began := c.clock.Now()
				_, err := c.start(away.id).Read(ctx)
				if took := c.clock.Now() - began; !errors.Is(err, want) || took < 2*ProposeTimeout {
					t.Errorf("after %v: %v, want %v", took, err, want)
				}
			})
		})
	}
}
