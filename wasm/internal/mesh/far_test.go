package mesh

import (
	"slices"
	"testing"
	"time"
)

// farTrio is a trio in browsers of their own, with a round trip between any two.
func (w *world) farTrio(roundTrip time.Duration, options ...how) (a, b, c *guest) {
	w.t.Helper()
	a, b, c = w.trio(append(options, alone)...)
	for _, g := range []*guest{a, b, c} {
		g.nic.Delay(roundTrip / 2)
	}
	time.Sleep(time.Minute)
	a.told()
	return a, b, c
}

// A new member far away gets 10 MB within 15 s.
func TestMuchForAFarServer(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.farTrio(200 * time.Millisecond)
		frames := &ledger{t: t}
		b.takes(frames)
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

// A leader sends a far server eight parts of a snapshot before it waits. The mesh refuses none.
func TestFarServerIsSentManyFramesAtOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.farTrio(200 * time.Millisecond)
		for i := range 8 {
			if !a.Send(b.self.ID, make([]byte, 73<<10)) {
				t.Fatalf("frame %d is refused", i+1)
			}
		}
	})
}

// A far server has lost signaling only, and answers as soon as the network lets it.
func TestFarServerStaysUpWithoutSignaling(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.farTrio(800 * time.Millisecond)
		b.leaveSignaling()
		time.Sleep(time.Minute)
		a.linked(b, c)
		if told := a.told(); len(told) > 0 {
			t.Errorf("%q", told)
		}
	})
}

// Answers wait behind frames on a slow network. While frames arrive, a server is given up late.
func TestServerWhoseFramesArriveIsAlive(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		a.told()
		b.mu.Lock()
		b.stuck = make(chan struct{}) // so it does not answer pings
		b.mu.Unlock()
		a.Send(b.self.ID, []byte("x"))
		for range 10 {
			b.Send(a.self.ID, []byte("y"))
			time.Sleep(keepaliveInterval - 1)
		}
		if told := a.told(); len(told) > 0 {
			t.Errorf("%q", told)
		}
		time.Sleep(pingTimeout)
		if told := a.told(); len(told) == 0 || told[0] != "down 3: no answer" {
			t.Errorf("without frames: %q", told)
		}
		b.mu.Lock()
		close(b.stuck)
		b.stuck = nil
		b.mu.Unlock()
	})
}

// A heartbeat does not wait behind a large frame. A frame that must not overtake others does.
func TestShortFramesOvertakeLargeOnes(t *testing.T) {
	inWorld(t, func(w *world) {
		mayOvertake := func(cfg *Config) { cfg.MayOvertake = func(frame []byte) bool { return frame[0] == 'h' } }
		a, b, _ := w.farTrio(300*time.Millisecond, mayOvertake)
		a.Send(b.self.ID, make([]byte, MaxFrame))
		a.Send(b.self.ID, []byte("entries"))
		a.Send(b.self.ID, []byte("heartbeat"))
		time.Sleep(200 * time.Millisecond)
		if got := b.heard(); !slices.Equal(got, []string{"1: heartbeat"}) {
			t.Errorf("%.50q", got)
		}
		time.Sleep(10 * time.Second)
		if got := b.heard(); len(got) != 3 || got[2] != "1: entries" {
			t.Errorf("%.50q", got)
		}
	})
}
