package tlsnet

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"net"
	"runtime"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// linkOverTCP returns a link whose writer runs, and the peer's end of its connection.
func linkOverTCP(t *testing.T) (*link, net.Conn) {
	secure := certificate(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	defer listener.Close()
	raw, err := net.Dial("tcp", listener.Addr().String())
	must.Succeed(t, err)
	must.Succeed(t, raw.(*net.TCPConn).SetWriteBuffer(16<<10))
	accepted, err := listener.Accept()
	must.Succeed(t, err)
	client, below, peer := secure.Clone(), newSocket(raw), tls.Server(accepted, secure)
	client.ServerName = "localhost"
	conn := tls.Client(below, client)
	go peer.Handshake()
	must.Succeed(t, conn.Handshake())
	below.buffer()
	l := newLink(2, 1, conn, below)
	ctx, cancel := context.WithCancel(t.Context())
	go l.write(ctx, func() string { return "" })
	t.Cleanup(func() { cancel(); raw.Close(); accepted.Close() })
	return l, peer
}

// The sender writes small frames itself, and the writer the others, or the rest of one that the socket has not taken.
// All arrive whole and in order, and send returns although the peer reads nothing meanwhile.
func TestFramesKeepTheirOrderWhoeverWritesThem(t *testing.T) {
	tier.Long(t)
	l, peer := linkOverTCP(t)
	frame := func(i int) []byte {
		size := maxDirect/4 - i%7
		if i%500 == 499 {
			size *= 10
		}
		return bytes.Repeat(binary.BigEndian.AppendUint32(nil, uint32(i)), size)
	}
	const perRound = 2000 // more than the system buffers
	for round := range 3 {
		for isIdle := false; !isIdle; runtime.Gosched() {
			l.mu.Lock()
			isIdle = l.idle
			l.mu.Unlock()
		}
		for i := range perRound {
			if !l.send(frame(round*perRound + i)) {
				t.Fatal("a frame is refused")
			}
		}
		for i := 0; i < perRound; {
			k, body, err := readRecord(peer, func() {})
			must.Succeed(t, err)
			if k != kindFrame {
				continue
			}
			if !bytes.Equal(body, frame(round*perRound+i)) {
				t.Fatalf("frame %d of round %d has %d bytes, and begins with %x", i, round, len(body), body[:4])
			}
			i++
		}
	}
}
