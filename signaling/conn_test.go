//go:build !js

package signaling

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/memnet"
	"tabraft/raft/testkit/must"
)

// frame returns a client's frame with a payload of at most 125 bytes. Its mask is zero, so the payload is readable.
func frame(first byte, payload string) string {
	return string([]byte{first, 0x80 | byte(len(payload)), 0, 0, 0, 0}) + payload
}

// badFrames break RFC 6455.
var badFrames = map[string]string{
	"no mask":                      "\x81\x02{}",
	"compressed":                   frame(0xc1, ""),
	"an unknown opcode":            frame(0x83, ""),
	"the close code 1006":          frame(0x88, "\x03\xee"),
	"a reason that is not UTF-8":   frame(0x88, "\x03\xe8\xc3"),
	"a fragmented ping":            frame(0x09, ""),
	"a fragment without a message": frame(0x80, "{}"),
	"a message inside another":     frame(0x01, "{") + frame(0x81, "{}"),
}

func TestBadFrameEndsOnlyItsConnection(t *testing.T) {
	for name, bad := range badFrames {
		t.Run(name, func(t *testing.T) {
			s, web := start(t, Config{})
			watcher := join(t, web, tokenA, peer(1, 1))
			c := join(t, web, tokenA, peer(2, 1), watcher.peer)
			watcher.expectPeer(TypeJoined, c.peer)
			_, err := io.WriteString(c.ws.NetConn(), bad)
			must.Succeed(t, err)
			if _, _, err := c.ws.ReadMessage(); !websocket.IsCloseError(err, websocket.CloseProtocolError) {
				t.Errorf("the connection ended with %v, want the close code 1002", err)
			}
			c.ws.Close()
			watcher.expectPeer(TypeLeft, c.peer)
			must.Eventually(t, "a counted refusal", func() bool { return s.Counts().Refusals[CodeBadMessage] == 1 })
		})
	}
}

func TestClosedConnectionIsNoRefusal(t *testing.T) {
	s, web := start(t, Config{})
	for i, last := range []string{"", frame(0x88, "\x03\xe9"), frame(0x01, "{"), "\x81"} {
		c := join(t, web, tokenA, peer(1, 1))
		_, err := io.WriteString(c.ws.NetConn(), last)
		must.Succeed(t, err)
		c.ws.NetConn().(*net.TCPConn).SetLinger(i%2 - 1) // every second connection ends with a reset
		c.ws.Close()
		must.Eventually(t, "the end of the connection", func() bool { return s.Health().Connections == 0 })
	}
	if refusals := s.Counts().Refusals; len(refusals) > 0 {
		t.Errorf("refusals: %v", refusals)
	}
}

// unwrapOnly is a middleware's ResponseWriter that does not implement http.Hijacker.
type unwrapOnly struct{ http.ResponseWriter }

func (w unwrapOnly) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func TestServerWorksBehindMiddleware(t *testing.T) {
	s, _ := start(t, Config{})
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.ServeHTTP(unwrapOnly{w}, r)
	}))
	defer web.Close()
	join(t, web, tokenA, peer(1, 1))
}

// A sender must not be able to multiply its bytes by opening many pages under the receiver's ID.
func TestReceiversShareOneCopyOfASignal(t *testing.T) {
	s, _ := start(t, Config{})
	enter := func(p Peer) *conn {
		c := &conn{srv: s, writing: true} // writing is set so that no writer empties the queue
		if refusal := s.join(c, connInfo{Room: tokenA, Peer: p, Socket: newSocketID()}); refusal != nil {
			t.Fatal(refusal)
		}
		return c
	}
	sender, first, second := enter(peer(1, 1)), enter(peer(2, 1)), enter(peer(2, 2))
	if refusal := s.relay(sender, peer(2, 1).ID, []byte("AAAA")); refusal != nil {
		t.Fatal(refusal)
	}
	lastQueued := func(c *conn) *byte { return &c.queue[len(c.queue)-1].data[0] }
	if lastQueued(first) != lastQueued(second) {
		t.Error("each receiver has its own copy")
	}
}

// serveInMemory starts a server with the default limits. It returns a function that lets a peer join a room there.
func serveInMemory(t *testing.T) (*Server, func(Peer) *client) {
	s, err := New(Config{})
	must.Succeed(t, err)
	listener := memnet.Listen()
	go http.Serve(listener, s)
	t.Cleanup(func() {
		listener.Close()
		s.Shutdown(t.Context())
	})
	return s, func(p Peer) *client {
		sock, err := listener.Dial(t.Context(), "", "")
		must.Succeed(t, err)
		t.Cleanup(func() { sock.Close() })
		c := upgrade(t, sock, tokenA, p)
		c.expect(TypeWelcome)
		return c
	}
}

// upgrade opens a WebSocket over a connection, and sends a hello.
func upgrade(t *testing.T, sock net.Conn, token string, p Peer) *client {
	t.Helper()
	dialer := websocket.Dialer{
		NetDial:      func(string, string) (net.Conn, error) { return sock, nil },
		Subprotocols: []string{Hello(token, p)},
	}
	ws, _, err := dialer.Dial("ws://localhost"+Path, nil)
	must.Succeed(t, err)
	ws.SetReadDeadline(time.Now().Add(waitTimeout))
	return &client{t: t, ws: ws, peer: p}
}

func TestUnfinishedMessageMeetsADeadline(t *testing.T) {
	const limit = PongWait + PingInterval/10 + CloseGrace
	for name, c := range map[string]struct {
		first, repeated string
		reads           bool
	}{
		"empty fragments":         {frame(0x01, ""), frame(0x00, ""), true},
		"fragments between pings": {frame(0x01, "{"), frame(0x89, "") + frame(0x00, " "), true},
		"a trickling frame":       {"\x81\xfe\xff\xff\x00\x00\x00\x00", " ", true},
		"nothing is read":         {frame(0x01, ""), frame(0x00, ""), false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, join := serveInMemory(t)
				sock := join(peer(1, 1)).ws.NetConn()
				sock.SetDeadline(time.Time{})
				if c.reads {
					go io.Copy(io.Discard, sock)
				}
				began := time.Now()
				_, err := io.WriteString(sock, c.first)
				for err == nil && time.Since(began) <= limit {
					time.Sleep(100 * time.Millisecond)
					_, err = io.WriteString(sock, c.repeated)
				}
				synctest.Wait()
				if h := s.Health(); !errors.Is(err, io.ErrClosedPipe) || h.Connections != 0 {
					t.Errorf("after %v, the client got %v, and the server has %+v", time.Since(began), err, h)
				}
			})
		})
	}
}

// A receiver whose queue fills is removed from its room, and learns why when it reads again.
func TestSlowReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, join := serveInMemory(t)
		slow, sender := join(peer(1, 1)), join(peer(2, 1))
		receiver := slow.conn(s)
		synctest.Wait() // the server is blocked in writing that the sender has joined

		big := Message{Type: TypeSignal, To: slow.peer.ID, Payload: make([]byte, MaxPayloadBytes)}
		for sent := 0; receiver.failure() == nil; sent += MaxPayloadBytes {
			if sent > MaxQueueBytes {
				t.Fatalf("%d bytes are queued", sent)
			}
			sender.write(big)
			synctest.Wait()
		}
		slow.expectPeer(TypeJoined, sender.peer)
		slow.expectRefusal(CodeSlow) // the queued signals are dropped
		sender.expectPeer(TypeLeft, slow.peer)
	})
}

// A receiver that stops reading is removed after WriteTimeout, although its queue is not full.
func TestBlockedWriteMeetsADeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, join := serveInMemory(t)
		blocked, watcher := join(peer(1, 1)), join(peer(2, 1))
		began := time.Now()
		watcher.expectPeer(TypeLeft, blocked.peer)
		if took := time.Since(began); took != WriteTimeout {
			t.Errorf("it was removed after %v, want %v", took, WriteTimeout)
		}
	})
}

// Too many bytes close the connection, even if each message is within its limit.
func TestFloodOfBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, join := serveInMemory(t)
		c := join(peer(1, 1))
		full := string(Message{Type: TypeSignal, To: peer(9, 1).ID, Payload: make([]byte, MaxPayloadBytes)}.Encode())
		for range ByteBurst / len(full) {
			c.raw(full)
			c.expectError(CodeNoSuchPeer)
		}
		c.raw(full)
		c.expectRefusal(CodeFlood)
	})
}
