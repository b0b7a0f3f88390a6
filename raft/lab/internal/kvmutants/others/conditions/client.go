package conditions

import (
	"fmt"
	"math/rand"
	"time"

	"tabraft/raft/lab/labrpc"
)

// Clerk is a client.
type Clerk struct {
	ends []*labrpc.ClientEnd
	name string
	nth  int
	at   int
}

func MakeClerk(servers []*labrpc.ClientEnd) *Clerk {
	return &Clerk{ends: servers, name: fmt.Sprintf("%x", rand.Uint64())}
}

func (c *Clerk) do(verb rune, name, text string) string {
	c.nth++
	for {
		for range c.ends {
			var r Result
			if c.ends[c.at].Call("Store.Do", Query{c.name, c.nth, verb, name, text}, &r) && r.Code == fine {
				return r.Text
			}
			c.at = (c.at + len(c.ends) - 1) % len(c.ends)
		}
		time.Sleep(30 * time.Millisecond)
	}
}

func (c *Clerk) Get(key string) string    { return c.do('r', key, "") }
func (c *Clerk) Put(key, value string)    { c.do('w', key, value) }
func (c *Clerk) Append(key, value string) { c.do('+', key, value) }
