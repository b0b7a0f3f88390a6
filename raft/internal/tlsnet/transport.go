package tlsnet

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/environment"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/node"
	"tabraft/raft/wire"
)

const (
	protocol = "tabraft/1"
	// maxHandshakes limits the connections whose handshake is incomplete. Further connections are closed at once.
	maxHandshakes = 256
	// handshakeTimeout is how long a connection may take to complete its hello.
	handshakeTimeout = 5 * time.Second
	// maxBackoff is the longest wait before a server reconnects.
	maxBackoff = time.Second
)

// Config configures a Transport.
type Config struct {
	ID raft.ID
	// Servers has the addresses, HOST:PORT, of this server and of those that it dials. This server listens on its own
	// port, on all interfaces if HOST is a name. Servers that are not listed can still connect to it.
	Servers map[raft.ID]string
	TLS     *tls.Config // see Files
	Logger  node.Logger
	// Listen, if set, is the address at which this server listens, such as ":7001" behind a port mapping.
	Listen string
}

// Transport is a node.Transport over mutual TLS. It manages the connections of one server.
type Transport struct {
	cfg        Config
	listener   net.Listener
	dial       func(ctx context.Context, address string) (net.Conn, error)
	secure     func(raw net.Conn, to raft.ID) net.Conn // to is as in handshake
	node       *node.Node
	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	running    sync.WaitGroup
	handshakes chan struct{} // a semaphore for maxHandshakes
	refusals   failures

	mu    sync.RWMutex
	links map[raft.ID]*link
}

// Listen opens the server's port. The caller then starts the node with this Transport, and calls Attach.
func Listen(cfg Config) (*Transport, error) {
	host, port, err := net.SplitHostPort(cfg.Servers[cfg.ID])
	if err != nil {
		return nil, fmt.Errorf("the address of server %d should be HOST:PORT: %w", cfg.ID, err)
	}
	if net.ParseIP(host) == nil && host != "localhost" {
		host = "" // a computer's own name often resolves to a loopback address
	}
	listener, err := net.Listen("tcp", cmp.Or(cfg.Listen, net.JoinHostPort(host, port)))
	if err != nil {
		return nil, err
	}
	dialer := &net.Dialer{}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", address)
	}
	return newTransport(cfg, listener, dial), nil
}

func newTransport(
	cfg Config, listener net.Listener, dial func(context.Context, string) (net.Conn, error),
) *Transport {
	cfg.TLS = cfg.TLS.Clone()
	cfg.TLS.NextProtos, cfg.TLS.MinVersion = []string{protocol}, tls.VersionTLS13
	if cfg.TLS.VerifyConnection == nil {
		cfg.TLS.ClientAuth = tls.RequireAndVerifyClientCert
	}
	if cfg.Logger == nil {
		cfg.Logger = node.NoLog{}
	}
	t := &Transport{
		cfg: cfg, listener: listener, dial: dial, handshakes: make(chan struct{}, maxHandshakes), links: map[raft.ID]*link{},
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.secure = t.withTLS
	return t
}

func (t *Transport) withTLS(raw net.Conn, to raft.ID) net.Conn {
	if to == raft.None {
		return tls.Server(raw, t.cfg.TLS)
	}
	host, _, _ := net.SplitHostPort(t.cfg.Servers[to])
	return tls.Client(raw, forDialing(t.cfg.TLS, host))
}

// Over is like Listen, for a simulated network, which needs no TLS.
func Over(cfg Config, network environment.Network) *Transport {
	t := newTransport(cfg, network, network.Dial)
	t.secure = func(raw net.Conn, _ raft.ID) net.Conn { return raw }
	return t
}

// Attach starts accepting and dialing connections for a running node. It must be called only once.
func (t *Transport) Attach(n *node.Node) {
	t.node = n
	n.ExpectScreening(t.Servers())
	t.running.Go(t.accept)
	for id, address := range t.cfg.Servers {
		if id != t.cfg.ID {
			t.running.Go(func() { t.keepConnected(id, address) })
		}
	}
}

// Close flushes the queued frames and closes all connections. Stop the node first.
func (t *Transport) Close() error {
	t.cancel()
	err := t.listener.Close()
	t.running.Wait()
	return err
}

// Send implements node.Transport.
func (t *Transport) Send(to raft.ID, frame []byte) bool {
	l := t.link(to)
	return l != nil && l.send(frame)
}

// SendStorageReports sends the node's storage report to all peers now, instead of with the next ping. Calling it after
// each node.EventRecovery shortens a bootstrap or a recovery by up to a second.
func (t *Transport) SendStorageReports() {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, l := range t.links {
		signal(l.pingNow)
	}
}

// Servers returns the ids in Config.Servers, which a recovering node may need: see node.Transport.
func (t *Transport) Servers() []raft.ID { return slices.Sorted(maps.Keys(t.cfg.Servers)) }

// Connection describes the connection with a server for people, or says that there is none.
func (t *Transport) Connection(id raft.ID) string {
	switch l, listed := t.link(id), t.cfg.Servers[id]; {
	case id == t.cfg.ID:
		return "this server"
	case l != nil && l.dialer == t.cfg.ID:
		return "to " + listed
	case l != nil:
		return "from " + l.raw.RemoteAddr().String()
	case listed != "":
		return "none, dialing " + listed
	}
	return "none, no address"
}

// RoundTrip implements node.Distant.
func (t *Transport) RoundTrip(to raft.ID) time.Duration {
	if l := t.link(to); l != nil {
		return l.roundTrip()
	}
	return 0
}

func (t *Transport) link(id raft.ID) *link {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.links[id]
}

// accept accepts incoming connections until the Transport is closed.
func (t *Transport) accept() {
	for {
		conn, err := t.listener.Accept()
		switch {
		case t.ctx.Err() != nil:
			return
		case err != nil: // too many files are open, for example
			t.cfg.Logger.Warn("tlsnet: cannot accept connections", "error", err)
			t.pause(maxBackoff)
			continue
		}
		select {
		case t.handshakes <- struct{}{}:
		default:
			conn.Close()
			continue
		}
		t.running.Go(func() {
			l, err := t.handshake(conn, raft.None)
			<-t.handshakes
			if err != nil {
				if host, _, _ := net.SplitHostPort(conn.RemoteAddr().String()); t.refusals.shouldLog(host, err) {
					t.cfg.Logger.Warn("tlsnet: refused a connection", "from", conn.RemoteAddr(), "error", err)
				}
				return
			}
			t.serve(l)
		})
	}
}

// keepConnected dials a server whenever there is no connection with it, or a contested one. The server with the greater
// id redials sooner, so that two servers seldom dial each other at the same time.
func (t *Transport) keepConnected(id raft.ID, address string) {
	said := &failures{}
	for first := true; t.ctx.Err() == nil; first = false {
		old := t.link(id)
		if old != nil {
			said = &failures{}
			select {
			case <-old.ended:
			case <-old.contested:
			case <-t.ctx.Done():
			}
		}
		wait := rand.N(maxBackoff / 4)
		if t.cfg.ID < id {
			wait += maxBackoff / 2
		}
		if first { // soon enough to hear of a successor before the first election
			wait /= 8
		}
		t.pause(wait)
		if t.ctx.Err() != nil || cmp.Or(t.link(id), old) != old {
			continue
		}
		l, err := t.connectTo(id, address)
		if err == nil {
			t.serve(l)
		} else if t.ctx.Err() == nil && said.shouldLog(address, err) {
			t.cfg.Logger.Warn("tlsnet: not connected", "server", uint64(id), "address", address, "error", err)
		}
		if err != nil && l != nil {
			t.pause(maxBackoff / 2) // a refusal is likely to last
		}
	}
}

func (t *Transport) connectTo(id raft.ID, address string) (*link, error) {
	ctx, cancel := context.WithTimeout(t.ctx, handshakeTimeout)
	defer cancel()
	conn, err := t.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return t.handshake(conn, id)
}

// handshake exchanges certificates and hellos. to is the server that we dialed, or None for an incoming connection.
// If the node refuses the peer, handshake returns the closed link with the error.
func (t *Transport) handshake(raw net.Conn, to raft.ID) (_ *link, err error) {
	late := time.AfterFunc(handshakeTimeout, func() { raw.Close() })
	gone := context.AfterFunc(t.ctx, func() { raw.Close() })
	defer func() {
		late.Stop()
		gone()
		if err != nil {
			raw.Close()
		}
	}()
	below := newSocket(raw)
	conn := t.secure(below, to)
	var is hello
	if to != raft.None {
		err = t.hello(conn, to)
	}
	if err == nil {
		is, err = readHello(conn)
	}
	switch {
	case err != nil:
		return nil, err
	case is.to != t.cfg.ID || to != raft.None && is.from != to:
		return nil, fmt.Errorf("server %d looks for server %d: compare the lists of addresses", is.from, is.to)
	case is.from == t.cfg.ID || is.from == raft.None:
		return nil, errors.New("another server has this one's id")
	}
	l := newLink(is.from, t.cfg.ID, conn, below)
	l.hello = is.report
	if to == raft.None {
		l.dialer = is.from
	}
	l.displaces, err = t.screen(l, is.report, false)
	if to == raft.None {
		err = cmp.Or(err, t.hello(conn, is.from)) // a peer that is refused learns the reason from this report
	}
	if old := t.link(l.peer); old != nil && l.displaces && err != nil {
		signal(old.contested)
	}
	// A server of another release may not see that it is refused, and would dial again as soon as the connection
	// closes. So the connection stays open until that server closes it, or until handshakeTimeout.
	isRival := to == raft.None && errors.Is(err, recovery.ErrOtherHistory)
	if isRival || wire.Incompatibility(err) != nil {
		_, _ = io.Copy(io.Discard, conn)
	}
	return l, err
}

// screen asks the node whether the peer that has sent a report may be connected.
func (t *Transport) screen(l *link, report string, up bool) (displaces bool, err error) {
	peer := recovery.Peer{ID: l.peer, Address: l.raw.RemoteAddr().String(), Dialed: l.dialer == t.cfg.ID, Up: up}
	return t.node.Screen(peer, report)
}

func (t *Transport) hello(conn net.Conn, to raft.ID) error {
	return hello{t.cfg.ID, to, t.node.StorageReport(to)}.write(conn)
}

// serve uses a connection until it ends.
func (t *Transport) serve(l *link) {
	defer l.conn.Close()
	if !t.register(l) {
		return
	}
	t.cfg.Logger.Info("tlsnet: connected", "server", uint64(l.peer), "address", l.conn.RemoteAddr())
	ctx, cancel := context.WithCancel(t.ctx)
	l.raw.buffer()
	var writer sync.WaitGroup
	writer.Go(func() {
		l.write(ctx, func() string { return t.node.StorageReport(raft.None) })
		l.conn.Close()
	})
	err := l.read(t.node, func(report string) error {
		_, err := t.screen(l, report, true)
		return err
	})
	cancel()
	l.raw.Close() // unblock the writer
	writer.Wait()
	t.mu.Lock()
	delete(t.links, l.peer)
	t.node.PeerDown(l.peer)
	t.mu.Unlock()
	close(l.ended)
	if t.ctx.Err() == nil {
		t.cfg.Logger.Info("tlsnet: the connection has ended", "server", uint64(l.peer), "error", err)
	}
}

// register makes l the connection with its peer. If two servers have dialed each other at the same time, the connection
// dialed by the greater id wins. Otherwise the newer connection wins, because the peer would not have dialed again if
// the older one still worked.
func (t *Transport) register(l *link) bool {
	for {
		t.mu.Lock()
		old := t.links[l.peer]
		if old == nil {
			t.links[l.peer] = l
			_ = t.node.HandleStorageReport(l.peer, l.hello) // screen has decoded it
			t.node.PeerUp(l.peer)
			t.mu.Unlock()
			return true
		}
		t.mu.Unlock()
		if l.dialer < old.dialer && !l.displaces {
			return false
		}
		old.raw.Close()
		<-old.ended // deliver the old link's last frame before those of l
	}
}

func (t *Transport) pause(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-t.ctx.Done():
	}
}
