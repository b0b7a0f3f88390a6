package mutants

import (
	"slices"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// habits are correct ways to number a log that differ from the paper's.
var habits = map[string][]Patch{
	// Every index counts from 0. Only Start, Snapshot and ApplyMsg use the indexes that the tests demand.
	"from-zero": {
		{"raft.go", "\trf.applyCond = ", "\trf.snapshotIndex = -1\n\trf.applyCond = "},
		{"raft.go", "return rf.lastIndex(), ", "return rf.lastIndex() + 1, "},
		{"election.go", "\t\trf.nextIndex[peer] = ", "\t\trf.matchIndex[peer] = -1\n\t\trf.nextIndex[peer] = "},
		{"apply.go", "CommandIndex: ", "CommandIndex: 1 + "},
		{"apply.go", "if msg.SnapshotIndex > ", "if msg.SnapshotIndex-1 > "},
		{"apply.go", "= msg.SnapshotIndex", "= msg.SnapshotIndex - 1"},
		{"snapshot.go", "SnapshotIndex: ", "SnapshotIndex: 1 + "},
		{"snapshot.go", "snapshot []byte) {\n", "snapshot []byte) {\n\tindex--\n"}},
	// Only the messages count from 0.
	"messages-from-zero": {
		{"election.go", "LastLogIndex: ", "LastLogIndex: -1 + "},
		{"election.go", "args.LastLogIndex)", "args.LastLogIndex+1)"},
		{"leader.go", "PrevLogIndex: ", "PrevLogIndex: -1 + "},
		{"leader.go", "LeaderCommit: ", "LeaderCommit: -1 + "},
		{"snapshot.go", "LastIncludedIndex: ", "LastIncludedIndex: -1 + "},
		{"", "args.PrevLogIndex", "(args.PrevLogIndex + 1)"},
		{"", "args.LeaderCommit", "(args.LeaderCommit + 1)"},
		{"", "args.LastIncludedIndex", "(args.LastIncludedIndex + 1)"}},
	// Only lastApplied counts from 0.
	"applied-from-minus-one": {
		{"raft.go", "rf.lastApplied = ", "rf.lastApplied = -1 + "},
		{"apply.go", "rf.lastApplied >= ", "rf.lastApplied+1 >= "},
		{"apply.go", "for rf.lastApplied < ", "for rf.lastApplied+1 < "},
		{"apply.go", "rf.log[rf.lastApplied", "rf.log[1+rf.lastApplied"},
		{"apply.go", "CommandIndex: ", "CommandIndex: 1 + "},
		{"apply.go", "if msg.SnapshotIndex > ", "if msg.SnapshotIndex-1 > "},
		{"apply.go", "= msg.SnapshotIndex", "= msg.SnapshotIndex - 1"},
		{"snapshot.go", "index > rf.lastApplied", "index > rf.lastApplied+1"}},
	"index-in-entry": {
		{"log.go", "\tCommand any\n", "\tCommand any\n\tIndex   int\n"},
		{"log.go", "{{Term: term}}", "{{Term: term, Index: index}}"},
		{"raft.go", "Command: command}", "Command: command, Index: rf.lastIndex() + 1}"}},
	"no-dummy-entry": {
		{"raft.go", "\t\tlog:       make([]LogEntry, 1),\n", ""},
		{"raft.go", "\tsnapshot      []byte\n", "\tsnapshot      []byte\n\tsnapshotTerm  int\n"},
		{"", "rf.log[0].Term", "rf.snapshotTerm"},
		{"", "-rf.snapshotIndex]", "-rf.snapshotIndex-1]"},
		{"", "-rf.snapshotIndex:]", "-rf.snapshotIndex-1:]"},
		{"log.go", "len(rf.log) - 1", "len(rf.log)"},
		{"log.go", "termAt(index int) int {",
			"termAt(index int) int {\n\tif index == rf.snapshotIndex {\n\t\treturn rf.snapshotTerm\n\t}\n"},
		{"log.go", "\trf.log = log\n", "\trf.log, rf.snapshotTerm = log[1:], term\n"},
		{"persist.go", "range []any{rf.", "range []any{rf.snapshotTerm, rf."},
		{"persist.go", "range []any{&", "range []any{&rf.snapshotTerm, &"}},
}

// habitCombinations lists the Rafts that are tried, by the names of their habits.
var habitCombinations = [][]string{{"from-zero"}, {"messages-from-zero", "index-in-entry"}, {"applied-from-minus-one"},
	{"no-dummy-entry"}, {"from-zero", "index-in-entry", "no-dummy-entry"}}

// habitBugs are planted in each of those Rafts. Their patches leave the lines of the habits alone.
var habitBugs = []Mutant{
	{Name: "longer-log-required", Test: "Backup2B",
		Patches: []Patch{{"election.go", "lastTerm > ours || lastTerm == ours &&", "lastTerm >= ours &&"}}},
	{Name: "first-entry-appended", Test: "FailAgree2B",
		Patches: []Patch{{"follower.go", "entries[i:]...)", "entries[i])"}}},
	{Name: "commit-lags", Test: "BasicAgree2B",
		Patches: []Patch{{"leader.go", "n > rf.commitIndex &&", "n > rf.commitIndex+1 &&"}}},
	{Name: "commit-not-taken", Test: "BasicAgree2B",
		Patches: []Patch{{"follower.go", "\t\trf.commitIndex = commit\n", ""}}},
	{Name: "match-too-high", Test: "BasicAgree2B",
		Patches: []Patch{{"leader.go", "rf.matchIndex[peer], index)", "rf.matchIndex[peer], index+1)"}}},
	{Name: "own-copy-not-counted", Test: "FollowerFailure2B",
		Patches: []Patch{{"leader.go", "\trf.matchIndex[rf.me] = rf.lastIndex()\n", ""}}},
	{Name: "log-not-compared", Test: "Rejoin2B",
		Patches: []Patch{{"follower.go", "if rf.termAt(prev) != prevTerm {", "if prevTerm < 0 {"}}},
	{Name: "applied-twice", Test: "BasicAgree2B",
		Patches: []Patch{{"follower.go", "\t\trf.commitIndex = commit\n",
			"\t\trf.commitIndex = commit\n\t\trf.lastApplied = min(rf.lastApplied, rf.snapshotIndex-1)\n"}}},
}

// with returns the mutant with some habits.
func (m Mutant) with(names ...string) Mutant {
	for _, name := range names {
		m.Patches = slices.Concat(m.Patches, habits[name])
		m.Name += "-" + name
	}
	return m
}

// A bug that a report finds in the textbook's Raft is also found in a Raft that numbers its log differently. The lab
// tier tries one bug in each such Raft, and the nightly tier all.
func TestSampleOfHabitsIsNeverThePlaceToStart(t *testing.T) {
	tier.Lab(t)
	var some []Mutant
	for i, bug := range []string{"applied-twice", "commit-lags", "first-entry-appended", "match-too-high",
		"longer-log-required"} {
		m := habitBugs[slices.IndexFunc(habitBugs, func(m Mutant) bool { return m.Name == bug })]
		some = append(some, m.with(habitCombinations[i]...))
	}
	checkHabits(t, some)
}

func TestHabitsAreNeverThePlaceToStart(t *testing.T) {
	tier.Nightly(t)
	var all []Mutant
	for _, names := range habitCombinations {
		for _, m := range habitBugs {
			all = append(all, m.with(names...))
		}
	}
	checkHabits(t, all)
}

// checkHabits checks that the report of each mutant starts in the function with the bug, which is its first patch.
func checkHabits(t *testing.T, mutants []Mutant) {
	programs := buildRecorded(t, mutants)
	for _, m := range mutants {
		faulty := Mutant{Patches: m.Patches[:1]}.faultyFunctions(t)
		if first, report := m.firstPlace(t, programs); !slices.Contains(faulty, first) {
			t.Errorf("%s starts in %q instead of %v:\n%s", m.Name, first, faulty, report)
		}
	}
}

func TestHabitsAreCorrect(t *testing.T) {
	tier.Nightly(t)
	var all []Mutant
	for _, names := range habitCombinations {
		all = append(all, Mutant{Name: "correct"}.with(names...))
	}
	programs, err := Build(t.Context(), "../../../..", t.TempDir(), all)
	must.Succeed(t, err)
	for _, m := range all {
		options := builder.Options{Run: "Backup|Persist2|SnapshotInstallCrash", Seed: tier.Seed(t), Count: 1, Parallel: 1}
		report, err := builder.Run(t.Context(), programs[m.Name], options)
		must.Succeed(t, err)
		if !report.Passed() || report.Found() {
			t.Errorf("%s: %s", m.Name, report.Shown().Text(""))
		}
	}
}
