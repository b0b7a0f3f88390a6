package rules

// The rules about votes.

var DoubleVote = define("double-vote", ruleInfo{
	statement: "A server votes for at most one candidate per term. Only a new term clears votedFor.",
	source:    "Figure 2, RequestVote 2: votedFor is null or candidateId (5.2)",
	hint1:     "Does RequestVote check votedFor before it grants a vote? If so, which lines change votedFor?",
	hint2:     "A candidate or leader that becomes a follower in the same term has still voted in that term.",
	certain:   true,
	causes:    []Rule{TwoLeadersInTerm},
	evidence:  []evidenceFunc{votedBefore},
})

var VoteNotSaved = define("vote-not-persisted", ruleInfo{
	statement: "A server persists its vote before it replies, and restores it with its term after a restart.",
	source:    "Figure 2, State: persistent, updated before responding to RPCs",
	hint1:     "Suppose the server crashes right after it replies. What does it know after the restart?",
	hint2:     "Check that you persist between setting votedFor and returning.",
	certain:   true,
	causes:    []Rule{TwoLeadersInTerm},
	evidence:  []evidenceFunc{votedBefore},
})

var OldTermVote = define("vote-in-stale-term", ruleInfo{
	statement: "A server rejects RequestVote with a stale term.",
	source:    "Figure 2, RequestVote 1 (5.1)",
	hint1:     "What does the candidate learn from your reply, and which term is your server in?",
	hint2:     "Compare the terms before anything else in RequestVote.",
	certain:   true,
	evidence:  []evidenceFunc{knewHigherTerm},
})

var StaleLogVote = define("vote-for-stale-log", ruleInfo{
	statement: "A server votes only for a candidate whose log is at least as up-to-date as its own: a higher last " +
		"term, or the same last term and at least the same last index.",
	source:   "Figure 2, RequestVote 2; section 5.4.1",
	hint1:    "Which of the two logs would lose entries if this candidate became leader?",
	hint2:    "Compare the terms of the last entries first. The lengths matter only if those terms are equal.",
	certain:  true,
	evidence: []evidenceFunc{atSameServer(func(e *event) bool { return e.appendsEntries() })},
})

var VoteRefused = define("vote-refused", ruleInfo{
	statement: "A server that has not voted in the candidate's term grants its vote if the candidate's log is " +
		"up-to-date.",
	source:   "Figure 2, RequestVote 2; State: votedFor is for the current term (5.2)",
	hint1:    "This server has not voted in this term. Why did it refuse?",
	hint2:    "Each term has its own vote. Is votedFor left over from an earlier term?",
	explains: ranks{NoLeader: 1, NoAgreement: 2, Timeout: 8},
})

// The rules about candidates and leaders.

var ElectionInOldTerm = define("election-without-new-term", ruleInfo{
	statement: "Every election starts a new term, including the retry after a candidate times out.",
	source:    "Figure 2, Candidates: increment currentTerm; if election timeout elapses: start new election (5.2)",
	hint1:     "The last election had no winner. What is different about this one?",
	hint2:     "The servers have already cast their votes for this term.",
	explains:  ranks{NoLeader: 3, NoAgreement: 4},
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return sentBefore(trigger, e) && e.args.term == trigger.args.term && e.at < trigger.at
	}},
})

var TwoLeadersInTerm = define("two-leaders-in-a-term", ruleInfo{
	statement:   "At most one leader is elected per term.",
	source:      "Figure 3, Election Safety (5.2)",
	hint1:       "Both leaders had a majority of votes. Which server voted for both?",
	hint2:       "Check what resets votedFor, and whether a vote still counts after the candidate's term has changed.",
	certain:     true,
	atTermStart: true,
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return e.server != trigger.server && e.leaderTerm() == trigger.leaderTerm()
	}},
})

var ElectedWithoutMajority = define("elected-without-majority", ruleInfo{
	statement:   "A candidate becomes leader only with votes from a majority, including its own.",
	source:      "Figure 2, Candidates (5.2)",
	hint1:       "How many votes make a majority in this cluster?",
	hint2:       "Print the number of votes at the line where the candidate becomes leader.",
	certain:     true,
	explains:    ranks{NoAgreement: 1},
	causes:      []Rule{TwoLeadersInTerm},
	atTermStart: true,
	evidence:    []evidenceFunc{atSameServer(func(e *event) bool { return e.is(replied, requestVote) })},
})

var NotElected = define("not-elected-despite-majority", ruleInfo{
	statement: "A candidate becomes leader as soon as a majority of all servers has voted for it, including itself.",
	source:    "Figure 2, Candidates (5.2)",
	hint1:     "How many votes did this candidate have, and how many servers are there?",
	hint2:     "Look at the condition for becoming leader. What is the smallest number of votes that satisfies it?",
	explains:  ranks{NoLeader: 1, NoAgreement: 2},
	trigger:   func(e *event) bool { return e.is(replied, requestVote) && e.reply.yes },
})

var VotesOfOtherTerms = define("stale-votes-counted", ruleInfo{
	statement:   "A vote counts only in its own term.",
	source:      "Figure 2, Candidates (5.2); compare the term after each RPC",
	hint1:       "The reply was delayed. What may have happened to your server since it sent the request?",
	hint2:       "Remember the term of the request, and compare it with currentTerm when the reply arrives.",
	certain:     true,
	causes:      []Rule{TwoLeadersInTerm},
	atTermStart: true,
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return gotVote(trigger, e) && e.args.term < trigger.leaderTerm()
	}},
})

var VoteCountedTwice = define("vote-counted-twice", ruleInfo{
	statement:   "Each server's vote counts only once.",
	source:      "Figure 2, Candidates (5.2)",
	hint1:       "Can one server's vote reach the candidate twice?",
	hint2:       "Do you only count votes, or do you record who has voted?",
	certain:     true,
	causes:      []Rule{TwoLeadersInTerm},
	atTermStart: true,
	evidence:    []evidenceFunc{gotVote, gotVote},
})

var StaysLeader = define("leader-does-not-step-down", ruleInfo{
	statement:   "A leader that sees a higher term steps down. It is leader only of the term in which it was elected.",
	source:      "Figure 2, All servers (5.1)",
	hint1:       "The server learned of a higher term. Which of its variables changed, and which did not?",
	hint2:       "Handle a new term in a single function, and call it wherever a term arrives.",
	certain:     true,
	causes:      []Rule{StateMachineSafety, LogWentBack, OldAppendTruncates, AcknowledgedLost},
	atTermStart: true,
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return e.server == trigger.server && e.leaderTerm() > 0 && e.leaderTerm() < trigger.leaderTerm()
	}},
})

// The rules about terms.

var TermNotAdopted = define("term-not-adopted", ruleInfo{
	statement: "A server that sees a higher term adopts it immediately and becomes a follower.",
	source:    "Figure 2, All servers (5.1)",
	hint1:     "The message has a higher term than this server. What does Figure 2 require of all servers?",
	hint2:     "The rule applies to both requests and replies, before you look at any other field.",
	certain:   true,
	explains: ranks{NoLeader: 2, TwoLeaders: 1, UnexpectedLeader: 1, NoAgreement: 3, LostCommand: 5,
		ApplyDiffers: 5, BadState: 1, Timeout: 9},
	evidence: []evidenceFunc{votedBefore},
})

var TermWentBack = define("term-decreased", ruleInfo{
	statement: "A server's term never decreases.",
	source:    "Figure 2, State: currentTerm increases monotonically",
	hint1:     "Which line can make currentTerm smaller?",
	hint2:     "A request or a reply may be stale when it arrives. Compare its term before you adopt it.",
	certain:   true,
	explains:  ranks{LostCommand: 4, ApplyDiffers: 4},
	causes:    []Rule{StateMachineSafety, ConflictKept, LogWentBack, OldTermVote},
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		bringsHigherTerm := e.server == trigger.server && e.kind == replied && e.args.term < e.reply.term
		setTerm := bringsHigherTerm && trigger.is(sent, requestVote) && e.reply.term == trigger.args.term-1
		return setTerm || knewHigherTerm(trigger, e)
	}},
})

var TermNotSaved = define("term-not-persisted", ruleInfo{
	statement: "A server persists its current term before it sends it to anyone, and restores it after a restart.",
	source:    "Figure 2, State: persistent, updated before responding to RPCs",
	hint1:     "Suppose the server crashes right after it learns of a new term. In which term does it restart?",
	hint2:     "Find every line that sets currentTerm. Is the state persisted before the next request or reply?",
	certain:   true,
	causes:    []Rule{StateMachineSafety},
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return e.server == trigger.server && e.kind != lost && e.highestTerm() >= trigger.highestTerm()
	}},
})
