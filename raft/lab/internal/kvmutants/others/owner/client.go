package owner

import (
	"math/rand"
	"strconv"
	"time"

	"tabraft/raft/lab/labrpc"
)

type Clerk struct {
	servers []*labrpc.ClientEnd
	op      Op
	next    int
}

func MakeClerk(servers []*labrpc.ClientEnd) *Clerk {
	return &Clerk{servers: servers, op: Op{Session: strconv.Itoa(rand.Int())}}
}

// ask sends a request until a server accepts it. It cannot follow the leader hint, because each client numbers the
// servers differently. It uses the hint only to decide whether to pause before the next attempt.
func (ck *Clerk) ask(method int, arg ...string) string {
	ck.op.Serial++
	ck.op.Method = method
	ck.op.Arg = [2]string(append(arg, "")[:2])
	for {
		args, reply := Args{ck.op}, Reply{}
		ok := ck.servers[ck.next].Call("Server.Request", &args, &reply)
		if ok && reply.Ok {
			return reply.Value
		}
		ck.next = rand.Intn(len(ck.servers))
		if !ok || reply.Leader < 0 {
			time.Sleep(20 * time.Millisecond)
		}
	}
}

func (ck *Clerk) Get(key string) string    { return ck.ask(Get, key) }
func (ck *Clerk) Put(key, value string)    { ck.ask(Put, key, value) }
func (ck *Clerk) Append(key, value string) { ck.ask(Append, key, value) }
