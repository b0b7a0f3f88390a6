//go:build !js

package tab

import (
	"flag"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/signaling"
)

var changesFlag = flag.Int("changes", 300, "how often a lock changes its owner in the test with faults")

func wantedChanges() int {
	if testing.Short() {
		return min(*changesFlag, 60)
	}
	return *changesFlag
}

// fencedResource is an external resource that a lock protects. It rejects any fencing token lower than the highest that
// it has seen.
type fencedResource struct {
	mu      sync.Mutex
	highest uint64
	owners  map[uint64]raft.ID // keyed by fencing token
	refused int
}

func (g *fencedResource) use(t *testing.T, fence uint64, by raft.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if was, used := g.owners[fence]; used && was != by {
		t.Errorf("%s and %s have the lock with the number %d", was, by, fence)
	}
	g.owners[fence] = by
	if fence < g.highest {
		g.refused++
		return
	}
	g.highest = fence
}

func (g *fencedResource) changes() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.owners)
}

// Pages compete for a lock while they are suspended, crashed and killed, and some keep working long after losing the
// lock. No two pages use the same fencing token. Writes that check the lock are applied in token order, and those of a
// former holder are rejected.
func TestLockUnderFaults(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		u := &lockUsers{t: t, fencedResource: fencedResource{owners: map[uint64]raft.ID{}}, writes: map[uint64]uint64{},
			done: make(chan struct{})}
		all := w.tabs(5, "broadcast")
		for _, s := range all {
			u.start(s)
		}
		faults := w.disturb(all, func() bool { return u.changes() < wantedChanges() }, u.start)
		close(u.done)
		u.running.Wait()
		last := uint64(0)
		for _, index := range slices.Sorted(maps.Keys(u.writes)) {
			if u.writes[index] < last {
				t.Errorf("entry %d was written with the number %d, after one with %d", index, u.writes[index], last)
			}
			last = u.writes[index]
		}
		t.Logf("%d changes of owner, %d pages suspended, %d crashed, %d killed. %d writes, %d by former holders refused, as %d uses outside",
			u.changes(), faults[0], faults[1], faults[2], len(u.writes), u.mismatches, u.refused)
	})
}

// disturb suspends, crashes and kills tabs for as long as more() returns true, and returns the count of each kind of
// fault. It reopens each killed tab, and passes the new server to again().
func (w *world) disturb(all []*testServer, more func() bool, again func(*testServer)) (faults [3]int) {
	random := rand.New(rand.NewPCG(11, uint64(*changesFlag)))
	pause := func(most int) { time.Sleep(time.Duration(random.IntN(most)) * time.Millisecond) }
	for more() {
		pause(500)
		i, fault := random.IntN(len(all)), random.IntN(len(faults))
		s := all[i]
		faults[fault]++
		switch fault {
		case 0: // the tab is suspended, possibly until its ephemeral keys expire
			s.tab.Freeze()
			pause(15_000)
			s.tab.Thaw()
		case 1:
			s.Crash()
			pause(3000)
			s.Restart() // fails if the server has already restarted automatically
		case 2: // the tab goes silent without closing its connections
			s.tab.Kill()
			s.Crash()
			pause(15_000)
			all[i] = w.start(signaling.KindTab, s.home)
			again(all[i])
		}
	}
	return faults
}

// lockUsers are the users of one lock, one in each page.
type lockUsers struct {
	fencedResource
	t          *testing.T
	running    sync.WaitGroup
	done       chan struct{}
	writes     map[uint64]uint64 // the fencing token of each write, by log index
	mismatches int               // the number of rejected writes by former holders
}

// start makes a page acquire the lock repeatedly until the page is killed.
func (u *lockUsers) start(s *testServer) {
	random := rand.New(rand.NewPCG(uint64(s.id), 5))
	u.running.Go(func() {
		for !isClosed(u.done) && !s.tab.Killed() {
			l, err := s.Lock("l")
			if err != nil {
				time.Sleep(200 * time.Millisecond)
				continue
			}
			select {
			case <-l.Held():
				u.hold(s, l, random)
			case <-l.Lost():
			case <-u.done:
			}
			l.Unlock()
		}
	})
}

// hold uses the protected resource a few times, without checking whether the lock has been lost.
func (u *lockUsers) hold(s *testServer, l *Lock, random *rand.Rand) {
	for range 1 + random.IntN(3) {
		u.use(u.t, l.Fence(), s.id)
		a, err := s.doSync(kv.Command{Op: kv.Update, Batch: &kv.Batch{Checks: []kv.Check{l.Check()},
			Writes: []kv.Write{{Key: "x", Value: s.id.String()}}}})
		u.mu.Lock()
		if err == nil {
			u.writes[a.Index] = l.Fence()
		} else if err.Code == CodeMismatch {
			u.mismatches++
		}
		u.mu.Unlock()
		most := 20
		if random.IntN(30) == 0 {
			most = 20_000
		}
		time.Sleep(time.Duration(random.IntN(most)) * time.Millisecond)
	}
}

// While pages are suspended, crashed and killed, they transfer units between two accounts. The Update that makes a
// transfer also increments a counter. Each transfer is applied once, the total is conserved, and no read is stale.
func TestUpdatesUnderFaults(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		all := w.tabs(5, "broadcast")
		all[0].must(kv.Command{Op: kv.Update, Batch: &kv.Batch{Writes: []kv.Write{{Key: "a", Value: "100"}, {Key: "b", Value: "100"}, {Key: "n", Value: "0"}}}})
		var mu sync.Mutex
		moves, newest, uncertain := map[int]uint64{}, 0, 0 // moves maps each counter value to its log index
		var running sync.WaitGroup
		done := make(chan struct{})
		move := func(s *testServer, random *rand.Rand) {
			mu.Lock()
			before := newest
			mu.Unlock()
			var is [3]int
			for i, key := range []string{"n", "a", "b"} {
				a, err := s.doSync(get(key))
				if err != nil {
					time.Sleep(100 * time.Millisecond)
					return
				}
				is[i], _ = strconv.Atoi(*a.Value)
			}
			if is[0] < before {
				t.Errorf("a read sees %d moves, and %d were answered before", is[0], before)
			}
			amount := random.IntN(10) - 5
			c := kv.Command{Op: kv.Update, Batch: &kv.Batch{}}
			for i, key := range []string{"n", "a", "b"} {
				c.Batch.Checks = append(c.Batch.Checks, kv.Check{Key: key, Value: strconv.Itoa(is[i])})
				c.Batch.Writes = append(c.Batch.Writes, kv.Write{Key: key, Value: strconv.Itoa(is[i] + []int{1, amount, -amount}[i])})
			}
			a, err := s.doSync(c)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil && moves[is[0]+1] != 0:
				t.Errorf("the entries %d and %d both made move %d", moves[is[0]+1], a.Index, is[0]+1)
			case err == nil:
				moves[is[0]+1], newest = a.Index, max(newest, is[0]+1)
			case err.Code == CodeUncertain || err.Code == CodeStopped:
				uncertain++
			}
		}
		start := func(s *testServer) {
			random := rand.New(rand.NewPCG(uint64(s.id), 6))
			running.Go(func() {
				for !isClosed(done) && !s.tab.Killed() {
					move(s, random)
					time.Sleep(time.Duration(random.IntN(2000)) * time.Millisecond)
				}
			})
		}
		for _, s := range all {
			start(s)
		}
		more := func() bool { mu.Lock(); defer mu.Unlock(); return len(moves) < wantedChanges() }
		faults := w.disturb(all, more, start)
		close(done)
		running.Wait()
		value := func(key string) int { n, _ := strconv.Atoi(*all[0].must(get(key)).Value); return n }
		if n := value("n"); n < len(moves) || n > len(moves)+uncertain {
			t.Errorf("%d moves were made, %d were answered and %d are uncertain", n, len(moves), uncertain)
		}
		if a, b := value("a"), value("b"); a+b != 200 {
			t.Errorf("%d and %d are left of 200", a, b)
		}
		t.Logf("%d moves, %d uncertain, %v faults", len(moves), uncertain, faults)
	})
}
