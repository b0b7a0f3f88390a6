package rules

import "time"

const (
	// minTimeout is the shortest plausible election timeout: the lab allows only about ten heartbeats per second, so a
	// shorter timeout would expire between two heartbeats.
	minTimeout = 90 * time.Millisecond
	// maxTimeout is the longest plausible election timeout.
	maxTimeout = 2500 * time.Millisecond
	// An election counts as late if the server waited more than lateFactor times the longest timeout measured so far.
	// The factor is above 2 because a ticker that sleeps and then checks for a heartbeat can legitimately take twice as
	// long. minSamples timeouts must have been measured first.
	lateFactor, minSamples = 2.5, 16
	// Two elections that start within splitWindow of each other count as simultaneous. A finding is reported after
	// maxSplits consecutive terms with simultaneous elections.
	splitWindow, maxSplits = 2 * time.Millisecond, 4
	// maxHeartbeats is the tolerated number of heartbeats per second and follower. The lab allows ten.
	maxHeartbeats = 13
)

// A timingChecker checks election timers and heartbeats.
type timingChecker struct {
	*cluster
	links [][]linkTiming // by leader and follower

	// The number and the range of the election timeouts measured so far. A timeout is measured from a reset of the
	// timer to the next election, if no other event came in between.
	samples           int
	shortest, longest time.Duration

	// These fields detect repeated split votes. firstElection is the first election in the highest term, which
	// firstCandidate started. isSplit is set if another election started simultaneously. splits counts the consecutive
	// terms with simultaneous elections.
	firstElection  termAt
	firstCandidate int
	isSplit        bool
	splits         int
}

type linkTiming struct {
	lastSentAt  time.Duration // when the leader last sent AppendEntries or InstallSnapshot
	windowStart time.Duration
	heartbeats  int // the number of heartbeats since windowStart
}

func (k *timingChecker) onRestart(s *server) { clear(k.links[s.id]) }

// onSent is called when a leader sends AppendEntries or InstallSnapshot.
func (k *timingChecker) onSent(c *call) {
	link := &k.links[c.from][c.to]
	if link.lastSentAt = k.now; c.kind != appendEntries || c.count > 0 {
		return
	}
	if age := k.now - link.windowStart; age >= time.Second {
		if age < 2*time.Second {
			k.checkHeartbeatRate(c.from, c.to)
		}
		link.windowStart, link.heartbeats = k.now, 0
	}
	link.heartbeats++
}

func (k *timingChecker) checkHeartbeatRate(from, to int) {
	if link := k.links[from][to]; link.heartbeats > maxHeartbeats {
		k.suspect(TooManyHeartbeats, assumeNothing, from,
			"sent %d heartbeats to server %d in %.1f s; the limit is ten per second",
			link.heartbeats, to, (k.now - link.windowStart).Seconds())
	}
}

// onElection is called when s starts an election.
func (k *timingChecker) onElection(c *call, s *server) {
	k.checkSilentLeader(s)
	t := s.timer
	if waited := k.now - t.resetAt; t.cause != byLeadership && t.maybeResetAt <= t.resetAt {
		switch undisturbed := t.staleAppends == 0 && t.refusedVotes == 0; {
		case undisturbed && (t.cause == byAppend && s.campaigned[t.term] || t.cause == byHigherTerm):
			// The timer may not have been reset at all, so the waiting time is not a valid sample.
		case undisturbed && t.cause == byRestart:
			k.shortest = min(k.shortest, waited) // some Rafts use a shorter first timeout
		case undisturbed && (t.cause == byElection || waited >= minTimeout):
			k.samples, k.shortest, k.longest = k.samples+1, min(k.shortest, waited), max(k.longest, waited)
		case waited >= minTimeout:
			k.checkLate(s, waited)
		}
		// Report an early election, with two exceptions. A server that has seen a higher term since the reset may
		// legitimately start early. And a server whose timer was reset just now may have timed out before the reset,
		// and then been delayed.
		if waited < minTimeout && t.cause != byRestart && t.cause != byHigherTerm &&
			k.before(t.resetAt, k.now-2*MaxDelay) &&
			(t.cause == byElection || s.heard.term == t.term) {
			k.reportEarly(s, c.term, waited)
		}
	}
	s.timer.reset(k.now, byElection)
	k.checkSplit(s, c.term)
}

// checkSilentLeader finds a leader that could reach s but sent nothing until s timed out.
func (k *timingChecker) checkSilentLeader(s *server) {
	id, known := k.leaders[s.term]
	leader := k.servers[id]
	if !known || id == s.id || !k.canReach(leader, s, s.term) || leader.term > s.term {
		return
	}
	silent := k.now - max(k.links[id][s.id].lastSentAt, leader.leaderSince, leader.connectedAt, s.connectedAt)
	if silent > 2*minTimeout {
		k.suspect(NoHeartbeats, assumeNothing, id, "sent nothing to server %d for %s; "+
			"it had become leader of term %d, and the follower started an election", s.id, millis(silent), s.term)
	}
}

// canReach reports whether leader is still the leader of the given term, and is connected to s.
func (k *timingChecker) canReach(leader, s *server, term int) bool {
	return leader.up && leader.connected && s.connected && leader.leaderTerm == term
}

// reportEarly is called when s starts an election sooner after a reset than any plausible timeout.
func (k *timingChecker) reportEarly(s *server, term int, waited time.Duration) {
	report := func(rule Rule, format string, args ...any) {
		k.suspect(rule, assumeNothing, s.id, "started an election for term %d only %s after "+format,
			append([]any{term, millis(waited)}, args...)...)
	}
	switch t, c := s.timer, s.timer.request; {
	case k.shortest < minTimeout:
		report(TimeoutTooShort, "its last election, vote or AppendEntries")
	case t.cause == byVote:
		report(TimerNotResetByVote, "it granted a vote")
	case t.cause != byAppend:
	case !k.canReach(k.servers[c.from], s, c.term) || k.links[c.from][s.id].lastSentAt > c.sentAt:
		// The leader has failed, or its next heartbeat was lost.
	case k.shortest < 2*minTimeout: // the server's normal timeouts are this short too
		report(TimeoutTooShort, "AppendEntries from the current leader")
	case s.campaigned[t.term]:
		report(CandidateStays, "AppendEntries from server %d, the leader of term %d; it was a candidate in that term",
			c.from, t.term)
	default:
		report(TimerNotReset, "AppendEntries from the current leader")
	}
}

// checkLate detects an election that started late because the timer was reset by a stale AppendEntries or a refused
// vote, although Raft forbids both resets.
func (k *timingChecker) checkLate(s *server, waited time.Duration) {
	sinceIgnored := k.now - s.timer.ignoredAt
	if !k.cfg.Virtual || k.samples < minSamples || float64(waited) < lateFactor*float64(k.longest) ||
		sinceIgnored < k.shortest || sinceIgnored > k.longest {
		return
	}
	const late, usual = "waited %s before it started an election; ", ". All other timeouts were at most %s"
	if t := s.timer; t.refusedVotes > 0 {
		k.suspect(TimerResetByRefused, assumeNothing, s.id, late+"it heard from no leader, but refused %s"+usual,
			millis(waited), plural(t.refusedVotes, "vote"), millis(k.longest))
	} else {
		k.suspect(TimerResetByOld, assumeNothing, s.id, late+"it received only AppendEntries with a stale term (%d)"+usual,
			millis(waited), t.staleAppends, millis(k.longest))
	}
}

// checkSplit finds servers that keep starting elections at the same moment.
func (k *timingChecker) checkSplit(s *server, term int) {
	if term > k.firstElection.term {
		if !k.isSplit {
			k.splits = 0
		}
		k.firstElection, k.firstCandidate, k.isSplit = termAt{term, k.now}, s.id, false
	} else if term == k.firstElection.term && !k.isSplit && k.now-k.firstElection.at <= splitWindow {
		k.isSplit = true
		if k.splits++; k.splits >= maxSplits {
			k.suspect(SameTimeouts, assumeNothing, s.id, "and server %d started elections for term %d at the same moment; "+
				"two servers timed out together in each of the last %d terms", k.firstCandidate, term, k.splits)
		}
	}
}

// checkOverdueElections finds servers that should have started an election by now.
func (k *timingChecker) checkOverdueElections() {
	for _, s := range k.servers {
		idle := k.now - max(s.timer.resetAt, s.timer.maybeResetAt, s.startedAt)
		const overdue = "has not started an election for %.1f s; "
		switch {
		case k.refuted&assumeVotes != 0 || !s.up || s.term > 0 && s.leaderTerm == s.term || idle < maxTimeout:
		case s.timer.refusedVotes > 1:
			k.suspect(TimerResetByRefused, assumeNothing, s.id, overdue+"it heard from no leader, but refused %d votes",
				idle.Seconds(), s.timer.refusedVotes)
		case s.timer.staleAppends > 1:
			k.suspect(TimerResetByOld, assumeNothing, s.id, overdue+"it received only AppendEntries with a stale term (%d)",
				idle.Seconds(), s.timer.staleAppends)
		default:
			k.suspect(NeverCampaigns, assumeNothing, s.id, overdue+"it heard from no leader in that time", idle.Seconds())
		}
	}
}

// checkLastHeartbeats checks the heartbeat rates in the last, incomplete second of a run.
func (k *timingChecker) checkLastHeartbeats() {
	for from, row := range k.links {
		for to, link := range row {
			if k.now-link.windowStart <= time.Second {
				k.checkHeartbeatRate(from, to)
			}
		}
	}
}
