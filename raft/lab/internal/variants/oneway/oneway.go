// Package oneway is a Raft whose RPCs are one-way messages. They return nothing, and each reply is a separate RPC.
package oneway

import (
	"sync"
	"time"

	"tabraft/raft/lab/internal/variants/machine"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

type Raft struct {
	mu    sync.Mutex
	shell *machine.Shell
	peers []*labrpc.ClientEnd
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Raft {
	rf := &Raft{shell: machine.NewShell(len(peers), me, persister, applyCh), peers: peers}
	go rf.ticker()
	return rf
}

func (rf *Raft) ticker() {
	tick := time.NewTicker(machine.Tick * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			rf.do(rf.shell.Tick)
		case <-rf.shell.Done():
			return
		}
	}
}

// do calls f with the lock held, and sends the resulting messages.
func (rf *Raft) do(f func()) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	f()
	for _, m := range rf.shell.Settle() {
		go rf.send(m)
	}
}

type Empty struct{}

type RequestVoteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }
type RequestVoteReplyArgs struct {
	Term, VoterId int
	VoteGranted   bool
}
type AppendEntriesArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm int
	Entries                                   []machine.Entry
	LeaderCommit                              int
}
type AppendEntriesReplyArgs struct {
	Term, FollowerId int
	Success          bool
	MatchIndex       int
}
type InstallSnapshotArgs struct {
	Term, LeaderId, LastIncludedIndex, LastIncludedTerm int
	Data                                                []byte
}

func (rf *Raft) send(m machine.Message) {
	var method string
	var args any
	switch {
	case m.Kind == machine.Ballot && m.Reply:
		method, args = "RequestVoteReply", &RequestVoteReplyArgs{m.Term, m.From, m.Yes}
	case m.Kind == machine.Ballot:
		method, args = "RequestVote", &RequestVoteArgs{m.Term, m.From, m.Index, m.IndexTerm}
	case m.Reply:
		method, args = "AppendEntriesReply", &AppendEntriesReplyArgs{m.Term, m.From, m.Yes, m.Index}
	case m.Kind == machine.Append:
		method, args = "AppendEntries", &AppendEntriesArgs{m.Term, m.From, m.Index, m.IndexTerm, m.Entries, m.Commit}
	default:
		method, args = "InstallSnapshot", &InstallSnapshotArgs{m.Term, m.From, m.Index, m.IndexTerm, m.Snapshot}
	}
	rf.peers[m.To].Call("Raft."+method, args, &Empty{})
}

func (rf *Raft) step(m machine.Message) { rf.do(func() { rf.shell.Step(m) }) }

func (rf *Raft) RequestVote(a *RequestVoteArgs, _ *Empty) {
	rf.step(machine.Message{Kind: machine.Ballot, From: a.CandidateId, Term: a.Term, Index: a.LastLogIndex,
		IndexTerm: a.LastLogTerm})
}

func (rf *Raft) RequestVoteReply(a *RequestVoteReplyArgs, _ *Empty) {
	rf.step(machine.Message{Kind: machine.Ballot, Reply: true, From: a.VoterId, Term: a.Term, Yes: a.VoteGranted})
}

func (rf *Raft) AppendEntries(a *AppendEntriesArgs, _ *Empty) {
	rf.step(machine.Message{Kind: machine.Append, From: a.LeaderId, Term: a.Term, Index: a.PrevLogIndex,
		IndexTerm: a.PrevLogTerm, Entries: a.Entries, Commit: a.LeaderCommit})
}

func (rf *Raft) AppendEntriesReply(a *AppendEntriesReplyArgs, _ *Empty) {
	rf.step(machine.Message{Kind: machine.Append, Reply: true, From: a.FollowerId, Term: a.Term, Yes: a.Success,
		Index: a.MatchIndex})
}

func (rf *Raft) InstallSnapshot(a *InstallSnapshotArgs, _ *Empty) {
	rf.step(machine.Message{Kind: machine.Install, From: a.LeaderId, Term: a.Term, Index: a.LastIncludedIndex,
		IndexTerm: a.LastIncludedTerm, Snapshot: a.Data})
}

func (rf *Raft) Start(command any) (index, term int, leads bool) {
	rf.do(func() {
		if term, leads = rf.shell.Term, rf.shell.Leads(); leads {
			index = rf.shell.Propose(command)
		}
	})
	return index, term, leads
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.shell.Term, rf.shell.Leads()
}

func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.do(func() { rf.shell.Compact(index, snapshot) })
}

func (rf *Raft) PersistBytes() int { return rf.shell.PersistBytes() }
func (rf *Raft) Kill()             { rf.shell.Kill() }
