//go:build !js

package signaling

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/must"
)

// FuzzConnection sends raw bytes to a running server, either from the start of a connection or after a valid
// handshake. Whatever they are, the connection must end cleanly, and other clients must still be served.
func FuzzConnection(f *testing.F) {
	request := "GET /signal HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
		"Origin: http://localhost\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n" +
		"Sec-WebSocket-Protocol: " + Hello(tokenA, peer(1, 1)) + "\r\n\r\n"
	signal := string(Message{Type: TypeSignal, To: peer(2, 1).ID, Payload: []byte("offer")}.Encode())
	f.Add(false, request)
	f.Add(false, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
	f.Add(true, frame(0x81, signal)+frame(0x81, `{"type":"ping"}`)+frame(0x88, "\x03\xe8"))
	f.Add(true, frame(0x01, signal[:9])+frame(0x89, "ping")+frame(0x80, signal[9:]))
	f.Add(true, frame(0x81, `{"type":"`+strings.Repeat("語", 37)+`"}`)) // the refusal is too long for a close frame
	for _, bad := range badFrames {
		f.Add(true, bad)
	}
	dial := serveForFuzzing(f)
	f.Fuzz(func(t *testing.T, afterHandshake bool, input string) {
		sock := dial(t)
		send := func() {
			io.WriteString(sock, input) // the server may close the connection before it has read everything
			sock.CloseWrite()
		}
		if afterHandshake {
			sender := upgrade(t, sock, tokenA, peer(1, 1))
			sender.expect(TypeWelcome)
			upgrade(t, dial(t), tokenA, peer(2, 1)).expect(TypeWelcome)
			go send()
			sender.expectValidMessagesUntilClosed()
		} else {
			go send()
			if _, err := io.Copy(io.Discard, sock); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatal("the server does not end the connection")
			}
		}

		good := upgrade(t, dial(t), tokenB, peer(3, 1))
		good.expect(TypeWelcome)
		good.write(Message{Type: TypePing})
		for good.expectAny().Type != TypePong { // the input may have entered this room, too
		}
	})
}

// expectValidMessagesUntilClosed reads all remaining messages. The server must not break RFC 6455 or its own protocol.
func (c *client) expectValidMessagesUntilClosed() {
	c.t.Helper()
	c.ws.SetCloseHandler(func(int, string) error { return nil })
	for {
		_, b, err := c.ws.ReadMessage()
		var closed *websocket.CloseError
		var broken net.Error
		if errors.As(err, &closed) || errors.As(err, &broken) && !broken.Timeout() {
			return
		}
		must.Succeed(c.t, err)
		_, err = Decode(b)
		must.Succeed(c.t, err)
	}
}

// serveForFuzzing starts a server, and returns a function that connects to it. The server has a Unix socket, because a
// fuzzer would use up the TCP ports.
func serveForFuzzing(f *testing.F) func(*testing.T) *net.UnixConn {
	s, err := New(Config{Secret: "secret", STUNPort: 3478, Relay: true, Limits: Limits{}.withoutDeadlines()})
	must.Succeed(f, err)
	folder, err := os.MkdirTemp("", "") // the name of f.TempDir may be too long for a socket
	must.Succeed(f, err)
	address := &net.UnixAddr{Net: "unix", Name: filepath.Join(folder, "s")}
	listener, err := net.ListenUnix(address.Net, address)
	must.Succeed(f, err)
	web := &http.Server{Handler: s, ErrorLog: log.New(panicOnLog{}, "", 0)}
	go web.Serve(listener)
	f.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		must.Succeed(f, errors.Join(s.Shutdown(ctx), web.Close(), os.RemoveAll(folder)))
	})
	return func(t *testing.T) *net.UnixConn {
		sock, err := net.DialUnix(address.Net, nil, address)
		must.Succeed(t, err)
		t.Cleanup(func() { sock.Close() })
		sock.SetDeadline(time.Now().Add(waitTimeout))
		return sock
	}
}

// panicOnLog is the error log of net/http, which recovers from a handler's panic and only logs it.
type panicOnLog struct{}

func (panicOnLog) Write(line []byte) (int, error) { panic(string(line)) }
