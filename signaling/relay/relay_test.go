package relay

import (
	"encoding/binary"
	"net"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"github.com/pion/logging"
	"github.com/pion/stun"
	"github.com/pion/turn/v2"

	"tabraft/raft/util/must"
	"tabraft/signaling"
)

const (
	secret   = "north"
	patience = 20 * time.Second
)

// serve runs a server on a port of this computer, over UDP and TCP, until the test ends.
func serve(t *testing.T) (s *Server, address string) {
	t.Helper()
	for range 100 { // until a port is free on both
		streams, err := net.Listen("tcp", "127.0.0.1:0")
		must.Succeed(t, err)
		packets, err := net.ListenPacket("udp", streams.Addr().String())
		if err != nil {
			streams.Close()
			continue
		}
		s = New(secret, packets.(*net.UDPConn))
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

// dial returns the TURN client of a person in a room, over UDP or TCP.
func dial(t *testing.T, network, server, room string) *turn.Client {
	t.Helper()
	var conn net.PacketConn
	if network == "udp" {
		c, err := net.ListenPacket("udp", "127.0.0.1:0")
		must.Succeed(t, err)
		conn = c
	} else {
		c, err := net.Dial("tcp", server)
		must.Succeed(t, err)
		conn = turn.NewSTUNConn(c)
	}
	t.Cleanup(func() { conn.Close() })
	user, password := signaling.Credential(secret, room, time.Now().Add(time.Hour))
	c, err := turn.NewClient(&turn.ClientConfig{STUNServerAddr: server, TURNServerAddr: server, Conn: conn,
		Username: user, Password: password, LoggerFactory: logging.NewDefaultLoggerFactory()})
	must.Succeed(t, err)
	t.Cleanup(c.Close)
	must.Succeed(t, c.Listen())
	return c
}

// open opens a relay for a person in a room, over UDP or TCP.
func open(t *testing.T, network, server, room string) net.PacketConn {
	t.Helper()
	relay, err := dial(t, network, server, room).Allocate()
	if err != nil {
		t.Fatalf("no relay over %s: %v", network, err)
	}
	t.Cleanup(func() { relay.Close() })
	return relay
}

// A client learns the address from which its packets come.
func TestSTUN(t *testing.T) {
	_, server := serve(t)
	for _, network := range []string{"udp", "tcp"} {
		c := dial(t, network, server, "room")
		if a, err := c.SendBindingRequest(); err != nil || !a.(*net.UDPAddr).IP.IsLoopback() || a.(*net.UDPAddr).Port == 0 {
			t.Errorf("over %s: %v, %v", network, a, err)
		}
	}
}

// The answer comes from the address that was asked, also if the computer has several.
func TestAnswerComesFromTheAddressThatWasAsked(t *testing.T) {
	packets, err := net.ListenPacket("udp", ":0")
	must.Succeed(t, err)
	s := New("", packets.(*net.UDPConn))
	defer s.Close()
	_, port, _ := net.SplitHostPort(packets.LocalAddr().String())
	addresses := []string{"127.0.0.1", "::1"}
	if runtime.GOOS == "linux" { // macOS lacks this address, and only on Linux does the relay choose its source
		addresses = append(addresses, "127.0.0.2")
	}
	for _, address := range addresses {
		conn, err := net.Dial("udp", net.JoinHostPort(address, port)) // it hears nobody else
		if err != nil {
			t.Log(err) // some systems have one address only, or no IPv6
			continue
		}
		defer conn.Close()
		if _, err := conn.Write(message(nil).answer(binding)); err != nil {
			t.Log(err)
			continue
		}
		conn.SetReadDeadline(time.Now().Add(patience))
		got := make([]byte, 100)
		n, err := conn.Read(got)
		if m, ok := parse(got[:n]); err != nil || !ok || m.kind() != binding|success {
			t.Errorf("%s answers %x, %v", address, got[:n], err)
		}
	}
}

// Two people who can only reach this server can reach one another through it. One of them has no
// UDP.
func TestRelayWithinARoom(t *testing.T) {
	s, server := serve(t)
	a, b := open(t, "udp", server, "room"), open(t, "tcp", server, "room")
	others := map[net.PacketConn]net.Addr{a: b.LocalAddr(), b: a.LocalAddr()}
	for range 3 { // first as indications, then by channels
		for _, end := range []net.PacketConn{a, b} { // a client accepts packets only from addresses that it has written to
			if _, err := end.WriteTo([]byte("hello"), others[end]); err != nil {
				t.Fatal(err)
			}
		}
		a.WriteTo([]byte("hello"), b.LocalAddr()) // the first packet was lost if b had not written yet
		for _, end := range []net.PacketConn{a, b} {
			end.SetReadDeadline(time.Now().Add(patience))
			got := make([]byte, 100)
			if n, _, err := end.ReadFrom(got); err != nil || string(got[:n]) != "hello" {
				t.Errorf("heard %q, %v", got[:n], err)
			}
		}
	}
	if s.Relays() != 2 || s.Bytes() < 10 {
		t.Errorf("%d relays carried %d bytes", s.Relays(), s.Bytes())
	}
	a.Close()
	b.Close()
	for deadline := time.Now().Add(patience); s.Relays() > 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d relays are left", s.Relays())
		}
	}
}

func TestRelayReachesOnlyItsRoom(t *testing.T) {
	p := newPlane()
	heard := make(chan string, 2)
	ends := map[string]*end{}
	for i, who := range []string{"one a", "one b", "two c"} {
		room, name := who[:3], who[4:]
		c := client{line{address: netip.AddrPortFrom(netip.IPv4Unspecified(), uint16(i))}, func([]byte) { heard <- name }}
		ends[name] = p.open(room, c)
		defer ends[name].Close()
	}
	ends["a"].send(ends["c"].address, []byte("hello"))
	ends["a"].send(ends["b"].address, []byte("hello"))
	if name := <-heard; name != "b" || len(ends["c"].packets) > 0 {
		t.Errorf("%s heard it, and %d packets wait for the other room", name, len(ends["c"].packets))
	}
}

// request returns a request of a user, with the proof that the password is known.
func (s *Server) request(c client, kind uint16, user string) message {
	return message(nil).answer(kind).with(username, []byte(user)).with(nonceAttribute, s.nonce(c)).
		with(requestedTransport, []byte{17, 0, 0, 0}).signed(keyOf([]byte(user), signaling.Password(secret, user)))
}

// Far peers did not connect directly if they had relays. Each refused permission cost them a round trip, again and
// again.
func TestEveryPermissionIsGranted(t *testing.T) {
	s, c := New(secret, nil), client{write: func([]byte) {}}
	user, _ := signaling.Credential(secret, "room", time.Now().Add(time.Minute))
	if a, _ := parse(s.handle(c, s.request(c, allocate, user))); a.kind() != allocate|success {
		t.Fatalf("no relay: %x", a)
	}
	key := keyOf([]byte(user), signaling.Password(secret, user))
	for address, want := range map[string]uint16{
		"192.168.1.1:80": success, "198.19.3.4:80": success, "[::1]:80": failure,
	} {
		m := message(nil).answer(createPermission).withAddress(xorPeerAddress, netip.MustParseAddrPort(address)).
			with(username, []byte(user)).with(nonceAttribute, s.nonce(c)).signed(key)
		if a, _ := parse(s.handle(c, m)); a.kind() != createPermission|want {
			t.Errorf("%s: %x", address, a)
		}
	}
}

// A password can open relays for an hour. An open relay stays open.
func TestPasswordEnds(t *testing.T) {
	s, c := New(secret, nil), client{}
	for name, p := range map[string]struct {
		until time.Duration
		kind  uint16
		want  *problem
	}{
		"new relay":                 {time.Minute, allocate, nil},
		"new relay, too late":       {-time.Minute, allocate, unauthorized},
		"open relay, an hour later": {-time.Minute, refresh, nil},
	} {
		user, _ := signaling.Credential(secret, "room", time.Now().Add(p.until))
		if _, _, wrong := s.authorize(c, s.request(c, p.kind, user)); wrong != p.want {
			t.Errorf("%s: %v", name, wrong)
		}
	}
	for _, user := range []string{"", "alice", "99999999999", "99999999999:", ":room"} {
		if _, _, wrong := s.authorize(c, s.request(c, allocate, user)); wrong != unauthorized {
			t.Errorf("%q may open relays", user)
		}
	}
	user, _ := signaling.Credential(secret, "room", time.Now().Add(time.Minute))
	overheard := s.request(c, allocate, user)
	elsewhere := client{line: line{address: netip.MustParseAddrPort("192.0.2.1:1")}}
	if _, _, wrong := s.authorize(elsewhere, overheard); wrong != staleNonce {
		t.Errorf("somebody elsewhere can repeat a request: %v", wrong)
	}
	if _, _, wrong := New("", nil).authorize(c, overheard); wrong != unauthorized {
		t.Error("a server without a secret relays")
	}
}

// Any bytes can come from the network.
func FuzzHandle(f *testing.F) {
	s, c := New(secret, nil), client{write: func([]byte) {}}
	user, _ := signaling.Credential(secret, "room", time.Now().Add(time.Hour))
	s.handle(c, s.request(c, allocate, user))
	request := s.request(c, refresh, user)
	f.Add([]byte(request))
	f.Add([]byte(request[:len(request)-1]))
	f.Add([]byte{0x40, 0, 0, 9, 1})
	f.Add([]byte(message(nil).answer(send).with(dataAttribute, []byte("hello")).with(xorPeerAddress, []byte{0, 1})))
	f.Add(binary.BigEndian.AppendUint32([]byte{0, 1, 0, 4}, cookie))
	f.Fuzz(func(t *testing.T, packet []byte) {
		if answer := s.handle(c, packet); answer != nil {
			if m := (&stun.Message{Raw: answer}); m.Decode() != nil {
				t.Errorf("%x is answered by %x", packet, answer)
			}
		}
	})
}
