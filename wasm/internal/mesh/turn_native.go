//go:build !js

package mesh

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/pion/stun"
	"github.com/pion/turn/v2"
	"github.com/pion/webrtc/v3"

	"tabraft/signaling"
)

// The signaling server names the STUN and TURN servers, and is not trusted. This file checks their addresses, and
// extends the filter of stun_native.go to TURN servers over TCP and TLS.

const (
	// maxICEURLs limits the addresses of all STUN and TURN servers, because a connection opens a socket for each.
	maxICEURLs = 2 * signaling.MaxICEServers
	// stunHeaderBytes is the length of a STUN message without attributes.
	stunHeaderBytes = 20
)

// checkICEServers returns the servers in pion's form, and the dialer for those that are reached over TCP.
func checkICEServers(servers []signaling.ICEServer) (checked []webrtc.ICEServer, dialer turnDialer, err error) {
	for _, server := range servers {
		for _, address := range server.URLs {
			if len(checked) == maxICEURLs {
				return nil, dialer, fmt.Errorf("more than %d addresses of ICE servers", maxICEURLs)
			}
			// stun.ParseURI recurses forever on some malformed addresses, so it must come second.
			if _, err := signaling.ParseICE(address); err != nil {
				return nil, dialer, err
			}
			uri, err := stun.ParseURI(address)
			if err != nil {
				return nil, dialer, fmt.Errorf("ICE server %q: %w", address, err)
			}
			if uri.Scheme == stun.SchemeTypeTURNS {
				uri.Proto = stun.ProtoTypeTCP // pion's DTLS would bypass the filter
				address = uri.String()
				dialer.withTLS = append(dialer.withTLS, fmt.Sprintf("%s:%d", uri.Host, uri.Port))
			}
			checked = append(checked,
				webrtc.ICEServer{URLs: []string{address}, Username: server.Username, Credential: server.Credential})
		}
	}
	return checked, dialer, nil
}

// turnDialer connects to TURN servers over TCP. pion leaves TLS to its dialer, so the filter sees the plain messages.
type turnDialer struct {
	withTLS []string    // the addresses of the turns: servers
	config  *tls.Config // nil for the system's CAs
}

// Dial uses IPv6 too, although pion asks for tcp4.
func (d turnDialer) Dial(_, address string) (conn net.Conn, err error) {
	dialer := &net.Dialer{Timeout: connectTimeout}
	if slices.Contains(d.withTLS, address) {
		conn, err = tls.DialWithDialer(dialer, "tcp", withBrackets(address), d.config)
	} else {
		conn, err = dialer.Dial("tcp", withBrackets(address))
	}
	if err != nil {
		return nil, err
	}
	return guardedStream{conn, turn.NewSTUNConn(conn)}, nil
}

// ResolveUDPAddr also finds a TURN server that has only an IPv6 address. pion's client resolves the server with udp4,
// even if it has a TCP connection.
func (n guardedNet) ResolveUDPAddr(network, address string) (*net.UDPAddr, error) {
	if network == "udp4" {
		network = "udp" // which prefers IPv4
	}
	return n.Net.ResolveUDPAddr(network, withBrackets(address))
}

// withBrackets corrects an address such as ::1:3478, which pion writes for an IPv6 host.
func withBrackets(address string) string {
	colon := strings.LastIndexByte(address, ':')
	return net.JoinHostPort(strings.Trim(address[:max(colon, 0)], "[]"), address[colon+1:])
}

var errMalformedTURN = errors.New("the TURN server sent a malformed message")

// guardedStream returns one message for each Read, and fails at a message that would make pion panic. It relies on
// pion's buffer, which holds any message.
type guardedStream struct {
	net.Conn
	messages *turn.STUNConn
}

func (c guardedStream) Read(b []byte) (int, error) {
	n, _, err := c.messages.ReadFrom(b)
	if err != nil {
		return 0, err
	}
	// pion splits the stream again, and could join a shorter message with the next one. WebRTC sends none that short.
	if n < stunHeaderBytes || stun.IsMessage(b[:n]) && !safeToParse(b[:n]) {
		return 0, errMalformedTURN
	}
	return n, nil
}
