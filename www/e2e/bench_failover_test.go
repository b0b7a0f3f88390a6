package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/gorilla/websocket"
)

// watchFailover makes window.recovered resolve to the Unix time, in milliseconds, of the first reply in a later term.
// The page always has a command in flight, and sends another when there is a new leader.
const watchFailover = `window.recovered = new Promise((resolve) => {
	const term = tabraft.state().term;
	let over = false;
	const put = () => tabraft.put("failover", String(Math.random())).then((result) => {
		if (result.term > term && !over) { over = true; resolve(performance.timeOrigin + performance.now()); }
	}, () => {});
	tabraft.on("leader", () => { if (!over) put(); });
	(async () => { while (!over) await put(); })();
}), true`

// A failover is a way to lose a leader.
type failover struct {
	what string
	// end removes the leader. again restores or replaces the tab, and returns it.
	end   func(*tab)
	again func(*tab) *tab
	goal  string
	// isSeen is set if the browser notifies the other tabs.
	isSeen bool
}

// benchSights is the number of samples that benchSeen takes.
const benchSights = 5

// benchFailovers measures the failover time for each way of losing the leader.
func benchFailovers(t *testing.T, table *table) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	reopened := func(tb *tab) *tab {
		tb.dismiss()
		return r.openTab()
	}
	for _, f := range []failover{
		{"closing the leader's tab", (*tab).startClose, reopened, "60 ms", true},
		{"killing the leader's renderer", (*tab).startKill, reopened, "150 ms", true},
		{"cutting the leader's links", func(tb *tab) { tb.eval("tabraft.isolate(true)", nil) },
			func(tb *tab) *tab { tb.eval("tabraft.isolate(false)", nil); return tb }, "0.5 s", false},
		{"suspending the leader's tab", func(tb *tab) { tb.signal(syscall.SIGSTOP) },
			func(tb *tab) *tab { tb.signal(syscall.SIGCONT); return tb }, "0.5 s", false},
	} {
		bound := ""
		if f.isSeen {
			bound = benchSeen(t, func() (*browser, func(*tab)) { return r.browser, f.end }) + ", " + benchSuccession(t, r.browser, f.end)
		}
		tabs = benchFailover(r, tabs, f, bound, table)
	}
	r.browser.kill()
	// Elections are rare, so a browser normally compiles and optimizes their functions during the failover. This
	// browser compiles everything in advance, and optimizes nothing.
	r = startRoom(t, browserOptions{flags: map[string]any{"js-flags": "--liftoff-only --no-wasm-lazy-compilation"}})
	benchFailover(r, r.openTabs(3), failover{"closing the leader's tab, if the browser compiles nothing meanwhile,", (*tab).startClose, reopened, "", true}, "", table)
	r.browser.kill()
	benchBrowserKilled(t, table)
}

// benchSeen is a plain JavaScript baseline: the time until another computer learns that a page has closed, from its
// last message or its closed socket. start returns a browser, and a function that closes one of its tabs.
func benchSeen(t *testing.T, start func() (*browser, func(*tab))) string {
	begun, ended := make(chan bool, 1), make(chan time.Time, 1)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !websocket.IsWebSocketUpgrade(r) {
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprint(w, `<!doctype html><title>blank</title><script>
				const socket = new WebSocket("ws" + location.origin.slice(4));
				addEventListener("pagehide", () => socket.send("bye"));
			</script>`)
			return
		}
		socket, err := (&websocket.Upgrader{}).Upgrade(w, r, nil)
		if err != nil {
			t.Error(err)
			return
		}
		defer socket.Close()
		begun <- true
		_, _, _ = socket.ReadMessage() // its last message, or the close
		ended <- time.Now()
	}))
	defer site.Close()
	var times []float64
	for range benchSights {
		b, end := start()
		tb := b.open(site.URL)
		<-begun
		from := time.Now()
		end(tb)
		times = append(times, (<-ended).Sub(from).Seconds()*1000)
		if b.running() {
			tb.dismiss()
		}
	}
	return millis(median(times)) + " until another computer can know it"
}

// benchSuccession is a plain JavaScript baseline for failover. One tab closes, and another detects that and replicates
// two values in sequence, which stand in for a vote and a command.
func benchSuccession(t *testing.T, b *browser, end func(*tab)) string {
	l := startLimit(t, b)
	defer l.close()
	l.put(1, benchCommands, 0) // warms up
	var url string
	l.leader.eval("location.href", &url)
	var times []float64
	for range benchSights {
		tb := b.open(url)
		tb.eval(`new Promise((held) => {
			const last = new BroadcastChannel("last words");
			addEventListener("pagehide", () => last.postMessage("bye"));
			navigator.locks.request("lives", () => { held(true); return new Promise(() => {}); });
		})`, nil)
		l.leader.eval(`window.replicated = new Promise((done) => {
			let heard = false;
			const hear = async () => {
				if (heard) return;
				heard = true;
				await put("a vote");
				await put("a command");
				done(performance.timeOrigin + performance.now());
			};
			new BroadcastChannel("last words").onmessage = hear;
			navigator.locks.request("lives", hear);
		}), true`, nil)
		start := time.Now()
		end(tb)
		var replicated float64
		if err := l.leader.evalWithin(benchTimeout, "replicated", &replicated); err != nil {
			t.Fatal(err)
		}
		times = append(times, replicated-float64(start.UnixMicro())/1000)
		tb.dismiss()
	}
	return millis(median(times)) + " for the same without Raft"
}

// benchFailover measures one kind of failover several times, and returns the tabs that are open
// afterwards.
func benchFailover(r *room, tabs []*tab, f failover, bound string, table *table) []*tab {
	var times []float64
	for range benchFails {
		leader := r.waitCluster(3, tabs...)
		left := except(tabs, leader)
		times = append(times, r.timeFailover(left[0], f.what, func() { f.end(leader) }))
		tabs = append(left, f.again(leader))
	}
	r.waitCluster(3, tabs...)
	addFailover(table, f.what, times, f.goal, bound)
	return tabs
}

// benchBrowserKilled runs the leader in a different browser from its two followers, and kills the leader's browser.
func benchBrowserKilled(t *testing.T, table *table) {
	const what = "killing the leader's browser"
	other := startBrowser(t, browserOptions{})
	kill := func(tb *tab) {
		tb.markGone()
		other.kill()
	}
	bound := benchSeen(t, func() (*browser, func(*tab)) {
		if !other.running() {
			other.again()
		}
		return other, kill
	})
	other.again()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	link := tabs[0].state().Room.Link
	tabs = append(tabs, other.open(link))
	const there = 2 // the tab in the other browser
	var times []float64
	for range benchFails {
		leader := r.waitCluster(3, tabs...)
		if leader != tabs[there] {
			tabs[0].eval(fmt.Sprintf("tabraft.transfer(%q)", tabs[there].state().ID), nil)
			leader, _ = r.waitLeader(gatherTimeout, 3, tabs...)
		}
		if leader != tabs[there] {
			t.Fatalf("%v leads, not the tab in the other browser", leader)
		}
		times = append(times, r.timeFailover(tabs[0], what, func() { kill(tabs[there]) }))
		other.again()
		tabs[there] = other.open(link)
	}
	addFailover(table, what, times, "150 ms", bound)
}

// timeFailover calls end, and returns the milliseconds until a command of the tab from is answered
// in a later term.
func (r *room) timeFailover(from *tab, what string, end func()) float64 {
	from.eval(watchFailover, nil)
	time.Sleep(200 * time.Millisecond) // lets the commands start flowing
	start := time.Now()
	end()
	var recovered float64
	if err := from.evalWithin(benchTimeout, "recovered", &recovered); err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
	took := recovered - float64(start.UnixMicro())/1000
	r.t.Logf("%s: %s", what, millis(took))
	return took
}

func addFailover(table *table, what string, times []float64, goal, bound string) {
	table.add(fmt.Sprintf("%s to the next committed command, %d times, median and longest", what, len(times)),
		millis(median(times))+", "+millis(slices.Max(times)), goal, bound)
}
