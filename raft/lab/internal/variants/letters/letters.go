// Package letters is a Raft with only one RPC. The request carries all pending messages for the receiver, and the reply
// carries all pending messages for the caller.
package letters

import (
	"sync"
	"time"

	"tabraft/raft/lab/internal/variants/machine"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

type Raft struct {
	mu     sync.Mutex
	shell  *machine.Shell
	peers  []*labrpc.ClientEnd
	outbox [][]machine.Message // by peer
}

// A Letter is the argument of the only RPC: a batch of all pending messages from one server to another.
type Letter struct{ Messages []machine.Message }

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Raft {
	rf := &Raft{shell: machine.NewShell(len(peers), me, persister, applyCh), peers: peers,
		outbox: make([][]machine.Message, len(peers))}
	go rf.ticker()
	return rf
}

func (rf *Raft) ticker() {
	tick := time.NewTicker(machine.Tick * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-rf.shell.Done():
			return
		}
		rf.mu.Lock()
		rf.shell.Tick()
		rf.sort()
		for peer := range rf.outbox {
			if len(rf.outbox[peer]) > 0 {
				go rf.write(peer, rf.take(peer))
			}
		}
		rf.mu.Unlock()
	}
}

// sort moves each new message into the outbox for its receiver. The caller holds the lock.
func (rf *Raft) sort() {
	for _, m := range rf.shell.Settle() {
		rf.outbox[m.To] = append(rf.outbox[m.To], m)
	}
}

func (rf *Raft) take(peer int) *Letter {
	messages := rf.outbox[peer]
	rf.outbox[peer] = nil
	return &Letter{messages}
}

func (rf *Raft) write(peer int, letter *Letter) {
	back := &Letter{}
	if rf.peers[peer].Call("Raft.Deliver", letter, back) {
		rf.read(back)
	}
}

func (rf *Raft) read(letter *Letter) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	for _, m := range letter.Messages {
		rf.shell.Step(m)
	}
	rf.sort()
}

func (rf *Raft) Deliver(letter *Letter, back *Letter) {
	rf.read(letter)
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if len(letter.Messages) > 0 {
		*back = *rf.take(letter.Messages[0].From)
	}
}

func (rf *Raft) Start(command any) (index, term int, leads bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if term, leads = rf.shell.Term, rf.shell.Leads(); leads {
		index = rf.shell.Propose(command)
		rf.sort()
	}
	return index, term, leads
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.shell.Term, rf.shell.Leads()
}

func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.shell.Compact(index, snapshot)
	rf.sort()
}

func (rf *Raft) PersistBytes() int { return rf.shell.PersistBytes() }
func (rf *Raft) Kill()             { rf.shell.Kill() }
