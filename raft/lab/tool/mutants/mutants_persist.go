package mutants

import "tabraft/raft/lab/harness/rules"

const (
	saved    = `[]any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log} {`
	saveVote = `	if changed {
		rf.persist()
	}
	reply.Term = rf.currentTerm
`
	saveEntries = `		rf.log = append(rf.log, entries[i:]...)
		rf.persist()
`
	saveNow = `	rf.persister.Save(buf.Bytes(), rf.snapshot)
`
)

// persistMutants violate Figure 2's rule that persistent state is "updated on stable storage before responding to
// RPCs".
var persistMutants = []Mutant{
	{Name: "nothing-saved", Belief: "Parts A and B pass without persistence.",
		Patches: []Patch{{"persist.go", saveNow, ``}},
		Test:    "Persist12C", Rule: rules.VoteNotSaved},
	{
		Name:    "term-not-saved",
		Belief:  "A restarted server learns the term from the first RPC.",
		Patches: []Patch{{"persist.go", saved, `[]any{0, rf.votedFor, rf.snapshotIndex, rf.log} {`}},
		// A vote that is persisted without its term is lost, too.
		Test: "Figure8Unreliable2C", Rule: rules.TermNotSaved, Also: []rules.Rule{rules.VoteNotSaved},
	},
	{Name: "vote-not-saved", Belief: "A vote matters too briefly to be worth persisting.",
		Patches: append(ShortTimeouts[:1:1],
			Patch{"persist.go", saved, `[]any{rf.currentTerm, nobody, rf.snapshotIndex, rf.log} {`}),
		Test: "Figure8Unreliable2C", Rule: rules.VoteNotSaved},
	{Name: "requestvote-does-not-save",
		Belief: "persist is needed only when the log changes or an election starts.",
		Patches: []Patch{{"election.go", saveVote, `	_ = changed
	reply.Term = rf.currentTerm
`}},
		Test: "Persist12C", Rule: rules.VoteNotSaved},
	{Name: "own-vote-not-saved", Belief: "A candidate need not persist its own vote.",
		Patches: []Patch{{"election.go", `rf.votedFor = rf.me
	rf.persist()`, "rf.votedFor = rf.me"}},
		Test: "Persist22C", Rule: rules.TermNotSaved},
	{Name: "log-not-restored", Belief: "A restarted server only needs its term and vote; the leader resends the log.",
		Patches: []Patch{{"persist.go", "rf.snapshotIndex, rf.log, rf.snapshot = snapshotIndex, log, snapshot",
			"rf.snapshotIndex, rf.snapshot = snapshotIndex, snapshot"}},
		// Once a server has a snapshot, the lab says only that its log went back.
		Test: "Persist22C", Rule: rules.LogNotSaved, Also: []rules.Rule{rules.LogWentBack}},
	{Name: "vote-saved-after-reply", Belief: "The vote can be persisted after the reply.",
		Patches: []Patch{{"election.go", saveVote, `	if changed {
		go func() {
			time.Sleep(time.Millisecond)
			rf.mu.Lock()
			defer rf.mu.Unlock()
			rf.persist()
		}()
	}
	reply.Term = rf.currentTerm
`}},
		Test: "Persist12C", Rule: rules.VoteNotSaved},
	{Name: "saved-in-the-background", Belief: "It is enough to save every 50 ms.",
		Patches: []Patch{
			{"persist.go", "func (rf *Raft) persist() {", `func (rf *Raft) persist() {}

func (rf *Raft) saver() {
	for !rf.killed() {
		time.Sleep(50 * time.Millisecond)
		rf.mu.Lock()
		rf.reallyPersist()
		rf.mu.Unlock()
	}
}

func (rf *Raft) reallyPersist() {`},
			{"persist.go", `"fmt"`, `"fmt"
	"time"`},
			{"raft.go", "go rf.ticker()", `go rf.ticker()
	go rf.saver()`},
		},
		Test: "Persist12C", Rule: rules.VoteNotSaved},
	{Name: "log-not-saved", Belief: "The leader resends the log after a restart.",
		Patches: []Patch{{"persist.go", saved, `[]any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log[:1]} {`}},
		Test:    "Persist12C", Rule: rules.LogNotSaved},
	{Name: "entries-not-saved-by-followers", Belief: "Only the leader needs to persist its log.",
		Patches: []Patch{{"follower.go", saveEntries, `		rf.log = append(rf.log, entries[i:]...)
`}},
		Test: "Persist12C", Rule: rules.LogNotSaved},
	{Name: "entries-saved-after-reply", Belief: "Entries can be persisted after the reply.",
		Patches: []Patch{{"follower.go", saveEntries, `		rf.log = append(rf.log, entries[i:]...)
		go func() {
			rf.mu.Lock()
			defer rf.mu.Unlock()
			rf.persist()
		}()
`}},
		Test: "Figure82C", Rule: rules.LogNotSaved},
	{Name: "own-entries-not-saved", Belief: "Only followers need to persist new entries.",
		Patches: []Patch{{"raft.go", "	rf.persist()\n", ""}},
		Test:    "Persist32C", Rule: rules.LogNotSaved},
	{Name: "nothing-restored", Belief: "Make always starts a follower in term 0.",
		Patches: []Patch{{"persist.go", "if len(state) == 0 {", "if len(state) >= 0 {"}},
		Test:    "Persist12C", Rule: rules.TermNotSaved, Also: []rules.Rule{rules.VoteNotSaved}},
}
