package mutants

import "tabraft/raft/lab/harness/rules"

// leaderMutants have bugs in Start, and in how a leader sends entries and decrements nextIndex.
var leaderMutants = []Mutant{
	{Name: "decrements-once-per-heartbeat",
		Belief: "The leader decrements nextIndex and retries with the next heartbeat, 250 ms later.",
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
	{Name: "decrements-by-one", Belief: "The leader decrements nextIndex by one and retries immediately.",
		Patches: []Patch{{"leader.go", "next := rf.backUp(args, reply)", "next := args.PrevLogIndex"}},
		Test:    "Figure8Unreliable2C", Rule: rules.SlowBackup},
	{Name: "never-backs-up", Belief: "A follower that rejects a request will accept it later.",
		Patches: []Patch{{"leader.go", `next := rf.backUp(args, reply)
		if next >= rf.nextIndex[peer] {
			return
		}
		rf.nextIndex[peer] = max(next, rf.matchIndex[peer]+1)`, "return"}},
		Test: "Rejoin2B", Rule: rules.NoBackup},
	{Name: "always-sends-whole-log", Belief: "It is safest to send the whole log every time.",
		Patches: []Patch{{"leader.go", "next := rf.nextIndex[peer]", "next := rf.snapshotIndex + 1"}},
		Test:    "RPCBytes2B", Rule: rules.ResendsMatched, Also: []rules.Rule{rules.NoBackup}},
	{Name: "nextindex-not-advanced", Belief: "nextIndex changes only after a rejection.",
		Patches: []Patch{{"leader.go", "	rf.nextIndex[peer] = max(rf.nextIndex[peer], rf.matchIndex[peer]+1)\n", ""}},
		Test:    "RPCBytes2B", Rule: rules.ResendsMatched},
	{Name: "stale-replies-accepted", Belief: "A leader need not check the term of the request that a reply belongs to.",
		Patches: []Patch{
			{"leader.go", "if rf.role != Leader || rf.currentTerm != term {", "if rf.role != Leader {"},
			{"leader.go", "rf.nextIndex[peer] = max(rf.nextIndex[peer], rf.matchIndex[peer]+1)",
				"rf.nextIndex[peer] = min(max(rf.nextIndex[peer], rf.matchIndex[peer]+1), rf.lastIndex()+1)"},
		},
		Test: "FailNoAgree2B", Rule: rules.CommitWithoutMajority},
	{Name: "start-on-followers", Belief: "Any server appends in Start, and the leader replicates the entry.",
		Patches: []Patch{
			{"raft.go", "if rf.role != Leader || rf.killed() {",
				"if rf.role == Candidate || rf.killed() {"},
			{"raft.go", "if peer != rf.me && !rf.awaiting[peer] {",
				"if peer != rf.me && rf.role == Leader && !rf.awaiting[peer] {"},
			{"raft.go", "	rf.advanceCommit() // alone, a leader is a majority\n", ""},
		},
		Test: "BasicAgree2B", Rule: rules.ElectedWithoutMajority},
	{Name: "start-not-implemented", Belief: "Start can stay as it is in the skeleton.",
		Patches: []Patch{{"raft.go", `if rf.role != Leader || rf.killed() {
		return -1, rf.currentTerm, false`, `if len(rf.peers) > 0 {
		return -1, -1, true`}},
		Test: "BasicAgree2B", Rule: rules.StartUnwritten},
	{Name: "start-returns-next-index", Belief: "Start returns the length of the log.",
		Patches: []Patch{{"raft.go", "return rf.lastIndex(), rf.currentTerm, true",
			"return rf.lastIndex() + 1, rf.currentTerm, true"}},
		Test: "BasicAgree2B", Rule: rules.StartIndex},
	{Name: "start-blocks", Belief: "Start returns when the command is committed.",
		Patches: []Patch{{"raft.go", "return rf.lastIndex(), rf.currentTerm, true",
			`index, term = rf.lastIndex(), rf.currentTerm
	for rf.commitIndex < index && rf.role == Leader && !rf.killed() {
		rf.mu.Unlock()
		time.Sleep(10 * time.Millisecond)
		rf.mu.Lock()
	}
	return index, term, true`}},
		Test: "FailNoAgree2B", Rule: rules.StartWaits},
	{Name: "slow-backtracking-with-empty-kill",
		Belief: "The next heartbeat is the retry after decrementing nextIndex, and Kill can be empty.",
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
	{Name: "leader-appends-no-op",
		Belief: "A new leader appends a no-op entry, as in section 8 of the paper.",
		Patches: []Patch{{"election.go", "go rf.heartbeats(rf.currentTerm)",
			`rf.log = append(rf.log, LogEntry{Term: rf.currentTerm})
	rf.persist()
	go rf.heartbeats(rf.currentTerm)`}},
		Test: "BasicAgree2B", Rule: rules.EntryWithoutStart},
}
