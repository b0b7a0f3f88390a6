package browser

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

func TestUptime(t *testing.T) {
	const s = time.Second
	type reading struct{ mono, wall, want time.Duration }
	for name, readings := range map[string][]reading{
		"both run":                 {{1 * s, 101 * s, 1 * s}, {3 * s, 103 * s, 3 * s}},
		"suspended, mono stops":    {{1 * s, 101 * s, 1 * s}, {1 * s, 111 * s, 11 * s}, {2 * s, 112 * s, 12 * s}},
		"suspended, mono runs":     {{1 * s, 101 * s, 1 * s}, {3601 * s, 3701 * s, 3601 * s}},
		"suspended for long":       {{1 * s, 101 * s, 1 * s}, {2 * s, 9000 * s, 32 * s}, {3 * s, 9001 * s, 33 * s}},
		"wall set forward":         {{1 * s, 9e9 * s, 1*s + maxSleep}, {2 * s, 9e9*s + s, 2*s + maxSleep}},
		"wall set back":            {{1 * s, 101 * s, 1 * s}, {2 * s, 5 * s, 2 * s}, {3 * s, 6 * s, 3 * s}},
		"wall set back, then on":   {{1 * s, 5 * s, 1 * s}, {2 * s, 102 * s, 2*s + maxSleep}},
		"wall slews":               {{1 * s, 101*s + 99e6, 1 * s}, {2 * s, 102*s + 198e6, 2 * s}, {3 * s, 103*s + 150e6, 3 * s}},
		"mono goes back":           {{2 * s, 102 * s, 2 * s}, {1 * s, 102 * s, 2 * s}, {3 * s, 103 * s, 3 * s}},
		"mono goes back, slept":    {{2 * s, 102 * s, 2 * s}, {1 * s, 107 * s, 7 * s}},
		"two sleeps, each limited": {{0, 9000 * s, maxSleep}, {0, 19000 * s, 2 * maxSleep}},
	} {
		u := uptime{wall: 100 * s}
		for i, r := range readings {
			before := u.now
			got := u.advance(r.mono, r.wall)
			if got != r.want {
				t.Errorf("%s: reading %d gives %v, want %v", name, i, got, r.want)
			}
			if got < before {
				t.Errorf("%s: time goes back from %v to %v", name, before, got)
			}
		}
	}
}

func TestUptimeNeverGoesBack(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var u uptime
	for range 100_000 {
		before := u.now
		now := u.advance(time.Duration(r.Int64N(1e12)), time.Duration(r.Int64N(2e18)))
		if now < before {
			t.Fatalf("from %v to %v", before, now)
		}
	}
}

func TestClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewClock()
		fired := make(chan time.Duration, 1)
		timer := c.Timer(func() { fired <- c.Now() })
		timer.Reset(c.Now() + time.Hour)
		timer.Reset(c.Now() + time.Second)
		if at := <-fired; at != time.Second {
			t.Errorf("it fired after %v", at)
		}
		timer.Reset(c.Now() + time.Second)
		timer.Stop()
		time.Sleep(time.Minute)
		if len(fired) > 0 {
			t.Error("it fired after Stop")
		}
	})
}
