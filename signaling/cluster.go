//go:build !js

package signaling

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gorilla/websocket"
)

// cluster shares this server's rooms with other machines over a [Bus]. Each machine broadcasts a notice when a client
// joins or leaves. Because notices can be lost, each heartbeat carries a checksum of the machine's connections, and a
// machine that computes a different one requests the full list (anti-entropy). A machine that has just started, or
// was partitioned, catches up in the same way.
//
// A nil cluster is a standalone server.
type cluster struct {
	s    *Server
	bus  Bus
	self *machine
	out  chan notice   // the queue of outgoing notices; nil once leave has been called
	done chan struct{} // closed when the bus is closed

	// Guarded by the server's lock.
	machines map[string]*machine // the other machines, by name
}

// machine is one process of a signaling server.
type machine struct {
	name     string
	lastSeen time.Duration // when its last notice arrived
	checksum uint64        // checksum of its connections, as known here
	conns    int           // the number of its connections, as known here
}

// count adds p to the machine's connections if n is 1, or removes it if n is -1.
func (m *machine) count(p *presence, n int) {
	if m == nil {
		return
	}
	m.checksum ^= p.hash()
	m.conns += n
}

// newCluster connects this server to the other machines.
func newCluster(s *Server, bus Bus) (*cluster, error) {
	var name [8]byte
	rand.Read(name[:])
	c := &cluster{
		s: s, bus: bus, self: &machine{name: hex.EncodeToString(name[:])}, out: make(chan notice, maxNotices),
		done:     make(chan struct{}),
		machines: map[string]*machine{},
	}
	if err := bus.Listen(c.self.name, c.handleNotice); err != nil {
		return nil, fmt.Errorf("signaling: listening to the other machines: %w", err)
	}
	go c.sendLoop(c.out)
	go c.heartbeatLoop()
	return c, nil
}

func (c *cluster) localMachine() *machine {
	if c == nil {
		return nil
	}
	return c.self
}

// publish queues a notice. The caller holds the server's lock, so notices are sent in the order of the events.
func (c *cluster) publish(n notice) {
	if c == nil {
		return
	}
	n.From = c.self.name
	select {
	case c.out <- n:
	default: // the queue is full; the checksum in the next heartbeat triggers a resync
	}
}

// sendLoop sends notices until leave is called.
func (c *cluster) sendLoop(out <-chan notice) {
	defer close(c.done)
	for n := range out {
		b, err := json.Marshal(n)
		if err == nil {
			to := ""
			if n.to != nil {
				to = n.to.name
			}
			err = c.bus.Send(to, b)
		}
		if err != nil {
			c.s.log.Debug("not sent to other machines", "kind", n.Kind, "error", err)
		}
	}
	c.bus.Close()
}

// heartbeatLoop sends heartbeats, and removes machines that have timed out.
func (c *cluster) heartbeatLoop() {
	ticker := time.NewTicker(HeartbeatInterval)
	defer ticker.Stop()
	last := c.s.now()
	for {
		c.s.mu.Lock()
		now := c.s.now()
		for _, m := range c.machines {
			if now-last > 2*HeartbeatInterval {
				m.lastSeen = now // this process was suspended, so the silence is not the other machine's fault
			}
			if now-m.lastSeen > MachineTimeout {
				c.removeMachine(m, "silent")
			}
		}
		last = now
		c.publish(notice{Kind: noticeHeartbeat, Checksum: c.self.checksum})
		c.s.mu.Unlock()
		select {
		case <-ticker.C:
		case <-c.s.ended:
			return
		}
	}
}

// alone reports whether there is no other machine that clients could move to.
func (c *cluster) alone() bool { return c == nil || len(c.machines) == 0 }

// leave announces the shutdown and closes the bus.
func (c *cluster) leave() {
	if c == nil {
		return
	}
	c.s.mu.Lock()
	c.publish(notice{Kind: noticeBye})
	close(c.out)
	c.out = nil
	c.s.mu.Unlock()
	<-c.done
}

// removeMachine removes a machine and its connections.
func (c *cluster) removeMachine(m *machine, why string) {
	delete(c.machines, m.name)
	c.s.log.Info("a machine has gone", "machine", m.name, "reason", why, "people", m.conns, "machines",
		1+len(c.machines))
	for _, room := range c.s.rooms {
		for _, p := range room {
			if p.machine == m {
				c.s.remove(p)
			}
		}
	}
}

// handleNotice handles a message from the bus.
func (c *cluster) handleNotice(b []byte) {
	var n notice
	if err := json.Unmarshal(b, &n); err != nil || n.From == "" || n.From == c.self.name {
		c.s.log.Debug("invalid notice from another machine", "error", err)
		return
	}
	conns := n.Conns[:0]
	for _, p := range n.Conns {
		if ValidToken(p.Room) && p.Peer.Check() == nil {
			conns = append(conns, p)
		}
	}
	n.Conns = conns

	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	m := c.machines[n.From]
	if m == nil {
		if n.Kind != noticeHeartbeat {
			return // a machine is known only after its first heartbeat
		}
		m = &machine{name: n.From}
		c.machines[m.name] = m
		c.s.log.Info("a machine has come", "machine", m.name, "machines", 1+len(c.machines))
		// Reply with a heartbeat now, so that the new machine need not wait for the next regular heartbeat.
		c.publish(notice{Kind: noticeHeartbeat, Checksum: c.self.checksum, to: m})
	}
	m.lastSeen = c.s.now()
	switch n.Kind {
	case noticeHeartbeat:
		if n.Checksum != m.checksum {
			c.publish(notice{Kind: noticeRequestList, to: m})
		}
	case noticeRequestList:
		c.sendConnList(m)
	case noticeList:
		c.applyConnList(m, n)
	case noticeBye:
		c.removeMachine(m, "it ended")
	default:
		for _, p := range n.Conns {
			c.apply(m, n, p)
		}
	}
}

// apply applies a notice about one connection.
func (c *cluster) apply(m *machine, n notice, p connInfo) {
	known := c.s.rooms[p.Room][p.Socket]
	switch {
	case n.Kind == noticeJoined && known == nil:
		c.s.add(&presence{connInfo: p, machine: m})
	case n.Kind == noticeLeft && known != nil && known.machine == m:
		c.s.remove(known)
	case n.Kind == noticeSignal && known != nil && known.conn != nil:
		known.conn.enqueue(outgoing{kind: websocket.TextMessage, data: n.Message})
	}
}

// sendConnList sends the list of all client connections of this machine to the machine m, in chunks that can be applied
// independently.
func (c *cluster) sendConnList(m *machine) {
	var conns []connInfo
	for _, room := range c.s.rooms {
		for _, p := range room {
			if p.machine == c.self {
				conns = append(conns, p.connInfo)
			}
		}
	}
	slices.SortFunc(conns, func(a, b connInfo) int { return cmp.Compare(a.Room, b.Room) })
	after := ""
	for {
		part := conns[:min(len(conns), connsPerNotice)]
		for len(part) < len(conns) && conns[len(part)].Room == part[len(part)-1].Room {
			part = conns[:len(part)+1] // extend the chunk, because a room is never split across chunks
		}
		conns = conns[len(part):]
		upto := "g" // sorts after every token, because tokens are hex digits
		if len(conns) > 0 {
			upto = part[len(part)-1].Room
		}
		c.publish(notice{Kind: noticeList, Conns: part, After: after, Upto: upto, to: m})
		if len(conns) == 0 {
			return
		}
		after = upto
	}
}

// applyConnList replaces m's connections in a range of rooms with the connections in the list notice n.
func (c *cluster) applyConnList(m *machine, n notice) {
	listed := make(map[connInfo]bool, len(n.Conns))
	for _, p := range n.Conns {
		listed[p] = true
	}
	for token, room := range c.s.rooms {
		if token <= n.After || token > n.Upto {
			continue
		}
		for _, p := range room {
			if p.machine == m && !listed[p.connInfo] {
				c.s.remove(p)
			}
		}
	}
	for _, p := range n.Conns {
		c.apply(m, notice{Kind: noticeJoined}, p)
	}
}
