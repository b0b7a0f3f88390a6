package rules

import "time"

var HeartbeatTruncates = rule("heartbeat-truncates", about{
	sentence: "Entries are deleted only if they conflict with new ones; a heartbeat conflicts with nothing.",
	where:    "Figure 2, AppendEntries 3 (5.3)",
	certain:  true,
	question: "The request carries no entries. What can it contradict?",
	look:     "Cut the log at the first entry that differs, not behind prevLogIndex.",
	because:  []reason{endedBefore, acknowledged},
})

var OldAppendTruncates = rule("old-append-truncates", about{
	sentence: "Entries are deleted only if they conflict with new ones; an older AppendEntries that matches deletes nothing.",
	where:    "Figure 2, AppendEntries 3 and 4 (5.3)",
	certain:  true,
	question: "This request was sent earlier than another one that has arrived already. What is in the log by now?",
	look:     "Compare each entry of the request with yours before you cut anything.",
	because:  []reason{endedBefore, acknowledged},
})

var AcknowledgedLost = rule("acknowledged-entries-lost", about{
	sentence: "What a server has acknowledged stays in its log, unless a leader's entries conflict with it.",
	where:    "Figure 2, AppendEntries 3 (5.3)",
	certain:  true,
	question: "The leader relies on what was acknowledged. Which line dropped it?",
	look:     "Find every line that replaces the log or a part of it, also when state is read after a restart.",
	because:  []reason{acknowledged},
})

var LogWentBack = rule("log-went-back", about{
	sentence: "What a server has acknowledged stays in its log, unless a leader's entries conflict with it.",
	where:    "Figure 2, AppendEntries 3 (5.3)",
	certain:  true,
	question: "The server had acknowledged more than it has now. Which message made its log shorter?",
	look:     "Find every line that cuts the log, and ask of each: do the new entries really conflict?",
	because:  []reason{acknowledged},
})

// refusesAppend is called when a server refuses AppendEntries. A server must not refuse a request
// that continues directly after the entries that it acknowledged in the same term. Some Rafts
// refuse requests that begin with entries they have, that a later one has overtaken, or all
// heartbeats.
func (w *logs) refusesAppend(now time.Duration, c *callSeen, s *server) {
	w.refusesFitting(now, c, s)
	if s.log.at(c.index) != c.iterm && c.term >= s.term {
		s.log.truncateFrom(c.index, now) // it may delete the entries that differ
	}
	if c.late || s.acked != (entryKey{c.index, c.term}) || !w.before(s.ackAt, c.deliveredAt) ||
		s.term > c.term || c.reply.term > c.term || w.snapshots || c.count == 0 && !w.beatsSayYes {
		return
	}
	rule, how := AcknowledgedLost, ""
	if o := s.sinceAck; o != nil && o.count == 0 {
		rule, how = HeartbeatTruncates, " In between it got a heartbeat that ended before that index."
	} else if o != nil {
		rule, how = OldAppendTruncates, " In between it got an older AppendEntries that ended before that index."
	}
	w.doubt(c, now, rule, "server %d refuses AppendEntries of server %d that begins behind index %d, although at %.3f s, in the same term %d, it acknowledged everything up to index %d.%s",
		s.id, c.from, c.index, s.ackAt.Seconds(), c.term, s.acked.index, how)
}

// checkOwnLog compares the end of a candidate's log, as its request says, with the entries that it
// acknowledged in earlier terms. Then it updates the model to the request.
func (w *logs) checkOwnLog(now time.Duration, c *callSeen, s *server) {
	index, term := s.log.promised()
	if older(c.index, c.iterm, index, term) && w.before(s.log.changed, now) && s.log.by < c.term {
		o := s.sinceAck
		if o == nil {
			o = s.shorter
		}
		broken := func(rule Rule, had string) {
			w.certainly(rule, all, now, s.id, "server %d has a log that ends with index %d of term %d; "+had, s.id, c.index, c.iterm, index, term)
		}
		switch {
		case s.log.changed < s.beganAt && w.cfg.Persistence:
			broken(LogNotSaved, "before its restart it had acknowledged index %d of term %d")
		case o != nil && o.count == 0:
			broken(HeartbeatTruncates, "it had acknowledged index %d of term %d, and then got a heartbeat that ended before that")
		case o != nil:
			broken(OldAppendTruncates, "it had acknowledged index %d of term %d, and then got an older AppendEntries that ended before that")
		default:
			broken(LogWentBack, "it had acknowledged index %d of term %d")
		}
	}
	s.log.set(c.index, c.iterm, false, now)
	s.log.truncateFrom(c.index+1, now)
	s.proved = newer(s.proved, entryKey{c.index, c.iterm})
}
