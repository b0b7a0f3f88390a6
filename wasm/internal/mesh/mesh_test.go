package mesh

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

func kindOf(payload []byte) string {
	var s signal
	json.Unmarshal(payload, &s)
	return s.Kind
}

// trio joins three servers and waits until they are connected.
func (w *world) trio(options ...option) (a, b, c *testPeer) {
	w.t.Helper()
	a, b, c = w.join(1, options...), w.join(3, options...), w.join(2, options...)
	time.Sleep(time.Second)
	a.checkLinked(b, c)
	b.checkLinked(a, c)
	c.checkLinked(a, b)
	return a, b, c
}

func TestServersConnect(t *testing.T) {
	for name, options := range map[string][]option{
		"in browsers of their own": {alone}, "in one browser": nil, "without signaling": {withoutSignaling},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a, b, c := w.trio(options...)
				want := WebRTC
				if name == "without signaling" {
					want = Broadcast
				}
				if by := a.transportTo(b); by != want {
					t.Errorf("frames go by %s", by)
				}
				a.checkSend(b, "from a")
				c.checkSend(b, "from c")
				b.checkSend(a, "to a")
				a.takeEvents()
				time.Sleep(time.Hour)
				a.checkLinked(b, c)
				if events := a.takeEvents(); len(events) > 0 {
					t.Errorf("events, although nothing happened: %q", events)
				}
			})
		})
	}
}

// The tabs of a browser without WebRTC connect to each other. Servers in other browsers list those tabs as down, and
// stop dialing them.
func TestBrowserWithoutWebRTC(t *testing.T) {
	inWorld(t, func(w *world) {
		without := func(cfg *Config) { cfg.NoWebRTC = true }
		a, b := w.join(2, without), w.join(4, without)
		// With these IDs, the new servers are on both the offering and the answering side.
		c, d, e := w.join(1, alone), w.join(3, alone), w.join(5, alone)
		time.Sleep(time.Minute)
		a.checkLinked(b)
		b.checkLinked(a)
		c.checkLinked(d, e)
		d.checkLinked(c, e)
		e.checkLinked(c, d)
		a.checkSend(b, "inside this browser")
		for _, here := range []*testPeer{a, b} {
			for _, there := range []*testPeer{c, d, e} {
				if k := there.to(here); !k.Listed || k.State != "down" {
					t.Errorf("%v sees %+v", there.self.ID, k)
				}
				if k := here.to(there); !k.Listed || k.State != "down" {
					t.Errorf("%v sees %+v", here.self.ID, k)
				}
			}
		}
		tried := func() (made int) {
			made = w.network.Made()
			return made
		}
		before := tried()
		c.Retry()
		a.Retry()
		time.Sleep(time.Hour)
		if now := tried(); now != before {
			t.Errorf("%d more connections were tried", now-before)
		}
		a.checkLinked(b)
		c.checkLinked(d, e)
	})
}

// Frames of every size arrive whole and in order.
func TestFramesArriveWhole(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio()
		const count = 300
		for i := range count {
			frame := make([]byte, 10+i*i*7%MaxFrame)
			copy(frame, fmt.Sprintf("%010d", i))
			for !a.Send(3, frame) {
				time.Sleep(time.Millisecond)
			}
		}
		time.Sleep(time.Second)
		if len(b.receivedFrames()) != count {
			t.Errorf("%d of %d frames", len(b.receivedFrames()), count)
		}
		for i, f := range b.receivedFrames() {
			if !strings.HasPrefix(f, fmt.Sprintf("1: %010d", i)) {
				t.Fatalf("frame %d is %q", i, f)
			}
		}
		for size, want := range map[int]bool{0: false, 1: true, MaxFrame: true, MaxFrame + 1: false} {
			if a.Send(3, make([]byte, size)) != want {
				t.Errorf("a frame of %d bytes: not %v", size, want)
			}
		}
		if a.Send(9, []byte("x")) {
			t.Error("a frame to an unknown server was accepted")
		}
	})
}

// The greeting is the first frame that each incarnation of a peer receives. Send refuses frames until the greeting has
// been sent.
func TestGreetingComesFirst(t *testing.T) {
	inWorld(t, func(w *world) {
		var a *testPeer
		early := false
		a = w.join(1, func(cfg *Config) {
			cfg.Greet = func(to raft.ID) []byte {
				early = early || a.Send(to, []byte("early"))
				return []byte("hello")
			}
		})
		for range 2 {
			b := w.join(2)
			time.Sleep(time.Second)
			a.checkSend(b, "later")
			if got := b.receivedFrames(); early || !slices.Equal(got, []string{"1: hello", "1: later"}) {
				t.Errorf("an early frame was taken: %v; frames %q", early, got)
			}
			b.Close()
		}
	})
}

// When a room's key changes, its servers switch one by one and stay connected. A server that has only the old key is
// disconnected and finds no members.
func TestMoveToAnotherRoom(t *testing.T) {
	for name, options := range map[string][]option{
		"in browsers of their own": {alone}, "in one browser": nil, "without signaling": {withoutSignaling},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a, b, c := w.trio(options...)
				outsider := w.join(9, options...)
				time.Sleep(time.Minute)
				outsider.checkLinked(a, b, c)
				a.takeEvents()
				room := w.room.RotateKey()
				member := func(id raft.ID) bool { return id != 9 }
				for _, g := range []*testPeer{b, a, c} {
					g.Move(room, member)
					time.Sleep(time.Minute)
				}
				outsider.checkLinked()
				a.checkLinked(b, c)
				for _, events := range a.takeEvents() {
					if !strings.Contains(events, "9") {
						t.Errorf("a connection between members ended: %q", events)
					}
				}
				late := w.join(4, options...)
				w.room = room
				invited := w.join(5, options...)
				time.Sleep(time.Minute)
				late.checkLinked(outsider)
				a.checkLinked(b, c, invited)
				invited.checkLinked(a, b, c)
				a.do(func(now time.Duration) {
					for _, l := range a.peers[b.self].links() {
						a.closeLink(now, l, errors.New("it broke"))
					}
				})
				time.Sleep(time.Minute)
				a.checkLinked(b, c, invited)
				late.Move(room, member)
				time.Sleep(time.Minute)
				late.checkLinked(a, b, c, invited)
			})
		})
	}
}

func TestCloseIsDetectedImmediately(t *testing.T) {
	for name, options := range map[string][]option{"by WebRTC": {alone}, "by broadcast": {withoutSignaling}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a, b, c := w.trio(options...)
				b.Send(1, []byte("last words"))
				b.Close()
				b.Close()
				time.Sleep(20 * time.Millisecond)
				a.checkLinked(c)
				if !slices.Contains(a.receivedFrames(), "3: last words") {
					t.Errorf("%q", a.receivedFrames())
				}
				if a.Send(3, []byte("x")) || b.Send(1, []byte("x")) {
					t.Error("frames go to and from the closed server")
				}
			})
		})
	}
}

// A killed tab cannot close its links. The others detect that through signaling or a timeout.
func TestKilledTabIsReportedDown(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio()
		b.kill()
		time.Sleep(leftPingTimeout + 50*time.Millisecond)
		a.checkLinked(c)
		w.network.SetUnreachable(true)
		c.tab.Kill()
		c.nic.Kill()
		time.Sleep(keepaliveInterval + pingTimeout + keepaliveInterval)
		a.checkLinked()
	})
}

// The browser notifies its other tabs immediately when a tab dies, even while signaling is down.
func TestBrowserNoticesKilledTab(t *testing.T) {
	inWorld(t, func(w *world) {
		w.browser.DetectsClosedTabs = true
		a, b, c := w.trio()
		w.network.SetUnreachable(true)
		a.takeEvents()
		made := w.network.Made()
		b.tab.Kill()
		b.nic.Kill()
		a.checkLinked(c) // no time has passed
		if events := a.takeEvents(); !slices.Equal(events,
			[]string{fmt.Sprintf("down %d: its tab has ended", b.self.ID)}) {
			t.Errorf("%q", events)
		}
		time.Sleep(time.Second)
		if w.network.Made() != made {
			t.Error("a new connection is made to the tab that has ended")
		}
		c.Close() // a is told twice: by c's bye message and by the browser
		a.checkLinked()
	})
}

// A server that lost only signaling stays up.
func TestPeerStaysUpWithoutSignaling(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio()
		a.takeEvents()
		b.leaveSignaling()
		time.Sleep(time.Minute)
		a.checkLinked(b, c)
		a.checkSend(b, "still here")
		if events := a.takeEvents(); len(events) > 0 {
			t.Errorf("%q", events)
		}
	})
}

// Only new connections need signaling.
func TestConnectionsOutliveSignaling(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		w.network.SetUnreachable(true)
		b.leaveSignaling()
		time.Sleep(time.Minute)
		a.checkSend(b, "x")
		a.sendInvalid(b)
		time.Sleep(time.Minute)
		w.network.SetUnreachable(false)
		b.Retry()
		time.Sleep(5 * time.Second)
		a.checkSend(b, "y")
	})
}

// sendInvalid sends messages that a correct mesh never sends.
func (g *testPeer) sendInvalid(to *testPeer, messages ...[]byte) {
	if messages == nil {
		messages = [][]byte{{77}}
	}
	g.do(func(time.Duration) {
		p := g.peers[to.self]
		for _, l := range p.links() {
			for _, b := range messages {
				l.channel.Post(b)
			}
		}
	})
}

// An invalid message closes the link, which is reestablished later.
func TestInvalidMessageClosesTheLink(t *testing.T) {
	tooMuch := [][]byte{}
	for range MaxFrame/maxMessage + 1 {
		tooMuch = append(tooMuch, append([]byte{messageFragment}, make([]byte, maxMessage-1)...))
	}
	for reason, messages := range map[string][][]byte{
		"unknown kind":               {{77, 0, 0, 0, 1}},
		"message of 0 bytes":         {{}},
		"message of 16385 bytes":     {make([]byte, maxMessage+1)},
		"kind 2 with 2 bytes":        {{messagePing, 0}},
		"frame of more than 262144 ": tooMuch,
	} {
		t.Run(reason, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a, b, c := w.trio(alone)
				b.takeEvents()
				a.sendInvalid(b, messages...)
				time.Sleep(10 * time.Second)
				if events := b.takeEvents(); len(events) != 2 || !strings.Contains(events[0], reason) {
					t.Errorf("%q", events)
				}
				b.checkLinked(a, c)
			})
		})
	}
}

// A peer that sends faster than its messages are handled is disconnected. The receive buffer is bounded.
func TestFloodClosesTheLink(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		b.mu.Lock()
		b.stuck = make(chan struct{})
		b.mu.Unlock()
		frame := append([]byte{messageFrame}, make([]byte, maxMessage-1)...)
		for range 4 * maxUnread / maxMessage {
			a.sendInvalid(b, frame)
		}
		time.Sleep(10 * time.Millisecond)
		b.mu.Lock()
		close(b.stuck)
		b.stuck = nil
		b.mu.Unlock()
		if events := b.takeEvents(); !slices.ContainsFunc(events, func(s string) bool {
			return strings.Contains(s, errFlood.Error())
		}) {
			t.Errorf("%q", events)
		}
		if most := maxUnread/maxMessage + 2; len(b.receivedFrames()) > most {
			t.Errorf("%d frames were kept", len(b.receivedFrames()))
		}
	})
}

// A tab that hangs is eventually disconnected, and only a limited number of bytes is queued for it until then. It is
// reconnected when it resumes.
func TestHangingTab(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio(withoutSignaling)
		b.tab.Freeze()
		sent := 0
		for a.Send(3, make([]byte, 10_000)) {
			sent += 10_000
		}
		if sent > minWindow+maxQueued+10_000 {
			t.Errorf("%d bytes were accepted for a frozen tab", sent)
		}
		time.Sleep(time.Minute)
		a.checkLinked(c)
		b.tab.Thaw()
		time.Sleep(10 * time.Second)
		a.checkLinked(b, c)
		b.checkLinked(a, c)
		a.checkSend(b, "awake")
		b.checkSend(a, "yes")
	})
}

// After a reload, the old incarnation goes down before the new one comes up.
func TestNewIncarnationReplacesTheOld(t *testing.T) {
	for name, options := range map[string][]option{"by WebRTC": {alone}, "by broadcast": {withoutSignaling}} {
		for _, clean := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, closed %v", name, clean), func(t *testing.T) {
				inWorld(t, func(w *world) {
					a, old, c := w.trio(options...)
					if clean {
						old.Close()
					} else {
						old.kill()
					}
					b := w.join(3, options...)
					time.Sleep(duplicatePingTimeout + 500*time.Millisecond)
					a.checkLinked(b, c)
					a.checkSend(b, "hello")
					b.checkSend(a, "hello")
				})
			})
		}
	}
}

// Two servers connect even if an offer, an answer or a candidate is lost.
func TestLostSignals(t *testing.T) {
	for _, kind := range []string{signalOffer, signalAnswer, signalCandidate} {
		t.Run(kind, func(t *testing.T) {
			inWorld(t, func(w *world) {
				lost := 0
				w.tamper = func(_ signaling.Peer, k string) bool {
					if k == kind {
						lost++
					}
					return k == kind && lost == 1
				}
				a, b := w.join(1, alone), w.join(2, alone)
				time.Sleep(2 * offerTimeout)
				a.checkLinked(b)
				b.checkLinked(a)
			})
		})
	}
}

// The signaling server can replay old signals, which must not close an open connection.
func TestReplayedSignalsAreIgnored(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b := w.join(1, alone), w.join(2, alone)
		type carried struct {
			from    Peer
			to      *testPeer
			payload signal
		}
		seen := []carried{
			{a.self, b, signal{Kind: signalOffer, Number: 1, Text: "connection 1"}},
			{b.self, a, signal{Kind: signalAnswer, Text: "connection 2"}},
		}
		time.Sleep(time.Second)
		a.takeEvents()
		b.takeEvents()
		number := a.peers[b.self].offerNumber
		for range 3 {
			for _, s := range seen {
				s.payload.To, s.payload.Number = s.to.self.Incarnation, number
				payload, _ := json.Marshal(s.payload)
				roomHandler{s.to.Mesh, w.room}.Signal(s.from.signaling(), payload)
			}
		}
		a.checkSend(b, "x")
		if events := append(a.takeEvents(), b.takeEvents()...); len(events) > 0 {
			t.Errorf("%q", events)
		}
	})
}

// An offer can arrive after signaling has reported that its sender left. Handling the offer closes the old connection,
// which removes the peer. The mesh must not then create a new connection, because nothing would ever close that
// connection.
func TestLateOfferFromAServerThatLeft(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b := w.join(1, alone), w.join(2, alone)
		time.Sleep(time.Second)
		a.leaveSignaling()
		time.Sleep(time.Second)
		b.checkLinked(a)
		var before, after int
		before = w.network.Made()
		offer := signal{To: b.self.Incarnation, Kind: signalOffer, Number: math.MaxUint32, Text: "connection 1"}
		payload, _ := json.Marshal(offer)
		roomHandler{b.Mesh, w.room}.Signal(a.self.signaling(), payload)
		after = w.network.Made()
		if after != before {
			t.Error("a connection to a forgotten peer")
		}
	})
}

// When the network fails, WebRTC connections stay open. Tabs of one browser fall back to broadcast within half a
// second, and return to WebRTC when the network is back.
func TestNetworkFailsAndReturns(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio()
		a.takeEvents()
		cut := func(on bool) {
			for _, g := range []*testPeer{a, b, c} {
				if on {
					g.nic.Freeze()
				} else {
					g.nic.Thaw()
				}
			}
		}
		cut(true)
		for range 5 {
			a.Send(3, []byte("heartbeat"))
			time.Sleep(100 * time.Millisecond)
		}
		if by := a.transportTo(b); by != Broadcast {
			t.Errorf("after 500 ms frames go by %s", by)
		}
		a.checkSend(b, "on")
		cut(false)
		time.Sleep(2 * keepaliveInterval)
		if by := a.transportTo(b); by != WebRTC { // the link returns to WebRTC even if no frame is sent
			t.Errorf("with a network frames go by %s", by)
		}
		a.checkSend(b, "back")
		cut(true)
		time.Sleep(time.Minute)
		a.checkLinked(b, c)
		cut(false)
		a.Retry()
		time.Sleep(2 * maxRetry)
		a.checkSend(b, "anew")
		if by := a.transportTo(b); by != WebRTC {
			t.Errorf("with a network again frames go by %s", by)
		}
		if events := a.takeEvents(); slices.ContainsFunc(events, func(s string) bool {
			return strings.HasPrefix(s, "down")
		}) {
			t.Errorf("%q", events)
		}
	})
}

// The network fails while a ping is in flight, after a later frame has arrived. The silence that follows must still
// trigger the fallback to the other transport.
func TestNetworkFailsAfterAPing(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio()
		for _, g := range []*testPeer{a, b, c} {
			g.nic.Delay(20 * time.Millisecond)
		}
		a.Retry() // sends a ping
		b.Send(a.self.ID, []byte("heartbeat"))
		time.Sleep(30 * time.Millisecond) // the frame has arrived, but not the pong
		for _, g := range []*testPeer{a, b, c} {
			g.nic.Freeze()
		}
		for range 5 {
			a.Send(b.self.ID, []byte("heartbeat"))
			time.Sleep(100 * time.Millisecond)
		}
		if by := a.transportTo(b); by != Broadcast {
			t.Errorf("after 500 ms frames go by %s", by)
		}
	})
}

// A killed tab is soon reported down, even though frames first fall back to the other transport.
func TestKilledTabIsDownOnBothTransports(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio()
		b.tab.Kill()
		b.nic.Kill()
		for range 70 {
			a.Send(3, []byte("heartbeat"))
			time.Sleep(100 * time.Millisecond)
		}
		a.checkLinked(c)
	})
}

// Each call of Retry pings the peers, but must not extend a killed tab's deadline for answering.
func TestRetriesDoNotKeepAKilledTabUp(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio(withoutSignaling)
		b.tab.Kill()
		for range 40 {
			a.Retry()
			time.Sleep(pingTimeout / 30)
		}
		a.checkLinked(c)
	})
}

// Garbage on a browser's channels, and messages from nonexistent incarnations, have no effect.
func TestGarbageOnBroadcastChannelsIsIgnored(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio()
		a.takeEvents()
		station, _ := w.browser.Tab().Open(a.roomChannelName(), func([]byte) {})
		defer station.Close()
		for _, text := range []string{"", "?", "hello", strings.Repeat("0", 32), strings.Repeat("x", 32), a.self.key(),
			strings.Repeat("z", 1<<20)} {
			station.Post([]byte(text))
		}
		for id := range raft.ID(1000) {
			station.Post([]byte(Peer{id + 9, "00000000000000aa", signaling.KindTab}.key()))
		}
		synctest.Wait()
		if n := len(a.Status().Links); n != maxPeers {
			t.Errorf("%d links", n)
		}
		roomHandler{a.Mesh, w.room}.Signal(b.self.signaling(), []byte("{"))
		roomHandler{a.Mesh, w.room}.Signal(signaling.Peer{ID: "x"}, nil)
		time.Sleep(time.Minute)
		a.checkLinked(b, c)
		if events := a.takeEvents(); len(events) > 0 || len(a.Status().Links) != 2 {
			t.Errorf("%q, %d links", events, len(a.Status().Links))
		}
	})
}

// After any mixture of faults, all servers connect again, and stay connected.
func TestMeshRecoversFromRandomFaults(t *testing.T) {
	runs := uint64(40)
	if testing.Short() {
		runs = 5
	}
	for seed := range runs {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, func(w *world) { randomFaults(w, rand.New(rand.NewPCG(7, seed))) })
		})
	}
}

func randomFaults(w *world, random *rand.Rand) {
	options := [][]option{nil, {alone}}[random.IntN(2)]
	all := []*testPeer{w.join(1, options...), w.join(2, options...), w.join(3, options...)}
	faultFree := false
	luck := rand.New(rand.NewPCG(8, random.Uint64()))
	w.change(func() { w.tamper = func(signaling.Peer, string) bool { return !faultFree && luck.IntN(4) == 0 } })
	for range 60 {
		time.Sleep(time.Duration(random.Int64N(int64(2 * time.Second))))
		i := random.IntN(3)
		g, o := all[i], all[(i+1+random.IntN(2))%3]
		switch random.IntN(9) {
		case 0:
			g.nic.Freeze()
		case 1:
			g.nic.Thaw()
		case 2:
			g.leaveSignaling()
		case 3:
			g.Retry()
		case 4:
			g.do(func(now time.Duration) {
				if p := g.peers[o.self]; p != nil && p.webrtc != nil {
					g.closeLink(now, p.webrtc, errEnded)
				}
			})
		case 5:
			g.tab.Freeze()
		case 6:
			g.tab.Thaw()
		case 7:
			g.Close()
			all[i] = w.join(g.self.ID, options...)
		case 8:
			g.kill()
			all[i] = w.join(g.self.ID, options...)
		}
	}
	w.change(func() { faultFree = true })
	for _, g := range all {
		g.nic.Thaw()
		g.tab.Thaw()
		g.Retry()
	}
	time.Sleep(40 * time.Second)
	for i, g := range all {
		g.checkLinked(all[(i+1)%3], all[(i+2)%3])
		g.takeEvents()
	}
	time.Sleep(time.Minute)
	for _, g := range all {
		if events := g.takeEvents(); len(events) > 0 {
			w.t.Errorf("%v still reports events: %q", g.self.ID, events)
		}
	}
}
