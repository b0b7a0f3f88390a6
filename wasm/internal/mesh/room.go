package mesh

import (
	"errors"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
	"tabraft/signaling/client"
)

// room.go: the events of the signaling client, and the Status of the mesh.

// SignalingState is the state of the connection to the signaling server.
type SignalingState string

// The states.
const (
	SignalingConnected  SignalingState = "connected"
	SignalingConnecting SignalingState = "connecting"
	SignalingOffline    SignalingState = "offline"
	SignalingNone       SignalingState = "none" // there is no such server
)

// Status is the state of a Mesh.
type Status struct {
	Signaling SignalingState
	// Started is set when the mesh connects to others. Before, it looks for an older run of this
	// server: see copy.go.
	Started bool
	// Refusal is the reason why the signaling server refuses this server, if it does.
	Refusal error
	// Links are the links to all servers that signaling lists or that are connected, in no
	// particular order.
	Links []LinkStatus
}

// LinkStatus is the state of the links to one peer.
type LinkStatus struct {
	Peer        Peer
	Listed      bool // by signaling
	Needed      bool // false if both servers of a large room are no hubs. Then this server does not dial
	SameBrowser bool // it is in another tab of this browser, and answers there
	// Transport carries the frames since Since, a time of Config.Clock. It is empty if the peer is not
	// up.
	Transport Transport
	Since     time.Duration
	// State is waiting, connecting, open or probing. It is that of the Wire or, without one, of
	// WebRTC. It is down if WebRTC is missing on either side.
	State string
	RTT   time.Duration // of the last ping that was answered; 0 if none was
}

// Status returns the present state.
func (m *Mesh) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := Status{Signaling: m.signaling, Started: m.begun()}
	if m.refusal != nil {
		s.Refusal = m.refusal
	}
	now := m.cfg.Clock.Now()
	for _, p := range m.peers {
		k := LinkStatus{Peer: p.Peer, Listed: p.listed, Needed: p.needed, SameBrowser: p.broadcast.open(), Transport: p.wire,
			Since: p.since, State: "waiting"}
		if m.cfg.NoWebRTC || p.noWebRTC {
			k.State = "down"
		}
		if l := p.carrier(); l != nil {
			k.State, k.RTT = l.state(now), l.rtt
		}
		s.Links = append(s.Links, k)
	}
	return s
}

// Connected returns the number of peers that are up.
func (m *Mesh) Connected() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.up)
}

func (l *line) state(now time.Duration) string {
	switch {
	case !l.isOpen:
		return "connecting"
	case l.deadline > 0 && now-l.askedAt >= pingInterval:
		return "probing"
	}
	return "open"
}

// listener is the client.Handler for the signaling client of a room.
type listener struct {
	*Mesh
	room client.Room
}

var _ client.Handler = listener{}

// do calls Mesh.do, unless the mesh has left the room.
func (m listener) do(f func(now time.Duration)) {
	m.Mesh.do(func(now time.Duration) {
		if m.room == m.cfg.Room {
			f(now)
		}
	})
}

func (m listener) Welcome(peers []signaling.Peer) {
	m.do(func(now time.Duration) {
		for _, p := range m.peers {
			p.listed = false
		}
		clear(m.olderRuns)
		for _, p := range peers {
			m.joined(now, p)
		}
		for _, p := range m.peers {
			m.forget(p)
		}
		m.chooseNeeded(now)
		m.beginIfOnly(now)
	})
}

func (m listener) useICE(servers []signaling.ICEServer) {
	m.do(func(time.Duration) { m.iceServers = servers })
}

func (m listener) Joined(p signaling.Peer) {
	m.do(func(now time.Duration) {
		m.joined(now, p)
		m.chooseNeeded(now)
	})
}

func (m listener) Left(s signaling.Peer) {
	m.do(func(now time.Duration) {
		q, _ := peerOf(s)
		delete(m.olderRuns, q.Incarnation)
		m.beginIfOnly(now)
		p := m.peers[q]
		if p == nil {
			return
		}
		p.listed = false
		for _, l := range p.lines() { // the peer is probably gone, but it may have lost signaling only
			l.ask(now, leftWithin)
		}
		m.forget(p)
		m.chooseNeeded(now)
	})
}

func (m listener) Signal(s signaling.Peer, payload []byte) {
	m.do(func(now time.Duration) {
		if from, ok := peerOf(s); ok {
			m.signaled(now, from, payload)
		}
	})
}

func (m listener) Connection(connected bool, err error) {
	m.do(func(now time.Duration) {
		m.refusal = nil
		if errors.As(err, &m.refusal) && m.refusal.Code == signaling.CodeGoingAway {
			m.refusal = nil // the signaling server ends, and refuses nobody
		}
		switch {
		case connected:
			m.signaling = SignalingConnected
		case errors.Is(err, client.ErrNoServer):
			m.signaling = SignalingNone
			m.begin(now)
		case m.signaling == SignalingConnected:
			m.signaling = SignalingConnecting
		default:
			m.signaling = SignalingOffline
		}
		m.emit(Event{Kind: Changed})
	})
}

// joined notes a server that signaling lists.
func (m *Mesh) joined(now time.Duration, s signaling.Peer) {
	q, ok := peerOf(s)
	if !ok {
		return
	}
	if q.ID == m.cfg.Self.ID {
		m.questionRun(q)
		return
	}
	p := m.find(q)
	if p == nil || p.listed {
		return
	}
	p.listed = true
	if p.dialAt = now; !m.offers(p) {
		p.dialAt += requestAfter
	}
}

// peerOf converts a peer. The client has checked its form.
func peerOf(s signaling.Peer) (Peer, bool) {
	id, err := raft.ParseID(s.ID)
	return Peer{ID: id, Incarnation: s.Incarnation, Kind: s.Kind}, err == nil
}
