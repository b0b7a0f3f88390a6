package kvsrv

import (
	"math/rand"

	"tabraft/raft/lab/labrpc"
)

// A Clerk is a client of the key/value server. It numbers its writes, so that the server can detect duplicates.
type Clerk struct {
	server *labrpc.ClientEnd
	id     int64
	number int // the sequence number of this client's last write
}

func MakeClerk(server *labrpc.ClientEnd) *Clerk { return &Clerk{server: server, id: rand.Int63()} }

// Get returns the value of a key, or "" if the key does not exist.
func (ck *Clerk) Get(key string) string {
	var reply GetReply
	for !ck.server.Call("KVServer.Get", &GetArgs{key}, &reply) {
	}
	return reply.Value
}

func (ck *Clerk) write(method, key, value string) string {
	ck.number++
	args := PutAppendArgs{Client: ck.id, Number: ck.number, Key: key, Value: value}
	var reply PutAppendReply
	for !ck.server.Call(method, &args, &reply) {
	}
	return reply.Value
}

func (ck *Clerk) Put(key, value string) { ck.write("KVServer.Put", key, value) }

// Append appends value to a key's value, and returns the previous value.
func (ck *Clerk) Append(key, value string) string { return ck.write("KVServer.Append", key, value) }
