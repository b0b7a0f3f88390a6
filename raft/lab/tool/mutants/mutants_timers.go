package mutants

import "tabraft/raft/lab/harness/rules"

// narrowTimeouts narrows the range of the textbook's election timeouts, without introducing a bug, so that split votes
// are frequent.
var narrowTimeouts = []Patch{{"election.go", `electionTimeoutMin   = 700 * time.Millisecond
	electionTimeoutRange = 500 * time.Millisecond`,
	`electionTimeoutMin   = 300 * time.Millisecond
	electionTimeoutRange = 30 * time.Millisecond`}}

// timerMutants have bugs in election timers and heartbeats.
var timerMutants = []Mutant{
	{Name: "timer-reset-by-stale-append",
		Belief: "Any AppendEntries resets the timer, and a rejection need not include the term.",
		Patches: []Patch{{"follower.go", `if !rf.acceptLeader(args.Term) {
		reply.Term = rf.currentTerm`, `rf.resetElectionTimer()
	if !rf.acceptLeader(args.Term) {
		reply.XIndex = args.PrevLogIndex + 1`}},
		Test: "Rejoin2B", WantText: "without a higher term"},
	{Name: "timer-reset-by-refused-vote",
		Belief: "Any RequestVote resets the timer, and a fixed timeout per server prevents split votes.",
		Patches: []Patch{
			{"election.go", "changed := rf.observeTerm(args.Term)",
				`changed := rf.observeTerm(args.Term)
	rf.resetElectionTimer()`},
			{"election.go", "electionTimeoutMin + time.Duration(rand.Int63n(int64(electionTimeoutRange)))",
				"electionTimeoutMin + electionTimeoutRange*time.Duration(rf.me)/time.Duration(len(rf.peers))"},
			{"election.go", `import (
	"math/rand"
	"time"
)`, `import "time"`},
		},
		Test: "Persist22C", WantText: "has asked no other server"},
	{Name: "candidate-ignores-leader",
		Belief: "A candidate rejects AppendEntries while it waits for votes.",
		Patches: append(narrowTimeouts[:1:1], Patch{"follower.go", "if term < rf.currentTerm {",
			"if term < rf.currentTerm || term == rf.currentTerm && rf.role == Candidate {"},
			Patch{"election.go", "if rf.role != Leader && ", "if rf.role == Follower && "}),
		Test: "FailNoAgree2B", WantText: "rejected AppendEntries", Also: []rules.Rule{rules.AppendRefused}},
	{Name: "timer-not-reset-by-append",
		Belief:  "The timer is reset only when an election starts or a vote is granted.",
		Patches: append(ShortTimeouts[:1:1], Patch{"follower.go", "	rf.resetElectionTimer()\n", ""}),
		Test:    "InitialElection2A", WantText: "after it had answered AppendEntries"},
	{Name: "timer-not-reset-by-heartbeat", Belief: "Only an AppendEntries with entries resets the timer.",
		Patches: append(ShortTimeouts[:1:1], Patch{"follower.go", "	rf.resetElectionTimer()\n", ""},
			Patch{"follower.go", "rf.merge(prev+1, entries)", `if len(entries) > 0 {
		rf.resetElectionTimer()
	}
	rf.merge(prev+1, entries)`}),
		Test: "InitialElection2A", WantText: "after it had answered AppendEntries"},
	{Name: "timer-reset-only-on-role-change", Belief: "The timer is reset only when a server becomes a follower.",
		Patches: append(ShortTimeouts[:1:1], Patch{"follower.go", `rf.role = Follower
	rf.resetElectionTimer()`, `if rf.role != Follower {
		rf.role = Follower
		rf.resetElectionTimer()
	}`}),
		Test: "InitialElection2A", WantText: "after it had answered AppendEntries"},
	{Name: "timer-stopped-by-first-leader", Belief: "Once there is a leader, no election is needed.",
		Patches: []Patch{
			{"follower.go", "rf.resetElectionTimer()",
				"rf.electionDeadline = time.Now().Add(time.Hour)"},
			{"follower.go", "package textbook", `package textbook

import "time"`},
		},
		Test: "ReElection2A", WantText: "has asked no other server"},
	{Name: "timeout-below-heartbeat", Belief: "The shorter the election timeout, the faster the failover.",
		Patches: []Patch{{"election.go", `electionTimeoutMin   = 700 * time.Millisecond
	electionTimeoutRange = 500 * time.Millisecond`,
			`electionTimeoutMin   = 50 * time.Millisecond
	electionTimeoutRange = 40 * time.Millisecond`}},
		Test: "Figure8Unreliable2C", WantText: "asked for votes"},
	{Name: "timeout-near-heartbeat",
		Belief: "The election timeout only needs to be slightly above the heartbeat interval.",
		Patches: []Patch{{"election.go", `electionTimeoutMin   = 700 * time.Millisecond
	electionTimeoutRange = 500 * time.Millisecond`,
			`electionTimeoutMin   = 80 * time.Millisecond
	electionTimeoutRange = 70 * time.Millisecond`}},
		Test: "InitialElection2A", WantText: "asked for votes"},
	{Name: "fixed-election-timeout", Belief: "The election timeout is a constant.",
		Patches: []Patch{
			{"election.go", `timeout := electionTimeoutMin + time.Duration(rand.Int63n(int64(electionTimeoutRange)))
	rf.electionDeadline = time.Now().Add(timeout)`,
				"rf.electionDeadline = time.Now().Add(electionTimeoutMin)"},
			{"election.go", `import (
	"math/rand"
	"time"
)`, `import "time"`},
			{"election.go", "	electionTimeoutRange = 500 * time.Millisecond\n", ""},
		},
		Test: "SnapshotInstallUnreliable2D", WantText: "asked for votes"},
	{Name: "no-idle-heartbeats", Belief: "A leader without new entries has nothing to send.",
		Patches: []Patch{{"leader.go", "if peer != rf.me {",
			"if peer != rf.me && rf.nextIndex[peer] <= rf.lastIndex() {"}},
		Test: "ConcurrentStarts2B", WantText: "no AppendEntries between"},
	{Name: "slow-heartbeats", Belief: "One heartbeat a second is plenty.",
		Patches: []Patch{{"leader.go", "const heartbeatInterval = 100 * time.Millisecond",
			"const heartbeatInterval = time.Second"}},
		Test: "SnapshotInstall2D", WantText: "no AppendEntries between"},
	{Name: "too-many-heartbeats", Belief: "More heartbeats are always safer.",
		Patches: []Patch{{"leader.go", "const heartbeatInterval = 100 * time.Millisecond",
			"const heartbeatInterval = 10 * time.Millisecond"}},
		Test: "Count2B", Rule: rules.TooManyHeartbeats},
}
