package rules

import "time"

var AppendRefused = rule("append-refused", about{
	sentence: "AppendEntries of the current leader is accepted if the log has the entry at prevLogIndex, also if that is its last one.",
	where:    "Figure 2, AppendEntries 2 (5.3)",
	question: "What does your log hold at prevLogIndex, and what did the leader send as prevLogTerm?",
	look:     "Before the first entry, prevLogIndex is 0, and every log fits.",
	explains: ranks{NoAgreement: 5},
	did:      func(r *record) bool { return r.is(handled, appendEntries) && r.reply.no },
})

// refusalsInARow is how many refusals without a reason are too many. Some Rafts refuse entries that
// they have already.
const refusalsInARow = 3

// refusesFitting finds servers that refuse AppendEntries for no reason.
func (w *logs) refusesFitting(now time.Duration, c *callSeen, s *server) {
	stays := c.term == s.asked && s.elected.term < c.term // it is a candidate
	if c.count == 0 && !stays || c.term < s.term || c.reply.term > c.term || w.snapshots ||
		c.index > 0 && s.log.at(c.index) != c.iterm {
		return
	}
	if stays {
		if w.times[CandidateStays]++; w.times[CandidateStays] >= refusalsInARow {
			w.likely(CandidateStays, none, now, s.id,
				"server %d refuses AppendEntries of server %d, the leader of term %d, in which it was a candidate itself",
				s.id, c.from, c.term)
		}
		return
	}
	if w.times[AppendRefused]++; w.times[AppendRefused] >= refusalsInARow {
		w.likely(AppendRefused, indexes, now, s.id, "server %d refuses AppendEntries of server %d with prevLogIndex %d and prevLogTerm %d, although it has that entry", s.id, c.from, c.index, c.iterm)
	}
}
