package mesh

import (
	"testing"
	"time"
)

// The estimate follows a lasting change in latency, in both directions, but ignores a tab that is busy for a second.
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

// While a large frame is in transit, both ends see activity from each other.
func TestLargeFramesCountAsActivity(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, _ := w.trio(alone)
		b.nic.Delay(100 * time.Millisecond)
		time.Sleep(time.Minute)
		a.heardEvents, b.heardEvents = 0, 0
		a.Send(b.self.ID, make([]byte, MaxFrame))
		time.Sleep(time.Second)
		a.takeEvents()
		b.takeEvents()
		if a.heardEvents < 3 || b.heardEvents < 3 {
			t.Errorf("%d and %d signs of life", a.heardEvents, b.heardEvents)
		}
	})
}
