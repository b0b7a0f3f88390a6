package variants

import "slices"

// resumesLeading makes a leader stay leader after a restart.
var resumesLeading = []Patch{
	patch("persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.role} {"),
	patch("persist.go", "var log []LogEntry", `var log []LogEntry
	var role Role`),
	patch("persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &role} {"),
	patch("persist.go", "rf.currentTerm, rf.votedFor = currentTerm, votedFor",
		"rf.currentTerm, rf.votedFor, rf.role = currentTerm, votedFor, role"),
	patch("election.go", "rf.role = Leader", `rf.role = Leader
	rf.persist()
	rf.lead()
}

func (rf *Raft) lead() {`),
	patch("raft.go", "go rf.ticker()", `if rf.role == Leader {
		rf.mu.Lock()
		rf.lead()
		rf.mu.Unlock()
	}
	go rf.ticker()`),
}

// restartVariants persist more than Figure 2 requires, or start from a different initial state.
var restartVariants = []Variant{
	{Name: "stays-leader-after-restart",
		Belief:  "No other server can lead in this term, and the leader has persisted all that it sent.",
		Patches: resumesLeading},
	{Name: "resumes-election-after-restart",
		Belief: "The candidate's own vote is persisted, so its election can continue.",
		Patches: []Patch{
			patch("election.go", `rf.role = Candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()`, `rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()
	rf.ask()
}

func (rf *Raft) ask() {
	rf.role = Candidate`),
			patch("raft.go", "go rf.ticker()", `if rf.votedFor == rf.me {
		rf.mu.Lock()
		rf.ask()
		rf.mu.Unlock()
	}
	go rf.ticker()`),
		}},
	{Name: "persists-received-votes",
		Belief: "A granted vote stays valid, even if the candidate restarts before it has a majority.",
		Patches: []Patch{
			patch("raft.go", "electionDeadline time.Time",
				`votes            []int      // who has voted for this server in its term
	electionDeadline time.Time`),
			patch("persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.votes} {"),
			patch("persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &rf.votes} {"),
			patch("election.go", `rf.role = Candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.persist()`, `rf.currentTerm++
	rf.votedFor = rf.me
	rf.votes = []int{rf.me}
	rf.persist()
	rf.ask()
}

func (rf *Raft) ask() {
	rf.role = Candidate`),
			patch("election.go", `votes := 1
	rf.becomeLeaderWith(votes)
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.askForVote(peer, args, &votes)`,
				`rf.becomeLeaderWith(len(rf.votes))
	for peer := range rf.peers {
		if !slices.Contains(rf.votes, peer) {
			go rf.askForVote(peer, args)`),
			patch("election.go", "args *RequestVoteArgs, votes *int) {", "args *RequestVoteArgs) {"),
			patch("election.go", `*votes++
	rf.becomeLeaderWith(*votes)`, `rf.votes = append(rf.votes, peer)
	rf.persist()
	rf.becomeLeaderWith(len(rf.votes))`),
			patch("election.go", `"math/rand"`, `"math/rand"
	"slices"`),
			patch("raft.go", "go rf.ticker()", `if rf.votedFor == rf.me && len(rf.votes) > 0 {
		rf.mu.Lock()
		rf.ask()
		rf.mu.Unlock()
	}
	go rf.ticker()`),
		}},
	{Name: "saves-commitindex",
		Belief: "Committed entries stay committed, so they can be applied right after a restart.",
		Patches: []Patch{
			patch("persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.commitIndex} {"),
			patch("persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &rf.commitIndex} {"),
			patch("raft.go", "rf.commitIndex = rf.snapshotIndex",
				"rf.commitIndex = max(rf.commitIndex, rf.snapshotIndex)"),
		}},
	{Name: "first-term-is-zero",
		Belief:  "Terms are numbered from 0. The course has required 1 since 2019.",
		Patches: firstTermZero},
	{Name: "first-term-is-zero-and-stays-leader", Belief: "Terms start at 0, and a restarted leader stays leader.",
		Patches: slices.Concat(firstTermZero, resumesLeading)},
	{Name: "fixed-first-leader",
		Belief: "All servers know the leader of the first term, so it needs no election.",
		Patches: []Patch{patch("raft.go", "go rf.ticker()", `if rf.currentTerm == 0 {
		rf.mu.Lock()
		if rf.currentTerm = 1; rf.me == 0 {
			rf.becomeLeaderWith(len(peers))
		}
		rf.persist()
		rf.mu.Unlock()
	}
	go rf.ticker()`)}},
	{Name: "disjoint-terms", Belief: "If no two servers can start the same term, there are no split votes.",
		Patches: []Patch{patch("election.go", "rf.currentTerm++",
			`for rf.currentTerm++; rf.currentTerm%len(rf.peers) != rf.me; rf.currentTerm++ {
	}`)}},
}

// firstTermZero makes a Raft start in term -1, so that its first leader has term 0.
var firstTermZero = slices.Concat(ownMessage, []Patch{
	patch("raft.go", "log:       make([]LogEntry, 1),", `log:       []LogEntry{{Term: -1}},
		currentTerm: -1,`),
	patch("follower.go", "reply.XIndex = rf.lastIndex() + 1", `reply.XTerm = -1
		reply.XIndex = rf.lastIndex() + 1`),
	patch("leader.go", "if reply.XTerm == 0 {", "if reply.XTerm == -1 {"),
})
