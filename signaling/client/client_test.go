package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
)

// fakeSocket is an in-memory socket that uses synctest's clock.
type fakeSocket struct {
	inbox chan []byte
	sent  chan signaling.Message

	mu    sync.Mutex
	end   error
	ended bool
}

func newFakeSocket() *fakeSocket {
	return &fakeSocket{inbox: make(chan []byte, 100), sent: make(chan signaling.Message, 10000)}
}

func (f *fakeSocket) messages() <-chan []byte { return f.inbox }
func (f *fakeSocket) err() error              { return f.end }
func (f *fakeSocket) close()                  { f.hangUp(ErrNotConnected) }

func (f *fakeSocket) write(b []byte) error {
	m, err := signaling.Decode(b)
	if err != nil {
		panic(err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended {
		return errors.New("broken pipe")
	}
	f.sent <- m
	return nil
}

// send sends a message from the server to the client.
func (f *fakeSocket) send(m signaling.Message) { f.sendRaw(string(m.Encode())) }

func (f *fakeSocket) sendRaw(text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.ended {
		f.inbox <- []byte(text)
	}
}

// alive reports whether the socket is still open.
func (f *fakeSocket) alive() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.ended
}

// hangUp closes the socket with the given error as the reason.
func (f *fakeSocket) hangUp(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.ended {
		f.ended, f.end = true, err
		close(f.inbox)
	}
}

// recordingHandler is a handler that records each event as a line.
type recordingHandler struct {
	mu    sync.Mutex
	lines []string
}

func (h *recordingHandler) note(format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lines = append(h.lines, fmt.Sprintf(format, args...))
}
func (h *recordingHandler) Welcome(peers []signaling.Peer)       { h.note("welcome %d", len(peers)) }
func (h *recordingHandler) ice(servers []signaling.ICEServer)    { h.note("ice %v", servers) }
func (h *recordingHandler) Joined(p signaling.Peer)              { h.note("joined %s", p.ID) }
func (h *recordingHandler) Left(p signaling.Peer)                { h.note("left %s", p.ID) }
func (h *recordingHandler) Signal(from signaling.Peer, p []byte) { h.note("signal %s %s", from.ID, p) }
func (h *recordingHandler) Connection(connected bool, err error) {
	h.note("connected %v %v", connected, err)
}
func (h *recordingHandler) expect(t *testing.T, lines ...string) {
	t.Helper()
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	if got, want := strings.Join(h.lines, "\n"), strings.Join(lines, "\n"); got != want {
		t.Fatalf("heard:\n%s\nwant:\n%s", got, want)
	}
	h.lines = nil
}

var (
	alicePeer = signaling.Peer{ID: alice, Incarnation: aliceInc, Kind: signaling.KindTab}
	bobPeer   = signaling.Peer{ID: bob, Incarnation: bobInc, Kind: signaling.KindNative}
)

// world is the test fixture: a client under test, for which the test acts as the server.
type world struct {
	*recordingHandler
	t       *testing.T
	client  *Client
	dials   []time.Duration // the time of each attempt, relative to the start
	tries   atomic.Int32    // number of attempts
	sockets chan *fakeSocket
	hello   string      // the hello of the latest attempt
	down    atomic.Bool // if set, dialing fails
}

// inWorld runs a test in virtual time. The client's backoff jitter always gets the value random.
func inWorld(t *testing.T, random float64, test func(t *testing.T, w *world)) {
	t.Helper()
	inWorldWith(false, t, random, test)
}

func inWorldWith(down bool, t *testing.T, random float64, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{recordingHandler: &recordingHandler{}, t: t, sockets: make(chan *fakeSocket, 1000)}
		w.down.Store(down)
		begin := time.Now()
		dial := func(_ context.Context, _, hello string) (socket, error) {
			w.hello = hello
			w.dials = append(w.dials, time.Since(begin))
			w.tries.Add(1)
			if w.down.Load() {
				return nil, errors.New("no route")
			}
			s := newFakeSocket()
			w.sockets <- s
			return s, nil
		}
		w.client = start(Config{URL: "ws://test", Room: golden, Peer: alicePeer, Handler: w, ICE: w.ice}, dial, func() float64 { return random })
		t.Cleanup(func() {
			w.client.Close()
			<-w.client.Done()
		})
		test(t, w)
	})
}

// admit accepts the next socket, checks its hello and sends the welcome.
func (w *world) admit(peers ...signaling.Peer) *fakeSocket {
	w.t.Helper()
	s := <-w.sockets
	if want := "tabraft.1." + goldenToken + "." + alice + "." + aliceInc + ".tab"; w.hello != want {
		w.t.Fatalf("hello is %s, want %s", w.hello, want)
	}
	s.send(signaling.Message{Type: signaling.TypeWelcome, Peers: peers, ICE: []signaling.ICEServer{}})
	w.expect(w.t, "connected true <nil>", "ice []", fmt.Sprintf("welcome %d", len(peers)))
	return s
}

func TestClientProtocol(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		if err := w.client.Send(bob, []byte("early")); !errors.Is(err, ErrNotConnected) || w.client.Connected() {
			t.Fatalf("sent before the welcome: %v", err)
		}
		s := w.admit(bobPeer)
		if !w.client.Connected() {
			t.Fatal("not connected")
		}
		must.Succeed(t, w.client.Send(bob, []byte("offer")))
		sent := <-s.sent
		if payload, err := golden.Decrypt(alice, aliceInc, bob, sent.Payload); err != nil || string(payload) != "offer" ||
			sent.To != bob {
			t.Fatalf("sent %+v: %q, %v", sent, payload, err)
		}
		sealed, _ := golden.Encrypt(bob, bobInc, alice, []byte("answer"))
		s.send(signaling.Message{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: sealed})
		s.send(signaling.Message{Type: signaling.TypeLeft, Peer: &bobPeer})
		s.send(signaling.Message{Type: signaling.TypeJoined, Peer: &bobPeer})
		s.send(signaling.Message{Type: signaling.TypeError, Code: signaling.CodeNoSuchPeer,
			Text: "there is no such peer"})
		w.expect(t, "signal "+bob+" answer", "left "+bob, "joined "+bob)

		if err := w.client.Send("bob", nil); !errors.Is(err, ErrBadReceiver) {
			t.Error(err)
		}
		if err := w.client.Send(bob, make([]byte, MaxPayload+1)); !errors.Is(err, ErrTooLarge) {
			t.Error(err)
		}
		if err := w.client.Send(bob, make([]byte, MaxPayload)); err != nil {
			t.Error(err)
		}
	})
}

// If an incarnation keeps sending forged payloads, the client stops trying to decrypt them. It still receives signals
// from other incarnations.
func TestClientStopsDecryptingForgedPayloads(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		s := w.admit(bobPeer)
		mallory := bobPeer
		mallory.Incarnation = "00000000000000ee"
		for range 3 * MaxForged {
			s.send(signaling.Message{Type: signaling.TypeSignal, Peer: &mallory, Payload: make([]byte, 100)})
		}
		// Even a correctly encrypted payload from this incarnation is ignored.
		sealed, _ := golden.Encrypt(bob, mallory.Incarnation, alice, []byte("late"))
		s.send(signaling.Message{Type: signaling.TypeSignal, Peer: &mallory, Payload: sealed})
		sealed, _ = golden.Encrypt(bob, bobInc, alice, []byte("sound"))
		s.send(signaling.Message{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: sealed})
		w.expect(t, "signal "+bob+" sound")
	})
}

// A payload that the room's key cannot decrypt is dropped, and has no other effect.
func TestForgeriesAreDropped(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		s := w.admit(bobPeer)
		other := golden
		other.Key[0]++
		mallory := bobPeer
		mallory.ID = "3333333333333333"
		good, _ := golden.Encrypt(bob, bobInc, alice, []byte("good"))
		wrongKey, _ := other.Encrypt(bob, bobInc, alice, []byte("bad"))
		otherReceiver, _ := golden.Encrypt(bob, bobInc, mallory.ID, []byte("bad"))
		for _, m := range []signaling.Message{
			{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: wrongKey},
			{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: otherReceiver},
			{Type: signaling.TypeSignal, Peer: &mallory, Payload: good},
			{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: []byte("short")},
			{Type: signaling.TypeSignal, Peer: &bobPeer, Payload: good},
		} {
			s.send(m)
		}
		w.expect(t, "signal "+bob+" good")
	})
}

// If a server breaks the protocol, the client disconnects and tries again.
func TestBadServer(t *testing.T) {
	good := signaling.Message{Type: signaling.TypeWelcome, Peers: []signaling.Peer{}}.Encode()
	for name, c := range map[string]struct{ first, second string }{
		"not JSON":       {first: "hello"},
		"unknown":        {first: `{"type":"shout"}`},
		"joined first":   {first: string(signaling.Message{Type: signaling.TypeJoined, Peer: &bobPeer}.Encode())},
		"welcome twice":  {first: string(good), second: string(good)},
		"bad peer":       {first: string(good), second: `{"type":"joined","peer":{"id":"<b>","incarnation":"x","kind":"tab"}}`},
		"signal of none": {first: string(good), second: `{"type":"signal","to":"` + alice + `","payload":"AAAA"}`},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 0, func(t *testing.T, w *world) {
				s := <-w.sockets
				s.sendRaw(c.first)
				if c.second != "" {
					s.sendRaw(c.second)
				}
				<-w.sockets // the client has retried
				synctest.Wait()
				if last := w.lines[len(w.lines)-1]; !strings.HasPrefix(last, "connected false "+ErrProtocol.Error()) {
					t.Errorf("heard %q", last)
				}
			})
		})
	}
}

// The wait after n failures in a row is uniformly distributed below min(MaxRetry, FirstRetry*2^(n-1)). The client never
// gives up.
func TestBackoffBounds(t *testing.T) {
	const almostOne = 0.999999
	for _, random := range []float64{0.1, 0.5, almostOne} {
		inWorldWith(true, t, random, func(t *testing.T, w *world) {
			time.Sleep(2 * time.Minute)
			synctest.Wait()
			for i := 1; i < min(len(w.dials), 30); i++ {
				bound := MaxRetry
				if i <= 5 {
					bound = min(MaxRetry, FirstRetry<<(i-1))
				}
				if got, want := w.dials[i]-w.dials[i-1], time.Duration(random*float64(bound)); got != want {
					t.Errorf("with %v: wait %d is %v, want %v", random, i, got, want)
				}
			}
			if random == almostOne && len(w.dials) < 24 {
				t.Errorf("only %d attempts in two minutes", len(w.dials))
			}
		})
	}
}

// Only a connection that lasted long enough resets the back-off.
func TestBackoffReset(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		for range 4 {
			w.admit().hangUp(errors.New("cable"))
			w.expect(t, "connected false cable")
		}
		before := time.Now()
		s := w.admit()
		if waited := time.Since(before); waited != FirstRetry*8/2 {
			t.Errorf("the fourth wait was %v", waited)
		}
		time.Sleep(StableAfter)
		s.hangUp(errors.New("cable"))
		w.expect(t, "connected false cable")
		before = time.Now()
		w.admit()
		if waited := time.Since(before); waited != FirstRetry/2 {
			t.Errorf("the first wait after a stable connection was %v", waited)
		}
	})
}

// The client reports a refusal with its code. If a quick retry cannot help, the wait is near MaxRetry.
func TestRefusals(t *testing.T) {
	for code, wantWait := range map[signaling.Code]time.Duration{
		signaling.CodeRoomFull:  MaxRetry * 3 / 4,
		signaling.CodeVersion:   MaxRetry * 3 / 4,
		signaling.CodeGoingAway: FirstRetry / 2,
		signaling.CodeSlow:      FirstRetry / 2,
	} {
		t.Run(string(code), func(t *testing.T) {
			inWorld(t, 0.5, func(t *testing.T, w *world) {
				s := <-w.sockets
				s.send(signaling.Message{Type: signaling.TypeError, Code: code, Text: "in full"})
				s.hangUp(&closeError{code.Close(), "in sh"})
				w.expect(t, "connected false "+(&signaling.Error{Code: code, Text: "in full"}).Error())
				before := time.Now()
				<-w.sockets
				if waited := time.Since(before); waited != wantWait {
					t.Errorf("waited %v, want %v", waited, wantWait)
				}
			})
		})
	}
	t.Run("only the closing frame", func(t *testing.T) {
		inWorld(t, 0.5, func(t *testing.T, w *world) {
			(<-w.sockets).hangUp(&closeError{signaling.CodeRoomFull.Close(), "full"})
			w.expect(t, "connected false "+(&signaling.Error{Code: signaling.CodeRoomFull, Text: "full"}).Error())
		})
	})
	t.Run("another code", func(t *testing.T) {
		inWorld(t, 0.5, func(t *testing.T, w *world) {
			(<-w.sockets).hangUp(&closeError{1011, "oops"})
			w.expect(t, "connected false signaling: the connection was closed: oops (code 1011)")
		})
	})
}

func TestServersPingIsAnswered(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		s := w.admit()
		s.send(signaling.Message{Type: signaling.TypePing})
		if m := <-s.sent; m.Type != signaling.TypePong {
			t.Errorf("it said %s", m.Type)
		}
	})
}

func TestRetrySkipsTheBackoff(t *testing.T) {
	inWorldWith(true, t, 0.999, func(t *testing.T, w *world) {
		time.Sleep(time.Minute)
		synctest.Wait()
		attempts := len(w.dials)
		w.down.Store(false)
		before := time.Now()
		w.client.Retry()
		synctest.Wait()
		<-w.sockets
		if waited := time.Since(before); waited != 0 || len(w.dials) != attempts+1 {
			t.Errorf("waited %v, %d attempts", waited, len(w.dials)-attempts)
		}
	})
}

// A server that answers pings stays connected. A silent server is noticed within DeadAfter.
func TestDeadSocket(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		s := w.admit()
		for range 100 {
			if m := <-s.sent; m.Type != signaling.TypePing {
				t.Fatalf("sent %+v", m)
			}
			s.send(signaling.Message{Type: signaling.TypePong})
			synctest.Wait()
		}
		w.expect(t)
		before := time.Now()
		<-w.sockets
		if noticed := time.Since(before); noticed > DeadAfter+FirstRetry || noticed < DeadAfter {
			t.Errorf("noticed after %v", noticed)
		}
		w.expect(t, "connected false "+ErrSilent.Error())
	})
}

// After Retry, the client soon detects a dead socket, and keeps a working one.
func TestRetryProbes(t *testing.T) {
	inWorld(t, 0, func(t *testing.T, w *world) {
		s := w.admit()
		w.client.Retry()
		if m := <-s.sent; m.Type != signaling.TypePing {
			t.Fatalf("sent %+v", m)
		}
		s.send(signaling.Message{Type: signaling.TypePong})
		time.Sleep(3 * ProbeWait)
		w.expect(t)
		before := time.Now()
		w.client.Retry()
		<-w.sockets
		if noticed := time.Since(before); noticed != 2*ProbeWait {
			t.Errorf("noticed after %v", noticed)
		}
		w.expect(t, "connected false "+ErrSilent.Error())
	})
}

// Repeated calls of Retry, as when several links go silent in turn, must not restart the probe. Otherwise a dead socket
// would never be detected.
func TestRepeatedRetryNoticesDeadSocket(t *testing.T) {
	inWorld(t, 0, func(t *testing.T, w *world) {
		s := w.admit()
		before := time.Now()
		for time.Since(before) < DeadAfter && s.alive() {
			w.client.Retry()
			time.Sleep(ProbeWait / 2)
		}
		if noticed := time.Since(before); noticed > 3*ProbeWait {
			t.Errorf("noticed after %v", noticed)
		}
	})
}

// Retry resets the backoff, because a network may need some time to come back.
func TestRetryResetsBackoff(t *testing.T) {
	inWorldWith(true, t, 1, func(t *testing.T, w *world) {
		time.Sleep(10 * MaxRetry)
		w.client.Retry()
		synctest.Wait()
		tries := w.tries.Load()
		time.Sleep(MaxRetry)
		synctest.Wait()
		if n := w.tries.Load() - tries; n < 4 {
			t.Errorf("%d more attempts within %v of Retry", n, MaxRetry)
		}
	})
}

// When a suspended tab resumes, the client's timer has expired but messages are waiting. The client must read the
// messages before it concludes that the server is silent.
func TestSuspensionIsNotSilence(t *testing.T) {
	inWorld(t, 0, func(t *testing.T, w *world) {
		s := w.admit()
		block := make(chan struct{})
		blocking := &blockingHandler{recordingHandler: w.recordingHandler, block: block}
		w.client.cfg.Handler = blocking
		s.send(signaling.Message{Type: signaling.TypeJoined, Peer: &bobPeer})
		time.Sleep(time.Hour) // the handler blocks, which is like a suspended tab
		s.send(signaling.Message{Type: signaling.TypePong})
		close(block)
		w.expect(t, "joined "+bob)
		if len(w.dials) != 1 {
			t.Errorf("%d attempts", len(w.dials))
		}
	})
}

type blockingHandler struct {
	*recordingHandler
	block chan struct{}
}

func (b *blockingHandler) Joined(p signaling.Peer) {
	<-b.block
	b.recordingHandler.Joined(p)
}

func TestNoWelcome(t *testing.T) {
	inWorld(t, 0, func(t *testing.T, w *world) {
		before := time.Now()
		<-w.sockets
		<-w.sockets
		if waited := time.Since(before); waited != DialTimeout {
			t.Errorf("waited %v", waited)
		}
		w.expect(t, "connected false "+ErrSilent.Error())
	})
}

// The client sends well below the server's limit, and returns ErrBusy when its queue is full.
func TestPacing(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		s := w.admit()
		sent, busy := 0, false
		for !busy {
			switch err := w.client.Send(bob, []byte("x")); {
			case err == nil:
				sent++
				synctest.Wait()
			case errors.Is(err, ErrBusy):
				busy = true
			default:
				t.Fatal(err)
			}
		}
		if n := len(s.sent); n < sendBurst || n > sendBurst+10 || sent != n+MaxOutbox {
			t.Fatalf("%d written, %d accepted", n, sent)
		}
		at := len(s.sent)
		time.Sleep(time.Second)
		synctest.Wait()
		if n := len(s.sent) - at; n < sendsPerSecond-5 || n > sendsPerSecond+5 {
			t.Errorf("%d in a second", n)
		}
	})
}

// A handler may call Close. It gets no events afterwards.
func TestCloseFromHandler(t *testing.T) {
	inWorld(t, 0.5, func(t *testing.T, w *world) {
		s := w.admit()
		w.client.cfg.Handler = closingHandler{w.recordingHandler, w.client}
		s.send(signaling.Message{Type: signaling.TypeJoined, Peer: &bobPeer})
		s.send(signaling.Message{Type: signaling.TypeLeft, Peer: &bobPeer})
		<-w.client.Done()
		w.expect(t, "joined "+bob)
		if err := w.client.Send(bob, nil); !errors.Is(err, ErrNotConnected) {
			t.Error(err)
		}
		w.client.Retry()
		w.client.Close()
	})
}

type closingHandler struct {
	*recordingHandler
	client *Client
}

func (c closingHandler) Joined(p signaling.Peer) {
	c.client.Close()
	c.recordingHandler.Joined(p)
}

func TestMissingServerIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		heard := &recordingHandler{}
		c := Start(Config{Room: golden, Peer: alicePeer, Handler: heard})
		time.Sleep(time.Hour)
		c.Retry()
		heard.expect(t, "connected false signaling: no server was named")
		if err := c.Send(bobPeer.ID, nil); !errors.Is(err, ErrNotConnected) {
			t.Errorf("sent: %v", err)
		}
		c.Close()
		<-c.Done()
	})
}
