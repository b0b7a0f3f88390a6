package barrier

import (
	"math/rand"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
)

// Clerk is a client. It uses timestamps as sequence numbers.
type Clerk struct {
	mu      sync.Mutex
	servers []*labrpc.ClientEnd
	id      int64
	last    int64
}

func MakeClerk(servers []*labrpc.ClientEnd) *Clerk {
	return &Clerk{servers: servers, id: rand.Int63()}
}

func (ck *Clerk) call(method string, args any) string {
	for i := 0; ; i++ {
		server := ck.servers[i%len(ck.servers)]
		for {
			var reply Reply
			if !server.Call(method, args, &reply) || reply.Err == ErrWrongLeader {
				break
			}
			if reply.Err == OK {
				// Try this leader first next time.
				ck.servers[0], ck.servers[i%len(ck.servers)] = server, ck.servers[0]
				return reply.Value
			}
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func (ck *Clerk) write(key, value string, add bool) {
	ck.mu.Lock()
	defer ck.mu.Unlock()
	ck.last = max(ck.last+1, time.Now().UnixNano())
	ck.call("KVServer.Write", &WriteArgs{ck.id, ck.last, key, value, add})
}

func (ck *Clerk) Get(key string) string {
	ck.mu.Lock()
	defer ck.mu.Unlock()
	return ck.call("KVServer.Read", &ReadArgs{key})
}

func (ck *Clerk) Put(key, value string)    { ck.write(key, value, false) }
func (ck *Clerk) Append(key, value string) { ck.write(key, value, true) }
