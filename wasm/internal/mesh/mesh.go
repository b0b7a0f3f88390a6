package mesh

import (
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/signaling/client"
)

// Peer identifies one incarnation of a server.
type Peer struct {
	ID raft.ID
	// Incarnation is 16 hex digits: see NewIncarnation.
	Incarnation string
	Kind        signaling.Kind
}

// Transport names the technology that carries frames.
type Transport string

// The transports.
const (
	WebRTC    Transport = "webrtc"    // reaches every server, but needs a network
	Broadcast Transport = "broadcast" // BroadcastChannel: reaches the other tabs of this browser, even offline
)

// Config configures a Mesh. Self, Room and Clock are required.
type Config struct {
	Self Peer
	Room client.Room
	// Signal is the address of the signaling WebSocket; empty if there is no such server.
	Signal string
	// Broadcaster reaches the other tabs of this browser; nil if there are none.
	Broadcaster Broadcaster
	// NoWebRTC is set if this browser cannot make WebRTC connections, which leaves only the Broadcaster.
	NoWebRTC bool
	// SmallRoom is the largest room that forms a full mesh: see SetHubs. Zero means no limit.
	SmallRoom int
	Clock     node.Clock
	// Rand provides the jitter for reconnecting. The mesh must be its only user.
	Rand *rand.Rand
	// Prove answers a challenge using a secret in this server's storage, and fails if another tab has taken the storage
	// over. It may block. If Prove is nil, any incarnation that knows the room's key passes the challenge.
	Prove func(challenge string) (code []byte, err error)
	// Greet, if set, returns the first frame for a server that has come up, or nil. Run calls it before reporting Up,
	// and until then Send refuses frames to that server.
	Greet func(to raft.ID) []byte
	// MayOvertake, if set, reports whether a frame may be delivered out of order. On a slow network such frames avoid
	// head-of-line blocking.
	MayOvertake func(frame []byte) bool
	Logger      node.Logger
	// Loopback restricts a native server to 127.0.0.1 and ::1, for tests and for hosts without a network.
	Loopback bool
	// Network, if set, replaces WebRTC and the signaling client, so that tests can run in virtual time.
	Network Network
}

// EventKind is the type of an Event.
type EventKind uint8

// The kinds of events.
const (
	// Up: frames can be exchanged with Peer. Only one incarnation of a server is up at a time.
	Up EventKind = iota
	// Down: Peer is no longer connected, for the given Reason.
	Down
	// Frame: Peer sent a frame.
	Frame
	// Duplicate: Peer is an older incarnation of this server and has proven that it is still running. This
	// incarnation must stop.
	Duplicate
	// Changed: Peer's frames now use another Transport or, if Peer is zero, the signaling state has changed.
	Changed
	// Progress: Peer has sent or acknowledged a fragment of a large frame. This event keeps a server from looking
	// silent during a long transfer.
	Progress
	// Silent: a heartbeat from or to Peer is overdue in a quiet mesh: see SetQuiet.
	Silent
	// Refused: Peer runs a release that cannot run beside this one, as Reason says: see Refuse.
	Refused
	// pinged is internal: Run sends the pong once it has handled all frames that arrived before the ping.
	pinged
)

// An Event is a received frame or a change in connectivity, which Run passes to its handler. Only the fields that
// belong to its kind are set.
type Event struct {
	Kind      EventKind
	Peer      Peer
	Transport Transport // for Up and Changed: the transport now in use
	Frame     []byte    // owned by the receiver of the event
	Reason    string    // for Down and Refused: why
	Ended     bool      // for Down: the peer announced the end of its incarnation, so it will not reconnect

	link   *link  // for Frame and pinged: the link on which the message arrived
	number uint32 // for pinged: the number of the ping
}

// Mesh connects a server with the other servers of its room. It is safe for concurrent use, and only Run blocks.
type Mesh struct {
	cfg   Config // cfg.Room is guarded by mu
	timer node.Timer
	wake  chan struct{} // signaled when there are events

	// mu guards the fields below. It may be held while posting a message, but never while blocking.
	mu      sync.Mutex
	closed  bool
	client  Signaler // the signaling client of the current room
	events  []Event
	peers   map[Peer]*peer
	up      map[raft.ID]*peer
	hubs    []raft.ID     // set by SetHubs
	armedAt time.Duration // when the timer fires; 0 if it is not armed
	pings   uint32        // pings sent on all links

	quietLeader raft.ID // set by SetQuiet

	// startAt is the latest time to start connecting to peers (see duplicate.go). Once the mesh has started, startAt ==
	// never.
	startAt     time.Duration
	challenges  map[string]string // challenges sent to older incarnations of this server, by incarnation
	roomChannel Channel           // shared by the tabs of this browser; nil without a Broadcaster
	releaseLive func()            // undoes Broadcaster.Live; nil until the mesh has started

	signaling  SignalingState
	refusal    *signaling.Error // why the signaling server refuses this server, or nil
	iceServers []signaling.ICEServer
}

// Open starts discovering the other servers. Run reports the events.
func Open(cfg Config) *Mesh {
	if cfg.Network == nil {
		cfg.Network = realNetwork{}
	}
	if cfg.Logger == nil {
		cfg.Logger = node.NoLog{}
	}
	m := &Mesh{cfg: cfg, wake: make(chan struct{}, 1),
		peers: map[Peer]*peer{}, up: map[raft.ID]*peer{},
		challenges: map[string]string{}, signaling: SignalingConnecting, startAt: cfg.Clock.Now() + startTimeout}
	m.timer = cfg.Clock.Timer(func() { m.do(m.tick) })
	m.mu.Lock()
	defer m.mu.Unlock()
	m.client = m.startSignaling()
	m.arm()
	return m
}

// startSignaling enters the current room. The caller holds mu.
func (m *Mesh) startSignaling() Signaler {
	h, self := roomHandler{m, m.cfg.Room}, m.cfg.Self
	return m.cfg.Network.Signal(client.Config{URL: m.cfg.Signal, Room: h.room, Handler: h, ICE: h.useICE,
		Logger: m.cfg.Logger,
		Peer:   signaling.Peer{ID: self.ID.String(), Incarnation: self.Incarnation, Kind: self.Kind}})
}

// Move switches to another room. Connections to cluster members are kept, and all others are closed.
func (m *Mesh) Move(room client.Room, member func(raft.ID) bool) {
	m.mu.Lock()
	if m.closed || room == m.cfg.Room {
		m.mu.Unlock()
		return
	}
	left := m.client
	m.cfg.Room = room
	m.client = m.startSignaling()
	if m.roomChannel != nil {
		m.roomChannel.Close()
		m.openRoomChannel()
	}
	now := m.cfg.Clock.Now()
	for _, p := range m.peers {
		p.listed = false
		for _, l := range p.links() {
			if !member(p.ID) {
				m.closeLink(now, l, errors.New("it is not a member, and uses the old link"))
			}
		}
		m.forget(p)
	}
	m.arm()
	m.mu.Unlock()
	left.Close()
}

// do runs f with the lock, unless the mesh is closed.
func (m *Mesh) do(f func(now time.Duration)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	f(m.cfg.Clock.Now())
	m.arm()
}

// Run calls handle for each event, in order, until Close. handle must return quickly, and may call the Mesh.
func (m *Mesh) Run(handle func(Event)) {
	var events []Event
	for range m.wake {
		m.mu.Lock()
		clear(events)
		events, m.events = m.events, events[:0]
		m.mu.Unlock()
		for _, e := range events {
			switch {
			case m.isClosed():
				return
			case e.Kind == pinged:
				m.do(func(time.Duration) { e.link.postControl(messagePong, e.number) })
			case e.Kind == Frame && e.link.peer.isRefused.Load():
				// The frame was queued before its sender was refused, and is dropped.
			default:
				if e.Kind == Up && m.cfg.Greet != nil {
					m.greet(e.Peer)
				}
				handle(e)
			}
			if e.link != nil {
				e.link.unread.Add(-int64(len(e.Frame)) - unreadOverhead)
			}
		}
	}
}

// greet sends the greeting to a peer that has come up, and then allows other frames.
func (m *Mesh) greet(to Peer) {
	greeting := m.cfg.Greet(to.ID) // without holding mu, because Greet may wait for a caller of Send
	m.do(func(now time.Duration) {
		p := m.up[to.ID]
		if p == nil || p.Peer != to {
			return // the peer went down in the meantime
		}
		p.greeted = true
		if greeting != nil {
			m.chooseLink(now, p).send(now, greeting)
		}
	})
}

func (m *Mesh) isClosed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.closed
}

// emit queues an event for Run.
func (m *Mesh) emit(e Event) {
	m.events = append(m.events, e)
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Send implements node.Transport. A frame has 1 to MaxFrame bytes.
func (m *Mesh) Send(to raft.ID, frame []byte) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.up[to]
	if m.closed || p == nil || !p.greeted && m.cfg.Greet != nil {
		return false
	}
	now := m.cfg.Clock.Now()
	l := m.chooseLink(now, p)
	if l.sendUnordered(frame, m.cfg.MayOvertake) {
		return true
	}
	taken := l.send(now, frame)
	if l.window.pausedUntil > now {
		m.arm()
	}
	return taken
}

// RoundTrip returns the round-trip time to a connected server, or 0 if it is unknown.
func (m *Mesh) RoundTrip(id raft.ID) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.up[id]; p != nil {
		return p.activeLink().liveness.rtt.min()
	}
	return 0
}

// Retry reconnects to all peers immediately and pings the connected ones. Call it when the network comes back or the
// tab resumes from suspension.
func (m *Mesh) Retry() {
	m.do(func(now time.Duration) {
		m.client.Retry()
		m.hello(true)
		for _, p := range m.peers {
			for _, l := range p.links() {
				l.sendPing(now, retryPingTimeout)
			}
			m.dialNow(now, p)
		}
	})
}

// closeTimeout is how long Close waits for connections to end.
const closeTimeout = time.Second

// Close tells the peers that this incarnation has ended, and closes all connections before it returns. Run reports no
// further events.
func (m *Mesh) Close() {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return
	}
	m.closed = true
	m.timer.Stop()
	close(m.wake)
	var ended []<-chan struct{}
	for _, p := range m.peers {
		for _, l := range p.links() {
			l.postControl(messageBye, 0)
			if done := l.close(); done != nil {
				ended = append(ended, done)
			}
		}
	}
	if m.roomChannel != nil {
		m.roomChannel.Close()
	}
	if m.releaseLive != nil {
		m.releaseLive()
	}
	m.mu.Unlock()
	m.client.Close()
	limit := time.After(closeTimeout)
	for _, done := range ended {
		select {
		case <-done:
		case <-limit:
			return
		}
	}
}

// tick runs the timeouts, pings and dials that are due.
func (m *Mesh) tick(now time.Duration) {
	m.armedAt = 0
	if now >= m.startAt {
		m.start(now)
	}
	plan := m.pingPlan()
	for _, p := range m.peers {
		for _, l := range p.links() {
			if plan.expectsHeartbeats(l) && now >= plan.nextPing(l) {
				m.emit(Event{Kind: Silent, Peer: p.Peer})
			}
			if l.tick(now, plan) {
				m.closeLink(now, l, errors.New("no answer"))
			}
		}
		m.dial(now, p)
	}
}

// arm sets the timer to the earliest deadline. If the timer is already set to fire earlier, arm leaves it alone,
// because setting a timer costs a call into JavaScript. In a quiet mesh, a needless wake-up would cost more.
func (m *Mesh) arm() {
	first := m.startAt
	if m.started() {
		for _, p := range m.peers {
			first = min(first, p.due(m.pingPlan()))
		}
	}
	if first < never && (m.armedAt == 0 || first < m.armedAt || m.quietLeader != raft.None && first != m.armedAt) {
		m.armedAt = max(first, 1)
		m.timer.Reset(first)
	}
}
