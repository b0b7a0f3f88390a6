package mesh

import (
	"errors"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
	"tabraft/signaling/client"
)

// This file handles the events of the signaling client, and reports the Status of the mesh.

// SignalingState is the state of the connection to the signaling server.
type SignalingState string

// The values of SignalingState.
const (
	SignalingConnected  SignalingState = "connected"
	SignalingConnecting SignalingState = "connecting"
	SignalingOffline    SignalingState = "offline"
	SignalingNone       SignalingState = "none" // no signaling server is configured
)

// Status is a snapshot of a Mesh's signaling state and links.
type Status struct {
	Signaling SignalingState
	// Started is set once the mesh connects to others. Before that it checks for a duplicate of this server: see
	// duplicate.go.
	Started bool
	// Refusal is the reason why the signaling server refuses this server, if it does.
	Refusal error
	// Links has an entry for each server that is listed or connected, in no particular order.
	Links []LinkStatus
}

// LinkStatus describes the connection to one peer.
type LinkStatus struct {
	Peer        Peer
	Listed      bool // the signaling server lists the peer
	Needed      bool // false in a large room if neither server is a hub, so that this server does not dial
	SameBrowser bool // the peer answers on a BroadcastChannel
	// Transport carries the frames, and is empty while the peer is down. Since is the time of its last change, on
	// Config.Clock.
	Transport Transport
	Since     time.Duration
	// State is "waiting", "connecting", "open" or "probing" for the active link, or "down" if either side lacks
	// WebRTC.
	State string
	RTT   time.Duration // round-trip time of the last answered ping; 0 if there is none
	// Refusal is the reason why this server refuses the peer, if it does: see Mesh.Refuse.
	Refusal error
}

// Status returns the current state.
func (m *Mesh) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := Status{Signaling: m.signaling, Started: m.started()}
	if m.refusal != nil {
		s.Refusal = m.refusal
	}
	now := m.cfg.Clock.Now()
	for _, p := range m.peers {
		k := LinkStatus{Peer: p.Peer, Listed: p.listed, Needed: p.needed, SameBrowser: p.broadcast.open(),
			Transport: p.transport, Since: p.since, State: "waiting", Refusal: p.refusal}
		if m.cfg.NoWebRTC || p.noWebRTC {
			k.State = "down"
		}
		if l := p.activeLink(); l != nil {
			k.State, k.RTT = l.state(now), l.liveness.lastRTT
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

func (l *link) state(now time.Duration) string {
	switch {
	case !l.isOpen:
		return "connecting"
	case l.liveness.waiting() && now-l.liveness.waitingSince >= keepaliveInterval:
		return "probing"
	}
	return "open"
}

// roomHandler is the client.Handler for one room.
type roomHandler struct {
	*Mesh
	room client.Room
}

var _ client.Handler = roomHandler{}

// do calls Mesh.do, unless the mesh has left the room.
func (m roomHandler) do(f func(now time.Duration)) {
	m.Mesh.do(func(now time.Duration) {
		if m.room == m.cfg.Room {
			f(now)
		}
	})
}

func (m roomHandler) Welcome(peers []signaling.Peer) {
	m.do(func(now time.Duration) {
		for _, p := range m.peers {
			p.listed = false
		}
		clear(m.challenges)
		for _, p := range peers {
			m.joined(now, p)
		}
		for _, p := range m.peers {
			m.forget(p)
		}
		m.chooseNeeded(now)
		m.startIfUnique(now)
	})
}

func (m roomHandler) useICE(servers []signaling.ICEServer) {
	m.do(func(time.Duration) { m.iceServers = servers })
}

func (m roomHandler) Joined(p signaling.Peer) {
	m.do(func(now time.Duration) {
		m.joined(now, p)
		m.chooseNeeded(now)
	})
}

func (m roomHandler) Left(s signaling.Peer) {
	m.do(func(now time.Duration) {
		q, _ := peerOf(s)
		delete(m.challenges, q.Incarnation)
		m.startIfUnique(now)
		p := m.peers[q]
		if p == nil {
			return
		}
		p.listed = false
		for _, l := range p.links() { // the peer is probably gone, but may have lost only its signaling connection
			l.sendPing(now, leftPingTimeout)
		}
		m.forget(p)
		m.chooseNeeded(now)
	})
}

func (m roomHandler) Signal(s signaling.Peer, payload []byte) {
	m.do(func(now time.Duration) {
		if from, ok := peerOf(s); ok {
			m.handleSignal(now, from, payload)
		}
	})
}

func (m roomHandler) Connection(connected bool, err error) {
	m.do(func(now time.Duration) {
		m.refusal = nil
		if errors.As(err, &m.refusal) && m.refusal.Code == signaling.CodeGoingAway {
			m.refusal = nil // a shutdown is not a refusal
		}
		switch {
		case connected:
			m.signaling = SignalingConnected
		case errors.Is(err, client.ErrNoServer):
			m.signaling = SignalingNone
			m.start(now)
		case m.signaling == SignalingConnected:
			m.signaling = SignalingConnecting
		default:
			m.signaling = SignalingOffline
		}
		m.emit(Event{Kind: Changed})
	})
}

// joined records a server that the signaling server lists.
func (m *Mesh) joined(now time.Duration, s signaling.Peer) {
	q, ok := peerOf(s)
	if !ok {
		return
	}
	if q.ID == m.cfg.Self.ID {
		m.challenge(q)
		return
	}
	p := m.find(q)
	if p == nil || p.listed {
		return
	}
	p.listed = true
	p.dialAt = now
	if !m.offers(p) {
		p.dialAt += requestAfter
	}
}

// peerOf converts a signaling.Peer, which the client has already validated.
func peerOf(s signaling.Peer) (Peer, bool) {
	id, err := raft.ParseID(s.ID)
	return Peer{ID: id, Incarnation: s.Incarnation, Kind: s.Kind}, err == nil
}
