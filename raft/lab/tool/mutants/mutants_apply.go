package mutants

import "tabraft/raft/lab/harness/rules"

// applyMutants have bugs in how committed entries are applied.
var applyMutants = []Mutant{
	{Name: "applied-by-several-goroutines",
		Belief: "One goroutine per entry keeps the applier from blocking.",
		Patches: []Patch{{"apply.go", `select {
			case rf.applyCh <- msg:
			case <-rf.stop:
			}`, `go func() {
				select {
				case rf.applyCh <- msg:
				case <-rf.stop:
				}
			}()`}},
		Test: "ConcurrentStarts2B", Rule: rules.AppliedGap},
	{Name: "applier-per-commit",
		Belief: "The loop that checks for new commits must not block on applyCh.",
		Patches: []Patch{{"apply.go", `for _, msg := range rf.nextToApply() {
			select {
			case rf.applyCh <- msg:
			case <-rf.stop:
			}
		}`, `msgs := rf.nextToApply()
		go func() {
			for _, msg := range msgs {
				select {
				case rf.applyCh <- msg:
				case <-rf.stop:
				}
			}
		}()`}},
		Test: "ConcurrentStarts2B", Rule: rules.AppliedGap},
	{Name: "lastapplied-set-afterwards",
		Belief: "Two appliers are safe if each advances lastApplied after it sends an entry.",
		Patches: []Patch{
			{"apply.go", `rf.lastApplied++
		msgs = append(msgs, ApplyMsg{
			CommandValid: true,
			Command:      rf.log[rf.lastApplied-rf.snapshotIndex].Command,
			CommandIndex: rf.lastApplied,
		})`, `index := rf.lastApplied + 1
		msg := ApplyMsg{
			CommandValid: true,
			Command:      rf.log[index-rf.snapshotIndex].Command,
			CommandIndex: index,
		}
		rf.mu.Unlock()
		rf.applyCh <- msg
		time.Sleep(time.Millisecond)
		rf.mu.Lock()
		rf.lastApplied = max(rf.lastApplied, index)`},
			{"apply.go", "package textbook", `package textbook

import "time"`},
			{"raft.go", "go rf.applier()", `go rf.applier()
	go rf.applier()`},
		},
		Test: "ConcurrentStarts2B", Rule: rules.AppliedTwice},
	{Name: "lastapplied-jumps-to-commitindex",
		Belief: "After a batch has been applied, lastApplied equals commitIndex.",
		Patches: []Patch{
			{"apply.go", `case <-rf.stop:
			}
		}`, `case <-rf.stop:
			}
		}
		rf.mu.Lock()
		rf.lastApplied = rf.commitIndex
		rf.mu.Unlock()`},
			{"apply.go", `for rf.lastApplied < rf.commitIndex {
		rf.lastApplied++`,
				"for index := rf.lastApplied + 1; index <= rf.commitIndex; index++ {"},
			{"apply.go", `rf.log[rf.lastApplied-rf.snapshotIndex].Command,
			CommandIndex: rf.lastApplied,`, `rf.log[index-rf.snapshotIndex].Command,
			CommandIndex: index,`},
		},
		Test: "ConcurrentStarts2B", Rule: rules.AppliedGap},
	{Name: "applied-again-by-new-leader", Belief: "A new leader resets lastApplied to 0.",
		Patches: []Patch{{"election.go", "rf.role = Leader", `rf.role = Leader
	rf.lastApplied = rf.snapshotIndex`}},
		Test: "LeaderFailure2B", Rule: rules.AppliedTwice},
	{Name: "applied-index-off-by-one", Belief: "Log indexes start at 0.",
		Patches: []Patch{{"apply.go", "CommandIndex: rf.lastApplied,", "CommandIndex: rf.lastApplied - 1,"}},
		Test:    "BasicAgree2B", Rule: rules.AppliedGap},
	{Name: "followers-do-not-apply", Belief: "Only the leader replies to clients, so only it applies entries.",
		Patches: []Patch{{"apply.go", "for rf.pending == nil && rf.lastApplied >= rf.commitIndex && !rf.killed() {",
			"for rf.pending == nil && (rf.lastApplied >= rf.commitIndex || rf.role != Leader) && !rf.killed() {"}},
		Test: "BasicAgree2B", WantText: "has not applied index"},
	{Name: "applied-when-received", Belief: "Every entry that the leader sends can be applied.",
		Patches: []Patch{{"follower.go", "if commit := min(args.LeaderCommit, prev+len(entries)); commit > rf.commitIndex {",
			"if commit := prev + len(entries); commit > rf.commitIndex {"}},
		Test: "FailNoAgree2B", Rule: rules.AppliedUncommitted},
}
