package e2e

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// soakTime returns how long the faults last: MINUTES in the environment, or half a minute.
func soakTime(t testing.TB) time.Duration {
	minutes := 0.5
	if text := os.Getenv("MINUTES"); text != "" {
		var err error
		if minutes, err = strconv.ParseFloat(text, 64); err != nil || minutes <= 0 {
			t.Fatalf("MINUTES=%q is no number of minutes", text)
		}
	}
	return time.Duration(minutes * float64(time.Minute))
}

// Clients use tabs of several browsers under random faults of all kinds. After the last fault the tabs form one cluster
// again, with the same keys and values. The history is linearizable, no acknowledged command is lost, no term had two
// leaders, and no server ran in two pages at once.
func TestSoak(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	n, d := tier.Seed(t), soakTime(t)
	browsers := 2
	if d > 5*time.Minute {
		browsers = 3
	}
	f := startFleet(t, browsers)
	s := newSoak(f, n)
	t.Cleanup(func() {
		if t.Failed() {
			keep(t, "soak.txt", []byte(s.logBetween(s.began, time.Now())))
			t.Logf("to try again: make soak MINUTES=%.3g SEED=%d", d.Minutes(), n)
		}
	})
	for i := range 5 {
		s.openIn(f.browsers[i%browsers])
	}
	f.waitCluster(5, f.live()...)
	f.startLoad("", n)
	f.load.useLocks()
	s.run(d)
	s.heal()
	f.waitServed(10)
	l := f.load
	f.finish(gatherTimeout)
	f.monitor.check()
	report := fmt.Sprintf("soak of %v, SEED=%d: %s", d, n, s.report(l.history))
	t.Log(report)
}
