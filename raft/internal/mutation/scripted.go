package main

// scripted.go: the mutants of recovery, identity and histories, each under the test that fails every time with it.
// scripted_disk.go and scripted_overload.go have those of a state machine on disk, and of a slow one.

// patch has the fields of a mutant of the same names.
type patch struct{ name, file, old, new string }

const (
	meet         = "lineage/meet.go"
	bootstrap    = "internal/recovery/bootstrap.go"
	capture      = "node/internal/machine/capture.go"
	entry        = "internal/recovery/entry.go"
	history      = "internal/recovery/history.go"
	identity     = "internal/recovery/identity.go"
	rivals       = "internal/recovery/rivals.go"
	watermark    = "internal/recovery/watermark.go"
	nodeRecovery = "node/recovery.go"
	nodeReport   = "node/report.go"
	nodeRivals   = "node/rivals.go"
	serverStart  = "server/bootstrap.go"
)

// script is a test with the mutants that it kills.
type script struct {
	test    string
	patches []patch
}

var scriptedMutants = []script{
	{"lineage.TestEveryMeetingOfServers", []patch{
		{"a successor yields to its predecessor", meet, "case m.Own.Succeeds(m.Other):", "case false:"},
		{"a quorum's places do not count", meet, " m.HoldsQuorum,", ""},
	}},
	{"internal/recovery.TestSuccessorCountsOnlyWhileItServes", []patch{
		{"any history is a successor", meet, "m.Other.Succeeds(m.Own) && ", ""},
		{"a successor needs no leader", rivals, "if rival.Report.HasLeader() {", "if rival.Report.Log != nil {"},
		{"any address is a member's place", rivals, " && x.HoldsPlace", ""},
		{"any id is a member's place", rivals, "s.Members.IsMember(id) && ", ""},
		{"a connected member loses its place", rivals, " && !s.Shares(id)", ""},
		{"a server without a history holds a place", rivals, " && x.Report.hasHistory()", ""},
		{"a forced recovery records no branch", history, "h.Branches = insert(h.Branches, c)", ""},
	}},
	{"internal/recovery.TestRestoreReplacesBranchesAfterItsBackup", []patch{
		{"branches count between clusters", history, "if viewer == cluster {", "if true {"},
	}},
	{"internal/recovery.TestOutvotedServerStopsOnlyUntilItsNextStart", []patch{
		{"different histories add up to a quorum", rivals, " && x.history == other.ID", ""},
		{"a rival loses its place by dialing", rivals, " || was.HoldsPlace", ""},
		{"an outvoted server keeps running", rivals, "r.outvoted = true", ""},
		{"an outvoted server stays stopped", rivals, "case m.Replaced() ||", "case m.HoldsPlace ||"},
	}},
	{"internal/recovery.TestMembersPassOnASuccessor", []patch{
		{"a successor is not passed on", rivals, "cmp.Or(r.History.Successor, s)", "nil"},
		{"a non-member passes on a successor", rivals, " && self.Members.IsMember(from)", ""},
		{"a successor outlasts its place", rivals, " && self.lacks(s.Place)", ""},
		{"a member overrides a person's choice", rivals, " && !slices.Contains(r.History.Overruled, s.ID)", ""},
		{"an earlier branch stops a later one", rivals, "return // one of the two", "//"},
	}},
	{"internal/recovery.TestChoiceToKeepAHistoryLastsAndSpreads", []patch{
		{"a successor overrides a person's choice", meet, " && !m.Kept", ""},
		{"a choice does not spread", rivals, "r.overrule(id)", "_ = id"},
	}},
	{"internal/recovery.TestNewMemberLearnsTheAncestryAndTheTimeInService", []patch{
		{"a new member has no ancestry", rivals, "r.History.Ancestry = report.Ancestry", ""},
		{"the time in service is not passed on", rivals, "r.NoteService(self.Now, report.Serving)", ""},
	}},
	{"internal/recovery.TestServerThatBeganAloneYieldsToItsRunningCluster", []patch{
		{"a restarted sole server yields", rivals, "return r.alone && ", "return "},
		{"a restored sole server yields", rivals, " && len(r.History.Ancestry) == 0)", ")"},
		{"a sole server yields to strangers", rivals, " && other.hasVoter(self.ID)", ""},
		{"a grown cluster yields", rivals, "len(self.Members.Voters) == 1 && ", ""},
		{"a sole server yields to a later cluster", rivals, " && self.Now-r.aloneAt < other.Serving+r.Outage", ""},
	}},
	{"internal/recovery.TestContradictionsShowAfterCompaction", []patch{
		{"nonces are not compared", history, "c.Nonce != d.Nonce", "false"},
		{"a term may begin at two indexes", history, "c.Index != d.Index", "false"},
		{"terms may fall", history, "c.Index >= d.Index || ", ""},
		{"a skipped term may have commits", history, " || d.Before != 0 && c.Term > d.Before", ""},
		{"the other's finding is ignored", history, " || slices.Contains(r.Diverged, own.From)", ""},
	}},
	{"internal/recovery.TestContradictionsShowInTheLog", []patch{
		{"terms in the log are not compared", history, "return theirs.Index <= own.Commit.Index", "return false"},
		{"checksums are not compared", history, "sum != r.Mine.CommitSum", "false"},
	}},
	{"internal/recovery.TestTwoLeadersOfOneTermRecordDifferentCommits", []patch{
		{"a leader draws no nonce", history, "c.Nonce = random.Uint32() | 1", ""},
	}},
	{"internal/recovery.TestCommandBeyondAForcedRecoveryIsNotOverwritten", []patch{
		{"given-up commands are overwritten", history, "b.givesUp(core, own.Last)", "false"},
	}},
	{"internal/recovery.TestHistoryHasNoCommitBeyondTheLog", []patch{
		{"commits beyond the log are adopted", history, "if c.Index <= commitIndex {", "if true {"},
	}},
	{"internal/recovery.TestSnapshotReplacesTheRecordedCommits", []patch{
		{"commits outlast their log", history, "h.Commits = nil\n", ""},
		{"a snapshot brings no commits", history, "h.Adopt(leader, index)", ""},
	}},
	{"internal/recovery.TestRecoveryAwaitsRemovedServersThatCouldBeAQuorum", []patch{
		{"a removed majority is not awaited", history, "2*len(left) > len(listed)", "true"},
	}},
	{"internal/recovery.TestWatermarkShowsARollbackUntilTheServerCatchesUp", []patch{
		{"lost entries are no loss", watermark, " && w.Index >= earlier.Index", ""},
		{"a report lowers the watermark", watermark, "r.Mine.covers(m.Watermark) ||", "true ||"},
	}},
	{"internal/recovery.TestForgottenVoteIsALoss", []patch{
		{"a lost vote is no loss", watermark, "sameVote := ", "sameVote := true || "},
		{"an empty voter is new", watermark, "case isNew &&", "case false &&"},
	}},
	{"internal/recovery.TestEmptyServerCountsAsLostInASurvey", []patch{
		{"an empty server is intact", "internal/recovery/report.go", "if r.Cluster == 0 {", "if false {"},
	}},
	{"internal/recovery.TestEmptyServerEntersTheClusterOfItsList", []patch{
		{"the first cluster to answer is entered", entry, "now >= e.due", "true"},
		{"one of several clusters is entered", entry, "len(all) == 1", "len(all) > 0"},
	}},
	{"internal/recovery.TestBootstrapDecision", []patch{
		{"a majority bootstraps unasked", bootstrap, "!b.Majority || ", ""},
		{"a minority bootstraps", bootstrap, "2*len(missing) >=", "len(missing) >="},
		{"a majority does not wait", bootstrap, "return now >= b.due", "return true"},
		{"first saves may differ", bootstrap, "case r.Digest != b.Digest:", "case false:"},
		{"every server creates a cluster", bootstrap, "creator = id", ""},
		{"a cluster is unused after an election", bootstrap, " && r.Log.Term == b.First.Term", ""},
	}},
	{"internal/recovery.TestBootstrapBeginsInTheCreatorsState", []patch{
		{"initial states may differ", bootstrap, "initial != b.Initial && ", "false && "},
		{"an initial state is fetched after an election", bootstrap, " && !b.lacksInitial(r.Cluster, heard) {", " {"},
		{"an initial state is fetched from anybody", bootstrap, " && r.Initial == d.Initial && b.unused(r)", ""},
	}},
	{"server.TestClusterBeginsInTheStateOfItsFirstServer", []patch{
		{"an initial state is not fetched", "node/bootstrap.go", "case d.Source != raft.None &&", "case false &&"},
		{"a replaced state is not saved", "server/initial.go", "if own == ofCluster {", "if true {"},
	}},
	{"server.TestEqualMachinesSaveNothing", []patch{
		{"a joiner does not learn the initial state", "node/bootstrap.go",
			"r.history.Initial = recovery.InitialOf(cluster, r.heard)", ""},
	}},
	{"server.TestServersWithAndWithoutAnInitialStateDoNotBootstrap", []patch{
		{"two releases bootstrap together", "node/bootstrap.go", "b.Digest = ^b.Digest", ""},
	}},
	{"server.TestUnusedMachineRestoresNoSnapshotThatEqualsItsOwn", []patch{
		{"an equal snapshot is restored", applier, "if !a.isUsed && ", "if false && "},
	}},
	{"node/internal/machine.TestOnlyTheSameBytesAreTheSameState", []patch{
		{"a prefix is the same state", capture, "return err == io.EOF", "return err != errDiffers"},
		{"any bytes are the same state", capture, " || !bytes.HasPrefix(b[n:], part)", " || !bytes.HasPrefix(b, nil)"},
	}},
	{"server.TestFailedSnapshotLosesNothing", []patch{
		{"the error of a snapshot is dropped", capture, "if err != nil {\n\t\treturn func",
			"if err != nil && false {\n\t\treturn func"},
		{"a failed snapshot is not tried again", "node/worker_snapshot.go", " || errors.Is(s.err, ErrNotEncoded)", ""},
	}},
	{"internal/recovery.TestLaterAdmissionOrElseTheListedAddressKeepsAnID", []patch{
		{"an earlier admission displaces a later one", identity, "!before(incumbent.Admitted, report.Admitted)", "false"},
		{"a copy displaces from any address", identity, "undecided && !from.Dialed || ", ""},
		{"an unnoticed copy never takes over", identity, "incumbent.Admitted == report.Admitted || ", ""},
	}},
	{"internal/recovery.TestReplacedDirectoryReturnsOnlyAtTheListedAddress", []patch{
		{"admissions are forgotten", identity, "h.Admissions[from.ID] = report.Admitted", ""},
		{"a directory cannot be put back", identity, "listed && !from.Dialed", "listed"},
	}},
	{"node/wal.TestDirNoticesTruncationBetweenRecords", []patch{
		{"a truncation goes unnoticed", "node/wal/length.go", "case was.exceeds(d.Files):", "case false:"},
	}},
	{"node/wal.TestDirNoticesThatItIsACopy", []patch{
		{"the fingerprint is ignored", "node/wal/copy.go", "!slices.Contains(", "false && !slices.Contains("},
	}},
	{"node/wal.TestDirNoticesACopyOverItsFilesByTheMarker", []patch{
		{"a second marker is ignored", "node/wal/copy.go", " || len(id.markers) > 1", ""},
	}},
	{"node.TestDiskFaultInAPowerCutLosesNothing", []patch{
		{"a damaged server resumes", nodeRecovery, "r.survey(core, now)\n\t}\n\treturn nil", "}\n\treturn nil"},
	}},
	{"node.TestStoredWatermarkRevealsARollback", []patch{
		{"watermarks are not loaded", nodeRecovery, "(r.stored.Watermarks)", "(\"\")"},
	}},
	{"node.TestWatermarksAreStoredRegularlyAndOnDisconnection", []patch{
		{"a reply leaves no watermark", "node/frames.go", "n.recovery.watermarks.NoteReply(n.core, m)", ""},
		{"a disconnection stores no watermark", "node/loop.go", "n.recovery.saveWatermarks(n.core, now)", ""},
		{"a report stores no watermark", nodeReport, "r.saveWatermarks(n.core, now)", ""},
	}},
	{"node.TestReportedLossIsStored", []patch{
		{"a loss is not stored", nodeRecovery, "r.stored.Lost = reason\n\tr.save()", "r.stored.Lost = reason"},
	}},
	{"node.TestSoleServerThatBootstrapsAgainStopsPermanently", []patch{
		{"a first server that lost its disk serves", nodeRecovery, "if resumes &&", "if false && resumes &&"},
	}},
	{"node.TestFirstReportOfAFollowerShowsASecondHistory", []patch{
		{"only leaders report commits", nodeReport, " || to != raft.None", ""},
	}},
	{"node.TestOnlyNeighboringReleasesShareACluster", []patch{
		{"messages come from an incompatible release", "node/frames.go", " || n.isIncompatible(peer)", ""},
	}},
	{"node.TestServerWithAnotherHistoryIsIgnored", []patch{
		{"messages come from another history", "node/frames.go", "if n.diverged(peer) ||", "if false ||"},
		{"messages go to another history", "node/ready.go", "if !n.diverged(to) &&", "if true &&"},
		{"another history proves a loss", nodeReport, "ignored := n.cfg.Repair && n.diverged(from)", "ignored := false"},
	}},
	{"node.TestRefusalOfAHistoryIsMutual", []patch{
		{"a rival may connect", nodeRivals, "return false, recovery.ErrOtherHistory", ""},
		{"a refusal is one-sided", nodeRivals, "slices.Contains(report.Rivals, n.recovery.incarnation) || ", ""},
	}},
	{"node.TestReplacedDirectoryStaysOutOfService", []patch{
		{"a replaced server resumes after a restart", nodeRecovery, "r.stopAt = now + tellTime", ""},
		{"a replaced server reports that it is intact", nodeReport, "report.Phase = recovery.Surveying", ""},
		{"a replaced server follows", "node/frames.go", " || n.recovery.stopAt != 0", ""},
		{"a replaced server campaigns", "node/loop.go", "case n.recovery.stopAt != 0:", "case false:"},
	}},
	{"node.TestReplacedLeaderStepsDownAtOnce", []patch{
		{"a replaced leader stays", nodeRivals, "n.core.Abstain(now, 0)", ""},
		{"a successor is not stored", nodeRivals, "r.saveHistory()\n", ""},
	}},
	{"node.TestHistoryFollowsTheCommittedLog", []patch{
		{"a restart keeps commits beyond the log", nodeRecovery, "r.history.Trim(core.View().CommitIndex)", ""},
		{"compaction stores no history", "node/ready.go", "n.recovery.saveHistory()", ""},
		{"a follower learns no nonce", nodeReport, "r.history.Adopt(report, v.CommitIndex)", ""},
	}},
	{"node.TestAdmissionIsNotBeforeTheLeadersCommit", []patch{
		{"a copy ties with its original", nodeRecovery, "max(v.CommitIndex, n.heardCommit)", "v.CommitIndex"},
		{"a reported commit does not break the tie", nodeRecovery, "report.Mine.Commit)", "0)"},
	}},
	{"node.TestJoiningServerOutlastsAnEarlierRemovalOfItsID", []patch{
		{"an earlier removal stops a joining server", nodeRecovery, "return !r.history.Joining && ", "return "},
	}},
	{"node.TestRecoveringServerOutlastsAnEarlierRemovalOfItsID", []patch{
		{"an earlier removal stops a copy", nodeRecovery, `Joining && r.reason() == ""`, "Joining"},
	}},
	{"node.TestMemberThatHasJoinedAgainDoesNotCountAsRemoved", []patch{
		{"a removal outlasts an admission", nodeRecovery, "(r.history.Removed, conf.IsMember)",
			"(r.history.Removed, conf.IsVoter)"},
		{"a report overrides the log's members", nodeReport, `if r.reason() == "" {`, "if false {"},
	}},
	{"node.TestRolledBackServerStopsWithoutRepair", []patch{
		{"a rollback is ignored without Repair", nodeReport, "n.end(ErrRolledBack)", ""},
	}},
	{"node.TestRemovalNoticeWaitsForAComparisonOfHistories", []patch{
		{"any history removes a server", nodeRecovery, "report.Mine.Commit >= commitIndex", "true"},
	}},
	{"server.TestFailedRestoreStartsNoEmptyCluster", []patch{
		{"an interrupted restore leaves no record", serverStart, "history.Ancestry = []lineage.Branch{{}}", ""},
	}},
	{"server.TestStartRefusesABackupThatItCannotRestore", []patch{
		{"a directory serves under another id", serverStart, "was.ID != id:", "false:"},
		{"a backup is silently ignored", serverStart, "!wasRestored(was.Cluster)", "false"},
	}},
	{"server/internal/servertest.TestDrillMachineInAMembersPlaceStopsNobody", []patch{
		{"a successor needs only one voter", meet, " && m.OtherVoters >= 2", ""},
	}},
	{"server/internal/servertest.TestRunningDrillAtOtherAddressesStopsNobody", []patch{
		{"a caller holds a member's place", nodeRivals, "HoldsPlace: from.Dialed", "HoldsPlace: true"},
	}},
	{"server/internal/servertest.TestOldQuorumStopsAfterARestoreUntilItIsKept", []patch{
		{"a restore records no source", serverStart, "b.First, history.Ancestry, err =", "b.First, _, err ="},
		{"a replaced history cannot be kept", nodeRecovery, "r.rivals.Keep()", ""},
	}},
	{"server/internal/servertest.TestFirstServerThatHasLostItsDiskStops", []patch{
		{"the time in service is not reported", nodeReport, "r.rivals.Serving(n.now())", "0"},
	}},
	{"server/internal/servertest.TestUnfinishedRestoreStartsNoEmptyCluster", []patch{
		{"an unfinished restore is forgotten", serverStart, "len(history.Ancestry) > 0", "false"},
		{"an empty majority overrides a restore", bootstrap, "len(r.Ancestry) > 0", "false"},
	}},
	{"server/internal/servertest.TestUnfinishedRestoreJoinsOnlyAClusterWithItsData", []patch{
		{"an unfinished restore joins an empty cluster", serverStart, "r.Lost == unfinishedRestore", "false"},
	}},
	{"server/internal/servertest.TestRestoreDoesNotJoinTheOldCluster", []patch{
		{"a restore joins the old cluster", serverStart, "(isSource || !wasRestored(cluster))", "false"},
		{"a second restore joins the old cluster", serverStart, "(isSource || ", "("},
	}},
	{"server/internal/servertest.TestRestoreWarnsIfItJoinsARestoredCluster", []patch{
		{"a restore is ignored silently", serverStart, "storedHistory(log).Joining", "false"},
	}},
	{"server/internal/servertest.TestServerThatIsRemovedBeforeItHearsALeaderStaysOut", []patch{
		{"an empty server forgets its removal", "node/bootstrap.go", "cmp.Or(r.history.JoinID, ", "cmp.Or("},
		{"a removed server is admitted again", "node/join.go", " || n.wasDismissed(f.From)", ""},
	}},
	{"server/internal/servertest.TestJoiningServerThatMissesItsRemovalStaysOut", []patch{
		{"a removed joiner returns later", "node/remove.go", "h.IsDismissed(h.Joiners[id])", "h == nil"},
		{"a replaced joiner returns", "node/remove.go", "isNewDirectory && ", "isNewDirectory && false && "},
		{"an absent member misses a dismissal", "node/report.go", "(report.Dismissals...)", "()"},
	}},
	{"server/internal/servertest.TestServerThatCrashesAsItFinishesJoiningStaysOut", []patch{
		{"a joiner is forgotten too early", "node/remove.go", "return r.formerJoinID", "return 0"},
	}},
	{"server/internal/servertest.TestRemovalAtALaggingCallerHasATrueResult", []patch{
		{"a refused removal happens later", "node/remove.go", " && f.Match >= to.lastIndex", ""},
	}},
	{"server/internal/servertest.TestEmptiedLogStartsNoEmptyCluster", []patch{
		{"a snapshot is no sign of a lost log", "node/wal/length.go", "d.hasOnlySnapshot(d.identity.path)", "false"},
		{"a server bootstraps after a loss", "node/bootstrap.go", " && r.stored.Lost == \"\"", ""},
	}},
	{"server/internal/servertest.TestCopyFromBeforeTheBootstrapRecovers", []patch{
		{"a copy keeps its proposal", serverStart, "if cfg.AssumeRollback || r.Suspect != \"\" {", "if false {"},
		{"an empty server votes at once", "node/bootstrap.go", "r.noteLoss(n.core, now, recovery.EmptyStorage)", ""},
	}},
	{"server/internal/servertest.TestMovedDirectoryTakesOverInEitherOrder", []patch{
		{"a copy keeps its admission", nodeRecovery, "r.history.Admitted = raft.Position{} ", ""},
		{"AssumeRollback hides a copy", serverStart, "cmp.Or(r.Suspect, ", "cmp.Or("},
		{"the listed address is not dialed", "internal/tlsnet/transport.go", "signal(old.contested)", ""},
	}},
	{"server/internal/servertest.TestRestartOrChownKeepsTheAdmission", []patch{
		{"every recovery is a new admission", nodeRecovery, " && r.stored.Suspect != recovery.AssumedRollback", ""},
	}},
	{"server/internal/servertest.TestAcceptedLossWaitsForServersThatAreAboutToConnect", []patch{
		{"AcceptLoss takes effect at once", nodeRecovery, " && r.mayForce(now)", ""},
		{"a peer's AcceptLoss takes effect at once", nodeReport, "!r.mayForce(now)", "false"},
	}},
	{"server/internal/servertest.TestSnapshotBringsTheBranchesOfItsHistory", []patch{
		{"a snapshot brings no branches", "node/ready.go", "n.sharing(n.core.View().Leader)", "nil"},
	}},
	{"server/internal/servertest.TestRemovalReachesTheOnlyServerThatListsIt", []patch{
		{"an unlisted removal is not passed on", history, " || i >= len(all)-maxUnlisted", " || i < 0"},
		{"AssumeRollback is ignored", serverStart, "if cfg.AssumeRollback {", "if false {"},
	}},
}
