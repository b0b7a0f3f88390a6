package rules

import (
	"fmt"
	"time"
)

var DoubleVote = rule("double-vote", about{
	sentence: "A server votes for at most one candidate in a term: only a new term clears votedFor.",
	where:    "Figure 2, RequestVote 2: votedFor is null or candidateId (5.2)",
	certain:  true,
	question: "Does RequestVote look at votedFor before it says yes? If it does: which lines change votedFor?",
	look:     "A candidate or leader that becomes a follower in the same term has still voted in that term.",
	because:  []reason{votedToo},
})

var VoteNotSaved = rule("vote-not-saved", about{
	sentence: "A vote is on stable storage before the reply leaves.",
	where:    "Figure 2, State: persistent, updated before responding to RPCs",
	certain:  true,
	question: "The server crashes right after its reply has left. What does it know after the restart?",
	look:     "Look for your persist function between the line that sets votedFor and the return.",
	because:  []reason{votedToo},
})

var OldTermVote = rule("vote-in-old-term", about{
	sentence: "A request with an older term is refused.",
	where:    "Figure 2, RequestVote 1 (5.1)",
	certain:  true,
	question: "What does the candidate learn from your reply, and in which term is your server?",
	look:     "This check comes before all others in RequestVote.",
	because:  []reason{knewLaterTerm},
})

var StaleLogVote = rule("vote-for-stale-log", about{
	sentence: "A vote goes only to a candidate whose log is at least as up-to-date: a later last term, or the same last term and at least the same last index.",
	where:    "Figure 2, RequestVote 2; section 5.4.1",
	certain:  true,
	question: "Which of the two logs would lose entries if this candidate led?",
	look:     "Compare the terms of the last entries first. The lengths decide only if those terms are equal.",
	because:  []reason{same(func(r *record) bool { return r.tookEntries() })},
})

var VoteRefused = rule("vote-refused", about{
	sentence: "A server that has not voted in the candidate's term votes for it if its log is up-to-date.",
	where:    "Figure 2, RequestVote 2; All servers: a new term comes with no vote (5.2)",
	question: "Why did this server say no? It has not voted in this term.",
	look:     "A new term comes with a new vote. Is votedFor still the one of an older term?",
	explains: ranks{NoLeader: 1, NoAgreement: 2, Timeout: 8},
})

var ElectionInOldTerm = rule("election-without-new-term", about{
	sentence: "Each election begins with a new term, also that of a candidate whose election timeout has elapsed.",
	where:    "Figure 2, Candidates: increment currentTerm; if election timeout elapses: start new election (5.2)",
	question: "The last election had no winner. What is new about this one?",
	look:     "The servers have given their votes for this term already.",
	explains: ranks{NoLeader: 3, NoAgreement: 4},
	because:  []reason{func(did, r *record) bool { return sentToo(did, r) && r.args.term == did.args.term && r.at < did.at }},
})

// A voter has the votes of a server, in all lives.
type voter struct {
	votes   map[int]vote // by term
	voted   int          // the term of its last vote
	askedAt map[voteKey]time.Duration
}

func newVoter() voter { return voter{votes: map[int]vote{}, askedAt: map[voteKey]time.Duration{}} }

type voteKey struct{ term, candidate int }

// A vote is a vote that a server gave to another one.
type vote struct {
	to, life int
	at       time.Duration
	said     int // the term in the reply, or 0
}

// elections has the rules about votes, leaders and terms.
type elections struct {
	*common
	leaders map[int]int // by term: the first server that said it is the leader
	// The form and the term of the first request for a vote.
	form          uint64
	firstElection int
}

// isElection is called when a server sends RequestVote. It reports whether this begins an election: other requests
// belong to one that has begun, or are old and were sent late.
func (w *elections) isElection(now time.Duration, c *callSeen, s *server) bool {
	if w.form == 0 {
		w.form, w.firstElection = c.form, c.term
	} else if w.form != c.form {
		w.giveUp(votes) // one of the forms may be something else, such as a pre-vote
	}
	if !s.ran[c.term] && c.term < s.term && w.before(s.termAt, now-lateRequest) {
		if v, voted := s.votes[s.term]; voted && 0 < v.said && v.said < s.term {
			w.certainly(TermNotAdopted, votes, now, s.id, "server %d begins an election for term %d, although it voted for server %d in term %d at %.3f s. It said then that it was in term %d",
				s.id, c.term, v.to, s.term, v.at.Seconds(), v.said)
		}
		w.certainly(TermWentBack, votes, now, s.id, "server %d begins an election for term %d, although it has been in term %d since %.3f s", s.id, c.term, s.term, s.termAt.Seconds())
	}
	if c.term == s.asked && now-s.askedOn > sameElection {
		w.likely(ElectionInOldTerm, none, now, s.id,
			"server %d asks for votes in term %d, in which it had asked already %.1f s before",
			s.id, c.term, (now - s.askedOn).Seconds())
	}
	return c.term > s.asked
}

// begins is called when a server begins an election.
func (w *elections) begins(now time.Duration, c *callSeen, s *server) {
	if w.cfg.Persistence && s.asked == 0 && c.term <= s.toldOld && !(c.term == s.toldOld && s.ran[c.term]) {
		s.forgot = true
		w.likely(TermNotSaved, none, now, s.id, "server %d begins an election for term %d; before its restart it had told others of term %d", s.id, c.term, s.toldOld)
	}
	if s.asked == 0 {
		s.askedFrom = c.term
	}
	s.asked, s.askedOn, s.ran[c.term] = c.term, now, true
	s.elections++
	s.toldLast = max(s.toldLast, c.term)
}

// sameElection is how long requests of one election may be repeated, since the network loses some.
const sameElection = 2 * time.Second

// lateRequest is how long after the beginning of an election its requests may be sent.
const lateRequest = 200 * time.Millisecond

// votesTwice is called when a server votes for a second candidate in a term. Both votes can make a
// leader, unless another server is the leader already, and the voter has heard from it.
func (w *elections) votesTwice(now time.Duration, c *callSeen, s *server, v vote) {
	if leader, known := w.senders[c.term]; known && s.ruled.term >= c.term && leader != v.to {
		return
	}
	rule, how := DoubleVote, hint(v.said, c.term)
	switch {
	case v.life != s.life && s.forgot:
		rule, how = TermNotSaved, ", before a restart after which it was in an earlier term"
	case v.life != s.life:
		rule, how = VoteNotSaved, ", before a restart"
	case c.reply.term > 0 && c.reply.term < c.term:
		rule, how = TermNotAdopted, fmt.Sprintf(". It says that it is in term %d: it has taken over the term of neither request", c.reply.term)
	}
	w.certainly(rule, votes, now, s.id, "server %d votes for server %d in term %d, although it voted for server %d in that term at %.3f s%s",
		s.id, c.from, c.term, v.to, v.at.Seconds(), how)
}

// leadsByOwnVote is called when a server first acts as the leader of a term, and when the leader of
// a term votes for another candidate. Its own vote is one of the majority. A candidate that does not
// win may vote for another one, since nobody else counts its own vote.
func (w *elections) leadsByOwnVote(now time.Duration, s *server, e election) {
	if e.term == 0 || e.asked != e.term || 2*(e.votes-1) > w.cfg.Servers {
		return
	}
	if !w.isSaved(s, e.term) {
		w.certainly(TermNotSaved, votes, now, s.id, "server %d leads in term %d by its own vote, and has saved neither: its saved state did not change since it was in an earlier term", s.id, e.term)
	}
	if v, voted := s.votes[e.term]; voted {
		rule, how := DoubleVote, ""
		switch {
		case v.life != e.life:
			rule, how = TermNotSaved, ", before a restart"
		case v.said > 0 && v.said < e.term:
			rule, how = TermNotAdopted, hint(v.said, e.term)
		}
		w.certainly(rule, votes, now, s.id, "server %d leads in term %d by its own vote, although it voted for server %d in that term at %.3f s%s",
			s.id, e.term, v.to, v.at.Seconds(), how)
	}
}

// hint returns a hint for a vote whose reply has an earlier term. Some Rafts set the reply's term
// before they update their own.
func hint(said, term int) string {
	if said <= 0 || said >= term {
		return ""
	}
	return fmt.Sprintf(". It said that it was in term %d: did it take over the term?", said)
}

// answersVote is called when a server replies to RequestVote.
func (w *elections) answersVote(now time.Duration, c *callSeen, s *server) {
	switch v, voted := s.votes[c.term]; {
	case c.no:
		w.refusesVote(now, c, s)
		return
	case !c.yes:
		return
	case voted && v.to == c.from:
		return // the candidate asks again: the first reply may have been lost
	case voted && c.from != s.id:
		w.votesTwice(now, c, s, v)
		return
	}
	if s.term > c.term && w.before(s.termAt, c.deliveredAt) {
		w.certainly(OldTermVote, votes, now, s.id, "server %d votes for server %d in term %d, although it has been in term %d since %.3f s",
			s.id, c.from, c.term, s.term, s.termAt.Seconds())
	}
	if c.hasLog && w.before(s.log.changed, c.deliveredAt) {
		// After a restart, the server may have lost its log.
		if index, term := s.log.promised(); older(c.index, c.iterm, index, term) && !older(s.proved.index, s.proved.term, index, term) {
			w.certainly(StaleLogVote, all, now, s.id,
				"server %d votes for server %d in term %d, whose log ends with index %d of term %d; its own has at least index %d of term %d",
				s.id, c.from, c.term, c.index, c.iterm, index, term)
		}
	}
	// Some Rafts set votedFor to a leader that they hear from.
	noted := s.ruled.term == c.term && s.changedAt >= s.ruled.at
	if w.cfg.Persistence && !noted && c.from != s.id && s.changedAt < s.askedAt[voteKey{c.term, c.from}] {
		if 0 < c.reply.term && c.reply.term < s.voted {
			w.certainly(TermNotAdopted, votes, now, s.id, "server %d promises server %d its vote in term %d, and says that it is in term %d, although it has voted in term %d",
				s.id, c.from, c.term, c.reply.term, s.voted)
		}
		if v, voted := s.votes[s.voted]; voted && v.to == c.from && s.changedAt <= v.at {
			w.certainly(TermNotSaved, votes, now, s.id, "server %d promises server %d its vote in term %d, and its saved state is the same as when it voted for that server in term %d",
				s.id, c.from, c.term, s.voted)
		}
		if !s.keepsVote(c.from) {
			w.certainly(VoteNotSaved, votes, now, s.id,
				"server %d promises server %d its vote in term %d without having saved it: "+
					"its saved state did not change since it was asked%s",
				s.id, c.from, c.term, hint(c.reply.term, c.term))
		}
	}
	s.wasIn(c.term, c.deliveredAt)
	if c.from != s.id {
		s.votes[c.term], s.voted = vote{c.from, s.life, now, c.reply.term}, c.term
		w.leadsByOwnVote(now, s, s.led[c.term])
	}
	s.timer.granted(c.deliveredAt, c.term)
}

// keepsVote reports whether a server's saved state can have its vote for a candidate from an earlier term. Some Rafts
// do not clear votedFor when they learn of a new term. They may refuse others, but this vote is saved already.
func (s *server) keepsVote(candidate int) bool {
	v, voted := s.votes[s.voted]
	return voted && v.to == candidate && s.asked < s.voted
}

// refusesVote finds refusals without a reason.
func (w *elections) refusesVote(now time.Duration, c *callSeen, s *server) {
	s.timer.refused, s.timer.last = s.timer.refused+1, now
	if _, voted := s.votes[c.term]; voted || s.ran[c.term] || c.term < s.term || c.reply.term > c.term || w.refuted&indexes != 0 || !c.hasLog {
		return
	}
	if best := s.given.best; older(c.index, c.iterm, best.index, best.term) {
		return
	}
	if !w.before(w.lastStart, c.deliveredAt-time.Millisecond) || !w.before(s.ruledAt, c.deliveredAt-stickiness) {
		return
	}
	if c.reply.term > 0 && c.reply.term < c.term {
		w.likely(TermNotAdopted, none, now, s.id, "server %d refuses server %d its vote in term %d, and says that it is in term %d", s.id, c.from, c.term, c.reply.term)
		return
	}
	w.likely(VoteRefused, none, now, s.id, "server %d refuses server %d its vote in term %d, although it has not voted in that term, and never had a log that was more up-to-date than the candidate's",
		s.id, c.from, c.term)
}

// stickiness is how long after a leader's last message a server may refuse its vote for that
// reason. Some Rafts have this extension.
const stickiness = 300 * time.Millisecond

// note adds a server to the servers of a term.
func note(byTerm map[int]map[int]bool, term, id int) {
	if byTerm[term] == nil {
		byTerm[term] = map[int]bool{}
	}
	byTerm[term][id] = true
}

// countVote records a reply that has reached its candidate.
func (s *server) countVote(now time.Duration, c *callSeen) {
	if c.term == s.asked && c.to != s.id {
		note(s.answered, c.term, c.to)
		s.lastYes = c.yes
	}
	if !c.yes || c.to == s.id {
		return
	}
	if s.yes[c.term][c.to] {
		s.yesTwice[c.term] = true
	}
	note(s.yes, c.term, c.to)
	if c.term < s.asked && 2*(len(s.yes[c.term])+1) > len(s.last) {
		s.lateVote = s.asked
	}
	s.wins(now)
}
