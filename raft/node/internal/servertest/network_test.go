//go:build !js

package servertest

import (
	"sync"
	"time"

	"tabraft/raft"
)

// The network behaves like package tlsnet. A connection begins with an exchange of storage reports, and delivers
// messages in order. A partition holds messages back until the partition heals or the connection times out.
const (
	reportInterval = time.Second
	ioTimeout      = 5 * time.Second
	maxQueued      = 512
)

type direction struct{ from, to raft.ID }

type network struct {
	mu      sync.Mutex
	changed sync.Cond // signaled when a partition heals or a connection closes
	blocked map[direction]bool
	pipes   map[direction]*pipe
	// framesUntilIsolation has, for each server, the number of frames that it may still receive before it is isolated.
	framesUntilIsolation map[raft.ID]int
	isolated             map[raft.ID]bool
}

// pipe is one direction of a connection.
type pipe struct {
	from, to *incarnation
	latency  time.Duration
	queue    chan message
	closed   bool
	ended    chan struct{} // closed after the receiver's PeerDown
	aliveAt  time.Time     // when the connection last worked
}

// message is a frame or a storage report.
type message struct {
	frame  []byte
	report string
	sent   time.Time
}

func newNetwork() *network {
	w := &network{
		blocked: map[direction]bool{}, pipes: map[direction]*pipe{}, framesUntilIsolation: map[raft.ID]int{},
		isolated: map[raft.ID]bool{},
	}
	w.changed.L = &w.mu
	return w
}

// passes reports whether messages get from one server to another. The caller holds mu.
func (w *network) passes(from, to raft.ID) bool {
	return !w.blocked[direction{from, to}] && !w.isolated[from] && !w.isolated[to]
}

func (w *network) block(from, to raft.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.blocked[direction{from, to}] = true
}

// isolate partitions a server after it has received a given number of frames.
func (w *network) isolate(id raft.ID, frames int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.framesUntilIsolation[id], w.isolated[id] = frames, frames == 0
	w.changed.Broadcast()
}

func (w *network) heal() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.blocked)
	clear(w.framesUntilIsolation)
	clear(w.isolated)
	w.changed.Broadcast()
}

// Send implements node.Transport.
func (inc *incarnation) Send(to raft.ID, frame []byte) bool {
	w := inc.network
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.pipes[direction{inc.id, to}].put(inc, message{frame: frame})
}

// Servers returns the servers in the address list, or nil in a room. See node.Transport.
func (inc *incarnation) Servers() []raft.ID { return inc.list }

// put queues a message, unless the pipe is full or belongs to an earlier incarnation. The caller holds network.mu.
func (p *pipe) put(from *incarnation, m message) bool {
	if p == nil || p.from != from || from.crashed.Load() || len(p.queue) == maxQueued {
		return false
	}
	m.sent = time.Now()
	p.queue <- m
	return true
}

// sendReports sends a server's storage report to its peers, periodically and whenever reportNow is signaled.
func (inc *incarnation) sendReports() {
	w, tick := inc.network, time.NewTicker(reportInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-inc.reportNow:
		case <-inc.Done():
			return
		}
		report := inc.StorageReport(raft.None)
		w.mu.Lock()
		for _, p := range w.pipes {
			p.put(inc, message{report: report})
		}
		w.mu.Unlock()
	}
}

// connected reports whether two incarnations have a connection that works.
func (w *network) connected(a, b *incarnation) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.pipes[direction{a.id, b.id}]
	return p != nil && p.from == a && p.to == b && w.passes(a.id, b.id) && w.passes(b.id, a.id)
}

// connect connects two servers, unless a partition prevents it.
func (w *network) connect(a, b *incarnation, latency time.Duration) error {
	w.mu.Lock()
	reachable := w.passes(a.id, b.id) && w.passes(b.id, a.id)
	w.mu.Unlock()
	if !reachable {
		return nil
	}
	w.disconnect(a.id, b.id)
	fromA, fromB := a.StorageReport(b.id), b.StorageReport(a.id)
	if err := a.HandleStorageReport(b.id, fromB); err != nil {
		return err
	}
	if err := b.HandleStorageReport(a.id, fromA); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range []*pipe{{from: a, to: b}, {from: b, to: a}} {
		p.latency, p.queue, p.ended, p.aliveAt = latency, make(chan message, maxQueued), make(chan struct{}), time.Now()
		w.pipes[direction{p.from.id, p.to.id}] = p
		p.to.PeerUp(p.from.id)
		go w.deliver(p)
	}
	return nil
}

// disconnect closes the connection between two servers, if there is one. Messages in flight are lost.
func (w *network) disconnect(a, b raft.ID) {
	for _, d := range []direction{{a, b}, {b, a}} {
		w.mu.Lock()
		p := w.pipes[d]
		if p != nil {
			delete(w.pipes, d)
			p.closed = true
			close(p.queue)
			w.changed.Broadcast()
		}
		w.mu.Unlock()
		if p != nil {
			<-p.ended
		}
	}
}

// closeDead closes the connections that have not worked for ioTimeout.
func (w *network) closeDead() {
	var dead []direction
	w.mu.Lock()
	for d, p := range w.pipes {
		if w.passes(d.from, d.to) && !p.from.crashed.Load() {
			p.aliveAt = time.Now()
		} else if time.Since(p.aliveAt) >= ioTimeout {
			dead = append(dead, d)
		}
	}
	w.mu.Unlock()
	for _, d := range dead {
		w.disconnect(d.from, d.to)
	}
}

func (w *network) deliver(p *pipe) {
	defer close(p.ended)
	defer p.to.PeerDown(p.from.id)
	for m := range p.queue {
		time.Sleep(p.latency - time.Since(m.sent))
		if !w.admit(p, m) {
			return
		}
		if m.frame != nil {
			p.to.Deliver(p.from.id, m.frame)
		} else if err := p.to.HandleStorageReport(p.from.id, m.report); err != nil {
			panic(err) // a node must be able to parse another node's report
		}
	}
}

// admit waits while a partition blocks a pipe, and reports whether the pipe is still open.
func (w *network) admit(p *pipe, m message) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for !p.closed && !w.passes(p.from.id, p.to.id) {
		w.changed.Wait()
	}
	if id := p.to.id; !p.closed && m.frame != nil && w.framesUntilIsolation[id] > 0 {
		w.framesUntilIsolation[id]--
		w.isolated[id] = w.framesUntilIsolation[id] == 0
	}
	return !p.closed
}
