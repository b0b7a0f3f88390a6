//go:build !js

package signaling

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"hash/fnv"
	"time"
)

// A Bus carries messages between the machines that run a [Server]. It may lose messages, but delivers the messages of
// each sender in order.
type Bus interface {
	// Listen calls receive, from one goroutine, with each message that is broadcast or sent to name.
	Listen(name string, receive func(message []byte)) error
	// Send sends a message to one machine, or to all others if to is empty.
	Send(to string, message []byte) error
	// IsConnected reports whether messages can be sent at present.
	IsConnected() bool
	// Close flushes pending messages and disconnects.
	Close()
}

// Timing and limits of the protocol between machines.
const (
	// HeartbeatInterval is the time between two heartbeats of a machine.
	HeartbeatInterval = 500 * time.Millisecond
	// MachineTimeout is how long a machine may be silent before its clients are removed from their rooms. It is
	// checked at each heartbeat, so a failure is detected within 2.75 s.
	MachineTimeout = 2250 * time.Millisecond
	// maxNotices limits the queue of outgoing notices. Further notices are dropped, and the checksum in the next
	// heartbeat makes the other machines resynchronize.
	maxNotices = 1 << 14
	// connsPerNotice is the number of connections in one list notice. It keeps the notice well below the 1 MB limit of
	// NATS.
	connsPerNotice = 1000
)

// connInfo describes a client connection to other machines.
type connInfo struct {
	Room string `json:"room"`
	Peer Peer   `json:"peer"`
	// Socket identifies the connection by 16 random hex digits. A peer has several connections if it reconnects
	// before the old one has closed.
	Socket string `json:"socket"`
}

func newSocketID() string {
	var b [8]byte
	rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// hash returns a hash of p. The XOR of these hashes is a checksum of a machine's connections.
func (p *connInfo) hash() uint64 {
	h := fnv.New64a()
	for _, s := range []string{p.Room, p.Peer.ID, p.Peer.Incarnation, p.Socket} {
		h.Write([]byte(s))
	}
	return h.Sum64()
}

// A notice is a message from one machine to another machine, or to all.
type notice struct {
	From string     `json:"from"`
	Kind noticeKind `json:"kind"`

	Checksum uint64 `json:"sum,omitempty"` // set in a heartbeat
	// Conns has many connections in a list notice, and one in a joined, left or signal notice.
	Conns []connInfo `json:"people,omitempty"`
	// A list notice covers the rooms whose token is in the range After < token <= Upto.
	After   string          `json:"after,omitempty"`
	Upto    string          `json:"upto,omitempty"`
	Message json.RawMessage `json:"message,omitempty"` // what a signal notice relays to the connection in Conns

	to *machine // nil for a broadcast
}

type noticeKind string

// The kinds of notices.
const (
	noticeHeartbeat   noticeKind = "beat"   // the sender is alive; carries the checksum of its connections
	noticeRequestList noticeKind = "ask"    // requests the receiver's list, because its checksum differs
	noticeList        noticeKind = "people" // the sender's connections
	noticeJoined      noticeKind = "came"   // a client has connected to the sender
	noticeLeft        noticeKind = "went"   // a client has disconnected
	noticeSignal      noticeKind = "signal" // asks the receiver to relay Message to a client
	noticeBye         noticeKind = "bye"    // the sender is shutting down, and all its clients have left
)
