package mutants

import "tabraft/raft/lab/harness/rules"

// lockMutants misuse locks or goroutines, or panic.
var lockMutants = []Mutant{
	{Name: "applies-under-lock", Belief: "The service reads applyCh, so a send never blocks for long.",
		Patches: []Patch{{"apply.go", `CommandIndex: rf.lastApplied,
		})`, `CommandIndex: rf.lastApplied,
		})
		rf.applyCh <- msgs[0]
		msgs = nil`}},
		Test: "SnapshotBasic2D", Rule: rules.ApplyUnderLock, Seeds: 10},
	{Name: "rpc-under-lock", Belief: "RPCs are fast enough to be made with the lock held.",
		Patches: []Patch{
			{"election.go", "go rf.askForVote(peer, args, &votes)", "rf.askForVote(peer, args, &votes)"},
			{"election.go", `rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.observeTerm(reply.Term) {`, "if rf.observeTerm(reply.Term) {"},
		},
		Test: "ManyElections2A", Rule: rules.RPCUnderLock, Seeds: 10},
	{Name: "lock-taken-twice", Belief: "Start can call GetState to check whether the server is leader.",
		Patches: []Patch{{"raft.go", "if rf.role != Leader || rf.killed() {",
			"if _, leads := rf.GetState(); !leads || rf.killed() {"}},
		Test: "BasicAgree2B", Rule: rules.LockNotReleased, Seeds: 10},
	{Name: "return-without-unlock", Belief: "One Unlock at the end of the function is enough.",
		Patches: []Patch{
			{"election.go", `defer rf.mu.Unlock()
	if rf.observeTerm(reply.Term) {`, "if rf.observeTerm(reply.Term) {"},
			{"election.go", "rf.becomeLeaderWith(*votes)", `rf.becomeLeaderWith(*votes)
	rf.mu.Unlock()`},
		},
		Test: "ManyElections2A", Rule: rules.LockNotReleased, Seeds: 10},
	{Name: "waits-for-all-votes", Belief: "A candidate holds the lock until all servers have replied.",
		Patches: []Patch{
			{"election.go", `for peer := range rf.peers {
		if peer != rf.me {
			go rf.askForVote(peer, args, &votes)
		}
	}`, `var wg sync.WaitGroup
	for peer := range rf.peers {
		if peer != rf.me {
			wg.Go(func() { rf.askForVote(peer, args, &votes) })
		}
	}
	wg.Wait()`},
			{"election.go", `"math/rand"`, `"math/rand"
	"sync"`},
		},
		Test: "InitialElection2A", Rule: rules.WaitUnderLock, Seeds: 10},
	{Name: "handler-waits-for-ticker",
		Belief: "A handler can notify the ticker on an unbuffered channel while it holds the lock.",
		Patches: []Patch{
			{"follower.go", "rf.resetElectionTimer()", "rf.heard <- struct{}{}"},
			{"election.go", "time.Sleep(tick)", `time.Sleep(tick)
		select {
		case <-rf.heard:
			rf.mu.Lock()
			rf.resetElectionTimer()
			rf.mu.Unlock()
		case <-time.After(tick):
		}`},
			{"raft.go", "stop      chan struct{} // closed by Kill",
				`stop      chan struct{} // closed by Kill
	heard     chan struct{}`},
			{"raft.go", "votedFor:  nobody,", `heard:     make(chan struct{}),
		votedFor:  nobody,`},
			{"raft.go", `go rf.ticker()
	go rf.applier()`, `var all sync.WaitGroup
	all.Go(rf.ticker)
	all.Go(rf.applier)
	go all.Wait()`},
		},
		Test: "UnreliableAgree2C", Rule: rules.WaitUnderLock, Seeds: 10},
	{Name: "kill-does-nothing", Belief: "The tester discards the server, so Kill can be empty.",
		Patches: []Patch{{"raft.go", `if rf.dead.Swap(true) {
		return
	}
	close(rf.stop)`, `if rf.dead.Load() {
		return
	}`}},
		Test: "InitialElection2A", WantText: "still run"},
	{Name: "busy-loop", Belief: "A goroutine can poll killed() without sleeping.",
		Patches: []Patch{{"raft.go", "go rf.ticker()", `go rf.ticker()
	go func() {
		for !rf.killed() {
		}
	}()`}},
		Test: "InitialElection2A", WantText: "without waiting for anything", Seeds: 2},
	{Name: "make-waits-for-a-leader", Belief: "Make returns only after an election.",
		Patches: []Patch{{"raft.go", "return rf\n", `for {
		rf.mu.Lock()
		ready := rf.currentTerm > 0
		rf.mu.Unlock()
		if ready {
			time.Sleep(10 * time.Second)
			return rf
		}
		time.Sleep(tick)
	}
`}},
		Test: "InitialElection2A", WantText: "Make of server 0 has not returned"},
	{Name: "no-sentinel-entry", Belief: "The log starts empty, without a sentinel entry at index 0.",
		Patches: []Patch{{"raft.go", "		log:       make([]LogEntry, 1),\n", ""}},
		Test:    "InitialElection2A", WantText: "index out of range"},
}
