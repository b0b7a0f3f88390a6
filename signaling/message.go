package signaling

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Version is the protocol version that a hello must name.
const Version = 1

// Path is where the server listens for WebSockets.
const Path = "/signal"

// Type says what a message means; see the package comment.
type Type string

// The types of messages.
const (
	TypeWelcome Type = "welcome"
	TypeJoined  Type = "joined"
	TypeLeft    Type = "left"
	TypeICE     Type = "ice"
	TypeSignal  Type = "signal"
	TypePing    Type = "ping"
	TypePong    Type = "pong"
	TypeError   Type = "error"
)

// Kind is the kind of program that a peer runs in.
type Kind string

// The kinds of peers.
const (
	KindTab    Kind = "tab"
	KindNative Kind = "native"
	// The pages of a class: see the package comment.
	KindTeacher Kind = "teacher"
	KindStudent Kind = "student"
)

// inClass reports whether peers of this kind belong to a class rather than a room.
func (k Kind) inClass() bool { return k == KindTeacher || k == KindStudent }

// canSee reports whether peers of these kinds are listed to each other and can exchange signals.
func (k Kind) canSee(other Kind) bool {
	return k.inClass() == other.inClass() && (!k.inClass() || k != other)
}

// Peer identifies one incarnation of a server.
type Peer struct {
	ID          string `json:"id"`          // 16 hex digits, not all zero: the server's identity
	Incarnation string `json:"incarnation"` // 16 hex digits, not all zero: changes with each restart
	Kind        Kind   `json:"kind"`
}

// Check returns nil if p is well formed.
func (p Peer) Check() error {
	switch {
	case !ValidID(p.ID):
		return errors.New("peer.id must be 16 lower-case hex digits, not all zero")
	case !ValidID(p.Incarnation):
		return errors.New("peer.incarnation must be 16 lower-case hex digits, not all zero")
	case p.Kind != KindTab && p.Kind != KindNative && !p.Kind.inClass():
		return errors.New(`peer.kind must be "tab", "native", "teacher" or "student"`)
	}
	return nil
}

// ICEServer is a STUN or TURN server, in the shape RTCPeerConnection takes.
type ICEServer struct {
	URLs       []string `json:"urls"`
	Username   string   `json:"username,omitempty"`
	Credential string   `json:"credential,omitempty"`
}

// Message is any message of the protocol. Its Type determines which fields are set.
type Message struct {
	Type    Type        `json:"type"`
	Peer    *Peer       `json:"peer,omitempty"`    // set in joined, left, and a signal from the server
	Peers   []Peer      `json:"peers,omitzero"`    // set in welcome
	ICE     []ICEServer `json:"ice,omitzero"`      // set in welcome and ice
	To      string      `json:"to,omitempty"`      // the receiver's ID, in a signal from a client
	Payload []byte      `json:"payload,omitempty"` // set in signal; encrypted, at most MaxPayloadBytes before base64
	Code    Code        `json:"code,omitempty"`    // set in error
	Text    string      `json:"message,omitempty"` // set in error
}

// Encode returns the message as JSON.
func (m Message) Encode() []byte {
	b, err := json.Marshal(m)
	if err != nil {
		panic("signaling: a message of plain fields did not encode: " + err.Error())
	}
	return b
}

// Decode reads one message. It checks the size, the JSON, the type, and the form of the fields that
// the type needs. It does not check whether the message is allowed at this moment. The error is an
// *[Error] with [CodeTooLarge] or [CodeBadMessage].
func Decode(b []byte) (Message, error) {
	if len(b) > MaxMessageBytes {
		return Message{}, refuse(CodeTooLarge, "a message may have at most %d bytes", MaxMessageBytes)
	}
	var m Message
	if err := json.Unmarshal(b, &m); err != nil {
		return Message{}, refuse(CodeBadMessage, "not a JSON message of the protocol: %v", err)
	}
	if len(m.Payload) > MaxPayloadBytes {
		return Message{}, refuse(CodeTooLarge, "a payload may have at most %d bytes", MaxPayloadBytes)
	}
	if err := m.check(); err != nil {
		return Message{}, refuse(CodeBadMessage, "%v", err)
	}
	return m, nil
}

func (m Message) check() error {
	switch m.Type {
	case TypePing, TypePong, TypeError:
		return nil
	case TypeWelcome, TypeICE:
		if len(m.Peers) > MaxPeersPerRoom || len(m.ICE) > MaxICEServers {
			return fmt.Errorf("%s lists too many peers or ICE servers", m.Type)
		}
		for _, p := range m.Peers {
			if err := p.Check(); err != nil {
				return err
			}
		}
		return nil
	case TypeJoined, TypeLeft:
		if m.Peer == nil {
			return fmt.Errorf("%s needs a peer", m.Type)
		}
		return m.Peer.Check()
	case TypeSignal:
		if len(m.Payload) == 0 {
			return errors.New("signal needs a payload")
		}
		if m.Peer != nil {
			return m.Peer.Check()
		}
		if !ValidID(m.To) {
			return errors.New("signal.to must be an id, 16 lower-case hex digits")
		}
		return nil
	}
	return fmt.Errorf("unknown message type %.40q", string(m.Type))
}

// ValidID reports whether s is an id or incarnation: 16 lower-case hex digits, not all zero.
func ValidID(s string) bool { return len(s) == 16 && isHex(s) && s != "0000000000000000" }

// ValidToken reports whether s is a room's token: 32 lower-case hex digits.
func ValidToken(s string) bool { return len(s) == 32 && isHex(s) }

func isHex(s string) bool {
	for i := range len(s) {
		if c := s[i]; (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}
