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
	{Name: "vote-checked-before-term", Belief: "A server that has voted refuses; the term can be checked afterwards.",
		Patches: []Patch{{"election.go", "changed := rf.observeTerm(args.Term)",
			`if rf.votedFor != nobody && rf.votedFor != args.CandidateId {
		reply.Term = rf.currentTerm
		return
	}
	changed := rf.observeTerm(args.Term)`}},
		Test: "ReElection2A", Rule: rules.TermNotAdopted},
	{Name: "term-kept-on-requestvote", Belief: "A request for a vote is answered in one's own term.",
		Patches: []Patch{
			{"election.go", "changed := rf.observeTerm(args.Term)", "changed := false"},
			{"election.go", "if args.Term == rf.currentTerm &&", "if args.Term >= rf.currentTerm &&"},
		},
		Test: "ReElection2A", Rule: rules.TermNotAdopted},
	{Name: "leader-stays-leader-in-new-term", Belief: "Taking over a higher term is all there is to it.",
		Patches: []Patch{{"raft.go", `rf.role = Follower
	return true`, "return true"}},
		Test: "Figure8Unreliable2C", Rule: rules.StaysLeader},
	{Name: "leader-goes-on-with-the-reply", Belief: "I have made sure that I lead. Then I read the reply.",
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
	{Name: "old-append-accepted", Belief: "AppendEntries always comes from the leader, so I accept it.",
		Patches: []Patch{{"follower.go", `	if term < rf.currentTerm {
		return false
	}
`, ""}},
		Test: "Rejoin2B", Rule: rules.OldAppendAccepted},
	{Name: "term-set-to-that-of-any-append", Belief: "The leader's term is the term.",
		Patches: []Patch{{"follower.go", `if term < rf.currentTerm {
		return false
	}
	if rf.observeTerm(term) {`, `if term != rf.currentTerm {
		rf.currentTerm = term
		rf.votedFor = nobody`}},
		Test: "Rejoin2B", Rule: rules.OldAppendAccepted, Also: []rules.Rule{rules.TermWentBack}},
	{Name: "same-term-again", Belief: "A candidate that was not elected asks again.",
		Patches: []Patch{{"election.go", `rf.role = Candidate
	rf.currentTerm++`, `if rf.role != Candidate {
		rf.role = Candidate
		rf.currentTerm++
	}`}},
		Test: "ReElection2A", Rule: rules.ElectionInOldTerm},
	{Name: "old-reply-sets-term", Belief: "A reply with another term makes me a follower in that term.",
		Patches: []Patch{
			{"leader.go", "if ok && rf.observeTerm(replyTerm) {",
				`if ok && replyTerm != rf.currentTerm {
		rf.currentTerm, rf.votedFor, rf.role = replyTerm, nobody, Follower`},
			{"election.go", "if rf.observeTerm(reply.Term) {", `if reply.Term != rf.currentTerm {
		rf.currentTerm, rf.votedFor, rf.role = reply.Term, nobody, Follower`},
		},
		Test: "ReElection2A", Rule: rules.TermWentBack},
}
