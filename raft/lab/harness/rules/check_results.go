package rules

import (
	"fmt"
	"time"
)

// This file checks the term that Start or GetState returns. Few tests notice a wrong one, such as the
// skeleton's -1, but every later conclusion about that server and its entries would be wrong too.

// realTerm returns the term of a server whose Start or GetState has just said that it leads the given term. The two
// differ if the server's earlier behavior rules the returned term out. calledAt is when the call began, or 0.
func (o *Observer) realTerm(s *server, returned int, calledAt time.Duration) int {
	known, readsVotes := s.electedTerm, o.refuted&assumeVotes == 0
	if readsVotes { // otherwise its last RequestVote may have been a pre-vote
		known = max(known, s.campaignTerm)
	}
	if known == 0 || returned == known || o.mayBeIn(s, returned) {
		return returned
	}
	if returned > known {
		// A request's term may be wrong instead, so both kinds of request must agree.
		isCertain := readsVotes && s.campaignTerm == s.leaderTerm && returned > s.heard.term
		if !isCertain {
			return returned
		}
	}
	_, hasLed := o.leaderChecker.elected[voteRequest{returned, s.id}]
	if hasLed && !o.before(o.leaderChecker.candidates[s.id].startedAt, calledAt) { // the result was observed late
		return returned
	}
	return known
}

// realTermOfFollower is like realTerm, for a server whose GetState has said that it does not lead. A handler may copy
// the term into its reply without adopting it, so the server must have both voted and followed in that term.
func (o *Observer) realTermOfFollower(s *server, returned int) int {
	if returned >= s.term {
		return returned
	}
	mayChangeTerm := func(e *event) bool { return int(e.server) == s.id && (e.isDelivery() || e.kind == restarted) }
	i := o.events.lastBefore(o.events.next, mayChangeTerm)
	if i < 0 {
		return returned
	}
	last := o.events.at(i)
	follows := last.accepts(appendEntries) && last.reply.term == s.term && o.before(s.termSince, o.now)
	if follows && s.hasVoted(s.term) {
		return s.term
	}
	return returned
}

// mayBeIn reports whether a term is that of the server's last request, or of a message that has reached it since. A
// Raft with another bug can really be in that term, and then Start and GetState are right to return it.
func (o *Observer) mayBeIn(s *server, term int) bool {
	decides := func(e *event) bool {
		bringsTerm := e.isDelivery() && e.receivedTerm() == term
		return int(e.server) == s.id && e.args.kind.inPaper() && (e.kind == sent || bringsTerm)
	}
	i := o.events.lastBefore(o.events.next, decides)
	return term > 0 && i >= 0 && (o.events.at(i).isDelivery() || o.events.at(i).args.term == term)
}

// suspectResult reports that a method has returned another term than the real one. It must follow the call's event.
func (o *Observer) suspectResult(s *server, method string, returned, real int) {
	if returned == real {
		return
	}
	shown := fmt.Sprintf("acted as leader of term %d", real)
	if s.electedTerm < real && s.campaignTerm < real {
		shown = fmt.Sprintf("replied to a leader with term %d", real)
	} else if s.electedTerm < real {
		shown = fmt.Sprintf("asked for votes in term %d", real)
	}
	o.suspect(WrongTermReturned, assumeNothing, s.id,
		"returned term %d from %s; it had last %s", returned, method, shown)
}
