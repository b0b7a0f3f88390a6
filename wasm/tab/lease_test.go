//go:build !js

package tab

import (
	"testing"
	"time"
)

func TestLockIsReleasedWhenItsLeaseIsNotRenewed(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, all []*testServer) {
		held := all[0].lock("job")
		held.Lease()
		next := all[1].lock("job")
		for range 3 * leaseTime / renewEvery {
			if !all[0].Renew(held.Key()) || isClosed(next.Held()) {
				t.Fatal("a lease that is renewed has ended")
			}
		}
		w.closed("the lock passes on", next.Held(), leaseTime+time.Second)
		if all[0].Renew(held.Key()) {
			t.Error("a lease that has ended is renewed")
		}
	})
}

// lead asks for a lock as lead() does, and renews its lease until it ends.
func (s *testServer) lead() *Lock {
	l := s.lock("job")
	l.Lease()
	go func() {
		for s.Renew(l.Key()) {
		}
	}()
	return l
}

func TestHiddenLeaderGivesWayToAVisiblePage(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, all []*testServer) {
		all[1].SetHidden(true)
		first, hidden, visible := all[0].lead(), all[1].lead(), all[2].lead()
		defer time.Sleep(renewEvery)
		defer visible.Unlock()
		for range 3 {
			all[0].SetHidden(true)
			time.Sleep(giveWayAfter - 2*renewEvery)
			all[0].SetHidden(false)
			time.Sleep(2 * renewEvery)
		}
		if isClosed(first.lost) {
			t.Fatal("a look at another tab has ended the job")
		}
		all[0].SetHidden(true)
		w.closed("the visible page leads", visible.Held(), giveWayAfter+3*renewEvery)
		if isClosed(hidden.Held()) {
			t.Error("another hidden page has led meanwhile")
		}
	})
}

func TestHiddenLeaderStaysWhileAllOthersAreHidden(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, all []*testServer) {
		all[0].SetHidden(true)
		all[1].SetHidden(true) // the third page is visible, but does not want the job
		first, second := all[0].lead(), all[1].lead()
		time.Sleep(4 * giveWayAfter)
		if isClosed(first.lost) {
			t.Error("the job has moved to another hidden page")
		}
		second.Unlock()
		first.Unlock()
		time.Sleep(renewEvery)
	})
}
