package mutants

import "tabraft/raft/lab/harness/rules"

// commitMutants have bugs in how a leader counts replies and commits entries.
var commitMutants = []Mutant{
	{Name: "old-term-committed-by-counting", Belief: "Any entry that is stored on a majority is committed.",
		Patches: []Patch{{"leader.go", "if n > rf.commitIndex && rf.termAt(n) == rf.currentTerm {",
			"if n > rf.commitIndex {"}},
		Test: "Figure82C", Rule: rules.OldTermCommit},
	{Name: "committed-by-less-than-a-majority", Belief: "n/2 replies are a majority.",
		Patches: []Patch{{"leader.go", "n := sorted[(len(sorted)-1)/2] // a majority has at least this",
			"n := sorted[(len(sorted)+1)/2]"}},
		Test: "FailNoAgree2B", Rule: rules.CommitWithoutMajority},
	{Name: "committed-by-first-reply", Belief: "An entry is safe once one follower has it.",
		Patches: []Patch{{"leader.go", "n := sorted[(len(sorted)-1)/2] // a majority has at least this",
			"n := sorted[len(sorted)-2]"}},
		Test: "FailNoAgree2B", Rule: rules.CommitWithoutMajority},
	{Name: "committed-by-start", Belief: "An entry is committed once the leader has it.",
		Patches: []Patch{{"leader.go", "n := sorted[(len(sorted)-1)/2] // a majority has at least this",
			"n := sorted[len(sorted)-1]"}},
		Test: "FailNoAgree2B", Rule: rules.CommitWithoutMajority},
	{Name: "committed-by-all", Belief: "An entry is committed only when all servers have it.",
		Patches: []Patch{{"leader.go", "n := sorted[(len(sorted)-1)/2] // a majority has at least this",
			"n := sorted[0]"}},
		Test: "FollowerFailure2B", Rule: rules.NotCommitted},
	{Name: "own-copy-not-counted", Belief: "The leader needs no matchIndex for itself.",
		Patches: []Patch{{"leader.go", "	rf.matchIndex[rf.me] = rf.lastIndex()\n", ""}},
		Test:    "FollowerFailure2B", Rule: rules.NotCommitted},
	{Name: "matchindex-from-nextindex",
		Belief: "After a successful reply, the follower has the leader's whole current log.",
		Patches: []Patch{{"leader.go", "rf.matched(peer, args.PrevLogIndex+len(args.Entries))",
			`rf.nextIndex[peer] = rf.lastIndex() + 1
		rf.matched(peer, rf.nextIndex[peer]-1)`}},
		Test: "Figure8Unreliable2C", Rule: rules.CommitWithoutMajority},
	{Name: "failures-counted", Belief: "Any reply means that the follower has the entries.",
		Patches: []Patch{{"leader.go", "if reply.Success {", "if reply.Success || reply.Term == args.Term {"}},
		Test:    "FailAgree2B", Rule: rules.CommitWithoutMajority, Also: []rules.Rule{rules.NoBackup}},
	{Name: "commit-index-not-sent", Belief: "Each server determines its own commitIndex.",
		Patches: []Patch{{"leader.go", "		LeaderCommit: rf.commitIndex,\n", ""}},
		Test:    "BasicAgree2B", WantText: "leaderCommit 0"},
}
