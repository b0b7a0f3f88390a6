package room

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
	"tabraft/raft/testkit/must"
)

// slowDisk is a Store on which each save takes the given time.
type slowDisk time.Duration

func (d slowDisk) Save(_, _ []byte) { time.Sleep(time.Duration(d)) }

// loneLeader is a Raft that saves while it holds its lock. The lock is a channel, because virtual time stands still
// while a goroutine waits for a mutex. Its commands say how it behaves.
type loneLeader struct {
	lock      chan struct{}
	persister *tester.Persister
	term      int
}

func (rf *loneLeader) GetState() (int, bool) {
	rf.lock <- struct{}{}
	defer func() { <-rf.lock }()
	return rf.term, true
}

func (rf *loneLeader) Start(command any) (int, int, bool) {
	rf.lock <- struct{}{}
	defer func() { <-rf.lock }()
	switch command {
	case "refuse":
		return -1, -1, false
	case "refuse between two terms":
		rf.term++
		return -1, rf.term, false
	case "keep the lock":
		rf.persister.Save(nil, nil)
		time.Sleep(time.Minute)
	default:
		for i := range byte(30) {
			rf.persister.Save([]byte{i}, nil)
		}
	}
	return 1, rf.term, true
}

func (rf *loneLeader) Kill() {}

// withLoneLeader runs a test in virtual time. It fails if any digest is Blocked, unless the test returns true.
func withLoneLeader(t *testing.T, save time.Duration, test func(s *Server, last func() Digest) (blocks bool)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var last atomic.Pointer[Digest]
		var blocked atomic.Bool
		s, err := NewServer(ctx, Config{Seats: 1, Store: slowDisk(save),
			Make: func(_ []*labrpc.ClientEnd, _ int, p *tester.Persister, _ chan raftapi.ApplyMsg) *loneLeader {
				return &loneLeader{lock: make(chan struct{}, 1), persister: p}
			},
			Report: func(d Digest) {
				last.Store(&d)
				blocked.CompareAndSwap(false, d.Blocked)
			}})
		must.Succeed(t, err)
		if blocks := test(s, func() Digest { return *last.Load() }); blocks != blocked.Load() {
			t.Errorf("with saves of %v, Blocked was %t", save, blocked.Load())
		}
		cancel()
		time.Sleep(time.Hour)
	})
}

func TestTimeInSaveIsReportedAsASlowDiskAndNotAsALock(t *testing.T) {
	for _, save := range []time.Duration{100 * time.Millisecond, 700 * time.Millisecond, 5 * time.Second} {
		withLoneLeader(t, save, func(s *Server, last func() Digest) bool {
			go s.Start("save often")
			time.Sleep(29 * save)
			if got := last().SlowSaveMs; got != save.Milliseconds() {
				t.Errorf("saves of %v are reported as %d ms", save, got)
			}
			time.Sleep(2*save + recentSave + time.Second)
			if got := last().SlowSaveMs; got != 0 {
				t.Errorf("saves of %v are still reported long afterwards", save)
			}
			return false
		})
	}
}

func TestLockThatIsKeptIsReportedOnAnyDisk(t *testing.T) {
	for _, save := range []time.Duration{0, 5 * time.Second} {
		withLoneLeader(t, save, func(s *Server, _ func() Digest) bool {
			go s.Start("keep the lock")
			time.Sleep(save + blockedAfter + time.Second)
			return true
		})
	}
}

func TestStartIsBlamedOnlyIfItRefusesWithinOneTermAsLeader(t *testing.T) {
	withLoneLeader(t, 0, func(s *Server, _ func() Digest) bool {
		for command, want := range map[string]error{"refuse": ErrStart, "refuse between two terms": nil} {
			if _, _, accepted, err := s.Start(command); accepted || !errors.Is(err, want) {
				t.Errorf("%s: %t, %v", command, accepted, err)
			}
		}
		return false
	})
}

// storeFunc is a Store that calls a function for each save.
type storeFunc func()

func (f storeFunc) Save(_, _ []byte) { f() }

func TestOnlyChangedBytesAreWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s saved
		writes := 0
		must.Succeed(t, s.load(storeFunc(func() { writes++ }), []byte("a"), nil))
		for i, c := range []struct {
			state, snapshot string
			writes          int
		}{
			{"a", "", 1}, // the previous incarnation may have written these bytes without flushing them
			{"a", "", 1},
			{"b", "", 2},
			{"a", "", 3},
			{"a", "b", 4},
			{"a", "b", 4},
			{"ab", "", 5},
			{"", "", 6},
			{"", "", 6},
		} {
			state := []byte(c.state)
			s.Save(state, []byte(c.snapshot))
			clear(state) // the caller may reuse its buffer
			if saves, _, _ := s.stats(); writes != c.writes || saves != i+1 {
				t.Fatalf("after save %d of %+v, there are %d writes and %d saves", i+1, c, writes, saves)
			}
		}
	})
}

func TestSaveWaitsForAnEqualSaveThatIsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s saved
		var writes, returned atomic.Int32
		flushed := make(chan struct{})
		must.Succeed(t, s.load(storeFunc(func() {
			writes.Add(1)
			<-flushed
		}), nil, nil))
		for range 2 {
			go func() {
				s.Save([]byte("a"), nil)
				returned.Add(1)
			}()
			synctest.Wait()
		}
		if returned.Load() != 0 {
			t.Error("Save has returned before its state was durable")
		}
		close(flushed)
		synctest.Wait()
		if writes.Load() != 1 || returned.Load() != 2 {
			t.Errorf("%d writes for %d saves, want 1 for 2", writes.Load(), returned.Load())
		}
	})
}

// After a failed save, the disk may have either the old or the new state.
func TestSaveAfterAFailedOneIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, state := range []string{"old", "new"} {
			var s saved
			writes := 0
			must.Succeed(t, s.load(storeFunc(func() {
				writes++
				if writes == 2 {
					panic("the disk is full")
				}
			}), nil, nil))
			s.Save([]byte("old"), nil)
			func() {
				defer func() { _ = recover() }()
				s.Save([]byte("new"), nil)
			}()
			s.Save([]byte(state), nil)
			if writes != 3 {
				t.Errorf("the %s state is not written", state)
			}
		}
	})
}
