package rules

import (
	"math"
	"time"
)

var TimerNotReset = rule("timer-not-reset", about{
	sentence: "AppendEntries of the current leader resets the election timer, also an empty one.",
	where:    "Figure 2, Followers (5.2)",
	question: "The leader was heard. Why did this server begin an election?",
	look: "Also an AppendEntries without entries, and one that you refuse for its prevLogIndex, " +
		"comes from the leader.",
	explains: ranks{NoLeader: 9, NoAgreement: 17, BadState: 4, Unstable: 2, TooManyRPCs: 3, Timeout: 7},
	because:  []reason{same(func(r *record) bool { return r.is(handled, appendEntries) && r.reply.yes })},
})

var TimerNotResetByVote = rule("timer-not-reset-by-vote", about{
	sentence: "Granting a vote resets the election timer.",
	where:    "Figure 2, Followers (5.2)",
	question: "This server has just voted for somebody. Does it give that server time to win?",
	look:     "Look at what happens where RequestVote says yes.",
	explains: ranks{NoLeader: 10, NoAgreement: 18, BadState: 6, Unstable: 4},
	because:  []reason{same(func(r *record) bool { return r.is(handled, requestVote) && r.reply.yes })},
})

var TimerResetByOld = rule("timer-reset-by-old-append", about{
	sentence: "Only AppendEntries of the current leader resets the election timer.",
	where:    "Figure 2, Followers: AppendEntries RPC from current leader (5.2)",
	question: "Somebody who no longer leads keeps this server quiet. Which line does that?",
	look:     "Reset the timer behind the check of the term, not before it.",
	explains: ranks{NoLeader: 7, NoAgreement: 15},
	did:      func(r *record) bool { return r.is(handled, appendEntries) },
})

var TimerResetByRefused = rule("timer-reset-by-refused-vote", about{
	sentence: "Being asked for a vote does not reset the election timer, granting it does.",
	where:    "Figure 2, Followers: granting vote to candidate (5.2)",
	question: "A candidate that cannot win asks again and again. Can anybody else ever begin an election?",
	look:     "Look at where RequestVote resets the timer.",
	explains: ranks{NoLeader: 6, NoAgreement: 14},
	did:      func(r *record) bool { return r.is(handled, requestVote) && !r.reply.yes },
})

var CandidateStays = rule("candidate-ignores-leader", about{
	sentence: "A candidate that gets AppendEntries of a leader of its term becomes a follower.",
	where:    "Figure 2, Candidates: if AppendEntries RPC received from new leader: convert to follower (5.2)",
	question: "This server has lost the election. Who tells it so?",
	look:     "What does AppendEntries do if the term is that of a candidate?",
	explains: ranks{NoLeader: 3, NoAgreement: 4, BadState: 4, Unstable: 2, TooManyRPCs: 3, Timeout: 5},
	because:  []reason{same(func(r *record) bool { return r.is(handled, appendEntries) })},
})

var TimeoutTooShort = rule("election-timeout-too-short", about{
	sentence: "The election timeout is longer than several heartbeat intervals.",
	where:    "section 5.6; with at most ten heartbeats a second, the paper's 150 to 300 ms are too short",
	question: "How many heartbeats fit into your shortest election timeout?",
	look:     "The network may lose two in a row.",
	explains: ranks{NoLeader: 4, NoAgreement: 12, BadState: 5, Unstable: 3, TooManyRPCs: 4, Timeout: 6},
	because:  []reason{same((*record).resets)},
})

var SameTimeouts = rule("same-timeouts", about{
	sentence: "Election timeouts are random, and drawn anew, so that votes are not split again and again.",
	where:    "section 5.2",
	question: "Two servers ask for votes at the same time, again and again. What makes them differ?",
	look:     "When is your random timeout chosen: once, or for each election?",
	explains: ranks{NoLeader: 5, NoAgreement: 13, Unstable: 5, Timeout: 5},
	because: []reason{func(did, r *record) bool {
		return r.is(sent, requestVote) && r.server != did.server && r.args.term == did.args.term
	}},
})

var NeverCampaigns = rule("never-campaigns", about{
	sentence: "A follower that hears of no leader begins an election when the election timeout has elapsed.",
	where:    "Figure 2, Followers (5.2)",
	question: "How does your server notice that it has heard nothing for long?",
	look:     "Print a line each time your timer looks at the clock.",
	explains: ranks{NoLeader: 11, NoAgreement: 22},
	did:      (*record).resets,
})

// Limits of usual behavior.
const (
	// tooSoon is the shortest usual time between a heartbeat and an election. Before that, the next
	// heartbeat could not have arrived.
	tooSoon = 90 * time.Millisecond
	// splitWithin is the longest time between two elections that count as begun at the same time.
	splitWithin = 2 * time.Millisecond
	// splitsInARow is how many terms in a row with such elections are too many.
	splitsInARow = 4
	// lateHalves says when a timeout is too late: when it is 5/2 of the longest timeout so far. A
	// ticker that sleeps, and then checks whether a message has arrived, may well take twice as
	// long as before.
	lateHalves = 5
	// enoughTimeouts is how many timeouts must have been seen before one can be too late.
	enoughTimeouts = 16
	// silentFor is how long a server may wait without a reason before it begins an election.
	silentFor = 2500 * time.Millisecond
)

// A timer has all that is known of a server's election timer.
type timer struct {
	resetAt time.Duration // when the server last had to reset it
	why     timerReset
	by      *callSeen     // the heartbeat that reset it
	calm    time.Duration // since then only AppendEntries without entries have reset it
	term    int           // the term in which it was reset by a heartbeat or a vote
	maybe   time.Duration // the last event that resets it in some Rafts
	// Since resetAt:
	last    time.Duration // the time of the last event below
	old     int           // AppendEntries of old terms
	refused int           // votes refused
}

type timerReset uint8

const (
	atStart timerReset = iota
	byHeartbeat
	byVote
	byElection
	asLeader // it is or was the leader: the watch does not see when it stepped down
	byTerm   // a candidate learned of a later term: some Rafts reset the timer then, others do not
)

func (t *timer) set(now time.Duration, why timerReset) {
	*t = timer{resetAt: now, why: why, maybe: t.maybe}
}

func (t *timer) granted(now time.Duration, term int) {
	t.set(now, byVote)
	t.term = term
}

func (t *timer) heartbeat(now time.Duration, c *callSeen) {
	calm := t.calm
	if t.why != byHeartbeat || c.count > 0 {
		calm = now
	}
	t.set(now, byHeartbeat)
	t.by, t.term, t.calm = c, c.term, calm
}

// timeouts has the election timeouts of a run: the time from a reset of the timer to the election,
// without other events that may have reset it.
type timeouts struct {
	n        int
	min, max time.Duration
}

func newTimeouts() timeouts { return timeouts{min: math.MaxInt64} }

func (t *timeouts) add(d time.Duration) {
	t.min, t.max = min(t.min, d), max(t.max, d)
	t.n++
}

// timing has the rules about timers and heartbeats.
type timing struct {
	*common
	splits splits
}

// campaigns is called when a server begins an election.
func (w *timing) campaigns(now time.Duration, c *callSeen, s *server) {
	w.unheard(now, s)
	t := s.timer
	gap := now - t.resetAt
	if t.why != asLeader && t.maybe <= t.resetAt {
		switch undisturbed := t.old == 0 && t.refused == 0; {
		case undisturbed && t.why == byHeartbeat && s.ran[t.term]: // see CandidateStays
		case undisturbed && t.why == byTerm:
		case undisturbed && t.why == atStart:
			w.timeouts.min = min(w.timeouts.min, gap) // some Rafts begin at once, and wait longer later
		case undisturbed && (t.why == byElection || gap >= tooSoon):
			w.timeouts.add(gap)
		case gap >= tooSoon:
			w.tooLate(now, gap, s)
		}
		// If it has learned of a later term since then, it may have a reason not to wait.
		if gap < tooSoon && t.why != atStart && t.why != byTerm && w.before(t.resetAt, now) && (t.why == byElection || s.heard == t.term) {
			w.tooEarly(now, c.term, gap, s)
		}
	}
	s.timer.set(now, byElection)
	w.splits.campaign(w, now, c.term, s.id)
}

// tooEarly is called when an election begins so soon after a reset of the timer that no sensible
// timeout can have passed.
func (w *timing) tooEarly(now time.Duration, term int, gap time.Duration, s *server) {
	ms := gap.Seconds() * 1000
	short := w.timeouts.min < tooSoon
	switch t := s.timer; {
	case short:
		w.likely(TimeoutTooShort, none, now, s.id, "server %d begins an election for term %d only %.0f ms after it began to wait", s.id, term, ms)
	case t.why == byHeartbeat && !w.mayBeat(s, t.by):
		// Its leader has failed, or has already sent the next heartbeat.
	case t.why == byHeartbeat && s.ran[t.term] && w.timeouts.min >= 2*tooSoon:
		w.likely(CandidateStays, none, now, s.id,
			"server %d begins an election for term %d only %.0f ms after it got AppendEntries of server %d, "+
				"the leader of term %d. It was a candidate in that term",
			s.id, term, ms, t.by.from, t.term)
	case t.why == byHeartbeat:
		rule := TimerNotReset
		if w.timeouts.min < 2*tooSoon { // it waits no longer where nothing disturbs it
			rule = TimeoutTooShort
		}
		w.likely(rule, none, now, s.id, "server %d begins an election for term %d only %.0f ms after it got AppendEntries from the leader of its term",
			s.id, term, ms)
	case t.why == byVote:
		w.likely(TimerNotResetByVote, none, now, s.id, "server %d begins an election for term %d only %.0f ms after it granted a vote", s.id, term, ms)
	}
}

// mayBeat reports whether the leader of a server's last heartbeat can still reach the server, and
// has not yet sent the next heartbeat.
func (w *common) mayBeat(s *server, last *callSeen) bool {
	leader := w.servers[last.from]
	return leader.up && leader.connected && s.connected && leader.sendsTerm == last.term && leader.sentAt[s.id] <= last.sentAt
}

// tooLate is called when an election begins much later than any other, and events happened
// meanwhile that must not reset the timer.
func (w *timing) tooLate(now, gap time.Duration, s *server) {
	if !w.cfg.Virtual || w.timeouts.n < enoughTimeouts || 2*gap < lateHalves*w.timeouts.max {
		return
	}
	if since := now - s.timer.last; since < w.timeouts.min || since > w.timeouts.max {
		return // another event must have reset the timer
	}
	if s.timer.refused > 0 {
		w.likely(TimerResetByRefused, none, now, s.id, "server %d begins an election only after %.0f ms; it heard from no leader in that time, but refused its vote %d times. All other times it and the others waited %.0f ms at most",
			s.id, gap.Seconds()*1000, s.timer.refused, w.timeouts.max.Seconds()*1000)
		return
	}
	w.likely(TimerResetByOld, none, now, s.id, "server %d begins an election only after %.0f ms; it heard from no leader of its term in that time, but got %d AppendEntries of older terms. All other times it and the others waited %.0f ms at most",
		s.id, gap.Seconds()*1000, s.timer.old, w.timeouts.max.Seconds()*1000)
}

// splits counts the terms in a row in which servers begin elections at the same time.
type splits struct {
	term, first int
	at          time.Duration
	counted     bool
	row         int
}

func (p *splits) campaign(w *timing, now time.Duration, term, id int) {
	if term > p.term {
		if !p.counted {
			p.row = 0
		}
		p.term, p.first, p.at, p.counted = term, id, now, false
		return
	}
	if term == p.term && !p.counted && now-p.at <= splitWithin {
		p.counted = true
		if p.row++; p.row >= splitsInARow {
			w.likely(SameTimeouts, none, now, id, "servers %d and %d have begun elections at the same time in each of the last %d terms, to term %d", p.first, id, p.row, term)
		}
	}
}

// silent finds servers that should have begun an election.
func (w *timing) silent(now time.Duration) {
	if w.refuted&votes != 0 {
		return
	}
	for _, s := range w.servers {
		if !s.up || s.term > 0 && s.sendsTerm == s.term {
			continue
		}
		idle := now - max(s.timer.resetAt, s.timer.maybe, s.beganAt)
		if idle < silentFor {
			continue
		}
		switch {
		case s.timer.refused > 1:
			w.likely(TimerResetByRefused, none, now, s.id, "server %d has begun no election for %.1f s, although it heard from no leader; in that time it refused its vote %d times", s.id, idle.Seconds(), s.timer.refused)
		case s.timer.old > 1:
			w.likely(TimerResetByOld, none, now, s.id, "server %d has begun no election for %.1f s, although it heard from no leader of its term; in that time it got %d AppendEntries of older terms", s.id, idle.Seconds(), s.timer.old)
		default:
			w.likely(NeverCampaigns, none, now, s.id, "server %d has begun no election for %.1f s, although it heard from no leader", s.id, idle.Seconds())
		}
	}
}
