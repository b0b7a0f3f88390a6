package rules

import "time"

var NotElected = rule("majority-does-not-lead", about{
	sentence: "A candidate leads as soon as a majority of all servers has voted for it, its own vote included.",
	where:    "Figure 2, Candidates (5.2)",
	question: "How many votes did this candidate have, and how many servers are there?",
	look: "Look at the condition under which a candidate becomes leader. " +
		"What is the smallest number of votes that passes it?",
	explains: ranks{NoLeader: 1, NoAgreement: 2},
	did:      func(r *record) bool { return r.is(replied, requestVote) && r.reply.yes },
})

// A victory is a majority of votes for a candidate that has not led since.
type victory struct {
	term, votes int
	at          time.Duration
	denied      bool // the server has said later that it does not lead
}

// leadsWithin is how long a candidate may take to lead after the last vote that it needed.
const leadsWithin = 150 * time.Millisecond

// wins is called when a candidate gets a vote.
func (s *server) wins(now time.Duration) {
	if votes := len(s.yes[s.asked]) + 1; 2*votes > len(s.last) && s.heard == s.asked && s.victory.term < s.asked {
		s.victory = victory{term: s.asked, votes: votes, at: now}
	}
}

// denies is called when a server says, by GetState or Start, that it does not lead.
func (s *server) denies(now time.Duration) {
	if v := &s.victory; s.heard == v.term && now-v.at > leadsWithin {
		v.denied = true
	}
}

// passes is called when a server learns of a later term. It can lead no more in the earlier one.
func (s *server) passes(now time.Duration) {
	if v := s.victory; v.denied && v.term > s.elected.term {
		s.lost = v
	}
}

// unelected finds candidates that had a majority of votes, and did not lead.
func (w *elections) unelected(now time.Duration) {
	if w.refuted&votes != 0 {
		return
	}
	for _, s := range w.servers {
		if s.passes(now); s.lost.term > 0 {
			w.likely(NotElected, none, now, s.id, "server %d had %d of %d votes in term %d, its own included, and did not lead", s.id, s.lost.votes, w.cfg.Servers, s.lost.term)
		}
	}
}

// inventedTerms is how many replies with a term that nobody has begun are too many. A server may
// begin a term, and ask for votes a little later.
const inventedTerms = 3

// invents is called when a server replies with a term that it cannot have heard of.
func (w *elections) invents(now time.Duration, c *callSeen, s *server) {
	if w.times[TermNotAdopted]++; w.times[TermNotAdopted] >= inventedTerms {
		w.likely(TermNotAdopted, none, now, s.id, "server %d answers a request of term %d with term %d, in which nobody has begun an election", s.id, c.term, c.reply.term)
	}
}
