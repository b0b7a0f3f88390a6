package node

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

// These tests play a careless application, which overwrites everything that it has passed to a node or got from one.

// reusingMachine returns all results in one buffer.
type reusingMachine struct {
	*list
	buffer []byte
}

func (m *reusingMachine) Apply(index uint64, command []byte) []byte {
	m.buffer = append(m.buffer[:0], m.list.Apply(index, command)...)
	return m.buffer
}

// echoingDatabase returns the commands themselves as its results.
type echoingDatabase struct{ *listOnDisk }

func (m echoingDatabase) ApplyBatch(commands []Command, checkpoint []byte) ([][]byte, error) {
	results, err := m.listOnDisk.ApplyBatch(commands, checkpoint)
	for i := range results {
		results[i] = commands[i].Data
	}
	return results, err
}

func startWithWorker(cfg Config) (*Node, error) {
	return StartConcurrent(cfg, &memorySnapshots{files: map[string][]byte{}})
}

// withEachExecutor runs a test on three servers with a reusingMachine, after Start and after StartConcurrent.
func withEachExecutor(t *testing.T, test func(t *testing.T, c *workerCluster)) {
	for name, start := range map[string]func(Config) (*Node, error){"inline": Start, "worker": startWithWorker} {
		t.Run(name, func(t *testing.T) {
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				c.launch = func(cfg Config) (*Node, error) {
					cfg.Machine = &reusingMachine{list: cfg.Machine.(*list)}
					return start(cfg)
				}
				c.form(3)
				c.exchangeReports()
				test(t, c)
			})
		})
	}
}

// erase zeroes the elements of all slices and maps that a caller can reach from a value.
func erase(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			erase(v.Field(i))
		}
	case reflect.Slice:
		for i := range v.Len() {
			erase(v.Index(i))
		}
		v.Clear()
	case reflect.Map:
		v.Clear()
	}
}

func TestCallerMayReuseItsCommand(t *testing.T) {
	withEachExecutor(t, func(t *testing.T, c *workerCluster) {
		var want, abandoned []string
		buffer := make([]byte, 0, 64)
		next := func() []byte {
			want = append(want, fmt.Sprintf("command %03d", len(want)))
			return append(buffer, want[len(want)-1]...)
		}
		for _, s := range c.running() {
			// The first calls return before the session is open, the next before the commit, and the last after it.
			for timeout := linkDelay / 4; timeout < time.Second; timeout *= 2 {
				s.ProposeFunc(next(), 0, func(Result, error) {})
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				if _, err := s.Propose(ctx, next()); err != nil {
					abandoned = append(abandoned, want[len(want)-1])
				}
				cancel()
			}
		}
		got := c.awaitAgreement()
		wasDropped := func(command string) bool {
			return slices.Contains(abandoned, command) && !slices.Contains(got, command)
		}
		if want = slices.DeleteFunc(want, wasDropped); !slices.Equal(got, want) {
			t.Errorf("applied %q, want %q", got, want)
		}
	})
}

func TestApplyMayReuseItsResult(t *testing.T) {
	withEachExecutor(t, func(t *testing.T, c *workerCluster) {
		for _, s := range c.running() {
			c.mustProposeAll(s, s.id.String(), 20)
		}
	})
}

func TestCallerMayChangeTheResultOfADatabase(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.launch = func(cfg Config) (*Node, error) {
			cfg.Machine = echoingDatabase{&listOnDisk{list: cfg.Machine.(*list), c: &diskCluster{}, file: &databaseFile{}}}
			return startWithWorker(cfg)
		}
		s := c.start(1)
		result, err := s.Propose(t.Context(), []byte("command"))
		must.Succeed(t, err)
		before := fmt.Sprint(s.Entries(result.Index, result.Index))
		clear(result.Value)
		if after := fmt.Sprint(s.Entries(result.Index, result.Index)); after != before {
			t.Errorf("the log had %s, and now has %s", before, after)
		}
	})
}

func TestCallerMayChangeStatusAndEntries(t *testing.T) {
	withEachExecutor(t, func(t *testing.T, c *workerCluster) {
		leader := c.awaitLeader()
		c.mustProposeAll(leader, "command", 3)
		leader.Stop() // so that only the test can change anything
		leader.foreign = map[raft.ID]uint64{7: 8}
		leader.membership.due = map[raft.ID]time.Duration{2: time.Hour}
		leader.recovery.Waiting, leader.recovery.Mismatched = []raft.ID{2}, []raft.ID{3}
		for _, get := range []func() any{
			func() any { return leader.Status() },
			func() any { return leader.Entries(1, 100) },
		} {
			before := fmt.Sprintf("%+v", get())
			erase(reflect.ValueOf(get()))
			if after := fmt.Sprintf("%+v", get()); after != before {
				t.Errorf("the server had\n%s\nand now has\n%s", before, after)
			}
		}
	})
}

func TestCallsDoNothingIfTheirContextHasEnded(t *testing.T) {
	withEachExecutor(t, func(t *testing.T, c *workerCluster) {
		time.Sleep(time.Second)
		leader, follower := c.awaitLeader(), c.anyFollower()
		before := leader.Status()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		errs := map[string]error{"Remove": leader.Remove(ctx, follower.id)}
		_, errs["Propose"] = leader.Propose(ctx, []byte("command"))
		_, errs["Snapshot"] = leader.Snapshot(ctx)
		errs["Transfer"] = leader.Transfer(ctx, follower.id)
		for call, err := range errs {
			if !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", call, err)
			}
		}
		time.Sleep(5 * time.Second)
		if after := leader.Status(); after.LastIndex != before.LastIndex || after.SnapshotIndex != before.SnapshotIndex {
			t.Errorf("the server had\n%+v\nand now has\n%+v", before.View, after.View)
		}
	})
}
