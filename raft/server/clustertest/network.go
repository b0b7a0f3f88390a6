package clustertest

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"tabraft/raft/testkit/memnet"
)

// network.go: the connections between the servers.

// latency is how long a write takes. Without it, virtual time would stand still under a steady load.
const latency = time.Millisecond

var errUnreachable = errors.New("the server is stopped, or behind a partition")

// network connects servers by their addresses.
type network struct {
	mu        sync.Mutex
	listeners map[string]*memnet.Listener
	links     []link
	side      map[string]bool // the addresses on one side of the partition
}

// link is a connection that a server has dialed.
type link struct {
	from, to string
	conn     net.Conn
}

func newNetwork() *network { return &network{listeners: map[string]*memnet.Listener{}} }

func (n *network) listen(address string) endpoint {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[address] = memnet.Listen()
	return endpoint{n.listeners[address], n, address}
}

// partition closes and prevents the connections between the given addresses and all others.
func (n *network) partition(side map[string]bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.side = side
	for _, l := range n.links {
		if side[l.from] != side[l.to] {
			l.conn.Close()
		}
	}
}

// endpoint is one server's environment.Network.
type endpoint struct {
	*memnet.Listener
	network *network
	address string
}

func (e endpoint) Accept() (net.Conn, error) {
	conn, err := e.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return slowConn{conn}, nil
}

func (e endpoint) Dial(ctx context.Context, to string) (net.Conn, error) {
	n := e.network
	n.mu.Lock()
	listener, isCut := n.listeners[to], n.side[e.address] != n.side[to]
	n.mu.Unlock()
	if listener == nil || isCut {
		return nil, errUnreachable
	}
	conn, err := listener.Dial(ctx, "", "")
	if err != nil {
		return nil, errUnreachable
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.side[e.address] != n.side[to] { // the partition has begun meanwhile
		conn.Close()
		return nil, errUnreachable
	}
	n.links = append(n.links, link{e.address, to, conn})
	return slowConn{conn}, nil
}

type slowConn struct{ net.Conn }

func (c slowConn) Write(b []byte) (int, error) {
	time.Sleep(latency)
	return c.Conn.Write(b)
}
