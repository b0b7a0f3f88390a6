// Package mutants is a table of Rafts with one bug each. The bugs are common mistakes of students, expressed as small
// patches of package textbook. They test the tests: the suite must detect each mutant, and its report must name the
// violated rule. The correct Rafts that guard against false positives are in internal/variants.
//
//	mutant.go      Mutant and Patch; the old text of a patch must occur exactly once, so a stale patch is an error
//	mutants_*.go   the table, by topic
//	build.go       compiles many mutants into one program, using an overlay instead of copies
//	puzzle.go      recorded runs for the page on which students look for a bug
//	puzzle_key.go  which of those runs have a single answer
//	figure.go      the statements of Figure 2, with their rules and coverage points
//
// The lab tier compiles all mutants and runs a sample with a few seeds. `make lab-broken` runs each mutant in its test
// with many seeds, and compares the results with table.md; UPDATE=-update rewrites that file. It also runs each mutant
// once in all tests with an empty Kill, and checks that no report names a wrong cause.
//
// To work on the table, select mutants with -bug and the lab's tests with -in:
//
//	go test ./raft/lab/tool/mutants -v -bug 'heartbeat' -in 2B -seeds 5
//
// This package is no API for other modules.
package mutants
