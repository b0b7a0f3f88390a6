package variants

import (
	"testing"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

// Each mutant sends entries without checking that the server is still the leader. This matters only if a reply with a
// higher term is handled before the sending goroutine takes the lock.
func TestDelaysExposeRacesAndEarlierSeedsHaveNone(t *testing.T) {
	tier.Lab(t)
	const replicate = "func (rf *Raft) replicate(peer int) {"
	late := func(name, start string) mutants.Mutant {
		return mutants.Mutant{Name: name,
			Patches: []mutants.Patch{{File: "leader.go", Old: replicate, New: replicate + `
	` + start + `func() { rf.mu.Lock(); defer rf.mu.Unlock(); rf.replicateNow(peer) })
}

func (rf *Raft) replicateNow(peer int) {
	if rf.nextIndex[peer] > rf.lastIndex()+1 {
		return
	}`}}}
	}
	// In late-lock a timer starts the goroutine, not a go statement, so only the delay at Lock exposes the bug.
	bugs := []mutants.Mutant{late("late-start", "go func(f func()) { f() }("), late("late-lock", "time.AfterFunc(0, ")}
	programs, err := mutants.Build(t.Context(), root, t.TempDir(), bugs)
	must.Succeed(t, err)
	failures := func(name string, seed uint64, count int) (n int) {
		o := builder.Options{Run: "Rejoin", Seed: seed, Count: count, Parallel: 1}
		report, err := builder.Run(t.Context(), programs[name], o)
		must.Succeed(t, err)
		for _, r := range report.Results {
			if r.Verdict == suite.Failed {
				n++
			}
		}
		t.Logf("%s fails with %d of %d seeds from %d on", name, n, count, seed)
		return n
	}
	if failures("late-start", suite.FirstDelayed, 100) < 4 || failures("late-lock", suite.FirstDelayed, 200) == 0 {
		t.Error("the delays do not expose the race")
	}
	if failures("late-start", 1, 3)+failures("late-start", 5, 3) > 0 {
		t.Error("a seed of an earlier release has delays")
	}
}
