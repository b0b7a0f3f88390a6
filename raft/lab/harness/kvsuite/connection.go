package kvsuite

import (
	"sync"

	"tabraft/raft/lab/labrpc"
)

// A connection lets one caller reach any server by name, including servers that start later.
type connection struct {
	l        *testRun
	client   int64
	mu       sync.Mutex
	canReach func(server int) bool // reports whether the caller can currently reach a server
	ends     map[string]*labrpc.ClientEnd
	opened   []clientEnd
}

func (l *testRun) connect() *connection {
	return &connection{l: l, client: l.clientCount.Add(1), canReach: everywhere, ends: map[string]*labrpc.ClientEnd{}}
}

// end returns the ClientEnd for a server, creating it on first use.
func (c *connection) end(server string) *labrpc.ClientEnd {
	c.mu.Lock()
	defer c.mu.Unlock()
	if number := c.l.serverNumber(server); c.ends[server] == nil && number >= 0 {
		w := clientEnd{c.client, number}
		c.ends[server] = c.l.Net().MakeEnd(w)
		c.l.Net().Connect(w, server)
		c.l.Net().Enable(w, c.canReach(number))
		c.opened = append(c.opened, w)
	}
	return c.ends[server]
}

// to returns the ClientEnds for the given servers.
func (c *connection) to(servers []string) (ends []*labrpc.ClientEnd) {
	for _, server := range servers {
		ends = append(ends, c.end(server))
	}
	return ends
}

// serverNumber returns the number of a current or former server with the given name, or -1.
func (l *testRun) serverNumber(name string) int {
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
	c.canReach = may
	for _, w := range c.opened {
		c.l.Net().Enable(w, may(w.server))
	}
}

func everywhere(int) bool { return true }
func nowhere(int) bool    { return false }
