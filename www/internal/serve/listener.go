package serve

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"tabraft/signaling/fair"
	"tabraft/signaling/relay"
)

const (
	// maxSockets limits all open sockets: for pages, signaling, and TURN over TCP.
	maxSockets = 16384
	// reservedDescriptors is the number of file descriptors reserved for other uses.
	reservedDescriptors = 64
	// fullLogEvery rate-limits the warning that maxSockets is reached.
	fullLogEvery = 10 * time.Second
)

// listener accepts all TCP connections and limits their number; package fair chooses which to evict. Eviction is
// harmless: a page reopens an idle connection on demand, and a tab that loses its signaling socket stays in its
// cluster.
//
// STUN and TURN over TCP share the port with HTTP, so they get through any firewall that lets the page through.
type listener struct {
	net.Listener
	log     *slog.Logger
	slots   *fair.Slots[*socket]
	full    rate.Sometimes // rate-limits the warning about evictions
	evicted atomic.Uint64
	relay   *relay.Server // takes over the sockets that speak STUN
}

func newListener(tcp net.Listener, capacity int, log *slog.Logger, r *relay.Server) *listener {
	return &listener{Listener: tcp, log: log, slots: fair.New[*socket](capacity),
		full:  rate.Sometimes{Interval: fullLogEvery},
		relay: r}
}

// Accept returns the next socket for the HTTP server.
func (l *listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if (errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)) && l.lowerLimit() {
			continue
		}
		if err != nil {
			return nil, err
		}
		s := &socket{TCPConn: c.(*net.TCPConn), listener: l}
		s.touch()
		l.admit(s)
		return s, nil
	}
}

// admit gives a socket a slot, evicting others if necessary.
func (l *listener) admit(s *socket) {
	evicted := l.slots.Acquire(s)
	if evicted == nil {
		return
	}
	for _, s := range evicted {
		s.TCPConn.Close()
	}
	closed := l.evicted.Add(uint64(len(evicted)))
	l.full.Do(func() {
		_, capacity := l.slots.Usage()
		l.log.Warn("all connections are in use: closing the longest idle ones of the address that has the most",
			"connections", capacity, "address", evicted[0].ClientIP(), "closed so far", closed)
	})
}

// lowerLimit is called when the process has run out of file descriptors. It lowers the limit below the number of open
// sockets, and reports whether that closed any.
func (l *listener) lowerLimit() bool {
	used, _ := l.slots.Usage()
	evicted := l.slots.Shrink(used - reservedDescriptors)
	for _, s := range evicted {
		s.TCPConn.Close()
	}
	if evicted != nil {
		l.log.Warn("out of file descriptors; raise the limit (ulimit -n, LimitNOFILE) to serve more clients",
			"connections", used-reservedDescriptors)
	}
	return evicted != nil
}

// closeSockets closes all open sockets.
func (l *listener) closeSockets() {
	for _, s := range l.slots.All() {
		s.TCPConn.Close()
	}
}

// socket is a connection that the listener has accepted.
type socket struct {
	*net.TCPConn
	listener   *listener
	lastActive atomic.Int64 // when it was last read or written, in Unix nanoseconds
	sniffed    bool         // whether the first bytes have been checked for STUN
	handedOver atomic.Bool  // the relay owns the connection, so this socket must look closed to the HTTP server
	first      []byte       // bytes read before the handover, to be replayed to the relay

	forwarded atomic.Pointer[net.TCPAddr] // the client's address, if a trusted proxy opened the connection
}

func (s *socket) touch() { s.lastActive.Store(time.Now().UnixNano()) }

// LastActive implements fair.Holder.
func (s *socket) LastActive() int64 { return s.lastActive.Load() }

func (s *socket) Read(b []byte) (int, error) {
	if len(s.first) > 0 {
		n := copy(b, s.first)
		s.first = s.first[n:]
		return n, nil
	}
	n, err := s.TCPConn.Read(b)
	s.touch()
	if n > 0 && !s.sniffed {
		s.sniffed = true
		// The first byte of STUN is 0 to 3 (RFC 7983). HTTP and TLS begin with other bytes.
		if b[0] < 4 {
			s.giveToRelay(b[:n])
			return 0, io.EOF
		}
	}
	return n, err
}

// giveToRelay hands the connection over from the HTTP server to the relay.
func (s *socket) giveToRelay(read []byte) {
	stream := &socket{TCPConn: s.TCPConn, listener: s.listener, sniffed: true, first: slices.Clone(read)}
	stream.touch()
	stream.SetDeadline(time.Time{})
	stream.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true}) // the relay has no idle timeout
	s.handedOver.Store(true)
	s.listener.slots.Release(s)
	s.listener.admit(stream)
	go s.listener.relay.ServeStream(stream)
}

func (s *socket) Write(b []byte) (int, error) {
	if s.handedOver.Load() {
		return 0, net.ErrClosed
	}
	defer s.touch()
	return s.TCPConn.Write(b)
}

// ReadFrom hides TCPConn.ReadFrom, through which io.Copy would bypass Write.
func (s *socket) ReadFrom(r io.Reader) (int64, error) { return io.Copy(struct{ io.Writer }{s}, r) }

func (s *socket) Close() error {
	if s.handedOver.Load() {
		return nil
	}
	s.listener.slots.Release(s)
	return s.TCPConn.Close()
}

func (s *socket) SetDeadline(t time.Time) error {
	return s.unlessHandedOver(func() error { return s.TCPConn.SetDeadline(t) })
}

func (s *socket) SetReadDeadline(t time.Time) error {
	return s.unlessHandedOver(func() error { return s.TCPConn.SetReadDeadline(t) })
}

func (s *socket) SetWriteDeadline(t time.Time) error {
	return s.unlessHandedOver(func() error { return s.TCPConn.SetWriteDeadline(t) })
}

func (s *socket) unlessHandedOver(f func() error) error {
	if s.handedOver.Load() {
		return net.ErrClosed
	}
	return f()
}

// RemoteAddr returns the address of the client, also behind a trusted proxy.
func (s *socket) RemoteAddr() net.Addr {
	if a := s.forwarded.Load(); a != nil {
		return a
	}
	return s.TCPConn.RemoteAddr()
}

// ClientIP implements fair.Holder.
func (s *socket) ClientIP() netip.Addr { return s.RemoteAddr().(*net.TCPAddr).AddrPort().Addr() }

type socketKey struct{}

// withSocket is the HTTP server's ConnContext. It adds the socket to the context of its requests.
func withSocket(ctx context.Context, c net.Conn) context.Context {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return context.WithValue(ctx, socketKey{}, c)
}

// behindProxies attributes a WebSocket that a trusted proxy forwards to the real client, for logs and for eviction.
// That is possible because each WebSocket has its own connection. Other connections are attributed to the proxy, which
// shares them among clients.
func behindProxies(trusted networks, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a, ok := trusted.origin(r); ok {
			r.RemoteAddr = netip.AddrPortFrom(a, 0).String()
			if s, ok := r.Context().Value(socketKey{}).(*socket); ok {
				s.forwarded.Store(&net.TCPAddr{IP: a.AsSlice()})
			}
		}
		next.ServeHTTP(w, r)
	})
}
