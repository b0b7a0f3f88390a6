package e2e

import (
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// A page served over plain HTTP from another computer is not a secure context, so it has no Web Locks, crypto.subtle,
// OPFS or brotli.

// startInsecureRoom is startRoom with a page that is not a secure context.
func startInsecureRoom(t *testing.T, options browserOptions) *room {
	t.Helper()
	needPrivateNetwork(t)
	s := startServerAt(t, "")
	s.url = "http://" + lanAddress + ":" + s.port + "/"
	return newRoom(t, s, options)
}

// checkInsecureContext checks that the page has none of the features of a secure context, and downloads its program
// with gzip.
func checkInsecureContext(t *testing.T, tb *tab) {
	t.Helper()
	var has []string
	tb.eval(`Object.entries({
		isSecureContext, locks: navigator.locks, subtle: crypto.subtle, randomUUID: crypto.randomUUID,
		storage: navigator.storage?.getDirectory, serviceWorker: navigator.serviceWorker,
	}).filter(([, value]) => value).map(([name]) => name)`, &has)
	if len(has) != 0 {
		t.Fatalf("the page has %v: this is a secure context", has)
	}
	var encoding string
	tb.eval(`fetch(performance.getEntriesByType("resource").map((e) => e.name).find((name) => name.endsWith(".wasm")))
		.then((answer) => answer.headers.get("content-encoding"))`, &encoding)
	if encoding != "gzip" {
		t.Errorf("the program came with encoding %q", encoding)
	}
}

func TestPlainHTTP(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startInsecureRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	checkInsecureContext(t, tabs[0])
	w, l := newMonitor(t), startLoad(t, "", 3, 50*time.Millisecond)
	for _, tb := range tabs {
		w.follow(tb)
		l.use(tb, 1)
	}
	before := r.ids(tabs...)

	tabs[1].reload()
	w.follow(tabs[1])
	l.use(tabs[1], 1)
	r.waitCluster(3, tabs...)
	if now := r.ids(tabs...); !slices.Equal(now, before) {
		t.Errorf("the servers were %v, and after a reload are %v", before, now)
	}

	tabs = append(tabs, tabs[1].duplicate())
	r.waitCluster(4, tabs...)
	if now := r.ids(tabs...); !slices.Equal(now[:3], before) {
		t.Errorf("the servers were %v, and beside a duplicated tab are %v", before, now)
	}

	leader := r.waitCluster(4, tabs...)
	gone := leader.state().ID
	leader.startClose()
	left := except(tabs, leader)
	_, took := r.waitLeader(leadTimeout, 4, left...)
	t.Logf("a new leader %v after the old one was closed", took.Round(time.Millisecond))

	// A new tab takes over the closed tab's server.
	tabs = append(left, r.openTab())
	w.follow(tabs[3])
	r.waitCluster(4, tabs...)
	if now := tabs[3].state().ID; now != gone {
		t.Errorf("a new tab is server %s, and not the closed server %s", now, gone)
	}
	l.finish(moveTimeout, tabs...)
	w.check()
}

// Ten tabs open at once without Web Locks. After a crash of the browser they are the same servers again.
func TestPlainHTTPTenTabsAtOnce(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startInsecureRoom(t, browserOptions{})
	before := r.openTen()
	r.browser.kill()
	r.again()
	if now := r.openTen(); !slices.Equal(now, before) {
		t.Errorf("after a crash of the browser the servers are %v, before they were %v", now, before)
	}
}

// Without Web Locks, another tab can take over a suspended tab's server. When the suspended tab resumes, it notices the
// takeover before it can do any harm, and rejoins as a different server.
func TestPlainHTTPStoppedTab(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startInsecureRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	w := newMonitor(t)
	for _, tb := range tabs {
		w.follow(tb)
	}
	stopped := r.waitCluster(3, tabs...)
	id := stopped.state().ID
	l := startLoad(t, "", 4, 50*time.Millisecond)
	if outcome := l.ask(stopped, "before")(commandTimeout); outcome != string(answered) {
		t.Fatalf("the write before the suspension: %s", outcome)
	}

	// A tab that is suspended in the middle of a write or a read keeps its log, so the clients start afterwards.
	sameMaps(t, moveTimeout, tabs)
	suspensions[0].begin(stopped)
	for _, tb := range tabs {
		l.use(tb, 1)
	}
	heir := r.openTab()
	w.follow(heir)
	l.use(heir, 1)
	now := append(except(tabs, stopped), heir)
	r.waitLeader(identityTimeout, 3, now...)
	if got := heir.state().ID; got != id {
		t.Errorf("a new tab is server %s, not %s, whose tab is stopped", got, id)
	}
	suspensions[0].wake(stopped)
	took := waitState(t, "the woken tab to be another server", identityTimeout,
		func(s State) bool { return s.ID != id }, stopped)
	now = append(now, stopped)
	s := stopped.state()
	t.Logf("after %v it is server %s, %s: %s", took.Round(time.Millisecond), s.ID, s.Role, s.Reason)
	r.waitLeader(identityTimeout, 4, now...)
	if got := heir.state().ID; got != id {
		t.Errorf("the heir was server %s and is %s since the other tab woke", id, got)
	}
	l.finish(moveTimeout, now...)
	if err := oneLeaderPerTerm(w.all()); err != nil {
		t.Error(err)
	}
}
