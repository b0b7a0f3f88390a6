//go:build !js

package mesh

import (
	"net"

	"github.com/pion/stun"
	"github.com/pion/transport/v2"
	"github.com/pion/transport/v2/stdnet"
)

// shortestAddress is the length of an address in STUN without the address itself: the family, a
// reserved byte and the port.
const shortestAddress = 4

// receiveBuffer has room for what a far server sends at once. After a loss, pion repeats one packet for each round
// trip. Some systems give less.
const receiveBuffer = 2 << 20

// guardedNet makes sockets that drop STUN messages with an address of no length. pion/stun v0.6,
// which pion/webrtc v3 needs, panics when it reads such an address. It does so in its own
// goroutine, so one packet from anywhere would end the program.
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
	conn.SetReadBuffer(receiveBuffer) // an error leaves the usual size
	return guardedUDP{conn}, nil
}

type guardedPackets struct{ net.PacketConn }

func (c guardedPackets) ReadFrom(b []byte) (int, net.Addr, error) { return readSound(c.PacketConn, b) }

type guardedUDP struct{ transport.UDPConn }

func (c guardedUDP) ReadFrom(b []byte) (int, net.Addr, error) { return readSound(c.UDPConn, b) }

// readSound returns the next packet that does not make pion panic.
func readSound(from interface {
	ReadFrom(b []byte) (int, net.Addr, error)
}, b []byte) (int, net.Addr, error) {
	for {
		n, addr, err := from.ReadFrom(b)
		if err != nil || !stun.IsMessage(b[:n]) || sound(b[:n]) {
			return n, addr, err
		}
	}
}

// sound reports whether pion can read a STUN message without a panic.
func sound(raw []byte) bool {
	m := stun.Message{Raw: raw}
	if err := m.Decode(); err != nil {
		return false
	}
	for _, a := range m.Attributes {
		switch a.Type {
		case stun.AttrXORMappedAddress, stun.AttrXORPeerAddress, stun.AttrXORRelayedAddress:
			if len(a.Value) < shortestAddress {
				return false
			}
		}
	}
	return true
}
