package sim

import (
	"cmp"
	"context"
	"slices"
	"sync"
)

// sweep.go: many runs, on all CPU cores. Each run uses one CPU core and is independent of the others. So the results do
// not depend on the number of cores.

// maxBroken is the number of failed runs after which a Sweep stops.
const maxBroken = 20

// Sweep is a range of seeds to run.
type Sweep struct {
	First, Seeds uint64
	Steps        int    // events per run, before the fault-free phase
	Workers      int    // the number of concurrent runs, at least 1
	Bug          string // see Bugs; "" for none
}

// Summary is the result of a Sweep.
type Summary struct {
	Runs   uint64
	Stats  Stats
	Broken []BrokenRun // ordered by seed
}

// BrokenRun is a run that violated an invariant.
type BrokenRun struct {
	Settings Settings
	Broken   *Broken
}

// Run simulates every seed of the sweep. It stops early after maxBroken failed runs, or when ctx ends. After each run,
// progress gets the summary so far. Calls of progress do not overlap, and progress must not keep the summary.
func (s Sweep) Run(ctx context.Context, progress func(*Summary)) (Summary, error) {
	first := s.settings(s.First)
	if err := first.validate(); err != nil {
		return Summary{}, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var (
		mu   sync.Mutex
		sum  Summary
		next = s.First
		wg   sync.WaitGroup
	)
	take := func() (uint64, bool) {
		mu.Lock()
		defer mu.Unlock()
		seed := next
		next++
		return seed, seed-s.First < s.Seeds && ctx.Err() == nil
	}
	for range max(1, s.Workers) {
		wg.Go(func() {
			for seed, more := take(); more; seed, more = take() {
				set := s.settings(seed)
				r, _ := Run(set, nil) // all seeds' settings are valid
				mu.Lock()
				sum.Runs++
				sum.Stats.Add(&r.Stats)
				if r.Broken != nil {
					sum.Broken = append(sum.Broken, BrokenRun{set, r.Broken})
				}
				if len(sum.Broken) >= maxBroken {
					stop()
				}
				if progress != nil {
					progress(&sum)
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	slices.SortFunc(sum.Broken, func(a, b BrokenRun) int { return cmp.Compare(a.Settings.Seed, b.Settings.Seed) })
	return sum, nil
}

func (s Sweep) settings(seed uint64) Settings {
	set := Draw(seed, s.Steps)
	set.Bug = s.Bug
	return set
}
