package shardctrler

import (
	"math/rand"
	"time"

	"tabraft/raft/lab/labrpc"
)

// retryInterval is the pause before the next server is asked.
const retryInterval = 10 * time.Millisecond

// A Clerk is a client of the shard controller. It retries each request until it reaches the leader.
type Clerk struct {
	servers []*labrpc.ClientEnd
	leader  int // the server that answered last
	request Request
}

func MakeClerk(servers []*labrpc.ClientEnd) *Clerk {
	return &Clerk{servers: servers, request: Request{Client: rand.Int63()}}
}

// next returns the identifier of a new request.
func (ck *Clerk) next() Request {
	ck.request.Number++
	return ck.request
}

// call sends an RPC to one server after another until the leader replies.
func (ck *Clerk) call(method string, args any) Config {
	for {
		var reply Reply
		if ck.servers[ck.leader].Call("ShardCtrler."+method, args, &reply) && !reply.WrongLeader {
			return reply.Config
		}
		ck.leader = (ck.leader + 1) % len(ck.servers)
		time.Sleep(retryInterval)
	}
}

// Query returns the configuration with the given number, or the newest configuration if that number does not exist.
func (ck *Clerk) Query(num int) Config { return ck.call("Query", &QueryArgs{num}) }

func (ck *Clerk) Join(servers map[int][]string) { ck.call("Join", &JoinArgs{ck.next(), servers}) }
func (ck *Clerk) Leave(gids []int)              { ck.call("Leave", &LeaveArgs{ck.next(), gids}) }
func (ck *Clerk) Move(shard int, gid int)       { ck.call("Move", &MoveArgs{ck.next(), shard, gid}) }
