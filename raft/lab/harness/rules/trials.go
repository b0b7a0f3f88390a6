package rules

import (
	"maps"
	"math"
	"slices"
	"time"
)

// A CoveragePoint is a situation that shows whether a Raft keeps a statement of the paper, in words. The
// watch records it if the Raft did the right thing where one that breaks the statement would have
// done something else. So a page can say "kept" of what a run has put to the test, and of nothing
// else.
type CoveragePoint string

// Trials of the saved state.
const (
	SavesVote     CoveragePoint = "A vote is saved before the reply leaves."
	SavesEntries  CoveragePoint = "New entries are saved before the reply leaves."
	RemembersTerm CoveragePoint = "After a restart, a server still knows its term."
	RemembersVote CoveragePoint = "After a restart, another candidate of the same term asks for a vote."
	RemembersLog  CoveragePoint = "After a restart, a server still has its log."
)

// Trials of RequestVote.
const (
	RefusesOldVote     CoveragePoint = "A request of an older term reaches a server that has not voted in its term."
	RefusesSecondVote  CoveragePoint = "A second candidate asks for a vote when the first one leads already."
	RefusesAsLeader    CoveragePoint = "Another candidate of its term asks a leader for its vote."
	RefusesOldLongLog  CoveragePoint = "The candidate's last term is older than the voter's, and its log is as long."
	RefusesShortLog    CoveragePoint = "The candidate's log ends with the same term as the voter's, and is shorter."
	VotesForEqualLog   CoveragePoint = "The candidate's log is equal to the voter's."
	VotesForShorterLog CoveragePoint = "The candidate's last term is later than the voter's, and its log is shorter."
)

// Trials of AppendEntries and InstallSnapshot.
const (
	RefusesOldAppend        CoveragePoint = "An AppendEntries of an older term arrives."
	RefusesGap              CoveragePoint = "A follower has no entry at prevLogIndex."
	RefusesOtherTerm        CoveragePoint = "A follower has an entry of another term at prevLogIndex."
	DeletesConflict         CoveragePoint = "A follower's entry conflicts with the leader's."
	KeepsAfterHeartbeat     CoveragePoint = "A heartbeat ends before the follower's log does."
	KeepsAfterOldAppend     CoveragePoint = "An AppendEntries with entries comes after a later one."
	IgnoresOldSnapshot      CoveragePoint = "A snapshot arrives that is older than what was applied."
	UsesSnapshotIndex       CoveragePoint = "A log begins behind a snapshot, and a message names the snapshot's last entry."
	AppliesInOrder          CoveragePoint = "Several entries are committed at once."
	WaitsAfterRefusal       CoveragePoint = "A follower refuses entries, and leaderCommit goes further than it has applied."
	WaitsForCommit          CoveragePoint = "A follower has entries that are not committed yet."
	FollowsCommit           CoveragePoint = "A follower learns that an entry is committed."
	ResumesApplyingAsLeader CoveragePoint = "A new leader has applied entries before."
	AdoptsHigherTerm        CoveragePoint = "A request of a later term reaches a server that has voted in an earlier one."
	StepsDown               CoveragePoint = "A leader hears of a later term, and of no leader in it."
	IgnoresOldTerm          CoveragePoint = "A reply of an older term arrives."
)

// Trials of elections and of leaders.
const (
	CampaignsAfterTimeout CoveragePoint = "A follower no longer hears its leader."
	WaitsWhileLeaderIsUp  CoveragePoint = "A follower hears its leader for longer than any timeout."
	OldAppendKeepsTimer   CoveragePoint = "A follower without a leader hears an older one."
	RefusedVoteKeepsTimer CoveragePoint = "A follower without a leader refuses its vote."
	RetriesElection       CoveragePoint = "A candidate is not elected, and tries again."
	WinsWithMajority      CoveragePoint = "A candidate gets the last vote that it needs."
	LosesWithoutMajority  CoveragePoint = "A candidate has votes, but lacks one."
	RefusalsDoNotCount    CoveragePoint = "A majority has answered a candidate, and not enough of them with a vote."
	LateVotesDoNotCount   CoveragePoint = "A candidate gets a vote that it needed in its last election."
	DecrementsNextIndex   CoveragePoint = "A follower refuses entries because of its log."
	AdvancesNextIndex     CoveragePoint = "A follower accepts entries, and more follow."
	WaitsForMajority      CoveragePoint = "Some servers have an entry, but no majority has it."
	WaitsForOwnTerm       CoveragePoint = "A majority has an entry of an earlier term."
	WaitsForReply         CoveragePoint = "A follower accepts entries, and the leader has got more in the meantime."
	CountsMajority        CoveragePoint = "A majority has an entry, and the other servers do not."
)

// passes records a trial.
func (w *common) passes(t CoveragePoint) { w.passed[t] = true }

// A taster has what a server is being tried with.
type taster struct {
	met     int  // the highest term in a message that has reached it in this life
	older   bool // the last such message was a reply of an older term than the server's
	tempted []temptation
	// lateVote is the term of an election during which a vote came that it had needed in an earlier one.
	lateVote int
}

// trials finds them.
type trials struct{ *common }

// Coverage returns the trials of the run, in the order of their words.
func (w *Observer) Coverage() []CoveragePoint {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Sorted(maps.Keys(w.passed))
}

// A temptation is an index that a server must not apply yet. It has withstood it if it has not
// applied the index at its next event after a time.
type temptation struct {
	trial CoveragePoint
	index int
	until time.Duration
}

const (
	temptedFor = 20 * time.Millisecond
	// maxTemptations is the maximum number of open temptations of a server.
	maxTemptations = 8
)

func (s *server) tempt(until time.Duration, trial CoveragePoint, index int) {
	if len(s.tempted) < maxTemptations && index > s.applied {
		s.tempted = append(s.tempted, temptation{trial, index, until})
	}
}

// withstands is called at events of a server, before they change anything.
func (w *trials) withstands(now time.Duration, s *server) {
	s.tempted = slices.DeleteFunc(s.tempted, func(t temptation) bool {
		if now <= t.until {
			return false
		}
		if s.applied < t.index {
			w.passes(t.trial)
		}
		return true
	})
}

// tryReply is called when a server replies, before the reply changes anything.
func (w *trials) tryReply(now time.Duration, c *callSeen, s *server) {
	switch c.kind {
	case requestVote:
		w.tryVote(c, s)
	case appendEntries:
		w.tryAppend(now, c, s)
	case installSnapshot:
		if c.term >= s.term && c.index < s.applied {
			s.tempt(now+temptedFor, IgnoresOldSnapshot, math.MaxInt)
		}
	}
}

// tryVote is called when a server replies to RequestVote.
func (w *trials) tryVote(c *callSeen, s *server) {
	if s.heard == c.term && s.heardAt == c.deliveredAt && c.reply.term == c.term { // the request brought the term
		if v, voted := s.votes[s.term]; s.ran[s.term] || voted && v.to != c.from {
			w.passes(AdoptsHigherTerm)
		}
	}
	if !c.hasLog || c.from == s.id {
		return
	}
	v, voted := s.votes[c.term]
	free := !voted && !s.ran[c.term]
	best := s.given.best
	fits := !older(c.index, c.iterm, best.index, best.term) // the log is no reason to refuse
	index, term := s.log.promised()
	switch {
	case c.no && c.term < s.term && w.before(s.termAt, c.deliveredAt):
		if _, voted := s.votes[s.term]; free && fits && !voted && !s.ran[s.term] {
			w.passes(RefusesOldVote)
		}
	case c.no && !voted && c.term == s.sendsTerm && fits:
		w.passes(RefusesAsLeader)
	case c.no && voted && v.to != c.from && fits && v.life != s.life:
		w.passes(RemembersVote)
	case c.no && voted && v.to != c.from && fits && s.ruled.term == c.term && w.before(s.ruled.at, c.deliveredAt):
		w.passes(RefusesSecondVote)
	case c.no && free && c.iterm < term && c.index >= index:
		w.passes(RefusesOldLongLog)
	case c.no && free && c.iterm == term && c.index < index:
		w.passes(RefusesShortLog)
	case c.yes && free:
		if w.cfg.Persistence && s.changedAt >= s.askedAt[voteKey{c.term, c.from}] {
			w.passes(SavesVote)
		}
		if c.iterm == term && c.index == index {
			w.passes(VotesForEqualLog)
		} else if c.iterm > term && c.index < index {
			w.passes(VotesForShorterLog)
		}
	}
}

// tryAppend is called when a server replies to AppendEntries.
func (w *trials) tryAppend(now time.Duration, c *callSeen, s *server) {
	k, current := entryKey{c.index, c.iterm}, c.term >= s.term && c.reply.term <= c.term
	if last, _ := s.log.last(); c.no && current && s.applied < min(c.commit, last) {
		s.tempt(now, WaitsAfterRefusal, s.applied+1)
	}
	switch {
	case !c.hasLog:
	case c.no && c.term < s.term && w.before(s.termAt, c.deliveredAt):
		w.passes(RefusesOldAppend)
	case c.no && current && !s.mayHave(k) && s.given.another(c.index, c.iterm):
		w.passes(RefusesOtherTerm)
	case c.no && current && !s.mayHave(k):
		w.passes(RefusesGap)
	case c.yes && current:
		if t := s.timer; t.why == byHeartbeat && now-t.calm > silentFor && now-t.resetAt < w.timeouts.min {
			w.passes(WaitsWhileLeaderIsUp)
		}
		if w.cfg.Persistence && c.news && s.changedAt >= s.earliestOpen(c) {
			w.passes(SavesEntries)
		}
		if o := s.sinceAck; o != nil && c.count > 0 && c.term == s.acked.term && c.index >= s.acked.index {
			if o.count == 0 {
				w.passes(KeepsAfterHeartbeat)
			} else {
				w.passes(KeepsAfterOldAppend)
			}
		}
		if end := c.newest().index; end > s.view.commit {
			s.tempt(now+temptedFor, WaitsForCommit, s.view.commit+1)
		}
	}
}

// tryElection is called when a server begins an election. Its fields still have the last one.
func (w *trials) tryElection(now time.Duration, c *callSeen, s *server) {
	t := s.timer
	switch {
	case t.why == byHeartbeat && now-t.resetAt >= tooSoon:
		w.passes(CampaignsAfterTimeout)
	case t.why == byElection && s.asked > 0:
		w.passes(RetriesElection)
	}
	if now-t.last < w.timeouts.min && t.maybe <= t.resetAt { // the last event did not reset the timer
		if t.old > 0 {
			w.passes(OldAppendKeepsTimer)
		}
		if t.refused > 0 {
			w.passes(RefusedVoteKeepsTimer)
		}
	}
	if n, has := w.cfg.Servers, len(s.yes[s.asked])+1; s.asked > s.elected.term && 2*has <= n {
		if has > 1 && has == n/2 {
			w.passes(LosesWithoutMajority)
		}
		if 2*(len(s.answered[s.asked])+1) > n {
			w.passes(RefusalsDoNotCount)
		}
	}
	if w.cfg.Persistence && s.asked == 0 && s.toldOld > s.met {
		if c.term > s.toldOld {
			w.passes(RemembersTerm)
		}
		if index, term := s.log.promised(); index > 0 && c.hasLog && s.log.changed < s.beganAt && !older(c.index, c.iterm, index, term) {
			w.passes(RemembersLog)
		}
	}
}

// trySender is called when a server sends a request.
func (w *trials) trySender(c *callSeen, s *server) {
	if c.kind == unknownRPC || c.kind == preVote {
		return
	}
	if s.older && c.term >= s.term {
		w.passes(IgnoresOldTerm)
	}
	s.older = false
	if b := s.backup[c.to]; c.kind != requestVote && b.term == c.term && b.same > 0 && c.index < b.index {
		w.passes(DecrementsNextIndex)
	}
	if c.hasLog && c.index > 0 && c.index == s.given.covered && s.mayHave(entryKey{c.index, c.iterm}) {
		w.passes(UsesSnapshotIndex)
	}
}

// tryState is called when a server says that it does not lead, before the watch notes it.
func (w *trials) tryState(s *server, term int) {
	if s.stateLeads && s.stateLife == s.life && term > s.stateTerm && s.ruled.term < term {
		w.passes(StepsDown)
	}
	if s.older && s.stateLife == s.life && term >= s.term {
		w.passes(IgnoresOldTerm)
	}
	if s.lateVote > 0 && s.lateVote == s.asked && term == s.asked {
		w.passes(LateVotesDoNotCount)
	}
}

// tryCount is called when a leader gets an acknowledgement, after it was counted.
func (w *trials) tryCount(now time.Duration, c *callSeen, s *server) {
	end := c.index + c.count
	if !c.yes || c.kind != appendEntries || c.term != s.sendsTerm {
		return
	}
	if last, _ := s.log.last(); c.count > 0 && last > max(end, s.view.commit) {
		s.tempt(now, WaitsForReply, last)
	}
	if end <= s.view.commit {
		return
	}
	switch term := s.log.at(end); {
	case term == s.sendsTerm:
		s.tempt(now+temptedFor, WaitsForMajority, end)
	case term != unknownTerm && s.countsOld(entryKey{end, term}):
		s.tempt(now+temptedFor, WaitsForOwnTerm, end)
	}
}

// tryApply is called when a server applies a command, before the watch notes it.
func (w *trials) tryApply(now time.Duration, s *server, index int) {
	if index != s.applied+1 {
		return
	}
	if s.applied > 0 && !w.before(s.appliedAt, now) {
		w.passes(AppliesInOrder)
	}
	switch leads := s.unruled(); {
	case !leads:
		w.passes(FollowsCommit)
	case s.beganAt < s.appliedAt && s.appliedAt < s.sendsFrom:
		w.passes(ResumesApplyingAsLeader)
	}
	if s.log.at(index) == s.sendsTerm && s.unruled() {
		has := 1
		for id, match := range s.match {
			if id != s.id && match >= index {
				has++
			}
		}
		if has == len(s.match)/2+1 {
			w.passes(CountsMajority)
		}
	}
	if term := s.log.at(index); term != unknownTerm && s.given.another(index, term) {
		w.passes(DeletesConflict)
	}
}
