package relay

import (
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pion/stun/v4"
)

// udpSocket is the server's UDP socket. On a multihomed host it replies from the address that received the request,
// because NATs drop replies from any other address.
//
// That address comes with each packet as a control message, which must accompany the reply. pion accepts only a
// *net.UDPAddr as a client's address and passes it unchanged to WriteTo, so the control message is appended to that
// address's Zone.
type udpSocket struct {
	*net.UDPConn
	reached *atomic.Bool
	pktinfo [pktinfoBytes]byte // buffer for ReadFrom, which pion calls from one goroutine
}

const zoneSeparator = "\x00"

func (u *udpSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, pktinfoLen, _, from, err := u.ReadMsgUDP(b, u.pktinfo[:])
		if errors.Is(err, net.ErrClosed) {
			return 0, nil, err
		}
		if err != nil { // for example an ICMP error about an earlier reply; returning it would stop pion's server
			continue
		}
		if stun.IsMessage(b[:n]) {
			u.reached.Store(true)
		}
		from.Zone += zoneSeparator + string(u.pktinfo[:pktinfoLen])
		return n, from, nil
	}
}

func (u *udpSocket) WriteTo(b []byte, address net.Addr) (int, error) {
	to := *address.(*net.UDPAddr)
	zone, pktinfo, _ := strings.Cut(to.Zone, zoneSeparator)
	to.Zone = zone
	n, _, err := u.WriteMsgUDP(b, []byte(pktinfo), &to)
	return n, err
}

// streamListener is a net.Listener for connections that were accepted elsewhere: TURN shares its port with HTTP.
type streamListener struct {
	conns     chan net.Conn
	closeOnce sync.Once
	closed    chan struct{}
}

func newStreamListener() *streamListener {
	return &streamListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *streamListener) add(conn net.Conn) {
	select {
	case l.conns <- conn:
	case <-l.closed:
		conn.Close()
	}
}

func (l *streamListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *streamListener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return nil
}

func (*streamListener) Addr() net.Addr { return &net.TCPAddr{} }
