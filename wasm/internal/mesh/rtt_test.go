package mesh

import (
	"testing"
	"time"
)

// A network gets slower for good, then faster. A tab that is busy for a second changes nothing.
func TestRoundTripFollowsTheNetwork(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		near := func(what string, most time.Duration) {
			t.Helper()
			if d := a.RoundTrip(b.self.ID); d <= 0 || d > most {
				t.Errorf("%s: %v", what, d)
			}
		}
		if d := a.RoundTrip(9); d != 0 {
			t.Errorf("an unknown server: %v", d)
		}
		near("at first", time.Millisecond)
		time.Sleep(time.Hour)
		b.nic.Freeze()
		a.Send(b.self.ID, []byte("x"))
		time.Sleep(time.Second)
		b.nic.Thaw()
		time.Sleep(time.Second)
		near("after a busy second", time.Millisecond)
		b.nic.Delay(300 * time.Millisecond)
		time.Sleep(15 * time.Second)
		if d := a.RoundTrip(b.self.ID); d != 300*time.Millisecond {
			t.Errorf("a slow network: %v", d)
		}
		b.nic.Delay(0)
		time.Sleep(10 * time.Second)
		near("a fast network", time.Millisecond)
	})
}

// While a large frame travels, each end hears that the other one is alive.
func TestLargeFramesShowLife(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		b.nic.Delay(100 * time.Millisecond)
		time.Sleep(time.Minute)
		a.signs, b.signs = 0, 0
		a.Send(b.self.ID, make([]byte, MaxFrame))
		time.Sleep(time.Second)
		a.told()
		b.told()
		if a.signs < 3 || b.signs < 3 {
			t.Errorf("%d and %d signs of life", a.signs, b.signs)
		}
	})
}
