// Package raft is your Raft. It compiles, but it does nothing yet. Fill in the
// places marked "Your code here" for the part of the lab that they name. The
// lab's page has a button to test each part. In a terminal:
//
//	go test -run 3A          leader election
//	go test -run 3B          the log
//	go test -run 3C          persistence
//	go test -run 3D          snapshots
//	go test -race -run 3A    the same, looking for data races: do it often
//
// Until 2023 the parts were called 2A to 2D. These names work, too. In COS-418,
// names without a part also work.
//
// The best advice: follow Figure 2 of the paper to the letter, each rule and each
// "if". When a test fails, read the figure again before you read your code.
//
// On locks: one mutex for everything is enough. Lock it wherever you use Raft's
// fields. Unlock it before anything that waits: Call, a send on applyCh, a sleep.
// When you have locked it again, the term or your role may have changed, so check
// them before you go on.
package raft

import (
	"sync"
	"sync/atomic"

	"tabraft/raft/lab/labrpc"
)

// ApplyMsg is a message on applyCh. A server sends one for each committed entry,
// with CommandValid set. From part 3D on it also sends snapshots, with
// SnapshotValid set instead.
type ApplyMsg struct {
	CommandValid bool
	Command      any
	CommandIndex int

	// For 3D.
	SnapshotValid bool
	Snapshot      []byte
	SnapshotTerm  int
	SnapshotIndex int
}

// Raft is one server.
type Raft struct {
	mu        sync.Mutex          // guards the fields of Raft
	peers     []*labrpc.ClientEnd // all servers, to call them; peers[me] is this server
	persister *Persister          // keeps the data that must survive a crash
	me        int                 // this server's index in peers
	dead      int32               // set by Kill

	// Your data here (3A, 3B, 3C). Use the names and meanings of Figure 2.
}

// GetState returns the current term, and whether this server believes that it is
// the leader. The tester calls it often, so it must not wait.
func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	var term int
	var isLeader bool
	// Your code here (3A).
	return term, isLeader
}

// persist saves the persistent state of Figure 2. Call it after each change of
// this state, before another server or a client can learn of the change: before
// you reply to an RPC or send one, and before Start returns.
func (rf *Raft) persist() {
	// Your code here (3C). For example:
	//	w := new(bytes.Buffer)
	//	e := labgob.NewEncoder(w)
	//	e.Encode(rf.currentTerm)
	//	e.Encode(rf.log)
	//	rf.persister.Save(w.Bytes(), nil)
	// From 3D on, the second argument is the latest snapshot. Once there is one,
	// never pass nil.
}

// readPersist restores the state that persist saved before a restart.
func (rf *Raft) readPersist(data []byte) {
	if len(data) == 0 {
		return // the server starts for the first time
	}
	// Your code here (3C). For example:
	//	d := labgob.NewDecoder(bytes.NewBuffer(data))
	//	var currentTerm int
	//	var log []LogEntry
	//	if d.Decode(&currentTerm) != nil || d.Decode(&log) != nil {
	//		panic("the saved state is damaged")
	//	}
	// Decode in the order in which persist encodes, and into new variables, as
	// here.
}

// PersistBytes returns the size of the saved state, without the snapshot.
func (rf *Raft) PersistBytes() int {
	return rf.persister.RaftStateSize()
}

// Snapshot is called by the service. snapshot is the service's state after all
// entries up to index. Delete these entries from the log. The service may call
// Snapshot from the goroutine that reads applyCh, so do not hold the lock while
// you send on applyCh.
func (rf *Raft) Snapshot(index int, snapshot []byte) {
	// Your code here (3D).
}

// RequestVoteArgs has the arguments of the RequestVote RPC. Only fields with
// capital letters are sent, also in structs inside this one. labgob warns you
// about other fields.
type RequestVoteArgs struct {
	// Your data here (3A, 3B).
}

// RequestVoteReply is the reply to a RequestVote RPC.
type RequestVoteReply struct {
	// Your data here (3A).
}

// RequestVote is called by candidates.
func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	// Your code here (3A, 3B). Begin with the rule for all servers: if the
	// request has a higher term, become a follower in that term.
}

// sendRequestVote asks one server for its vote. It returns false if no reply
// arrived. It can take long, so ask all servers at once, each in its own
// goroutine. A reply may arrive late: before you count the vote, compare the term
// in args with your current term.
func (rf *Raft) sendRequestVote(server int, args *RequestVoteArgs, reply *RequestVoteReply) bool {
	return rf.peers[server].Call("Raft.RequestVote", args, reply)
}

// Your code here (3A, 3B): AppendEntries with its arguments and its reply, in the
// same way. A heartbeat is an AppendEntries without entries. Handle it like any
// other.
//
// 3D: InstallSnapshot, Figure 13. Send the whole snapshot at once; offset and
// done are not needed.

// Start begins agreement on a command. If this server is not the leader, it
// returns false. Otherwise it appends the command to its log. It returns the
// index that the command will have if it is ever committed, and the current term.
// It returns at once and does not wait for agreement, which may never come.
func (rf *Raft) Start(command any) (int, int, bool) {
	index := -1
	term := -1
	isLeader := false
	// Your code here (3B).
	return index, term, isLeader
}

// Kill ends this server. All its goroutines must end soon after: the tester
// reports goroutines that still run.
func (rf *Raft) Kill() {
	atomic.StoreInt32(&rf.dead, 1)
	// Your code here, if you want. Wake up goroutines that wait for something (a
	// sync.Cond, a channel).
}

// killed reports whether Kill was called. Check it in every loop.
func (rf *Raft) killed() bool {
	return atomic.LoadInt32(&rf.dead) == 1
}

// ticker starts an election when this server has not heard from a leader for a
// while.
func (rf *Raft) ticker() {
	for !rf.killed() {
		// Your code here (3A): if the election timeout has passed, start an
		// election.
		//
		// A leader may send ten heartbeats a second, so the paper's timeout of
		// 150 to 300 ms is too short here. After a leader fails, there must be a
		// new one within 5 s, even if votes are split once or twice. So a timeout
		// of a second is long. Choose a new random timeout each time, or servers
		// will split their votes for ever.
		//
		// Figure 2 says when to reset the timer: when a request of the current
		// leader arrives, when you grant a vote, and when you start an election.
		// Never reset it at another time.
		//
		// A loop with time.Sleep is easier to get right than timers and tickers.
		pause()
	}
}

// Make starts a server and returns at once, so start goroutines for all long
// work. Send the committed entries on applyCh, each once and in the order of the
// log. Send them from one goroutine only, or their order will change.
func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {
	rf := &Raft{}
	rf.peers = peers
	rf.persister = persister
	rf.me = me

	// Your code here (3A, 3B, 3C).

	// Restore the state from before a crash.
	rf.readPersist(persister.ReadRaftState())

	go rf.ticker()

	return rf
}
