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
