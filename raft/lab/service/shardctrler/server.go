package shardctrler

import (
	"maps"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/service/kvraft1/rsm"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
)

// A ShardCtrler is one replica of the shard controller, which stores the sequence of configurations.
type ShardCtrler struct {
	rsm *rsm.RSM
	rf  raftapi.Raft

	// The replicated state.
	configs []Config      // indexed by number; never modified once added
	last    map[int64]int // by client: the sequence number of its last applied change
}

// DoOp applies a request from the log.
func (sc *ShardCtrler) DoOp(req any) any {
	switch args := req.(type) {
	case JoinArgs:
		sc.change(args.Request, func(c *Config) {
			maps.Copy(c.Groups, args.Servers)
			c.balance()
		})
	case LeaveArgs:
		sc.change(args.Request, func(c *Config) {
			for _, gid := range args.GIDs {
				delete(c.Groups, gid)
			}
			c.balance()
		})
	case MoveArgs:
		sc.change(args.Request, func(c *Config) { c.Shards[args.Shard] = args.GID })
	case QueryArgs:
		if 0 <= args.Num && args.Num < len(sc.configs) {
			return Reply{Config: sc.configs[args.Num]}
		}
	}
	return Reply{Config: sc.configs[len(sc.configs)-1]}
}

// change appends a copy of the newest configuration, modified by edit, unless request r is a duplicate.
func (sc *ShardCtrler) change(r Request, edit func(*Config)) {
	if r.Number <= sc.last[r.Client] {
		return
	}
	sc.last[r.Client] = r.Number
	next := sc.configs[len(sc.configs)-1]
	next.Num++
	next.Groups = maps.Clone(next.Groups)
	edit(&next)
	sc.configs = append(sc.configs, next)
}

// Snapshot and Restore are not called: configurations change seldom, so the log stays short.
func (sc *ShardCtrler) Snapshot() []byte { return nil }
func (sc *ShardCtrler) Restore([]byte)   {}

func (sc *ShardCtrler) submit(req any, reply *Reply) {
	err, result := sc.rsm.Submit(req)
	if err != rpc.OK {
		reply.WrongLeader = true
		return
	}
	*reply = result.(Reply)
}

// These methods are RPC handlers.
func (sc *ShardCtrler) Join(args *JoinArgs, reply *Reply)   { sc.submit(*args, reply) }
func (sc *ShardCtrler) Leave(args *LeaveArgs, reply *Reply) { sc.submit(*args, reply) }
func (sc *ShardCtrler) Move(args *MoveArgs, reply *Reply)   { sc.submit(*args, reply) }
func (sc *ShardCtrler) Query(args *QueryArgs, reply *Reply) { sc.submit(*args, reply) }

// Kill stops the server's Raft.
func (sc *ShardCtrler) Kill()              { sc.rf.(raftapi.Killer).Kill() }
func (sc *ShardCtrler) Raft() raftapi.Raft { return sc.rf }

// StartServer starts a server and returns at once.
func StartServer(servers []*labrpc.ClientEnd, me int, persister *tester.Persister) *ShardCtrler {
	for _, request := range []any{rsm.Op{}, JoinArgs{}, LeaveArgs{}, MoveArgs{}, QueryArgs{}} {
		labgob.Register(request)
	}
	sc := &ShardCtrler{configs: []Config{{Groups: map[int][]string{}}}, last: map[int64]int{}}
	sc.rsm = rsm.MakeRSM(servers, me, persister, -1, sc)
	sc.rf = sc.rsm.Raft()
	return sc
}
