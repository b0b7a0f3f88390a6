package main

import "slices"

// mutant is a patch that removes one guard, or breaks one rule. The text old must occur exactly once in
// file, and is replaced by the text new.
type mutant struct {
	name string // what is broken, in a few words; unique in its file
	rule string // the broken clause of the paper or promise of doc.go
	// bugs lists the bugs that the mutant reintroduces, by their numbers in raft/bugs_doc_test.go. The tests of those
	// bugs must kill the mutant.
	bugs []int
	// test is the scripted test that kills a mutant outside the core, as PACKAGE.NAME. No other test runs for it.
	test     string
	file     string // like PACKAGE, relative to the folder raft
	old, new string
	// survives is the reason why the mutant is equivalent, so that no test can kill it. It is empty for all other
	// mutants.
	survives string
}

// mutants returns the mutants of the core, ordered by file, and then the scripted ones.
func mutants() []mutant {
	var all []mutant
	for _, group := range []struct {
		file string
		list []mutant
	}{
		{"core.go", coreMutants},
		{"check.go", checkMutants},
		{"election.go", electionMutants},
		{"recovery.go", recoveryMutants},
		{"survey.go", surveyMutants},
		{"report.go", reportMutants},
		{"replication.go", replicationMutants},
		{"log.go", logMutants},
		{"progress.go", progressMutants},
		{"save.go", saveMutants},
		{"quorum.go", quorumMutants},
		{"membership.go", membershipMutants},
		{"snapshot.go", snapshotMutants},
		{"evict.go", evictMutants},
		{"quiet.go", quietMutants},
		{"grace.go", graceMutants},
		{"read.go", readMutants},
		{"transfer.go", transferMutants},
	} {
		for _, m := range group.list {
			m.file = group.file
			all = append(all, m)
		}
	}
	for _, group := range slices.Concat(scriptedMutants, diskMutants, overloadMutants) {
		for _, p := range group.patches {
			all = append(all, mutant{name: p.name, rule: group.test, test: group.test, file: p.file, old: p.old, new: p.new})
		}
	}
	return all
}
