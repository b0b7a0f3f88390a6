// Package loop is a Raft that runs in one goroutine. Other goroutines send it functions and wait for their results. It
// has the paper's RPCs under other names.
package loop

import (
	"time"

	"tabraft/raft/lab/internal/variants/machine"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

type Raft struct {
	shell *machine.Shell
	peers []*labrpc.ClientEnd
	work  chan func()
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Raft {
	rf := &Raft{machine.NewShell(len(peers), me, persister, applyCh), peers, make(chan func())}
	go rf.run()
	return rf
}

func (rf *Raft) run() {
	tick := time.NewTicker(machine.Tick * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case f := <-rf.work:
			f()
		case <-tick.C:
			rf.shell.Tick()
		case <-rf.shell.Done():
			return
		}
		for _, m := range rf.shell.Settle() {
			go rf.call(m)
		}
	}
}

// do runs f on the loop's goroutine, and reports whether f ran.
func (rf *Raft) do(f func()) bool {
	done := make(chan struct{})
	select {
	case rf.work <- func() { f(); close(done) }:
		<-done
		return true
	case <-rf.shell.Done():
		return false
	}
}

type ElectArgs struct{ ElectionTerm, Candidate, LastLogIdx, LastLogTerm int }

type ElectReply struct {
	TheTerm int
	Agreed  bool
}

type SyncArgs struct {
	LeaderTerm, Leader        int
	PreviousIdx, PreviousTerm int
	Slots                     []machine.Entry
	Committed                 int
}

type SyncReply struct {
	TheTerm int
	Fits    bool
	Next    int
}

type RestoreArgs struct {
	LeaderTerm, Leader  int
	SnapIndex, SnapTerm int
	Content             []byte
}

type RestoreReply struct{ TheTerm int }

// step passes a request to the state machine and returns the reply.
func (rf *Raft) step(m machine.Message) (reply machine.Message) {
	rf.do(func() {
		rf.shell.Step(m)
		last := len(rf.shell.Out) - 1
		reply, rf.shell.Out = rf.shell.Out[last], rf.shell.Out[:last]
		rf.shell.Out = append(rf.shell.Out, rf.shell.Settle()...)
	})
	return reply
}

func (rf *Raft) Elect(args *ElectArgs, reply *ElectReply) {
	r := rf.step(machine.Message{Kind: machine.Ballot, From: args.Candidate, Term: args.ElectionTerm,
		Index: args.LastLogIdx, IndexTerm: args.LastLogTerm})
	reply.TheTerm, reply.Agreed = r.Term, r.Yes
}

func (rf *Raft) Sync(args *SyncArgs, reply *SyncReply) {
	r := rf.step(machine.Message{Kind: machine.Append, From: args.Leader, Term: args.LeaderTerm,
		Index: args.PreviousIdx, IndexTerm: args.PreviousTerm, Entries: args.Slots, Commit: args.Committed})
	reply.TheTerm, reply.Fits, reply.Next = r.Term, r.Yes, r.Index
}

func (rf *Raft) Restore(args *RestoreArgs, reply *RestoreReply) {
	reply.TheTerm = rf.step(machine.Message{Kind: machine.Install, From: args.Leader, Term: args.LeaderTerm,
		Index: args.SnapIndex, IndexTerm: args.SnapTerm, Snapshot: args.Content}).Term
}

// call sends a request to a peer, and passes the reply to the state machine.
func (rf *Raft) call(m machine.Message) {
	back := machine.Message{Kind: m.Kind, Reply: true, From: m.To, To: m.From}
	peer := rf.peers[m.To]
	ok := false
	switch m.Kind {
	case machine.Ballot:
		reply := &ElectReply{}
		ok = peer.Call("Raft.Elect", &ElectArgs{ElectionTerm: m.Term, Candidate: m.From, LastLogIdx: m.Index,
			LastLogTerm: m.IndexTerm}, reply)
		back.Term, back.Yes = reply.TheTerm, reply.Agreed
	case machine.Append:
		reply := &SyncReply{}
		ok = peer.Call("Raft.Sync", &SyncArgs{LeaderTerm: m.Term, Leader: m.From, PreviousIdx: m.Index,
			PreviousTerm: m.IndexTerm, Slots: m.Entries, Committed: m.Commit}, reply)
		back.Term, back.Yes, back.Index = reply.TheTerm, reply.Fits, reply.Next
	case machine.Install:
		reply := &RestoreReply{}
		ok = peer.Call("Raft.Restore", &RestoreArgs{LeaderTerm: m.Term, Leader: m.From, SnapIndex: m.Index,
			SnapTerm: m.IndexTerm, Content: m.Snapshot}, reply)
		back.Term, back.Yes, back.Index = reply.TheTerm, true, m.Index
	}
	if ok && back.Term > 0 {
		rf.do(func() { rf.shell.Step(back) })
	}
}

func (rf *Raft) Start(command any) (index, term int, leads bool) {
	rf.do(func() {
		if term, leads = rf.shell.Term, rf.shell.Leads(); leads {
			index = rf.shell.Propose(command)
		}
	})
	return index, term, leads
}

func (rf *Raft) GetState() (term int, leads bool) {
	rf.do(func() { term, leads = rf.shell.Term, rf.shell.Leads() })
	return term, leads
}

func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.do(func() { rf.shell.Compact(index, snapshot) })
}

func (rf *Raft) PersistBytes() int { return rf.shell.PersistBytes() }
func (rf *Raft) Kill()             { rf.shell.Kill() }
