package relay

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	turnclient "github.com/pion/turn/v2" // the client that pion/webrtc v3 uses
	"github.com/pion/turn/v5"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/signaling/fair"
)

const (
	secret  = "north"
	timeout = 20 * time.Second
)

// serve runs a server on a port of this computer, over UDP and TCP, until the test ends.
func serve(t *testing.T) (s *Server, address string) {
	t.Helper()
	for range 100 { // retry until a port is free for both protocols
		streams, err := net.Listen("tcp", "127.0.0.1:0")
		must.Succeed(t, err)
		packets, err := net.ListenPacket("udp", streams.Addr().String())
		if err != nil {
			streams.Close()
			continue
		}
		s, err = New(secret, packets.(*net.UDPConn))
		must.Succeed(t, err)
		t.Cleanup(func() { streams.Close(); s.Close() })
		go func() {
			for {
				conn, err := streams.Accept()
				if err != nil {
					return
				}
				go s.ServeStream(conn)
			}
		}()
		return s, streams.Addr().String()
	}
	t.Fatal("no port is free")
	return nil, ""
}

// dial returns the TURN client of a user in a room, over UDP or TCP.
func dial(t *testing.T, network, server, room string) *turnclient.Client {
	t.Helper()
	var conn net.PacketConn
	if network == "udp" {
		c, err := net.ListenPacket("udp", "127.0.0.1:0")
		must.Succeed(t, err)
		conn = c
	} else {
		c, err := net.Dial("tcp", server)
		must.Succeed(t, err)
		conn = turnclient.NewSTUNConn(c)
	}
	t.Cleanup(func() { conn.Close() })
	user, password := signaling.Credential(secret, room, time.Now().Add(time.Hour))
	c, err := turnclient.NewClient(&turnclient.ClientConfig{
		STUNServerAddr: server, TURNServerAddr: server, Conn: conn,
		Username: user, Password: password, LoggerFactory: logging.NewDefaultLoggerFactory(),
		RTO: timeout, // by default, the client gives up on a request after 8 s
	})
	must.Succeed(t, err)
	t.Cleanup(c.Close)
	must.Succeed(t, c.Listen())
	return c
}

// open opens a relay for a user in a room, over UDP or TCP.
func open(t *testing.T, network, server, room string) net.PacketConn {
	t.Helper()
	relay, err := dial(t, network, server, room).Allocate()
	if err != nil {
		t.Fatalf("no relay over %s: %v", network, err)
	}
	t.Cleanup(func() { relay.Close() })
	return relay
}

// A client learns its own source address.
func TestSTUN(t *testing.T) {
	_, server := serve(t)
	for _, network := range []string{"udp", "tcp"} {
		c := dial(t, network, server, "room")
		if a, err := c.SendBindingRequest(); err != nil || !a.(*net.UDPAddr).IP.IsLoopback() || a.(*net.UDPAddr).Port == 0 {
			t.Errorf("over %s: %v, %v", network, a, err)
		}
	}
}

// On a computer with several addresses, the response comes from the address that received the request.
func TestResponseComesFromTheRequestedAddress(t *testing.T) {
	packets, err := net.ListenPacket("udp", ":0")
	must.Succeed(t, err)
	s, err := New("", packets.(*net.UDPConn))
	must.Succeed(t, err)
	defer s.Close()
	_, port, _ := net.SplitHostPort(packets.LocalAddr().String())
	addresses := []string{"127.0.0.1", "::1"}
	if runtime.GOOS == "linux" { // only Linux has 127.0.0.2 and lets the relay choose its source address
		addresses = append(addresses, "127.0.0.2")
	}
	for _, address := range addresses {
		conn, err := net.Dial("udp", net.JoinHostPort(address, port)) // a connected socket ignores other sources
		if err != nil {
			t.Log(err) // some systems have one address only, or no IPv6
			continue
		}
		defer conn.Close()
		if _, err := conn.Write(stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw); err != nil {
			t.Log(err)
			continue
		}
		conn.SetReadDeadline(time.Now().Add(timeout))
		got := make([]byte, 100)
		n, err := conn.Read(got)
		if m := (&stun.Message{Raw: got[:n]}); err != nil || m.Decode() != nil || m.Type != stun.BindingSuccess {
			t.Errorf("%s answers %x, %v", address, got[:n], err)
		}
	}
}

// Two clients that can reach only this server can communicate through it, even if one has no UDP.
func TestRelayWithinARoom(t *testing.T) {
	s, server := serve(t)
	a, b := open(t, "udp", server, "room"), open(t, "tcp", server, "room")
	others := map[net.PacketConn]net.Addr{a: b.LocalAddr(), b: a.LocalAddr()}
	for range 3 { // the first packets travel as TURN indications, later ones over TURN channels
		for _, end := range []net.PacketConn{a, b} { // a client accepts packets only from addresses that it has written to
			if _, err := end.WriteTo([]byte("hello"), others[end]); err != nil {
				t.Fatal(err)
			}
		}
		a.WriteTo([]byte("hello"), b.LocalAddr()) // the first packet was lost if b had not written yet
		for _, end := range []net.PacketConn{a, b} {
			end.SetReadDeadline(time.Now().Add(timeout))
			got := make([]byte, 100)
			if n, _, err := end.ReadFrom(got); err != nil || string(got[:n]) != "hello" {
				t.Errorf("heard %q, %v", got[:n], err)
			}
		}
	}
	if s.Allocations() != 2 || s.Bytes() < 10 {
		t.Errorf("%d relays carried %d bytes", s.Allocations(), s.Bytes())
	}
	a.Close()
	b.Close()
	awaitAllocations(t, s, 0)
}

func awaitAllocations(t *testing.T, s *Server, want int) {
	t.Helper()
	must.Eventually(t, fmt.Sprint(want, " allocations"), func() bool { return s.Allocations() == want })
}

func TestClosingTheTCPConnectionFreesItsAllocation(t *testing.T) {
	s, server := serve(t)
	c := dialRaw(t, "tcp", server, credential("room", time.Hour))
	c.expect(c.request(stun.MethodAllocate, overUDP), 0)
	awaitAllocations(t, s, 1)
	c.conn.Close()
	awaitAllocations(t, s, 0)
}

func allocate(t *testing.T, n *network, room string) *endpoint {
	t.Helper()
	conn, _, err := n.AllocatePacketConn(turn.AllocateListenerConfig{Network: "udp4", UserID: "127.0.0.1 " + room})
	must.Succeed(t, err)
	return conn.(*endpoint)
}

func TestRelayReachesOnlyItsRoom(t *testing.T) {
	n := newNetwork()
	a, b, c := allocate(t, n, "one"), allocate(t, n, "one"), allocate(t, n, "two")
	a.WriteTo([]byte("hello"), b.LocalAddr())
	a.WriteTo([]byte("hello"), c.LocalAddr())
	if len(b.queue) != 1 || len(c.queue) != 0 {
		t.Errorf("%d packets reached the same room, %d the other room", len(b.queue), len(c.queue))
	}
}

func TestRateAndQueueAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		a, b := allocate(t, n, "room"), allocate(t, n, "room")
		for range 2 * maxQueued {
			a.WriteTo([]byte{1}, b.LocalAddr())
		}
		if got := n.relayed.Swap(0); got != maxQueued {
			t.Errorf("%d packets are queued, want %d", got, maxQueued)
		}
		time.Sleep(time.Second)
		for range 2 * byteBurst / 1024 {
			for len(b.queue) > 0 {
				<-b.queue
			}
			a.WriteTo(make([]byte, 1024), b.LocalAddr())
		}
		if got := n.relayed.Load(); got != byteBurst {
			t.Errorf("a burst of %d bytes was relayed, want %d", got, byteBurst)
		}
	})
}

func TestIdleAllocationIsEvictedAtTheLimit(t *testing.T) {
	n := newNetwork()
	n.slots = fair.New[*endpoint](2)
	idle := allocate(t, n, "room")
	idle.lastActive.Store(0)
	allocate(t, n, "room")
	allocate(t, n, "room")
	if len(n.endpoints) != 2 || n.lookup(idle.LocalAddr()) != nil {
		t.Fatalf("the allocations are %v, and the idle one was %v", n.endpoints, idle.address)
	}
	if _, _, err := idle.ReadFrom(nil); !errors.Is(err, net.ErrClosed) {
		t.Errorf("reading from the evicted allocation: %v", err)
	}
}

// rawClient sends single requests, so that tests can check the responses.
type rawClient struct {
	t     *testing.T
	conn  net.Conn
	user  string
	nonce stun.Nonce
}

var overUDP = stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{17, 0, 0, 0}}

func credential(room string, valid time.Duration) (user string) {
	user, _ = signaling.Credential(secret, room, time.Now().Add(valid))
	return user
}

// dialRaw connects to the server and fetches a nonce.
func dialRaw(t *testing.T, network, server, user string) *rawClient {
	t.Helper()
	conn, err := net.Dial(network, server)
	must.Succeed(t, err)
	t.Cleanup(func() { conn.Close() })
	c := &rawClient{t: t, conn: conn, user: user}
	unsigned := stun.MustBuild(stun.TransactionID, stun.NewType(stun.MethodAllocate, stun.ClassRequest), overUDP)
	must.Succeed(t, c.nonce.GetFrom(c.expect(unsigned, stun.CodeUnauthorized)))
	return c
}

func (c *rawClient) integrity() stun.MessageIntegrity {
	return stun.NewLongTermIntegrity(c.user, realm, signaling.Password(secret, c.user))
}

// request returns a signed request.
func (c *rawClient) request(method stun.Method, attribute stun.Setter) *stun.Message {
	return stun.MustBuild(stun.TransactionID, stun.NewType(method, stun.ClassRequest), attribute,
		stun.NewUsername(c.user), stun.NewRealm(realm), c.nonce, c.integrity())
}

// expect sends a request and checks the response's error code, which is 0 for success.
func (c *rawClient) expect(request *stun.Message, want stun.ErrorCode) *stun.Message {
	c.t.Helper()
	c.conn.SetDeadline(time.Now().Add(timeout))
	_, err := c.conn.Write(request.Raw)
	must.Succeed(c.t, err)
	b := make([]byte, 1600)
	n, err := c.conn.Read(b)
	must.Succeed(c.t, err)
	response := &stun.Message{Raw: b[:n]}
	must.Succeed(c.t, response.Decode())
	var got stun.ErrorCodeAttribute
	got.GetFrom(response)
	if got.Code != want {
		c.t.Fatalf("%v of %q: code %d, want %d", request.Type, c.user, got.Code, want)
	}
	return response
}

// peer is an XOR-PEER-ADDRESS attribute.
type peer string

func (p peer) AddTo(m *stun.Message) error {
	return stun.XORMappedAddress{IP: net.ParseIP(string(p)), Port: 80}.AddToAs(m, stun.AttrXORPeerAddress)
}

// RFC 8656, section 7.2: a client that has lost the response sends the same request again. RFC 8489, section 9.2.4:
// errors after authentication are signed.
func TestRetransmittedAllocateSucceeds(t *testing.T) {
	s, server := serve(t)
	c := dialRaw(t, "udp", server, credential("room", time.Hour))
	request := c.request(stun.MethodAllocate, overUDP)
	if first, second := c.expect(request, 0), c.expect(request, 0); !bytes.Equal(first.Raw, second.Raw) {
		t.Errorf("the responses differ: %x, %x", first.Raw, second.Raw)
	}
	mismatch := c.expect(c.request(stun.MethodAllocate, overUDP), stun.CodeAllocMismatch)
	must.Succeed(t, c.integrity().Check(mismatch))
	if s.Allocations() != 1 || !s.WasContacted() {
		t.Errorf("%d allocations, reached: %v", s.Allocations(), s.WasContacted())
	}
}

// The server grants every permission. A refusal would cost distant peers a round trip on every retry, and keep them
// from connecting directly.
func TestEveryPermissionIsGranted(t *testing.T) {
	_, server := serve(t)
	c := dialRaw(t, "udp", server, credential("room", time.Hour))
	c.expect(c.request(stun.MethodAllocate, overUDP), 0)
	for ip, want := range map[peer]stun.ErrorCode{
		"192.168.1.1": 0, "198.19.3.4": 0, "::1": stun.CodePeerAddrFamilyMismatch,
	} {
		c.expect(c.request(stun.MethodCreatePermission, ip), want)
	}
}

func TestAllocationWithTooManyPermissionsIsClosed(t *testing.T) {
	s, server := serve(t)
	c := dialRaw(t, "udp", server, credential("room", time.Hour))
	c.expect(c.request(stun.MethodAllocate, overUDP), 0)
	for i := range 2 * maxBindings { // refreshing a permission does not count toward maxBindings
		c.expect(c.request(stun.MethodCreatePermission, peer(fmt.Sprint("198.18.0.", i/2))), 0)
	}
	awaitAllocations(t, s, 1)
	c.expect(c.request(stun.MethodCreatePermission, peer("198.18.1.0")), 0)
	awaitAllocations(t, s, 0)
}

func TestOnlyIPv4AndUDPAreRelayed(t *testing.T) {
	s, server := serve(t)
	c := dialRaw(t, "tcp", server, credential("room", time.Hour))
	overTCP := stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{6, 0, 0, 0}}
	c.expect(c.request(stun.MethodAllocate, overTCP), stun.CodeInsufficientCapacity)
	_, _, err := s.network.AllocatePacketConn(turn.AllocateListenerConfig{Network: "udp6", UserID: "::1 room"})
	if err == nil || s.Allocations() != 0 {
		t.Errorf("IPv6: %v; %d allocations", err, s.Allocations())
	}
}

func TestExpiredCredentialRefreshesButDoesNotAllocate(t *testing.T) {
	_, server := serve(t)
	expired := credential("room", -time.Minute)
	c := dialRaw(t, "udp", server, "")
	for _, c.user = range []string{expired, "", "alice", "99999999999", "99999999999:", ":room"} {
		c.expect(c.request(stun.MethodAllocate, overUDP), stun.CodeUnauthorized)
	}
	c.user = credential("room", time.Minute)
	c.expect(c.request(stun.MethodAllocate, overUDP), 0)
	c.user = expired
	c.expect(c.request(stun.MethodRefresh, overUDP), 0)
}

func TestServerWithoutASecretDoesNotRelay(t *testing.T) {
	if _, _, ok := authHandler("")(&turn.RequestAttributes{Username: credential("room", time.Hour)}); ok {
		t.Error("the credential was accepted")
	}
}

// The server keeps serving after any malformed packet.
func FuzzPacket(f *testing.F) {
	request := (&rawClient{user: credential("room", time.Hour)}).request(stun.MethodRefresh, overUDP).Raw
	f.Add(request)
	f.Add(request[:len(request)-1])
	f.Add([]byte{0x40, 0, 0, 9, 1})
	f.Add(stun.MustBuild(stun.NewType(stun.MethodSend, stun.ClassIndication),
		stun.RawAttribute{Type: stun.AttrData, Value: []byte("hello")},
		stun.RawAttribute{Type: stun.AttrXORPeerAddress, Value: []byte{0, 1}}).Raw)
	f.Add([]byte{0, 1, 0, 4, 0x21, 0x12, 0xa4, 0x42})
	f.Add(make([]byte, 5000))
	f.Fuzz(func(t *testing.T, packet []byte) {
		_, server := serve(t)
		c := dialRaw(t, "udp", server, credential("room", time.Hour))
		c.expect(c.request(stun.MethodAllocate, overUDP), 0)
		c.conn.Write(packet)
		dialRaw(t, "udp", server, c.user)
	})
}
