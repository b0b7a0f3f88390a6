package e2e

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/chromedp/cdproto/page"
)

// soak_faults.go: the faults of a soak test. Each chooses its tab, browser or link at random.

const (
	// These are the approximate maximum durations of a tab's suspension, of a cut or slow link, and of the downtime of
	// a closed tab or a killed server.
	maxSuspension = 8 * time.Second
	maxLinkFault  = 5 * time.Second
	maxDowntime   = 4 * time.Second
	// slowLink is the delay of a slow link. lossy is the fraction of messages that a lossy link drops.
	slowLink = 200 * time.Millisecond
	lossy    = 0.3
)

var faults = []fault{
	{name: "tab opened", do: (*soak).faultOpen},
	{name: "tab closed", do: (*soak).faultClose},
	{name: "tab reloaded", tab: &tabFault{online: true, begin: (*soak).reload}},
	{name: "tab duplicated", do: (*soak).faultDuplicate},
	{name: "renderer killed", tab: &tabFault{alone: true, away: true, begin: func(s *soak, tb *tab) {
		tb.kill()
		tb.dismiss()
		s.openLater(tb.browser, 1)
	}}},
	{name: "browser killed", do: (*soak).faultKillBrowser},
	{name: "all browsers killed", do: (*soak).faultKillAll, rare: true},
	{name: "process stopped", tab: &tabFault{alone: true, away: true, lasts: maxSuspension,
		begin: func(_ *soak, tb *tab) { tb.signal(syscall.SIGSTOP) },
		end:   func(_ *soak, tb *tab) { tb.signal(syscall.SIGCONT) }}},
	{name: "page frozen", tab: &tabFault{away: true, lasts: maxSuspension,
		begin: func(_ *soak, tb *tab) { tb.lifecycle(page.SetWebLifecycleStateStateFrozen) },
		end:   func(_ *soak, tb *tab) { tb.lifecycle(page.SetWebLifecycleStateStateActive) }}},
	{name: "server isolated", tab: &tabFault{away: true, lasts: maxLinkFault,
		begin: calls("tabraft.isolate(true)"), end: calls("tabraft.isolate(false)")}},
	{name: "link cut", do: func(s *soak) bool { return s.faultLink("{block: true, way: %q}", "{block: false}") }},
	{name: "link lossy", do: func(s *soak) bool {
		return s.faultLink(fmt.Sprintf("{drop: %v, way: %%q}", lossy), "{drop: 0}")
	}},
	{name: "link slow", do: func(s *soak) bool {
		return s.faultLink(fmt.Sprintf("{delayMs: %d, way: %%q}", slowLink.Milliseconds()), "{delayMs: 0}")
	}},
	{name: "signaling killed", do: (*soak).faultSignaling},
	{name: "crash() and restart()", tab: &tabFault{away: true, lasts: maxDowntime,
		begin: calls("tabraft.crash()"), end: calls("tabraft.restart()")}},
	// Transfers and snapshots may fail, for example without a leader. The test checks only their effect
	// on other commands.
	{name: "leadership transferred", tab: &tabFault{begin: func(s *soak, tb *tab) {
		if to := s.pick(nil); to != nil {
			target, _ := to.tryState()
			tb.eval(fmt.Sprintf("tabraft.transfer(%q).catch(() => {}), true", target.ID), nil)
		}
	}}},
	{name: "snapshot taken", tab: &tabFault{begin: calls("tabraft.snapshot().catch(() => {}), true")}},
	{name: "storage fails", tab: &tabFault{alone: true, away: true, lasts: maxDowntime,
		begin: func(_ *soak, tb *tab) { tb.failSaves("AbortError") }, end: (*soak).reload}},
	{name: "saves deleted", do: (*soak).faultDeleted, rare: true},
	{name: "hostile peer attacks", do: (*soak).faultHostilePeer},
}

// A tabFault is a fault that affects one tab.
type tabFault struct {
	alone  bool // the tab must have a renderer of its own
	away   bool // the fault takes the tab's server out of the cluster
	online bool // the tab needs the signaling server, which serves the page
	begin  func(s *soak, tb *tab)
	lasts  time.Duration // if positive, the approximate maximum time until end is called
	end    func(s *soak, tb *tab)
}

// calls returns a step that evaluates JavaScript in the tab.
func calls(expression string) func(*soak, *tab) {
	return func(_ *soak, tb *tab) { tb.eval(expression, nil) }
}

func (f *tabFault) cause(s *soak, name string) bool {
	tb := s.pick(func(tb *tab) bool { return !f.alone || s.alone(tb) })
	if tb == nil || f.online && s.offline || f.away && !s.mayLose(1) {
		return false
	}
	s.note("%s: %v of browser %d", name, tb, tb.browser.number)
	f.begin(s, tb)
	if f.lasts > 0 {
		s.startLastingFault(tb, f.lasts, name+" no more", func() { f.end(s, tb) })
	}
	return true
}

// reload reloads a tab. The signaling server also serves the page, so reload first starts that server if it is down.
func (s *soak) reload(tb *tab) {
	s.serve()
	tb.reload()
}

// faultDeleted deletes all of a browser's stored data, so its tabs become new servers. Deleting the data of a majority
// would lose committed entries. So faultDeleted first repairs the other faults, and waits until all members are healthy
// and previously deleted servers have been removed.
func (s *soak) faultDeleted() bool {
	for len(s.pending) > 0 {
		s.repair()
	}
	order := s.random.Perm(len(s.browsers))
	for end := time.Now().Add(2 * soakRemoveAfter); time.Now().Before(end); time.Sleep(pollSlowly) {
		// Try each browser in turn, because one of them may have a majority of the tabs, and so cannot be chosen.
		if slices.ContainsFunc(order, func(i int) bool { return s.deleteSaves(s.browsers[i]) }) {
			return true
		}
		s.removeGone(s.live())
	}
	return false
}

func (s *soak) deleteSaves(b *browser) bool {
	healthy, tabs := s.healthy(), b.live()
	if len(tabs) == 0 || len(healthy) != len(s.live()) {
		return false
	}
	var ids []string
	for _, tb := range healthy {
		state, err := tb.tryState()
		if err != nil || len(state.Members) != len(healthy) || state.Quorum.Voters != min(len(healthy), maxVoters) ||
			state.Quorum.Alive != state.Quorum.Voters ||
			len(tabs) > state.Quorum.Voters-state.Quorum.Needed ||
			slices.ContainsFunc(state.Members, func(m Member) bool { return slices.Contains(s.deleted, m.ID) }) {
			return false
		}
		if slices.Contains(tabs, tb) {
			ids = append(ids, state.ID)
		}
	}
	s.deleted = ids
	s.note("the data of browser %d is deleted, with %d tabs", b.number, len(tabs))
	tabs[0].eval(deleteStored, nil)
	for _, tb := range tabs {
		s.startLastingFault(tb, maxDowntime, "it is reloaded", func() { s.reload(tb) })
	}
	return true
}

// faultHostilePeer makes a hostile peer attack all tabs for a while.
func (s *soak) faultHostilePeer() bool {
	tb := s.pick(nil)
	if tb == nil || s.offline {
		return false
	}
	state, err := tb.tryState()
	if err != nil || state.Leader == "" {
		return false
	}
	s.note("a hostile peer attacks")
	h := attack(s.t, state, hostileID, "forges", "4 GiB", "4 GiB in a frame", "answers for another", "replays",
		"raises the term", "says it is removed")
	s.scheduleRepair(maxDowntime/2+s.upTo(maxDowntime), "the hostile peer leaves", h.kill)
	return true
}

func (s *soak) faultOpen() bool {
	if s.offline || len(s.live()) >= maxTabs {
		return false
	}
	b := s.browsers[s.random.IntN(len(s.browsers))]
	if !b.running() {
		return false
	}
	s.openIn(b)
	return true
}

func (s *soak) faultClose() bool {
	if len(s.live()) <= minTabs || !s.mayLose(1) {
		return false
	}
	tb := s.pick(nil)
	if tb == nil {
		return false
	}
	s.note("%v of browser %d is closed", tb, tb.browser.number)
	tb.close()
	return true
}

func (s *soak) faultDuplicate() bool {
	tb := s.pick(nil)
	if tb == nil || s.offline || len(s.live()) >= maxTabs {
		return false
	}
	copied := tb.duplicate()
	copied.renderer = tb.renderer
	s.add(copied)
	s.note("%v of browser %d is duplicated as %v", tb, tb.browser.number, copied)
	return true
}

// openLater opens tabs in a browser after a while. It starts the browser if necessary.
func (s *soak) openLater(b *browser, n int) {
	s.scheduleRepair(s.upTo(maxDowntime), fmt.Sprintf("%d tabs for browser %d", n, b.number), func() {
		s.serve()
		if !b.running() {
			b.again()
		}
		for range n {
			s.openIn(b)
		}
	})
}

func (s *soak) faultKillBrowser() bool {
	b := s.browsers[s.random.IntN(len(s.browsers))]
	n := len(b.live())
	if !b.running() || !s.mayLose(n) {
		return false
	}
	s.note("browser %d is killed, with %d tabs", b.number, n)
	s.kill(b)
	s.openLater(b, n)
	return true
}

// kill kills a browser and its suspended renderers.
func (s *soak) kill(b *browser) {
	for _, tb := range b.live() {
		if s.busy[tb] && tb.renderer != 0 {
			syscall.Kill(tb.renderer, syscall.SIGKILL) // the process may have ended
		}
		delete(s.busy, tb)
	}
	s.killBrowser(b)
}

func (s *soak) faultKillAll() bool {
	s.note("all browsers are killed")
	for _, b := range s.browsers {
		if n := len(b.live()); b.running() {
			s.kill(b)
			s.openLater(b, n)
		}
	}
	return true
}

// faultLink sets a fault on the link between two tabs for a while, in one direction or both. The parameters fault and
// healed are options for tabraft.link, and fault has a %q for the direction.
func (s *soak) faultLink(fault, healed string) bool {
	tb := s.pick(nil)
	if tb == nil {
		return false
	}
	var peers []string
	state, err := tb.tryState()
	if err != nil {
		return false
	}
	for _, m := range state.Members {
		if !m.Self {
			peers = append(peers, m.ID)
		}
	}
	if len(peers) == 0 {
		return false
	}
	peer := peers[s.random.IntN(len(peers))]
	fault = fmt.Sprintf(fault, []string{"both", "in", "out"}[s.random.IntN(3)])
	lasts := maxLinkFault/10 + s.upTo(maxLinkFault)
	s.note("the link of %v of browser %d to %s becomes %s for %v", tb, tb.browser.number, peer, fault,
		lasts.Round(time.Millisecond))
	// The page heals the link on a timer, because the tab may be suspended by then and unable to answer the test.
	tb.eval(fmt.Sprintf("tabraft.link(%[1]q, %[2]s).then(() => { setTimeout(() => tabraft.link(%[1]q, "+
		"%[3]s).catch(() => {}), %[4]d); })",
		peer, fault, healed, lasts.Milliseconds()), nil)
	return true
}

func (s *soak) faultSignaling() bool {
	if s.offline {
		return false
	}
	s.note("the server is killed")
	s.server.kill()
	s.offline = true
	s.scheduleRepair(s.upTo(maxDowntime), "the server starts", s.serve)
	return true
}

// serve starts the signaling server if it is down.
func (s *soak) serve() {
	if s.offline {
		s.server.start()
		s.offline = false
	}
}

// deleteStored deletes the page's stored data in a browser, as a user would. The browser's servers stop.
const deleteStored = `indexedDB.deleteDatabase("tabraft"), true`
