//go:build !js

package mesh

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun"
	"github.com/pion/turn/v2"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/signaling/relay"
)

var ignoreEvents = Callbacks{
	Candidate: func(string) {}, Opened: func() {}, Received: func([]byte) {}, State: func(string) {}, Ended: func() {},
}

func TestMalformedICEServersAreRefused(t *testing.T) {
	for _, urls := range [][]string{
		{"stun:[::1]3478"}, {"turn:[::1]x?transport=tcp"}, {"stun:127.0.0.1", "turns:[]]"}, {""}, {"http://127.0.0.1"},
		slices.Repeat([]string{"stun:127.0.0.1"}, maxICEURLs+1),
	} {
		servers := []signaling.ICEServer{{URLs: urls, Username: "u", Credential: "p"}}
		if c, err := newConnection(servers, true, ignoreEvents); err == nil {
			<-c.Close()
			t.Errorf("%q is accepted", urls)
		}
	}
}

// FuzzICEServers follows a message from the signaling server until pion has the addresses. It starts no connection, so
// nothing is sent to them.
func FuzzICEServers(f *testing.F) {
	for _, address := range []string{
		"stun:localhost", "stuns:127.0.0.1:5349", "turn:[::1]:3478?transport=tcp", "turns:[::1]?transport=udp",
		"stun:[::1]3478",
	} {
		servers := []signaling.ICEServer{{URLs: []string{address}, Username: "u", Credential: "p"}}
		f.Add(signaling.Message{Type: signaling.TypeICE, ICE: servers}.Encode())
	}
	f.Fuzz(func(t *testing.T, received []byte) {
		m, err := signaling.Decode(received)
		if err != nil {
			return
		}
		if c, err := newConnection(m.ICE, true, ignoreEvents); err == nil {
			<-c.Close()
		}
	})
}

// withoutAddress returns a message that makes pion's TURN client panic.
func withoutAddress() []byte {
	m := stun.MustBuild(stun.NewType(stun.MethodData, stun.ClassIndication))
	m.Add(stun.AttrXORPeerAddress, nil)
	return m.Raw
}

func TestTURNServerOverTCPCannotCrashAPeer(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	must.Succeed(t, err)
	defer listener.Close()
	address := "turn:" + listener.Addr().String() + "?transport=tcp"
	gather(t, signaling.ICEServer{URLs: []string{address}, Username: "u", Credential: "p"}, func(string) {})
	peer, err := listener.Accept()
	must.Succeed(t, err)
	defer peer.Close()
	requests, buffer := turn.NewSTUNConn(peer), make([]byte, 1500)
	for range 3 { // the peer repeats its request, so it is still running
		_, _, err := requests.ReadFrom(buffer)
		must.Succeed(t, err)
		_, err = peer.Write(withoutAddress())
		must.Succeed(t, err)
	}
}

func TestPeerGetsARelayedAddressOverEitherIPVersion(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "[::1]"} {
		t.Run(host, func(t *testing.T) {
			listener, err := net.Listen("tcp", host+":0")
			if err != nil {
				t.Skip("this computer lacks that address:", err)
			}
			defer listener.Close()
			server, err := relay.New("secret", nil)
			must.Succeed(t, err)
			defer server.Close()
			go func() {
				if conn, err := listener.Accept(); err == nil {
					server.ServeStream(conn)
				}
			}()
			user, password := signaling.Credential("secret", "room", time.Now().Add(time.Hour))
			address, relayed := "turn:"+listener.Addr().String(), make(chan struct{})
			urls := []string{address, address + "?transport=tcp"}
			gather(t, signaling.ICEServer{URLs: urls, Username: user, Credential: password}, func(candidate string) {
				if strings.Contains(candidate, "typ relay") {
					close(relayed)
				}
			})
			await(t, relayed, "a relayed address")
		})
	}
}

func TestTURNServerOverTLSIsFiltered(t *testing.T) {
	web := httptest.NewTLSServer(nil) // it provides a certificate, and a client that trusts it
	defer web.Close()
	listener, err := tls.Listen("tcp4", "127.0.0.1:0", web.TLS)
	must.Succeed(t, err)
	defer listener.Close()
	sound := stun.MustBuild(stun.BindingSuccess).Raw
	go func() {
		if peer, err := listener.Accept(); err == nil {
			peer.Write(slices.Concat(sound, withoutAddress()))
			peer.Close()
		}
	}()

	address := listener.Addr().String()
	checked, dialer, err := checkICEServers([]signaling.ICEServer{{URLs: []string{"turns:" + address + "?transport=udp"}}})
	must.Succeed(t, err)
	if got := checked[0].URLs[0]; !strings.HasSuffix(got, "?transport=tcp") {
		t.Errorf("pion gets %s, which it does not reach through the dialer", got)
	}
	dialer.config = web.Client().Transport.(*http.Transport).TLSClientConfig
	conn, err := dialer.Dial("tcp4", address)
	must.Succeed(t, err)
	defer conn.Close()
	var got bytes.Buffer
	if _, err := got.ReadFrom(conn); !bytes.Equal(got.Bytes(), sound) || !errors.Is(err, errMalformedTURN) {
		t.Errorf("read %x and %v, want %x and an error", got.Bytes(), err, sound)
	}
}

// recordedConn is a connection that has received some bytes.
type recordedConn struct {
	net.Conn
	received io.Reader
}

func (c recordedConn) Read(b []byte) (int, error) { return c.received.Read(b) }
func (c recordedConn) RemoteAddr() net.Addr       { return &net.TCPAddr{} }

// FuzzTURNStream passes the bytes from a TURN server through the filter to pion's client.
func FuzzTURNStream(f *testing.F) {
	data := stun.MustBuild(stun.NewType(stun.MethodData, stun.ClassIndication))
	must.Succeed(f, stun.XORMappedAddress{IP: net.IPv4(127, 0, 0, 1), Port: 7}.AddToAs(data, stun.AttrXORPeerAddress))
	data.Add(stun.AttrData, []byte("data"))
	channelData := append([]byte{0x40, 0, 0, 16}, make([]byte, 16)...)
	overflowingLength := []byte("\x40\x00\xff\xfc" + strings.Repeat("\x00", 16))
	f.Add(slices.Concat(data.Raw, channelData), withoutAddress())
	f.Add(overflowingLength, data.Raw)
	buffer := make([]byte, 1<<16)
	f.Fuzz(func(t *testing.T, first, second []byte) {
		conn := recordedConn{received: io.MultiReader(bytes.NewReader(first), bytes.NewReader(second))}
		messages := turn.NewSTUNConn(guardedStream{conn, turn.NewSTUNConn(conn)})
		client, err := turn.NewClient(&turn.ClientConfig{Conn: messages})
		must.Succeed(t, err)
		for range len(first) + len(second) + 1 {
			n, from, err := messages.ReadFrom(buffer)
			if err != nil {
				return
			}
			client.HandleInbound(buffer[:n], from)
		}
		t.Error("the stream has more messages than bytes")
	})
}
