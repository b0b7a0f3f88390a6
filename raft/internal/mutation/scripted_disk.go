package main

// scripted_disk.go: the mutants of the checks that keep the database of a node.DiskMachine equal to the log.

const (
	applier     = "node/internal/machine/applier.go"
	bookmark    = "node/wal/bookmark.go"
	diskMachine = "node/internal/machine/database.go"
	workerDisk  = "node/worker_disk.go"
)

var diskMutants = []script{
	{"node.TestRestartResumesWithoutRestoringOrRepeating", []patch{
		{"a start repeats applied entries", workerDisk, "entries[0].Index <= w.resumedAt", "false"},
		{"a start restores the snapshot", "node/worker_snapshot.go", "if s.Index <= w.resumedAt {", "if false {"},
		{"a batch without commands stores no checkpoint", applier, "results, err := d.commit(a, d.batch)",
			"if len(d.batch) == 0 {\nreturn nil\n}\nresults, err := d.commit(a, d.batch)"},
	}},
	{"node.TestRestartsWithoutATransactionResume", []patch{
		{"a start forgets its checkpoint", diskMachine, " || resumed)", " || false && resumed)"},
		{"the checkpoint is not known to be committed", workerDisk, "max(st.HardState.Commit, resumedAt)",
			"st.HardState.Commit + 0*resumedAt"},
	}},
	{"node.TestLostOrOlderDatabaseCatchesUp", []patch{
		{"a database may be older than the snapshot", diskMachine, "return ErrBehindTheLog", "return nil"},
	}},
	{"node.TestDatabaseWithoutACheckpointIsEmptied", []patch{
		{"the log is applied to any database", applier, "if !d.trusted {", "if false {"},
	}},
	{"node.TestDatabaseAheadOfAnOlderDirectoryIsRebuilt", []patch{
		{"a database may be ahead of the log", diskMachine, "):\n\t\treturn ErrAheadOfLog", "):\n\t\treturn nil"},
	}},
	{"node.TestDatabaseWithAnotherEntryThanTheLogIsRebuilt", []patch{
		{"the checkpoint's term is not compared", diskMachine, "if at != base {", "if false {"},
	}},
	{"node.TestDatabaseOfAGivenUpHistoryIsRebuilt", []patch{
		{"tokens are not compared", diskMachine, "!stored.covers(&d.found)", "false"},
		{"a start keeps the token", diskMachine, "d.trusted = true\n\t\tnext.",
			"d.trusted, d.token, next.Token = true, d.found.token, d.found.token\n\t\tnext."},
	}},
	{"node.TestLaterCopyOfAResumedDatabaseIsRebuilt", []patch{
		{"a resumed token covers any index", diskMachine, " && p.at.Index == c.ResumedIndex", ""},
	}},
	{"node.TestDatabaseThatMayBeTheLastCopyStaysUntilThereIsALeader", []patch{
		{"a database is rebuilt without a leader", "node/internal/machine/runner.go",
			"if d.mayBeLastCopy() {", "if false {"},
		{"a refused checkpoint stays valid", diskMachine, "return d, writeClaim(store, next)",
			"if !d.trusted {\nreturn d, nil\n}\nreturn d, writeClaim(store, next)"},
	}},
	{"node.TestDatabaseOfAnotherClusterIsRefusedAndKept", []patch{
		{"a member overwrites a foreign database", diskMachine, "err := d.Enter(cluster); err != nil {",
			"err := d.Enter(0); err != nil {"},
		{"a new server overwrites a foreign database", workerDisk, "d.Enter(cluster)", "d.Enter(0)"},
	}},
	{"node.TestDamagedCheckpointIsRefused", []patch{
		{"a checkpoint has no checksum", diskMachine, "binary.BigEndian.Uint32(b[end:]) != crc32.ChecksumIEEE(b[:end])",
			"false"},
	}},
	{"node.TestInterruptedRestoreIsRepeated", []patch{
		{"a restore leaves no record", diskMachine, "claim{Replacing: true}", "claim{Token: d.token}"},
		{"an interrupted restore is ignored", diskMachine, "if stored.Replacing {", "if false {"},
	}},
	{"node.TestPowerCutNeverLeavesTheDatabaseAheadOfTheLog", []patch{
		{"entries are applied before they are durable", workerDisk, "Status().DurableIndex", "Status().CommitIndex"},
		{"a snapshot is restored before it is durable", workerDisk, "p.Index > w.n.snapshots.durable", "false"},
	}},
	{"node.TestCommandThatIsRepeatedAfterARestartIsAppliedOnce", []patch{
		{"a checkpoint has no sessions", diskMachine, " sessions: a.sessions,", ""},
	}},
	{"node.TestRestartsDoNotPostponeTheSnapshot", []patch{
		{"a start forgets the length of the log", diskMachine, "d.resumeCounting(st.Snapshot)", ""},
	}},
	{"node.TestMachineWithAPartOfADiskMachineDoesNotStart", []patch{
		{"an incomplete DiskMachine runs in memory", diskMachine, "machine.(batcher); !ok &&", "machine.(batcher); ok ||"},
	}},
	{"node.TestLeaderReplacesItsDamagedSnapshotFromTheDatabase", []patch{
		{"a damaged snapshot stays", "node/fetch.go", "w.damaged = ref.Index", ""},
		{"a snapshot is not written again at its index", "node/worker_snapshot.go",
			"n.core.ReplaceExternal(ref.Encode())", "err = raft.ErrCompacted"},
	}},
	{"node.TestMissingResultsStopTheServer", []patch{
		{"results are not counted", diskMachine, "len(results) != len(commands)", "false"},
	}},
	{"node.TestOnlyAWorkerOrAReplayIntoANewDatabaseTakesADiskMachine", []patch{
		{"a replay changes a server's database", diskMachine, "err = ErrUsedDatabase", ""},
		{"Start repeats the log on a database", "node/loop.go", "m != nil || err != nil {", "m != nil && err != nil {"},
	}},
	{"node/wal.TestDamagedBookmarkOrCopiedDirectoryIsReadWhole", []patch{
		{"a bookmark has no checksum", bookmark, "if !intact || ", "if !intact && false || "},
		{"a copy is opened at its bookmark", bookmark, "d.identity.isCopy(was.fingerprint)", "was.size < 0"},
	}},
	{"node/wal.TestBookmarkOfATruncatedLogIsNotBelieved", []patch{
		{"any record matches a bookmark", bookmark, "crc32.Checksum(record, castagnoli) == b.LastSum", "record != nil"},
	}},
	{"node/wal.TestDamageBeforeTheBookmarkIsFoundWhenItsEntriesAreNeeded", []patch{
		{"a bookmark hides known damage", bookmark, "if errors.Is(err, ErrCorrupt) {", "if errors.Is(err, ErrClosed) {"},
	}},
	{"node/wal.TestBookmarkSkipsTheBeginningOfALongLog", []patch{
		{"the bookmark of a replaced log is used", bookmark, "b != nil && d.matches(b)", "b != nil"},
	}},
	{"server.TestDatabaseCatchesUpFromEntriesThatAreNotInMemory", []patch{
		{"evicted entries are repeated", "node/internal/machine/runner_loading.go",
			"entries[0].Index <= r.resumedAt", "false"},
		{"a batch jumps over evicted entries", applier, "next.Index == last.Index+1 && ", ""},
	}},
}
