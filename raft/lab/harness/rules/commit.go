package rules

import "time"

var AppliedUncommitted = rule("applied-uncommitted", about{
	sentence: "Only committed entries are applied.",
	where:    "Figure 2, All servers: if commitIndex > lastApplied (5.3)",
	certain:  true,
	question: "Who told this server that the entry is committed?",
	look:     "Look at what commitIndex is when the entry is sent on applyCh.",
	because:  []reason{learnedCommit},
})

var CommitUnchecked = rule("commit-not-limited", about{
	sentence: "A follower's commitIndex goes no further than the last entry that the leader's request has checked.",
	where:    "Figure 2, AppendEntries 5: min(leaderCommit, index of last new entry)",
	certain:  true,
	question: "The leader has committed this index. Is your server's entry there the leader's?",
	look:     "Only what this request has compared is known to be equal. What is its last index?",
	because:  []reason{learnedCommit},
})

var CommitWithoutMajority = rule("committed-without-majority", about{
	sentence: "An entry is committed when a majority has acknowledged it in the leader's term.",
	where:    "Figure 2, Leaders: a majority of matchIndex[i] >= N (5.3)",
	certain:  true,
	question: "Which servers have this entry? The diagram shows their answers.",
	look:     "Check what matchIndex of each server is at this moment, and whether a refused request can raise it.",
	because:  []reason{learnedCommit},
})

var OldTermCommit = rule("old-term-committed-by-counting", about{
	sentence: "A leader commits by counting replicas only entries of its own term.",
	where:    "Figure 2, Leaders: log[N].term == currentTerm (5.3, 5.4.2, Figure 8)",
	certain:  true,
	question: "Play Figure 8 with pencil and paper: what happens to the entry if this leader crashes now?",
	look:     "Look at the condition under which commitIndex rises. What does it say about the entry's term?",
	because:  []reason{learnedCommit},
})

var NotCommitted = rule("majority-not-committed", about{
	sentence: "An entry of the leader's term is committed as soon as a majority has it, the leader included.",
	where:    "Figure 2, Leaders: a majority of matchIndex[i] >= N (5.3)",
	question: "Which servers have the entry? Why does the leader not count them?",
	look:     "Look at when your leader checks matchIndex, and whether it counts itself.",
	explains: ranks{NoAgreement: 10},
	did:      func(r *record) bool { return r.is(replied, appendEntries) && r.reply.yes },
})

var CommitNotSent = rule("commit-not-told", about{
	sentence: "A leader tells its commitIndex with each AppendEntries.",
	where:    "Figure 2, AppendEntries: leaderCommit (5.3)",
	question: "How do followers learn what is committed?",
	look:     "Look at leaderCommit in the requests of the diagram.",
	explains: ranks{NoAgreement: 9},
	because:  []reason{same((*record).applies)},
})

// A committer has what a server can know of commits. It stays after a restart: a committed entry is committed for
// ever, and the server may have saved its commitIndex.
type committer struct {
	// checked is the last entry up to which its log was compared with a leader's. limit is the last
	// index that it may therefore take for committed.
	checked entryKey
	limit   int

	// In this life:
	told int // the highest commit index that it has received
	// sure is the last index that it knows to be committed, and has in its log, since sureAt.
	sure   int
	sureAt time.Duration
	// As a leader:
	own     int // the last index that it may have committed by counting, since ownAt
	ownAt   time.Duration
	shown   int       // the highest commit index that it has sent in sendsTerm
	match   []int     // by server: the last index that it has acknowledged in sendsTerm
	counted []Finding // see countedOld
	unsaved int       // the first entry from Start that it has not saved, or 0
}

func (c *committer) begin() {
	c.told, c.sure, c.own, c.counted, c.unsaved = 0, 0, 0, nil, 0
	clear(c.match)
}

// commits has the rules about what is committed and applied.
type commits struct {
	*common
	appliedBy map[int]appliedFirst // by index
}

// checkCommit checks that a server can know that an index is committed when it applies it.
func (w *commits) checkCommit(now time.Duration, s *server, index int) {
	if index <= max(s.view.commit, s.snapshot) {
		w.checkOwnSaved(now, s, index)
		if may := s.mayApply(); index > may {
			w.certainly(CommitUnchecked, indexes|acks, now, s.id, "server %d applies index %d; the AppendEntries that it accepted have checked its log up to index %d only, and what it has behind that may not be what is committed",
				s.id, index, may)
		}
		return
	}
	leads := s.unruled()
	term := s.log.at(index)
	switch {
	case !leads && s.told >= index:
		leader := w.sender(s.heard, s.id)
		w.certainly(CommitWithoutMajority, indexes, now, leader, "server %d, leader of term %d, tells server %d that index %d is committed; a majority can have index %d only",
			leader, s.heard, s.id, index, s.view.commit)
	case !leads:
		w.certainly(AppliedUncommitted, indexes, now, s.id, "server %d applies index %d; it is no leader, and nobody who sent it anything can know of more than index %d that it is committed",
			s.id, index, s.view.commit)
	case term != unknownTerm && term < s.sendsTerm && s.countsOld(entryKey{index, term}):
		f := w.breachOf(OldTermCommit, indexes, now, s.id, "server %d, leader of term %d, applies index %d; "+
			"a majority has it, but it is of term %d, and nothing of term %d is on a majority yet",
			s.id, s.sendsTerm, index, term, s.sendsTerm)
		if last, _ := s.log.last(); s.log.at(last) == s.sendsTerm {
			// Perhaps the leader commits this later entry as well, and counts too few servers for both.
			f.number, f.first = w.number, w.number
			s.counted = append(s.counted, f)
			return
		}
		w.find(f)
	default:
		s.counted = nil
		w.certainly(CommitWithoutMajority, indexes, now, s.id, "server %d, leader of term %d, applies index %d; a majority has acknowledged index %d only",
			s.id, s.sendsTerm, index, s.view.commit)
	}
}

// countedOld records the entries of earlier terms that a leader has committed by counting, after it
// has committed no later entry.
func (w *commits) countedOld(now time.Duration, s *server) {
	if len(s.counted) > 0 && now > s.counted[0].At {
		w.findAll(s.counted)
		s.counted = nil
	}
}

// mayApply returns the last index that a server may take for committed: the last one up to which a
// leader's requests have checked its log. Requests that the server is still handling count, since
// their replies may not have been seen yet. A leader may use its own log.
func (s *server) mayApply() int {
	index := max(s.limit, s.snapshot)
	if s.checked.term == s.heard {
		index = max(index, min(s.view.commit, s.checked.index))
	}
	for c := range s.open {
		if c.kind == appendEntries || c.kind == installSnapshot {
			index = max(index, min(s.view.commit, s.checkedBy(c).index))
		}
	}
	if s.unruled() {
		index = max(index, s.view.commit)
	}
	return index
}

// unruled reports whether a server has been a leader, and has not heard from another leader since
// then.
func (s *server) unruled() bool { return s.sendsTerm > 0 && s.sendsTerm >= s.ruled.term }

// checkedBy returns the last index up to which a server's log has been compared with a leader's
// after a request, and the leader's term.
func (s *server) checkedBy(c *callSeen) entryKey {
	end := entryKey{c.index + len(c.entries), c.term}
	if s.checked.term >= c.term {
		return newer(s.checked, end)
	}
	return end
}

// takes records that a server may have accepted the entries of a request.
func (s *server) takes(c *callSeen) {
	s.given.take(c)
	s.took = newer(s.took, c.newest())
	s.checked = s.checkedBy(c)
	s.limit = max(s.limit, min(s.view.commit, s.checked.index))
}

// checkOwnSaved checks that a leader counts its own copy of an entry only after it has saved it.
func (w *commits) checkOwnSaved(now time.Duration, s *server, index int) {
	if !w.cfg.Persistence || s.unsaved == 0 || index < s.unsaved || s.sendsTerm < s.term || s.sendsTerm == 0 || index <= s.majority(s.sendsTerm, false, true) {
		return
	}
	w.certainly(LogNotSaved, indexes, now, s.id, "server %d, leader of term %d, applies index %d; its own copy is one of the majority, and it has saved nothing since Start returned index %d",
		s.id, s.sendsTerm, index, s.unsaved)
}

// uncommitted finds leaders that have acknowledgements of a majority and do not commit the entries.
func (w *commits) uncommitted(now time.Duration) {
	for _, s := range w.servers {
		if s.up && s.sendsTerm > 0 && s.sendsTerm == s.term && s.own > max(s.shown, s.applied) &&
			s.log.at(s.own) == s.sendsTerm && now-s.ownAt > newsTime {
			w.likely(NotCommitted, indexes|acks, now, s.id, "server %d, leader of term %d, has had index %d acknowledged by a majority since %.3f s; it has applied index %d and told others that index %d is committed",
				s.id, s.sendsTerm, s.own, s.ownAt.Seconds(), s.applied, s.shown)
		}
	}
}

// tellsCommit finds leaders that do not tell others how far entries are committed.
func (w *commits) tellsCommit(now time.Duration, c *callSeen, s *server) {
	if !c.hasCommit {
		return
	}
	s.shown = max(s.shown, c.commit)
	if c.commit < s.applied && now-s.appliedAt > newsTime {
		w.likely(CommitNotSent, indexes, now, s.id, "server %d, leader of term %d, has applied index %d, and %.0f ms later tells others that index %d is committed",
			s.id, c.term, s.applied, (now-s.appliedAt).Seconds()*1000, c.commit)
	}
}

// newsTime is how long a leader may take to notice a commit, or to tell others about it.
const newsTime = 500 * time.Millisecond
