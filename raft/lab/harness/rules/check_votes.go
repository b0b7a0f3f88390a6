package rules

import (
	"fmt"
	"slices"
	"time"
)

const (
	// stickiness is how long after hearing from a leader a server may refuse votes, which is a common extension.
	stickiness = 300 * time.Millisecond
	// restoreTime is how long GetState may return a stale term after a restart.
	restoreTime = 100 * time.Millisecond
	// maxInventedTerms limits the replies that carry a term in which no election has started. A finding is reported at
	// this count. A few such replies are normal, because a server may increment its term shortly before it requests
	// votes.
	maxInventedTerms = 3
)

// A voteChecker checks the votes that servers grant or refuse, and the terms that they report.
type voteChecker struct {
	*cluster
	leaderChecker *leaderChecker
	lastStartAt   time.Duration // when any server last accepted a command
	// inventedTerms has the terms and the senders of those replies, until the sender asks for votes in that term.
	inventedTerms []voteRequest
	forStaleLogs  map[voteRequest]bool // the elections in which a candidate got a vote despite its stale log
}

// onTermShown is called when s reveals its current term. If s refused a vote earlier and is still below that request's
// term, onTermShown reports TermNotAdopted. The refusal alone is no evidence, because some Rafts reply with the term
// that they had before the request.
func (k *voteChecker) onTermShown(s *server, term int) {
	if f := s.refusal; term < s.refusedTerm && k.before(f.At+MaxDelay, k.now) {
		f.provable, s.refusedTerm = false, 0
		k.add(f)
	}
}

// onGetState checks the term that GetState returns.
func (k *voteChecker) onGetState(s *server, term int) {
	k.onTermShown(s, term)
	if last := s.lastState; term < last.term && k.before(last.at, k.now) && last.incarnation == s.incarnation {
		k.violation(TermWentBack, assumeGetState, s.id, "went back to term %d; GetState had returned term %d at %s",
			term, last.term, seconds(last.at))
	} else if term < s.termAtRestart && k.cfg.Persistence && k.now-s.startedAt > restoreTime {
		s.forgotTerm, k.termForgotten = true, true
		k.suspect(TermNotSaved, assumeGetState, s.id,
			"was in term %d after a restart; it had seen term %d before the restart",
			term, s.termAtRestart)
	}
	if term < s.term && k.before(s.termSince, k.now) {
		k.suspect(TermNotAdopted, assumeGetState, s.id, "returned term %d from GetState; it had seen term %d by %s",
			term, s.term, seconds(s.termSince))
	}
}

// checkReplyTerm checks the term with which s replies to any request.
func (k *voteChecker) checkReplyTerm(c *call, s *server) {
	if c.reply.term > 0 {
		k.onTermShown(s, c.reply.term)
	}
	echoesTerm := c.reply.term != 0 && c.reply.term == c.term
	if echoesTerm && k.isStale(c, s) && s.statedTerm > c.term {
		k.suspect(TermWentBack, assumeNothing, s.id, "replied with the stale term %d; it had seen term %d by %s",
			c.term, s.term, seconds(s.termSince))
	}
	// Count replies whose term is one above the highest term that s has seen. Skip candidates, which may increment
	// their term for another reason, for example after losing an election.
	if c.reply.term == c.term+1 && c.term == s.heard.term && c.term > s.campaignTerm {
		k.inventedTerms = slices.DeleteFunc(append(k.inventedTerms, voteRequest{c.reply.term, s.id}),
			func(r voteRequest) bool { return k.servers[r.candidate].campaigned[r.term] })
		if len(k.inventedTerms) >= maxInventedTerms {
			k.suspect(TermNotAdopted, assumeNothing, s.id,
				"replied to a request of term %d with term %d; it had neither received that term nor asked for votes in it",
				c.term, c.reply.term)
		}
	}
}

// onHandled checks the reply of s to a RequestVote.
func (k *voteChecker) onHandled(c *call, s *server) {
	switch earlier, voted := s.votes[c.term]; {
	case c.reply.no:
		k.checkRefusal(c, s)
	case !c.reply.yes:
	case voted && earlier.candidate == c.from: // a retry, because the first reply may have been lost
	case voted && c.from != s.id:
		k.checkSecondVote(c, s, earlier)
	default:
		k.checkGrant(c, s)
	}
}

// checkSecondVote is called when s votes for a second candidate in a term. It reports a violation, unless the first
// vote no longer matters: s has already heard from the term's leader, and had voted for a candidate that lost.
func (k *voteChecker) checkSecondVote(c *call, s *server, first vote) {
	if leader, known := k.leaders[c.term]; known && s.heardLeader.term >= c.term && leader != first.candidate {
		return
	}
	rule, detail := DoubleVote, ""
	switch {
	case first.incarnation != s.incarnation && s.forgotTerm:
		rule, detail = TermNotSaved, ", before a restart"
	case first.incarnation != s.incarnation:
		rule, detail = VoteNotSaved, ", before a restart"
	case c.reply.term > 0 && c.reply.term < c.term:
		rule, detail = TermNotAdopted, fmt.Sprintf(". Its reply had term %d",
			c.reply.term)
	}
	k.violation(rule, assumeVotes, s.id, "voted twice in term %d; it voted for server %d now, and for server %d at %s%s",
		c.term, c.from, first.candidate, seconds(first.at), detail)
}

// checkGrant checks and records the first vote of s in a term.
func (k *voteChecker) checkGrant(c *call, s *server) {
	if k.isStale(c, s) && !k.leaderChecker.reportNotAdopted(s, c.term, "voted in") {
		k.violation(OldTermVote, assumeVotes, s.id,
			"voted for server %d in the stale term %d; it had seen term %d by %s",
			c.from, c.term, s.term, seconds(s.termSince))
	}
	// Consider only entries that s has shown it has since its last restart, because a restart may have lost its log.
	own := s.log.lastPromised()
	hadOwn := k.before(s.log.changedAt, c.deliveredAt) && !s.proven.olderThan(own)
	// A late request of the leader that s already follows decides nothing, and describes that leader's earlier log.
	isLate := s.heardLeader.term == c.term && k.leaders[c.term] == c.from
	if hadOwn && !isLate && c.hasLog && c.logPosition().olderThan(own) {
		k.forStaleLogs[voteRequest{c.term, c.from}] = true
		k.violation(StaleLogVote, assumeAll, s.id, "voted in term %d for server %d, which reported an older log; "+
			"the request had %s, but the voter had acknowledged or reported index %d of term %d",
			c.term, c.from, c.logFields(), own.index, own.term)
	}
	if k.cfg.Persistence && c.from != s.id {
		k.checkVoteSaved(c, s)
	}
	s.acceptedIn(c.term, c.deliveredAt)
	if c.from != s.id {
		s.votes[c.term], s.lastVoted = vote{c.from, s.incarnation, k.now, c.reply.term}, c.term
		k.leaderChecker.checkOwnVote(s, c.term)
	}
	s.timer.reset(c.deliveredAt, byVote)
}

func (k *voteChecker) checkVoteSaved(c *call, s *server) {
	savedAt := s.storage.changedAt
	// The vote counts as saved if the state has changed since the request first arrived, or since s heard from the
	// term's leader, because some Rafts set and save votedFor at that moment.
	if savedAt >= s.voteRequestAt[voteRequest{c.term, c.from}] ||
		s.heardLeader.term == c.term && savedAt >= s.heardLeader.at {
		return
	}
	if 0 < c.reply.term && c.reply.term < s.lastVoted {
		k.violation(TermNotAdopted, assumeVotes, s.id,
			"voted for server %d in term %d but replied with term %d; it had already voted in term %d",
			c.from, c.term, c.reply.term, s.lastVoted)
	}
	last, voted := s.votes[s.lastVoted]
	sameCandidate := voted && last.candidate == c.from
	if sameCandidate && savedAt <= last.at {
		k.violation(TermNotSaved, assumeVotes, s.id, "voted for server %d in term %d without persisting the term; "+
			"its saved state has not changed since it voted for that server in term %d", c.from, c.term, s.lastVoted)
	}
	// The vote is unsaved, unless s voted for the same candidate last time and has not campaigned since. Some Rafts
	// keep votedFor in a new term, so the earlier save covers such a repeated vote.
	if !sameCandidate || s.campaignTerm >= s.lastVoted {
		k.violation(VoteNotSaved, assumeVotes, s.id, "voted for server %d in term %d without persisting the vote; "+
			"its saved state has not changed since the request arrived", c.from, c.term)
	}
}

// checkRefusal finds votes that were refused for no reason.
func (k *voteChecker) checkRefusal(c *call, s *server) {
	s.timer.refusedVotes, s.timer.ignoredAt = s.timer.refusedVotes+1, k.now
	isLogUnknown := k.refuted&assumeIndexes != 0 || !c.hasLog && !c.bare
	switch {
	case s.hasVoted(c.term) || c.term < s.term || c.reply.term > c.term:
	case isLogUnknown || c.logPosition().olderThan(s.possible.newest):
	case !k.before(k.lastStartAt, c.deliveredAt-time.Millisecond) || !k.before(s.lastContact, c.deliveredAt-stickiness):
	case c.reply.term > 0 && c.reply.term < c.term:
		s.refusedTerm = c.term
		s.refusal = k.draft(TermNotAdopted, assumeVotes, s.id,
			"refused to vote for server %d in term %d; it replied with term %d", c.from, c.term, c.reply.term)
	default:
		k.suspect(VoteRefused, assumeNothing, s.id,
			"refused to vote for server %d in term %d; it had granted and requested no vote in that term, "+
				"and it had accepted no entry newer than the one in the request", c.from, c.term)
	}
}
