//go:build !js

package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/memnet"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
)

// waitTimeout bounds the wait for an event that, in a passing test, is immediate or takes a few retries.
const waitTimeout = 20 * time.Second

// events is a handler that sends each event to a channel.
type events chan string

func (e events) Welcome(peers []signaling.Peer) {
	e <- fmt.Sprintf("welcome %d", len(peers))
}
func (e events) Joined(p signaling.Peer) { e <- "joined " + p.ID }
func (e events) Left(p signaling.Peer)   { e <- "left " + p.ID }
func (e events) Signal(from signaling.Peer, payload []byte) {
	e <- "signal " + from.ID + " " + string(payload)
}
func (e events) Connection(connected bool, err error) {
	if !connected {
		e <- "lost"
	}
}

// expect waits for the given event, which must be the next one apart from "lost" events.
func (e events) expect(t *testing.T, want string) {
	t.Helper()
	e.either(t, want)
}

// either is like expect, but accepts any of several events.
func (e events) either(t *testing.T, wants ...string) string {
	t.Helper()
	timeout := time.After(waitTimeout)
	lost := 0
	for {
		select {
		case got := <-e:
			if got == "lost" {
				lost++
			}
			if slices.Contains(wants, got) {
				return got
			}
			if got != "lost" || lost > 100 {
				t.Fatalf("heard %q, want %q", got, wants)
			}
		case <-timeout:
			t.Fatalf("waited in vain for %q", wants)
		}
	}
}

// network connects native clients to one server in memory, so that their timeouts run in virtual time.
type network struct {
	listener atomic.Pointer[memnet.Listener] // of the latest server
}

const signalURL = "ws://localhost" + signaling.Path

// serve starts an HTTP server, which takes the place of any earlier one.
func (n *network) serve(handler http.Handler) *http.Server {
	listener, server := memnet.Listen(), &http.Server{Handler: handler}
	n.listener.Store(listener)
	go server.Serve(listener)
	return server
}

// serveSignaling runs a signaling server until stop is called.
func (n *network) serveSignaling(t *testing.T) (stop func()) {
	t.Helper()
	signals, err := signaling.New(signaling.Config{})
	must.Succeed(t, err)
	server := n.serve(signals)
	return func() {
		if err := errors.Join(server.Close(), signals.Shutdown(t.Context())); err != nil {
			t.Error(err)
		}
	}
}

func (n *network) dial(ctx context.Context, url, protocol string) (socket, error) {
	return dialWith(ctx, websocket.Dialer{NetDialContext: n.listener.Load().Dial}, url, protocol)
}

// startClient runs a client until the test ends. It replaces the configuration's handler.
func (n *network) startClient(t *testing.T, cfg Config) (*Client, events) {
	e := make(events, 1000)
	cfg.Handler = e
	c := start(cfg, n.dial, func() float64 { return 0.5 })
	t.Cleanup(func() {
		c.Close()
		<-c.Done()
	})
	return c, e
}

// When the server restarts, two clients automatically find each other again.
func TestServerRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, room := &network{}, RandomRoom()
		stop := n.serveSignaling(t)
		a, heardA := n.startClient(t, Config{URL: signalURL, Room: room, Peer: alicePeer})
		heardA.expect(t, "welcome 0")
		b, heardB := n.startClient(t, Config{URL: signalURL, Room: room, Peer: bobPeer})
		heardB.expect(t, "welcome 1")
		heardA.expect(t, "joined "+bob)
		must.Succeed(t, a.Send(bob, []byte("offer")))
		heardB.expect(t, "signal "+alice+" offer")
		must.Succeed(t, b.Send(alice, make([]byte, MaxPayload)))
		heardA.expect(t, "signal "+bob+" "+string(make([]byte, MaxPayload)))

		stop()
		heardA.expect(t, "lost")
		heardB.expect(t, "lost")
		if err := a.Send(bob, nil); !errors.Is(err, ErrNotConnected) {
			t.Error(err)
		}
		stop = n.serveSignaling(t)
		defer stop()
		a.Retry()
		b.Retry()
		// Either client may reconnect first, because both also retry on their own.
		if heardA.either(t, "welcome 0", "welcome 1") == "welcome 0" {
			heardB.expect(t, "welcome 1")
			heardA.expect(t, "joined "+bob)
		} else {
			heardB.expect(t, "welcome 0")
			heardB.expect(t, "joined "+alice)
		}
		must.Succeed(t, b.Send(alice, []byte("again")))
		heardA.expect(t, "signal "+bob+" again")
		b.Close()
		heardA.expect(t, "left "+bob)
	})
}

// A client that knows the token but not the key can join the room, but cannot send a valid signal.
func TestTokenAloneCannotSignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{}
		stop := n.serveSignaling(t)
		defer stop()
		_, heardA := n.startClient(t, Config{URL: signalURL, Room: golden, Peer: alicePeer})
		heardA.expect(t, "welcome 0")

		intruder, err := n.dial(t.Context(), signalURL, signaling.Hello(golden.Token(), bobPeer))
		must.Succeed(t, err)
		defer intruder.close()
		other, _ := NewRoom(golden.Name)
		forged, _ := other.Encrypt(bob, bobInc, alice, []byte("forged"))
		m := signaling.Message{Type: signaling.TypeSignal, To: alice, Payload: forged}
		must.Succeed(t, intruder.write(m.Encode()))
		heardA.expect(t, "joined "+bob)
		intruder.close()
		heardA.expect(t, "left "+bob) // the forged signal was not delivered before this event
	})
}

// Dial errors say what is wrong.
func TestDialErrors(t *testing.T) {
	notUs := httptest.NewServer(http.NotFoundHandler())
	defer notUs.Close()
	full := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer full.Close()
	// Nothing listens on an outgoing connection's port, and no other process takes it while the connection is open.
	outgoing, err := net.Dial("tcp", full.Listener.Addr().String())
	must.Succeed(t, err)
	defer outgoing.Close()
	closed := "http://" + outgoing.LocalAddr().String()
	for base, want := range map[string]string{
		notUs.URL:  "is it a tabraft server?",
		full.URL:   "too many connections, or is shutting down",
		closed:     "refused",
		"http://[": "",
	} {
		_, err := dial(context.Background(), "ws"+strings.TrimPrefix(base, "http"), "hello")
		if err == nil || !strings.HasPrefix(err.Error(), "signaling: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", base, err)
		}
	}
}

// A socket reports why it closed: a closing frame, a broken connection, or a message that the protocol forbids.
func TestNativeSocketEnds(t *testing.T) {
	for name, c := range map[string]struct {
		act  func(ws *websocket.Conn)
		want string
	}{
		"closing frame": {func(ws *websocket.Conn) {
			ws.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(4003, "full"),
				time.Now().Add(waitTimeout))
		}, "full (code 4003)"},
		"cut":       {func(ws *websocket.Conn) {}, "the connection broke"},
		"binary":    {func(ws *websocket.Conn) { ws.WriteMessage(websocket.BinaryMessage, []byte("x")) }, "a message of the wrong kind"},
		"too large": {func(ws *websocket.Conn) { ws.WriteMessage(websocket.TextMessage, make([]byte, maxReceived+1)) }, "read limit exceeded"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				ws, err := (&websocket.Upgrader{}).Upgrade(w, r, nil)
				if err != nil {
					t.Error(err)
					return
				}
				c.act(ws)
				ws.Close()
			}))
			defer server.Close()
			s, err := dial(context.Background(), "ws"+strings.TrimPrefix(server.URL, "http"), "hello")
			must.Succeed(t, err)
			defer s.close()
			for range s.messages() {
				t.Error("a message came through")
			}
			if err := s.err(); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("ended with %v, want %q", err, c.want)
			}
		})
	}
}
