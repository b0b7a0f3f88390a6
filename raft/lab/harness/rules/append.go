package rules

import (
	"time"
)

var OldAppendAccepted = rule("old-append-accepted", about{
	sentence: "AppendEntries with an older term is refused.",
	where:    "Figure 2, AppendEntries 1 (5.1)",
	question: "Who sent this request, and does that server still lead?",
	look:     "This check comes before all others in AppendEntries.",
	explains: ranks{NoAgreement: 1, LostCommand: 1, ApplyDiffers: 1},
	causes:   []Rule{StateMachineSafety, ConflictKept, LogWentBack, StaleLogVote, TermWentBack, OldTermVote, CommitUnchecked},
	because:  []reason{knewLaterTerm},
})

var LogNotChecked = rule("log-not-checked", about{
	sentence: "AppendEntries is refused if the log has no entry at prevLogIndex whose term is prevLogTerm.",
	where:    "Figure 2, AppendEntries 2 (5.3)",
	certain:  true,
	question: "What does your log hold at prevLogIndex?",
	look:     "There are two ways to differ: no entry at that index, or an entry of another term.",
	explains: ranks{NoAgreement: 5, LostCommand: 2, ApplyDiffers: 2, Panicked: 2},
	causes:   []Rule{StateMachineSafety, ConflictKept},
})

var LogNotSaved = rule("log-not-saved", about{
	sentence: "Entries are on stable storage before they are acknowledged.",
	where:    "Figure 2, State: persistent, updated before responding to RPCs",
	certain:  true,
	question: "The leader counts this server's copy. Would the copy survive a crash at this moment?",
	look:     "Find every line that changes the log. Start is one of them.",
	because: []reason{func(did, r *record) bool {
		return did.kind == sent && acknowledged(did, r) || did.kind == applied && r.kind == started && r.server == did.server
	}},
})

// A follower has what a server has said of its log.
type follower struct {
	log  logModel
	took entryKey // the newest entry that it may have put into its log
	// acked is the last entry that it acknowledged, with the leader's term. It must not refuse
	// entries after it in the same term.
	acked    entryKey
	proved   entryKey // the last entry that it has shown to have in this life
	ackAt    time.Duration
	sinceAck *callSeen // the last request that it accepted after ackAt and that ended before acked
	shorter  *callSeen // the last request that it accepted and that ended before its log
	// What it knows of others as a leader, by server: the last AppendEntries with entries that was answered, and
	// the first request at this index that was refused for no good reason.
	last, refused []*callSeen
}

func newFollower(n int) follower {
	return follower{log: newLogModel(), last: make([]*callSeen, n), refused: make([]*callSeen, n)}
}

func (f *follower) begin() {
	f.acked, f.proved, f.sinceAck, f.shorter = entryKey{}, entryKey{}, nil, nil
	clear(f.last)
	clear(f.refused)
}

// logs has the rules about the logs of followers.
type logs struct {
	*common
	beatsSayYes bool // a heartbeat was answered with a yes
}

// appends is called when a server replies to AppendEntries.
func (w *logs) appends(now time.Duration, c *callSeen, s *server, refused bool) {
	if c.yes && c.count == 0 {
		w.beatsSayYes = true
	}
	if !refused {
		s.takes(c)
	} else if c.reply.term <= c.term {
		s.given.take(c) // it may have taken some of the entries
	}
	switch {
	case c.yes && c.term >= s.term && c.reply.term <= c.term:
		s.timer.heartbeat(c.deliveredAt, c)
	case c.term < s.heard:
		s.timer.old, s.timer.last = s.timer.old+1, now
	default:
		s.timer.maybe = now // some Rafts reset the timer for it
	}
	switch {
	case !c.hasLog:
	case c.yes:
		w.acceptsAppend(now, c, s)
	case c.no:
		w.refusesAppend(now, c, s)
	}
}

// refuses reports whether a server has certainly refused an AppendEntries. A reply with a later
// term is not certain: the server may have accepted the entries and then have learned of the later
// term.
func (w *logs) refuses(c *callSeen, s *server) bool {
	overtaken := c.reply.term > c.term && !(s.term > c.term && w.before(s.termAt, c.deliveredAt))
	return c.no && w.confirmed&acks != 0 && !overtaken
}

func (w *logs) acceptsAppend(now time.Duration, c *callSeen, s *server) {
	if s.term > c.term && w.before(s.termAt, c.deliveredAt) {
		w.likely(OldAppendAccepted, acks, now, s.id, "server %d accepts AppendEntries of server %d in term %d, although it has been in term %d since %.3f s",
			s.id, c.from, c.term, s.term, s.termAt.Seconds())
		s.log.forget(now) // it may have accepted the entries of an old leader
		return
	}
	if c.reply.term > c.term {
		return
	}
	s.wasIn(c.term, c.deliveredAt)
	// It need not compare entries that it has applied.
	if k := (entryKey{c.index, c.iterm}); c.index > max(s.given.covered, s.applied) && !s.mayHave(k) && w.servers[c.from].mayHave(k) {
		const format = "server %d accepts AppendEntries of server %d with prevLogIndex %d and prevLogTerm %d; it never had such an entry"
		if c.count > 0 {
			w.doubt(c, now, LogNotChecked, format, s.id, c.from, c.index, c.iterm)
		} else {
			w.likely(LogNotChecked, indexes|acks, now, s.id, format, s.id, c.from, c.index, c.iterm)
		}
		return
	}
	if c.news && w.cfg.Persistence && s.changedAt < s.earliestOpen(c) {
		w.doubt(c, now, LogNotSaved, "server %d acknowledges %d entries behind index %d without having saved them: its saved state did not change since the request came",
			s.id, c.count, c.index)
	}
	if c.index > 0 && s.log.at(c.index) == c.iterm {
		s.proved = newer(s.proved, entryKey{c.index, c.iterm})
	}
	if sure := min(c.commit, c.index+c.count); sure > s.sure && (c.count > 0 || s.log.at(c.index) == c.iterm) {
		s.sure, s.sureAt = sure, now
	}
	if c.count == 0 {
		// Some Rafts do not check their log for a heartbeat, so a yes promises nothing.
		s.log.cutBehind(c.index, c.term, now)
		if last, _ := s.log.last(); c.index < last {
			s.shorter = c
		}
		if c.index < s.acked.index {
			s.sinceAck = c
		}
		return
	}
	if c.unsure = c.index > s.log.base && s.log.at(c.index) != c.iterm; c.unsure {
		s.log.truncateFrom(c.index, now)
	} else {
		w.acknowledges(now, c, s)
	}
}

// acknowledges records that a server has the entries of a request, and all entries before them. A
// yes is enough if the server was known to have the entry at prevLogIndex. Otherwise the leader
// must first continue after the new entries: in some Rafts, another field of the reply says that
// the logs differ.
func (w *logs) acknowledges(now time.Duration, c *callSeen, s *server) {
	w.adopt(now, c, s)
	s.proved = newer(s.proved, c.newest())
	if last, _ := s.log.last(); c.newest().index < last {
		s.shorter = c
	}
	if end := (entryKey{c.newest().index, c.term}); older(s.acked.index, s.acked.term, end.index, end.term) {
		s.acked, s.ackAt, s.sinceAck = end, now, nil
	} else if end.index < s.acked.index {
		s.sinceAck = c
	}
}

// adopt adds the acknowledged entries to the model of the log.
func (w *logs) adopt(now time.Duration, c *callSeen, s *server) {
	if last, _ := s.log.last(); c.index > last || s.log.at(c.index) == unknownTerm {
		s.log.set(c.index, c.iterm, false, now)
	}
	for i, term := range c.entries {
		s.log.set(c.index+1+i, term, false, now)
	}
	s.log.cutBehind(c.newest().index, c.term, now)
	s.log.by = max(s.log.by, c.term)
}

// earliestOpen returns the arrival time of the earliest request that the server is still handling,
// or of c. The entries of c may have been saved for another of these requests.
func (s *server) earliestOpen(c *callSeen) time.Duration {
	at := c.deliveredAt
	for o := range s.open {
		at = min(at, o.deliveredAt)
	}
	return at
}

// installs is called when a server replies to InstallSnapshot. The paper does not say that the
// request resets the election timer, and the reply has no yes. The watch does not know which
// entries stay in the log.
func (w *logs) installs(now time.Duration, c *callSeen, s *server) {
	s.timer.maybe = now
	s.takes(c)
	s.log.forget(now)
}

// doubt records a finding about a reply. It only counts if the leader believes the reply: after a yes
// it goes on, after a no it goes back. In some Rafts, another field says how far the follower really
// is, or that it has no time. It also counts if the follower says no again and again.
func (w *logs) doubt(c *callSeen, now time.Duration, rule Rule, format string, args ...any) {
	f := w.breachOf(rule, indexes|acks, now, c.to, format, args...)
	f.number, f.first = w.number, w.number
	c.doubts = append(c.doubts, f)
}

// openDoubts records the doubts that the end of the test leaves open. They may be the cause of the
// failure. open are the calls that have not ended.
func (w *logs) openDoubts(open []*callSeen) {
	for _, s := range w.servers {
		open = append(open, s.last...)
	}
	for _, c := range open {
		if c != nil {
			for _, f := range c.doubts {
				f.breach = false
				w.find(f)
			}
		}
	}
}

// goesOn is called when a leader sends AppendEntries. If it continues after the entries that it
// sent before, it has treated the reply as an acknowledgement.
func (w *logs) goesOn(now time.Duration, c *callSeen, s *server) {
	if old := s.refused[c.to]; old != nil && old.term == c.term && c.hasLog && c.index < old.index {
		w.findAll(old.doubts)
	}
	old := s.last[c.to]
	if old == nil || !c.hasLog || old.term != c.term {
		return
	}
	s.last[c.to] = nil
	end := old.newest().index
	if c.index < end {
		return
	}
	if old.yes {
		w.findAll(old.doubts)
	}
	if c.index == end && old.yes {
		w.confirm(acks)
		if !w.snapshots { // otherwise it may send everything that follows its snapshot
			w.passes(AdvancesNextIndex)
		}
		if to := w.servers[c.to]; old.unsure && to.term == old.term && to.life == old.toLife {
			w.acknowledges(now, old, to)
		}
	} else if c.index == end && old.no {
		w.refute(acks)
	}
}
