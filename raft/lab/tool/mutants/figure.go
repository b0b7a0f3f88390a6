package mutants

import "tabraft/raft/lab/harness/rules"

// A Statement is a statement of Figure 2 of the paper, or of Figure 13 for snapshots, in our own
// words.
type Statement struct {
	// Part is the part of the figure that has it, such as "Candidates".
	Part string `json:"part"`
	Text string `json:"text"`
	// Rules are the rules that reports name if a Raft breaks the statement.
	Rules []rules.Rule `json:"rules"`
	// Coverage are what runs must have put to the test before anybody may say that a Raft keeps the
	// statement.
	Coverage []CoverageTest `json:"trials"`
}

// A CoverageTest has a test that brings the situation about with nearly every seed.
type CoverageTest struct {
	Point rules.CoveragePoint `json:"trial"`
	Test  string              `json:"test"`
}

// Figure2 returns the figure, statement by statement.
func Figure2() []Statement {
	return []Statement{
		{"State", "Save currentTerm, votedFor, the log, and the index where it begins, before you answer.",
			[]rules.Rule{rules.VoteNotSaved, rules.TermNotSaved, rules.LogNotSaved, rules.NotRestored},
			[]CoverageTest{{rules.SavesVote, "Persist12C"}, {rules.SavesEntries, "Persist12C"}, {rules.RemembersTerm, "Persist12C"},
				{rules.RemembersVote, "Persist12C"}, {rules.RemembersLog, "Persist22C"}}},

		{"RequestVote", "Refuse an older term.", []rules.Rule{rules.OldTermVote}, []CoverageTest{{rules.RefusesOldVote, "ReElection2A"}}},
		{"RequestVote", "Vote for one candidate in a term.", []rules.Rule{rules.DoubleVote}, []CoverageTest{{rules.RefusesSecondVote, "ReElection2A"}, {rules.RefusesAsLeader, "ReElection2A"}}},
		{"RequestVote", "If you have not voted in this term, vote for a log that is at least as up-to-date as yours, and for no other.", []rules.Rule{rules.StaleLogVote, rules.VoteRefused},
			[]CoverageTest{{rules.VotesForEqualLog, "InitialElection2A"}, {rules.VotesForShorterLog, "Rejoin2B"}, {rules.RefusesShortLog, "Rejoin2B"},
				{rules.RefusesOldLongLog, "Rejoin2B"}}},

		{"AppendEntries", "Refuse an older term.", []rules.Rule{rules.OldAppendAccepted}, []CoverageTest{{rules.RefusesOldAppend, "Rejoin2B"}}},
		{"AppendEntries", "Refuse if your log has another entry at prevLogIndex, or none.",
			[]rules.Rule{rules.LogNotChecked, rules.AppendRefused, rules.CandidateStays},
			[]CoverageTest{{rules.RefusesGap, "FailAgree2B"}, {rules.RefusesOtherTerm, "Rejoin2B"}}},
		{"AppendEntries", "Delete an entry that conflicts with a new one and all that follow it, and nothing else.",
			[]rules.Rule{rules.ConflictKept, rules.HeartbeatTruncates, rules.OldAppendTruncates, rules.LogWentBack, rules.AcknowledgedLost},
			[]CoverageTest{{rules.DeletesConflict, "Rejoin2B"}, {rules.KeepsAfterHeartbeat, "Persist32C"}, {rules.KeepsAfterOldAppend, "Persist32C"}}},
		{"AppendEntries", "Follow leaderCommit, as far as the new entries reach.", []rules.Rule{rules.CommitUnchecked},
			[]CoverageTest{{rules.FollowsCommit, "BasicAgree2B"}, {rules.DeletesConflict, "Rejoin2B"}, {rules.WaitsAfterRefusal, "Rejoin2B"}}},

		{"All servers", "Apply what is committed, in the order of the log.",
			[]rules.Rule{rules.AppliedUncommitted, rules.AppliedTwice, rules.AppliedGap, rules.NothingApplied},
			[]CoverageTest{{rules.FollowsCommit, "BasicAgree2B"}, {rules.WaitsForCommit, "BasicAgree2B"}, {rules.AppliesInOrder, "ConcurrentStarts2B"},
				{rules.ResumesApplyingAsLeader, "LeaderFailure2B"}}},
		{"All servers", "A higher term in any message makes you a follower in that term. An older one never changes yours.",
			[]rules.Rule{rules.TermNotAdopted, rules.StaysLeader, rules.TermWentBack},
			[]CoverageTest{{rules.AdoptsHigherTerm, "ReElection2A"}, {rules.StepsDown, "ReElection2A"}, {rules.IgnoresOldTerm, "ReElection2A"}}},

		{"Followers", "Begin an election if no leader was heard and no vote was given for an election timeout.",
			[]rules.Rule{rules.NeverCampaigns, rules.TimerResetByOld, rules.TimerResetByRefused, rules.TimerNotReset, rules.TimerNotResetByVote},
			[]CoverageTest{{rules.CampaignsAfterTimeout, "ReElection2A"}, {rules.WaitsWhileLeaderIsUp, "InitialElection2A"}, {rules.RefusedVoteKeepsTimer, "ManyElections2A"},
				{rules.OldAppendKeepsTimer, "Backup2B"}}},

		{"Candidates", "Each election has a new term.", []rules.Rule{rules.ElectionInOldTerm}, []CoverageTest{{rules.RetriesElection, "ReElection2A"}}},
		{"Candidates", "Lead when a majority has voted for you in this term.",
			[]rules.Rule{rules.ElectedWithoutMajority, rules.VotesOfOtherTerms, rules.VoteCountedTwice, rules.NotElected},
			[]CoverageTest{{rules.WinsWithMajority, "InitialElection2A"}, {rules.LosesWithoutMajority, "ManyElections2A"}, {rules.RefusalsDoNotCount, "Rejoin2B"},
				{rules.LateVotesDoNotCount, "ReElection2A"}}},

		{"Leaders", "Send heartbeats at once, and again before election timeouts elapse.", []rules.Rule{rules.NoHeartbeats},
			[]CoverageTest{{rules.WaitsWhileLeaderIsUp, "InitialElection2A"}}},
		{"Leaders", "After a refusal, try again from further back.", []rules.Rule{rules.NoBackup}, []CoverageTest{{rules.DecrementsNextIndex, "Rejoin2B"}}},
		{"Leaders", "After a success, raise nextIndex and matchIndex.", []rules.Rule{rules.ResendsMatched}, []CoverageTest{{rules.AdvancesNextIndex, "BasicAgree2B"}}},
		{"Leaders", "Commit an entry of your term when a majority has it, and tell the others.",
			[]rules.Rule{rules.OldTermCommit, rules.CommitWithoutMajority, rules.NotCommitted, rules.CommitNotSent},
			[]CoverageTest{{rules.FollowsCommit, "BasicAgree2B"}, {rules.CountsMajority, "FollowerFailure2B"}, {rules.WaitsForMajority, "FailNoAgree2B"}, {rules.WaitsForOwnTerm, "FailNoAgree2B"},
				{rules.WaitsForReply, "ConcurrentStarts2B"}}},

		{"Snapshots", "Ignore a snapshot that is older than what was applied.", []rules.Rule{rules.SnapshotRollback},
			[]CoverageTest{{rules.IgnoresOldSnapshot, "SnapshotBasic2D"}}},
		{"Snapshots", "Indexes and terms go on behind a snapshot.", []rules.Rule{rules.LogMisstated}, []CoverageTest{{rules.UsesSnapshotIndex, "SnapshotBasic2D"}}},
	}
}
