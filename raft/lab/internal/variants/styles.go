package variants

import "tabraft/raft/lab/tool/mutants"

// styleVariants each differ from the textbook in one design choice.
var styleVariants = []Variant{
	{Name: "empty-heartbeats", Belief: "A heartbeat has no entries, which are sent after its reply.",
		Patches: mutants.EmptyHeartbeats},
	{Name: "snapshot-first", Belief: "A new leader sends its snapshot first.", Patches: []Patch{mutants.SnapshotFirst}},
	{Name: "heartbeats-carry-everything", Belief: "Start only appends; the next heartbeat has the entries.",
		Patches: []Patch{
			patch("raft.go", `if peer != rf.me && !rf.awaiting[peer] {
			rf.replicate(peer)
		}`, "rf.awaiting[peer] = false"),
			patch("leader.go", "const heartbeatInterval = 100 * time.Millisecond",
				"const heartbeatInterval = 50 * time.Millisecond"),
		}},
	{Name: "timeouts-of-the-paper", Belief: "150 to 300 ms, with heartbeats that fit.",
		Patches: []Patch{
			patch("election.go", `electionTimeoutMin   = 700 * time.Millisecond
	electionTimeoutRange = 500 * time.Millisecond`,
				`electionTimeoutMin   = 150 * time.Millisecond
	electionTimeoutRange = 150 * time.Millisecond`),
			patch("leader.go", "const heartbeatInterval = 100 * time.Millisecond",
				"const heartbeatInterval = 50 * time.Millisecond"),
		}},
	{Name: "flag-and-sleep",
		Belief: "The ticker sleeps for a random time, then starts an election unless a heartbeat set a flag.",
		Patches: []Patch{
			patch("election.go", "time.Sleep(tick)",
				"time.Sleep(250*time.Millisecond + time.Duration(rand.Int63n(int64(250*time.Millisecond))))"),
			patch("election.go", `timeout := electionTimeoutMin + time.Duration(rand.Int63n(int64(electionTimeoutRange)))
	rf.electionDeadline = time.Now().Add(timeout)`, "rf.heard = true"),
			patch("election.go", `if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {
			rf.startElection()
		}`, `if rf.role != Leader && !rf.heard {
			rf.startElection()
		}
		rf.heard = false`),
			patch("election.go", `	electionTimeoutMin   = 700 * time.Millisecond
	electionTimeoutRange = 500 * time.Millisecond
`, ""),
			patch("raft.go", "electionDeadline time.Time  // when the election timeout elapses",
				"heard            bool"),
			patch("raft.go", `	"time"
`, ""),
		}},
	{Name: "retries-requestvote",
		Belief: "A lost RequestVote is retried until the election ends.",
		Patches: []Patch{patch("election.go", `if !rf.peers[peer].Call("Raft.RequestVote", args, reply) {
		return`, `for !rf.peers[peer].Call("Raft.RequestVote", args, reply) {
		time.Sleep(20 * time.Millisecond)
		rf.mu.Lock()
		over := rf.role != Candidate || rf.currentTerm != args.Term || rf.killed()
		rf.mu.Unlock()
		if over {
			return
		}
		reply = &RequestVoteReply{}`)}},
	{Name: "applies-late", Belief: "The applier polls every 10 ms.",
		Patches: []Patch{
			patch("apply.go", `return
		}`, `return
		}
		time.Sleep(10 * time.Millisecond)`),
			patch("apply.go", "package textbook", `package textbook

import "time"`),
		}},
	{Name: "persists-in-every-handler",
		Belief: "Each handler saves before it returns, whether something changed or not.",
		Patches: []Patch{
			patch("follower.go", "defer rf.mu.Unlock()", `defer rf.mu.Unlock()
	defer rf.persist()`),
			patch("follower.go", `if rf.observeTerm(term) {
		rf.persist()
	}`, "rf.observeTerm(term)"),
			patch("follower.go", `rf.log = append(rf.log, entries[i:]...)
		rf.persist()`, "rf.log = append(rf.log, entries[i:]...)"),
			patch("election.go", "changed := rf.observeTerm(args.Term)", `defer rf.persist()
	changed := rf.observeTerm(args.Term)`),
			patch("snapshot.go", "accepted := rf.acceptLeader(args.Term)", `defer rf.persist()
	accepted := rf.acceptLeader(args.Term)`),
		}},
	{Name: "slow-handlers", Belief: "Requests wait a little before they take the lock.",
		Patches: []Patch{
			patch("follower.go", "func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {",
				`func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	time.Sleep(time.Duration(rand.Int63n(int64(5 * time.Millisecond))))
	defer time.Sleep(time.Duration(rand.Int63n(int64(5 * time.Millisecond))))`),
			patch("follower.go", "package textbook", `package textbook

import (
	"math/rand"
	"time"
)`),
		}},
	{Name: "conflicting-tail-deleted-at-refusal",
		Belief: "If prevLogTerm differs, the follower deletes its entries from there at once.",
		Patches: []Patch{patch("follower.go", `reply.XIndex--
		}`, `reply.XIndex--
		}
		rf.truncateFrom(prev)
		rf.persist()`)}},
	{Name: "votes-for-the-leader", Belief: "votedFor is set to the current leader.",
		Patches: []Patch{patch("follower.go", "rf.merge(prev+1, entries)", `if rf.votedFor == nobody {
		rf.votedFor = args.LeaderId
		rf.persist()
	}
	rf.merge(prev+1, entries)`)}},
	{Name: "snapshots-do-not-reset-the-timer", Belief: "Figure 2 mentions only AppendEntries.",
		Patches: []Patch{patch("snapshot.go", "accepted := rf.acceptLeader(args.Term)", `deadline := rf.electionDeadline
	accepted := rf.acceptLeader(args.Term)
	rf.electionDeadline = deadline`)}},
	{Name: "campaigns-when-started", Belief: "A server that has just started knows no leader.",
		Patches: []Patch{patch("raft.go", "rf.resetElectionTimer()", "rf.electionDeadline = time.Now()")}},
	{Name: "election-backoff", Belief: "The election timeout grows after each failed election.",
		Patches: []Patch{
			patch("election.go", "rf.electionDeadline = time.Now().Add(timeout)", `if rf.role == Candidate {
		rf.lost = min(rf.lost+1, 3)
		timeout += time.Duration(rf.lost) * electionTimeoutMin / 2
	} else {
		rf.lost = 0
	}
	rf.electionDeadline = time.Now().Add(timeout)`),
			patch("raft.go", "electionDeadline time.Time ", `lost int
	electionDeadline time.Time `),
		}},
	{Name: "replies-with-previous-term", Belief: "The reply's term is set before the request's term is adopted.",
		Patches: []Patch{
			patch("election.go", "	changed := rf.observeTerm(args.Term)\n", `	reply.Term = rf.currentTerm
	changed := rf.observeTerm(args.Term)
`),
			patch("election.go", `	reply.Term = rf.currentTerm
}

// upToDate`, `}

// upToDate`),
			patch("follower.go", "	// 1. Reply false if term < currentTerm.\n",
				`	reply.Term = rf.currentTerm
	// 1. Reply false if term < currentTerm.
`),
			patch("follower.go", `	reply.Term = rf.currentTerm

`, ""),
		}},
	{Name: "term-only-in-rejections", Belief: "A leader needs a reply's term only after a rejection.",
		Patches: []Patch{
			patch("follower.go", "reply.Success = true", "reply.Success, reply.Term = true, 0"),
			patch("election.go", "reply.Term = rf.currentTerm", `if !reply.VoteGranted {
		reply.Term = rf.currentTerm
	}`),
		}},
	{Name: "killed-servers-reply-empty", Belief: "The handlers of a killed or busy server return immediately.",
		Patches: []Patch{
			patch("follower.go", "rf.mu.Lock()", `if rf.killed() || time.Now().UnixMicro()%97 == 0 {
		return
	}
	rf.mu.Lock()`),
			patch("follower.go", "package textbook", `package textbook

import "time"`),
			patch("leader.go", "if !rf.stillLeads(peer, args.Term, ok, reply.Term) {",
				"if !rf.stillLeads(peer, args.Term, ok && reply.Term > 0, reply.Term) {"),
		}},
	{Name: "rejects-delayed-requests",
		Belief: "A request that ends before the log does is delayed. The reply has the log's length.",
		Patches: []Patch{
			patch("follower.go", "rf.merge(prev+1, entries)",
				`if last := rf.lastIndex(); prev+len(entries) < last && rf.termAt(last) == args.Term {
		reply.XIndex = last + 1
		return
	}
	rf.merge(prev+1, entries)`),
			patch("leader.go", "if next >= rf.nextIndex[peer] {", `if next >= rf.nextIndex[peer] {
			if next == reply.XIndex && reply.XTerm == 0 && next > rf.snapshotIndex && next <= rf.lastIndex()+1 && rf.termAt(next-1) == rf.currentTerm {
				rf.matched(peer, next-1)
			}`),
		}},
	{Name: "truncates-after-request",
		Belief: "Entries after those of the request are deleted, unless the request is stale.",
		Patches: []Patch{patch("follower.go", "rf.merge(prev+1, entries)", `rf.merge(prev+1, entries)
	if last := rf.lastIndex(); prev+len(entries) < last && rf.termAt(last) != args.Term && prev+len(entries) >= rf.commitIndex {
		rf.truncateFrom(prev + len(entries) + 1)
		rf.persist()
	}`)}},
	{Name: "sends-every-ten-milliseconds", Belief: "Start only appends; a goroutine sends what is new.",
		Patches: []Patch{
			patch("raft.go", `if peer != rf.me && !rf.awaiting[peer] {
			rf.replicate(peer)
		}`, "_ = peer"),
			patch("leader.go", "time.Sleep(heartbeatInterval)", `for range 10 {
			time.Sleep(heartbeatInterval / 10)
			rf.mu.Lock()
			for peer := range rf.peers {
				if rf.role == Leader && rf.currentTerm == term && peer != rf.me && !rf.awaiting[peer] && rf.nextIndex[peer] <= rf.lastIndex() {
					rf.replicate(peer)
				}
			}
			rf.mu.Unlock()
		}`),
		}},
	{Name: "fifty-entries-at-a-time", Belief: "Requests have a limit.",
		Patches: []Patch{patch("log.go", "return append([]LogEntry(nil), rf.log[index-rf.snapshotIndex:]...)",
			`entries := rf.log[index-rf.snapshotIndex:]
	return append([]LogEntry(nil), entries[:min(50, len(entries))]...)`)}},
	{Name: "leader-stickiness",
		Belief: "A server that has recently heard from a leader ignores candidates (section 6).",
		Patches: []Patch{
			patch("election.go", "changed := rf.observeTerm(args.Term)",
				`if time.Since(rf.heard) < 250*time.Millisecond || rf.role == Leader && args.Term > rf.currentTerm && time.Since(rf.answered) < 250*time.Millisecond {
		reply.Term = rf.currentTerm
		return
	}
	changed := rf.observeTerm(args.Term)`),
			patch("follower.go", "rf.role = Follower", `rf.role = Follower
	rf.heard = time.Now()`),
			patch("follower.go", "package textbook", `package textbook

import "time"`),
			patch("leader.go", "return ok", `if ok {
		rf.answered = time.Now()
	}
	return ok`),
			patch("raft.go", "electionDeadline time.Time ", `heard, answered time.Time
	electionDeadline time.Time `),
		}},
	{Name: "check-quorum",
		Belief: "A leader that gets no replies for a second steps down, in the same term.",
		Patches: []Patch{
			patch("leader.go", "for peer := range rf.peers {", `if time.Since(rf.answered) > time.Second {
			rf.role = Follower
			rf.resetElectionTimer()
			rf.mu.Unlock()
			return
		}
		for peer := range rf.peers {`),
			patch("leader.go", "return ok", `if ok {
		rf.answered = time.Now()
	}
	return ok`),
			patch("election.go", "rf.role = Leader", `rf.role = Leader
	rf.answered = time.Now()`),
			patch("raft.go", "electionDeadline time.Time ", `answered time.Time
	electionDeadline time.Time `),
		}},
	{Name: "more-heartbeats-than-needed", Belief: "Fifteen a second are within the limits.",
		Patches: []Patch{patch("leader.go", "const heartbeatInterval = 100 * time.Millisecond",
			"const heartbeatInterval = 70 * time.Millisecond")}},
	{Name: "sends-requests-twice",
		Belief: "The network loses requests, so each is sent twice. Votes are counted in a set.",
		Patches: []Patch{
			patch("election.go", `votes := 1
	rf.becomeLeaderWith(votes)`, "votes := map[int]bool{rf.me: true}"),
			patch("election.go", "go rf.askForVote(peer, args, &votes)",
				`go rf.askForVote(peer, args, votes)
			go rf.askForVote(peer, args, votes)`),
			patch("election.go", "votes *int) {", "votes map[int]bool) {"),
			patch("election.go", `*votes++
	rf.becomeLeaderWith(*votes)`, `votes[peer] = true
	rf.becomeLeaderWith(len(votes))`),
		}},
	{Name: "requests-built-in-goroutine",
		Belief: "Each goroutine reads the state when it runs, and stops if the server is no longer a candidate.",
		Patches: []Patch{patch("election.go", "reply := &RequestVoteReply{}",
			`time.Sleep(time.Duration(rand.Int63n(int64(3 * time.Millisecond))))
	rf.mu.Lock()
	if rf.role != Candidate {
		rf.mu.Unlock()
		return
	}
	args = &RequestVoteArgs{rf.currentTerm, rf.me, rf.lastIndex(), rf.termAt(rf.lastIndex())}
	rf.mu.Unlock()
	reply := &RequestVoteReply{}`)}},
	{Name: "persists-periodically", Belief: "The state is also persisted every 5 ms.",
		Patches: []Patch{patch("election.go", "time.Sleep(tick)", `rf.mu.Lock()
		rf.persist()
		rf.mu.Unlock()
		time.Sleep(tick / 2)`)}},
	{Name: "rejects-applied-entries",
		Belief: "A follower rejects entries that it has applied, and replies with the next index.",
		Patches: []Patch{
			patch("follower.go", "// 2. Reply false if log doesn't contain an entry at prevLogIndex whose term",
				`if args.PrevLogIndex < rf.lastApplied {
		reply.XIndex = rf.lastApplied + 1
		return
	}
	// 2. Reply false if log doesn't contain an entry at prevLogIndex whose term`),
			patch("leader.go", `if next >= rf.nextIndex[peer] {
			return
		}
		rf.nextIndex[peer] = max(next, rf.matchIndex[peer]+1)`,
				"rf.nextIndex[peer] = min(max(next, rf.matchIndex[peer]+1), rf.lastIndex()+1)"),
		}},
	{Name: "entries-are-apply-messages", Belief: "The log can store ApplyMsg values directly.",
		Patches: []Patch{
			patch("log.go", `Term    int
	Command any`, `Valid        bool
	Command      any
	SnapshotTerm int
	CommandTerm  int`),
			patch("log.go", "[index-rf.snapshotIndex].Term", "[index-rf.snapshotIndex].CommandTerm"),
			patch("log.go", "{{Term: term}}", "{{CommandTerm: term}}"),
			patch("raft.go", "LogEntry{Term: rf", "LogEntry{CommandTerm: rf"),
			patch("follower.go", "entry.Term", "entry.CommandTerm"),
			patch("snapshot.go", "rf.log[0].Term", "rf.log[0].CommandTerm"),
			patch("follower.go", "rf.log[0].Term", "rf.log[0].CommandTerm"),
		}},
	{Name: "requests-votes-at-next-tick",
		Belief: "The ticker runs every 60 ms. It starts an election at one tick, and requests votes at the next.",
		Patches: []Patch{
			patch("election.go", `rf.resetElectionTimer()

`, `rf.resetElectionTimer()
	rf.toAsk = true
}

func (rf *Raft) askAll() {
	rf.toAsk = false
`),
			patch("election.go", "if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {",
				`if rf.role == Candidate && rf.toAsk {
			rf.askAll()
		} else if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {`),
			patch("election.go", "tick = 10 * time.Millisecond", "tick = 60 * time.Millisecond"),
			patch("raft.go", "electionDeadline time.Time ", `toAsk bool
	electionDeadline time.Time `),
		}},
	{Name: "votes-for-itself-by-its-own-request",
		Belief: "A candidate gets its own vote by sending RequestVote to itself.",
		Patches: []Patch{
			patch("election.go", `votes := 1
	rf.becomeLeaderWith(votes)
	for peer := range rf.peers {
		if peer != rf.me {`, `votes := 0
	for peer := range rf.peers {
		{`),
			patch("election.go", "rf.votedFor = rf.me", "rf.votedFor = nobody"),
		}},
	{Name: "heartbeats-to-itself", Belief: "The leader also sends heartbeats to itself, which saves an if statement.",
		Patches: []Patch{
			patch("leader.go", `if peer != rf.me {
				rf.replicate(peer)
			}`, "rf.replicate(peer)"),
			patch("leader.go", "rf.awaiting[peer] = true",
				"rf.awaiting[peer], rf.nextIndex[rf.me] = true, rf.lastIndex()+1"),
			patch("follower.go", "// 1. Reply false if term < currentTerm.", `if args.LeaderId == rf.me {
		reply.Term, reply.Success = rf.currentTerm, true
		return
	}
	// 1. Reply false if term < currentTerm.`),
		}},
	{Name: "binary-search-backtracking",
		Belief: "Binary search finds the first index at which two logs differ.",
		Patches: []Patch{
			patch("leader.go", `if reply.XTerm == 0 {
		return reply.XIndex // the follower's log is too short: go to its end`,
				`if reply.Term == rf.currentTerm {
		return (rf.matchIndex[peer] + args.PrevLogIndex + 1) / 2`),
			patch("leader.go", "rf.backUp(args, reply)", "rf.backUp(peer, args, reply)"),
			patch("leader.go", "backUp(args *AppendEntriesArgs", "backUp(peer int, args *AppendEntriesArgs"),
		}},
	{Name: "group-commit",
		Belief: "A leader persists the commands of 2 ms together, and counts its own copy only after that.",
		Patches: []Patch{
			patch("raft.go", `rf.persist()
	rf.advanceCommit() // alone, a leader is a majority
	for peer := range rf.peers {
		// While we await a reply of this server, new commands wait. They are sent
		// together, after the reply or with the next heartbeat.
		if peer != rf.me && !rf.awaiting[peer] {
			rf.replicate(peer)
		}`, `if !rf.saving {
		rf.saving = true
		go rf.saveSoon(rf.currentTerm)`),
			patch("raft.go", "// Kill ends the server", `func (rf *Raft) saveSoon(term int) {
	time.Sleep(2 * time.Millisecond)
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.saving = false
	rf.persist()
	if rf.role != Leader || rf.currentTerm != term {
		return
	}
	rf.advanceCommit()
	for peer := range rf.peers {
		if peer != rf.me && !rf.awaiting[peer] {
			rf.replicate(peer)
		}
	}
}

// Kill ends the server`),
			patch("raft.go", "electionDeadline time.Time ", `saving bool
	saved int // the last index
	electionDeadline time.Time `),
			patch("leader.go", "rf.matchIndex[rf.me] = rf.lastIndex()", "rf.matchIndex[rf.me] = rf.saved"),
			patch("persist.go", "rf.persister.Save(buf.Bytes(), rf.snapshot)",
				`rf.persister.Save(buf.Bytes(), rf.snapshot)
	rf.saved = rf.lastIndex()`),
		}},
	{
		Name:   "kill-waits-for-goroutines",
		Test:   "Figure82C", // this test kills servers repeatedly, and each Kill may wait 7 s for an RPC
		Belief: "When Kill has returned, no goroutine of the server runs any more.",
		Patches: []Patch{patch("raft.go", `	go rf.ticker()
	go rf.applier()
`, `	rf.running.Go(rf.ticker)
	rf.running.Go(rf.applier)
`), patch("raft.go", `	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.role = Follower
	rf.applyCond.Broadcast()
`, `	rf.mu.Lock()
	rf.role = Follower
	rf.applyCond.Broadcast()
	rf.mu.Unlock()
	rf.running.Wait()
`), patch("raft.go", "	electionDeadline time.Time ", `	running sync.WaitGroup
	electionDeadline time.Time `), patch("election.go", `	go rf.heartbeats(rf.currentTerm)
`, `	term := rf.currentTerm
	rf.running.Go(func() { rf.heartbeats(term) })
`), patch("election.go", "go rf.askForVote(peer, args, &votes)", "rf.running.Go(func() { rf.askForVote(peer, args, &votes) })"),
			patch("leader.go", `		go rf.sendSnapshot(peer, rf.snapshotArgs())
`, `		args := rf.snapshotArgs()
		rf.running.Go(func() { rf.sendSnapshot(peer, args) })
`), patch("leader.go", `	go rf.sendEntries(peer, &AppendEntriesArgs{
`, `	args := &AppendEntriesArgs{
`), patch("leader.go", `		LeaderCommit: rf.commitIndex,
	})
`, `		LeaderCommit: rf.commitIndex,
	}
	rf.running.Go(func() { rf.sendEntries(peer, args) })
`)},
	},
}
