// Package rsm runs any service as a replicated state machine on Raft.
package rsm

import (
	"math/rand"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
	raft "tabraft/raft/lab/textbook"
)

// checkInterval is how often a waiting request checks that this server is still
// the leader.
const checkInterval = 50 * time.Millisecond

// Op is a command in Raft's log.
type Op struct {
	Id  int64 // a random number, so that it is unique even after a restart
	Req any
}

// A StateMachine is the service that is replicated. Its methods are called by one goroutine, and DoOp receives the same
// requests in the same order on every server.
type StateMachine interface {
	// DoOp applies a request and returns the result.
	DoOp(req any) any
	// Snapshot returns the service's state, and Restore replaces it.
	Snapshot() []byte
	Restore(snapshot []byte)
}

// An RSM connects one server's StateMachine to its Raft peer. It submits requests to Raft, and applies them to the
// state machine once they are committed.
type RSM struct {
	rf           raftapi.Raft
	applyCh      chan raft.ApplyMsg
	maxraftstate int
	sm           StateMachine

	mu      sync.Mutex
	waiting map[int64]chan any // by Op.Id: the calls of Submit that wait for a result
}

// MakeRSM starts a server and returns at once. If maxraftstate is not -1, the
// server takes a snapshot when Raft's saved state has about that many bytes.
func MakeRSM(servers []*labrpc.ClientEnd, me int, persister *tester.Persister, maxraftstate int, sm StateMachine) *RSM {
	rsm := &RSM{
		applyCh:      make(chan raft.ApplyMsg),
		maxraftstate: maxraftstate,
		sm:           sm,
		waiting:      map[int64]chan any{},
	}
	if snapshot := persister.ReadSnapshot(); len(snapshot) > 0 {
		sm.Restore(snapshot)
	}
	rsm.rf = raft.Make(servers, me, persister, rsm.applyCh)
	go rsm.reader()
	return rsm
}

func (rsm *RSM) Raft() raftapi.Raft { return rsm.rf }

// Submit replicates a request through Raft, and returns the result of applying it on this server. ErrWrongLeader means
// that the client should try another server, although the request may still be applied.
func (rsm *RSM) Submit(req any) (rpc.Err, any) {
	op := Op{Id: rand.Int63(), Req: req}
	result := make(chan any, 1)
	// The op may be applied before Start returns, so we wait for it from now on.
	rsm.wait(op.Id, result)
	defer rsm.wait(op.Id, nil)
	_, term, leads := rsm.rf.Start(op)
	for leads {
		select {
		case r := <-result:
			return rpc.OK, r
		case <-time.After(checkInterval):
		}
		// A server that no longer leads in this term may never apply the op: the next leader may
		// replace it.
		var now int
		now, leads = rsm.rf.GetState()
		leads = leads && now == term
	}
	return rpc.ErrWrongLeader, nil
}

// wait sets the channel for the result of an op, or removes it if result is nil.
func (rsm *RSM) wait(id int64, result chan any) {
	rsm.mu.Lock()
	defer rsm.mu.Unlock()
	if result == nil {
		delete(rsm.waiting, id)
	} else {
		rsm.waiting[id] = result
	}
}

// reader applies the committed ops, in the order of the log.
func (rsm *RSM) reader() {
	for msg := range rsm.applyCh {
		if msg.SnapshotValid {
			rsm.sm.Restore(msg.Snapshot)
			continue
		}
		op := msg.Command.(Op)
		r := rsm.sm.DoOp(op.Req)
		rsm.mu.Lock()
		if result := rsm.waiting[op.Id]; result != nil {
			result <- r // it has room for one
		}
		rsm.mu.Unlock()
		if rsm.maxraftstate != -1 && rsm.rf.PersistBytes() >= rsm.maxraftstate {
			rsm.rf.Snapshot(msg.CommandIndex, rsm.sm.Snapshot())
		}
	}
}
