package mesh

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"tabraft/signaling"
)

// This file establishes the WebRTC connections, and reconnects as long as the signaling server lists the peer. In each
// pair of servers the same side always makes the offer. Offers are numbered, so both sides can ignore signals that
// belong to an earlier offer.

const (
	// The labels of the data channels, which appear in a browser's diagnostics.
	channelLabel   = "raft"
	unorderedLabel = "raft-loose"
	// offerTimeout limits the wait for an answer, since the offer may be lost. It doubles with each failure, up to
	// connectTimeout, which limits the time from the answer to an open connection.
	offerTimeout   = 3 * time.Second
	connectTimeout = 10 * time.Second
	// Reconnecting uses exponential backoff with full jitter, from firstRetry up to maxRetry.
	firstRetry = 100 * time.Millisecond
	maxRetry   = 5 * time.Second
	// requestAfter is how long the answering side waits for an offer before it asks the peer to send one. It is also
	// the minimum time before a connection attempt is abandoned.
	requestAfter = 2 * time.Second
	// stableAfter is how long a connection must last to reset the backoff.
	stableAfter = 5 * time.Second
	// maxSignals limits the signals queued for a peer. Excess signals are dropped, which may force a reconnect.
	maxSignals = 64
)

// signal is a message sent through the signaling server, encrypted with the room's key.
type signal struct {
	To     string `json:"to"` // the receiver's incarnation
	Kind   string `json:"kind"`
	Number uint32 `json:"number,omitempty"` // the number of the offer that the signal belongs to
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

// offers reports whether this server makes the offers to a peer. Both sides must apply the same rule, so a change
// needs a new protocol.
func (m *Mesh) offers(p *peer) bool {
	if m.cfg.Self.Kind != p.Kind {
		return m.cfg.Self.Kind == signaling.KindTab
	}
	return m.cfg.Self.ID < p.ID
}

// dial initiates a connection if the peer is needed and its backoff has expired.
func (m *Mesh) dial(now time.Duration, p *peer) {
	switch {
	case !p.needed || p.webrtc != nil || now < p.dialAt:
	case p.throttled && m.atDialLimit(now):
		p.dialAt = now + dialPollInterval
	default:
		m.initiate(now, p)
	}
}

// initiate sends an offer to a peer that has no connection, or asks the peer for an offer.
func (m *Mesh) initiate(now time.Duration, p *peer) {
	switch {
	case !m.started() || !p.listed || p.webrtc != nil:
	case m.cfg.NoWebRTC || p.noWebRTC:
		p.dialAt = never
	case m.offers(p):
		p.dialingUntil = now + requestAfter
		// Using the clock keeps the number increasing even if the peer was forgotten since the last offer.
		p.offerNumber = max(p.offerNumber+1, uint32(now/time.Millisecond))
		m.connectTo(now, p, nil)
	default:
		m.signal(p.Peer, signal{Kind: signalRequest})
		p.dialAt, p.dialingUntil = now+requestAfter, now+requestAfter
	}
}

// dialNow resets the backoff and dials. It abandons a connection attempt that is older than requestAfter.
func (m *Mesh) dialNow(now time.Duration, p *peer) {
	if l := p.webrtc; l != nil && !l.isOpen && now-l.since >= requestAfter {
		m.closeLink(now, l, errors.New("another connection is tried"))
	}
	p.failures, p.dialAt = 0, now
	m.dial(now, p)
}

// backOff sets the time of the next dial after a connection has ended.
func (m *Mesh) backOff(now time.Duration, l *link) {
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

// connectTo creates a connection that answers offer, or that makes an offer if offer is nil.
func (m *Mesh) connectTo(now time.Duration, p *peer, offer *signal) {
	l := m.newLink(now, p, WebRTC)
	l.signals = make(chan signal, maxSignals)
	l.liveness.deadline = now + connectTimeout
	if offer == nil {
		l.liveness.deadline = now + min(offerTimeout<<min(p.failures, 2), connectTimeout)
	}
	number := p.offerNumber
	on := func(f func(now time.Duration)) {
		m.do(func(now time.Duration) {
			if l.current() {
				f(now)
			}
		})
	}
	c, err := m.cfg.Network.Connect(m.iceServers, m.cfg.Loopback, Callbacks{
		Candidate: func(candidate string) {
			on(func(time.Duration) {
				m.signal(p.Peer, signal{Kind: signalCandidate, Number: number, Text: candidate})
			})
		},
		Opened: func() {
			on(func(now time.Duration) {
				if !l.ready {
					l.start(now)
				}
			})
		},
		Received: func(message []byte) { m.handleMessage(l, message) },
		State: func(state string) {
			on(func(now time.Duration) {
				switch state {
				case "disconnected": // the connection may still recover
					l.sendPing(now, retryPingTimeout)
				case "failed":
					m.closeLink(now, l, errors.New("no network path to the peer works"))
				}
			})
		},
		Ended: func() { on(func(now time.Duration) { m.closeLink(now, l, errEnded) }) },
	})
	if err != nil {
		m.cfg.Logger.Warn("no connection", "peer", p.ID, "error", err)
		m.backOff(now, l)
		return
	}
	l.channel, l.postUnordered, p.webrtc = c, c.PostUnordered, l
	if offer != nil {
		l.signals <- *offer
	}
	go m.negotiate(l, c, number, offer == nil)
}

// negotiate exchanges session descriptions and ICE candidates with the peer until the link closes.
func (m *Mesh) negotiate(l *link, c Connection, number uint32, offers bool) {
	describe := func(kind, offer string) error {
		description, err := c.Describe(offer)
		if err != nil {
			return err
		}
		m.do(func(time.Duration) {
			err = m.signal(l.peer.Peer, signal{Kind: kind, Number: number, Text: description})
		})
		if err != nil {
			return err
		}
		return c.Start()
	}
	err := func() (err error) {
		defer func() {
			if p := recover(); p != nil { // a panic in pion must not crash the program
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
				err = c.Accept(s.Text)
			case signalCandidate:
				if err := c.AddCandidate(s.Text); err != nil { // for example, an unsupported address family
					m.cfg.Logger.Debug("candidate refused", "peer", l.peer.ID, "error", err)
				}
			}
		}
		return err
	}()
	if err != nil {
		m.do(func(now time.Duration) { m.closeLink(now, l, fmt.Errorf("no connection: %w", err)) })
	}
}

// signal sends a signal through the signaling server. The caller holds mu.
func (m *Mesh) signal(to Peer, s signal) error {
	s.To = to.Incarnation
	payload, err := json.Marshal(s)
	if err == nil {
		err = m.client.Send(to.ID.String(), payload)
	}
	return err
}

// handleSignal handles a decrypted signal. The signaling server may replay old ones.
func (m *Mesh) handleSignal(now time.Duration, from Peer, payload []byte) {
	var s signal
	if err := json.Unmarshal(payload, &s); err != nil || s.To != m.cfg.Self.Incarnation {
		return
	}
	if from.ID == m.cfg.Self.ID {
		m.handleOwnSignal(from, s)
		return
	}
	p := m.peers[from]
	if p == nil || !m.started() {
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
			m.closeLink(now, l, errors.New("the peer has no WebRTC"))
		}
	case signalRequest:
		if m.offers(p) {
			if l != nil && l.isOpen && now-l.since >= requestAfter {
				m.closeLink(now, l, errors.New("the peer has lost the connection"))
			}
			m.dialNow(now, p)
			m.initiate(now, p) // even if the peer is not needed, or dials are throttled
		}
	case signalOffer:
		if m.offers(p) || s.Number <= p.offerNumber {
			return
		}
		if l != nil {
			m.closeLink(now, l, errors.New("the peer made a new connection"))
		}
		if m.peers[from] == p { // closeLink forgets a peer that is unlisted and has no other link
			p.offerNumber = s.Number
			m.connectTo(now, p, &s)
		}
	case signalAnswer, signalCandidate:
		if l == nil || s.Number != p.offerNumber || s.Kind == signalAnswer && (l.answered || !m.offers(p)) {
			return
		}
		if s.Kind == signalAnswer {
			l.answered = true
			l.liveness.deadline = now + connectTimeout
		}
		select {
		case l.signals <- s:
		default:
		}
	}
}
