package mesh

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/util/tier"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh/meshtest"
)

// world is a room in virtual time: a signaling server, a network and a browser in memory.
type world struct {
	t       *testing.T
	room    client.Room
	clock   node.Clock
	air     *meshtest.Browser // the browser
	network *meshtest.Browser // the network

	mu      sync.Mutex
	random  *rand.Rand
	away    bool // the signaling server cannot be reached
	present []*socket
	conns   map[string]*fakeConnection
	made    int  // number of connections so far
	real    bool // WebRTC connections and time are real
	// tamper, if set, reports whether a signal is lost.
	tamper func(from, to Peer, kind string) (lost bool)
}

// inWorld runs a test in a world.
func inWorld(t *testing.T, test func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Second) }) // everything is closed now, and its goroutines end
		test(newWorld(t))
	})
}

func newWorld(t *testing.T) *world {
	return &world{t: t, random: tier.Rand(t), room: client.RandomRoom(),
		clock: node.NewSystemClock(), air: meshtest.NewBrowser(), network: meshtest.NewBrowser(),
		conns: map[string]*fakeConnection{}}
}

// change runs do with the lock.
func (w *world) change(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// draw returns the next random number of the test's seed.
func (w *world) draw() (n uint64) {
	w.change(func() { n = w.random.Uint64() })
	return n
}

// guest is a server in a world, with the events and frames that its mesh reported.
type guest struct {
	*Mesh
	world *world
	self  Peer
	tab   *meshtest.Tab // in the browser
	nic   *meshtest.Tab // to the network

	mu     sync.Mutex
	up     map[raft.ID]Peer
	events []string // "up 2", "down 2: reason", "taken", "2 by broadcast"
	frames []string // "2: text"
	take   func(frame []byte)
	signs  int // events Heard
	stuck  chan struct{}
}

// how changes the Config of a guest.
type how func(*Config)

func alone(cfg *Config)       { cfg.Broadcaster = nil } // no other tab in its browser
func unsignalled(cfg *Config) { cfg.Signal = "" }
func keeps(secret string) how {
	return func(cfg *Config) {
		cfg.Prove = func(challenge string) ([]byte, error) { return []byte(secret + challenge), nil }
	}
}

// join starts a server.
func (w *world) join(id raft.ID, options ...how) *guest {
	w.t.Helper()
	time.Sleep(time.Millisecond) // so that one of two runs is older
	return w.joinAs(Peer{id, NewIncarnation(w.draw()), signaling.KindTab}, options...)
}

func (w *world) joinAs(self Peer, options ...how) *guest {
	w.t.Helper()
	g := &guest{world: w, self: self, tab: w.air.Tab(), nic: w.network.Tab(), up: map[raft.ID]Peer{}}
	cfg := Config{Self: self, Room: w.room, Clock: w.clock, Broadcaster: g.tab, Signal: "yes",
		Rand: rand.New(rand.NewPCG(w.draw(), 0))}
	for _, change := range options {
		change(&cfg)
	}
	g.Mesh = open(cfg, g.connect, func(h roomHandler) signaler { return w.enter(g, h, cfg.Signal != "") })
	go g.Run(g.handle)
	w.t.Cleanup(g.Close)
	return g
}

func (g *guest) handle(e Event) {
	g.mu.Lock()
	was, known := g.up[e.Peer.ID]
	switch e.Kind {
	case Up:
		if known {
			g.world.t.Errorf("%v is up twice", e.Peer)
		}
		g.up[e.Peer.ID] = e.Peer
		g.events = append(g.events, fmt.Sprintf("up %d", e.Peer.ID))
	case Down:
		if was != e.Peer {
			g.world.t.Errorf("%v is down and was not up", e.Peer)
		}
		delete(g.up, e.Peer.ID)
		g.events = append(g.events, fmt.Sprintf("down %d: %s", e.Peer.ID, e.Reason))
	case Frame:
		if was != e.Peer {
			g.world.t.Errorf("a frame of %v, which is not up", e.Peer)
		}
		g.frames = append(g.frames, fmt.Sprintf("%d: %.20s", e.Peer.ID, e.Frame))
		if g.take != nil {
			g.take(e.Frame)
		}
	case Progress:
		g.signs++
	case Duplicate:
		g.events = append(g.events, "taken")
	case Changed:
		if e.Peer.ID != raft.None {
			g.events = append(g.events, fmt.Sprintf("%d by %s", e.Peer.ID, e.Transport))
		}
	}
	stuck := g.stuck
	g.mu.Unlock()
	if stuck != nil {
		<-stuck
	}
}

// told waits until nothing happens any more, and returns the events since its last call.
func (g *guest) told() []string {
	synctest.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	events := g.events
	g.events = nil
	return events
}

// heard returns the received frames.
func (g *guest) heard() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.frames)
}

// linked checks that exactly these runs are up at the guest.
func (g *guest) linked(others ...*guest) {
	g.world.t.Helper()
	synctest.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	want := map[raft.ID]Peer{}
	for _, o := range others {
		want[o.self.ID] = o.self
	}
	if !maps.Equal(g.up, want) {
		g.world.t.Errorf("at %v after %v these are up: %v; want %v; events %q", g.self.ID, g.world.clock.Now(), g.up, want, g.events)
	}
}

// sends sends a frame, and checks that it arrives.
func (g *guest) sends(to *guest, frame string) {
	g.world.t.Helper()
	if !g.Send(to.self.ID, []byte(frame)) {
		g.world.t.Errorf("%v cannot send to %v", g.self, to.self)
	}
	time.Sleep(time.Second)
	to.mu.Lock()
	defer to.mu.Unlock()
	if want := fmt.Sprintf("%d: %.20s", g.self.ID, frame); !slices.Contains(to.frames, want) {
		g.world.t.Errorf("%v has not heard %q: %.200q", to.self.ID, want, to.frames)
	}
}

// by returns the wire that carries frames to another guest.
func (g *guest) by(o *guest) Transport { return g.to(o).Transport }

func (g *guest) to(o *guest) LinkStatus {
	for _, l := range g.Status().Links {
		if l.Peer == o.self {
			return l
		}
	}
	return LinkStatus{}
}

// kill ends a guest like the end of its process. Signaling notices it.
func (g *guest) kill() {
	g.tab.Kill()
	g.nic.Kill()
	g.client.Close()
}

// socket is a client of the signaling server.
type socket struct {
	world *world
	room  client.Room
	guest *guest
	calls chan func(client.Handler) // nil when it is closed
}

func (w *world) enter(g *guest, h roomHandler, server bool) signaler {
	calls := make(chan func(client.Handler), 10_000)
	s := &socket{world: w, room: h.room, guest: g, calls: calls}
	go func() {
		for call := range calls {
			time.Sleep(time.Millisecond)
			call(h)
		}
	}()
	if !server {
		s.calls <- func(h client.Handler) { h.Connection(false, client.ErrNoServer) }
		return s
	}
	s.Retry()
	return s
}

var errAway = errors.New("signaling is away")

// Retry enters the room if the guest is not in it.
func (s *socket) Retry() {
	w := s.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if slices.Contains(w.present, s) || s.calls == nil {
		return
	}
	if w.away {
		s.calls <- func(h client.Handler) { h.Connection(false, errAway) }
		return
	}
	var peers []signaling.Peer
	for _, o := range w.others(s) {
		peers = append(peers, o.guest.self.signaling())
		o.calls <- func(h client.Handler) { h.Joined(s.guest.self.signaling()) }
	}
	w.present = append(w.present, s)
	s.calls <- func(h client.Handler) {
		h.Connection(true, nil)
		h.Welcome(peers)
	}
}

// others returns the other clients in the same room.
func (w *world) others(s *socket) []*socket {
	return slices.DeleteFunc(slices.Clone(w.present), func(o *socket) bool { return o == s || o.room != s.room })
}

func (p Peer) signaling() signaling.Peer {
	return signaling.Peer{ID: p.ID.String(), Incarnation: p.Incarnation, Kind: p.Kind}
}

// Close leaves the room.
func (s *socket) Close() {
	s.leave()
	s.world.mu.Lock()
	defer s.world.mu.Unlock()
	if s.calls != nil {
		close(s.calls)
		s.calls = nil
	}
}

// leave makes the others see that the guest left signaling. The guest is not told.
func (s *socket) leave() {
	w := s.world
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.present, s)
	if i < 0 {
		return
	}
	w.present = slices.Delete(w.present, i, i+1)
	for _, o := range w.others(s) {
		o.calls <- func(h client.Handler) { h.Left(s.guest.self.signaling()) }
	}
}

func (s *socket) Send(to string, payload []byte) error {
	w := s.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.present, s) {
		return errAway
	}
	for _, o := range w.others(s) {
		if o.guest.self.ID.String() != to {
			continue
		}
		if w.tamper != nil && w.tamper(s.guest.self, o.guest.self, kindOf(payload)) {
			continue
		}
		o.calls <- func(h client.Handler) { h.Signal(s.guest.self.signaling(), payload) }
	}
	return nil
}

// fakeConnection is a connection on the world's network.
type fakeConnection struct {
	guest       *guest
	reports     callbacks
	name, other string
	started     bool
	partner     *fakeConnection
	channel     Channel
	unordered   Channel
}

func (g *guest) connect(_ []signaling.ICEServer, _ bool, r callbacks) (connection, error) {
	if g.world.real {
		return newConnection(nil, true, r)
	}
	g.world.mu.Lock()
	defer g.world.mu.Unlock()
	g.world.made++
	c := &fakeConnection{guest: g, reports: r, name: fmt.Sprint("connection ", g.world.made)}
	g.world.conns[c.name] = c
	return c, nil
}

func (c *fakeConnection) describe(offer string) (string, error) {
	time.Sleep(time.Millisecond)
	return c.name, c.set(func() { c.other = offer })
}

func (c *fakeConnection) start() error {
	c.reports.candidate("an address")
	return c.set(func() { c.started = true })
}

func (c *fakeConnection) accept(answer string) error { return c.set(func() { c.other = answer }) }

func (c *fakeConnection) candidate(string) error { return nil }

// set changes a connection. If both ends know each other now, it opens their channels.
func (c *fakeConnection) set(change func()) error {
	w := c.guest.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.partner != nil {
		return errors.New("the connection is made already")
	}
	change()
	o := w.conns[c.other]
	if o == nil || !o.started || !c.started || o.other != c.name {
		return nil
	}
	c.partner, o.partner = o, c
	for _, end := range []*fakeConnection{c, o} {
		channel, err := end.guest.nic.Open(c.name, end.reports.received)
		if err != nil {
			return err
		}
		end.channel = channel
		if end.unordered, err = end.guest.nic.Open(c.name+" unordered", end.reports.received); err != nil {
			return err
		}
		time.AfterFunc(5*time.Millisecond, end.reports.opened)
	}
	return nil
}

func (c *fakeConnection) Post(message []byte) error {
	c.guest.world.mu.Lock()
	channel := c.channel
	c.guest.world.mu.Unlock()
	return channel.Post(message)
}

func (c *fakeConnection) PostUnordered(message []byte) error { return c.unordered.Post(message) }

func (c *fakeConnection) Close() <-chan struct{} {
	w := c.guest.world
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.conns, c.name)
	if c.channel != nil {
		c.channel.Close()
		c.unordered.Close()
	}
	if o := c.partner; o != nil && !c.guest.nic.Unreachable() {
		time.AfterFunc(10*time.Millisecond, func() { o.reports.ended() })
	}
	return nil
}
