package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// machineRounds is the number of times that put and dispatch alternate, each running for machineRound.
	machineRounds = 4
	machineRound  = 1500 * time.Millisecond
	// machineActions is how many actions a late tab has to catch up with.
	machineActions = 100_000
)

// benchMachine compares dispatch() with put(), from three tabs at once, and measures how long a late tab takes to catch
// up.
func benchMachine(t *testing.T, table *table) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	for _, tb := range tabs {
		tb.eval(useAuction, nil)
	}
	compare := func(what string, inFlight int) {
		leader := r.waitCluster(3, tabs...)
		order := append([]*tab{leader}, except(tabs, leader)...)
		counts := map[string]*[3]float64{"put": {}, "dispatch": {}}
		for round := range 2 * machineRounds {
			call := []string{"put", "dispatch", "dispatch", "put"}[round%4]
			for i, n := range callInAll(t, order, call, inFlight) {
				counts[call][i] += n
			}
		}
		put, putShares := rateAndShares(counts["put"])
		dispatch, shares := rateAndShares(counts["dispatch"])
		table.add(fmt.Sprintf("dispatch from three tabs, %d in flight in each%s", inFlight, what),
			fmt.Sprintf("%.0f/s, %.2f of put; shares %s", dispatch, dispatch/put, shares), "0.8 of put",
			fmt.Sprintf("put: %.0f/s; shares %s (the leader first)", put, putShares))
		t.Log(table.rows[len(table.rows)-1])
	}
	delay := func(ms int) {
		ids := r.ids(tabs...)
		for i, tb := range tabs {
			for _, id := range append(ids[:i:i], ids[i+1:]...) {
				tb.eval(fmt.Sprintf(`tabraft.link(%q, { delayMs: %d, way: "out" })`, id, ms), nil)
			}
		}
	}
	for _, call := range []string{"put", "dispatch"} { // warms up both
		callInAll(t, tabs, call, 32)
	}
	compare("", 1)
	compare("", 32)
	delay(25)
	compare(", 50 ms round trip", 1)
	compare(", 50 ms round trip", 32)
	delay(0)

	var actions int
	count := func() { tabs[0].eval("auction.state.bids", &actions) }
	for count(); actions < machineActions; count() {
		callInAll(t, tabs, "dispatch", 128)
	}
	late := r.openTab()
	waitTrue(t, late, "the late tab's server", gatherTimeout, `"tabraft" in window`)
	late.eval(useAuction, nil)
	var took float64
	const caughtUp = `new Promise((done) => auction.subscribe(({ bids }) => bids >= %d && done(performance.now())))`
	late.eval(fmt.Sprintf(caughtUp, actions), &took)
	table.add(fmt.Sprintf("from opening a new tab to the state of %d actions", actions), millis(took), "2 s")
}

// callInAll makes all tabs repeat a call for machineRound. It returns the number of completed calls per tab.
func callInAll(t *testing.T, tabs []*tab, call string, inFlight int) []float64 {
	counts, begin := make([]float64, len(tabs)), time.Now().Add(100*time.Millisecond)
	var all sync.WaitGroup
	for i, tb := range tabs {
		all.Go(func() {
			script := fmt.Sprintf("keepCalling(%q, %d, %d, %d)", call, inFlight,
				begin.UnixMilli(), begin.Add(machineRound).UnixMilli())
			if err := tb.evalWithin(benchTimeout, script, &counts[i]); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	return counts
}

func rateAndShares(counts *[3]float64) (perSecond float64, shares string) {
	sum := counts[0] + counts[1] + counts[2]
	var each []string
	for _, n := range counts {
		each = append(each, fmt.Sprintf("%.0f", 100*n/sum))
	}
	return sum / (machineRounds * machineRound).Seconds(), strings.Join(each, ", ") + " %"
}

// useAuction makes window.auction and window.keepCalling. put stores what dispatch sends, in a key for each caller.
const useAuction = `window.auction = tabraft.machine("auction", {
	initial: { bids: 0, price: 0, bidder: "" },
	reduce: ({ bids }, { price }, { by }) => ({ bids: bids + 1, price, bidder: by }),
});
window.keepCalling = async (call, inFlight, begin, end) => {
	let count = 0;
	await Promise.all(Array.from({ length: inFlight }, async (_, caller) => {
		const key = tabraft.state().id + caller;
		while (Date.now() < end) {
			const action = { type: "bid", price: count };
			await (call === "put" ? tabraft.put(key, JSON.stringify(action)) : auction.dispatch(action));
			if (Date.now() >= begin && Date.now() < end) count++;
		}
	}));
	return count;
}, true`
