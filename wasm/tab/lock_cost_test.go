//go:build !js

package tab

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// The work of a step may grow with the number of locks, but not with its square. Allocated bytes stand for the work,
// because they do not depend on the computer's speed. The count covers the whole process, so the test is not parallel.
func TestCostOfManyLocks(t *testing.T) {
	oneName := func(int) string { return "printer" }
	ownName := func(i int) string { return fmt.Sprint("row/", i) }
	handOver := func(s *testServer, locks []*Lock) {
		locks[0].Unlock()
		s.world.closed("the next waiter has the lock", locks[1].Held(), time.Second)
	}
	writeEphemeral := func(s *testServer, _ []*Lock) { s.must(putEphemeral("cursor", "here")) }
	tryAll := func(s *testServer, locks []*Lock) {
		for _, l := range locks {
			go s.WaitForLock(l.Key(), 0)
		}
	}
	for what, c := range map[string]struct {
		name func(int) string
		step func(*testServer, []*Lock)
	}{
		"a handover among waiters":                 {oneName, handOver},
		"an ephemeral write beside distinct locks": {ownName, writeEphemeral},
		"trying one lock many times":               {oneName, tryAll},
	} {
		few, many := allocatedBy(t, 40, c.name, c.step), allocatedBy(t, 400, c.name, c.step)
		if many > 25*max(few, 4<<10) {
			t.Errorf("%s allocates %d bytes with 40 locks, and %d with 400", what, few, many)
		}
	}
}

// allocatedBy returns the bytes that a step allocates in a server that has requested the given number of locks.
func allocatedBy(t *testing.T, count int, name func(int) string, step func(*testServer, []*Lock)) uint64 {
	var before, after runtime.MemStats
	synctest.Test(t, func(t *testing.T) {
		s := newVirtualWorld(t).startFirst()
		locks := make([]*Lock, count)
		for i := range locks {
			locks[i] = s.lock(name(i))
		}
		if _, err := locks[0].Wait(context.Background(), Forever); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		runtime.ReadMemStats(&before)
		step(s, locks)
		synctest.Wait()
		runtime.ReadMemStats(&after)
	})
	return after.TotalAlloc - before.TotalAlloc
}
