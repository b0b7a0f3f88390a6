//go:build !js

package servertest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// The network behaves like TCP. A connection delivers its bytes in order. A partition holds them back until it heals,
// or until a server gives the connection up.

// address is the HOST:PORT of a machine.
type address string

func (a address) Network() string { return "tcp" }
func (a address) String() string  { return string(a) }

type direction struct{ from, to address }

var errRefused = errors.New("connection refused")

type network struct {
	mu        sync.Mutex
	listeners map[address]*endpoint
	conns     map[*conn]bool
	blocked   map[direction]bool
	// allowance has, for some machines, the number of packets that they may still receive before they are isolated.
	allowance map[address]int
	// slow has the machines that receive only slowRate bytes per second on each connection.
	slow map[address]bool
}

// slowRate is in bytes per second. A slow machine receives slowPiece bytes at a time.
const slowRate, slowPiece = 20_000, 1000

func newNetwork() *network {
	return &network{listeners: map[address]*endpoint{}, conns: map[*conn]bool{}, blocked: map[direction]bool{},
		allowance: map[address]int{}, slow: map[address]bool{}}
}

// change runs f with the mutex held, and then wakes all readers.
func (w *network) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	for c := range w.conns {
		c.wake.Signal()
	}
}

// passes reports whether packets get from one machine to another. The caller holds mu.
func (w *network) passes(from, to address) bool {
	isolated := func(a address) bool { left, limited := w.allowance[a]; return limited && left == 0 }
	return !w.blocked[direction{from, to}] && !isolated(from) && !isolated(to)
}

func (w *network) block(from, to address) { w.change(func() { w.blocked[direction{from, to}] = true }) }

// isolate partitions a machine after it has received a given number of packets.
func (w *network) isolate(a address, packets int) { w.change(func() { w.allowance[a] = packets }) }

func (w *network) throttle(a address) { w.change(func() { w.slow[a] = true }) }

func (w *network) heal() {
	w.change(func() {
		clear(w.blocked)
		clear(w.allowance)
		clear(w.slow)
	})
}

func (w *network) partitioned() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.blocked) > 0
}

// reset breaks the connections between two machines. Packets in flight are lost.
func (w *network) reset(a, b address) {
	w.change(func() {
		for c := range w.conns {
			if c.owner.address == a && c.peer.owner.address == b {
				c.broken, c.peer.broken = true, true
			}
		}
	})
}

// connected reports whether two servers have a connection that works.
func (w *network) connected(a, b *endpoint) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.conns {
		if c.owner == a && c.peer.owner == b && !c.broken && !c.peer.broken {
			return w.passes(a.address, b.address) && w.passes(b.address, a.address)
		}
	}
	return false
}

// endpoint is the environment.Network of one incarnation.
type endpoint struct {
	network  *network
	address  address
	latency  time.Duration
	incoming chan net.Conn
	closed   chan struct{}
	// crashed drops what the server still writes. powerless also hides that it closes its connections.
	crashed, powerless bool
}

func (w *network) listen(at address, latency time.Duration) *endpoint {
	e := &endpoint{network: w, address: at, latency: latency, incoming: make(chan net.Conn),
		closed: make(chan struct{})}
	w.change(func() { w.listeners[at] = e })
	return e
}

func (e *endpoint) crash(powerCut bool) {
	e.network.change(func() { e.crashed, e.powerless = true, powerCut })
}

func (e *endpoint) Addr() net.Addr { return e.address }
func (e *endpoint) Close() error   { close(e.closed); return nil }

func (e *endpoint) Accept() (net.Conn, error) {
	select {
	case c := <-e.incoming:
		return c, nil
	case <-e.closed:
		return nil, net.ErrClosed
	}
}

func (e *endpoint) Dial(ctx context.Context, to string) (net.Conn, error) {
	w := e.network
	w.mu.Lock()
	other := w.listeners[address(to)]
	if other == nil || other.crashed || e.crashed || !w.passes(e.address, other.address) ||
		!w.passes(other.address, e.address) {
		w.mu.Unlock()
		return nil, errRefused
	}
	near, far := e.newConn(), other.newConn()
	near.peer, far.peer = far, near
	w.mu.Unlock()
	select {
	case other.incoming <- far:
		return near, nil
	case <-other.closed:
	case <-ctx.Done():
	}
	return nil, errors.Join(errRefused, near.Close(), far.Close())
}

// conn is one end of a connection. The network's mutex guards it.
type conn struct {
	owner    *endpoint
	peer     *conn
	wake     sync.Cond
	timer    *time.Timer // signals wake
	arriving []packet
	busy     time.Time // until then, a slow machine is still receiving earlier bytes
	deadline time.Time
	broken   bool
}

// packet is the data of one write, or nil for the end of the connection.
type packet struct {
	data []byte
	due  time.Time
}

func (e *endpoint) newConn() *conn {
	c := &conn{owner: e}
	c.wake.L = &e.network.mu
	c.timer = time.AfterFunc(time.Hour, func() {
		c.wake.L.Lock()
		defer c.wake.L.Unlock()
		c.wake.Signal()
	})
	e.network.conns[c] = true
	return c
}

func (c *conn) Read(b []byte) (int, error) {
	w, at := c.owner.network, c.owner.address
	w.mu.Lock()
	defer w.mu.Unlock()
	for ; !c.broken; c.wake.Wait() {
		next := c.deadline
		if len(c.arriving) > 0 && w.passes(c.peer.owner.address, at) {
			p := &c.arriving[0]
			if next = p.due; next.Before(c.busy) {
				next = c.busy
			}
			if time.Until(next) <= 0 {
				return c.receive(b)
			}
		}
		if time.Until(next) <= 0 {
			return 0, os.ErrDeadlineExceeded
		}
		c.timer.Reset(time.Until(next))
	}
	return 0, net.ErrClosed
}

// receive reads from the first packet, which has arrived.
func (c *conn) receive(b []byte) (int, error) {
	w, at, p := c.owner.network, c.owner.address, &c.arriving[0]
	if p.data == nil {
		return 0, io.EOF
	}
	if w.slow[at] {
		b = b[:min(len(b), len(p.data), slowPiece)]
		c.busy = time.Now().Add(time.Duration(len(b)) * time.Second / slowRate)
	}
	n := copy(b, p.data)
	if p.data = p.data[n:]; len(p.data) == 0 {
		c.arriving = c.arriving[1:]
		if w.allowance[at] > 0 {
			w.allowance[at]--
		}
	}
	return n, nil
}

func (c *conn) Write(b []byte) (int, error) {
	w, to := c.owner.network, c.peer.owner
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case c.broken:
		return 0, net.ErrClosed
	case w.listeners[to.address] != to: // a machine that has booted again resets the connection
		c.peer.send(nil)
	case !c.owner.crashed && len(b) > 0:
		c.send(bytes.Clone(b))
	}
	return len(b), nil
}

func (c *conn) send(data []byte) {
	c.peer.arriving = append(c.peer.arriving, packet{data, time.Now().Add(c.owner.latency)})
	if len(c.peer.arriving) == 1 {
		c.peer.timer.Reset(c.owner.latency)
	}
}

func (c *conn) Close() error {
	w := c.owner.network
	w.mu.Lock()
	defer w.mu.Unlock()
	c.broken = true
	if !c.owner.powerless {
		c.send(nil)
	}
	delete(w.conns, c)
	c.wake.Signal()
	return nil
}

// Only the reading goroutine sets the deadline, and writes never block.
func (c *conn) SetReadDeadline(t time.Time) error { c.deadline = t; return nil }
func (c *conn) SetDeadline(t time.Time) error     { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error  { return nil }
func (c *conn) LocalAddr() net.Addr               { return c.owner.address }
func (c *conn) RemoteAddr() net.Addr              { return c.peer.owner.address }
