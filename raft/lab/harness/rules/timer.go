package rules

import "time"

// resetCause is the reason why an election timer was last reset.
type resetCause uint8

const (
	byRestart resetCause = iota
	byAppend
	byVote
	byElection
	byLeadership // the server is or was leader; the moment when it stepped down is not observable
	byHigherTerm // a candidate learned of a higher term, which resets the timer only in some Rafts
)

// An electionTimer is the model of a server's election timer.
type electionTimer struct {
	resetAt      time.Duration // the last time at which Raft required a reset
	cause        resetCause
	term         int           // byAppend: the term of the request
	idleSince    time.Duration // byAppend: the start of the current run of resets by heartbeats alone
	maybeResetAt time.Duration // the time of the last event that resets the timer in some Rafts only

	// staleAppends and refusedVotes count the requests since resetAt that must not reset the timer. ignoredAt is the
	// time of the last such request.
	staleAppends, refusedVotes int
	ignoredAt                  time.Duration
}

func (t *electionTimer) reset(now time.Duration, cause resetCause) {
	*t = electionTimer{resetAt: now, cause: cause, maybeResetAt: t.maybeResetAt}
}

func (t *electionTimer) resetByAppend(c *call) {
	idleSince := t.idleSince
	if t.cause != byAppend || c.count > 0 {
		idleSince = c.deliveredAt
	}
	t.reset(c.deliveredAt, byAppend)
	t.term, t.idleSince = c.term, idleSince
}
