package raftkv

import (
	"math/rand"
	"time"

	"tabraft/raft/lab/labrpc"
)

// retryInterval is the pause before the next server is asked.
const retryInterval = 10 * time.Millisecond

// A Clerk is a client of the replicated key/value service. It retries each request until it reaches the leader.
type Clerk struct {
	servers []*labrpc.ClientEnd
	leader  int // the server that answered last
	request Request
}

func MakeClerk(servers []*labrpc.ClientEnd) *Clerk {
	return &Clerk{servers: servers, request: Request{Client: rand.Int63()}}
}

// Get returns the value of a key, or "" if the key does not exist. It asks one server after another
// until the leader answers.
func (ck *Clerk) Get(key string) string {
	ck.request.Number++
	args := GetArgs{Request: ck.request, Key: key}
	for ; ; ck.next() {
		var reply GetReply
		if ck.servers[ck.leader].Call("RaftKV.Get", &args, &reply) && !reply.WrongLeader {
			return reply.Value
		}
	}
}

// PutAppend sets a key's value if op is "Put", and appends to the value if op is "Append".
func (ck *Clerk) PutAppend(key string, value string, op string) {
	ck.request.Number++
	args := PutAppendArgs{Request: ck.request, Key: key, Value: value, Op: op}
	for ; ; ck.next() {
		var reply PutAppendReply
		if ck.servers[ck.leader].Call("RaftKV.PutAppend", &args, &reply) && !reply.WrongLeader {
			return
		}
	}
}

func (ck *Clerk) Put(key string, value string)    { ck.PutAppend(key, value, "Put") }
func (ck *Clerk) Append(key string, value string) { ck.PutAppend(key, value, "Append") }

func (ck *Clerk) next() {
	ck.leader = (ck.leader + 1) % len(ck.servers)
	time.Sleep(retryInterval)
}
