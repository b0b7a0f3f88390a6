package rules

import "time"

var TwoLeadersInTerm = rule("two-leaders-in-a-term", about{
	sentence: "At most one leader is elected in a term.",
	where:    "Figure 3, Election Safety (5.2)",
	certain:  true,
	question: "Both had a majority of votes. Which server voted for both?",
	look:     "Look at what resets votedFor, and at what a vote counts for after the candidate's term has changed.",
	elects:   true,
	because:  []reason{func(did, r *record) bool { return r.server != did.server && r.leadsIn() == did.leadsIn() }},
})

var ElectedWithoutMajority = rule("elected-without-majority", about{
	sentence: "A candidate becomes leader when it has votes of a majority, its own included.",
	where:    "Figure 2, Candidates (5.2)",
	certain:  true,
	explains: ranks{NoAgreement: 1},
	causes:   []Rule{TwoLeadersInTerm},
	question: "How many votes does a majority of these servers need? Count on your fingers.",
	look:     "Print the number of votes at the line that makes the candidate a leader.",
	elects:   true,
	because:  []reason{same(func(r *record) bool { return r.is(replied, requestVote) })},
})

var VotesOfOtherTerms = rule("votes-of-other-terms", about{
	sentence: "Votes count for the term they were asked in only.",
	where:    "Figure 2, Candidates (5.2); compare the term after each RPC",
	certain:  true,
	question: "The reply took a while. What may have happened to your server since it asked?",
	look:     "Keep the term in which you asked, and compare it when the reply is there.",
	elects:   true,
	because:  []reason{gotVote, func(did, r *record) bool { return gotVote(did, r) && r.args.term < did.leadsIn() }},
})

var VoteCountedTwice = rule("vote-counted-twice", about{
	sentence: "A server's vote counts once.",
	where:    "Figure 2, Candidates (5.2)",
	certain:  true,
	question: "Can one server's yes reach the candidate twice?",
	look:     "Is your count a number, or does it remember who has voted?",
	elects:   true,
	because:  []reason{gotVote, gotVote},
})

var StaysLeader = rule("leader-of-a-term-without-election", about{
	sentence: "A leader that sees a higher term becomes a follower: it leads the term that it was elected in, and no other.",
	where:    "Figure 2, All servers (5.1)",
	certain:  true,
	question: "The server learned of a higher term. Which of its variables changed, and which did not?",
	look:     "Do everything that belongs to a new term in one function, and call it from all places.",
	causes:   []Rule{StateMachineSafety, LogWentBack, OldAppendTruncates, AcknowledgedLost},
	elects:   true,
	because: []reason{func(did, r *record) bool {
		return r.server == did.server && r.leadsIn() > 0 && r.leadsIn() < did.leadsIn()
	}},
})

// A candidate has the elections of a server.
type candidate struct {
	// Of all lives and by term, since a server may have saved all that it knew:
	ran map[int]bool // it asked for votes, and so may have voted for itself
	led map[int]election
	// answered and yes have the servers that replied, and those that said yes. In the terms yesTwice, a
	// server's yes arrived more than once.
	answered, yes map[int]map[int]bool
	yesTwice      map[int]bool

	// In this life:
	asked     int // the last term in which it asked for votes, first at askedOn
	askedOn   time.Duration
	askedFrom int  // the first term in which it asked for votes
	elections int  // the number that it has begun
	lastYes   bool // the last reply of its last election was a yes
	elected   election
	// victory is its last majority of votes. lost is one after which it did not lead.
	victory, lost victory
}

func newCandidate() candidate {
	return candidate{ran: map[int]bool{}, led: map[int]election{}, answered: map[int]map[int]bool{},
		yes: map[int]map[int]bool{}, yesTwice: map[int]bool{}}
}

func (c *candidate) begin() {
	c.asked, c.askedFrom, c.elections, c.elected, c.victory = 0, 0, 0, election{}, victory{}
}

// A leader has what a server does as the leader, and what it hears of others.
type leader struct {
	leadsTerm int // the highest term in which it said that it leads
	sendsTerm int // the highest term in which it sent AppendEntries or InstallSnapshot, since sendsFrom
	sendsFrom time.Duration
	sentAt    []time.Duration // by server: its last AppendEntries or InstallSnapshot
	ruled     moment          // the highest term of a leader that has reached it, and the first time
	latest    time.Duration   // when the latest of the leaders' requests that have reached it was sent
	ruledAt   time.Duration   // when a leader of any term last reached it, or it was a leader itself
}

func newLeader(n int) leader { return leader{sentAt: make([]time.Duration, n)} }

func (l *leader) begin() { l.leadsTerm, l.sendsTerm = 0, 0 }

// An election has the votes that a server had when it first acted as the leader of a term: when it
// sent AppendEntries or InstallSnapshot, or said that it is the leader.
type election struct {
	term            int
	answered, votes int // numbers of servers, itself included
	// allVotes counts votes of all terms. twice is set if one of the votes arrived twice.
	allVotes int
	twice    bool
	asked    int // the term of its last election
	led      int // the last term before in which it acted as leader
	lastYes  bool
	life     int
}

// acts records the votes of a server when it first acts as the leader of a term.
func (w *elections) acts(now time.Duration, s *server, term int) {
	if term <= s.elected.term {
		return
	}
	if before, led := s.led[term]; led { // it goes on after a restart
		s.elected = before
		return
	}
	every, sum := map[int]bool{}, s.elections
	for of, who := range s.yes {
		if of < s.askedFrom {
			continue
		}
		for id := range who {
			every[id] = true
			sum++
		}
	}
	e := election{term, len(s.answered[term]) + 1, len(s.yes[term]) + 1, len(every) + 1, s.yesTwice[term], s.asked,
		s.elected.term, s.lastYes, s.life}
	if 2*e.answered <= len(s.last) {
		e.allVotes = max(e.allVotes, sum) // it counts votes of earlier elections
	}
	s.elected, s.led[term] = e, e
	if e.led > 0 && e.asked != term { // in some Rafts, followers hand on what the leader sends
		w.likely(StaysLeader, votes, now, s.id, "server %d, leader of term %d, sends entries in term %d as well, in which it has not asked for votes", s.id, e.led, term)
	}
	w.leadsByOwnVote(now, s, e)
}

// rules is called when a server sends AppendEntries or InstallSnapshot, like a leader.
func (w *elections) rules(now time.Duration, c *callSeen, s *server) {
	w.acts(now, s, c.term)
	if c.term > s.sendsTerm {
		s.sendsTerm, s.sendsFrom, s.own, s.shown = c.term, now, 0, 0
		clear(s.sentAt)
		clear(s.match)
	}
	s.sentAt[c.to], s.ruledAt = now, now
	w.senders[c.term] = s.id
}

// sender returns the server that sends AppendEntries in a term, or the value of or if it is not
// known.
func (w *common) sender(term, or int) int {
	if id, known := w.senders[term]; known {
		return id
	}
	return or
}

// leads is called when a server says, by GetState or Start, that it is the leader of a term.
func (w *elections) leads(now time.Duration, s *server, term int) {
	s.timer.set(now, asLeader)
	w.acts(now, s, term)
	if term > s.leadsTerm {
		w.judgeElection(now, s, term)
		s.leadsTerm = term
	}
	if other, taken := w.leaders[term]; taken && other != s.id {
		w.certainly(TwoLeadersInTerm, none, now, s.id, "server %d leads in term %d, in which server %d leads already", s.id, term, other)
	} else if !taken {
		w.leaders[term] = s.id
	}
}

// isFirst reports whether a term is older than the first election. The servers may have agreed beforehand on
// who leads in it.
func (w *elections) isFirst(term int) bool { return w.form == 0 || term < w.firstElection }

// judgeElection checks whether a leader was elected. It also confirms the guess votes: the server
// must have had a majority when it first acted as a leader, and must have reached it with the last
// reply. If the Raft has a second kind of yes, for example for a pre-vote, there would be too many.
func (w *elections) judgeElection(now time.Duration, s *server, term int) {
	e := s.elected
	if e.term != term || w.refuted&votes != 0 {
		return
	}
	n := w.cfg.Servers
	if 2*e.votes > n {
		if 2*(e.votes-1) <= n && e.lastYes && !e.twice {
			w.confirm(votes)
			w.passes(WinsWithMajority)
		}
		return
	}
	rests := votes
	if (e.asked == term || e.asked == 0) && 2*e.answered <= n {
		rests = none // too few servers have replied, whatever the replies mean
	}
	broken := func(rule Rule, format string, args ...any) { w.certainly(rule, rests, now, s.id, format, args...) }
	switch {
	case e.asked == 0 && w.isFirst(term):
		w.likely(ElectedWithoutMajority, none, now, s.id, "server %d leads in term %d, and has never asked for votes",
			s.id, term)
	case e.led > 0 && e.asked <= e.led:
		broken(StaysLeader, "server %d, leader of term %d, leads in term %d as well, in which it has not asked for votes", s.id, e.led, term)
	case e.asked == term && 2*e.answered > n && !e.lastYes:
		broken(ElectedWithoutMajority, "server %d leads in term %d with %d of %d votes, its own included; the last answer before that was a no", s.id, term, e.votes, n)
	case e.twice:
		broken(VoteCountedTwice, "server %d leads in term %d with %d of %d votes, its own included; one of them reached it more than once", s.id, term, e.votes, n)
	case 2*e.allVotes > n:
		broken(VotesOfOtherTerms, "server %d leads in term %d with %d of %d votes of that term, its own included; only with votes of other terms it has a majority",
			s.id, term, e.votes, n)
	default:
		broken(ElectedWithoutMajority, "server %d leads in term %d with %d of %d votes, its own included", s.id, term, e.votes, n)
	}
}
