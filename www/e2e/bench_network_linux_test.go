package e2e

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"tabraft/raft/util/tier"
)

const (
	benchOutages = 5 // outages of signaling, and of each kind of network fault
	outage       = 5 * time.Second
)

// TestBenchNetwork measures how soon links and signaling work again after an outage of the network,
// and prints a table.
func TestBenchNetwork(t *testing.T) {
	tier.Manual(t, os.Getenv("TABRAFT_BENCH") != "", "make bench-network")
	table := &table{title: "When the network is broken, and whole again"}
	t.Run("signaling", func(t *testing.T) { benchSignaling(t, table) })
	t.Run("far", func(t *testing.T) { benchFar(t, table) })
	fmt.Println(table)
}

// times adds a row with the median and maximum of the values.
func (tb *table) times(what string, values []float64) {
	tb.add(what, fmt.Sprintf("%s, %s (%d times)", millis(median(values)), millis(slices.Max(values)), len(values)), "")
}

// benchSignaling measures the time from a restart of the signaling server until the tabs are
// connected to it.
func benchSignaling(t *testing.T, table *table) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	var first, all []float64
	for range benchOutages {
		r.server.kill()
		waitSignaling(t, tabs, false, rejoinTimeout)
		time.Sleep(outage)
		r.server.start()
		start := time.Now()
		earliest := 0.0
		for left := slices.Clone(tabs); len(left) > 0; {
			left = slices.DeleteFunc(left, func(tb *tab) bool { return tb.state().Signaling == "connected" })
			if earliest == 0 && len(left) < len(tabs) {
				earliest = time.Since(start).Seconds() * 1000
			}
			if time.Since(start) > rejoinTimeout {
				t.Fatal("signaling is not found again")
			}
			time.Sleep(10 * time.Millisecond)
		}
		first, all = append(first, earliest), append(all, time.Since(start).Seconds()*1000)
	}
	r.waitCluster(3, tabs...)
	table.times(fmt.Sprintf("signaling back, after %v away, to the first tab connected, median and max", outage), first)
	table.times("the same to the last of three tabs", all)
}

// waitSignaling waits until all tabs are connected to signaling, or until all are disconnected.
func waitSignaling(t *testing.T, tabs []*tab, connected bool, limit time.Duration) {
	t.Helper()
	waitFor(t, fmt.Sprintf("signaling connected: %v", connected), limit, func() error {
		for _, tb := range tabs {
			if s := tb.state().Signaling; (s == "connected") != connected {
				return fmt.Errorf("%v: %s", tb, s)
			}
		}
		return nil
	})
}

// benchFar measures the time from the end of a network outage, or from the change of an address, until the distant
// server is connected and up to date.
func benchFar(t *testing.T, table *table) {
	r := startFarRoom(t)
	for what, both := range map[string]bool{"both directions": true, "one direction": false} {
		var lost, repaired []float64
		for range benchOutages {
			mend, start := r.cut(both), time.Now()
			r.waitLost()
			lost = append(lost, time.Since(start).Seconds()*1000)
			time.Sleep(outage)
			mend()
			repaired = append(repaired, r.waitRepaired().Seconds()*1000)
		}
		table.times(fmt.Sprintf("network cut in %s to its links given up, median and max", what), lost)
		table.times(fmt.Sprintf("mended %v later, to linked and up to date again", outage), repaired)
	}
	var moved []float64
	here := farAddress
	for i := range benchOutages {
		next := fmt.Sprintf("192.0.2.%d/24", 20+i)
		mustFarIP(t, "address del "+here+" dev "+farLink)
		mustFarIP(t, "address add "+next+" dev "+farLink)
		here = next
		start := time.Now()
		r.waitMoved()
		moved = append(moved, time.Since(start).Seconds()*1000)
	}
	mustFarIP(t, "address del "+here+" dev "+farLink)
	mustFarIP(t, "address add "+farAddress+" dev "+farLink)
	r.waitMoved()
	table.times("another address of a server to linked and up to date again, median and max", moved)
}
