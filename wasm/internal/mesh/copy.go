package mesh

import (
	crand "crypto/rand"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"time"
)

// copy.go: finds out whether this server already runs elsewhere.
//
// Within one browser this is impossible, since the storage has one owner. But people can copy a
// browser's profile, or the directory of a native server. The copy does not know the votes and
// entries that the original has acknowledged since. It could break what the cluster agreed on, and
// no member could tell by its messages.
//
// So a server makes no connection until signaling has listed the others. If an older run of the
// same server is among them, then or later, this run asks the older one for a proof, sealed with
// the room's key. When the proof comes, this run ends.
//
// The signaling server can list runs that do not exist. This delays a server by beginWithin at
// most. If the signaling server cannot be reached, the tabs of a browser connect without it after
// the same time.

// beginWithin is how long a server waits at most for the list of the others.
const beginWithin = 2 * time.Second

// NewIncarnation returns the name of a run that begins now. Later runs have higher names: 12 hex
// digits are the time in milliseconds, 4 are from the random number.
func NewIncarnation(random uint64) string {
	return fmt.Sprintf("%012x%04x", time.Now().UnixMilli(), uint16(random))
}

// newChallenge returns a value that nobody can predict, so it does not come from Config.Rand.
func newChallenge() string {
	b := make([]byte, 16)
	crand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// begun reports whether this server connects to others already.
func (m *Mesh) begun() bool { return m.beginAt == never }

// beginIfOnly begins if signaling lists no older run of this server.
func (m *Mesh) beginIfOnly(now time.Duration) {
	if len(m.olderRuns) == 0 {
		m.begin(now)
	}
}

// begin connects to the other servers.
func (m *Mesh) begin(now time.Duration) {
	if m.begun() {
		return
	}
	m.beginAt = never
	if m.cfg.Broadcaster != nil {
		m.over = m.cfg.Broadcaster.Live(m.cfg.Self.run())
	}
	m.openRoomChannel()
	for _, p := range m.peers {
		m.dial(now, p)
	}
}

// questionRun asks another run of this server for a proof, if the other run is older.
func (m *Mesh) questionRun(q Peer) {
	if q.Incarnation < m.cfg.Self.Incarnation && len(m.olderRuns) < maxPeers {
		m.olderRuns[q.Incarnation] = newChallenge()
		m.signal(q, signal{Kind: signalProve, Text: m.olderRuns[q.Incarnation]})
	}
}

// hearOwnRun takes a signal that another run of this server sent, or somebody under its name.
func (m *Mesh) hearOwnRun(from Peer, s signal) {
	switch question := m.olderRuns[from.Incarnation]; {
	case s.Kind == signalProve && from.Incarnation > m.cfg.Self.Incarnation:
		go func() {
			code, err := m.prove(s.Text, m.cfg.Self)
			if err != nil {
				m.cfg.Logger.Warn("this server cannot prove who it is", "error", err)
				return
			}
			m.do(func(time.Duration) { m.signal(from, signal{Kind: signalProof, Text: code}) })
		}()
	case s.Kind == signalProof && question != "":
		go func() {
			code, err := m.prove(question, from)
			if err == nil && subtle.ConstantTimeCompare([]byte(code), []byte(s.Text)) == 1 {
				m.do(func(time.Duration) { m.emit(Event{Kind: Duplicate, Peer: from}) })
			}
		}()
	}
}

// prove returns the answer to a question that was asked of one run of this server. It may wait for
// the storage.
func (m *Mesh) prove(question string, run Peer) (code string, err error) {
	if m.cfg.Prove == nil {
		return "", nil
	}
	b, err := m.cfg.Prove(question + run.Incarnation)
	return hex.EncodeToString(b), err
}
