package shardgrp

import (
	"time"

	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"
	"tabraft/raft/lab/tester"
)

// ErrNoAnswer means that the group did not reply, or rejected a retried
// request. The request may have been applied. The caller should check whether
// the group still owns the shard.
const ErrNoAnswer rpc.Err = "ErrNoAnswer"

const (
	// retryInterval is the pause before the next server is asked.
	retryInterval = 10 * time.Millisecond
	// rounds is the number of attempts at each server, enough to outlast an
	// election.
	rounds = 5
)

// A Clerk sends requests to the leader of one replica group.
type Clerk struct {
	clnt    *tester.Clnt
	servers []string
	leader  int // the server that answered last
}

func MakeClerk(clnt *tester.Clnt, servers []string) *Clerk {
	return &Clerk{clnt: clnt, servers: servers}
}

// Leader returns the index of the server that answered last.
func (ck *Clerk) Leader() int { return ck.leader }

// ask calls a method on one server after another until the leader replies. failed must point to the Err field of reply.
// ask returns the number of attempts, or 0 if no leader replied.
func (ck *Clerk) ask(method string, args any, reply any, failed *rpc.Err) (asked int) {
	for asked = 1; asked <= rounds*len(ck.servers); asked++ {
		if ck.clnt.Call(ck.servers[ck.leader], method, args, reply) && *failed != rpc.ErrWrongLeader {
			return asked
		}
		*failed = ""
		ck.leader = (ck.leader + 1) % len(ck.servers)
		time.Sleep(retryInterval)
	}
	return 0
}

// Get returns the value and the version of a key.
func (ck *Clerk) Get(key string) (string, rpc.Tversion, rpc.Err) {
	var reply rpc.GetReply
	if ck.ask("KVServer.Get", &rpc.GetArgs{Key: key}, &reply, &reply.Err) == 0 {
		return "", 0, ErrNoAnswer
	}
	return reply.Value, reply.Version, reply.Err
}

// Put writes a value if the key's version matches. After a retry, an error is
// ambiguous: an earlier attempt may have been applied, and the shard may have
// moved since.
func (ck *Clerk) Put(key, value string, version rpc.Tversion) rpc.Err {
	var reply rpc.PutReply
	switch asked := ck.ask("KVServer.Put", &rpc.PutArgs{Key: key, Value: value, Version: version}, &reply, &reply.Err); {
	case asked == 0, asked > 1 && reply.Err == rpc.ErrWrongGroup:
		return ErrNoAnswer
	case asked > 1 && reply.Err == rpc.ErrVersion:
		return rpc.ErrMaybe
	}
	return reply.Err
}

// FreezeShard, InstallShard and DeleteShard are called by the controller, and
// are idempotent. ErrWrongGroup means that a later configuration has moved the
// shard.
func (ck *Clerk) FreezeShard(shard shardcfg.Tshid, num shardcfg.Tnum) ([]byte, rpc.Err) {
	var reply shardrpc.FreezeShardReply
	if ck.ask("KVServer.FreezeShard", &shardrpc.FreezeShardArgs{Shard: shard, Num: num}, &reply, &reply.Err) == 0 {
		return nil, ErrNoAnswer
	}
	return reply.State, reply.Err
}

func (ck *Clerk) InstallShard(shard shardcfg.Tshid, state []byte, num shardcfg.Tnum) rpc.Err {
	var reply shardrpc.InstallShardReply
	if ck.ask("KVServer.InstallShard", &shardrpc.InstallShardArgs{Shard: shard, State: state, Num: num}, &reply,
		&reply.Err) == 0 {
		return ErrNoAnswer
	}
	return reply.Err
}

func (ck *Clerk) DeleteShard(shard shardcfg.Tshid, num shardcfg.Tnum) rpc.Err {
	var reply shardrpc.DeleteShardReply
	if ck.ask("KVServer.DeleteShard", &shardrpc.DeleteShardArgs{Shard: shard, Num: num}, &reply, &reply.Err) == 0 {
		return ErrNoAnswer
	}
	return reply.Err
}
