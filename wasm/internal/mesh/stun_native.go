//go:build !js

package mesh

import (
	"net"

	"github.com/pion/stun"
	"github.com/pion/transport/v2"
	"github.com/pion/transport/v2/stdnet"
)

// addressHeaderBytes is the length of a STUN address attribute without the IP address: a reserved byte, the family and
// the port.
const addressHeaderBytes = 4

// receiveBuffer is the size of a socket's receive buffer, in bytes. It must hold a burst from a distant server, because
// after a loss pion retransmits only one packet per round trip. The system may grant less.
const receiveBuffer = 2 << 20

// guardedNet creates sockets that drop STUN messages with a truncated address attribute. pion/stun v0.6, which
// pion/webrtc v3 requires, panics on such messages in one of its own goroutines, so a single packet could crash the
// program.
type guardedNet struct{ *stdnet.Net }

func (n guardedNet) ListenPacket(network, address string) (net.PacketConn, error) {
	conn, err := n.Net.ListenPacket(network, address)
	if err != nil {
		return nil, err
	}
	return guardedPackets{conn}, nil
}

func (n guardedNet) ListenUDP(network string, address *net.UDPAddr) (transport.UDPConn, error) {
	conn, err := n.Net.ListenUDP(network, address)
	if err != nil {
		return nil, err
	}
	conn.SetReadBuffer(receiveBuffer) // on an error, the default size remains
	return guardedUDP{conn}, nil
}

type guardedPackets struct{ net.PacketConn }

func (c guardedPackets) ReadFrom(b []byte) (int, net.Addr, error) { return readSafe(c.PacketConn, b) }

type guardedUDP struct{ transport.UDPConn }

func (c guardedUDP) ReadFrom(b []byte) (int, net.Addr, error) { return readSafe(c.UDPConn, b) }

// readSafe returns the next packet that does not make pion panic.
func readSafe(from interface {
	ReadFrom(b []byte) (int, net.Addr, error)
}, b []byte) (int, net.Addr, error) {
	for {
		n, addr, err := from.ReadFrom(b)
		if err != nil || !stun.IsMessage(b[:n]) || safeToParse(b[:n]) {
			return n, addr, err
		}
	}
}

// safeToParse reports whether pion can parse a STUN message without a panic.
func safeToParse(raw []byte) bool {
	m := stun.Message{Raw: raw}
	if err := m.Decode(); err != nil {
		return false
	}
	for _, a := range m.Attributes {
		switch a.Type {
		case stun.AttrXORMappedAddress, stun.AttrXORPeerAddress, stun.AttrXORRelayedAddress:
			if len(a.Value) < addressHeaderBytes {
				return false
			}
		}
	}
	return true
}
