package node

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// storageEvents collects the errors of EventStorage events.
type storageEvents struct {
	mu   sync.Mutex
	list []error
}

func (s *storageEvents) observe(e Event) {
	if e.Kind == EventStorage {
		s.mu.Lock()
		s.list = append(s.list, e.Err)
		s.mu.Unlock()
	}
}

func (s *storageEvents) are(t *testing.T, want ...error) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) != len(want) {
		t.Errorf("told %v, want %v", s.list, want)
		return
	}
	for i := range want {
		if s.list[i] != want[i] {
			t.Errorf("told %v, want %v", s.list, want)
		}
	}
}

// If a save hangs, the leader reports ErrSlowSave and transfers leadership.
func TestLeaderWithStalledStorageTransfersLeadership(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		var news storageEvents
		c.configure = func(cfg *Config) { cfg.Observer = news.observe }
		c.three()
		leader := c.leader()
		leader.storage.Stall(true)
		c.propose(leader, "the others store it")
		time.Sleep(SlowSave - 100*time.Millisecond)
		if st := leader.Status(); st.StorageSilent != 0 || st.Role != raft.Leader {
			t.Errorf("too early: silent for %v, %v", st.StorageSilent, st.Role)
		}
		c.until("another leads", time.Second, func() bool { l := c.leader(); return l != nil && l != leader })
		next := c.leader()
		if st := next.Status(); st.Role != raft.Leader || st.StorageSilent != 0 {
			t.Errorf("%+v", st)
		}
		start := c.clock.Now()
		for _, s := range c.running() {
			c.propose(s, "still works")
		}
		if took := c.clock.Now() - start; took > time.Second {
			t.Errorf("commands took %v", took)
		}
		time.Sleep(time.Minute)
		if st := leader.Status(); st.StorageSilent < time.Minute || st.Role != raft.Follower || c.leader() != next {
			t.Errorf("later: silent for %v, %v, the leader is %v", st.StorageSilent, st.Role, c.leader().id)
		}
		news.are(t, ErrSlowSave)

		leader.storage.Stall(false)
		c.until("all is well again", time.Second, func() bool {
			st := leader.Status()
			return st.StorageSilent == 0 && st.DurableIndex == st.LastIndex && st.Leader == next.id
		})
		news.are(t, ErrSlowSave, nil)
		next.crash()
		c.until("its vote elects a leader", 5*time.Second, func() bool { return c.leader() != nil })
		c.propose(leader, "with its vote and its storage")
	})
}

// A leader with stalled storage remains the leader if no other server could lead. It commits again once the stall ends.
func TestLeaderStaysIfNoOtherServerCanLead(t *testing.T) {
	for _, c := range []struct {
		name    string
		servers int
		stalled raft.ID // servers 1 (the leader) through this ID have stalled storage
		gone    raft.ID
		soon    raft.ID // this server crashes after it has stored entries that the leader lacks
	}{{"alone", 1, 1, 0, 0}, {"of two", 2, 1, 0, 0}, {"all stalled", 3, 3, 0, 0}, {"most stalled", 3, 2, 0, 0}, {"one gone", 3, 1, 3, 0},
		{"one goes soon", 5, 2, 0, 5}} {
		t.Run(c.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, k *cluster) {
				k.form(c.servers)
				leader := k.servers[1]
				if c.gone > 0 {
					k.servers[c.gone].crash()
				}
				term := leader.Status().Term
				for id := raft.ID(1); id <= c.stalled; id++ {
					k.servers[id].storage.Stall(true)
				}
				done := make(chan error, 1)
				leader.ProposeFunc([]byte("x"), k.clock.Now()+10*time.Minute, func(_ Result, err error) { done <- err })
				if c.soon > 0 {
					time.Sleep(time.Second)
					k.servers[c.soon].crash()
				}
				time.Sleep(SlowSave + 2*transferPause)
				if st := leader.Status(); st.Role != raft.Leader || st.Term != term || st.StorageSilent < SlowSave || st.Transferring != raft.None {
					t.Errorf("%v of term %d, before %d; silent for %v", st.Role, st.Term, term, st.StorageSilent)
				}
				if len(done) > 0 && c.soon == 0 {
					t.Errorf("it committed, or failed: %v", <-done)
				}
				for id := raft.ID(1); id <= c.stalled; id++ {
					k.servers[id].storage.Stall(false)
				}
				if err := <-done; err != nil {
					t.Error(err)
				}
				k.until("all is well again", time.Second, func() bool { return leader.Status().StorageSilent == 0 })
				if st := leader.Status(); st.Role != raft.Leader || st.Term != term {
					t.Errorf("afterwards %v of term %d, before %d", st.Role, st.Term, term)
				}
			})
		})
	}
}

// Time that the machine was suspended does not count towards the duration of a save.
func TestSuspensionDoesNotCountAsSlowSave(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		clock := &suspendableClock{SystemClock: c.clock}
		var news storageEvents
		c.configure = func(cfg *Config) {
			if cfg.ID == 1 {
				cfg.Clock, cfg.Observer = clock, news.observe
			}
		}
		c.three()
		leader := c.servers[1]
		if c.leader() != leader {
			t.Fatal("server 1 is to lead")
		}
		leader.storage.Stall(true)
		c.propose(leader, "x")
		time.Sleep(time.Second)
		clock.slept.Add(int64(time.Hour))
		time.Sleep(time.Second)
		news.are(t)
		if st := leader.Status(); st.StorageSilent != 0 || c.leader() != leader {
			t.Errorf("silent for %v", st.StorageSilent)
		}
		time.Sleep(SlowSave)
		news.are(t, ErrSlowSave)
	})
}

// dropsTimeoutNow is a Transport that drops all TimeoutNow messages. It counts transfer attempts in tries. Messages
// less than a second apart belong to the same attempt.
type dropsTimeoutNow struct {
	Transport
	clock Clock
	tries *atomic.Int32
	last  *atomic.Int64
}

func (d dropsTimeoutNow) Send(to raft.ID, frame []byte) bool {
	if f, err := wire.Decode(frame); err == nil && f.Kind == wire.KindRaft {
		for _, m := range f.Messages {
			if m.Type == raft.TimeoutNow {
				now := int64(d.clock.Now())
				if now-d.last.Swap(now) > int64(time.Second) {
					d.tries.Add(1)
				}
				return true
			}
		}
	}
	return d.Transport.Send(to, frame)
}

// A leadership transfer delays commands, so after a failed transfer the leader waits for transferPause.
func TestFailedTransfersAreRateLimited(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		var tries atomic.Int32
		var last atomic.Int64
		last.Store(-int64(time.Hour))
		c.configure = func(cfg *Config) { cfg.Transport = dropsTimeoutNow{cfg.Transport, c.clock, &tries, &last} }
		c.three()
		leader := c.leader()
		leader.storage.Stall(true)
		c.propose(leader, "x")
		time.Sleep(SlowSave + 2*transferPause + time.Second)
		if n := tries.Load(); n != 3 || c.leader() != leader {
			t.Errorf("%d transfers in %v; the leader is %v", n, 2*transferPause, c.leader().id)
		}
		c.propose(leader, "goes on")
	})
}

// An idle server saves its commit index, so after a restart it can apply all acknowledged commands without contacting
// its peers.
func TestCommitIsStoredWhenIdle(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		c.propose(c.leader(), "the last one today")
		time.Sleep(time.Second)
		for _, s := range c.running() {
			s.crash()
		}
		for id := range c.servers {
			s := c.start(id)
			time.Sleep(10 * time.Millisecond)
			if got := s.machine.applied(); len(got) != 1 || s.Status().Leader != raft.None {
				t.Errorf("%s has %q", id, got)
			}
			s.crash()
		}
	})
}
