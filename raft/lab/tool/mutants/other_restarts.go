package mutants

import "slices"

// leadsOn makes a leader go on after a restart.
var leadsOn = []Patch{
	{"persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.role} {"},
	{"persist.go", "var log []LogEntry", `var log []LogEntry
	var role Role`},
	{"persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &role} {"},
	{"persist.go", "rf.currentTerm, rf.votedFor = currentTerm, votedFor",
		"rf.currentTerm, rf.votedFor, rf.role = currentTerm, votedFor, role"},
	{"election.go", "rf.role = Leader", `rf.role = Leader
	rf.persist()
	rf.lead()
}

func (rf *Raft) lead() {`},
	{"raft.go", "go rf.ticker()", `if rf.role == Leader {
		rf.mu.Lock()
		rf.lead()
		rf.mu.Unlock()
	}
	go rf.ticker()`},
}

// otherRestarts are correct Rafts that know more after a restart than Figure 2 asks for, and others that
// begin in another way when they start for the first time.
var otherRestarts = []Mutant{
	{Name: "leads-on-after-a-restart",
		Belief:  "Nobody else can lead in this term, and I have saved all that I sent in it.",
		Patches: leadsOn},
	{Name: "asks-again-after-a-restart", Belief: "My own vote of this term is saved, so the election can go on.",
		Patches: []Patch{
			{"election.go", `rf.role = Candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()`, `rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()
	rf.ask()
}

func (rf *Raft) ask() {
	rf.role = Candidate`},
			{"raft.go", "go rf.ticker()", `if rf.votedFor == rf.me {
		rf.mu.Lock()
		rf.ask()
		rf.mu.Unlock()
	}
	go rf.ticker()`},
		}},
	{Name: "saves-the-votes-that-it-gets",
		Belief: "A vote that was given to me stays mine, also if I restart before I have all that I need.",
		Patches: []Patch{
			{"raft.go", "electionDeadline time.Time",
				`votes            []int      // who has voted for this server in its term
	electionDeadline time.Time`},
			{"persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.votes} {"},
			{"persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &rf.votes} {"},
			{"election.go", `rf.role = Candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()`, `rf.currentTerm++
	rf.votedFor = rf.me
	rf.votes = []int{rf.me}
	rf.persist()
	rf.ask()
}

func (rf *Raft) ask() {
	rf.role = Candidate`},
			{"election.go", `votes := 1
	rf.becomeLeaderWith(votes)
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.askForVote(peer, args, &votes)`,
				`rf.becomeLeaderWith(len(rf.votes))
	for peer := range rf.peers {
		if !slices.Contains(rf.votes, peer) {
			go rf.askForVote(peer, args)`},
			{"election.go", "args *RequestVoteArgs, votes *int) {", "args *RequestVoteArgs) {"},
			{"election.go", `*votes++
	rf.becomeLeaderWith(*votes)`, `rf.votes = append(rf.votes, peer)
	rf.persist()
	rf.becomeLeaderWith(len(rf.votes))`},
			{"election.go", `"math/rand"`, `"math/rand"
	"slices"`},
			{"raft.go", "go rf.ticker()", `if rf.votedFor == rf.me && len(rf.votes) > 0 {
		rf.mu.Lock()
		rf.ask()
		rf.mu.Unlock()
	}
	go rf.ticker()`},
		}},
	{Name: "saves-commitindex",
		Belief: "What is committed stays committed, so it can be applied before any leader is heard.",
		Patches: []Patch{
			{"persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.commitIndex} {"},
			{"persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &rf.commitIndex} {"},
			{"raft.go", "rf.commitIndex = rf.snapshotIndex",
				"rf.commitIndex = max(rf.commitIndex, rf.snapshotIndex)"},
		}},
	{Name: "first-term-is-zero",
		Belief:  "Terms are counted like everything else. The course asks for 1 since 2019.",
		Patches: firstTermZero},
	{Name: "first-term-is-zero-and-leads-on", Belief: "Both.", Patches: slices.Concat(firstTermZero, leadsOn)},
	{Name: "first-leader-is-agreed",
		Belief: "All servers know who leads in the first term, so nobody has to be elected.",
		Patches: []Patch{{"raft.go", "go rf.ticker()", `if rf.currentTerm == 0 {
		rf.mu.Lock()
		if rf.currentTerm = 1; rf.me == 0 {
			rf.becomeLeaderWith(len(peers))
		}
		rf.persist()
		rf.mu.Unlock()
	}
	go rf.ticker()`}}},
	{Name: "terms-of-its-own", Belief: "If no two servers can begin the same term, no votes are split.",
		Patches: []Patch{{"election.go", "rf.currentTerm++",
			`for rf.currentTerm++; rf.currentTerm%len(rf.peers) != rf.me; rf.currentTerm++ {
	}`}}},
}

// firstTermZero makes a Raft begin in the term -1, so that its first leader has the term 0.
var firstTermZero = slices.Concat(ownMessage, []Patch{
	{"raft.go", "log:       make([]LogEntry, 1),", `log:       []LogEntry{{Term: -1}},
		currentTerm: -1,`},
	{"follower.go", "reply.XIndex = rf.lastIndex() + 1", `reply.XTerm = -1
		reply.XIndex = rf.lastIndex() + 1`},
	{"leader.go", "if reply.XTerm == 0 {", "if reply.XTerm == -1 {"},
})
