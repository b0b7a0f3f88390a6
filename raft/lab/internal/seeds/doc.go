// Package seeds tests what the manual promises about a seed: its run repeats in a terminal, and the terminal, the page
// and the grader have the same run.
//
// The manual has the common exceptions. These are the rare ones, with which a run may not repeat in a terminal:
//
//   - It makes so much garbage that the collector runs, which begins at 64 MB.
//   - A goroutine computes, or is suspended, for 250 ms without blocking.
//   - With the built-in tests, a package variable is initialized from the clock or from random numbers.
//
// A test that calls os.Getenv may have another run in a terminal on Windows than elsewhere. A seed may have another run
// in each place with runtime.Gosched, with more than 256 runnable goroutines, or with a lock that many wait for while
// its holder sleeps.
//
// The package also pins some runs in testdata, so that no change alters a run by accident. Another run can give other
// points to a Raft that fails only sometimes, and a link may no longer show its failure. If a change is meant to alter
// runs, say so in its commit, and rewrite the pins:
//
//	TABRAFT_TIERS=lab go test ./raft/lab/internal/seeds -run Pinned -update
package seeds
