package variants

import "tabraft/raft/lab/tool/mutants"

// probes returns patches that add a pre-vote (section 9.6 of the Raft dissertation) before each election: the term
// stays the same until a majority would vote for the server. ask is the name of the RPC method, and fields is the
// source code for the remaining fields of the request.
func probes(ask, fields string) []Patch {
	return []Patch{
		patch("election.go", `			rf.startElection()
`, `			rf.probe()
`),
		// probe runs a pre-vote, and starts an election if a majority agrees. The caller holds rf.mu.
		patch("election.go", "// askForVote asks one server", `
func (rf *Raft) probe() {
	rf.resetElectionTimer()
	term, would := rf.currentTerm, 1
	for peer := range rf.peers {
		if peer == rf.me {
			continue
		}
		args := &RequestVoteArgs{
			CandidateId:  rf.me,
			LastLogIndex: rf.lastIndex(),
			LastLogTerm:  rf.termAt(rf.lastIndex()),
			`+fields+`
		}
		go func() {
			reply := &RequestVoteReply{}
			ok := rf.peers[peer].Call("Raft.`+ask+`", args, reply)
			rf.mu.Lock()
			defer rf.mu.Unlock()
			if !ok || !reply.VoteGranted || rf.currentTerm != term || rf.role == Leader || rf.killed() {
				return
			}
			if would++; would == len(rf.peers)/2+1 {
				rf.startElection()
			}
		}()
	}
}

// wouldVote answers a probe. The caller holds rf.mu.
func (rf *Raft) wouldVote(args *RequestVoteArgs, term int, reply *RequestVoteReply) {
	reply.Term = rf.currentTerm
	reply.VoteGranted = term > rf.currentTerm && rf.upToDate(args.LastLogTerm, args.LastLogIndex)
}

// askForVote asks one server`),
	}
}

const votesFirst = `	// Save each change before the reply is sent. Figure 2 says so above the
`

// rpcVariants have more RPCs, or more fields in their RPCs, than the paper.
var rpcVariants = []Variant{
	{Name: "pre-vote", Belief: "A server asks first whether it would be elected.",
		Patches: append(probes("PreVote", "Term: rf.currentTerm + 1,"),
			patch("election.go", "// upToDate reports",
				`// PreVote is called by servers that want to be candidates.
func (rf *Raft) PreVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.wouldVote(args, args.Term, reply)
}

// upToDate reports`))},
	{Name: "pre-vote-under-another-name", Belief: "The first round is called a canvass.",
		Patches: append(probes("Canvass", "Term: rf.currentTerm + 1,"),
			patch("election.go", "// upToDate reports",
				`func (rf *Raft) Canvass(args *RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.wouldVote(args, args.Term, reply)
}

// upToDate reports`))},
	{Name: "pre-vote-by-a-flag", Belief: "RequestVote has a field for the first round.",
		Patches: append(probes("RequestVote", "Term: rf.currentTerm + 1, Trial: true,"),
			patch("election.go", "type RequestVoteArgs struct {", `type RequestVoteArgs struct {
	Trial bool`),
			patch("election.go", votesFirst, `	if args.Trial {
		rf.wouldVote(args, args.Term, reply)
		return
	}
`+votesFirst))},
	{Name: "pre-vote-from-the-second-term-on", Belief: "The first election has no leader to disrupt.",
		Patches: append(probes("RequestVote", "Term: rf.currentTerm + 1, Trial: true,"),
			patch("election.go", "			rf.probe()\n", `			if rf.currentTerm == 0 {
				rf.startElection()
			} else {
				rf.probe()
			}
`),
			patch("election.go", "type RequestVoteArgs struct {", `type RequestVoteArgs struct {
	Trial bool`),
			patch("election.go", votesFirst, `	if args.Trial {
		rf.wouldVote(args, args.Term, reply)
		return
	}
`+votesFirst))},
	{Name: "pre-vote-in-the-old-term", Belief: "A pre-vote carries the current term, not the next.",
		Patches: append(probes("RequestVote", "Term: rf.currentTerm, Round: 1,"),
			patch("election.go", "type RequestVoteArgs struct {", `type RequestVoteArgs struct {
	Round int`),
			patch("election.go", votesFirst, `	if args.Round == 1 {
		rf.wouldVote(args, args.Term+1, reply)
		return
	}
`+votesFirst))},
	{Name: "separate-heartbeat-rpc",
		Belief: "Heartbeat carries the term and commitIndex. A follower tracks how far its log matched in that term.",
		Patches: []Patch{
			mutants.EmptyHeartbeats[0],
			patch("leader.go", "// sendEntries carries out",
				`type HeartbeatArgs struct{ Term, Id, CommitIndex int }
type HeartbeatReply struct{ Term int }

func (rf *Raft) heartbeat(peer int) {
	if rf.nextIndex[peer] <= rf.lastIndex() || rf.matchIndex[peer] == 0 {
		rf.replicate(peer)
		return
	}
	args := &HeartbeatArgs{rf.currentTerm, rf.me, rf.commitIndex}
	go func() {
		reply := &HeartbeatReply{}
		ok := rf.peers[peer].Call("Raft.Heartbeat", args, reply)
		rf.mu.Lock()
		defer rf.mu.Unlock()
		rf.stillLeads(peer, args.Term, ok, reply.Term)
	}()
}

func (rf *Raft) Heartbeat(args *HeartbeatArgs, reply *HeartbeatReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.acceptLeader(args.Term) && rf.comparedIn == args.Term {
		if commit := min(args.CommitIndex, rf.compared); commit > rf.commitIndex {
			rf.commitIndex = commit
			rf.applyCond.Broadcast()
		}
	}
	reply.Term = rf.currentTerm
}

// sendEntries carries out`),
			verifiedField,
			recordVerified,
		}},
	{Name: "commits-up-to-verified-index",
		Belief: "The \"last new entry\" is the highest index that any request of this term has verified.",
		Patches: append(mutants.MatchedHeartbeats[:2:2], verifiedField, recordVerified,
			patch("follower.go", "min(args.LeaderCommit, prev+len(entries))",
				"min(args.LeaderCommit, rf.compared)"))},
	{Name: "heartbeats-at-matchindex", Belief: "A heartbeat's prevLogIndex is the follower's matchIndex.",
		Patches: mutants.MatchedHeartbeats},
	{Name: "commits-are-announced", Belief: "A Commit RPC informs followers before the next heartbeat.",
		Patches: []Patch{
			patch("leader.go", "rf.commitIndex = n", `rf.commitIndex = n
		for peer := range rf.peers {
			if peer != rf.me && rf.matchIndex[peer] >= n {
				go rf.peers[peer].Call("Raft.Commit", &CommitArgs{rf.currentTerm, n}, &struct{}{})
			}
		}`),
			patch("leader.go", "// advanceCommit is the last", `type CommitArgs struct{ Term, Upto int }

func (rf *Raft) Commit(args *CommitArgs, _ *struct{}) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if args.Term == rf.currentTerm && args.Upto <= rf.lastIndex() && args.Upto > rf.commitIndex {
		rf.commitIndex = args.Upto
		rf.applyCond.Broadcast()
	}
}

// advanceCommit is the last`),
		}},
	{Name: "replies-carry-next-index",
		Belief: "A reply has the follower's next index and commitIndex, and the leader uses both.",
		Patches: []Patch{
			patch("follower.go", "XIndex  int", `XIndex  int
	NextIndex, CommitIndex int`),
			patch("follower.go", "reply.Success = true", `reply.Success = true
	reply.NextIndex, reply.CommitIndex = prev+len(entries)+1, rf.commitIndex`),
			patch("leader.go", "rf.matched(peer, args.PrevLogIndex+len(args.Entries))",
				`rf.matched(peer, reply.NextIndex-1)
		if reply.CommitIndex > rf.commitIndex {
			rf.commitIndex = reply.CommitIndex
			rf.applyCond.Broadcast()
		}`),
		}},
	{Name: "success-despite-log-mismatch",
		Belief: "Success only confirms the term. NextIndex says where to continue, even if the logs differ.",
		Patches: []Patch{
			patch("follower.go", "	XIndex  int\n", `	XIndex  int
	Fits    bool
`),
			patch("follower.go", "	// Entries that our snapshot includes are committed, hence the same in every\n",
				`	reply.Success = true
	// Entries that our snapshot includes are committed, hence the same in every
`),
			patch("follower.go", `	}
	reply.Success = true
`, `	}
	reply.Fits = true
`),
			patch("leader.go", "if reply.Success {", "if reply.Fits {"),
		}},
	{Name: "sends-each-command-until-it-arrives",
		Belief: "One goroutine per command and follower retries without a pause, because a failed call is slow.",
		Patches: []Patch{
			patch("raft.go", `if peer != rf.me && !rf.awaiting[peer] {
			rf.replicate(peer)`, `if peer != rf.me {
			go rf.deliver(peer, rf.lastIndex(), rf.currentTerm)`),
			patch("leader.go", "// matched records", `func (rf *Raft) deliver(peer, index, term int) {
	for {
		rf.mu.Lock()
		next := rf.nextIndex[peer]
		if rf.role != Leader || rf.currentTerm != term || rf.killed() || rf.matchIndex[peer] >= index || next <= rf.snapshotIndex {
			rf.mu.Unlock()
			return
		}
		args := &AppendEntriesArgs{rf.currentTerm, rf.me, next - 1, rf.termAt(next - 1), rf.entriesFrom(next), rf.commitIndex}
		rf.mu.Unlock()
		rf.sendEntries(peer, args)
	}
}

// matched records`),
		}},
	{Name: "sends-requestvote-to-itself", Belief: "RequestVote goes to all servers, including the candidate.",
		Patches: []Patch{patch("election.go", `votes := 1
	rf.becomeLeaderWith(votes)
	for peer := range rf.peers {
		if peer != rf.me {`, `votes := 0
	for peer := range rf.peers {
		{`)}},
}

// verifiedField and recordVerified make a follower remember up to which index its log matches the current leader's.
var verifiedField = patch("raft.go", "lastApplied int", `lastApplied int
	compared, comparedIn int`)
var recordVerified = patch("follower.go", "rf.merge(prev+1, entries)", `rf.merge(prev+1, entries)
	if rf.comparedIn != args.Term {
		rf.compared, rf.comparedIn = 0, args.Term
	}
	rf.compared = max(rf.compared, prev+len(entries))`)
