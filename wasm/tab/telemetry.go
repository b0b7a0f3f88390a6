package tab

import (
	"bytes"
	"encoding/json"
	"maps"
	"math"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// telemetry.go: servers send one another digests of their state, for people to look at. Digests
// never reach the core. A server sends one to all connected servers soon after a change, and every
// digestIdle without one. A lost digest is not repeated.
//
// In a large room digests would be most of what servers do. There only the voters tell one another
// at this pace. All others get digests more rarely.
//
// A digest also carries the node's Traces, which show when storage has gone back in time. So a server
// that connects gets a digest at once.

const (
	// digestGap is the shortest time between two digests of one server.
	digestGap = 200 * time.Millisecond
	// In a large room, the time between two digests to all is gapShare times the number of receivers. Voters still
	// tell one another of a change sooner.
	gapShare = 30 * time.Millisecond
	// digestAfter is the time from a change to the digest of it. Elections and commits change more at once,
	// and need the processor.
	digestAfter = 50 * time.Millisecond
	// digestIdle is the time between two digests if nothing changes. In a large room it is digestShare for
	// each other server, up to digestRare. That is less than view.StaleAfter.
	digestIdle  = 2 * time.Second
	digestShare = 130 * time.Millisecond
	digestRare  = 4 * time.Second
	// maxKnown is how many servers telemetry knows at a time.
	maxKnown = 128
)

// The first byte of frames that are for people: see frames.go.
const (
	frameDigest    = 'd' // a digest follows
	frameCampaign  = 'c' // makes the server's election timeout pass
	frameFoundAnew = 'f' // makes the server found the room's cluster anew. An id may follow: then that server does it
	frameUpgrade   = 'u' // asks the leader to upgrade the cluster: see upgrade.go
	frameAskOthers = 'a' // asks a hub for frameOthers: see hubs.go
	frameOthers    = 'o' // what the other servers have told a hub
)

// digest is the report of a server about itself. Its frame is frameDigest and then JSON.
type digest struct {
	summary
	Lesson *lesson `json:"lesson"`
	Traces string  `json:"traces"`
	// Name is view.GivenName. Old programs neither tell nor read it.
	Name string `json:"name,omitempty"`
	// Connected is the number of servers that are connected. Old programs do not tell it.
	Connected int `json:"connected,omitempty"`
	// Election is set if the last election that the server witnessed is one that it won. Older versions omit it.
	Election *view.Election `json:"election,omitempty"`
}

// summary is the part of a digest that a hub passes on, besides the name.
type summary struct {
	view.Standing
	LastTerm uint64 `json:"lastTerm"` // of the log's last entry
	Version  uint8  `json:"version"`  // of the newest commands that the program knows; 0 in old programs
}

func (d digest) frame() []byte { return jsonFrame(frameDigest, d) }

func jsonFrame(kind byte, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // our own type
	}
	return append([]byte{kind}, text...)
}

// telemetry sends a server's digests and keeps those of the others.
type telemetry struct {
	clock node.Clock
	// own returns the digest of this server.
	own func() digest
	// send sends a frame to all connected servers, or only from a voter to the other voters. It may drop the
	// frame, and does not wait. It returns the number of other servers in the room.
	send  func(frame []byte, toAll bool) int
	timer node.Timer

	mu       sync.Mutex
	others   map[raft.ID]*known
	opened   bool          // and not closed
	toAll    digest        // the last one that all got
	toVoters digest        // the last one that the voters got
	sentAt   time.Duration // when toAll was sent
	gap      time.Duration // until all get a changed one
	idle     time.Duration // until it is sent again
	toldAt   time.Duration // when own was called last
	dueAt    time.Duration // when the timer is to fire; 0 if it is not set
}

// known is what this server knows about another one.
type known struct {
	digest digest
	frame  []byte        // that brought it
	rate   float64       // applied entries a second, between the last two digests
	at     time.Duration // when the digest came; 0 if none has come
	via    raft.ID       // the hub that has passed the digest on; None if it came directly
}

func newTelemetry(clock node.Clock, own func() digest, send func(frame []byte, toAll bool) int) *telemetry {
	t := &telemetry{clock: clock, own: own, send: send, others: map[raft.ID]*known{}, idle: digestIdle}
	t.timer = clock.Timer(t.report)
	return t
}

// open begins to send digests.
func (t *telemetry) open() {
	t.mu.Lock()
	t.opened = true
	t.mu.Unlock()
	t.changed()
}

// changed is called when the digest may have changed.
func (t *telemetry) changed() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.arm(max(t.toldAt+digestGap, t.clock.Now()+digestAfter))
}

// close ends the sending of digests.
func (t *telemetry) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.opened = false
	t.timer.Stop()
}

// arm sets the timer to a time, unless it fires earlier.
func (t *telemetry) arm(at time.Duration) {
	if t.opened && (t.dueAt == 0 || at < t.dueAt) {
		t.dueAt = max(at, 1)
		t.timer.Reset(at)
	}
}

// report is called when the timer fires.
func (t *telemetry) report() {
	d := t.own() // without the lock: the node calls changed
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	t.toldAt, t.dueAt = now, 0
	switch since := now - t.sentAt; {
	case !t.opened:
	case since >= t.idle || d != t.toAll && since >= t.gap || d.Lesson != t.toAll.Lesson:
		others := t.send(d.frame(), true)
		t.toAll, t.sentAt, t.gap = d, now, 0
		t.idle = min(max(digestIdle, time.Duration(others)*digestShare), digestRare)
		if others >= smallRoom {
			t.gap = min(time.Duration(others)*gapShare, digestIdle)
		}
	case d != t.toVoters:
		t.send(d.frame(), false)
	}
	if t.toVoters = d; d != t.toAll {
		t.arm(t.sentAt + t.gap)
	}
	t.arm(t.sentAt + t.idle)
}

// receive takes a digest of another server.
func (t *telemetry) receive(from raft.ID, frame []byte) (d digest, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.others[from]
	if k != nil && bytes.Equal(frame, k.frame) { // as most of them in an idle room
		d = k.digest
	} else if err := json.Unmarshal(frame[1:], &d); err != nil {
		return d, err
	}
	t.keep(from, d).frame = frame
	return d, nil
}

// receiveVia takes the digests that a hub has passed on. They replace all that came in this way before.
func (t *telemetry) receiveVia(hub raft.ID, digests map[raft.ID]digest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, d := range digests {
		t.keep(id, d).via = hub
	}
	maps.DeleteFunc(t.others, func(id raft.ID, k *known) bool {
		_, isTold := digests[id]
		return k.via != raft.None && !isTold
	})
}

// keep notes the digest of a server. The caller holds mu.
func (t *telemetry) keep(from raft.ID, d digest) *known {
	k := t.others[from]
	if k == nil {
		if len(t.others) >= maxKnown {
			clear(t.others) // connected servers send another digest soon
		}
		k = &known{}
		t.others[from] = k
	}
	now := t.clock.Now()
	k.rate = 0
	if k.at > 0 && now > k.at && d.LastApplied > k.digest.LastApplied {
		k.rate = math.Round(float64(d.LastApplied-k.digest.LastApplied) / (now - k.at).Seconds())
	}
	*k = known{digest: d, rate: k.rate, at: now}
	view.GiveName(from, d.Name)
	return k
}

// about returns what is known about a server.
func (t *telemetry) about(id raft.ID) known {
	t.mu.Lock()
	defer t.mu.Unlock()
	if k := t.others[id]; k != nil {
		return *k
	}
	return known{}
}

// reports returns what the other servers have told, for people.
func (t *telemetry) reports() map[raft.ID]view.Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make(map[raft.ID]view.Report, len(t.others))
	for id, k := range t.others {
		if k.at > 0 {
			out[id] = view.Report{Standing: k.digest.Standing, At: k.at, Rate: k.rate, Via: k.via,
				Election: k.digest.Election}
		}
	}
	return out
}
