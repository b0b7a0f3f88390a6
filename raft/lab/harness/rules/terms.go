package rules

import "time"

var TermNotAdopted = rule("term-not-adopted", about{
	sentence: "A server that sees a higher term takes it over at once, and becomes a follower.",
	where:    "Figure 2, All servers (5.1)",
	certain:  true,
	question: "The message has a higher term than this server. What does Figure 2 say for all servers?",
	look:     "It holds for requests and for replies, and before you look at anything else in them.",
	explains: ranks{NoLeader: 2, TwoLeaders: 1, UnexpectedLeader: 1, NoAgreement: 3, LostCommand: 5, ApplyDiffers: 5, BadState: 1, Timeout: 9},
	because:  []reason{votedToo},
})

var TermWentBack = rule("term-went-back", about{
	sentence: "A server's term never decreases.",
	where:    "Figure 2, State: currentTerm increases monotonically",
	certain:  true,
	question: "Which line can make currentTerm smaller?",
	look:     "A reply or a request may be old when it arrives. Compare before you take its term over.",
	explains: ranks{LostCommand: 4, ApplyDiffers: 4},
	causes:   []Rule{StateMachineSafety, ConflictKept, LogWentBack, OldTermVote},
	because:  []reason{knewLaterTerm},
})

var TermNotSaved = rule("term-not-saved", about{
	sentence: "The current term is on stable storage before anybody hears of it.",
	where:    "Figure 2, State: persistent, updated before responding to RPCs",
	certain:  true,
	question: "The server crashes right after it has learned of a new term. Which term does it begin with?",
	look:     "Find every line that sets currentTerm. Is the state saved before anything is sent or answered?",
	causes:   []Rule{StateMachineSafety},
	because: []reason{func(did, r *record) bool {
		return r.server == did.server && r.kind != lost && r.termTold() >= did.termTold()
	}},
})

// A moment is a time at which a server was in a term.
type moment struct {
	term int
	at   time.Duration
}

// terms has what a server has said of its term.
type terms struct {
	// in is the last time that it accepted a request of a term, since it was in that term then.
	// before is the same for an earlier term.
	in, before moment
	toldLast   int  // the highest term that it has told others
	toldOld    int  // the highest term that it has told others in earlier lives
	forgot     bool // it has begun this life in an earlier term
	// The last result of GetState.
	stateLife, stateTerm int
	stateLeads           bool
	stateAt              time.Duration
}

func newTerms() terms { return terms{stateTerm: -1, before: moment{at: -1}, in: moment{at: -1}} }

func (t *terms) begin() { t.toldOld, t.forgot = t.toldLast, false }

// wasIn records that a server was in a term at a time.
func (t *terms) wasIn(term int, at time.Duration) {
	switch {
	case term > t.in.term:
		t.before, t.in = t.in, moment{term, at}
	case term == t.in.term:
		t.in.at = max(t.in.at, at)
	}
}

// below returns the last time at which a server certainly was in an earlier term, or -1.
func (t *terms) below(term int) time.Duration {
	at := t.before.at
	if t.in.term < term {
		at = t.in.at
	}
	return at
}

// GetStateReturned records the result of GetState.
func (w *Observer) GetStateReturned(id, life, term int, leads bool) {
	w.locked(func(now time.Duration) {
		s := w.servers[id]
		if s.life != life || !s.up {
			return
		}
		term += w.termShift
		if s.stateLife != life || s.stateTerm != term || s.stateLeads != leads {
			w.record(record{at: now, kind: stateSeen, server: int8(id), peer: -1, term: term, yes: leads})
		}
		if term < s.stateTerm && w.before(s.stateAt, now) && s.stateLife == life {
			w.certainly(TermWentBack, none, now, id, "server %d says it is in term %d; at %.3f s it said term %d", id, term, s.stateAt.Seconds(), s.stateTerm)
		} else if term < s.toldOld && w.cfg.Persistence && now-s.beganAt > restoreTime {
			s.forgot = true
			w.likely(TermNotSaved, none, now, id, "server %d says it is in term %d; before its restart it had told others of term %d", id, term, s.toldOld)
		}
		if term < s.term && w.before(s.termAt, now) {
			w.likely(TermNotAdopted, none, now, id, "server %d says it is in term %d, although it has carried out or sent an RPC of term %d at %.3f s", id, term, s.term, s.termAt.Seconds())
		}
		if leads {
			w.leads(now, s, term)
		} else {
			w.tryState(s, term)
			s.denies(now)
		}
		s.knows(term, now)
		s.stateLife, s.stateTerm, s.stateLeads, s.stateAt = life, term, leads, now
	})
}

// restoreTime is how long GetState may return an old term after a restart.
const restoreTime = 100 * time.Millisecond

// checkReplyTerm checks the term of a reply.
func (w *elections) checkReplyTerm(now time.Duration, c *callSeen, s *server) {
	if c.reply.term == 0 {
		return
	}
	if c.reply.term == c.term && c.term < s.term && w.before(s.termAt, c.deliveredAt) {
		w.likely(TermWentBack, none, now, s.id, "server %d answers a request of term %d with term %d, although it has been in term %d since %.3f s", s.id, c.term, c.reply.term, s.term, s.termAt.Seconds())
	}
	if c.reply.term > max(s.heard, s.asked) {
		w.invents(now, c, s)
	}
}

// isSaved reports whether a server may have saved a term. It is enough that the saved state has
// changed since the server was last in an earlier term. The term in which all servers begin need not
// be saved.
func (w *elections) isSaved(s *server, term int) bool {
	return !w.cfg.Persistence || w.isFirst(term) || s.changedAt >= 0 && !w.before(s.changedAt, s.below(term))
}
