// Package roles is a Raft as many students wrote it in the course's first years: a loop with one
// select for each role, channels for events, entries that know their index, and a leader that sends
// entries only with heartbeats. It has no snapshots.
package roles

import (
	"bytes"
	"math/rand"
	"sync"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

const (
	STATE_FOLLOWER = iota
	STATE_CANDIDATE
	STATE_LEADER
)

const HBINTERVAL = 60 * time.Millisecond

type LogEntry struct {
	LogIndex int
	LogTerm  int
	LogComd  interface{}
}

type Raft struct {
	mu        sync.Mutex
	peers     []*labrpc.ClientEnd
	persister *tester.Persister
	me        int

	state         int
	voteCount     int
	chanCommit    chan bool
	chanHeartbeat chan bool
	chanGrantVote chan bool
	chanLeader    chan bool
	chanDead      chan bool
	once          sync.Once

	currentTerm int
	votedFor    int
	log         []LogEntry

	commitIndex int
	lastApplied int
	nextIndex   []int
	matchIndex  []int
}

type RequestVoteArgs struct {
	Term         int
	CandidateId  int
	LastLogTerm  int
	LastLogIndex int
}

type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

type AppendEntriesArgs struct {
	Term         int
	LeaderId     int
	PrevLogTerm  int
	PrevLogIndex int
	Entries      []LogEntry
	LeaderCommit int
}

type AppendEntriesReply struct {
	Term      int
	Success   bool
	NextIndex int
}

func tell(ch chan bool) {
	select {
	case ch <- true:
	default:
	}
}

func (rf *Raft) last() LogEntry { return rf.log[len(rf.log)-1] }

func (rf *Raft) persist() {
	w := new(bytes.Buffer)
	e := labgob.NewEncoder(w)
	e.Encode(rf.currentTerm)
	e.Encode(rf.votedFor)
	e.Encode(rf.log)
	rf.persister.SaveRaftState(w.Bytes())
}

func (rf *Raft) newTerm(term int) {
	rf.currentTerm, rf.state, rf.votedFor = term, STATE_FOLLOWER, -1
}

func (rf *Raft) RequestVote(args RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	defer rf.persist()
	if args.Term < rf.currentTerm {
		reply.Term = rf.currentTerm
		return
	}
	if args.Term > rf.currentTerm {
		rf.newTerm(args.Term)
	}
	reply.Term = rf.currentTerm
	last := rf.last()
	uptoDate := args.LastLogTerm > last.LogTerm || args.LastLogTerm == last.LogTerm && args.LastLogIndex >= last.LogIndex
	if (rf.votedFor == -1 || rf.votedFor == args.CandidateId) && uptoDate {
		tell(rf.chanGrantVote)
		rf.state = STATE_FOLLOWER
		reply.VoteGranted = true
		rf.votedFor = args.CandidateId
	}
}

func (rf *Raft) AppendEntries(args AppendEntriesArgs, reply *AppendEntriesReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	defer rf.persist()
	if args.Term < rf.currentTerm {
		reply.Term = rf.currentTerm
		reply.NextIndex = rf.last().LogIndex + 1
		return
	}
	tell(rf.chanHeartbeat)
	if args.Term > rf.currentTerm {
		rf.newTerm(args.Term)
	}
	rf.state = STATE_FOLLOWER
	reply.Term = args.Term
	if args.PrevLogIndex > rf.last().LogIndex {
		reply.NextIndex = rf.last().LogIndex + 1
		return
	}
	if term := rf.log[args.PrevLogIndex].LogTerm; term != args.PrevLogTerm {
		for i := args.PrevLogIndex - 1; i >= 0; i-- {
			if rf.log[i].LogTerm != term {
				reply.NextIndex = i + 1
				break
			}
		}
		return
	}
	for i, entry := range args.Entries {
		if at := args.PrevLogIndex + 1 + i; at >= len(rf.log) || rf.log[at].LogTerm != entry.LogTerm {
			rf.log = append(rf.log[:at:at], args.Entries[i:]...)
			break
		}
	}
	reply.Success = true
	reply.NextIndex = args.PrevLogIndex + len(args.Entries) + 1
	if commit := min(args.LeaderCommit, reply.NextIndex-1); commit > rf.commitIndex {
		rf.commitIndex = commit
		tell(rf.chanCommit)
	}
}

func (rf *Raft) sendRequestVote(server int, args RequestVoteArgs) {
	var reply RequestVoteReply
	if !rf.peers[server].Call("Raft.RequestVote", args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if reply.Term > rf.currentTerm {
		rf.newTerm(reply.Term)
		rf.persist()
	}
	if rf.state != STATE_CANDIDATE || rf.currentTerm != args.Term || !reply.VoteGranted {
		return
	}
	if rf.voteCount++; rf.voteCount == len(rf.peers)/2+1 {
		tell(rf.chanLeader)
	}
}

func (rf *Raft) sendAppendEntries(server int, args AppendEntriesArgs) {
	var reply AppendEntriesReply
	if !rf.peers[server].Call("Raft.AppendEntries", args, &reply) {
		return
	}
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if reply.Term > rf.currentTerm {
		rf.newTerm(reply.Term)
		rf.persist()
	}
	if rf.state != STATE_LEADER || args.Term != rf.currentTerm {
		return
	}
	if reply.Success {
		rf.matchIndex[server] = max(rf.matchIndex[server], reply.NextIndex-1)
		rf.nextIndex[server] = rf.matchIndex[server] + 1
	} else {
		rf.nextIndex[server] = max(reply.NextIndex, rf.matchIndex[server]+1)
	}
}

// broadcastAppendEntries commits the entries that a majority has, and then sends AppendEntries to each follower.
func (rf *Raft) broadcastAppendEntries() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	for n := rf.last().LogIndex; n > rf.commitIndex && rf.log[n].LogTerm == rf.currentTerm; n-- {
		num := 1
		for i := range rf.peers {
			if i != rf.me && rf.matchIndex[i] >= n {
				num++
			}
		}
		if 2*num > len(rf.peers) {
			rf.commitIndex = n
			tell(rf.chanCommit)
			break
		}
	}
	for i := range rf.peers {
		if i != rf.me && rf.state == STATE_LEADER {
			prev := rf.log[rf.nextIndex[i]-1]
			entries := append([]LogEntry(nil), rf.log[prev.LogIndex+1:]...)
			go rf.sendAppendEntries(i, AppendEntriesArgs{rf.currentTerm, rf.me, prev.LogTerm, prev.LogIndex, entries,
				rf.commitIndex})
		}
	}
}

func (rf *Raft) broadcastRequestVote() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.voteCount = 1
	rf.persist()
	args := RequestVoteArgs{rf.currentTerm, rf.me, rf.last().LogTerm, rf.last().LogIndex}
	for i := range rf.peers {
		if i != rf.me {
			go rf.sendRequestVote(i, args)
		}
	}
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.currentTerm, rf.state == STATE_LEADER
}

func (rf *Raft) Start(command interface{}) (int, int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.state != STATE_LEADER {
		return -1, rf.currentTerm, false
	}
	rf.log = append(rf.log, LogEntry{rf.last().LogIndex + 1, rf.currentTerm, command})
	rf.persist()
	return rf.last().LogIndex, rf.currentTerm, true
}

func (rf *Raft) Kill() { rf.once.Do(func() { close(rf.chanDead) }) }

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Raft {
	rf := &Raft{peers: peers, persister: persister, me: me, votedFor: -1, log: []LogEntry{{}}, chanDead: make(chan bool)}
	for _, ch := range []*chan bool{&rf.chanCommit, &rf.chanHeartbeat, &rf.chanGrantVote, &rf.chanLeader} {
		*ch = make(chan bool, 100)
	}
	if data := persister.ReadRaftState(); len(data) > 0 {
		d := labgob.NewDecoder(bytes.NewBuffer(data))
		rf.log = nil
		d.Decode(&rf.currentTerm)
		d.Decode(&rf.votedFor)
		d.Decode(&rf.log)
	}
	go rf.live()
	go rf.commit(applyCh)
	return rf
}

func (rf *Raft) live() {
	for {
		rf.mu.Lock()
		state := rf.state
		rf.mu.Unlock()
		timeout := time.After(time.Duration(rand.Int63()%300+350) * time.Millisecond)
		switch state {
		case STATE_FOLLOWER:
			select {
			case <-rf.chanHeartbeat:
			case <-rf.chanGrantVote:
			case <-timeout:
				rf.mu.Lock()
				rf.state = STATE_CANDIDATE
				rf.mu.Unlock()
			case <-rf.chanDead:
				return
			}
		case STATE_LEADER:
			rf.broadcastAppendEntries()
			time.Sleep(HBINTERVAL)
		case STATE_CANDIDATE:
			rf.broadcastRequestVote()
			select {
			case <-timeout:
			case <-rf.chanHeartbeat:
				rf.mu.Lock()
				rf.state = STATE_FOLLOWER
				rf.mu.Unlock()
			case <-rf.chanLeader:
				rf.mu.Lock()
				if rf.state == STATE_CANDIDATE && 2*rf.voteCount > len(rf.peers) {
					rf.state = STATE_LEADER
					rf.nextIndex, rf.matchIndex = make([]int, len(rf.peers)), make([]int, len(rf.peers))
					for i := range rf.peers {
						rf.nextIndex[i] = rf.last().LogIndex + 1
					}
				}
				rf.mu.Unlock()
			case <-rf.chanDead:
				return
			}
		}
		select {
		case <-rf.chanDead:
			return
		default:
		}
	}
}

func (rf *Raft) commit(applyCh chan raftapi.ApplyMsg) {
	for {
		select {
		case <-rf.chanCommit:
		case <-rf.chanDead:
			return
		}
		rf.mu.Lock()
		entries := append([]LogEntry(nil), rf.log[rf.lastApplied+1:rf.commitIndex+1]...)
		rf.lastApplied = rf.commitIndex
		rf.mu.Unlock()
		for _, entry := range entries {
			select {
			case applyCh <- raftapi.ApplyMsg{CommandValid: true, Command: entry.LogComd, CommandIndex: entry.LogIndex}:
			case <-rf.chanDead:
				return
			}
		}
	}
}
