package batches

import (
	"math/rand"
	"time"

	"tabraft/raft/lab/labrpc"
)

// A Clerk sends each request to all servers in parallel, and uses the first result.
type Clerk struct{ servers []*labrpc.ClientEnd }

func MakeClerk(servers []*labrpc.ClientEnd) *Clerk { return &Clerk{servers} }

func (ck *Clerk) run(t Task) string {
	const again = 400 * time.Millisecond
	t.ID = rand.Uint64()
	answers := make(chan string, 1)
	for {
		for _, s := range ck.servers {
			go func() {
				var o Outcome
				if s.Call("KVServer.Run", &t, &o) && o.Err == "" {
					select {
					case answers <- o.Value:
					default:
					}
				}
			}()
		}
		select {
		case value := <-answers:
			return value
		case <-time.After(again):
		}
	}
}

func (ck *Clerk) Get(key string) string { return ck.run(Task{Key: key}) }
func (ck *Clerk) Put(key, value string) { ck.run(Task{Key: key, Value: value, Writes: true}) }
func (ck *Clerk) Append(key, value string) {
	ck.run(Task{Key: key, Value: value, Writes: true, Appends: true})
}
