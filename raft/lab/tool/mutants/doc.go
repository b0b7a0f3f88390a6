// Package mutants is a table of Rafts with one bug each. The bugs are common mistakes of students,
// made by small patches of package textbook. They test the tester: the suite must catch each of
// them, and its report must name the broken rule.
//
// [Bug.Patch] makes a broken Raft from the textbook's files, so there are no copies in the
// repository. [Build] compiles many of them into one program, by an overlay over the source tree.
// The name of the program's file selects the Raft to test. The program has the flags of package
// runner.
//
// The old text of each patch must occur exactly once, so that a change of the textbook cannot break
// the table unnoticed.
//
// [Variants] are correct Rafts that differ from the textbook. Some are patches, too. Those below
// others/ share no code with it. No rule may accuse one of them.
//
// [Puzzles] records runs of some broken Rafts for the page in which people look for the bug.
//
// [Figure2] says what a run must have put to the test before the page may say that a Raft keeps a
// statement of the paper.
//
// The tests here compile all Rafts and run a sample with a few seeds. `make lab-broken` does three
// things:
//
//   - It runs each broken Raft in its test with many seeds, and compares the results with table.md. With
//     UPDATE=-update it writes table.md.
//   - It runs each broken Raft once in all tests, with an empty Kill. Hardly one passes, no report names
//     a wrong cause, and Figure 2 is not called kept where the Raft breaks it.
//   - It runs the correct Rafts in all tests.
//
// For work on the table, -bug selects Rafts by a pattern of names, and -in selects one of the lab's
// tests:
//
//	go test ./raft/lab/tool/mutants -v -bug 'heartbeat' -in 2B -seeds 5
package mutants
