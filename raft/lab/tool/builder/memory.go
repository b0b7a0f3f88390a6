package builder

import (
	"context"
	"slices"
	"sync"

	"tabraft/raft/lab/harness/engine"
)

// This file keeps all processes of a command within one budget of memory, on any number of cores. Each run reserves a
// share, and the lab's runtime ends a process that would exceed it. Such a run has no result: it is repeated with twice
// the share, beside fewer others. Only a run that exceeds what a single run may use fails.

const (
	// MemoryBudget is the memory of all runs together, in bytes.
	MemoryBudget = 2560 << 20
	// minShare is enough for a short test. It limits the number of processes.
	minShare = 32 << 20
	// processOverhead is the memory of a run that its runtime does not count, such as the stacks of its threads.
	processOverhead = 4 << 20

	// memoryEnv gives the runtime its limit. There it crashes with atMemoryLimit or, if the last block was large,
	// with atLargeBlock. All three are in the toolchain's tabraft_memory.go.
	memoryEnv     = "TABRAFT_LAB_MEMORY"
	atMemoryLimit = "fatal error: the test is out of memory"
	atLargeBlock  = "fatal error: the test's memory is used up"
)

// A budget is memory that concurrent runs share. All sizes are in bytes.
type budget struct {
	total, firstShare int

	mu      sync.Mutex
	changed sync.Cond
	used    int
	waiting []int          // the shares that runs are waiting for
	needed  map[string]int // by test, the share that a run has been repeated with
}

// newBudget returns a budget for a number of runs at once.
func newBudget(total, runs int) *budget {
	b := &budget{total: total, firstShare: max(total/runs, minShare), needed: map[string]int{}}
	b.changed.L = &b.mu
	return b
}

// run calls attempt with a larger limit each time, until the run fits or has had all that it can get. overhead is the
// memory that the run needs beside that limit.
func (b *budget) run(ctx context.Context, test string, overhead int, attempt func(limit int) (fits bool)) error {
	b.mu.Lock()
	share := max(b.firstShare, b.needed[test], minShare+overhead)
	b.mu.Unlock()
	most := min(b.total, engine.MaxMemory+overhead)
	for {
		share = min(share, most)
		if err := b.reserve(ctx, share); err != nil {
			return err
		}
		fits := attempt(share - overhead)
		b.release(share)
		if fits || share == most {
			return nil
		}
		share *= 2
		b.mu.Lock()
		b.needed[test] = max(b.needed[test], share) // its other seeds will probably need as much
		b.mu.Unlock()
	}
}

// reserve waits until a share is free. The largest share goes first, because smaller ones could keep it waiting for
// long, and because a Raft that fills any memory then gets its report before all other runs have been repeated.
func (b *budget) reserve(ctx context.Context, share int) error {
	stop := context.AfterFunc(ctx, func() { b.release(0) })
	defer stop()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting = append(b.waiting, share)
	for ctx.Err() == nil && (share < slices.Max(b.waiting) || b.used+share > b.total) {
		b.changed.Wait()
	}
	i := slices.Index(b.waiting, share)
	b.waiting = slices.Delete(b.waiting, i, i+1)
	b.changed.Broadcast()
	if err := ctx.Err(); err != nil {
		return err
	}
	b.used += share
	return nil
}

func (b *budget) release(share int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= share
	b.changed.Broadcast()
}
