package mesh

import (
	crand "crypto/rand"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"time"
)

// This file detects that the same server is already running elsewhere.
//
// That cannot happen within one browser, where the storage has a single owner, but users can copy a browser profile
// or a data directory. The copy lacks the votes and entries that the original has acknowledged since, so it could
// violate Raft's safety, and its messages would look valid.
//
// A server therefore connects to nobody until the signaling server has listed the room's peers. If the list includes an
// older incarnation of the same server, at that time or later, the newer incarnation sends the older one a challenge. A
// valid response stops the newer incarnation.
//
// The signaling server may list incarnations that no longer exist, which delays the start by at most startTimeout. If
// the signaling server is unreachable, the tabs of one browser connect after the same timeout.

// startTimeout limits the wait for the room's list of peers.
const startTimeout = 2 * time.Second

// NewIncarnation returns the ID of an incarnation that starts now: 12 hex digits of Unix milliseconds, then 4 random
// ones. So later incarnations sort higher.
func NewIncarnation(random uint64) string {
	return fmt.Sprintf("%012x%04x", time.Now().UnixMilli(), uint16(random))
}

// newChallenge returns a random challenge. It must be unpredictable, so it does not come from Config.Rand.
func newChallenge() string {
	b := make([]byte, 16)
	crand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// started reports whether this server has started connecting to others.
func (m *Mesh) started() bool { return m.startAt == never }

// startIfUnique starts connecting unless an older incarnation of this server is listed.
func (m *Mesh) startIfUnique(now time.Duration) {
	if len(m.challenges) == 0 {
		m.start(now)
	}
}

// start connects to the other servers.
func (m *Mesh) start(now time.Duration) {
	if m.started() {
		return
	}
	m.startAt = never
	if m.cfg.Broadcaster != nil {
		m.releaseLive = m.cfg.Broadcaster.Live(m.cfg.Self.key())
	}
	m.openRoomChannel()
	for _, p := range m.peers {
		m.dial(now, p)
	}
}

// challenge asks another incarnation of this server, if it is older, to prove that it is running.
func (m *Mesh) challenge(q Peer) {
	if q.Incarnation < m.cfg.Self.Incarnation && len(m.challenges) < maxPeers {
		m.challenges[q.Incarnation] = newChallenge()
		m.signal(q, signal{Kind: signalProve, Text: m.challenges[q.Incarnation]})
	}
}

// handleOwnSignal handles a signal from another incarnation of this server, or from an impostor with its ID.
func (m *Mesh) handleOwnSignal(from Peer, s signal) {
	switch challenge := m.challenges[from.Incarnation]; {
	case s.Kind == signalProve && from.Incarnation > m.cfg.Self.Incarnation:
		go func() {
			code, err := m.prove(s.Text, m.cfg.Self)
			if err != nil {
				m.cfg.Logger.Warn("this server cannot prove who it is", "error", err)
				return
			}
			m.do(func(time.Duration) { m.signal(from, signal{Kind: signalProof, Text: code}) })
		}()
	case s.Kind == signalProof && challenge != "":
		go func() {
			code, err := m.prove(challenge, from)
			if err == nil && subtle.ConstantTimeCompare([]byte(code), []byte(s.Text)) == 1 {
				m.do(func(time.Duration) { m.emit(Event{Kind: Duplicate, Peer: from}) })
			}
		}()
	}
}

// prove computes the given incarnation's expected response to a challenge. It may block on storage.
func (m *Mesh) prove(challenge string, responder Peer) (code string, err error) {
	if m.cfg.Prove == nil {
		return "", nil
	}
	b, err := m.cfg.Prove(challenge + responder.Incarnation)
	return hex.EncodeToString(b), err
}
