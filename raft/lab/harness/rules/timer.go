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
	resetAt      time.Duration // the last time that the server was required to reset it
	cause        resetCause
	term         int           // byAppend, byVote: the term of the request
	request      *call         // byAppend: the request
	idleSince    time.Duration // byAppend: only heartbeats have reset it since then
	maybeResetAt time.Duration // the last event that resets it only in some Rafts

	// The requests since resetAt that must not reset the timer, and the time of the last one:
	staleAppends, refusedVotes int
	ignoredAt                  time.Duration
}

func (t *electionTimer) reset(now time.Duration, cause resetCause) {
	*t = electionTimer{resetAt: now, cause: cause, maybeResetAt: t.maybeResetAt}
}

func (t *electionTimer) resetByVote(c *call) {
	t.reset(c.deliveredAt, byVote)
	t.term = c.term
}

func (t *electionTimer) resetByAppend(c *call) {
	idleSince := t.idleSince
	if t.cause != byAppend || c.count > 0 {
		idleSince = c.deliveredAt
	}
	t.reset(c.deliveredAt, byAppend)
	t.request, t.term, t.idleSince = c, c.term, idleSince
}
