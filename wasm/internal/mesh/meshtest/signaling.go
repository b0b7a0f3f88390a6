package meshtest

import (
	"errors"
	"slices"
	"time"

	"tabraft/signaling"
	"tabraft/signaling/client"
)

// Signaler is the same type as mesh.Signaler.
type Signaler = interface {
	Send(to string, payload []byte) error
	Retry()
	Close()
}

var errUnreachable = errors.New("signaling: the server is unreachable")

// A Socket is a client of the simulated signaling server. Network.mu guards it.
type Socket struct {
	network *Network
	cfg     client.Config
	calls   chan func(client.Handler) // pending calls of the handler; nil once the Socket is closed
}

// Signal implements mesh.Network. Each call of the handler takes a millisecond.
func (h *Host) Signal(cfg client.Config) Signaler {
	calls := make(chan func(client.Handler), 10_000)
	s := &Socket{network: h.network, cfg: cfg, calls: calls}
	go func() {
		for call := range calls {
			time.Sleep(time.Millisecond)
			call(cfg.Handler)
		}
	}()
	if cfg.URL == "" {
		calls <- func(h client.Handler) { h.Connection(false, client.ErrNoServer) }
		return s
	}
	h.network.locked(func() {
		h.network.sockets = append(h.network.sockets, s)
		s.enter()
	})
	return s
}

// SetUnreachable sets whether clients are unable to enter a room. Clients that are already in one stay there.
func (n *Network) SetUnreachable(unreachable bool) { n.locked(func() { n.unreachable = unreachable }) }

// StopSignaling ends the signaling server, which disconnects all clients.
func (n *Network) StopSignaling() {
	n.locked(func() {
		for _, s := range n.present {
			for range 2 { // the connection ends, and the attempt to reconnect fails
				s.calls <- func(h client.Handler) { h.Connection(false, errUnreachable) }
			}
		}
		n.unreachable, n.present = true, nil
	})
}

// StartSignaling undoes StopSignaling. The clients reconnect in the order in which they were started.
func (n *Network) StartSignaling() {
	n.locked(func() {
		n.unreachable = false
		for _, s := range n.sockets {
			s.enter()
		}
	})
}

// Retry enters the room if the client is not in it.
func (s *Socket) Retry() { s.network.locked(s.enter) }

func (s *Socket) enter() {
	n := s.network
	switch {
	case slices.Contains(n.present, s) || !slices.Contains(n.sockets, s):
	case n.unreachable:
		s.calls <- func(h client.Handler) { h.Connection(false, errUnreachable) }
	default:
		var peers []signaling.Peer
		for _, o := range s.others() {
			peers = append(peers, o.cfg.Peer)
			o.calls <- func(h client.Handler) { h.Joined(s.cfg.Peer) }
		}
		n.present = append(n.present, s)
		s.calls <- func(h client.Handler) {
			h.Connection(true, nil)
			h.Welcome(peers)
		}
	}
}

// others returns the other clients in the same room.
func (s *Socket) others() []*Socket {
	return slices.DeleteFunc(slices.Clone(s.network.present), func(o *Socket) bool {
		return o == s || o.cfg.Room != s.cfg.Room
	})
}

// Close leaves the room permanently.
func (s *Socket) Close() {
	s.network.locked(func() {
		s.leave()
		s.network.sockets = slices.DeleteFunc(s.network.sockets, func(o *Socket) bool { return o == s })
		if s.calls != nil {
			close(s.calls)
			s.calls = nil
		}
	})
}

// Leave reports to the others that the client has left the room, without notifying the client itself.
func (s *Socket) Leave() { s.network.locked(s.leave) }

func (s *Socket) leave() {
	if i := slices.Index(s.network.present, s); i >= 0 {
		s.network.present = slices.Delete(s.network.present, i, i+1)
		for _, o := range s.others() {
			o.calls <- func(h client.Handler) { h.Left(s.cfg.Peer) }
		}
	}
}

// Send sends a payload to all incarnations of a server.
func (s *Socket) Send(to string, payload []byte) error {
	n := s.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Contains(n.present, s) {
		return client.ErrNotConnected
	}
	for _, o := range s.others() {
		if o.cfg.Peer.ID == to && (n.LosesSignal == nil || !n.LosesSignal(s.cfg.Peer, payload)) {
			o.calls <- func(h client.Handler) { h.Signal(s.cfg.Peer, payload) }
		}
	}
	return nil
}
