package mesh

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"tabraft/signaling"
)

// dial.go: makes the WebRTC connections, and makes them again while signaling lists the peer. In
// each pair of servers the same side always offers. It numbers its offers, so both sides can ignore
// signals that belong to an older one.

const (
	// channelLabel and looseLabel are the names of the data channels in a browser's diagnostics.
	channelLabel = "raft"
	looseLabel   = "raft-loose"
	// offerWithin is how long the answer to an offer may take: the offer may be lost. It doubles
	// with every failure, up to connectWithin, which is how long a connection may take after the
	// answer.
	offerWithin   = 3 * time.Second
	connectWithin = 10 * time.Second
	// The wait before another connection is a random time of up to firstRetry. This limit doubles
	// with every failure, up to maxRetry.
	firstRetry = 100 * time.Millisecond
	maxRetry   = 5 * time.Second
	// requestAfter is how long the side that answers waits for an offer before it asks for one. A
	// connection that is being made gets at least the same time.
	requestAfter = 2 * time.Second
	// stableAfter is how long a connection must have lasted for earlier failures to be forgotten.
	stableAfter = 5 * time.Second
	// maxSignals is how many signals of a peer may wait. Further ones are dropped, so the
	// connection may have to be made again.
	maxSignals = 64
)

// signal is a message by way of signaling, sealed with the room's key.
type signal struct {
	To     string `json:"to"` // incarnation
	Kind   string `json:"kind"`
	Number uint32 `json:"number,omitempty"` // of the offer that the signal belongs to
	Text   string `json:"text,omitempty"`
}

// The kinds of a signal; see the package comment.
const (
	signalOffer     = "offer"
	signalAnswer    = "answer"
	signalCandidate = "candidate"
	signalRequest   = "request"
	signalUnable    = "unable"
	signalProve     = "prove"
	signalProof     = "proof"
)

// connection is a WebRTC connection with two data channels: one for all messages, and one whose messages
// may overtake others. pion.go makes them in a process, pion_js.go in a browser.
type connection interface {
	Channel
	// PostLoose sends a message by the second channel, or returns an error.
	PostLoose(message []byte) error
	// describe makes an offer or, if there is one, the answer to it.
	describe(offer string) (description string, err error)
	// start begins to look for paths, by the description that describe made.
	start() error
	accept(answer string) error
	candidate(text string) error
}

// reports are functions that a connection calls when something happens, from any goroutine. They do
// not wait.
type reports struct {
	candidate func(text string)
	opened    func()
	heard     func(message []byte) // the mesh keeps the slice, which is nil for a text
	state     func(state string)   // as RTCPeerConnection.connectionState
	ended     func()
}

type connector func(servers []signaling.ICEServer, loopback bool, r reports) (connection, error)

// offers reports whether this server makes the offers to a peer. A tab offers to a native server:
// older native servers take 1 s instead of 0.2 s for a connection that they offer.
func (m *Mesh) offers(p *peer) bool {
	if m.cfg.Self.Kind != p.Kind {
		return m.cfg.Self.Kind == signaling.KindTab
	}
	return m.cfg.Self.ID < p.ID
}

// dial calls a peer if this server needs the connection, and it is time.
func (m *Mesh) dial(now time.Duration, p *peer) {
	switch {
	case !p.needed || p.webrtc != nil || now < p.dialAt:
	case p.inTurn && m.isBusy(now):
		p.dialAt = now + turnEvery
	default:
		m.call(now, p)
	}
}

// call makes a connection to a peer that has no connection, or asks the peer for an offer.
func (m *Mesh) call(now time.Duration, p *peer) {
	switch {
	case !m.begun() || !p.listed || p.webrtc != nil:
	case m.cfg.NoWebRTC || p.noWebRTC:
		p.dialAt = never
	case m.offers(p):
		p.busyUntil = now + requestAfter
		p.number = max(p.number+1, uint32(now/time.Millisecond)) // higher than before, even if the peer was forgotten
		m.connectTo(now, p, nil)
	default:
		m.signal(p.Peer, signal{Kind: signalRequest})
		p.dialAt, p.busyUntil = now+requestAfter, now+requestAfter
	}
}

// dialNow dials at once. It gives up a connection that has been in the making for requestAfter.
func (m *Mesh) dialNow(now time.Duration, p *peer) {
	if l := p.webrtc; l != nil && !l.isOpen && now-l.since >= requestAfter {
		m.closeLine(now, l, errors.New("another connection is tried"))
	}
	p.failures, p.dialAt = 0, now
	m.dial(now, p)
}

// backOff sets the time of the next dial after a connection has ended.
func (m *Mesh) backOff(now time.Duration, l *line) {
	p := l.peer
	if l.isOpen && now-l.since >= stableAfter {
		p.failures = 0
	}
	p.dialAt = now + time.Duration(m.cfg.Rand.Float64()*float64(min(firstRetry<<min(p.failures, 10), maxRetry)))
	if !m.offers(p) {
		p.dialAt += requestAfter
	}
	p.failures++
}

// connectTo makes a connection. It answers the offer or, without one, makes an offer.
func (m *Mesh) connectTo(now time.Duration, p *peer, offer *signal) {
	l := &line{peer: p, wire: WebRTC, since: now, pings: &m.pings, signals: make(chan signal, maxSignals)}
	l.deadline = now + connectWithin
	if offer == nil {
		l.deadline = now + min(offerWithin<<min(p.failures, 2), connectWithin)
	}
	number := p.number
	on := func(f func(now time.Duration)) {
		m.do(func(now time.Duration) {
			if l.current() {
				f(now)
			}
		})
	}
	c, err := m.connect(m.iceServers, m.cfg.Loopback, reports{
		candidate: func(candidate string) {
			on(func(time.Duration) {
				m.signal(p.Peer, signal{Kind: signalCandidate, Number: number, Text: candidate})
			})
		},
		opened: func() {
			on(func(now time.Duration) {
				if !l.ready {
					l.begin(now)
				}
			})
		},
		heard: func(message []byte) { m.hear(l, message) },
		state: func(state string) {
			on(func(now time.Duration) {
				switch state {
				case "disconnected": // it may recover
					l.ask(now, retryWithin)
				case "failed":
					m.closeLine(now, l, errors.New("no network path to the peer works"))
				}
			})
		},
		ended: func() { on(func(now time.Duration) { m.closeLine(now, l, errEnded) }) },
	})
	if err != nil {
		m.cfg.Logger.Warn("no connection", "peer", p.ID, "error", err)
		m.backOff(now, l)
		return
	}
	l.channel, l.loose, p.webrtc = c, c.PostLoose, l
	if offer != nil {
		l.signals <- *offer
	}
	go m.negotiate(l, c, number, offer == nil)
}

// negotiate exchanges descriptions and candidates with the peer until the line ends.
func (m *Mesh) negotiate(l *line, c connection, number uint32, offers bool) {
	describe := func(kind, offer string) error {
		description, err := c.describe(offer)
		if err != nil {
			return err
		}
		m.do(func(time.Duration) {
			err = m.signal(l.peer.Peer, signal{Kind: kind, Number: number, Text: description})
		})
		if err != nil {
			return err
		}
		return c.start()
	}
	err := func() (err error) {
		defer func() {
			if p := recover(); p != nil { // pion must not end the program
				err = fmt.Errorf("pion: %v", p)
			}
		}()
		if offers {
			err = describe(signalOffer, "")
		}
		for err == nil {
			s, ok := <-l.signals
			if !ok {
				return nil
			}
			switch s.Kind {
			case signalOffer:
				err = describe(signalAnswer, s.Text)
			case signalAnswer:
				err = c.accept(s.Text)
			case signalCandidate:
				if err := c.candidate(s.Text); err != nil { // this computer cannot use such an address
					m.cfg.Logger.Debug("candidate refused", "peer", l.peer.ID, "error", err)
				}
			}
		}
		return err
	}()
	if err != nil {
		m.do(func(now time.Duration) { m.closeLine(now, l, fmt.Errorf("no connection: %w", err)) })
	}
}

// signal sends a signal by way of signaling. The caller holds mu.
func (m *Mesh) signal(to Peer, s signal) error {
	s.To = to.Incarnation
	payload, err := json.Marshal(s)
	if err == nil {
		err = m.client.Send(to.ID.String(), payload)
	}
	return err
}

// signaled takes a signal that a peer has sealed. The signaling server can repeat old ones.
func (m *Mesh) signaled(now time.Duration, from Peer, payload []byte) {
	var s signal
	if err := json.Unmarshal(payload, &s); err != nil || s.To != m.cfg.Self.Incarnation {
		return
	}
	if from.ID == m.cfg.Self.ID {
		m.hearOwnRun(from, s)
		return
	}
	p := m.peers[from]
	if p == nil || !m.begun() {
		return
	}
	if m.cfg.NoWebRTC {
		if s.Kind == signalOffer || s.Kind == signalRequest {
			m.signal(from, signal{Kind: signalUnable})
		}
		return
	}
	switch l := p.webrtc; s.Kind {
	case signalUnable:
		p.noWebRTC = true
		if l != nil && !l.isOpen {
			m.closeLine(now, l, errors.New("the peer has no WebRTC"))
		}
	case signalRequest:
		if m.offers(p) {
			if l != nil && l.isOpen && now-l.since >= requestAfter {
				m.closeLine(now, l, errors.New("the peer has lost the connection"))
			}
			m.dialNow(now, p)
			m.call(now, p) // also if this server does not need the peer, or the peer's turn has not come
		}
	case signalOffer:
		if m.offers(p) || s.Number <= p.number {
			return
		}
		if l != nil {
			m.closeLine(now, l, errors.New("the peer made a new connection"))
		}
		if m.peers[from] == p { // closeLine forgets a peer that has left signaling and has no other line
			p.number = s.Number
			m.connectTo(now, p, &s)
		}
	case signalAnswer, signalCandidate:
		if l == nil || s.Number != p.number || s.Kind == signalAnswer && (l.answered || !m.offers(p)) {
			return
		}
		if s.Kind == signalAnswer {
			l.answered = true
			l.deadline = now + connectWithin
		}
		select {
		case l.signals <- s:
		default:
		}
	}
}
