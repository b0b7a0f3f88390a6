// Package shardgrp is a group of servers on one Raft, which serves some of the
// shards.
package shardgrp

import (
	"bytes"
	"fmt"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/kvraft1/rsm"
	kvsrv "tabraft/raft/lab/service/kvsrv1"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"
	"tabraft/raft/lab/tester"
)

// A KVServer is one replica in a group. It applies requests to its shards in the order of Raft's log.
type KVServer struct {
	rsm    *rsm.RSM
	shards [shardcfg.NShards]shard
}

// A shard is this group's state for one shard.
type shard struct {
	// num is the configuration of the shard's last move to or from this group.
	// A request with a lower number comes from an outdated controller.
	num    shardcfg.Tnum
	serves bool
	data   *kvsrv.KVServer // the shard's keys and values; nil if this group has no copy
}

// DoOp applies a request from the log.
func (kv *KVServer) DoOp(req any) any {
	switch args := req.(type) {
	case rpc.GetArgs:
		reply := rpc.GetReply{Err: rpc.ErrWrongGroup}
		if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.serves {
			s.data.Get(&args, &reply)
		}
		return reply
	case rpc.PutArgs:
		reply := rpc.PutReply{Err: rpc.ErrWrongGroup}
		if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.serves {
			s.data.Put(&args, &reply)
		}
		return reply
	case shardrpc.FreezeShardArgs:
		return kv.shards[args.Shard].freeze(args.Num)
	case shardrpc.InstallShardArgs:
		return shardrpc.InstallShardReply{Err: kv.shards[args.Shard].install(args.Num, args.State)}
	case shardrpc.DeleteShardArgs:
		return shardrpc.DeleteShardReply{Err: kv.shards[args.Shard].delete(args.Num)}
	}
	panic(fmt.Sprintf("the log has a request of type %T", req))
}

// freeze stops serving a shard and returns its state. The request may be
// repeated, by this controller or its successor, so the reply stays the same
// until the shard is deleted.
func (s *shard) freeze(num shardcfg.Tnum) shardrpc.FreezeShardReply {
	if num < s.num || s.data == nil {
		return shardrpc.FreezeShardReply{Err: rpc.ErrWrongGroup}
	}
	s.num, s.serves = num, false
	return shardrpc.FreezeShardReply{State: s.data.Snapshot(), Num: num, Err: rpc.OK}
}

// install starts serving a shard. If the request is repeated, clients may
// already have written to the shard.
func (s *shard) install(num shardcfg.Tnum, state []byte) rpc.Err {
	if num < s.num {
		return rpc.ErrWrongGroup
	}
	if num > s.num {
		*s = shard{num: num, serves: true, data: kvsrv.MakeKVServer()}
		s.data.Restore(state)
	}
	return rpc.OK
}

// delete discards the data of a frozen shard. It keeps s.num, so that outdated requests are still refused.
func (s *shard) delete(num shardcfg.Tnum) rpc.Err {
	if num != s.num || s.serves {
		return rpc.ErrWrongGroup
	}
	s.data = nil
	return rpc.OK
}

// saved is the form in which a shard is stored in a snapshot.
type saved struct {
	Num    shardcfg.Tnum
	Serves bool
	Has    bool // State is the shard's data
	State  []byte
}

// Snapshot encodes all replicated state, including which shards this group
// serves.
func (kv *KVServer) Snapshot() []byte {
	var all [shardcfg.NShards]saved
	for i, s := range kv.shards {
		all[i] = saved{Num: s.num, Serves: s.serves, Has: s.data != nil}
		if s.data != nil {
			all[i].State = s.data.Snapshot()
		}
	}
	var buf bytes.Buffer
	if err := labgob.NewEncoder(&buf).Encode(all); err != nil {
		panic(fmt.Sprintf("cannot encode the shards: %v", err))
	}
	return buf.Bytes()
}

func (kv *KVServer) Restore(snapshot []byte) {
	var all [shardcfg.NShards]saved
	if err := labgob.NewDecoder(bytes.NewReader(snapshot)).Decode(&all); err != nil {
		panic(fmt.Sprintf("cannot decode a snapshot: %v", err))
	}
	for i, s := range all {
		kv.shards[i] = shard{num: s.Num, serves: s.Serves}
		if s.Has {
			kv.shards[i].data = kvsrv.MakeKVServer()
			kv.shards[i].data.Restore(s.State)
		}
	}
}

// submit replicates and applies a request. reply must point to the type that
// DoOp returns.
func submit[Reply any](kv *KVServer, req any, reply *Reply, failed *rpc.Err) {
	err, result := kv.rsm.Submit(req)
	if err != rpc.OK {
		*failed = err
		return
	}
	*reply = result.(Reply)
}

// These methods are RPC handlers. Clients call Get and Put, and the controller calls the three that move shards.
func (kv *KVServer) Get(args *rpc.GetArgs, reply *rpc.GetReply) { submit(kv, *args, reply, &reply.Err) }
func (kv *KVServer) Put(args *rpc.PutArgs, reply *rpc.PutReply) { submit(kv, *args, reply, &reply.Err) }

func (kv *KVServer) FreezeShard(args *shardrpc.FreezeShardArgs, reply *shardrpc.FreezeShardReply) {
	submit(kv, *args, reply, &reply.Err)
}

func (kv *KVServer) InstallShard(args *shardrpc.InstallShardArgs, reply *shardrpc.InstallShardReply) {
	submit(kv, *args, reply, &reply.Err)
}

func (kv *KVServer) DeleteShard(args *shardrpc.DeleteShardArgs, reply *shardrpc.DeleteShardReply) {
	submit(kv, *args, reply, &reply.Err)
}

// Kill is called by the course's tests of 2025. They kill the Raft separately.
func (kv *KVServer) Kill() {}

// StartServerShardGrp starts a server and returns at once. The first group
// begins with all shards, and all others with none.
func StartServerShardGrp(servers []*labrpc.ClientEnd, gid tester.Tgid, me int, persister *tester.Persister,
	maxraftstate int) []tester.IService {
	labgob.Register(rsm.Op{})
	for _, request := range []any{rpc.GetArgs{}, rpc.PutArgs{}, shardrpc.FreezeShardArgs{}, shardrpc.InstallShardArgs{},
		shardrpc.DeleteShardArgs{}} {
		labgob.Register(request)
	}
	kv := &KVServer{}
	for i := range kv.shards {
		if gid == shardcfg.Gid1 {
			kv.shards[i] = shard{serves: true, data: kvsrv.MakeKVServer()}
		}
	}
	kv.rsm = rsm.MakeRSM(servers, me, persister, maxraftstate, kv)
	return []tester.IService{kv, kv.rsm.Raft()}
}
