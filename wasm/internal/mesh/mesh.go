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

// Peer is one run of one server.
type Peer struct {
	ID raft.ID
	// Incarnation names the run: 16 hex digits, see NewIncarnation.
	Incarnation string
	Kind        signaling.Kind
}

// Transport is a way to carry frames.
type Transport string

// The wires.
const (
	WebRTC    Transport = "webrtc"    // to every server, if there is a network
	Broadcast Transport = "broadcast" // to the other tabs of this browser, always
)

// Config is what a Mesh needs. Self, Room and Clock must be set.
type Config struct {
	Self Peer
	Room client.Room
	// Signal is the address of the signaling WebSocket; empty if there is no such server.
	Signal string
	// Broadcaster reaches the other tabs of this browser; nil if there are none.
	Broadcaster Broadcaster
	// NoWebRTC: this browser cannot make WebRTC connections. Then only the Broadcaster connects
	// this server with others.
	NoWebRTC bool
	// SmallRoom is the largest room in which all servers connect to one another: see SetHubs. With 0 they
	// do so in every room.
	SmallRoom int
	Clock     node.Clock
	// Rand spreads the retries of connections over time. Only the mesh may use it.
	Rand *rand.Rand
	// Prove returns the answer to a challenge. The answer depends on a secret in this server's
	// storage. Prove returns an error if another tab has taken the storage over. It may wait. If
	// Prove is nil, the room's key is proof enough.
	Prove func(challenge string) (code []byte, err error)
	// Greet, if set, returns the first frame to a server that has come up, or nil. Until then, Send
	// refuses frames to that server. Run calls Greet before it reports Up.
	Greet func(to raft.ID) []byte
	// MayOvertake, if set, reports whether a frame may arrive before frames that were sent earlier. On a
	// slow network it then does not wait behind large or lost ones.
	MayOvertake func(frame []byte) bool
	Logger      node.Logger
	// Loopback makes a native server use only the addresses 127.0.0.1 and ::1: for tests, and where
	// there is no network.
	Loopback bool
}

// EventKind says what happened.
type EventKind uint8

// The kinds of events.
const (
	// Up: frames can be exchanged with Peer. One run of a server is up at a time.
	Up EventKind = iota
	// Down ends what Up began, for Reason.
	Down
	// Frame: Peer sent a frame.
	Frame
	// Duplicate: Peer is an older run of this server. It still runs, and has proven that. This run must
	// end.
	Duplicate
	// Changed: Status changed in another way. Frames to Peer go by another Wire or, if there is no
	// Peer, the signaling state is new.
	Changed
	// Progress: a part of a large frame came from Peer, or Peer has handled one. No frame tells the same at
	// that time. So a large frame does not make a server look silent.
	Progress
	// pinged: Peer waits for the answer to a ping. Run sends the answer after it has handled all
	// frames before the ping.
	pinged
)

// Event is something that Run reports. Only the fields of its kind are set.
type Event struct {
	Kind      EventKind
	Peer      Peer
	Transport Transport // Up, Changed: the wire that carries the frames
	Frame     []byte    // belongs to the receiver of the event
	Reason    string    // Down
	Ended     bool      // Down: the peer has said that its run is over. Otherwise it may come back

	line   *line // Frame, pinged: the line that the message came by
	number uint32
}

// Mesh connects a server with the other servers of its room. Its methods may be called from any
// goroutine and do not wait, except Run.
type Mesh struct {
	cfg       Config // Room is guarded by mu
	connect   connector
	introduce func(listener) introducer
	timer     node.Timer
	wake      chan struct{} // holds a value while there are events

	// mu guards the fields below. It may be held while a message is posted, and never during a
	// wait.
	mu      sync.Mutex
	closed  bool
	client  introducer // to the room
	events  []Event
	peers   map[Peer]*peer
	up      map[raft.ID]*peer
	hubs    []raft.ID     // of SetHubs
	armedAt time.Duration // when the timer is to fire; 0 if it is not set
	pings   uint32        // how many were sent

	beginAt     time.Duration     // when to connect to others at the latest; never, once this has begun: see copy.go
	olderRuns   map[string]string // older runs of this server that signaling lists, with the question that each was asked
	roomChannel Channel           // of the tabs of this browser; nil if there is no Broadcaster
	over        func()            // ends Broadcaster.Live; nil before that was called

	signaling  SignalingState
	refusal    *signaling.Error // why signaling refuses this server, if it does
	iceServers []signaling.ICEServer
}

// introducer is a signaling client as the mesh uses it.
type introducer interface {
	Send(to string, payload []byte) error
	Retry()
	Close()
}

// Open begins to look for the other servers. Run reports what happens.
func Open(cfg Config) *Mesh {
	return open(cfg, newConnection, func(h listener) introducer {
		return client.Start(client.Config{URL: cfg.Signal, Room: h.room, Handler: h, ICE: h.useICE, Logger: cfg.Logger,
			Peer: signaling.Peer{ID: cfg.Self.ID.String(), Incarnation: cfg.Self.Incarnation, Kind: cfg.Self.Kind}})
	})
}

func open(cfg Config, connect connector, introduce func(listener) introducer) *Mesh {
	if cfg.Logger == nil {
		cfg.Logger = node.NoLog{}
	}
	m := &Mesh{cfg: cfg, connect: connect, introduce: introduce, wake: make(chan struct{}, 1), peers: map[Peer]*peer{}, up: map[raft.ID]*peer{},
		olderRuns: map[string]string{}, signaling: SignalingConnecting, beginAt: cfg.Clock.Now() + beginWithin}
	m.timer = cfg.Clock.Timer(func() { m.do(m.tick) })
	m.mu.Lock()
	defer m.mu.Unlock()
	m.client = introduce(listener{m, cfg.Room})
	m.arm()
	return m
}

// Move leaves the room and enters another one. Connections to members stay. All other servers are
// met in the new room only.
func (m *Mesh) Move(room client.Room, member func(raft.ID) bool) {
	m.mu.Lock()
	if m.closed || room == m.cfg.Room {
		m.mu.Unlock()
		return
	}
	left := m.client
	m.cfg.Room = room
	m.client = m.introduce(listener{m, room})
	if m.roomChannel != nil {
		m.roomChannel.Close()
		m.openRoomChannel()
	}
	now := m.cfg.Clock.Now()
	for _, p := range m.peers {
		p.listed = false
		for _, l := range p.lines() {
			if !member(p.ID) {
				m.closeLine(now, l, errors.New("it is not a member, and uses the old link"))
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

// Run calls handle for each event, in order, until Close. handle must not take long, and may call
// the Mesh.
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
				m.do(func(time.Duration) { e.line.post(messagePong, e.number) })
			default:
				if e.Kind == Up && m.cfg.Greet != nil {
					m.greet(e.Peer)
				}
				handle(e)
			}
			if e.line != nil {
				e.line.unread.Add(-int64(len(e.Frame)) - unreadOverhead)
			}
		}
	}
}

// greet sends the first frame to a peer that is up, and lets others follow.
func (m *Mesh) greet(to Peer) {
	greeting := m.cfg.Greet(to.ID) // without mu, which callers of Send wait for
	m.do(func(now time.Duration) {
		p := m.up[to.ID]
		if p == nil || p.Peer != to {
			return // it is down again
		}
		p.greeted = true
		if greeting != nil {
			m.chooseWire(now, p).send(now, greeting)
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
	l := m.chooseWire(now, p)
	if l.overtake(frame, m.cfg.MayOvertake) {
		return true
	}
	taken := l.send(now, frame)
	if l.nextAt > now {
		m.arm()
	}
	return taken
}

// Retry is to be called when the network is back, or when this tab was suspended and goes on. It
// tries to connect to all other peers at once, and pings those that are connected.
func (m *Mesh) Retry() {
	m.do(func(now time.Duration) {
		m.client.Retry()
		m.hello(true)
		for _, p := range m.peers {
			for _, l := range p.lines() {
				l.ask(now, retryWithin)
			}
			m.dialNow(now, p)
		}
	})
}

// closeTimeout is how long Close waits for connections to end.
const closeTimeout = time.Second

// Close tells the peers that this run is over, and ends all connections before it returns. Run
// reports no further event.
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
		for _, l := range p.lines() {
			l.post(messageBye, 0)
			if done := l.end(); done != nil {
				ended = append(ended, done)
			}
		}
	}
	if m.roomChannel != nil {
		m.roomChannel.Close()
	}
	if m.over != nil {
		m.over()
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

// tick does what is due.
func (m *Mesh) tick(now time.Duration) {
	m.armedAt = 0
	if now >= m.beginAt {
		m.begin(now)
	}
	for _, p := range m.peers {
		for _, l := range p.lines() {
			if l.tick(now, len(m.peers)) {
				m.closeLine(now, l, errors.New("no answer"))
			}
		}
		m.dial(now, p)
	}
}

// arm sets the timer to the first time at which tick has something to do. It leaves a timer that
// fires earlier as it is, since setting a timer costs a call into JavaScript.
func (m *Mesh) arm() {
	first := m.beginAt
	if m.begun() {
		for _, p := range m.peers {
			first = min(first, p.due(len(m.peers)))
		}
	}
	if first < never && (m.armedAt == 0 || first < m.armedAt) {
		m.armedAt = max(first, 1)
		m.timer.Reset(first)
	}
}
