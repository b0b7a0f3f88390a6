package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// clientPause is the average pause between two commands of one client. It leaves processor time for
// the browsers.
const clientPause = 30 * time.Millisecond

// recoverTimeout bounds the time from a restart of killed browsers until their tabs are a cluster.
const recoverTimeout = 2 * time.Minute

// A fleet is several browsers whose tabs are in one room. A monitor watches every tab, and each tab has a client while
// a load is running.
type fleet struct {
	cluster[*tab]
	t        testing.TB
	server   *server
	browsers []*browser
	link     string // the invite link; empty until the first tab is up
	monitor  *monitor
	load     *load // nil if no clients run
}

// startFleet starts a server and n browsers, whose tabs have the real election timeout.
func startFleet(t testing.TB, n int) *fleet {
	t.Helper()
	f := &fleet{cluster: newCluster[*tab](t), t: t, server: startServer(t), monitor: newMonitor(t)}
	for range n {
		f.browsers = append(f.browsers, startBrowser(t, browserOptions{realTimeouts: true}))
	}
	return f
}

// open opens a tab in a browser. The first tab creates the room, and the others join it through the invite link.
func (f *fleet) open(b *browser) *tab {
	f.t.Helper()
	url := f.link
	if url == "" {
		url = f.server.url
	}
	tb := b.open(url)
	f.add(tb)
	if f.link == "" {
		waitState(f.t, "the first tab to have a room", loadTimeout,
			func(s State) bool { f.link = s.Room.Link; return true }, tb)
	}
	return tb
}

// add registers a tab with the monitor, and gives it a client if a load is running.
func (f *fleet) add(tb *tab) {
	f.t.Helper()
	f.monitor.follow(tb)
	if f.load != nil {
		f.load.use(tb, 1)
	}
}

// live returns the tabs of all browsers that were neither closed nor killed.
func (f *fleet) live() []*tab {
	var tabs []*tab
	for _, b := range f.browsers {
		tabs = append(tabs, b.live()...)
	}
	return tabs
}

// removeGone removes the members that have no tab. The leader does not always remove them itself: it keeps an absent
// member if the removal would not shrink the quorum.
func (f *fleet) removeGone(tabs []*tab) {
	var ids []string
	for _, tb := range tabs {
		state, err := tb.tryState()
		if err != nil {
			return
		}
		ids = append(ids, state.ID)
	}
	_ = tabs[0].tryEval(fmt.Sprintf(`Promise.all(tabraft.state().members.filter((m) => !%q.includes(m.id))
		.map((m) => tabraft.remove(m.id).catch(() => {}))).then(() => true)`, strings.Join(ids, " ")), nil)
}

// startLoad starts a client in every tab, and in each tab that is opened later.
func (f *fleet) startLoad(prefix string, seed uint64) {
	f.load = startLoad(f.t, prefix, seed, clientPause)
	for _, tb := range f.live() {
		f.load.use(tb, 1)
	}
}

// finish ends the load and checks its history.
func (f *fleet) finish(limit time.Duration) map[string]string {
	f.t.Helper()
	l := f.load
	f.load = nil
	return l.finish(limit, f.live()...)
}

// waitServed waits until n more commands are answered.
func (f *fleet) waitServed(n int) {
	f.t.Helper()
	enough := f.load.answered() + n
	waitFor(f.t, "commands to be answered", recoverTimeout, func() error {
		if now := f.load.answered(); now < enough {
			return fmt.Errorf("%d are answered, %d are to be", now, enough)
		}
		return nil
	})
}

// killBrowser kills a browser with all its tabs.
func (f *fleet) killBrowser(b *browser) {
	for _, tb := range b.live() {
		tb.markGone()
	}
	b.kill()
}
