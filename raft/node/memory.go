package node

import (
	"sync"
	"time"

	"tabraft/raft"
)

// memory.go: implementations of the interfaces in memory, for tests and simulations.

// SystemClock is the process's monotonic clock. In a bubble of testing/synctest it has the bubble's
// time.
type SystemClock struct{ start time.Time }

// NewSystemClock returns a clock that is 0 now.
func NewSystemClock() *SystemClock { return &SystemClock{time.Now()} }

// Now is the time since the clock was made.
func (c *SystemClock) Now() time.Duration { return time.Since(c.start) }

// Timer makes a stopped timer.
func (c *SystemClock) Timer(fire func()) Timer { return NewTimer(c, fire) }

// NewTimer makes a stopped timer for a clock that runs at the rate of the process's clock.
func NewTimer(clock interface{ Now() time.Duration }, fire func()) Timer {
	t := time.AfterFunc(time.Hour, fire)
	t.Stop()
	return &systemTimer{clock, t}
}

type systemTimer struct {
	clock interface{ Now() time.Duration }
	timer *time.Timer
}

func (t *systemTimer) Reset(at time.Duration) { t.timer.Reset(at - t.clock.Now()) }
func (t *systemTimer) Stop()                  { t.timer.Stop() }

// MemoryStorage keeps a server's state in memory. A save is durable after a delay. The storage can
// crash, which loses unfinished saves, and it can fail and stall.
type MemoryStorage struct {
	mu      sync.Mutex
	stored  raft.Stored
	queue   []memorySave
	working bool
	epoch   int // the number of crashes so far
	err     error
	delay   time.Duration
	stalled bool
	moved   sync.Cond // signaled when stalled or epoch changes
}

type memorySave struct {
	save *raft.Save
	done func(error)
}

// NewMemoryStorage makes an empty storage whose saves take delay each.
func NewMemoryStorage(delay time.Duration) *MemoryStorage {
	s := &MemoryStorage{delay: delay}
	s.moved.L = &s.mu
	return s
}

// Load returns a copy of the durable state.
func (s *MemoryStorage) Load() (raft.Stored, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.stored
	st.Entries = append([]raft.Entry(nil), st.Entries...)
	return st, s.err
}

// Save makes the state durable after the storage's delay.
func (s *MemoryStorage) Save(save *raft.Save, done func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue = append(s.queue, memorySave{save, done})
	if !s.working {
		s.working = true
		go s.work(s.epoch)
	}
}

func (s *MemoryStorage) work(epoch int) {
	for {
		time.Sleep(s.delay)
		s.mu.Lock()
		for s.stalled && s.epoch == epoch {
			s.moved.Wait()
		}
		if s.epoch != epoch {
			s.mu.Unlock()
			return
		}
		if len(s.queue) == 0 {
			s.working = false
			s.mu.Unlock()
			return
		}
		next, err := s.queue[0], s.err
		s.queue = s.queue[1:]
		if err == nil {
			s.apply(next.save)
		}
		s.mu.Unlock()
		next.done(err)
	}
}

func (s *MemoryStorage) apply(save *raft.Save) {
	s.stored.HardState = save.HardState
	switch {
	case save.Snapshot != nil:
		s.stored.Snapshot = save.Snapshot
		s.stored.Entries = append([]raft.Entry(nil), save.Entries...)
	case len(save.Entries) > 0:
		base := uint64(0)
		if s.stored.Snapshot != nil {
			base = s.stored.Snapshot.Index
		}
		kept := s.stored.Entries[:save.Entries[0].Index-base-1]
		s.stored.Entries = append(kept, save.Entries...) // safe to overwrite, because Load returned a copy
	}
}

// Put makes a save durable at once, before the server runs.
func (s *MemoryStorage) Put(save *raft.Save) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.apply(save)
}

// Crash drops all unfinished saves, without calling their done.
func (s *MemoryStorage) Crash() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.epoch++
	s.queue, s.working = nil, false
	s.moved.Broadcast()
}

// Stall makes saves wait until Stall(false) is called.
func (s *MemoryStorage) Stall(stalled bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stalled = stalled
	s.moved.Broadcast()
}

// Fail makes every later save fail with err.
func (s *MemoryStorage) Fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
}

// Close does nothing: the memory stays for the next Load.
func (s *MemoryStorage) Close() error { return nil }

// MemoryNetwork connects the nodes of one process. Any number of frames can be in flight. Each is delayed, and they
// arrive in order. Links can be blocked, each direction separately.
type MemoryNetwork struct {
	mu    sync.Mutex
	delay time.Duration
	ports map[raft.ID]*MemoryPort
	cut   map[[2]raft.ID]bool
	// For tests: extra returns a frame's additional delay, and unordered reports whether the frame may overtake others.
	extra     func(from, to raft.ID, frame []byte) time.Duration
	unordered func(frame []byte) bool
}

// NewMemoryNetwork makes a network on which a frame takes delay.
func NewMemoryNetwork(delay time.Duration) *MemoryNetwork {
	return &MemoryNetwork{delay: delay, ports: map[raft.ID]*MemoryPort{}, cut: map[[2]raft.ID]bool{}}
}

// MemoryPort is one node's Transport on a MemoryNetwork.
type MemoryPort struct {
	net    *MemoryNetwork
	id     raft.ID
	node   *Node
	queues map[raft.ID]chan inFlight // the frames of each sender
	closed chan struct{}
}

// inFlight is a frame in the network. A nil frame means that the connection has closed.
type inFlight struct {
	frame []byte
	until time.Time
}

// maxInFlight is how many frames one link of a MemoryNetwork holds.
const maxInFlight = 4096

// Port returns the transport of a server.
func (w *MemoryNetwork) Port(id raft.ID) *MemoryPort {
	return &MemoryPort{net: w, id: id, queues: map[raft.ID]chan inFlight{}, closed: make(chan struct{})}
}

// Attach connects a running node, and calls PeerUp on both ends of each new link.
func (p *MemoryPort) Attach(n *Node) {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	p.node = n
	for id, other := range p.net.ports {
		if id != p.id {
			other.node.PeerUp(p.id)
			n.PeerUp(id)
		}
	}
	p.net.ports[p.id] = p
}

// Detach disconnects the node. If tell is set, the other nodes get a PeerDown, as for a closed connection; otherwise
// they notice only silence.
func (p *MemoryPort) Detach(tell bool) {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	close(p.closed)
	delete(p.net.ports, p.id)
	for _, other := range p.net.ports {
		if tell {
			p.send(other, nil)
		}
	}
}

// Cut blocks or restores the frames from one server to another.
func (w *MemoryNetwork) Cut(from, to raft.ID, cut bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut[[2]raft.ID{from, to}] = cut
}

// Send hands a frame to the network.
func (p *MemoryPort) Send(to raft.ID, frame []byte) bool {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	dst := p.net.ports[to]
	if dst == nil || p.net.cut[[2]raft.ID{p.id, to}] {
		return false
	}
	return p.send(dst, frame)
}

// RoundTrip implements Distant.
func (p *MemoryPort) RoundTrip(to raft.ID) time.Duration {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	if p.net.ports[to] == nil {
		return 0
	}
	return 2 * p.net.delay
}

func (p *MemoryPort) send(dst *MemoryPort, frame []byte) bool {
	q := dst.queues[p.id]
	if q == nil {
		q = make(chan inFlight, maxInFlight)
		dst.queues[p.id] = q
		go dst.receive(p.id, q)
	}
	delay := p.net.delay
	if p.net.extra != nil {
		delay += p.net.extra(p.id, dst.id, frame)
	}
	if frame != nil && p.net.unordered != nil && p.net.unordered(frame) {
		time.AfterFunc(delay, func() { dst.node.Deliver(p.id, frame) })
		return true
	}
	select {
	case q <- inFlight{frame, time.Now().Add(delay)}:
		return true
	default:
		return false
	}
}

func (p *MemoryPort) receive(from raft.ID, q chan inFlight) {
	for {
		select {
		case next := <-q:
			time.Sleep(time.Until(next.until))
			if next.frame == nil {
				p.node.PeerDown(from)
			} else {
				p.node.Deliver(from, next.frame)
			}
		case <-p.closed:
			return
		}
	}
}
