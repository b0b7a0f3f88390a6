package mesh

import (
	"errors"
	"math"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

// maxPeers is how many runs of servers a mesh knows at a time. That is more than a room holds.
// Further runs are ignored.
const maxPeers = 128

// never is a time that does not come.
const never = time.Duration(math.MaxInt64)

// peer is one run of another server, with at most one line over each wire.
type peer struct {
	Peer
	listed            bool // by signaling
	over              bool // the peer has said that its run is over
	noWebRTC          bool // the peer has told that its browser cannot make WebRTC connections
	webrtc, broadcast *line
	wire              Transport     // that carries the frames, while the peer is up
	since             time.Duration // when that changed
	greeted           bool          // since the peer is up: see Config.Greet

	// See dial.go.
	number   uint32        // of the last WebRTC connection
	failures int           // how many connections in a row did not last
	dialAt   time.Duration // when to make the next one, or to ask the peer for an offer

	// See hubs.go.
	oneOfMany bool          // the room is large, and this is no pair of two hubs
	needed    bool          // this server dials it
	inTurn    bool          // but only while it makes few other connections
	busyUntil time.Duration // until when the last call counts as a connection that is being made
}

func (p *peer) lines() []*line {
	lines := make([]*line, 0, 2)
	for _, l := range []*line{p.webrtc, p.broadcast} {
		if l != nil {
			lines = append(lines, l)
		}
	}
	return lines
}

// carrier returns the line that carries the frames, or will.
func (p *peer) carrier() *line {
	if p.wire == Broadcast {
		return p.broadcast
	}
	return p.webrtc
}

// current reports whether the line is still its peer's.
func (l *line) current() bool { return l == l.peer.webrtc || l == l.peer.broadcast }

// reached reports whether frames can be exchanged with the peer.
func (p *peer) reached() bool { return p.webrtc.open() || p.broadcast.open() }

// due returns the time at which tick has something to do for the peer.
func (p *peer) due(peers int) time.Duration {
	due := never
	if p.listed && p.needed && p.webrtc == nil {
		due = p.dialAt
	}
	for _, l := range p.lines() {
		due = min(due, l.due(peers))
	}
	return due
}

// find returns the peer for a run, and makes one if there is none. It returns nil for an invalid
// run, and if there are too many.
func (m *Mesh) find(q Peer) *peer {
	p := m.peers[q]
	if p == nil && q.ID != m.cfg.Self.ID && q.ID != raft.None && signaling.ValidID(q.Incarnation) && len(m.peers) < maxPeers {
		p = &peer{Peer: q}
		m.peers[q] = p
	}
	return p
}

// chooseRun decides which run of a server is up, after a line to one of its runs has opened or, for
// a reason, ended. A run that is up stays up while it answers. So the frames of a copy are not
// taken for those of its original.
func (m *Mesh) chooseRun(now time.Duration, p *peer, reason error) {
	up := m.up[p.ID]
	if up != nil && !up.reached() {
		m.cfg.Logger.Info("peer down", "peer", p.ID, "reason", reason)
		delete(m.up, p.ID)
		up.wire, up.greeted = "", false
		m.emit(Event{Kind: Down, Peer: up.Peer, Reason: reason.Error(), Ended: up.over})
		up = nil
	}
	for _, other := range m.peers {
		switch {
		case other.ID != p.ID || other == up || !other.reached():
		case up == nil:
			up = other
			m.up[p.ID] = up
			m.chooseWire(now, up)
			m.cfg.Logger.Info("peer up", "peer", p.ID, "wire", up.wire)
			m.emit(Event{Kind: Up, Peer: up.Peer, Transport: up.wire})
		default:
			for _, l := range up.lines() {
				l.ask(now, rivalWithin)
			}
		}
	}
	if up != nil {
		m.chooseWire(now, up)
	}
}

// chooseWire chooses the wire for the next frame to a peer that is up, and returns its line. This
// is the WebRTC line, unless it is silent and the peer is a tab of this browser: after the network
// has gone, WebRTC's connections stay open for seconds.
func (m *Mesh) chooseWire(now time.Duration, p *peer) *line {
	l := p.webrtc
	if p.broadcast.open() {
		if l.open() {
			l.probe(now)
		}
		if !l.open() || l.doubted(now) {
			l = p.broadcast
		}
	}
	if l.wire == p.wire {
		return l
	}
	moved := p.wire != ""
	p.wire, p.since = l.wire, now
	if moved {
		m.emit(Event{Kind: Changed, Peer: p.Peer, Transport: l.wire})
		if l == p.broadcast { // WebRTC may have failed because the peer is gone
			l.ask(now, relyWithin)
		}
		m.arm()
	}
	return l
}

// closeLine ends a line for a reason.
func (m *Mesh) closeLine(now time.Duration, l *line, reason error) {
	if !l.current() {
		return
	}
	p := l.peer
	if p.over || errors.Is(reason, errTabEnded) {
		p.listed = false // signaling will say the same. Until then this server would dial in vain
	}
	older := l == p.broadcast && l.partsBy == messageOldPart
	if older {
		// An older page would send the rest of a frame to the next line. It refuses this message, ends its line, and
		// then says hello.
		l.post(messagePart, 0)
	}
	l.end()
	if l == p.broadcast {
		p.broadcast = nil
		if !older && !errors.Is(reason, errEnded) && !errors.Is(reason, errTabEnded) {
			m.hello(true) // the peer may be frozen, and finds this when it goes on
		}
	} else {
		p.webrtc = nil
		m.backOff(now, l)
	}
	if m.up[p.ID] == p {
		m.chooseRun(now, p, reason)
	}
	m.forget(p)
}

// closeFaulty ends a line on which the peer sent a message that no sound peer sends.
func (m *Mesh) closeFaulty(now time.Duration, l *line, err error) {
	if l.current() {
		m.cfg.Logger.Warn("peer disconnected", "peer", l.peer.ID, "reason", err)
		m.closeLine(now, l, err)
	}
}

// forget drops a peer that is neither listed nor connected.
func (m *Mesh) forget(p *peer) {
	if !p.listed && p.webrtc == nil && p.broadcast == nil {
		delete(m.peers, p.Peer)
	}
}
