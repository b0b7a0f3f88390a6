// Package kvraft is a key/value service on Raft, with the interface that the
// course has used since 2025.
package kvraft

import (
	"fmt"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/kvraft1/rsm"
	kvsrv "tabraft/raft/lab/service/kvsrv1"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
)

// A KVServer is one replica of the service. It embeds the single-server store of package kvsrv, and applies requests to
// that store in the order of Raft's log.
type KVServer struct {
	rsm *rsm.RSM
	*kvsrv.KVServer
}

// DoOp applies a request from the log.
func (kv *KVServer) DoOp(req any) any {
	switch args := req.(type) {
	case rpc.GetArgs:
		var reply rpc.GetReply
		kv.KVServer.Get(&args, &reply)
		return reply
	case rpc.PutArgs:
		var reply rpc.PutReply
		kv.KVServer.Put(&args, &reply)
		return reply
	}
	panic(fmt.Sprintf("the log has a request of type %T", req))
}

// Get is an RPC handler. A read goes through the log like a write, because a
// deposed leader would otherwise return stale data.
func (kv *KVServer) Get(args *rpc.GetArgs, reply *rpc.GetReply) {
	err, result := kv.rsm.Submit(*args)
	if err != rpc.OK {
		reply.Err = err
		return
	}
	*reply = result.(rpc.GetReply)
}

// Put is an RPC handler.
func (kv *KVServer) Put(args *rpc.PutArgs, reply *rpc.PutReply) {
	err, result := kv.rsm.Submit(*args)
	if err != rpc.OK {
		reply.Err = err
		return
	}
	*reply = result.(rpc.PutReply)
}

// StartKVServer starts a server and returns at once.
func StartKVServer(servers []*labrpc.ClientEnd, gid tester.Tgid, me int, persister *tester.Persister, maxraftstate int) []tester.IService {
	labgob.Register(rsm.Op{})
	labgob.Register(rpc.GetArgs{})
	labgob.Register(rpc.PutArgs{})
	kv := &KVServer{KVServer: kvsrv.MakeKVServer()}
	kv.rsm = rsm.MakeRSM(servers, me, persister, maxraftstate, kv)
	return []tester.IService{kv, kv.rsm.Raft()}
}
