package meshtest

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"tabraft/signaling"
)

// Network simulates a signaling server and the WebRTC connections between hosts.
type Network struct {
	// LosesSignal, if set, reports whether the signaling server drops a payload. Set it before starting a host.
	LosesSignal func(from signaling.Peer, payload []byte) bool

	dataChannels *Browser // carries the messages of data channels

	mu          sync.Mutex
	unreachable bool      // whether the signaling server is unreachable
	sockets     []*Socket // all clients that are not closed
	present     []*Socket // the clients that are in a room
	connections map[string]*connection
	made        int
}

// NewNetwork returns a network without hosts, whose signaling server runs.
func NewNetwork() *Network {
	return &Network{dataChannels: NewBrowser(), connections: map[string]*connection{}}
}

func (n *Network) locked(do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	do()
}

// Made returns the number of connection ends that hosts have created so far.
func (n *Network) Made() (made int) {
	n.locked(func() { made = n.made })
	return made
}

// A Host is a server's access to a Network. It implements mesh.Network. The methods of the embedded Tab delay, freeze
// or cut the host's data channels, but do not affect signaling.
type Host struct {
	*Tab
	network *Network
}

// Host adds a host to the network.
func (n *Network) Host() *Host { return &Host{n.dataChannels.Tab(), n} }

// Connection and Callbacks are the same types as in package mesh.
type (
	Connection = interface {
		Channel
		PostUnordered(message []byte) error
		Describe(offer string) (description string, err error)
		Start() error
		Accept(answer string) error
		AddCandidate(text string) error
	}
	Callbacks = struct {
		Candidate func(text string)
		Opened    func()
		Received  func(message []byte)
		State     func(state string)
		Ended     func()
	}
)

// connection is one end of a WebRTC connection. Its name serves as its session description. Network.mu guards all
// fields.
type connection struct {
	host               *Host
	callbacks          Callbacks
	name, remote       string
	started            bool
	partner            *connection
	ordered, unordered Channel
}

// Connect implements mesh.Network.
func (h *Host) Connect(_ []signaling.ICEServer, _ bool, callbacks Callbacks) (Connection, error) {
	c, n := &connection{host: h, callbacks: callbacks}, h.network
	n.locked(func() {
		n.made++
		c.name = fmt.Sprint("connection ", n.made)
		n.connections[c.name] = c
	})
	return c, nil
}

func (c *connection) Describe(offer string) (string, error) {
	time.Sleep(time.Millisecond)
	return c.name, c.set(func() { c.remote = offer })
}

func (c *connection) Start() error {
	c.callbacks.Candidate("an address")
	return c.set(func() { c.started = true })
}

func (c *connection) Accept(answer string) error { return c.set(func() { c.remote = answer }) }

func (c *connection) AddCandidate(string) error { return nil }

// set changes a connection. Once both ends have each other's session description, it opens their channels.
func (c *connection) set(change func()) (err error) {
	n := c.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.partner != nil {
		return errors.New("the connection is already established")
	}
	change()
	o := n.connections[c.remote]
	if o == nil || !o.started || !c.started || o.remote != c.name || n.connections[c.name] == nil {
		return nil
	}
	c.partner, o.partner = o, c
	for _, end := range []*connection{c, o} {
		if end.ordered, err = end.host.Open(c.name, end.callbacks.Received); err != nil {
			return err
		}
		if end.unordered, err = end.host.Open(c.name+" unordered", end.callbacks.Received); err != nil {
			return err
		}
		time.AfterFunc(5*time.Millisecond, end.callbacks.Opened)
	}
	return nil
}

func (c *connection) Post(message []byte) error {
	var ordered Channel
	c.host.network.locked(func() { ordered = c.ordered })
	return ordered.Post(message)
}

func (c *connection) PostUnordered(message []byte) error { return c.unordered.Post(message) }

func (c *connection) Close() <-chan struct{} {
	c.host.network.locked(func() {
		delete(c.host.network.connections, c.name)
		if c.ordered != nil {
			c.ordered.Close()
			c.unordered.Close()
		}
		if c.partner != nil && !c.host.Unreachable() {
			time.AfterFunc(10*time.Millisecond, c.partner.callbacks.Ended)
		}
	})
	return nil
}
