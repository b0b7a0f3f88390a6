package mesh

import (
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
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh/meshtest"
)

// world is the test fixture: a room in virtual time, with an in-memory signaling server, network and browser.
type world struct {
	t       *testing.T
	room    client.Room
	clock   node.Clock
	browser *meshtest.Browser // shared by all peers, except those with the option alone
	network *meshtest.Network

	mu     sync.Mutex
	random *rand.Rand
	real   bool // if set, the test uses real WebRTC connections and real time
	// tamper, if set, decides whether a signal is dropped.
	tamper func(from signaling.Peer, kind string) (lost bool)
}

// inWorld runs a test in a world.
func inWorld(t *testing.T, test func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Second) }) // lets the goroutines exit after everything has closed
		test(newWorld(t))
	})
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, random: tier.Rand(t), room: client.RandomRoom(),
		clock: node.NewSystemClock(), browser: meshtest.NewBrowser(), network: meshtest.NewNetwork()}
	w.network.LosesSignal = func(from signaling.Peer, payload []byte) (lost bool) {
		w.change(func() { lost = w.tamper != nil && w.tamper(from, kindOf(payload)) })
		return lost
	}
	return w
}

// change calls do with the lock held.
func (w *world) change(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// nextRandom returns the next number from the test's seeded random generator.
func (w *world) nextRandom() (n uint64) {
	w.change(func() { n = w.random.Uint64() })
	return n
}

// testPeer is a server in a world, with the events and frames that its mesh reported.
type testPeer struct {
	*Mesh
	world *world
	self  Peer
	tab   *meshtest.Tab  // its tab in the browser
	nic   *meshtest.Host // its access to the network

	mu          sync.Mutex
	up          map[raft.ID]Peer
	events      []string // "up 2", "down 2: reason", "taken", "2 by broadcast"
	frames      []string // "2: text"
	take        func(frame []byte)
	heardEvents int // the number of Progress events
	stuck       chan struct{}
}

// option changes a peer's Config.
type option func(*Config)

func alone(cfg *Config)            { cfg.Broadcaster = nil } // the peer has a browser to itself
func withoutSignaling(cfg *Config) { cfg.Signal = "" }
func keeps(secret string) option {
	return func(cfg *Config) {
		cfg.Prove = func(challenge string) ([]byte, error) { return []byte(secret + challenge), nil }
	}
}

// join starts a server.
func (w *world) join(id raft.ID, options ...option) *testPeer {
	w.t.Helper()
	time.Sleep(time.Millisecond) // gives incarnations distinct start times
	return w.joinAs(Peer{id, NewIncarnation(w.nextRandom()), signaling.KindTab}, options...)
}

func (w *world) joinAs(self Peer, options ...option) *testPeer {
	w.t.Helper()
	g := &testPeer{world: w, self: self, tab: w.browser.Tab(), nic: w.network.Host(), up: map[raft.ID]Peer{}}
	cfg := Config{Self: self, Room: w.room, Clock: w.clock, Broadcaster: g.tab, Signal: "yes", Network: g.nic,
		Rand: rand.New(rand.NewPCG(w.nextRandom(), 0))}
	if w.real {
		cfg.Network = realWebRTC{g.nic}
	}
	for _, change := range options {
		change(&cfg)
	}
	g.Mesh = Open(cfg)
	go g.Run(g.handle)
	w.t.Cleanup(g.Close)
	return g
}

func (g *testPeer) handle(e Event) {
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
		g.heardEvents++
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

// takeEvents waits until the world is idle, and returns the events since the last call.
func (g *testPeer) takeEvents() []string {
	synctest.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	events := g.events
	g.events = nil
	return events
}

// receivedFrames returns the received frames.
func (g *testPeer) receivedFrames() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.frames)
}

// checkLinked checks that the peer sees exactly these incarnations as up.
func (g *testPeer) checkLinked(others ...*testPeer) {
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

// checkSend sends a frame, and checks that it arrives.
func (g *testPeer) checkSend(to *testPeer, frame string) {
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

// transportTo returns the transport that carries frames to another peer.
func (g *testPeer) transportTo(o *testPeer) Transport { return g.to(o).Transport }

func (g *testPeer) to(o *testPeer) LinkStatus {
	for _, l := range g.Status().Links {
		if l.Peer == o.self {
			return l
		}
	}
	return LinkStatus{}
}

// kill stops a peer as if its process had died. The signaling server notices.
func (g *testPeer) kill() {
	g.tab.Kill()
	g.nic.Kill()
	g.client.Close()
}

func (p Peer) signaling() signaling.Peer {
	return signaling.Peer{ID: p.ID.String(), Incarnation: p.Incarnation, Kind: p.Kind}
}

// realWebRTC is a host whose signaling is simulated, but whose connections are real.
type realWebRTC struct{ *meshtest.Host }

func (realWebRTC) Connect(servers []signaling.ICEServer, _ bool, r Callbacks) (Connection, error) {
	return newConnection(servers, true, r)
}

// leaveSignaling reports to the others that the peer has left the signaling server, without notifying the peer.
func (g *testPeer) leaveSignaling() { g.client.(*meshtest.Socket).Leave() }
