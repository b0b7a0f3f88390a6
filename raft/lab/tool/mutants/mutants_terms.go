package mutants

import "tabraft/raft/lab/harness/rules"

// ShortTimeouts shortens the textbook's election timeouts, without introducing a bug, so that a run has more elections.
var ShortTimeouts = []Patch{{"election.go", `electionTimeoutMin   = 700 * time.Millisecond
	electionTimeoutRange = 500 * time.Millisecond`,
	`electionTimeoutMin   = 400 * time.Millisecond
	electionTimeoutRange = 400 * time.Millisecond`}}

// termMutants violate Figure 2's rule for all servers: "If RPC request or response contains term T > currentTerm: set
// currentTerm = T, convert to follower".
var termMutants = []Mutant{
	{Name: "vote-checked-before-term",
		Belief: "A server that has voted can reject RequestVote before it checks the term.",
		Patches: []Patch{{"election.go", "changed := rf.observeTerm(args.Term)",
			`if rf.votedFor != nobody && rf.votedFor != args.CandidateId {
		reply.Term = rf.currentTerm
		return
	}
	changed := rf.observeTerm(args.Term)`}},
		Test: "ReElection2A", Rule: rules.TermNotAdopted},
	{Name: "term-kept-on-requestvote", Belief: "RequestVote does not change the receiver's term.",
		Patches: []Patch{
			{"election.go", "changed := rf.observeTerm(args.Term)", "changed := false"},
			{"election.go", "if args.Term == rf.currentTerm &&", "if args.Term >= rf.currentTerm &&"},
		},
		Test: "ReElection2A", Rule: rules.TermNotAdopted},
	{Name: "leader-stays-leader-in-new-term", Belief: "Adopting a higher term does not change the role.",
		Patches: []Patch{{"raft.go", `rf.role = Follower
	return true`, "return true"}},
		Test: "Figure8Unreliable2C", Rule: rules.StaysLeader},
	{Name: "role-checked-before-reply-term", Belief: "It is enough to check the role before reading the reply's term.",
		Patches: []Patch{{"leader.go", `if ok && rf.observeTerm(replyTerm) {
		rf.persist()
	}
	if rf.role != Leader || rf.currentTerm != term {
		return false`, `if rf.role != Leader || rf.currentTerm != term {
		return false
	}
	if ok && rf.observeTerm(replyTerm) {
		rf.persist()`}},
		Test: "Rejoin2B", Rule: rules.StaysLeader},
	{Name: "stale-append-accepted", Belief: "AppendEntries always comes from the current leader.",
		Patches: []Patch{{"follower.go", `	if term < rf.currentTerm {
		return false
	}
`, ""}},
		Test: "Rejoin2B", Rule: rules.OldAppendAccepted},
	{Name: "adopts-term-of-any-append", Belief: "A follower adopts the term of any AppendEntries.",
		Patches: []Patch{{"follower.go", `if term < rf.currentTerm {
		return false
	}
	if rf.observeTerm(term) {`, `if term != rf.currentTerm {
		rf.currentTerm = term
		rf.votedFor = nobody`}},
		Test: "Rejoin2B", Rule: rules.OldAppendAccepted, Also: []rules.Rule{rules.TermWentBack}},
	{Name: "election-retried-in-same-term", Belief: "A candidate that times out retries in the same term.",
		Patches: []Patch{{"election.go", `rf.role = Candidate
	rf.currentTerm++`, `if rf.role != Candidate {
		rf.role = Candidate
		rf.currentTerm++
	}`}},
		Test: "ReElection2A", Rule: rules.ElectionInOldTerm},
	{Name: "stale-reply-sets-term", Belief: "A server adopts the term of any reply whose term differs from its own.",
		Patches: []Patch{
			{"leader.go", "if ok && rf.observeTerm(replyTerm) {",
				`if ok && replyTerm != rf.currentTerm {
		rf.currentTerm, rf.votedFor, rf.role = replyTerm, nobody, Follower`},
			{"election.go", "if rf.observeTerm(reply.Term) {", `if reply.Term != rf.currentTerm {
		rf.currentTerm, rf.votedFor, rf.role = reply.Term, nobody, Follower`},
		},
		Test: "ReElection2A", Rule: rules.TermWentBack},
}
