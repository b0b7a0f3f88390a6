// Package relay is a STUN and TURN server (RFC 8489, RFC 8656) for peers behind NATs and firewalls. The protocol is
// implemented by pion/turn. This package adds authentication, limits, and an in-memory network for the relayed packets.
//
// Relayed addresses exist only in this process, and an allocation reaches only other allocations of the same room.
// Clients therefore cannot reach the server's network, and the firewall needs no port range. The drawback is that both
// peers of a relayed connection must use the same server.
//
// Package signaling issues the credentials: see [signaling.Credential].
//
// Read relay.go (configuration and authentication), network.go (relaying and limits), then sockets.go.
//
// This package is no API for other modules.
package relay

import (
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"tabraft/signaling"
)

const realm = "tabraft"

// Server is a STUN and TURN server.
type Server struct {
	turn    *turn.Server
	network *network
	streams *streamListener
	reached atomic.Bool
}

// New starts a server. It serves the TCP connections passed to ServeStream, and UDP if udp is not nil. TURN
// credentials are derived from secret; with an empty secret the server offers only STUN.
func New(secret string, udp *net.UDPConn) (*Server, error) {
	s := &Server{network: newNetwork(), streams: newStreamListener()}
	// There is no PermissionHandler, so every permission is granted, which is safe because the network isolates rooms.
	// After a refusal, pion's client would repeat the request before each packet and stall its direct connection.
	config := turn.ServerConfig{
		Realm:               realm,
		AuthHandler:         authHandler(secret),
		EventHandler:        s.network.eventHandler(),
		LoggerFactory:       &logging.DefaultLoggerFactory{DefaultLogLevel: logging.LogLevelDisabled},
		StrictAddressFamily: true, // IPv6 clients also get IPv4 addresses, so that they reach all peers
		ListenerConfigs:     []turn.ListenerConfig{{Listener: s.streams, RelayAddressGenerator: s.network}},
	}
	if udp != nil {
		enablePktinfo(udp)
		config.PacketConnConfigs = []turn.PacketConnConfig{
			{PacketConn: &udpSocket{UDPConn: udp, reached: &s.reached}, RelayAddressGenerator: s.network},
		}
	}
	var err error
	if s.turn, err = turn.NewServer(config); err != nil {
		return nil, err
	}
	return s, nil
}

// authHandler accepts the credentials of [signaling.Credential]. An expired credential cannot create allocations, but
// can still refresh existing ones, because a connection must not break just because it is an hour old.
//
// The user ID is the room and the client's IP address, since pion passes nothing else to network.AllocatePacketConn.
func authHandler(secret string) turn.AuthHandler {
	return func(r *turn.RequestAttributes) (userID string, key []byte, ok bool) {
		timestamp, room, _ := strings.Cut(r.Username, ":")
		expiry, err := strconv.ParseInt(timestamp, 10, 64)
		if secret == "" || err != nil || room == "" || r.Method == stun.MethodAllocate && time.Now().Unix() >= expiry {
			return "", nil, false
		}
		key = turn.GenerateAuthKey(r.Username, realm, signaling.Password(secret, r.Username))
		return addrPort(r.SrcAddr).Addr().String() + " " + room, key, true
	}
}

// parseUserID splits a user ID made by authHandler.
func parseUserID(userID string) (room string, client netip.Addr) {
	ip, room, _ := strings.Cut(userID, " ")
	client, _ = netip.ParseAddr(ip) // an error yields the zero Addr, which is treated like any other address
	return room, client
}

// ServeStream hands a TCP connection to the server, which closes it when the client leaves or violates the protocol.
func (s *Server) ServeStream(conn net.Conn) {
	s.reached.Store(true)
	s.streams.add(conn)
}

// Close closes the UDP socket and all allocations.
func (s *Server) Close() error { return s.turn.Close() }

// WasContacted reports whether any client has contacted this STUN and TURN server.
func (s *Server) WasContacted() bool { return s.reached.Load() }

// Allocations returns the number of open allocations.
func (s *Server) Allocations() int {
	used, _ := s.network.slots.Usage()
	return used
}

// Bytes returns the number of bytes relayed so far.
func (s *Server) Bytes() uint64 { return s.network.relayed.Load() }
