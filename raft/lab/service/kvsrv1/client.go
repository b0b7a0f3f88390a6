package kvsrv

import (
	"time"

	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
)

// retryInterval is the pause before a request is sent again.
const retryInterval = 10 * time.Millisecond

// A Clerk is a client of the key/value server. It retries each RPC until a reply arrives.
type Clerk struct {
	clnt   *tester.Clnt
	server string
}

func MakeClerk(clnt *tester.Clnt, server string) kvtest.IKVClerk {
	return &Clerk{clnt: clnt, server: server}
}

// Get returns the value and the version of a key. It retries until the server replies.
func (ck *Clerk) Get(key string) (string, rpc.Tversion, rpc.Err) {
	args := rpc.GetArgs{Key: key}
	for {
		var reply rpc.GetReply
		if ck.clnt.Call(ck.server, "KVServer.Get", &args, &reply) {
			return reply.Value, reply.Version, reply.Err
		}
		time.Sleep(retryInterval)
	}
}

// Put writes a value if the key's version matches. After a retry, ErrVersion is
// ambiguous: another client may have written first, or the first attempt
// succeeded and its reply was lost. Put then returns ErrMaybe.
func (ck *Clerk) Put(key, value string, version rpc.Tversion) rpc.Err {
	args := rpc.PutArgs{Key: key, Value: value, Version: version}
	for first := true; ; first = false {
		var reply rpc.PutReply
		if ck.clnt.Call(ck.server, "KVServer.Put", &args, &reply) {
			if reply.Err == rpc.ErrVersion && !first {
				return rpc.ErrMaybe
			}
			return reply.Err
		}
		time.Sleep(retryInterval)
	}
}
