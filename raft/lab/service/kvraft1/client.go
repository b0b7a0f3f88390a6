package kvraft

import (
	"time"

	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
)

// retryInterval is the pause before the next server is asked.
const retryInterval = 10 * time.Millisecond

// A Clerk is a client of the replicated key/value service. It retries each request until it reaches the leader.
type Clerk struct {
	clnt    *tester.Clnt
	servers []string
	leader  int // the server that answered last
}

func MakeClerk(clnt *tester.Clnt, servers []string) kvtest.IKVClerk {
	return &Clerk{clnt: clnt, servers: servers}
}

// Leader returns the index of the server that answered last.
func (ck *Clerk) Leader() int { return ck.leader }

// Get returns the value and the version of a key. It asks one server after
// another until the leader answers.
func (ck *Clerk) Get(key string) (string, rpc.Tversion, rpc.Err) {
	args := rpc.GetArgs{Key: key}
	for ; ; ck.next() {
		var reply rpc.GetReply
		if ck.call("KVServer.Get", &args, &reply) && reply.Err != rpc.ErrWrongLeader {
			return reply.Value, reply.Version, reply.Err
		}
	}
}

// Put writes a value if the key's version matches. After a retry, ErrVersion is ambiguous, so Put returns ErrMaybe: an
// earlier attempt may have been applied. That includes an attempt that got ErrWrongLeader, because the next leader can
// still commit it.
func (ck *Clerk) Put(key, value string, version rpc.Tversion) rpc.Err {
	args := rpc.PutArgs{Key: key, Value: value, Version: version}
	for first := true; ; first = false {
		var reply rpc.PutReply
		if ck.call("KVServer.Put", &args, &reply) && reply.Err != rpc.ErrWrongLeader {
			if reply.Err == rpc.ErrVersion && !first {
				return rpc.ErrMaybe
			}
			return reply.Err
		}
		ck.next()
	}
}

func (ck *Clerk) call(method string, args, reply any) bool {
	return ck.clnt.Call(ck.servers[ck.leader], method, args, reply)
}

func (ck *Clerk) next() {
	ck.leader = (ck.leader + 1) % len(ck.servers)
	time.Sleep(retryInterval)
}
