package node

import (
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/testkit/must"
)

// stallingMachine is a state machine whose Apply waits while stalled is set.
type stallingMachine struct {
	StateMachine
	stalled *atomic.Bool
}

func (m stallingMachine) Apply(index uint64, command []byte) []byte {
	for m.stalled.Load() {
		time.Sleep(100 * time.Millisecond)
	}
	return m.StateMachine.Apply(index, command)
}

// withStalls runs a test with a cluster whose servers exchange storage reports, and whose state machines can stall.
func withStalls(t *testing.T, size int, test func(*testing.T, *workerCluster, *[6]atomic.Bool, func() []Event)) {
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		var stalled [6]atomic.Bool
		var mu sync.Mutex
		var events []Event
		c.launch = func(cfg Config) (*Node, error) {
			cfg.Machine, cfg.SnapshotBytes = stallingMachine{cfg.Machine, &stalled[cfg.ID]}, -1
			cfg.Observer = func(e Event) {
				if e.Kind == EventSlowApply {
					mu.Lock()
					defer mu.Unlock()
					events = append(events, e)
				}
			}
			return StartConcurrent(cfg, &memorySnapshots{files: map[string][]byte{}})
		}
		c.form(size)
		c.exchangeReports()
		c.propose(c.leader(), "first")
		c.awaitAgreement()
		all := c.running()
		for _, from := range all {
			for _, to := range all {
				if from != to {
					go report(from.Node, to.Node)
				}
			}
		}
		defer func() {
			for i := range stalled {
				stalled[i].Store(false)
			}
		}()
		test(t, c, &stalled, func() []Event {
			mu.Lock()
			defer mu.Unlock()
			return slices.Clone(events)
		})
	})
}

// report passes one server's storage report to another server every second, until either server stops.
func report(from, to *Node) {
	for ; from.Err() == nil && to.Err() == nil; time.Sleep(time.Second) {
		_ = to.HandleStorageReport(from.cfg.ID, from.StorageReport(raft.None)) // the report is well-formed
	}
}

// The follower proposes more commands than the leader may queue for Apply. The third server is down.
func TestLeaderWhoseApplyHangsHandsOver(t *testing.T) {
	withStalls(t, 3, func(t *testing.T, c *workerCluster, stalled *[6]atomic.Bool, seen func() []Event) {
		leader := c.leader()
		c.anyFollower().crash()
		follower := c.anyFollower()
		stalled[leader.id].Store(true)
		c.mustProposeAll(follower, strings.Repeat("x", 150_000), 64)
		if st := leader.Status(); c.leader() != follower || st.ApplySilent < slowApply ||
			follower.Status().ApplySilent > 0 {
			t.Fatalf("server %d leads, and the old leader's Apply has taken %v", c.leader().id, st.ApplySilent)
		}
		stalled[leader.id].Store(false)
		if all := c.awaitAgreement(); len(all) != 65 || leader.Status().ApplySilent > 0 {
			t.Errorf("%d commands are applied, and Apply has taken %v", len(all), leader.Status().ApplySilent)
		}
		if e := seen(); len(e) != 3 || e[0].Err == nil || e[1].Peer != follower.id || e[2].Err != nil {
			t.Errorf("the events are %v", e)
		}
	})
}

func TestLeadershipLeavesAllServersWhoseApplyHangs(t *testing.T) {
	withStalls(t, 5, func(t *testing.T, c *workerCluster, stalled *[6]atomic.Bool, _ func() []Event) {
		for id := range 4 {
			stalled[id+1].Store(true)
		}
		c.propose(c.servers[5], "second")
		healthyLeads := func() bool { return c.leader() == c.servers[5] }
		c.until("the healthy server leads", 2*slowApply, healthyLeads)
		must.Succeed(t, c.servers[5].Transfer(t.Context(), 1))
		c.until("the healthy server leads again", 2*slowApply, healthyLeads)
	})
}

func TestApplyThatHangsEverywhereCausesNoElection(t *testing.T) {
	withStalls(t, 3, func(t *testing.T, c *workerCluster, stalled *[6]atomic.Bool, seen func() []Event) {
		defer c.expectNoElection()()
		for i := range stalled {
			stalled[i].Store(true)
		}
		c.leader().ProposeFunc([]byte("second"), 0, func(Result, error) {})
		time.Sleep(4 * slowApply)
		if len(seen()) != 3 {
			t.Errorf("the events are %v", seen())
		}
	})
}

// slowReader is a Streamer that pauses after each block of a snapshot that it reads.
type slowReader struct {
	streamingMachine
	pause time.Duration
}

func (m slowReader) RestoreStream(r io.Reader) error {
	var data strings.Builder
	for {
		_, err := io.CopyN(&data, r, machine.BlockSize)
		time.Sleep(m.pause)
		if err != nil {
			return m.Restore([]byte(data.String()))
		}
	}
}

func TestSlowStartIsReportedAsAHangOnlyWithoutProgress(t *testing.T) {
	const restoring, replaying, hangs, done = "restoring ", "replaying ", "hangs ", "done "
	for _, test := range []struct {
		perBlock, perCommand time.Duration
		want                 string
	}{
		{perBlock: stalledRestore / 2, want: restoring + done},
		{perBlock: stalledRestore / 2, perCommand: time.Second, want: restoring + done},
		{perBlock: 2 * stalledRestore, want: restoring + hangs + done},
		{perCommand: time.Second, want: replaying + done},
		{perCommand: 2 * slowApply, want: hangs + done},
	} {
		withWorkers(t, func(t *testing.T, c *workerCluster) {
			c.form(1)
			s, got := c.leader(), ""
			c.mustProposeAll(s, strings.Repeat("x", machine.BlockSize), 3)
			c.mustSnapshot(s)
			c.mustProposeAll(s, "in the log", 10)
			time.Sleep(2 * commitPause)
			s.crash()
			c.launch = func(cfg Config) (*Node, error) {
				machine := &tunableMachine{list: cfg.Machine.(*list), delay: test.perCommand}
				cfg.Machine = slowReader{streamingMachine{machine}, test.perBlock}
				cfg.Observer = func(e Event) {
					switch {
					case e.Kind == EventLoading && e.Size > 0:
						got += restoring
					case e.Kind == EventLoading:
						got += replaying
					case e.Kind == EventSlowApply && e.Err != nil:
						got += hangs
					case e.Kind == EventSlowApply:
						got += done
					}
				}
				return StartConcurrent(cfg, c.stores[1])
			}
			c.start(1)
			time.Sleep(4*test.perBlock + 10*test.perCommand + time.Second)
			s.crash()
			if got != test.want {
				t.Errorf("%+v: the events are %q", test, got)
			}
		})
	}
}
