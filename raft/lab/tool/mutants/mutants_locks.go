package mutants

import "tabraft/raft/lab/harness/rules"

// lockMutants misuse locks or goroutines, or panic.
var lockMutants = []Mutant{
	{Name: "applies-under-lock", Belief: "applyCh is read by somebody, so sending does not take long.",
		Patches: []Patch{{"apply.go", `CommandIndex: rf.lastApplied,
		})`, `CommandIndex: rf.lastApplied,
		})
		rf.applyCh <- msgs[0]
		msgs = nil`}},
		Test: "SnapshotBasic2D", Rule: rules.ApplyUnderLock, Seeds: 10},
	{Name: "rpc-under-lock", Belief: "RPCs are fast, so the lock is held.",
		Patches: []Patch{
			{"election.go", "go rf.askForVote(peer, args, &votes)", "rf.askForVote(peer, args, &votes)"},
			{"election.go", `rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.observeTerm(reply.Term) {`, "if rf.observeTerm(reply.Term) {"},
		},
		Test: "ManyElections2A", Rule: rules.RPCUnderLock, Seeds: 10},
	{Name: "lock-taken-twice", Belief: "Start asks GetState whether this server leads.",
		Patches: []Patch{{"raft.go", "if rf.role != Leader || rf.killed() {",
			"if _, leads := rf.GetState(); !leads || rf.killed() {"}},
		Test: "BasicAgree2B", Rule: rules.LockNotReleased, Seeds: 10},
	{Name: "return-without-unlock", Belief: "Unlock comes at the end of the function.",
		Patches: []Patch{
			{"election.go", `defer rf.mu.Unlock()
	if rf.observeTerm(reply.Term) {`, "if rf.observeTerm(reply.Term) {"},
			{"election.go", "rf.becomeLeaderWith(*votes)", `rf.becomeLeaderWith(*votes)
	rf.mu.Unlock()`},
		},
		Test: "ManyElections2A", Rule: rules.LockNotReleased, Seeds: 10},
	{Name: "waits-for-all-votes", Belief: "The election waits, with the lock, until everybody has answered.",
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
		Belief: "A channel tells the ticker that a leader was heard; the ticker will soon look.",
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
	{Name: "kill-does-nothing", Belief: "The tester throws the server away.",
		Patches: []Patch{{"raft.go", `if rf.dead.Swap(true) {
		return
	}
	close(rf.stop)`, `if rf.dead.Load() {
		return
	}`}},
		Test: "InitialElection2A", WantText: "still run"},
	{Name: "busy-loop", Belief: "A goroutine waits for Kill, and looks as often as it can.",
		Patches: []Patch{{"raft.go", "go rf.ticker()", `go rf.ticker()
	go func() {
		for !rf.killed() {
		}
	}()`}},
		Test: "InitialElection2A", WantText: "without waiting for anything", Seeds: 2},
	{Name: "make-waits-for-a-leader", Belief: "Make returns a Raft that is ready.",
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
	{Name: "log-begins-at-zero", Belief: "The log is empty at first, so its length is 0.",
		Patches: []Patch{{"raft.go", "		log:       make([]LogEntry, 1),\n", ""}},
		Test:    "InitialElection2A", WantText: "index out of range"},
}
