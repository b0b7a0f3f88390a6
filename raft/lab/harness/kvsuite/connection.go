package kvsuite

import (
	"sync"

	"tabraft/raft/lab/labrpc"
)

// A connection leads to all servers, also to those that come later.
type connection struct {
	l      *lab
	client int64
	mu     sync.Mutex
	may    func(server int) bool // which ones it reaches
	ends   map[string]*labrpc.ClientEnd
	ways   []way
}

func (l *lab) connect() *connection {
	return &connection{l: l, client: l.made.Add(1), may: everywhere, ends: map[string]*labrpc.ClientEnd{}}
}

// end returns the end that leads to a server. It is made when the student's code first calls the server.
func (c *connection) end(server string) *labrpc.ClientEnd {
	c.mu.Lock()
	defer c.mu.Unlock()
	if number := c.l.find(server); c.ends[server] == nil && number >= 0 {
		w := way{c.client, number}
		c.ends[server] = c.l.Net().MakeEnd(w)
		c.l.Net().Connect(w, server)
		c.l.Net().Enable(w, c.may(number))
		c.ways = append(c.ways, w)
	}
	return c.ends[server]
}

// to returns the ends that lead to some servers.
func (c *connection) to(servers []string) (ends []*labrpc.ClientEnd) {
	for _, server := range servers {
		ends = append(ends, c.end(server))
	}
	return ends
}

// find returns the number of a server that there is or was, by its name, or -1.
func (l *lab) find(name string) int {
	for _, g := range l.all() {
		for _, at := range g.servers {
			if at.name == name {
				return at.number
			}
		}
	}
	return -1
}

// reach sets which servers the caller can reach.
func (c *connection) reach(may func(server int) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.may = may
	for _, w := range c.ways {
		c.l.Net().Enable(w, may(w.server))
	}
}

func everywhere(int) bool { return true }
func nowhere(int) bool    { return false }
