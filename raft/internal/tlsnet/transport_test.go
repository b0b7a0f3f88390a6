package tlsnet

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	mrand "math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/memnet"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/raft/wire"
)

// certificate returns the TLS configuration of servers on localhost that share a new certificate.
func certificate(t *testing.T) *tls.Config {
	t.Helper()
	dir := t.TempDir()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	must.Succeed(t, err)
	is := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1<<33, 0), // virtual time starts in the year 2000
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, IsCA: true, BasicConstraintsValid: true,
	}
	signed, err := x509.CreateCertificate(rand.Reader, is, is, public, private)
	must.Succeed(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	must.Succeed(t, err)
	write := func(name, kind string, b []byte) string {
		name = filepath.Join(dir, name)
		must.Succeed(t, os.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}), 0o600))
		return name
	}
	cert := write("cert.pem", "CERTIFICATE", signed)
	config, err := Files(cert, write("key.pem", "PRIVATE KEY", key), cert)
	must.Succeed(t, err)
	return config
}

// memoryNetwork connects transports in memory, by their listeners' addresses.
type memoryNetwork struct {
	mu     sync.Mutex
	houses map[string]*memnet.Listener
	pipes  []net.Conn
}

func (s *memoryNetwork) listen(address string) net.Listener {
	h := memnet.Listen()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.houses[address] = h
	return h
}

func (s *memoryNetwork) dial(ctx context.Context, address string) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.houses[address]
	if h == nil {
		return nil, errors.New("nobody listens")
	}
	conn, err := h.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	s.pipes = append(s.pipes, conn)
	return conn, nil
}

// lastCommandMachine is a state machine that keeps only the last command.
type lastCommandMachine struct{ command []byte }

func (l *lastCommandMachine) Apply(_ uint64, command []byte) []byte {
	l.command = append([]byte(nil), command...)
	return l.command
}
func (l *lastCommandMachine) Snapshot() ([]byte, error) { return l.command, nil }
func (l *lastCommandMachine) Restore(data []byte) error {
	l.command = append([]byte(nil), data...)
	return nil
}

// run starts an initial member of a three-server cluster.
func run(t *testing.T, id raft.ID, transport *Transport) *node.Node {
	t.Helper()
	storage := node.NewMemoryStorage(0)
	storage.Put(raft.BootstrapCluster(1, 2, 3))
	n, err := node.Start(node.Config{ID: id, Cluster: 7, Storage: storage, Transport: transport,
		Machine: &lastCommandMachine{}, Clock: node.NewSystemClock(), Rand: mrand.New(mrand.NewPCG(uint64(id), 0))})
	must.Succeed(t, err)
	transport.Attach(n)
	t.Cleanup(func() {
		n.Stop()
		transport.Close()
	})
	return n
}

func commit(t *testing.T, n *node.Node, command string) {
	t.Helper()
	if r, err := n.Propose(t.Context(), []byte(command)); err != nil || string(r.Value) != command {
		t.Fatalf("%.40q, %v", r.Value, err)
	}
}

// Three servers connect over real sockets. Each knows only the addresses of those that started before it.
func TestClusterOverSockets(t *testing.T) {
	tier.Long(t)
	secure := certificate(t)
	known := map[raft.ID]string{}
	var nodes []*node.Node
	for id := raft.ID(1); id <= 3; id++ {
		servers := map[raft.ID]string{id: "localhost:0"}
		for other, address := range known {
			servers[other] = address
		}
		transport, err := Listen(Config{ID: id, Servers: servers, TLS: secure})
		must.Succeed(t, err)
		known[id] = transport.listener.Addr().String()
		nodes = append(nodes, run(t, id, transport))
	}
	for _, n := range nodes {
		commit(t, n, strings.Repeat("x", wire.MaxCommand))
	}
}

// three starts three servers that know one another.
func three(t *testing.T) (*memoryNetwork, []*Transport, []*node.Node) {
	secure, town := certificate(t), &memoryNetwork{houses: map[string]*memnet.Listener{}}
	addresses := map[raft.ID]string{1: "localhost:1", 2: "localhost:2", 3: "localhost:3"}
	var all []*Transport
	var nodes []*node.Node
	for id := raft.ID(1); id <= 3; id++ {
		c := Config{ID: id, Servers: addresses, TLS: secure}
		all = append(all, newTransport(c, town.listen(addresses[id]), town.dial))
		nodes = append(nodes, run(t, id, all[id-1]))
	}
	return town, all, nodes
}

func TestConnectionsAreReestablished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		town, all, nodes := three(t)
		commit(t, nodes[0], "before")
		time.Sleep(2 * pingInterval)
		if trip := all[0].RoundTrip(2); trip <= 0 {
			t.Errorf("the round trip is %v", trip)
		}
		for _, pipe := range town.pipes {
			pipe.Close()
		}
		commit(t, nodes[0], "afterwards")
	})
}

// A leader's final frame is sent before it shuts down, so that another server can take over.
func TestLastFrameIsSent(t *testing.T) {
	secure := certificate(t)
	client := secure.Clone()
	client.ServerName = "localhost"
	over, end := context.WithCancel(t.Context())
	end()
	for range 20 { // repeated, because select chooses at random
		a, b := net.Pipe()
		l := newLink(2, 1, tls.Client(a, client), newSocket(a))
		l.send([]byte("last"))
		go func() {
			l.write(over, func() string { return "" })
			a.Close()
		}()
		for peer := tls.Server(b, secure); ; {
			k, body, err := readRecord(peer, func() {})
			if err != nil {
				t.Fatal("the frame is lost: ", err)
			}
			if k == kindFrame && string(body) == "last" {
				break
			}
		}
		b.Close()
	}
}

// The outsider's certificate is not signed by the cluster's CA.
func TestUntrustedCertificateIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		town, _, nodes := three(t)
		commit(t, nodes[0], "x")
		outsider := Config{ID: 4, Servers: map[raft.ID]string{1: "localhost:1"}, TLS: certificate(t)}
		for name, config := range map[string]*tls.Config{"its own": outsider.TLS, "no": {InsecureSkipVerify: true}} {
			outsider.TLS = config.Clone()
			outsider.TLS.InsecureSkipVerify, outsider.TLS.VerifyConnection = true,
				func(tls.ConnectionState) error { return nil }
			transport := newTransport(outsider, town.listen("localhost:4"), town.dial)
			transport.node = nodes[1]
			if l, err := transport.connectTo(1, "localhost:1"); err == nil {
				t.Errorf("a server with %s certificate is connected to %d", name, l.peer)
			}
			transport.Close()
		}
	})
}

func TestRecordsHaveLimits(t *testing.T) {
	for _, c := range []struct {
		kind   kind
		length uint32
		fits   bool
	}{
		{kindFrame, wire.MaxFrame, true}, {kindFrame, wire.MaxFrame + 1, false}, {kindPong, 1, false},
		{kindPing, maxReport + 1, false}, {0, 0, false}, {kindPong + 1, 0, false}, {kindFrame, 1<<32 - 1, false},
	} {
		record := []byte{byte(c.length >> 24), byte(c.length >> 16), byte(c.length >> 8), byte(c.length), byte(c.kind)}
		if c.fits {
			record = append(record, make([]byte, c.length)...)
		}
		_, body, err := readRecord(strings.NewReader(string(record)), func() {})
		if fits := err == nil && len(body) == int(c.length); fits != c.fits {
			t.Errorf("kind %d with %d bytes: %v", c.kind, c.length, err)
		}
	}
}

// A computer that loses power does not close its connections, so they must time out.
func TestSilentConnectionEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		town, all, nodes := three(t)
		commit(t, nodes[0], "x")
		silent := newTransport(Config{ID: 4, Servers: all[0].cfg.Servers, TLS: all[0].cfg.TLS}, town.listen(""), town.dial)
		defer silent.Close()
		silent.node = nodes[1]
		l, err := silent.connectTo(1, "localhost:1")
		must.Succeed(t, err)
		defer l.raw.Close()
		synctest.Wait()
		if all[0].link(4) == nil {
			t.Fatal("the server is not connected")
		}
		time.Sleep(ioTimeout + time.Second)
		if all[0].link(4) != nil {
			t.Error("the connection goes on")
		}
	})
}

// If two servers dial each other simultaneously, both keep the same one of the two connections.
func TestSimultaneousDial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all, nodes := three(t)
		commit(t, nodes[0], "x")
		a, b := all[0], all[1]
		for range 20 {
			a.link(2).raw.Close()
			synctest.Wait()
			var both sync.WaitGroup
			for _, call := range []func() (*link, error){
				func() (*link, error) { return a.connectTo(2, "localhost:2") },
				func() (*link, error) { return b.connectTo(1, "localhost:1") },
			} {
				both.Go(func() {
					l, err := call()
					if err != nil {
						t.Error(err)
						return
					}
					if l.peer == 2 {
						a.running.Go(func() { a.serve(l) })
					} else {
						b.running.Go(func() { b.serve(l) })
					}
				})
			}
			both.Wait()
			synctest.Wait()
			if x, y := a.link(2), b.link(1); x == nil || y == nil || x.dialer != y.dialer {
				t.Fatalf("%v and %v", x, y)
			}
		}
		commit(t, nodes[1], "y")
	})
}

// A server of an old release dials again whenever its connection ends.
func TestRefusedOldServerIsSlowedDown(t *testing.T) {
	for _, report := range []string{`{"cluster":7}`, `{"cluster":8,"protocol":2,"log":{}}`} {
		synctest.Test(t, func(t *testing.T) {
			town, all, nodes := three(t)
			commit(t, nodes[0], "x")
			nodes[2].Stop()
			all[2].Close()
			synctest.Wait()
			dials := 0
			for began := time.Now(); time.Since(began) < time.Minute; dials++ {
				raw, err := town.dial(t.Context(), "localhost:1")
				must.Succeed(t, err)
				conn := all[2].withTLS(raw, 1)
				must.Succeed(t, hello{3, 1, report}.write(conn))
				_, _ = io.Copy(io.Discard, conn) // until the connection ends
				raw.Close()
				if all[0].link(3) != nil || dials > 20 {
					t.Fatalf("%s: after %d dials, the link is %v", report, dials, all[0].link(3))
				}
				time.Sleep(time.Millisecond)
			}
			if got := nodes[0].Status().Outdated; report == `{"cluster":7}` && !slices.Equal(got, []raft.ID{3}) {
				t.Errorf("outdated: %v", got)
			}
			commit(t, nodes[0], "y")
		})
	}
}
