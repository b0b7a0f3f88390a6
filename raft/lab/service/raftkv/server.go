package raftkv

import (
	"encoding/gob"
	"math/rand"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
)

// checkInterval is how often a request that waits looks whether this server still leads.
const checkInterval = 50 * time.Millisecond

// Op is a command in Raft's log.
type Op struct {
	Id int64 // a random number. A request that is sent again becomes another Op
	Request
	Kind       string // "Get", "Put" or "Append"
	Key, Value string
}

// A RaftKV is one replica of the key/value service, on top of its own Raft peer.
type RaftKV struct {
	rf      *raft.Raft
	applyCh chan raft.ApplyMsg

	mu      sync.Mutex
	waiting map[int64]chan string // by Op.Id: the requests that wait for a result
	data    map[string]string
	last    map[int64]int // by client: the number of its last Put or Append that was carried out
}

// StartKVServer starts a server and returns at once. The assignment has no snapshots, so maxraftstate
// is not used: a restarted server gets its data from the log.
func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *RaftKV {
	gob.Register(Op{})
	kv := &RaftKV{
		applyCh: make(chan raft.ApplyMsg),
		waiting: map[int64]chan string{},
		data:    map[string]string{},
		last:    map[int64]int{},
	}
	kv.rf = raft.Make(servers, me, persister, kv.applyCh)
	go kv.applier()
	return kv
}

// Kill ends the server.
func (kv *RaftKV) Kill() { kv.rf.Kill() }

// Get is an RPC handler. A read goes through the log like a write, because a deposed leader would otherwise return
// stale data.
func (kv *RaftKV) Get(args *GetArgs, reply *GetReply) {
	reply.Value, reply.WrongLeader = kv.execute(Op{Request: args.Request, Kind: "Get", Key: args.Key})
	reply.Err = OK
}

// PutAppend is an RPC handler.
func (kv *RaftKV) PutAppend(args *PutAppendArgs, reply *PutAppendReply) {
	_, reply.WrongLeader = kv.execute(Op{Request: args.Request, Kind: args.Op, Key: args.Key, Value: args.Value})
	reply.Err = OK
}

// execute submits an op to Raft and waits until it is applied. Even if wrongLeader is true, the op may still be applied
// later.
func (kv *RaftKV) execute(op Op) (value string, wrongLeader bool) {
	op.Id = rand.Int63()
	result := make(chan string, 1)
	// The op may be applied before Start returns, so we wait for it from now on.
	kv.wait(op.Id, result)
	defer kv.wait(op.Id, nil)
	_, term, leads := kv.rf.Start(op)
	for leads {
		select {
		case value := <-result:
			return value, false
		case <-time.After(checkInterval):
		}
		// A server that no longer leads in this term may never apply the op: the next leader may
		// replace it.
		var now int
		now, leads = kv.rf.GetState()
		leads = leads && now == term
	}
	return "", true
}

// wait sets the channel for the result of an op, or removes it if result is nil.
func (kv *RaftKV) wait(id int64, result chan string) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	if result == nil {
		delete(kv.waiting, id)
	} else {
		kv.waiting[id] = result
	}
}

// applier applies committed ops in log order. A retried request can be in the log several times, but changes the data
// only once. Each client has one request in flight, so its last number is enough to detect duplicates.
func (kv *RaftKV) applier() {
	for msg := range kv.applyCh {
		op := msg.Command.(Op)
		kv.mu.Lock()
		if op.Kind != "Get" && op.Number > kv.last[op.Client] {
			kv.last[op.Client] = op.Number
			if op.Kind == "Append" {
				op.Value = kv.data[op.Key] + op.Value
			}
			kv.data[op.Key] = op.Value
		}
		if result := kv.waiting[op.Id]; result != nil {
			result <- kv.data[op.Key] // it has room for one
		}
		kv.mu.Unlock()
	}
}
