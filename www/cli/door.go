package cli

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
	// maxSockets bounds the open sockets of all people: for pages, signaling, and relays over TCP.
	maxSockets = 16384
	// otherFiles is how many files the program needs besides sockets.
	otherFiles = 64
	// fullLogEvery is the shortest time between two log messages that all places are taken.
	fullLogEvery = 10 * time.Second
)

// door accepts all sockets. Package fair decides who loses a socket when all places are taken. A
// page that loses an idle socket opens another one when it needs it. A tab that loses its signaling
// socket stays in its cluster and reconnects.
//
// STUN and TURN over TCP use the same port, so they get through every firewall that lets the page through.
type door struct {
	net.Listener
	log     *slog.Logger
	places  *fair.Slots[*guest]
	full    rate.Sometimes // limits the log messages that all places are taken
	evicted atomic.Uint64
	relay   *relay.Server // serves the sockets on which STUN is spoken
}

func newDoor(l net.Listener, most int, log *slog.Logger, r *relay.Server) *door {
	return &door{Listener: l, log: log, places: fair.New[*guest](most), full: rate.Sometimes{Interval: fullLogEvery},
		relay: r}
}

// Accept gives the next socket to the web server.
func (d *door) Accept() (net.Conn, error) {
	for {
		c, err := d.Listener.Accept()
		if (errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)) && d.learn() {
			continue
		}
		if err != nil {
			return nil, err
		}
		g := &guest{TCPConn: c.(*net.TCPConn), door: d}
		g.touch()
		d.admit(g)
		return g, nil
	}
}

// admit gives a place to a socket. It may close other sockets for it.
func (d *door) admit(g *guest) {
	lost := d.places.Acquire(g)
	if lost == nil {
		return
	}
	for _, l := range lost {
		l.TCPConn.Close()
	}
	closed := d.evicted.Add(uint64(len(lost)))
	d.full.Do(func() {
		_, most := d.places.Usage()
		d.log.Warn("all connections are in use: the quietest of the address that has the most are closed", "connections", most, "address", lost[0].ClientIP(), "closed so far", closed)
	})
}

// learn is called when the system has refused to open another file. It lowers the limit to fewer
// sockets than are open now. It reports whether that closed any socket.
func (d *door) learn() bool {
	taken, _ := d.places.Usage()
	lost := d.places.Shrink(taken - otherFiles)
	for _, g := range lost {
		g.TCPConn.Close()
	}
	if lost != nil {
		d.log.Warn("the system lets this program open no more files; raise its limit (ulimit -n, LimitNOFILE) to serve more people", "connections", taken-otherFiles)
	}
	return lost != nil
}

// shut closes all open sockets.
func (d *door) shut() {
	for _, g := range d.places.All() {
		g.TCPConn.Close()
	}
}

// guest is a socket that the door accepted.
type guest struct {
	*net.TCPConn
	door  *door
	heard atomic.Int64 // time of the last read or write, in Unix nanoseconds
	known bool         // its first bytes were read
	taken atomic.Bool  // the relay has taken the socket, so it must look closed to the web server
	first []byte       // bytes that were read before the relay took the socket

	forwarded atomic.Pointer[net.TCPAddr] // the client's address, if a trusted proxy opened the socket
}

func (g *guest) touch() { g.heard.Store(time.Now().UnixNano()) }

// LastActive implements fair.Holder.
func (g *guest) LastActive() int64 { return g.heard.Load() }

func (g *guest) Read(b []byte) (int, error) {
	if len(g.first) > 0 {
		n := copy(b, g.first)
		g.first = g.first[n:]
		return n, nil
	}
	n, err := g.TCPConn.Read(b)
	g.touch()
	if n > 0 && !g.known {
		g.known = true
		// The first byte of STUN is 0 to 3 (RFC 7983). HTTP and TLS begin with other bytes.
		if b[0] < 4 {
			g.giveToRelay(b[:n])
			return 0, io.EOF
		}
	}
	return n, err
}

// giveToRelay passes the socket from the web server to the relay.
func (g *guest) giveToRelay(read []byte) {
	stream := &guest{TCPConn: g.TCPConn, door: g.door, known: true, first: slices.Clone(read)}
	stream.touch()
	stream.SetDeadline(time.Time{})
	stream.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true}) // the relay itself does not notice when a client is gone
	g.taken.Store(true)
	g.door.places.Release(g)
	g.door.admit(stream)
	go g.door.relay.ServeStream(stream)
}

func (g *guest) Write(b []byte) (int, error) {
	if g.taken.Load() {
		return 0, net.ErrClosed
	}
	defer g.touch()
	return g.TCPConn.Write(b)
}

// ReadFrom is called by io.Copy. Without it, io.Copy would call TCPConn.ReadFrom and bypass Write.
func (g *guest) ReadFrom(r io.Reader) (int64, error) { return io.Copy(struct{ io.Writer }{g}, r) }

// SyscallConn is for package signaling, which bypasses Read and Write. The result notes its
// activity.
func (g *guest) SyscallConn() (syscall.RawConn, error) {
	raw, err := g.TCPConn.SyscallConn()
	return rawGuest{raw, g}, err
}

type rawGuest struct {
	syscall.RawConn
	guest *guest
}

func (r rawGuest) Control(f func(fd uintptr)) error {
	r.guest.touch()
	return r.RawConn.Control(f)
}

func (g *guest) Close() error {
	if g.taken.Load() {
		return nil
	}
	g.door.places.Release(g)
	return g.TCPConn.Close()
}

func (g *guest) SetDeadline(t time.Time) error {
	return g.unlessTaken(func() error { return g.TCPConn.SetDeadline(t) })
}

func (g *guest) SetReadDeadline(t time.Time) error {
	return g.unlessTaken(func() error { return g.TCPConn.SetReadDeadline(t) })
}

func (g *guest) SetWriteDeadline(t time.Time) error {
	return g.unlessTaken(func() error { return g.TCPConn.SetWriteDeadline(t) })
}

func (g *guest) unlessTaken(f func() error) error {
	if g.taken.Load() {
		return net.ErrClosed
	}
	return f()
}

// RemoteAddr returns the address of the client, also behind a trusted proxy.
func (g *guest) RemoteAddr() net.Addr {
	if a := g.forwarded.Load(); a != nil {
		return a
	}
	return g.TCPConn.RemoteAddr()
}

// ClientIP implements fair.Holder.
func (g *guest) ClientIP() netip.Addr { return g.RemoteAddr().(*net.TCPAddr).AddrPort().Addr() }

type guestKey struct{}

// withGuest is the web server's ConnContext. It adds the socket to the context of its requests.
func withGuest(ctx context.Context, c net.Conn) context.Context {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return context.WithValue(ctx, guestKey{}, c)
}

// behindProxies finds the client's address for a WebSocket that a trusted proxy passes on. The log
// names this address, and the socket counts for it. This works because a WebSocket has its socket
// for itself. Sockets for pages count for the proxy, since it uses each for many people.
func behindProxies(trusted networks, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a, ok := trusted.origin(r); ok {
			r.RemoteAddr = netip.AddrPortFrom(a, 0).String()
			if g, ok := r.Context().Value(guestKey{}).(*guest); ok {
				g.forwarded.Store(&net.TCPAddr{IP: a.AsSlice()})
			}
		}
		next.ServeHTTP(w, r)
	})
}
