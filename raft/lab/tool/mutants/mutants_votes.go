package mutants

import "tabraft/raft/lab/harness/rules"

// voteMutants have bugs in RequestVote, and in how a candidate counts votes.
var voteMutants = []Mutant{
	{Name: "votes-counted-across-terms", Belief: "A candidate counts every granted vote, whatever its term.",
		Patches: []Patch{{"election.go", "rf.role != Candidate || rf.currentTerm != args.Term || !reply.VoteGranted",
			"rf.role != Candidate || !reply.VoteGranted"}},
		Test: "ReElection2A", Rule: rules.VotesOfOtherTerms},
	{Name: "votes-never-reset", Belief: "The vote count is a field of Raft that only needs to be incremented.",
		Patches: []Patch{
			{"raft.go", "role             Role", `role             Role
	votes            int`},
			{"election.go", "rf.becomeLeaderWith(votes)", "rf.votes++"},
			{"election.go", `*votes++
	rf.becomeLeaderWith(*votes)`, `rf.votes++
	rf.becomeLeaderWith(rf.votes)`},
		},
		Test: "ManyElections2A", Rule: rules.VotesOfOtherTerms},
	{Name: "votes-counted-twice", Belief: "The network loses requests, so each is sent twice.",
		Patches: []Patch{{"election.go", "go rf.askForVote(peer, args, &votes)",
			`go rf.askForVote(peer, args, &votes)
			go rf.askForVote(peer, args, &votes)`}},
		Test: "ManyElections2A", Rule: rules.VoteCountedTwice},
	{Name: "replies-counted-not-votes", Belief: "A candidate wins when a majority has replied.",
		Patches: []Patch{{"election.go", "rf.role != Candidate || rf.currentTerm != args.Term || !reply.VoteGranted",
			"rf.role != Candidate || rf.currentTerm != args.Term"}},
		Test: "ReElection2A", Rule: rules.ElectedWithoutMajority},
	{Name: "majority-off-by-one", Belief: "n/2 votes are a majority.",
		Patches: []Patch{{"election.go", "if votes <= len(rf.peers)/2 || rf.killed() {",
			"if votes < len(rf.peers)/2 || rf.killed() {"}},
		Test: "ManyElections2A", Rule: rules.ElectedWithoutMajority},
	{Name: "no-vote-for-itself", Belief: "A candidate need not record its own vote in votedFor.",
		Patches: []Patch{{"election.go", "rf.votedFor = rf.me", "rf.votedFor = nobody"}},
		Test:    "ReElection2A", Rule: rules.DoubleVote},
	{Name: "vote-cleared-on-step-down",
		Belief: "Becoming a follower always clears votedFor.",
		Patches: []Patch{{"follower.go", "rf.role = Follower", `rf.role = Follower
	rf.votedFor = nobody`}},
		Test: "ReElection2A", Rule: rules.DoubleVote},
	{Name: "vote-cleared-in-same-term",
		Belief: "A RequestVote with term >= currentTerm clears votedFor.",
		Patches: []Patch{{"election.go", "changed := rf.observeTerm(args.Term)",
			`changed := rf.observeTerm(args.Term)
	if args.Term == rf.currentTerm && rf.role != Leader {
		rf.role, rf.votedFor = Follower, nobody
	}`}},
		Test: "ReElection2A", Rule: rules.DoubleVote},
	{Name: "votedfor-not-checked", Belief: "A follower grants every RequestVote of the current term.",
		Patches: []Patch{{"election.go", "		(rf.votedFor == nobody || rf.votedFor == args.CandidateId) &&\n", ""}},
		Test:    "ReElection2A", Rule: rules.DoubleVote},
	{Name: "votes-in-stale-terms", Belief: "If votedFor permits the vote, the request's term does not matter.",
		Patches: []Patch{{"election.go", `if args.Term == rf.currentTerm &&
		(rf.votedFor`, "if (rf.votedFor"}},
		Test: "ReElection2A", Rule: rules.OldTermVote},
	{Name: "unused-vote-granted-in-stale-term", Belief: "A server that has not voted can vote for any candidate.",
		Patches: []Patch{{"election.go", `if args.Term == rf.currentTerm &&
		(rf.votedFor == nobody || rf.votedFor == args.CandidateId) &&`,
			"if rf.votedFor == nobody &&"}},
		Test: "ReElection2A", Rule: rules.OldTermVote},
	{Name: "no-up-to-date-check", Belief: "Part A passes without comparing logs.",
		Patches: []Patch{{"election.go", `(rf.votedFor == nobody || rf.votedFor == args.CandidateId) &&
		rf.upToDate(args.LastLogTerm, args.LastLogIndex) {`,
			"(rf.votedFor == nobody || rf.votedFor == args.CandidateId) {"}},
		Test: "Rejoin2B", Rule: rules.StaleLogVote},
	{Name: "current-term-as-last-log-term", Belief: "lastLogTerm is the candidate's latest term.",
		Patches: []Patch{{"election.go", "LastLogTerm:  rf.termAt(rf.lastIndex()),", "LastLogTerm:  rf.currentTerm,"}},
		Test:    "Rejoin2B", Rule: rules.LogMisstated},
	{Name: "longer-log-wins", Belief: "Up-to-date means at least as long.",
		Patches: []Patch{{"election.go", "return lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()",
			"return ours >= 0 && lastIndex >= rf.lastIndex()"}},
		Test: "Backup2B", Rule: rules.StaleLogVote},
	{Name: "only-last-terms-compared", Belief: "Up-to-date means that the last term is at least as high.",
		Patches: []Patch{{"election.go", "return lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()",
			"return lastTerm >= ours"}},
		Test: "Figure8Unreliable2C", Rule: rules.StaleLogVote},
	{Name: "term-and-length-required",
		Belief: "Up-to-date means that both the last term and the length are at least as high.",
		Patches: []Patch{{"election.go", "return lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()",
			"return lastTerm >= ours && lastIndex >= rf.lastIndex()"}},
		Test: "Backup2B", Rule: rules.VoteRefused},
	{Name: "only-longer-logs-win", Belief: "Up-to-date means strictly longer.",
		Patches: []Patch{{"election.go", "return lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()",
			"return lastTerm > ours || lastTerm == ours && lastIndex > rf.lastIndex()"}},
		Test: "InitialElection2A", Rule: rules.VoteRefused},
	{Name: "votes-without-adopting-term",
		Belief: "A voter adopts the new term only with the leader's first heartbeat.",
		Patches: append(ShortTimeouts[:1:1],
			Patch{"election.go", "changed := rf.observeTerm(args.Term)", `changed := false
	if args.Term > rf.currentTerm {
		rf.role = Follower
		rf.votedFor = nobody
	}`},
			Patch{"election.go", "if args.Term == rf.currentTerm &&", "if args.Term >= rf.currentTerm &&"}),
		Test: "Figure8Unreliable2C", Rule: rules.TermNotAdopted, Also: []rules.Rule{rules.DoubleVote}},
}
