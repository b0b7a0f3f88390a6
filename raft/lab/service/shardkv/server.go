package shardkv

import (
	"bytes"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/service/kvraft1/rsm"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardctrler"
	"tabraft/raft/lab/tester"
)

// A Phase is the state of a shard in one group.
type Phase int

const (
	Elsewhere Phase = iota // another group has it
	Arriving               // assigned to this group, but the data has not arrived yet
	Serving
	Leaving // assigned to another group, which has not received the data yet
)

// A Shard is a group's state for one shard.
type Shard struct {
	Phase Phase
	Data  map[string]string
	// Last has the sequence number of each client's last write. It moves with the data, because a client may retry a
	// write at the shard's next group.
	Last map[int64]int
}

// A ShardKV is one replica in a group of the sharded service.
type ShardKV struct {
	gid     int
	ctrler  *shardctrler.Clerk
	makeEnd func(server string) *labrpc.ClientEnd
	rsm     *rsm.RSM
	rf      raftapi.Raft
	killed  atomic.Bool

	// The replicated state.
	mu     sync.Mutex // the goroutine moves also reads this state
	config shardctrler.Config
	shards [shardctrler.NShards]Shard
}

// DoOp applies a request from the log.
func (kv *ShardKV) DoOp(req any) any {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	switch args := req.(type) {
	case GetArgs:
		return kv.shards[key2shard(args.Key)].get(args.Key)
	case PutAppendArgs:
		return kv.shards[key2shard(args.Key)].putAppend(args)
	case shardctrler.Config:
		kv.adopt(args)
	case InstallArgs:
		return kv.install(args)
	case Moved:
		if s := &kv.shards[args.Shard]; args.Num == kv.config.Num && s.Phase == Leaving {
			*s = Shard{}
		}
	}
	return Reply{Err: OK}
}

func (s *Shard) get(key string) Reply {
	if s.Phase != Serving {
		return Reply{Err: ErrWrongGroup}
	}
	value, exists := s.Data[key]
	if !exists {
		return Reply{Err: ErrNoKey}
	}
	return Reply{Err: OK, Value: value}
}

func (s *Shard) putAppend(args PutAppendArgs) Reply {
	if s.Phase != Serving {
		return Reply{Err: ErrWrongGroup} // and Last stays as it is, since nothing was done
	}
	if args.Number > s.Last[args.Client] {
		s.Last[args.Client] = args.Number
		if args.Op == "Append" {
			args.Value = s.Data[args.Key] + args.Value
		}
		s.Data[args.Key] = args.Value
	}
	return Reply{Err: OK}
}

// adopt switches to the next configuration. All moves of the previous one must have finished.
func (kv *ShardKV) adopt(next shardctrler.Config) {
	if next.Num != kv.config.Num+1 || kv.travels() {
		return
	}
	for i := range kv.shards {
		s, from, to := &kv.shards[i], kv.config.Shards[i], next.Shards[i]
		switch {
		case from == to:
		case to == kv.gid && from == 0: // the shard has had no owner yet
			*s = Shard{Phase: Serving, Data: map[string]string{}, Last: map[int64]int{}}
		case to == kv.gid:
			s.Phase = Arriving
		case from == kv.gid:
			s.Phase = Leaving
		}
	}
	kv.config = next
}

// travels reports whether any shard is moving to or from this group.
func (kv *ShardKV) travels() bool {
	for _, s := range kv.shards {
		if s.Phase == Arriving || s.Phase == Leaving {
			return true
		}
	}
	return false
}

// install receives a shard from its previous group, which retries until it gets OK.
func (kv *ShardKV) install(args InstallArgs) Reply {
	if args.Num > kv.config.Num {
		return Reply{Err: ErrWrongGroup}
	}
	if s := &kv.shards[args.Shard]; args.Num == kv.config.Num && s.Phase == Arriving {
		// Clone the maps, because the request is still in Raft's log, and Raft may encode it at any time.
		*s = Shard{Phase: Serving, Data: maps.Clone(args.State.Data), Last: maps.Clone(args.State.Last)}
	}
	return Reply{Err: OK}
}

// state is the content of a snapshot.
type state struct {
	Config shardctrler.Config
	Shards [shardctrler.NShards]Shard
}

func (kv *ShardKV) Snapshot() []byte {
	var buf bytes.Buffer
	if err := labgob.NewEncoder(&buf).Encode(state{kv.config, kv.shards}); err != nil {
		panic(fmt.Sprintf("cannot encode the shards: %v", err))
	}
	return buf.Bytes()
}

func (kv *ShardKV) Restore(snapshot []byte) {
	var s state
	if err := labgob.NewDecoder(bytes.NewReader(snapshot)).Decode(&s); err != nil {
		panic(fmt.Sprintf("cannot decode a snapshot: %v", err))
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	kv.config, kv.shards = s.Config, s.Shards
}

// submit replicates a request through Raft, and returns the result of applying it on this server.
func (kv *ShardKV) submit(req any) Reply {
	err, result := kv.rsm.Submit(req)
	if err != rpc.OK {
		return Reply{Err: ErrWrongLeader}
	}
	return result.(Reply)
}

// Clients call Get and PutAppend. Other groups call Install.
func (kv *ShardKV) Get(args *GetArgs, reply *Reply)             { *reply = kv.submit(*args) }
func (kv *ShardKV) PutAppend(args *PutAppendArgs, reply *Reply) { *reply = kv.submit(*args) }
func (kv *ShardKV) Install(args *InstallArgs, reply *Reply)     { *reply = kv.submit(*args) }

// Kill ends the server.
func (kv *ShardKV) Kill() {
	kv.killed.Store(true)
	kv.rf.(raftapi.Killer).Kill()
}

// StartServer starts a server of group gid and returns at once. ctrlers are the ends of the shard controller's servers,
// and make_end returns the end of another group's server, given its name.
func StartServer(servers []*labrpc.ClientEnd, me int, persister *tester.Persister, maxraftstate int, gid int,
	ctrlers []*labrpc.ClientEnd, make_end func(string) *labrpc.ClientEnd) *ShardKV {
	for _, request := range []any{rsm.Op{}, GetArgs{}, PutAppendArgs{}, shardctrler.Config{}, InstallArgs{}, Moved{},
		Begin{}} {
		labgob.Register(request)
	}
	kv := &ShardKV{gid: gid, ctrler: shardctrler.MakeClerk(ctrlers), makeEnd: make_end}
	kv.rsm = rsm.MakeRSM(servers, me, persister, maxraftstate, kv)
	kv.rf = kv.rsm.Raft()
	go kv.moves()
	return kv
}
