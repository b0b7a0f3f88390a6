package e2e

import (
	"fmt"
	"syscall"
	"testing"
	"time"
)

// watchFailover makes window.recovered resolve to the time, in milliseconds since 1970, of the first answer in a later
// term. The page always has a command in flight, and sends another one when there is a new leader.
const watchFailover = `window.recovered = new Promise((resolve) => {
	const term = tabraft.state().term;
	let over = false;
	const put = () => tabraft.put("failover", String(Math.random())).then((result) => {
		if (result.term > term && !over) { over = true; resolve(performance.timeOrigin + performance.now()); }
	}, () => {});
	tabraft.on("leader", () => { if (!over) put(); });
	(async () => { while (!over) await put(); })();
}), true`

// measureNewFailover closes the leader of three tabs that were just opened, as a visitor does.
func measureNewFailover(t *testing.T, record func(figure, float64)) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	time.Sleep(3 * time.Second) // a visitor would not close a tab sooner
	record(figure{name: "failover after closing the leader, in new tabs", unit: "ms"},
		r.timeFailover(except(tabs, leader)[0], leader.startClose))
}

// measureFailovers measures failover for each way of losing the leader, in tabs that earlier failovers have warmed up.
func measureFailovers(t *testing.T, record func(figure, float64)) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	lose := func(end func(*tab), again func(*tab) *tab) float64 {
		leader := r.waitCluster(3, tabs...)
		left := except(tabs, leader)
		took := r.timeFailover(left[0], func() { end(leader) })
		tabs = append(left, again(leader))
		return took
	}
	reopen := func(tb *tab) *tab {
		tb.dismiss()
		return r.openTab()
	}
	isolate := func(tb *tab) { tb.eval("tabraft.isolate(true)", nil) }
	heal := func(tb *tab) *tab {
		tb.eval("tabraft.isolate(false)", nil)
		return tb
	}
	suspend := func(tb *tab) { tb.signal(syscall.SIGSTOP) }
	resume := func(tb *tab) *tab {
		tb.signal(syscall.SIGCONT)
		return tb
	}
	record(figure{name: "leader partitioned", unit: "ms"}, lose(isolate, heal))
	record(figure{name: "leader's tab suspended", unit: "ms"}, lose(suspend, resume))
	record(figure{name: "leader's tab closed", unit: "ms"}, lose((*tab).startClose, reopen))
	record(figure{name: "leader's tab crashed", unit: "ms"}, lose((*tab).startKill, reopen))

	r.waitCluster(3, tabs...)
	other := startBrowser(t, browserOptions{})
	guest := other.open(tabs[0].state().Room.Link)
	tabs = append(tabs, guest)
	r.waitCluster(4, tabs...)
	tabs[0].eval(fmt.Sprintf("tabraft.transfer(%q)", guest.state().ID), nil)
	if leader := r.waitCluster(4, tabs...); leader != guest {
		t.Fatalf("%v leads, not the tab in the other browser", leader)
	}
	record(figure{name: "leader's browser killed", unit: "ms"}, r.timeFailover(tabs[0], func() {
		guest.markGone()
		other.kill()
	}))
}

// timeFailover calls end, which stops the leader. It returns the milliseconds until a command from the given tab is
// answered in a later term.
func (r *room) timeFailover(from *tab, end func()) float64 {
	r.t.Helper()
	from.eval(watchFailover, nil)
	time.Sleep(200 * time.Millisecond) // lets commands start flowing
	start := time.Now()
	end()
	var recovered float64
	if err := from.evalWithin(benchTimeout, "recovered", &recovered); err != nil {
		r.t.Fatal(err)
	}
	return recovered - float64(start.UnixMicro())/1000
}
