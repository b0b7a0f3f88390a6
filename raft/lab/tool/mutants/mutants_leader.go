package mutants

import "tabraft/raft/lab/harness/rules"

// leaderMutants have bugs in Start, and in how a leader sends entries and decrements nextIndex.
var leaderMutants = []Mutant{
	{Name: "backs-up-one-by-one",
		Belief: "\"Decrement nextIndex and retry\": with the next heartbeat, four times a second.",
		Patches: []Patch{
			{"leader.go", `next := rf.backUp(args, reply)
		if next >= rf.nextIndex[peer] {
			return
		}
		rf.nextIndex[peer] = max(next, rf.matchIndex[peer]+1)`,
				`rf.nextIndex[peer] = max(args.PrevLogIndex, rf.matchIndex[peer]+1)
		return`},
			{"leader.go", "const heartbeatInterval = 100 * time.Millisecond",
				"const heartbeatInterval = 250 * time.Millisecond"},
		},
		Test: "Backup2B", Rule: rules.SlowBackup},
	{Name: "retries-one-by-one", Belief: "\"Decrement nextIndex and retry\", at once.",
		Patches: []Patch{{"leader.go", "next := rf.backUp(args, reply)", "next := args.PrevLogIndex"}},
		Test:    "Figure8Unreliable2C", Rule: rules.SlowBackup},
	{Name: "never-backs-up", Belief: "A follower that refuses will accept later.",
		Patches: []Patch{{"leader.go", `next := rf.backUp(args, reply)
		if next >= rf.nextIndex[peer] {
			return
		}
		rf.nextIndex[peer] = max(next, rf.matchIndex[peer]+1)`, "return"}},
		Test: "Rejoin2B", Rule: rules.NoBackup},
	{Name: "backs-up-to-the-beginning", Belief: "To be sure, everything is sent again, each time.",
		Patches: []Patch{{"leader.go", "next := rf.nextIndex[peer]", "next := rf.snapshotIndex + 1"}},
		Test:    "RPCBytes2B", Rule: rules.ResendsMatched, Also: []rules.Rule{rules.NoBackup}},
	{Name: "nextindex-not-advanced", Belief: "nextIndex is for refusals.",
		Patches: []Patch{{"leader.go", "	rf.nextIndex[peer] = max(rf.nextIndex[peer], rf.matchIndex[peer]+1)\n", ""}},
		Test:    "RPCBytes2B", Rule: rules.ResendsMatched},
	{Name: "replies-of-an-old-term", Belief: "I lead, so a reply to me is a reply to the leader.",
		Patches: []Patch{
			{"leader.go", "if rf.role != Leader || rf.currentTerm != term {", "if rf.role != Leader {"},
			{"leader.go", "rf.nextIndex[peer] = max(rf.nextIndex[peer], rf.matchIndex[peer]+1)",
				"rf.nextIndex[peer] = min(max(rf.nextIndex[peer], rf.matchIndex[peer]+1), rf.lastIndex()+1)"},
		},
		Test: "FailNoAgree2B", Rule: rules.CommitWithoutMajority},
	{Name: "start-on-followers", Belief: "Start appends; whoever leads sends it.",
		Patches: []Patch{
			{"raft.go", "if rf.role != Leader || rf.killed() {",
				"if rf.role == Candidate || rf.killed() {"},
			{"raft.go", "if peer != rf.me && !rf.awaiting[peer] {",
				"if peer != rf.me && rf.role == Leader && !rf.awaiting[peer] {"},
			{"raft.go", "	rf.advanceCommit() // alone, a leader is a majority\n", ""},
		},
		Test: "BasicAgree2B", Rule: rules.ElectedWithoutMajority},
	{Name: "start-not-written", Belief: "Part B is for tomorrow.",
		Patches: []Patch{{"raft.go", `if rf.role != Leader || rf.killed() {
		return -1, rf.currentTerm, false`, `if len(rf.peers) > 0 {
		return -1, -1, true`}},
		Test: "BasicAgree2B", Rule: rules.StartUnwritten},
	{Name: "start-returns-next-index", Belief: "Start returns the number of entries after this one.",
		Patches: []Patch{{"raft.go", "return rf.lastIndex(), rf.currentTerm, true",
			"return rf.lastIndex() + 1, rf.currentTerm, true"}},
		Test: "BasicAgree2B", Rule: rules.StartIndex},
	{Name: "start-waits", Belief: "Start returns when the command is committed.",
		Patches: []Patch{{"raft.go", "return rf.lastIndex(), rf.currentTerm, true",
			`index, term = rf.lastIndex(), rf.currentTerm
	for rf.commitIndex < index && rf.role == Leader && !rf.killed() {
		rf.mu.Unlock()
		time.Sleep(10 * time.Millisecond)
		rf.mu.Lock()
	}
	return index, term, true`}},
		Test: "FailNoAgree2B", Rule: rules.StartWaits},
	{Name: "goes-back-with-heartbeats-and-lives-on",
		Belief: "\"Decrement nextIndex and retry\": the next heartbeat does it. Kill need not do anything.",
		Patches: []Patch{
			{"leader.go", `	if rf.nextIndex[peer] <= rf.lastIndex() {
		rf.replicate(peer)
	}
`, ""},
			{"leader.go", `if reply.XTerm == 0 {
		return reply.XIndex // the follower's log is too short: go to its end`,
				`if reply.Term == rf.currentTerm {
		return args.PrevLogIndex`},
			emptyKill,
		},
		Test: "Figure8Unreliable2C", Rule: rules.SlowBackup},
	{Name: "leader-adds-an-empty-entry",
		Belief: "A new leader begins with an entry of its own, as in section 8 of the paper.",
		Patches: []Patch{{"election.go", "go rf.heartbeats(rf.currentTerm)",
			`rf.log = append(rf.log, LogEntry{Term: rf.currentTerm})
	rf.persist()
	go rf.heartbeats(rf.currentTerm)`}},
		Test: "BasicAgree2B", Rule: rules.EntryWithoutStart},
}
