package rules

// The rules about election timers. Messages cannot show what a timer did, so they have no checker. progress.go uses
// their hints.

var TimerNotReset = define("timer-not-reset", ruleInfo{
	statement: "AppendEntries from the current leader resets the election timer, even if it has no entries.",
	source:    "Figure 2, Followers (5.2)",
	hint1:     "This server had just heard from the leader. Why did it start an election?",
	hint2:     "A heartbeat comes from the leader too, and so does a request that you reject because of prevLogIndex.",
})

var NeverCampaigns = define("never-campaigns", ruleInfo{
	statement: "A follower that hears from no leader starts an election when its election timeout elapses.",
	source:    "Figure 2, Followers (5.2)",
	hint1:     "How does your server notice that it has heard nothing for a while?",
	hint2:     "Print a line each time your timer checks the clock.",
})

// The rules about heartbeats and about how a leader finds the entries that a follower lacks.

var NoHeartbeats = define("no-heartbeats", ruleInfo{
	statement: "A leader sends AppendEntries to all servers as soon as it is elected, and repeats them while idle " +
		"to prevent election timeouts.",
	source: "Figure 2, Leaders (5.2)",
	hint1:  "How long does a follower wait before it starts an election?",
	hint2:  "Look at what a leader does right after its election, and when it has nothing to replicate.",
})

var TooManyHeartbeats = define("too-many-heartbeats", ruleInfo{
	statement: "A leader sends each follower at most about ten heartbeats per second.",
	source:    "the lab's requirements",
	hint1:     "What makes your leader send again?",
	hint2:     "Look for a loop that sends without sleeping, or for several loops that send to the same server.",
	explains:  ranks{TooManyRPCs: 1, TooManyBytes: 3},
	evidence:  []evidenceFunc{sentBefore},
})

var SlowBackup = define("slow-backtracking", ruleInfo{
	statement: "A leader backs up nextIndex by more than one entry at a time.",
	source:    "end of section 5.3; the lab requires this optimization",
	hint1:     "How many requests does it take to find the index at which the logs match?",
	hint2:     "The end of section 5.3 describes what a follower can tell the leader to speed this up.",
	explains:  ranks{NoAgreement: 7, TooManyRPCs: 5, TooManyBytes: 2, Timeout: 3},
	evidence:  []evidenceFunc{gotAppendReply},
})

var NoBackup = define("no-backtracking", ruleInfo{
	statement: "If AppendEntries fails because of log inconsistency, the leader decrements nextIndex and retries. " +
		"If that entry has been compacted, it sends its snapshot.",
	source:   "Figure 2, Leaders (5.3); section 7",
	hint1:    "The follower keeps rejecting the same request. What should change in the next one?",
	hint2:    "Look at how your leader handles a rejection, and what it does if the entry is no longer in its log.",
	explains: ranks{NoAgreement: 8, Timeout: 4, Stalled: 1},
	evidence: []evidenceFunc{gotAppendReply},
})

var ResendsMatched = define("resends-acknowledged-entries", ruleInfo{
	statement: "After a successful AppendEntries, matchIndex is prevLogIndex plus the number of entries sent, and " +
		"nextIndex is one more.",
	source:   "Figure 2, Leaders (5.3)",
	hint1:    "The follower already has these entries. Which entries does the leader think it has?",
	hint2:    "Compute matchIndex from the request that was answered, not from the current log.",
	explains: ranks{NoAgreement: 19, TooManyRPCs: 6, TooManyBytes: 1},
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		acknowledges := e.kind == replied && e.args.kind != requestVote && !e.reply.no
		return sameLink(trigger, e) && acknowledges
	}},
})

// The rules about locks. Package engine detects their violations by inspecting goroutine stacks.

var RPCUnderLock = define("rpc-under-lock", ruleInfo{
	statement: "A server does not hold its lock during an RPC.",
	source:    "the lab's advice on locking",
	hint1:     "Can anything else run on this server while it waits for the reply?",
	hint2:     "Copy what you need under the lock, unlock, make the call, and lock again.",
})

var ApplyUnderLock = define("apply-under-lock", ruleInfo{
	statement: "A server does not hold its lock while it sends on applyCh, because the service may be waiting for " +
		"that lock in Snapshot.",
	source: "the lab's advice on locking",
	hint1:  "The service may be calling Snapshot right now. What does Snapshot need?",
	hint2:  "Copy the entries under the lock, unlock, and then send them.",
})

var WaitUnderLock = define("wait-under-lock", ruleInfo{
	statement: "A server does not hold its lock while it waits for something else.",
	source:    "the lab's advice on locking",
	hint1:     "What has to happen for the wait to end, and does that need the same lock?",
	hint2:     "The stacks below show which goroutine holds the lock and which ones wait for it.",
})

var LockNotReleased = define("lock-not-released", ruleInfo{
	statement: "A lock is released on every path out of a function, and before its holder takes it again.",
	source:    "the lab's advice on locking",
	hint1:     "Which path through the function does not unlock?",
	hint2:     "Look at every return, and every line that can panic, between Lock and Unlock.",
})
