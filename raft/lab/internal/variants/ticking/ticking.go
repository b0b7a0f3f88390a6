// Package ticking is a Raft that does all its work in a tick every 10 ms: it handles the messages that have arrived,
// persists its state, and sends replies and requests. GetState returns the state at the last tick. The RPCs are the
// paper's, except that indexes start at 0 and the term before the first entry is -1.
package ticking

import (
	"sync"
	"time"

	"tabraft/raft/lab/internal/variants/machine"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

type Raft struct {
	shell *machine.Shell // used only by the ticker goroutine
	peers []*labrpc.ClientEnd

	mu    sync.Mutex
	inbox []func()
	term  int
	leads bool
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Raft {
	rf := &Raft{shell: machine.NewShell(len(peers), me, persister, applyCh), peers: peers}
	rf.term = rf.shell.Term
	go rf.ticker()
	return rf
}

func (rf *Raft) ticker() {
	tick := time.NewTicker(machine.Tick * time.Millisecond)
	defer tick.Stop()
	var out []machine.Message // messages to send at the next tick
	for {
		select {
		case <-tick.C:
		case <-rf.shell.Done():
			return
		}
		for _, m := range out {
			if !m.Reply {
				go rf.call(m)
			}
		}
		rf.mu.Lock()
		inbox := rf.inbox
		rf.inbox = nil
		rf.mu.Unlock()
		for _, f := range inbox {
			f()
		}
		rf.shell.Tick()
		out = rf.shell.Settle()
		rf.mu.Lock()
		rf.term, rf.leads = rf.shell.Term, rf.shell.Leads()
		rf.mu.Unlock()
	}
}

func (rf *Raft) post(f func()) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.inbox = append(rf.inbox, f)
}

type RequestVoteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }
type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}
type AppendEntriesArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm int
	Entries                                   []machine.Entry
	LeaderCommit                              int
}
type AppendEntriesReply struct {
	Term    int
	Success bool
	XIndex  int
}
type InstallSnapshotArgs struct {
	Term, LeaderId, LastIncludedIndex, LastIncludedTerm int
	Data                                                []byte
}
type InstallSnapshotReply struct{ Term int }

// wire returns the term that RPCs carry for the entry at index, which is -1 for index 0. The function real converts
// that term back.
func wire(index, term int) int {
	if index == 0 {
		return -1
	}
	return term
}
func real(term int) int { return max(term, 0) }

// answer passes a request to the state machine, and returns the reply one tick after the request was handled. By then
// the state is saved.
func (rf *Raft) answer(m machine.Message) machine.Message {
	reply := make(chan machine.Message, 1)
	rf.post(func() {
		rf.shell.Step(m)
		last := len(rf.shell.Out) - 1
		r := rf.shell.Out[last]
		rf.shell.Out = rf.shell.Out[:last]
		rf.post(func() { reply <- r })
	})
	select {
	case r := <-reply:
		return r
	case <-rf.shell.Done():
		return machine.Message{}
	}
}

func (rf *Raft) RequestVote(a *RequestVoteArgs, reply *RequestVoteReply) {
	r := rf.answer(machine.Message{Kind: machine.Ballot, From: a.CandidateId, Term: a.Term, Index: a.LastLogIndex + 1,
		IndexTerm: real(a.LastLogTerm)})
	reply.Term, reply.VoteGranted = r.Term, r.Yes
}

func (rf *Raft) AppendEntries(a *AppendEntriesArgs, reply *AppendEntriesReply) {
	r := rf.answer(machine.Message{Kind: machine.Append, From: a.LeaderId, Term: a.Term, Index: a.PrevLogIndex + 1,
		IndexTerm: real(a.PrevLogTerm), Entries: a.Entries, Commit: a.LeaderCommit + 1})
	reply.Term, reply.Success, reply.XIndex = r.Term, r.Yes, r.Index
}

func (rf *Raft) InstallSnapshot(a *InstallSnapshotArgs, reply *InstallSnapshotReply) {
	reply.Term = rf.answer(machine.Message{Kind: machine.Install, From: a.LeaderId, Term: a.Term,
		Index: a.LastIncludedIndex + 1, IndexTerm: a.LastIncludedTerm, Snapshot: a.Data}).Term
}

func (rf *Raft) call(m machine.Message) {
	back := machine.Message{Kind: m.Kind, Reply: true, From: m.To}
	ok := false
	switch m.Kind {
	case machine.Ballot:
		reply := &RequestVoteReply{}
		ok = rf.peers[m.To].Call("Raft.RequestVote", &RequestVoteArgs{m.Term, m.From, m.Index - 1, wire(m.Index,
			m.IndexTerm)}, reply)
		back.Term, back.Yes = reply.Term, reply.VoteGranted
	case machine.Append:
		reply := &AppendEntriesReply{}
		ok = rf.peers[m.To].Call("Raft.AppendEntries", &AppendEntriesArgs{m.Term, m.From, m.Index - 1, wire(m.Index,
			m.IndexTerm), m.Entries, m.Commit - 1}, reply)
		back.Term, back.Yes, back.Index = reply.Term, reply.Success, reply.XIndex
	case machine.Install:
		reply := &InstallSnapshotReply{}
		ok = rf.peers[m.To].Call("Raft.InstallSnapshot", &InstallSnapshotArgs{m.Term, m.From, m.Index - 1, m.IndexTerm,
			m.Snapshot}, reply)
		back.Term, back.Yes, back.Index = reply.Term, true, m.Index
	}
	if ok && back.Term > 0 {
		rf.post(func() { rf.shell.Step(back) })
	}
}

func (rf *Raft) Start(command any) (index, term int, leads bool) {
	if _, leads = rf.GetState(); !leads {
		return 0, 0, false
	}
	done := make(chan struct{})
	rf.post(func() {
		if term, leads = rf.shell.Term, rf.shell.Leads(); leads {
			index = rf.shell.Propose(command)
		}
		close(done)
	})
	select {
	case <-done:
		return index, term, leads
	case <-rf.shell.Done():
		return 0, 0, false
	}
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.term, rf.leads
}

func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.post(func() { rf.shell.Compact(index, snapshot) })
}

func (rf *Raft) PersistBytes() int { return rf.shell.PersistBytes() }
func (rf *Raft) Kill()             { rf.shell.Kill() }
