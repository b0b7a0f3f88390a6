package tab

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/lineage"
	"tabraft/raft/node"
	"tabraft/raft/wire"
	"tabraft/wasm/tab/view"
)

// Servers send each other digests of their state, for display, quorum.go and conflict.go. Digests never reach the Raft
// core. A server broadcasts a digest soon after a change, and every digestIdle otherwise, unless the room is quiet (see
// quiet.go). Lost digests are not retransmitted.
//
// In a large room digests would dominate the traffic, so only voters exchange them at this rate, and the other
// servers get them less often.
//
// A digest also carries the node's storage watermarks, which reveal storage that has been rolled back. So a newly
// connected server gets a digest immediately.

const (
	// digestGap is the shortest time between two digests of one server.
	digestGap = 200 * time.Millisecond
	// In a large room, the time between two broadcasts is gapPerPeer times the number of receivers. Voters still hear
	// of each other's changes sooner.
	gapPerPeer = 30 * time.Millisecond
	// digestAfter delays the digest after a change, because elections and commits cause bursts of changes and need
	// the CPU.
	digestAfter = 50 * time.Millisecond
	// digestIdle is the interval between digests when nothing changes. In a large room it is idlePerPeer for each
	// other server, up to maxDigestIdle, which is less than view.StaleAfter.
	digestIdle    = 2 * time.Second
	idlePerPeer   = 130 * time.Millisecond
	maxDigestIdle = 4 * time.Second
	// maxKnown limits the number of servers that telemetry tracks.
	maxKnown = 128
)

// The first byte of the frames that bypass the node: see frames.go.
const (
	frameDigest       = 'd' // a digest follows
	frameCampaign     = 'c' // makes the receiver's election timeout expire
	frameForceCluster = 'f' // makes the receiver force a new cluster, or forward the request if an ID follows
	frameUpgrade      = 'u' // asks the leader to upgrade the cluster: see upgrade.go
	frameHubPoll      = 'a' // asks a hub for frameHubReport: see hubs.go
	frameHubReport    = 'o' // the digests that a hub has received
	frameChoose       = 'k' // asks the receiver to keep its history, and to discard those that follow: see choose.go
	frameDiscard      = 'x' // stops the receiver in favor of the history that follows
	frameRead         = 'r' // asks for a framePart of the receiver's store: see read_history.go
	framePart         = 'p'
)

// roomProtocol is the number of the protocol between the servers of a room, which is in each digest. A server refuses
// the pages and peers of releases that cannot run beside its own: see wire.CheckProtocol.
const roomProtocol = 3

// A digest is the status report that a server sends to the other servers. It is encoded as the byte frameDigest
// followed by JSON.
type digest struct {
	summary
	Protocol      int     `json:"protocol"` // see roomProtocol
	Lesson        *lesson `json:"lesson"`
	StorageReport string  `json:"traces"`
	// Name is the display name that a user gave to the server, if any.
	Name string `json:"name,omitempty"`
	// Connected is the number of connected servers.
	Connected int `json:"connected,omitempty"`
	// Election describes the last election that the server witnessed, but only if the server won it.
	Election *view.Election `json:"election,omitempty"`
	// Device is the server's Config.Device, and Leaving is set after Resign.
	Device  raft.ID `json:"device,omitempty"`
	Leaving bool    `json:"leaving,omitempty"`
	// Cluster is the ID of the server's cluster. History is set while a server of another cluster is connected, and
	// Configuration, in hex, while no leader is known.
	Cluster       uint64          `json:"cluster,omitempty"`
	History       *lineage.Record `json:"history,omitempty"`
	Configuration string          `json:"configuration,omitempty"`
	// InApplication is set by a page that has called join(): see present.go.
	InApplication bool `json:"inApplication,omitempty"`
	// Rotations lists the room's links that the server knows of: see rotations.go.
	Rotations string `json:"rotations,omitempty"`
	// Activity is the server's step toward a quiet room.
	Activity activity `json:"activity,omitempty"`
}

// summary is the part of a digest that a hub forwards, along with the name and the device.
type summary struct {
	view.Standing
	LastTerm uint64 `json:"lastTerm"` // term of the log's last entry
	Version  uint8  `json:"version"`  // the newest command version that the server supports
}

func (s summary) last() raft.Position { return raft.Position{Term: s.LastTerm, Index: s.LastIndex} }

// configuration decodes the field Configuration.
func (d digest) configuration() (raft.Configuration, error) {
	encoded, _ := hex.DecodeString(d.Configuration)
	return raft.DecodeConfiguration(encoded)
}

func (d digest) frame() []byte { return jsonFrame(frameDigest, d) }

func jsonFrame(kind byte, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // this type always marshals
	}
	return append([]byte{kind}, text...)
}

// telemetry sends this server's status digests, and keeps the latest digest of each other server.
type telemetry struct {
	clock node.Clock
	// own returns the digest of this server.
	own func() digest
	// send sends a frame to all connected servers if toAll is set, and otherwise only from a voter to the other voters.
	// It does not block, and may drop the frame. It returns the number of other servers in the room.
	send  func(frame []byte, toAll bool) int
	timer node.Timer

	mu       sync.Mutex
	others   map[raft.ID]*peerReport
	opened   bool          // true between open and close
	toAll    digest        // the last digest sent to all servers
	toVoters digest        // the last digest sent to the voters
	sentAt   time.Duration // when toAll was sent
	gap      time.Duration // minimum time from sentAt to the next broadcast
	idle     time.Duration // maximum time from sentAt to the next broadcast
	firedAt  time.Duration // when the timer last fired
	dueAt    time.Duration // when the timer is to fire; 0 if it is not set
	// isChanged is set once telemetry.changed has scheduled a digest, and is cleared when the timer fires.
	isChanged bool
	// The reports of quietPeers do not age, because those servers send a digest only after a change. This server does
	// the same while onlyChanges is set.
	quietPeers  []raft.ID
	onlyChanges bool
	step        activity // the last argument of setQuiet
}

// peerReport is the latest digest of another server.
type peerReport struct {
	digest digest
	frame  []byte        // the encoded digest
	rate   float64       // entries applied per second, between the last two digests
	at     time.Duration // when the digest arrived; 0 if there is none
	via    raft.ID       // the hub that forwarded the digest; None if it came directly
}

func newTelemetry(clock node.Clock, own func() digest, send func(frame []byte, toAll bool) int) *telemetry {
	t := &telemetry{clock: clock, own: own, send: send, others: map[raft.ID]*peerReport{}, idle: digestIdle}
	t.timer = clock.Timer(t.report)
	return t
}

// open starts sending digests.
func (t *telemetry) open() {
	t.mu.Lock()
	t.opened = true
	t.mu.Unlock()
	t.changed()
}

// changed schedules a digest. It is called when this server's status may have changed.
func (t *telemetry) changed() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.opened && !t.isChanged { // skip repeated calls, because reading the clock is slow
		t.isChanged = true
		t.arm(max(t.firedAt+digestGap, t.clock.Now()+digestAfter))
	}
}

// setQuiet sets quietPeers and onlyChanges, and announces a new step at once.
func (t *telemetry) setQuiet(step activity, peers []raft.ID, onlyChanges bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refresh(t.quietPeers...)
	if step != t.step || onlyChanges != t.onlyChanges {
		t.arm(t.clock.Now())
	}
	t.step, t.quietPeers, t.onlyChanges = step, peers, onlyChanges
}

// refresh makes the reports of the given servers current, if they are quietPeers. The caller holds mu.
func (t *telemetry) refresh(ids ...raft.ID) {
	for _, id := range ids {
		if k := t.others[id]; k != nil && slices.Contains(t.quietPeers, id) {
			k.at = t.clock.Now()
		}
	}
}

// close stops sending digests.
func (t *telemetry) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.opened = false
	t.timer.Stop()
}

// arm sets the timer to fire at the given time, unless it is already set to fire earlier.
func (t *telemetry) arm(at time.Duration) {
	if t.opened && (t.dueAt == 0 || at < t.dueAt) {
		t.dueAt = max(at, 1)
		t.timer.Reset(at)
	}
}

// report sends this server's digest if one is due, and sets the timer again. It is called when the timer fires.
func (t *telemetry) report() {
	d := t.own() // called without t.mu, because own waits for the node, which calls telemetry.changed
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	t.firedAt, t.dueAt, t.isChanged = now, 0, false
	switch since := now - t.sentAt; {
	case !t.opened:
	case since >= t.idle, d != t.toAll && since >= t.gap, d.Lesson != t.toAll.Lesson, d.Activity != t.toAll.Activity:
		others := t.send(d.frame(), true)
		t.toAll, t.sentAt, t.gap = d, now, 0
		t.idle = min(max(digestIdle, time.Duration(others)*idlePerPeer), maxDigestIdle)
		if others >= smallRoom {
			t.gap = min(time.Duration(others)*gapPerPeer, digestIdle)
		}
	case d != t.toVoters:
		t.send(d.frame(), false)
	}
	t.toVoters = d
	if d != t.toAll {
		t.arm(t.sentAt + t.gap)
	}
	if !t.onlyChanges {
		t.arm(t.sentAt + t.idle)
	}
}

// receive decodes and records another server's digest, unless that server must be refused: see wire.CheckProtocol.
func (t *telemetry) receive(from raft.ID, frame []byte) (d digest, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.others[from]
	if k != nil && bytes.Equal(frame, k.frame) { // the common case in an idle room
		d = k.digest
	} else if err := json.Unmarshal(frame[1:], &d); err != nil {
		return d, err
	}
	if err := wire.CheckProtocol(roomProtocol, d.Protocol); err != nil {
		return d, err
	}
	t.record(from, d).frame = frame
	return d, nil
}

// receiveVia records the digests that a hub has forwarded. They replace all previously forwarded digests.
func (t *telemetry) receiveVia(hub raft.ID, digests map[raft.ID]digest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, d := range digests {
		t.record(id, d).via = hub
	}
	maps.DeleteFunc(t.others, func(id raft.ID, k *peerReport) bool {
		_, isTold := digests[id]
		return k.via != raft.None && !isTold
	})
}

// record records a server's digest. The caller holds mu.
func (t *telemetry) record(from raft.ID, d digest) *peerReport {
	k := t.others[from]
	if k == nil {
		if len(t.others) >= maxKnown {
			clear(t.others) // connected servers send another digest soon
		}
		k = &peerReport{}
		t.others[from] = k
	}
	now := t.clock.Now()
	k.rate = 0
	if k.at > 0 && now > k.at && d.LastApplied > k.digest.LastApplied {
		k.rate = math.Round(float64(d.LastApplied-k.digest.LastApplied) / (now - k.at).Seconds())
	}
	*k = peerReport{digest: d, rate: k.rate, at: now}
	view.GiveName(from, d.Name)
	return k
}

// reportOf returns a server's latest report, or the zero value.
func (t *telemetry) reportOf(id raft.ID) peerReport {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refresh(id)
	if k := t.others[id]; k != nil {
		return *k
	}
	return peerReport{}
}

// reports returns the other servers' reports, for display.
func (t *telemetry) reports() map[raft.ID]view.Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refresh(t.quietPeers...)
	out := make(map[raft.ID]view.Report, len(t.others))
	for id, k := range t.others {
		if k.at > 0 {
			out[id] = view.Report{Standing: k.digest.Standing, At: k.at, Rate: k.rate, Via: k.via,
				Election: k.digest.Election, Device: k.digest.Device}
		}
	}
	return out
}
