package variants

import "tabraft/raft/lab/tool/mutants"

// promiseVariants vote, persist and acknowledge in ways that look like violations, but are safe because no other server
// relies on the behavior in question.
var promiseVariants = []Variant{
	{Name: "saves-its-snapshot-with-the-index",
		Belief: "As in 2021, only Raft reads the saved snapshot, and the service receives it on applyCh.",
		Patches: []Patch{
			patch("persist.go", "rf.persister.Save(buf.Bytes(), rf.snapshot)", `var with bytes.Buffer
	if len(rf.snapshot) > 0 {
		labgob.NewEncoder(&with).Encode(Saved{rf.snapshotIndex, rf.snapshot})
	}
	rf.persister.Save(buf.Bytes(), with.Bytes())`),
			patch("persist.go", "rf.snapshotIndex, rf.log, rf.snapshot = snapshotIndex, log, snapshot",
				`var with Saved
	if len(snapshot) > 0 {
		labgob.NewDecoder(bytes.NewReader(snapshot)).Decode(&with)
	}
	rf.snapshotIndex, rf.log, rf.snapshot = snapshotIndex, log, with.Data`),
			patch("persist.go", "// PersistBytes returns", `// Saved is a snapshot as it is saved.
type Saved struct {
	Index int
	Data  []byte
}

func (rf *Raft) CondInstallSnapshot(term, index int, snapshot []byte) bool { return true }

// PersistBytes returns`),
		}},
	// Here a candidate that cannot win resets the timer of the server that can, so an election may take many rounds.
	// With the textbook's timeouts, too few rounds fit into the 10 s that a test allows, and Persist22C fails in about
	// one run of sixteen.
	{Name: "restarts-timer-at-a-higher-term",
		Belief: "Adopting a higher term resets the election timer, as in etcd's raft.",
		Patches: []Patch{
			patch("raft.go", "rf.votedFor = nobody", `rf.votedFor = nobody
	rf.resetElectionTimer()`),
			patch("election.go", "electionTimeoutMin   = 700", "electionTimeoutMin   = 300"),
			patch("election.go", "electionTimeoutRange = 500", "electionTimeoutRange = 300"),
		}},
	{Name: "votes-do-not-reset-the-timer", Belief: "The new leader's heartbeat will arrive soon enough.",
		Patches: []Patch{patch("election.go", "		rf.resetElectionTimer()\n", "")}},
	{Name: "saves-after-the-go-calls",
		Belief: "The lock is held until the state is saved, so no vote is counted before.",
		Patches: []Patch{patch("election.go", `rf.votedFor = rf.me
	rf.persist()`, `rf.votedFor = rf.me
	defer rf.persist()`)}},
	{Name: "saves-its-own-vote-with-the-first-answer",
		Belief: "A candidate's own vote is not counted before the first reply.",
		Patches: []Patch{
			patch("election.go", `rf.votedFor = rf.me
	rf.persist()`, "rf.votedFor = rf.me"),
			patch("election.go", "*votes++", `rf.persist()
	*votes++`),
		}},
	{Name: "saves-terms-only-with-promises",
		Belief: "A term needs to be persisted only together with a vote or an entry.",
		Patches: append(mutants.ShortTimeouts[:1:1], patch("follower.go", `if rf.observeTerm(term) {
		rf.persist()
	}`, "rf.observeTerm(term)"))},
	{Name: "gives-its-vote-up-for-the-leader",
		Belief: "A candidate that hears from the leader of its term has lost, so it can reuse its own vote.",
		Patches: append(mutants.ShortTimeouts[:1:1], patch("follower.go", "rf.role = Follower", `if rf.role == Candidate {
		rf.votedFor = nobody
		rf.persist()
	}
	rf.role = Follower`))},
	{Name: "votes-for-a-better-candidate",
		Belief: "A candidate withdraws if a rival in its term has a more up-to-date log.",
		Patches: append(mutants.ShortTimeouts[:1:1],
			patch("election.go", "// 1. Reply false if term < currentTerm. 2. If votedFor is null or",
				`if ours := rf.termAt(rf.lastIndex()); rf.role == Candidate && args.Term == rf.currentTerm &&
		(args.LastLogTerm > ours || args.LastLogTerm == ours && args.LastLogIndex > rf.lastIndex()) {
		rf.role, rf.votedFor = Follower, nobody
	}
	// 1. Reply false if term < currentTerm. 2. If votedFor is null or`))},
	{Name: "always-votes-for-the-leader",
		Belief: "votedFor is set to the current leader, even after a vote for another server.",
		Patches: append(mutants.ShortTimeouts[:1:1],
			patch("follower.go", "rf.merge(prev+1, entries)", `if rf.votedFor != args.LeaderId {
		rf.votedFor = args.LeaderId
		rf.persist()
	}
	rf.merge(prev+1, entries)`))},
	{Name: "drops-unacknowledged-entries",
		Belief: "A leader that steps down deletes the entries that no other server can have.",
		Patches: []Patch{
			patch("raft.go", "rf.currentTerm = term", `if rf.role == Leader {
		rf.matchIndex[rf.me] = 0
		for last := rf.lastIndex(); last > max(rf.snapshotIndex, slices.Max(rf.matchIndex)) && rf.termAt(last) == rf.currentTerm; last-- {
			rf.truncateFrom(last)
		}
	}
	rf.currentTerm = term`),
			patch("raft.go", "import (", `import (
	"slices"`),
		}},
	{Name: "commits-fully-replicated-entries",
		Belief: "An entry of an earlier term that is on every server cannot be lost (5.4.2).",
		Patches: []Patch{patch("leader.go", "if n > rf.commitIndex && rf.termAt(n) == rf.currentTerm {",
			`if sorted[0] > rf.commitIndex && rf.termAt(n) != rf.currentTerm {
		rf.commitIndex = sorted[0]
		rf.applyCond.Broadcast()
	}
	if n > rf.commitIndex && rf.termAt(n) == rf.currentTerm {`)}},
	{Name: "rejects-reordered-requests",
		Belief: "Requests have sequence numbers, and one that arrives out of order is rejected.",
		Patches: []Patch{
			patch("follower.go", "type AppendEntriesArgs struct {", `type AppendEntriesArgs struct {
	Seq          int64`),
			patch("follower.go", `reply.Term = rf.currentTerm

`, `reply.Term = rf.currentTerm
	if args.Term == rf.seqTerm && args.Seq < rf.seq {
		reply.XIndex = args.PrevLogIndex + 1
		return
	}
	rf.seq, rf.seqTerm = args.Seq, args.Term

`),
			patch("leader.go", "go rf.sendEntries(peer, &AppendEntriesArgs{", `rf.sent++
	go rf.sendEntries(peer, &AppendEntriesArgs{
		Seq:          rf.sent,`),
			patch("raft.go", "electionDeadline time.Time ", `seq, sent int64
	seqTerm   int
	electionDeadline time.Time `),
		}},
	{Name: "busy-followers-reject", Belief: "A busy follower may reject a request, because the leader retries.",
		Patches: []Patch{
			patch("follower.go", `reply.Term = rf.currentTerm

`, `reply.Term = rf.currentTerm
	if time.Now().UnixMicro()%23 == 0 {
		reply.XIndex = args.PrevLogIndex + 1
		return
	}

`),
			patch("follower.go", "package textbook", `package textbook

import "time"`),
		}},
	{Name: "skips-check-of-matched-entries",
		Belief: "A follower need not check an entry that it has acknowledged in this term.",
		Patches: []Patch{
			patch("leader.go", "PrevLogTerm:  rf.termAt(next - 1),",
				"PrevLogTerm:  rf.termToSend(peer, next-1),"),
			patch("leader.go", "// sendEntries carries out",
				`func (rf *Raft) termToSend(peer, index int) int {
	if index > 0 && index <= rf.matchIndex[peer] {
		return -1
	}
	return rf.termAt(index)
}

// sendEntries carries out`),
			patch("follower.go", "if rf.termAt(prev) != prevTerm {",
				"if prevTerm >= 0 && rf.termAt(prev) != prevTerm {"),
		}},
}

// messageVariants send messages that the lab cannot decode completely.
var messageVariants = []Variant{
	{Name: "string-replies", Belief: "\"VOTE_GRANTED\" is more descriptive than true.",
		Patches: []Patch{
			patch("election.go", "VoteGranted bool", "VoteGranted string"),
			patch("election.go", "!reply.VoteGranted {", `reply.VoteGranted != "VOTE_GRANTED" {`),
			patch("election.go", "reply.VoteGranted = true", `reply.VoteGranted = "VOTE_GRANTED"`),
			patch("election.go", "reply.Term = rf.currentTerm", `if reply.VoteGranted == "" {
		reply.VoteGranted = "VOTE_DENIED"
	}
	reply.Term = rf.currentTerm`),
			patch("follower.go", "Success bool", "Success string"),
			patch("follower.go", "reply.Success = true", `reply.Success = "ENTRIES_APPENDED"`),
			patch("leader.go", "if reply.Success {", `if reply.Success != "" {`),
		}},
	{Name: "enum-replies", Belief: "A reply has one result field, with a constant for each outcome.",
		Patches: []Patch{
			patch("election.go", "VoteGranted bool", "VoteGranted int"),
			patch("election.go", "!reply.VoteGranted {", "reply.VoteGranted != 2 {"),
			patch("election.go", "reply.VoteGranted = true", "reply.VoteGranted = 2"),
			patch("follower.go", "Success bool", "Success int"),
			patch("follower.go", "reply.Success = true", "reply.Success = 2"),
			patch("leader.go", "if reply.Success {", "if reply.Success == 2 {"),
		}},
	{Name: "entries-are-encoded-one-by-one", Belief: "Each entry is encoded as a byte slice.",
		Patches: encodedEntries("[][]byte", `[][]byte{}
	for _, entry := range rf.entriesFrom(next) {
		entries = append(entries, encode(entry))
	}`, `[]LogEntry{}
	for _, text := range args.Entries {
		var entry LogEntry
		decode(text, &entry)
		entries = append(entries, entry)
	}`)},
	{Name: "entries-are-encoded-together", Belief: "All entries are encoded as one byte slice.",
		Patches: encodedEntries("[]byte", `[]byte{}
	if list := rf.entriesFrom(next); len(list) > 0 {
		entries = encode(list)
	}`, `[]LogEntry{}
	if len(args.Entries) > 0 {
		decode(args.Entries, &entries)
	}`)},
	{Name: "entries-are-in-a-struct", Belief: "A request's entries have the same type as the log.",
		Patches: []Patch{
			patch("follower.go", "Entries      []LogEntry", "Part         Part"),
			patch("follower.go", "// AppendEntriesReply has", `type Part struct{ List []LogEntry }

// AppendEntriesReply has`),
			patch("follower.go", "args.PrevLogTerm, args.Entries", "args.PrevLogTerm, args.Part.List"),
			patch("leader.go", "Entries:      rf.entriesFrom(next),",
				"Part:         Part{rf.entriesFrom(next)},"),
			patch("leader.go", "args.PrevLogIndex+len(args.Entries)",
				"args.PrevLogIndex+len(args.Part.List)"),
		}},
}

// encodedEntries returns patches that send the entries as a value of the Go type kind. pack and unpack are the source
// code that encodes and decodes the entries.
func encodedEntries(kind, pack, unpack string) []Patch {
	return []Patch{patch("follower.go", `	Entries      []LogEntry
`, `	Entries      `+kind+`
	N            int
`), patch("follower.go", `	prev, prevTerm, entries := args.PrevLogIndex, args.PrevLogTerm, args.Entries
`, `	prev, prevTerm := args.PrevLogIndex, args.PrevLogTerm
	entries := `+unpack+`
`), patch("leader.go", `	go rf.sendEntries(peer, &AppendEntriesArgs{
`, `	entries := `+pack+`
	go rf.sendEntries(peer, &AppendEntriesArgs{
		N:            len(rf.entriesFrom(next)),
`), patch("leader.go", `		Entries:      rf.entriesFrom(next),
`, `		Entries:      entries,
`), patch("leader.go", `args.PrevLogIndex+len(args.Entries)`, `args.PrevLogIndex+args.N`),
		patch("persist.go", `// PersistBytes returns`, `func encode(v any) []byte {
	var buf bytes.Buffer
	if err := labgob.NewEncoder(&buf).Encode(v); err != nil {
		panic(err)
	}
	return buf.Bytes()
}

func decode(text []byte, v any) {
	if err := labgob.NewDecoder(bytes.NewReader(text)).Decode(v); err != nil {
		panic(err)
	}
}

// PersistBytes returns`)}
}
