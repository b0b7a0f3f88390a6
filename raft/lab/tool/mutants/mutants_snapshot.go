package mutants

import "tabraft/raft/lab/harness/rules"

// SnapshotFirst patches the textbook, without introducing a bug, so that a new leader first sends its snapshot.
var SnapshotFirst = Patch{"election.go", "rf.nextIndex[peer] = rf.lastIndex() + 1",
	"rf.nextIndex[peer] = max(1, rf.snapshotIndex)"}

// snapshotMutants have bugs in taking, sending or installing snapshots.
var snapshotMutants = []Mutant{
	{Name: "snapshot-rolls-back", Belief: "The leader's snapshot is always newer than the follower's state.",
		Patches: []Patch{
			SnapshotFirst,
			{"snapshot.go", "if !accepted || args.LastIncludedIndex <= rf.commitIndex {",
				"if !accepted {"},
			{"snapshot.go", "rf.compactTo(index, term)", `if index >= rf.snapshotIndex {
		rf.compactTo(index, term)
	} else {
		rf.log, rf.snapshotIndex = []LogEntry{{Term: term}}, index
	}`},
			{"apply.go", "if msg.SnapshotIndex > rf.lastApplied {", "if msg.SnapshotIndex > 0 {"},
		},
		Test: "SnapshotInstallUnreliable2D", Rule: rules.SnapshotRollback},
	{Name: "log-not-compacted", Belief: "The service keeps the snapshot, so Raft need not discard entries.",
		Patches: []Patch{{"snapshot.go", `	rf.compactTo(index, rf.termAt(index))
	rf.snapshot = snapshot
	rf.persist()
`, ""}},
		Test: "SnapshotBasic2D", Rule: rules.LogNotCompacted},
	{Name: "log-compacted-in-memory-only", Belief: "Snapshot trims only the log in memory, not the persisted log.",
		Patches: []Patch{
			{"persist.go", saved, `[]any{rf.currentTerm, rf.votedFor, 0, rf.all} {`},
			{"raft.go", "snapshot      []byte", `snapshot      []byte
	all           []LogEntry`},
			{"persist.go", "var buf bytes.Buffer",
				`rf.all = append(rf.all[:min(rf.snapshotIndex, len(rf.all))], rf.log...)
	var buf bytes.Buffer`},
		},
		Test: "SnapshotBasic2D", Rule: rules.LogNotCompacted, Also: []rules.Rule{rules.AppliedNotRestored}},
	{Name: "snapshot-lost-at-restart", Belief: "The service has the snapshot; Raft need not read it.",
		Patches: []Patch{{"persist.go", "rf.snapshotIndex, rf.log, rf.snapshot = snapshotIndex, log, snapshot",
			"rf.snapshotIndex, rf.log = snapshotIndex, log"}},
		Test: "SnapshotInit2D", Rule: rules.SnapshotLost},
	{Name: "saved-without-snapshot", Belief: "A snapshot needs to be saved only once, when it is created.",
		Patches: []Patch{
			{"persist.go", saveNow, `	rf.persister.Save(buf.Bytes(), nil)
`},
			{"snapshot.go", `rf.snapshot = snapshot
	rf.persist()`, `rf.snapshot = snapshot
	rf.persist()
	rf.persister.Save(rf.persister.ReadRaftState(), snapshot)`},
			{"snapshot.go", `rf.snapshot = args.Data
	rf.persist()`, `rf.snapshot = args.Data
	rf.persist()
	rf.persister.Save(rf.persister.ReadRaftState(), args.Data)`},
		},
		Test: "SnapshotAllCrash2D", Rule: rules.SnapshotLost},
	{Name: "lastapplied-not-restored", Belief: "lastApplied is volatile, so it restarts at 0.",
		Patches: []Patch{{"raft.go", "	rf.lastApplied = rf.snapshotIndex\n", ""}},
		Test:    "SnapshotAllCrash2D", WantText: "index out of range"},
	{Name: "lastapplied-one-short", Belief: "Applying resumes at the snapshot's last index.",
		Patches: []Patch{{"raft.go", "rf.lastApplied = rf.snapshotIndex",
			"rf.lastApplied = max(0, rf.snapshotIndex-1)"}},
		Test: "SnapshotAllCrash2D", Rule: rules.AppliedNotRestored},
	{Name: "snapshotindex-not-saved", Belief: "Indexes can be derived from the length of the log.",
		Patches: []Patch{{"persist.go", "rf.snapshotIndex, rf.log, rf.snapshot = snapshotIndex, log, snapshot",
			`rf.log, rf.snapshot = log, snapshot
	_ = snapshotIndex`}},
		Test: "SnapshotAllCrash2D", Rule: rules.LogWentBack},
	{Name: "snapshot-term-forgotten", Belief: "lastIncludedIndex is needed, but lastIncludedTerm is not.",
		Patches: []Patch{{"log.go", "log := []LogEntry{{Term: term}}", "log := []LogEntry{{}}"}},
		Test:    "SnapshotInstallUnreliable2D", Rule: rules.LogMisstated},
	{Name: "snapshot-never-sent", Belief: "AppendEntries is enough for any follower to catch up.",
		Patches: []Patch{{"leader.go", `next := rf.nextIndex[peer]
	if next <= rf.snapshotIndex {
		go rf.sendSnapshot(peer, rf.snapshotArgs())
		return
	}`, "next := max(rf.nextIndex[peer], rf.snapshotIndex+1)"}},
		Test: "SnapshotInstall2D", Rule: rules.NoBackup},
	{Name: "snapshot-resent-forever", Belief: "Only replies to AppendEntries change nextIndex.",
		Patches: []Patch{{"snapshot.go", `	rf.matched(peer, args.LastIncludedIndex)
	if rf.nextIndex[peer] <= rf.lastIndex() {
		rf.replicate(peer)
	}
`, ""}},
		Test: "SnapshotInstall2D", Rule: rules.ResendsMatched},
	{Name: "snapshot-not-applied", Belief: "InstallSnapshot replaces the log, and the service is not affected.",
		Patches: []Patch{{"snapshot.go", `rf.pending = &ApplyMsg{
		SnapshotValid: true,
		Snapshot:      args.Data,
		SnapshotTerm:  term,
		SnapshotIndex: index,
	}
	rf.applyCond.Broadcast()`, "rf.lastApplied = index"}},
		Test: "SnapshotInstall2D", Rule: rules.AppliedGap},
	{Name: "snapshot-index-off-by-one", Belief: "The snapshot includes the first entry that remains in the log.",
		Patches: []Patch{{"snapshot.go", "SnapshotIndex: index,", "SnapshotIndex: index + 1,"}},
		Test:    "SnapshotInstall2D", Rule: rules.SnapshotContent},
	{Name: "log-kept-after-installsnapshot",
		Belief:  "InstallSnapshot changes the service's state, but not the log.",
		Patches: []Patch{{"snapshot.go", "rf.compactTo(index, term)", "rf.snapshotIndex = index"}},
		Test:    "SnapshotInstall2D", Rule: rules.AppendRefused, Also: []rules.Rule{rules.LogMisstated}, Seeds: 10},
	{Name: "snapshot-saved-in-the-state", Belief: "The snapshot is part of Raft's state, so it is encoded with it.",
		Patches: []Patch{
			{"persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.snapshot} {"},
			{"persist.go", "Save(buf.Bytes(), rf.snapshot)", "Save(buf.Bytes(), nil)"},
			{"persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &snapshot} {"},
		},
		Test: "SnapshotAllCrash2D", Rule: rules.SnapshotLost, Also: []rules.Rule{rules.LogNotCompacted}},
}
