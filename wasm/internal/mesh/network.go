package mesh

import (
	"tabraft/signaling"
	"tabraft/signaling/client"
)

// Network is the mesh's access to other computers. Package meshtest simulates it. The types in its methods are
// aliases, so that meshtest can name them without importing this package, whose tests import meshtest.
type Network interface {
	// Connect creates one end of a WebRTC connection. The parameter loopback is Config.Loopback.
	Connect(servers []signaling.ICEServer, loopback bool, r Callbacks) (Connection, error)
	// Signal starts a signaling client.
	Signal(client.Config) Signaler
}

// Signaler is the part of the signaling client that the mesh uses.
type Signaler = interface {
	Send(to string, payload []byte) error
	Retry()
	Close()
}

// Connection is a WebRTC connection with an ordered and an unordered data channel. pion.go implements it for native
// processes, and pion_js.go for browsers.
type Connection = interface {
	Channel
	// PostUnordered sends a message on the unordered channel.
	PostUnordered(message []byte) error
	// Describe creates the answer to offer, or a new offer if offer is empty.
	Describe(offer string) (description string, err error)
	// Start sets the result of Describe as the local description, which starts ICE gathering.
	Start() error
	Accept(answer string) error
	AddCandidate(text string) error
}

// Callbacks receive the events of a Connection, from any goroutine. They do not block.
type Callbacks = struct {
	Candidate func(text string)
	Opened    func()
	Received  func(message []byte) // takes ownership of message, which is nil for a text message
	State     func(state string)   // a value of RTCPeerConnection.connectionState
	Ended     func()
}

type realNetwork struct{}

func (realNetwork) Connect(servers []signaling.ICEServer, loopback bool, r Callbacks) (Connection, error) {
	return newConnection(servers, loopback, r)
}

func (realNetwork) Signal(cfg client.Config) Signaler { return client.Start(cfg) }
