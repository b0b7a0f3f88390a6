package tab

import (
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// extras.go: one tab is enough.
//
// People close all tabs of a room in the evening, and open one the next day. Its server alone is no
// majority. But the browser has stored the other servers, too. So the page runs them beside its own
// server, each in a Worker. Such a server is called an extra. It has its own storage and its own
// vote, like any other, so Raft's rules hold. A tab that opens takes an extra over: see package
// disk.
//
// On some pages people close tabs to see what a majority is. Such a page must not bring the servers
// of these tabs back: see Extras.AtStart.

const (
	// aloneAfter is how long a server knows no leader before it looks for extras. The time until it
	// looks again doubles, up to maxAlone.
	aloneAfter = 500 * time.Millisecond
	maxAlone   = 10 * time.Second
	// startTime is how long extras may take to start before their absence counts as a problem.
	startTime = 10 * time.Second
)

// search looks for extras while a run knows no leader.
type search struct {
	run   *run
	mu    sync.Mutex
	timer *time.Timer // nil while a leader is known
	pause time.Duration
	asked time.Duration // when it first had the page run extras; 0 if it has not
	known []raft.ID     // the other servers that the browser has stored, when it last looked
}

// begin is called when no leader is known any more.
func (q *search) begin() {
	if q.run.s.cfg.Extras == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer == nil {
		q.pause, q.asked = aloneAfter, 0
		q.timer = time.AfterFunc(q.pause, q.look)
	}
}

// end is called when a leader is known, and when the run is over.
func (q *search) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer != nil {
		q.timer.Stop()
		q.timer = nil
	}
}

// status reports whether extras are being started, and which other servers the browser has stored.
func (q *search) status() (starts bool, stored []raft.ID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.asked > 0 && q.run.s.cfg.Clock.Now()-q.asked < startTime, q.known
}

// stop ends the extras if there is an older tab of this browser after all. On a slow computer its first
// message can come late. An extra that is still being started would wait for its server, and run it as
// soon as people close the server's tab.
func (q *search) stop() {
	extras := q.run.s.cfg.Extras
	if extras == nil || !extras.AtStart || !q.run.hasOlderTab(q.run.mesh.Status().Links) {
		return
	}
	q.run.s.seen.Store(true)
	q.mu.Lock()
	asked := q.asked > 0
	q.asked = 0
	q.mu.Unlock()
	if asked {
		extras.Stop()
	}
}

func (q *search) look() {
	others := q.run.mesh.Status()
	if others.Started {
		q.run.findExtras(others.Links)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.timer == nil {
		return
	}
	if others.Started {
		q.pause = min(2*q.pause, maxAlone)
	}
	q.timer.Reset(q.pause)
}

// findExtras has the page run extras if this server needs them. It prefers voters, as far as this
// server knows: its configuration may be old.
func (r *run) findExtras(links []mesh.LinkStatus) {
	extras := r.s.cfg.Extras
	if !r.lacksMajority() {
		return
	}
	if extras.AtStart && r.hasOlderTab(links) {
		r.s.seen.Store(true)
	}
	stored, err := extras.Stored()
	if err != nil {
		r.s.cfg.Logger.Warn("look for servers of closed tabs", "error", err)
	}
	r.search.mu.Lock()
	r.search.known = slices.Clone(stored)
	r.search.mu.Unlock()
	if extras.AtStart && r.s.seen.Load() {
		return
	}
	missing := slices.DeleteFunc(stored, func(id raft.ID) bool { return view.LinkTo(id, links).Transport != "" })
	conf := r.node.Status().Configuration
	if voters := slices.DeleteFunc(slices.Clone(missing), func(id raft.ID) bool { return !conf.IsVoter(id) }); len(voters) > 0 {
		missing = voters
	}
	if len(missing) == 0 {
		return
	}
	r.search.mu.Lock()
	if r.search.asked == 0 {
		r.search.asked = r.s.cfg.Clock.Now()
	}
	r.search.mu.Unlock()
	extras.Run(missing)
}

// hasOlderTab reports whether a server runs in this browser, and has done so for longer than this one.
func (r *run) hasOlderTab(links []mesh.LinkStatus) bool {
	return slices.ContainsFunc(links, func(k mesh.LinkStatus) bool { return k.SameBrowser && k.Peer.Incarnation < r.self.Incarnation })
}

// lacksMajority reports whether this server reaches no majority, though people have cut no link.
func (r *run) lacksMajority() bool {
	s := r.s.State()
	isCut := slices.ContainsFunc(s.Members, func(m view.Member) bool { return m.Blocked })
	return !isCut && (s.Role == view.RoleJoining || s.Quorum.Alive < s.Quorum.Needed)
}
