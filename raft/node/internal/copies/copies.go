// Package copies tracks how far a leader's log has been copied to other devices. A leader whose device has all votes
// commits alone, so it uses this to delay its answers until a write would survive the loss of that device.
//
// It waits only for servers that keep up, like Kafka for its in-sync replicas. A server keeps up once it has stored,
// within Patience, all that the log had. It stops keeping up when it lacks entries and stores none for Patience. So a
// newcomer delays no write, and a server that falls silent causes one pause. Nothing is stored, because no server takes
// over by itself on the strength of such a copy.
//
// The package has no goroutine or clock: package node calls it from the event loop.
package copies

import (
	"math"
	"slices"
	"time"

	"tabraft/raft"
)

// Patience is how long a server may store nothing before the leader stops waiting for it.
const Patience = 900 * time.Millisecond

// All is the result of Copied if there is no server to wait for.
const All = math.MaxUint64

// Log is the part of a raft.Core that a Tracker needs.
type Log interface {
	View() raft.View
	MatchIndex(raft.ID) uint64
}

// Tracker has a leader's record of the servers on other devices. The zero value has none.
type Tracker struct {
	term    uint64
	servers []server
}

type server struct {
	id      raft.ID
	match   uint64
	keepsUp bool
	// lacksEntries is the state at the last update. movedAt is when the server last stored an entry, or began to lack
	// one.
	lacksEntries bool
	movedAt      time.Duration
	// goal is where the log ended at goalAt. Under a steady load, a server never has the whole log.
	goal   uint64
	goalAt time.Duration
}

// SetServers names the connected members on other devices. Those of a new term keep up until they show otherwise,
// because a leader learns where their logs end only a round trip after its election.
func (t *Tracker) SetServers(now time.Duration, v raft.View, ids []raft.ID) {
	isNewTerm := v.Term != t.term
	t.term = v.Term
	t.servers = slices.DeleteFunc(t.servers, func(s server) bool { return isNewTerm || !slices.Contains(ids, s.id) })
	for _, id := range ids {
		if !t.Has(id) {
			t.servers = append(t.servers, server{id: id, keepsUp: isNewTerm, goal: v.LastIndex, goalAt: now})
		}
	}
}

// Has reports whether a server is among those of SetServers.
func (t *Tracker) Has(id raft.ID) bool {
	return slices.ContainsFunc(t.servers, func(s server) bool { return s.id == id })
}

// Update reads the servers' progress. Call it after each change of the log or of a matchIndex, and at Deadline.
func (t *Tracker) Update(now time.Duration, log Log) {
	if len(t.servers) == 0 {
		return
	}
	last := log.View().LastIndex
	for i := range t.servers {
		s := &t.servers[i]
		s.update(now, log.MatchIndex(s.id), last)
	}
}

func (s *server) update(now time.Duration, match, last uint64) {
	if match > s.match || !s.lacksEntries {
		s.movedAt = now
	}
	s.match, s.lacksEntries = match, match < last
	if match >= s.goal {
		s.keepsUp = s.keepsUp || !s.lacksEntries || now-s.goalAt < Patience
		s.goal, s.goalAt = last, now
	}
	if now-s.movedAt >= Patience {
		s.keepsUp = false
	}
}

// Copied returns the highest index that a server which keeps up has stored, or All if none keeps up.
func (t *Tracker) Copied() uint64 {
	copied, found := uint64(0), false
	for _, s := range t.servers {
		if s.keepsUp {
			copied, found = max(copied, s.match), true
		}
	}
	if !found {
		return All
	}
	return copied
}

// Deadline returns the time at which the next server stops keeping up, unless it stores something.
func (t *Tracker) Deadline() time.Duration {
	deadline := time.Duration(math.MaxInt64)
	for _, s := range t.servers {
		if s.keepsUp && s.lacksEntries {
			deadline = min(deadline, s.movedAt+Patience)
		}
	}
	return deadline
}
