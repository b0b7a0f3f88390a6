package rules

import "time"

const (
	// minTimeout is the shortest plausible election timeout: the lab allows only about ten heartbeats per second, so a
	// shorter timeout would expire between two heartbeats.
	minTimeout = 90 * time.Millisecond
	// maxTimeout is the longest plausible election timeout.
	maxTimeout = 2500 * time.Millisecond
	// maxHeartbeats is the tolerated number of heartbeats per second and follower. The lab allows ten.
	maxHeartbeats = 13
)

// A timingChecker counts heartbeats, and measures election timeouts for the coverage points.
type timingChecker struct {
	*cluster
	links    [][]linkTiming // by leader and follower
	shortest time.Duration  // the shortest election timeout so far
}

type linkTiming struct {
	windowStart time.Duration
	heartbeats  int // the number of heartbeats since windowStart
}

func (k *timingChecker) onRestart(s *server) { clear(k.links[s.id]) }

// onSent is called when a leader sends AppendEntries.
func (k *timingChecker) onSent(c *call) {
	link := &k.links[c.from][c.to]
	if c.count > 0 {
		return
	}
	if k.now-link.windowStart >= time.Second {
		link.windowStart, link.heartbeats = k.now, 0
	}
	link.heartbeats++
	if link.heartbeats == maxHeartbeats+1 {
		k.suspect(TooManyHeartbeats, assumeNothing, c.from, "sent %d heartbeats to server %d in %s",
			link.heartbeats, c.to, millis(k.now-link.windowStart))
	}
}

// onElection is called when s starts an election. The time since its timer was reset is an election timeout, unless
// the timer may have been reset later, or not at all.
func (k *timingChecker) onElection(s *server) {
	t, waited := s.timer, k.now-s.timer.resetAt
	lostElection := t.cause == byAppend && s.campaigned[t.term]
	switch {
	case t.maybeResetAt > t.resetAt || t.staleAppends > 0 || t.refusedVotes > 0:
	case t.cause == byLeadership || t.cause == byHigherTerm || lostElection:
	case t.cause == byRestart || t.cause == byElection || waited >= minTimeout:
		k.shortest = min(k.shortest, waited)
	}
	s.timer.reset(k.now, byElection)
}
