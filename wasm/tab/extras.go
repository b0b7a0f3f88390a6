package tab

import (
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// This file lets a single tab restore a quorum.
//
// A user may close all tabs of a room and open only one tab the next day. That tab's server alone has no quorum, but
// the browser has also stored the other servers. So the page runs them as well, each in a Worker. Such an extra server
// has its own storage and vote like any other, so Raft's rules hold. A new tab takes an extra over: see package disk.
//
// On the demo pages, users close tabs on purpose to see a quorum being lost. Those pages must not restart the closed
// servers: see Extras.AtStart.

const (
	// searchAfter is how long a server must be without a leader before it searches for extras. The interval then
	// doubles, up to maxSearchInterval.
	searchAfter       = 500 * time.Millisecond
	maxSearchInterval = 10 * time.Second
	// searchAfterClose is how soon a search follows when another tab has closed. A tab that reloads is back by then.
	searchAfterClose = 2 * time.Second
	// extrasStartTime is how long extras may take to start before their absence is reported as a problem.
	extrasStartTime = 10 * time.Second
)

// extrasSearch periodically searches the browser's storage, while no leader is known, for servers that the page could
// run as extras to restore a quorum.
type extrasSearch struct {
	inc         *incarnation
	mu          sync.Mutex
	timer       *time.Timer // nil while a leader is known
	interval    time.Duration
	requestedAt time.Duration // when extras were first requested; 0 if they were not
	known       []raft.ID     // the other servers in the browser's storage, as of the last search
}

// begin starts the periodic search. It is called when the leader is lost.
func (q *extrasSearch) begin() {
	if q.inc.s.cfg.Extras == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer == nil {
		q.interval, q.requestedAt = searchAfter, 0
		q.timer = time.AfterFunc(q.interval, q.search)
	}
}

// end stops the periodic search. It is called when a leader is known, and when the incarnation ends.
func (q *extrasSearch) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer != nil {
		q.timer.Stop()
		q.timer = nil
	}
}

// hurry brings the next search forward. It is called when a connection has ended, which may have freed a server.
func (q *extrasSearch) hurry() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer != nil && q.interval > searchAfterClose {
		q.interval = searchAfterClose
		q.timer.Reset(q.interval)
	}
}

// status reports whether extras are starting, and which other servers the browser has stored.
func (q *extrasSearch) status() (starts bool, stored []raft.ID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.requestedAt > 0 && q.inc.s.cfg.Clock.Now()-q.requestedAt < extrasStartTime, q.known
}

// isStuck reports whether several searches have passed without a leader. This server's configuration may then be stale:
// the server reaches a quorum of former voters, while the current voters are stored in this browser and not running.
func (q *extrasSearch) isStuck() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return !q.inc.s.cfg.Extras.AtStart && q.interval >= 4*searchAfter
}

// stopIfUnwanted stops the extras if an older tab of this browser is discovered late, as happens on a slow machine.
// Otherwise an extra that is still starting would wait for that tab's server, and run it as soon as the user closed the
// tab.
func (q *extrasSearch) stopIfUnwanted() {
	extras := q.inc.s.cfg.Extras
	if extras == nil || !extras.AtStart || !q.inc.hasOlderTab(q.inc.mesh.Status().Links) {
		return
	}
	q.inc.s.seenOthers.Store(true)
	q.mu.Lock()
	asked := q.requestedAt > 0
	q.requestedAt = 0
	q.mu.Unlock()
	if asked {
		extras.Stop()
	}
}

func (q *extrasSearch) search() {
	others := q.inc.mesh.Status()
	if others.Started {
		q.inc.findExtras(others.Links)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer == nil {
		return
	}
	if others.Started {
		q.interval = min(2*q.interval, maxSearchInterval)
	}
	q.timer.Reset(q.interval)
}

// findExtras asks the page to run stored servers as extras if this server needs them for a quorum. It prefers servers
// that are voters in this server's configuration, although that configuration may be stale.
func (inc *incarnation) findExtras(links []mesh.LinkStatus) {
	extras := inc.s.cfg.Extras
	if !inc.lacksMajority() {
		return
	}
	inc.s.followStoredLink()
	if extras.AtStart && inc.hasOlderTab(links) {
		inc.s.seenOthers.Store(true)
	}
	stored, err := extras.Stored()
	if err != nil {
		inc.s.cfg.Logger.Warn("look for servers of closed tabs", "error", err)
	}
	inc.search.mu.Lock()
	inc.search.known = slices.Clone(stored)
	inc.search.mu.Unlock()
	if extras.AtStart && inc.s.seenOthers.Load() {
		return
	}
	missing := slices.DeleteFunc(stored, func(id raft.ID) bool { return view.LinkTo(id, links).Transport != "" })
	conf := inc.node.Status().Configuration
	if voters := slices.DeleteFunc(slices.Clone(missing),
		func(id raft.ID) bool { return !conf.IsVoter(id) }); len(voters) > 0 {
		missing = voters
	}
	if len(missing) == 0 {
		return
	}
	inc.search.mu.Lock()
	if inc.search.requestedAt == 0 {
		inc.search.requestedAt = inc.s.cfg.Clock.Now()
	}
	inc.search.mu.Unlock()
	extras.Run(missing)
}

// switchToNewerExtra ends this server if one of the page's extras has newer data, and no leader is in sight that would
// send it. The page then takes that extra over. This happens to a second tab that remains after the first has closed.
func (inc *incarnation) switchToNewerExtra() {
	extras := inc.s.cfg.Extras
	if extras == nil || extras.Prefer == nil {
		return
	}
	st := inc.node.Status()
	if st.Leader != raft.None {
		return
	}
	all := inc.neighbors(st)
	newest := neighbor{}
	for _, n := range all {
		isComparable := !n.foreign || st.CommitIndex == 0
		if n.Host == st.ID && isComparable && n.CommitIndex > max(st.CommitIndex, newest.CommitIndex) {
			newest = n
		}
	}
	conf, err := newest.configuration()
	if err != nil { // no extra is newer, or it knows a leader and so sends no configuration
		return
	}
	_, stored := inc.search.status()
	isAvailable := func(id raft.ID) bool {
		return id == st.ID || slices.Contains(stored, id) ||
			slices.ContainsFunc(all, func(n neighbor) bool { return n.id == id })
	}
	if !conf.HasQuorum(isAvailable) {
		extras.Prefer(newest.id)
		inc.s.end(inc.number, errBehindExtra)
	}
}

// hasOlderTab reports whether another tab of this browser has been running a server for longer than this tab.
func (inc *incarnation) hasOlderTab(links []mesh.LinkStatus) bool {
	return slices.ContainsFunc(links, func(k mesh.LinkStatus) bool {
		return k.SameBrowser &&
			k.Peer.Incarnation < inc.self.Incarnation
	})
}

// lacksMajority reports whether this server cannot reach a quorum, although no link has been blocked on purpose.
func (inc *incarnation) lacksMajority() bool {
	s := inc.s.State()
	isCut := slices.ContainsFunc(s.Members, func(m view.Member) bool { return m.Blocked })
	return !isCut && (s.Role == view.RoleJoining || s.Quorum.Alive < s.Quorum.Needed || inc.search.isStuck())
}
