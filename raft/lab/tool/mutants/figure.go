package mutants

import "tabraft/raft/lab/harness/rules"

// A Statement paraphrases one statement of Figure 2 of the paper, or of Figure 13 for snapshots.
type Statement struct {
	// Part is the section of the figure, such as "Candidates".
	Part string `json:"part"`
	Text string `json:"text"`
	// Rules are the rules that a report names if a Raft violates the statement.
	Rules []rules.Rule `json:"rules"`
	// Coverage lists the points that must be covered before the page says that a Raft satisfies the statement.
	Coverage []CoverageTest `json:"trials"`
}

// A CoverageTest pairs a coverage point with a test that covers it with almost every seed.
type CoverageTest struct {
	Point rules.CoveragePoint `json:"trial"`
	Test  string              `json:"test"`
}

// Figure2 returns the statements of the paper's Figure 2.
func Figure2() []Statement {
	return []Statement{
		{"State", "Persist currentTerm, votedFor, the log and its first index before you reply.",
			[]rules.Rule{rules.VoteNotSaved, rules.TermNotSaved, rules.LogNotSaved},
			[]CoverageTest{{rules.SavesVote, "Persist12C"}, {rules.SavesEntries, "Persist12C"}, {rules.RemembersTerm,
				"Persist12C"},
				{rules.RemembersVote, "Persist12C"}, {rules.RemembersLog, "Persist22C"}}},

		{"RequestVote", "Reject a request with a stale term.", []rules.Rule{rules.OldTermVote},
			[]CoverageTest{{rules.RefusesOldVote, "ReElection2A"}}},
		{"RequestVote", "Vote for at most one candidate per term.", []rules.Rule{rules.DoubleVote},
			[]CoverageTest{{rules.RefusesSecondVote, "ReElection2A"}, {rules.RefusesAsLeader, "ReElection2A"}}},
		{"RequestVote", "If you have not voted in this term, vote for a log that is at least as up-to-date as yours, " +
			"and for no other.", []rules.Rule{rules.StaleLogVote, rules.VoteRefused},
			[]CoverageTest{{rules.VotesForEqualLog, "InitialElection2A"}, {rules.VotesForShorterLog, "Rejoin2B"},
				{rules.RefusesShortLog, "Rejoin2B"},
				{rules.RefusesOldLongLog, "Rejoin2B"}}},

		{"AppendEntries", "Reject a request with a stale term.", []rules.Rule{rules.OldAppendAccepted},
			[]CoverageTest{{rules.RefusesOldAppend, "Rejoin2B"}}},
		{"AppendEntries", "Reject the request if your log has no entry at prevLogIndex with term prevLogTerm.",
			[]rules.Rule{rules.LogNotChecked, rules.AppendRefused},
			[]CoverageTest{{rules.RefusesGap, "FailAgree2B"}, {rules.RefusesOtherTerm, "Rejoin2B"}}},
		{"AppendEntries", "Delete a conflicting entry and all entries after it, but nothing else.",
			[]rules.Rule{rules.ConflictKept, rules.HeartbeatTruncates, rules.OldAppendTruncates, rules.LogWentBack,
				rules.AcknowledgedLost},
			[]CoverageTest{{rules.DeletesConflict, "Rejoin2B"}, {rules.KeepsAfterHeartbeat, "Persist32C"},
				{rules.KeepsAfterOldAppend, "Persist32C"}}},
		{"AppendEntries", "Advance commitIndex to leaderCommit, but not past the last new entry.",
			[]rules.Rule{rules.CommitUnchecked},
			[]CoverageTest{{rules.FollowsCommit, "BasicAgree2B"}, {rules.DeletesConflict, "Rejoin2B"},
				{rules.WaitsAfterRefusal, "Rejoin2B"}}},

		{"All servers", "Apply committed entries in log order.",
			[]rules.Rule{rules.AppliedUncommitted, rules.AppliedTwice, rules.AppliedGap, rules.NothingApplied},
			[]CoverageTest{{rules.FollowsCommit, "BasicAgree2B"}, {rules.WaitsForCommit, "BasicAgree2B"},
				{rules.AppliesInOrder, "ConcurrentStarts2B"},
				{rules.ResumesApplyingAsLeader, "LeaderFailure2B"}}},
		{"All servers", "If any message has a higher term, adopt it and become a follower. Never adopt a lower term.",
			[]rules.Rule{rules.TermNotAdopted, rules.StaysLeader, rules.TermWentBack},
			[]CoverageTest{{rules.AdoptsHigherTerm, "ReElection2A"}, {rules.StepsDown, "ReElection2A"}, {rules.IgnoresOldTerm,
				"ReElection2A"}}},

		{"Followers", "Start an election if the election timeout elapses without AppendEntries from the leader or a " +
			"granted vote.",
			[]rules.Rule{rules.NeverCampaigns, rules.TimerNotReset},
			[]CoverageTest{{rules.CampaignsAfterTimeout, "ReElection2A"}, {rules.WaitsWhileLeaderIsUp, "InitialElection2A"},
				{rules.RefusedVoteKeepsTimer, "ManyElections2A"},
				{rules.OldAppendKeepsTimer, "Backup2B"}}},

		{"Candidates", "Increment currentTerm for each election.", []rules.Rule{rules.ElectionInOldTerm},
			[]CoverageTest{{rules.RetriesElection, "ReElection2A"}}},
		{"Candidates", "Become leader when a majority has voted for you in this term.",
			[]rules.Rule{rules.ElectedWithoutMajority, rules.VotesOfOtherTerms, rules.VoteCountedTwice, rules.NotElected},
			[]CoverageTest{{rules.WinsWithMajority, "InitialElection2A"}, {rules.LosesWithoutMajority, "ManyElections2A"},
				{rules.RefusalsDoNotCount, "Rejoin2B"},
				{rules.LateVotesDoNotCount, "ReElection2A"}}},

		{"Leaders", "Send heartbeats as soon as you are elected, and repeat them to prevent election timeouts.",
			[]rules.Rule{rules.NoHeartbeats},
			[]CoverageTest{{rules.WaitsWhileLeaderIsUp, "InitialElection2A"}}},
		{"Leaders", "If a follower rejects entries, decrement nextIndex and retry.", []rules.Rule{rules.NoBackup},
			[]CoverageTest{{rules.DecrementsNextIndex, "Rejoin2B"}}},
		{"Leaders", "If a follower accepts entries, update nextIndex and matchIndex.", []rules.Rule{rules.ResendsMatched},
			[]CoverageTest{{rules.AdvancesNextIndex, "BasicAgree2B"}}},
		{"Leaders", "Commit an entry from your term once a majority has it, and tell the followers.",
			[]rules.Rule{rules.OldTermCommit, rules.CommitWithoutMajority, rules.NotCommitted, rules.CommitNotSent},
			[]CoverageTest{{rules.FollowsCommit, "BasicAgree2B"}, {rules.CountsMajority, "FollowerFailure2B"},
				{rules.WaitsForMajority, "FailNoAgree2B"}, {rules.WaitsForOwnTerm, "FailNoAgree2B"},
				{rules.WaitsForReply, "ConcurrentStarts2B"}}},

		{"Snapshots", "Ignore a snapshot that is older than the entries you have applied.",
			[]rules.Rule{rules.SnapshotRollback},
			[]CoverageTest{{rules.IgnoresOldSnapshot, "SnapshotBasic2D"}}},
		{"Snapshots", "After a snapshot, indexes and terms continue from its last entry.", []rules.Rule{rules.LogMisstated},
			[]CoverageTest{{rules.UsesSnapshotIndex, "SnapshotBasic2D"}}},
	}
}
