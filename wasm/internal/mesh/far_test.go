package mesh

import (
	"slices"
	"testing"
	"time"
)

// farTrio is like trio, but with separate browsers and the given round-trip time between them.
func (w *world) farTrio(roundTrip time.Duration, options ...option) (a, b, c *testPeer) {
	w.t.Helper()
	a, b, c = w.trio(append(options, alone)...)
	for _, g := range []*testPeer{a, b, c} {
		g.nic.Delay(roundTrip / 2)
	}
	time.Sleep(time.Minute)
	a.takeEvents()
	return a, b, c
}

// A distant new member receives 10 MB within 15 s.
func TestBulkTransferToADistantServer(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.farTrio(200 * time.Millisecond)
		frames := &frameChecker{t: t}
		b.checkFramesWith(frames)
		const count = 10_000_000 / 50_000
		began := w.clock.Now()
		for range count {
			frame := frames.frame(50_000)
			for !a.Send(b.self.ID, frame) {
				time.Sleep(time.Millisecond)
			}
		}
		for got := 0; got < count; got += frames.arrived() {
			time.Sleep(time.Millisecond)
		}
		if took := w.clock.Now() - began; took > 15*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// A leader sends eight snapshot chunks to a distant server before it waits for a reply. The mesh accepts them all.
func TestDistantServerIsSentManyFramesAtOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.farTrio(200 * time.Millisecond)
		for i := range 8 {
			if !a.Send(b.self.ID, make([]byte, 73<<10)) {
				t.Fatalf("frame %d is refused", i+1)
			}
		}
	})
}

// A distant server that has lost only signaling stays up, although its pongs take a full round trip.
func TestFarServerStaysUpWithoutSignaling(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.farTrio(800 * time.Millisecond)
		b.leaveSignaling()
		time.Sleep(time.Minute)
		a.checkLinked(b, c)
		if events := a.takeEvents(); len(events) > 0 {
			t.Errorf("%q", events)
		}
	})
}

// On a slow network, pongs queue behind frames. So a peer gets a longer timeout while its frames keep arriving.
func TestServerWhoseFramesArriveIsAlive(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		a.takeEvents()
		b.mu.Lock()
		b.stuck = make(chan struct{}) // so it does not answer pings
		b.mu.Unlock()
		a.Send(b.self.ID, []byte("x"))
		for range 10 {
			b.Send(a.self.ID, []byte("y"))
			time.Sleep(keepaliveInterval - 1)
		}
		if events := a.takeEvents(); len(events) > 0 {
			t.Errorf("%q", events)
		}
		time.Sleep(pingTimeout)
		if events := a.takeEvents(); len(events) == 0 || events[0] != "down 3: no answer" {
			t.Errorf("without frames: %q", events)
		}
		b.mu.Lock()
		close(b.stuck)
		b.stuck = nil
		b.mu.Unlock()
	})
}

// A heartbeat overtakes a large frame, but a frame that must stay in order waits behind it.
func TestShortFramesOvertakeLargeOnes(t *testing.T) {
	inWorld(t, func(w *world) {
		mayOvertake := func(cfg *Config) { cfg.MayOvertake = func(frame []byte) bool { return frame[0] == 'h' } }
		a, b, _ := w.farTrio(300*time.Millisecond, mayOvertake)
		a.Send(b.self.ID, make([]byte, MaxFrame))
		a.Send(b.self.ID, []byte("entries"))
		a.Send(b.self.ID, []byte("heartbeat"))
		time.Sleep(200 * time.Millisecond)
		if got := b.receivedFrames(); !slices.Equal(got, []string{"1: heartbeat"}) {
			t.Errorf("%.50q", got)
		}
		time.Sleep(10 * time.Second)
		if got := b.receivedFrames(); len(got) != 3 || got[2] != "1: entries" {
			t.Errorf("%.50q", got)
		}
	})
}
