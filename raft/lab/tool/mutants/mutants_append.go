package mutants

import "tabraft/raft/lab/harness/rules"

// EmptyHeartbeats patches the textbook, without introducing a bug, so that heartbeats never carry entries. Missing
// entries are sent after the reply.
var EmptyHeartbeats = []Patch{
	{"leader.go", "			rf.replicate(peer)", "			rf.heartbeat(peer)"},
	{"leader.go", "// sendEntries carries out", `func (rf *Raft) heartbeat(peer int) {
	next := rf.nextIndex[peer]
	if next <= rf.snapshotIndex {
		rf.replicate(peer)
		return
	}
	go rf.sendEntries(peer, &AppendEntriesArgs{
		Term:         rf.currentTerm,
		LeaderId:     rf.me,
		PrevLogIndex: next - 1,
		PrevLogTerm:  rf.termAt(next - 1),
		LeaderCommit: rf.commitIndex,
	})
}

// sendEntries carries out`},
}

// MatchedHeartbeats patches the textbook, without introducing a bug, so that a heartbeat's prevLogIndex is the
// follower's matchIndex, which is 0 for a new leader.
var MatchedHeartbeats = []Patch{
	EmptyHeartbeats[0],
	{"leader.go", "// sendEntries carries out", `func (rf *Raft) heartbeat(peer int) {
	if rf.nextIndex[peer] <= rf.snapshotIndex {
		rf.replicate(peer)
		return
	}
	match := max(rf.matchIndex[peer], rf.snapshotIndex)
	go rf.sendEntries(peer, &AppendEntriesArgs{
		Term:         rf.currentTerm,
		LeaderId:     rf.me,
		PrevLogIndex: match,
		PrevLogTerm:  rf.termAt(match),
		LeaderCommit: rf.commitIndex,
	})
}

// sendEntries carries out`},
}

// appendMutants have bugs in how a follower handles AppendEntries.
var appendMutants = []Mutant{
	{Name: "log-not-compared", Belief: "prevLogTerm needs no check, because the leader knows where its entries belong.",
		Patches: []Patch{{"follower.go", "if rf.termAt(prev) != prevTerm {", "if prevTerm < 0 {"}},
		Test:    "Rejoin2B", Rule: rules.LogNotChecked},
	{Name: "log-length-not-compared", Belief: "There is always an entry at prevLogIndex.",
		Patches: []Patch{{"follower.go", `	if prev > rf.lastIndex() {
		reply.XIndex = rf.lastIndex() + 1
		return
	}
`, ""}},
		Test: "FailAgree2B", WantText: "panicked in Raft.AppendEntries"},
	{Name: "conflicts-kept", Belief: "An entry is skipped if the log already has that index.",
		Patches: []Patch{{"follower.go", "if rf.termAt(index) == entry.Term {", "if entry.Term > 0 {"}},
		Test:    "Rejoin2B", Rule: rules.ConflictKept},
	{Name: "heartbeat-truncates",
		Belief: "The request's entries replace everything after prevLogIndex, even if there are none.",
		Patches: []Patch{{"follower.go", "for i, entry := range entries {",
			`if len(entries) == 0 && first <= rf.lastIndex() {
		rf.truncateFrom(first)
		rf.persist()
	}
	for i, entry := range entries {`}},
		Test: "Persist32C", Rule: rules.HeartbeatTruncates},
	{Name: "delayed-append-truncates",
		Belief: "All entries after prevLogIndex are deleted before the new ones are appended.",
		Patches: []Patch{{"follower.go", "for i, entry := range entries {",
			`if len(entries) > 0 && first <= rf.lastIndex() {
		rf.truncateFrom(first)
	}
	for i, entry := range entries {`}},
		Test: "Persist32C", Rule: rules.OldAppendTruncates},
	{Name: "commit-without-min", Belief: "A follower sets commitIndex to leaderCommit.",
		Patches: append(MatchedHeartbeats[:2:2],
			Patch{"follower.go", "if commit := min(args.LeaderCommit, prev+len(entries)); commit > rf.commitIndex {",
				"if commit := args.LeaderCommit; commit > rf.commitIndex {"},
			Patch{"apply.go", "for rf.pending == nil && rf.lastApplied >= rf.commitIndex && !rf.killed() {",
				"for rf.pending == nil && rf.lastApplied >= min(rf.commitIndex, rf.lastIndex()) && !rf.killed() {"},
			Patch{"apply.go", "for rf.lastApplied < rf.commitIndex {",
				"for rf.lastApplied < min(rf.commitIndex, rf.lastIndex()) {"},
			Patch{"follower.go", "reply.Success = true", `rf.applyCond.Broadcast()
	reply.Success = true`}),
		Test: "Rejoin2B", Rule: rules.CommitUnchecked},
	{Name: "commit-min-of-own-log", Belief: "The \"last new entry\" of Figure 2 is the last entry of the log.",
		Patches: append(MatchedHeartbeats[:2:2],
			Patch{"follower.go", "if commit := min(args.LeaderCommit, prev+len(entries)); commit > rf.commitIndex {",
				"if commit := min(args.LeaderCommit, rf.lastIndex()); commit > rf.commitIndex {"}),
		Test: "Rejoin2B", Rule: rules.CommitUnchecked},
	{Name: "commit-before-check", Belief: "commitIndex can be updated before the consistency check.",
		Patches: []Patch{{"follower.go", "// Entries that our snapshot includes are committed, hence the same in every",
			`if commit := min(args.LeaderCommit, rf.lastIndex()); commit > rf.commitIndex {
		rf.commitIndex = commit
		rf.applyCond.Broadcast()
	}
	// Entries that our snapshot includes are committed, hence the same in every`}},
		Test: "Rejoin2B", Rule: rules.CommitUnchecked},
	{Name: "heartbeat-without-commit", Belief: "A heartbeat does not update commitIndex.",
		Patches: []Patch{{"follower.go", "> rf.commitIndex {", "> rf.commitIndex && len(entries) > 0 {"}},
		Test:    "BasicAgree2B", WantText: "has not applied index"},
	{Name: "acknowledged-before-appended", Belief: "A successful reply only means that the request arrived.",
		Patches: []Patch{{"follower.go", "reply.XIndex = rf.lastIndex() + 1", "reply.Success = true"}},
		Test:    "FailAgree2B", Rule: rules.LogNotChecked},
}
