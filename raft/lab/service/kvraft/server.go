package kvraft

import (
	"bytes"
	"fmt"
	"math/rand"
	"sync"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
)

// checkInterval is how often a waiting request checks whether this server is still the leader.
const checkInterval = 50 * time.Millisecond

// Op is a command in Raft's log.
type Op struct {
	Id int64 // a random number. A request that is sent again becomes another Op
	Request
	Kind       string // "Get", "Put" or "Append"
	Key, Value string
}

// KVServer is one of the servers.
// Each server has its own Raft peer, and applies the committed ops to its own copy of the data.
type KVServer struct {
	rf           *raft.Raft
	persister    *raft.Persister
	applyCh      chan raft.ApplyMsg
	maxraftstate int

	mu      sync.Mutex
	waiting map[int64]chan string // by Op.Id: the requests that wait for a result

	// The replicated state. A snapshot contains all of it.
	data map[string]string
	last map[int64]int // by client: the number of its last Put or Append that was carried out
}

// StartKVServer starts a server and returns at once. If maxraftstate is not -1, the server takes a
// snapshot when Raft's saved state has about that many bytes.
func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer {
	labgob.Register(Op{})
	kv := &KVServer{
		persister:    persister,
		applyCh:      make(chan raft.ApplyMsg),
		maxraftstate: maxraftstate,
		waiting:      map[int64]chan string{},
		data:         map[string]string{},
		last:         map[int64]int{},
	}
	if snapshot := persister.ReadSnapshot(); len(snapshot) > 0 {
		kv.restore(snapshot)
	}
	kv.rf = raft.Make(servers, me, persister, kv.applyCh)
	go kv.applier()
	return kv
}

// Kill ends the server.
func (kv *KVServer) Kill() { kv.rf.Kill() }

// Get is an RPC handler. A read goes through the log like a write, because a
// deposed leader would otherwise return stale data.
func (kv *KVServer) Get(args *GetArgs, reply *GetReply) {
	reply.Value, reply.Err = kv.execute(Op{Request: args.Request, Kind: "Get", Key: args.Key})
}

// PutAppend is an RPC handler.
func (kv *KVServer) PutAppend(args *PutAppendArgs, reply *PutAppendReply) {
	_, reply.Err = kv.execute(Op{Request: args.Request, Kind: args.Op, Key: args.Key, Value: args.Value})
}

// execute gives an op to Raft and waits until it is applied. After
// ErrWrongLeader the op may still be applied.
func (kv *KVServer) execute(op Op) (string, Err) {
	op.Id = rand.Int63()
	result := make(chan string, 1)
	// The op may be applied before Start returns, so we wait for it from now on.
	kv.wait(op.Id, result)
	defer kv.wait(op.Id, nil)
	_, term, leads := kv.rf.Start(op)
	for leads {
		select {
		case value := <-result:
			return value, OK
		case <-time.After(checkInterval):
		}
		// A server that no longer leads in this term may never apply the op: the next leader may
		// replace it.
		var now int
		now, leads = kv.rf.GetState()
		leads = leads && now == term
	}
	return "", ErrWrongLeader
}

// wait sets the channel for the result of an op, or removes it if result is nil.
func (kv *KVServer) wait(id int64, result chan string) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	if result == nil {
		delete(kv.waiting, id)
	} else {
		kv.waiting[id] = result
	}
}

// applier applies the committed ops, in the order of the log.
func (kv *KVServer) applier() {
	for msg := range kv.applyCh {
		if msg.SnapshotValid {
			kv.restore(msg.Snapshot)
			continue
		}
		kv.apply(msg.Command.(Op))
		if kv.maxraftstate != -1 && kv.persister.RaftStateSize() >= kv.maxraftstate {
			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())
		}
	}
}

// apply executes an op, and replies to the request that waits for it. A retried request can be in the log several
// times, but changes the data only once. Each client has one request in flight, so its last sequence number is enough
// to detect duplicates.
func (kv *KVServer) apply(op Op) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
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
}

func (kv *KVServer) snapshot() []byte {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	var buf bytes.Buffer
	e := labgob.NewEncoder(&buf)
	for _, v := range []any{kv.data, kv.last} {
		if err := e.Encode(v); err != nil {
			panic(fmt.Sprintf("cannot encode a snapshot: %v", err))
		}
	}
	return buf.Bytes()
}

// restore loads a snapshot. The snapshot includes kv.last, so that duplicates of the requests that it covers are still
// detected.
func (kv *KVServer) restore(snapshot []byte) {
	data, last := map[string]string{}, map[int64]int{}
	d := labgob.NewDecoder(bytes.NewReader(snapshot))
	for _, v := range []any{&data, &last} {
		if err := d.Decode(v); err != nil {
			panic(fmt.Sprintf("cannot decode a snapshot: %v", err))
		}
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	kv.data, kv.last = data, last
}
