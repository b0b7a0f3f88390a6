package builder

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/testkit/must"
)

// Runs of any size share the budget, and each ends with a limit that it fits in, or with that of a single run.
func TestRunsStayWithinTheBudget(t *testing.T) {
	for _, parallel := range []int{1, 2, 3, 8, 64, 100} {
		for _, overhead := range []int{processOverhead, 100 << 20} {
			synctest.Test(t, func(t *testing.T) {
				b := newBudget(MemoryBudget, parallel)
				var used atomic.Int64
				var all sync.WaitGroup
				for i := range parallel {
					all.Go(func() {
						for k := range 10 {
							needs, last := 1<<20<<((i+k*5)%13), 0
							err := b.run(t.Context(), fmt.Sprint("test", k), overhead, func(limit int) bool {
								if now := used.Add(int64(limit + overhead)); now > MemoryBudget {
									t.Errorf("%d at once: the runs may use %d MiB", parallel, now>>20)
								}
								time.Sleep(time.Duration(1+i%7) * time.Second)
								used.Add(-int64(limit + overhead))
								last = limit
								return needs <= limit
							})
							if err != nil || last < min(needs, engine.MaxMemory) || last > engine.MaxMemory {
								t.Errorf("%d at once: a run that needs %d MiB got %d, %v", parallel, needs>>20, last>>20, err)
							}
						}
					})
				}
				all.Wait()
			})
		}
	}
}

func TestLaterSeedsOfATestBeginWithTheShareThatItHasNeeded(t *testing.T) {
	b, attempts := newBudget(MemoryBudget, 16), 0
	for range 10 {
		must.Succeed(t, b.run(t.Context(), "Large", 0, func(limit int) bool {
			attempts++
			return limit > 500<<20
		}))
	}
	if attempts != 12 {
		t.Errorf("10 runs took %d attempts", attempts)
	}
}

func TestInterruptEndsTheWaitForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(MemoryBudget, 1)
		must.Succeed(t, b.reserve(t.Context(), MemoryBudget))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := b.reserve(ctx, minShare); err == nil {
			t.Error("the run got memory that was not free")
		}
	})
}
