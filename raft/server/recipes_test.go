package server_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/server"
	"tabraft/raft/server/clustertest"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
)

// recipes_test.go: the leases and the watch of the Go guide.

type leases struct {
	Ticks   int            // counts the seconds in which the cluster has had a leader
	Until   map[string]int // the last tick of each lease
	changed chan struct{}  // closed at the next change
}

func newLeases() *leases { return &leases{Until: map[string]int{}, changed: make(chan struct{})} }

func (l *leases) Apply(_ uint64, command []byte) []byte {
	switch kind, argument, _ := strings.Cut(string(command), " "); {
	case kind == "renew":
		l.Until[argument] = l.Ticks + 10
	case kind == "tick" && argument == strconv.Itoa(l.Ticks):
		l.Ticks++
		maps.DeleteFunc(l.Until, func(_ string, until int) bool { return until < l.Ticks })
	}
	l.wakeWatchers()
	return nil
}

func (l *leases) Snapshot() ([]byte, error) { return json.Marshal(l) }

func (l *leases) Restore(data []byte) error {
	clear(l.Until)
	l.wakeWatchers()
	return json.Unmarshal(data, l)
}

func (l *leases) wakeWatchers() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// watch calls show with the current leases, and again at least after each change.
func watch(ctx context.Context, s *server.Server, state *leases, show func(names []string)) error {
	for {
		var names []string
		var changed chan struct{}
		err := s.ViewContext(ctx, func() { names, changed = slices.Sorted(maps.Keys(state.Until)), state.changed })
		if err != nil {
			return err
		}
		show(names)
		select {
		case <-changed:
		case <-time.After(5 * time.Second): // a server that is cut off sees no change, but its next read fails
		case <-ctx.Done():
		case <-s.Done():
		}
	}
}

func countTicks(s *server.Server, state *leases) {
	s.Lead(func(ctx context.Context) {
		for ctx.Err() == nil {
			var ticks int
			err := s.ViewContext(ctx, func() { ticks = state.Ticks })
			time.Sleep(time.Second)
			if err == nil {
				s.Propose(ctx, fmt.Append(nil, "tick ", ticks)) // a lost tick only makes the leases last longer
			}
		}
	})
}

func TestManualShowsTheRecipes(t *testing.T) {
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	source := words(doctest.Read(t, "raft/server/recipes_test.go"))
	for _, block := range doctest.Blocks(t) {
		if !strings.Contains(source, words(block)) {
			t.Errorf("this file does not contain:\n%s", block)
		}
	}
}

func hasLease(t *testing.T, c *clustertest.Cluster[*leases], name string) (has bool) {
	leader := c.Leader()
	must.Succeed(t, c.Server(leader).View(func() { _, has = c.Machine(leader).Until[name] }))
	return has
}

func TestLeaseOutlastsAnOutageAndThenExpires(t *testing.T) {
	clustertest.Run(t, 3, newLeases, func(t *testing.T, c *clustertest.Cluster[*leases]) {
		c.OnStart(func(id int) {
			countTicks(c.Server(id), c.Machine(id))
			countTicks(c.Server(id), c.Machine(id)) // overlapping jobs must not shorten a lease
		})
		c.Propose([]byte("renew Mia"))
		time.Sleep(4 * time.Second)
		c.Stop(1)
		c.Stop(2)
		time.Sleep(time.Minute)
		c.Start(1)
		c.Leader()
		time.Sleep(5 * time.Second)
		if !hasLease(t, c, "Mia") {
			t.Error("the lease has ended after 9 s with a leader")
		}
		time.Sleep(4 * time.Second)
		if hasLease(t, c, "Mia") {
			t.Error("the lease lasts after 13 s with a leader")
		}
	})
}

func TestWatchSeesCommandsThatASnapshotReplaces(t *testing.T) {
	clustertest.Run(t, 3, newLeases, func(t *testing.T, c *clustertest.Cluster[*leases]) {
		leader := c.Leader()
		follower := leader%3 + 1
		s, state, counts, ended := c.Server(follower), c.Machine(follower), make(chan int, 100), make(chan error)
		go func() { ended <- watch(t.Context(), s, state, func(names []string) { counts <- len(names) }) }()
		<-counts
		c.Propose([]byte("renew first"))
		if count := <-counts; count != 1 {
			t.Errorf("the watcher sees %d of 1 leases", count)
		}
		c.Partition(follower)
		for i := range 30 {
			c.Propose(fmt.Append(nil, "renew ", i))
		}
		_, err := c.Server(leader).Snapshot(t.Context())
		must.Succeed(t, err)
		c.Heal()
		c.Agree()
		time.Sleep(time.Second)
		if len(counts) != 1 || <-counts != 31 {
			t.Error("the snapshot has not woken the watcher once")
		}
		c.Partition(follower)
		if err := <-ended; !errors.Is(err, server.ErrNoLeader) {
			t.Errorf("behind a partition, the watch ends with %v", err)
		}
	})
}
