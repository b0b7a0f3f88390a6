package rules

import (
	"math"
	"slices"
	"time"
)

// A coverageChecker records coverage points. Unless noted, its methods must be called before the event changes the
// model of the server.
type coverageChecker struct {
	*cluster
	timing    *timingChecker
	backtrack *backtrackChecker
	states    []coverageState
}

// A coverageState is a coverageChecker's state for one incarnation of a server.
type coverageState struct {
	highestTerm   int  // the highest term in any message that has reached the server
	gotStaleReply bool // the last message received was a reply with a stale term
	lateVoteTerm  int  // the server's election term when a late vote completed an earlier term's majority
	mustNotApply  []pendingPoint
}

// A pendingPoint is a coverage point that depends on an entry not being applied. It is recorded when the server
// receives its first message after the deadline, provided that the server has still not applied the entry at index.
type pendingPoint struct {
	point    CoveragePoint
	index    int
	deadline time.Duration
}

const (
	// applyDelay is the time within which a buggy server is expected to apply an entry that it wrongly considers
	// committed.
	applyDelay = 20 * time.Millisecond
	maxPending = 8
)

func (k *coverageChecker) onRestart(s *server) { k.states[s.id] = coverageState{} }

func (k *coverageChecker) coverIf(condition bool, point CoveragePoint) {
	if condition {
		k.cover(point)
	}
}

func (k *coverageChecker) coverUnlessApplied(s *server, index int, delay time.Duration, point CoveragePoint) {
	if state := &k.states[s.id]; len(state.mustNotApply) < maxPending && index > s.lastApplied {
		state.mustNotApply = append(state.mustNotApply, pendingPoint{point, index, k.now + delay})
	}
}

// onMessage is called when a request or a reply with the given term reaches s.
func (k *coverageChecker) onMessage(s *server, term int, isReply bool) {
	state := &k.states[s.id]
	state.mustNotApply = slices.DeleteFunc(state.mustNotApply, func(p pendingPoint) bool {
		k.coverIf(k.now > p.deadline && s.lastApplied < p.index, p.point)
		return k.now > p.deadline
	})
	state.highestTerm, state.gotStaleReply = max(state.highestTerm, term), isReply && 0 < term && term < s.term
}

// onHandled is called when s replies to a request.
func (k *coverageChecker) onHandled(c *call, s *server) {
	switch {
	case c.kind == requestVote:
		k.onVoteHandled(c, s)
	case c.kind == appendEntries:
		k.onAppendHandled(c, s)
	case c.kind == installSnapshot && c.term >= s.term && c.index < s.lastApplied:
		k.coverUnlessApplied(s, math.MaxInt, applyDelay, IgnoresOldSnapshot)
	}
}

func (k *coverageChecker) onVoteHandled(c *call, s *server) {
	if s.heard == (termAt{c.term, c.deliveredAt}) && c.reply.term == c.term { // this request brought the new term
		v, voted := s.votes[s.term]
		k.coverIf(s.campaigned[s.term] || voted && v.candidate != c.from, AdoptsHigherTerm)
	}
	if !c.hasLog && !c.bare || c.from == s.id {
		return
	}
	v, voted := s.votes[c.term]
	free, own := !s.hasVoted(c.term), s.log.lastPromised()
	upToDate := !c.logPosition().olderThan(s.possible.newest)
	refusesFitLog := c.reply.no && upToDate
	refusesSecond := refusesFitLog && voted && v.candidate != c.from
	switch {
	case c.reply.no && k.isStale(c, s):
		k.coverIf(free && upToDate && !s.hasVoted(s.term), RefusesOldVote)
	case refusesFitLog && !voted && c.term == s.leaderTerm:
		k.cover(RefusesAsLeader)
	case refusesSecond && v.incarnation != s.incarnation:
		k.cover(RemembersVote)
	case refusesSecond && s.heardLeader.term == c.term && k.before(s.heardLeader.at, c.deliveredAt):
		k.cover(RefusesSecondVote)
	case c.reply.no && free && c.hasLog:
		k.coverIf(c.logTerm < own.term && c.index >= own.index, RefusesOldLongLog)
		k.coverIf(c.logTerm == own.term && c.index < own.index, RefusesShortLog)
	case c.reply.yes && free:
		k.coverIf(k.cfg.Persistence && s.storage.changedAt >= s.voteRequestAt[voteRequest{c.term, c.from}], SavesVote)
		k.coverIf(c.logPosition() == own, VotesForEqualLog)
		k.coverIf(c.logTerm > own.term && c.index < own.index, VotesForShorterLog)
	}
}

func (k *coverageChecker) onAppendHandled(c *call, s *server) {
	prev, current := c.logPosition(), c.term >= s.term && c.reply.term <= c.term
	if c.reply.no && current && s.lastApplied < min(c.commit, s.log.lastIndex()) {
		k.coverUnlessApplied(s, s.lastApplied+1, 0, WaitsAfterRefusal)
	}
	switch {
	case !c.hasLog && !c.bare:
	case c.reply.no && k.isStale(c, s):
		k.cover(RefusesOldAppend)
	case c.hasLog && c.reply.no && current && !s.mayHave(prev):
		k.coverIf(s.possible.hasConflict(prev), RefusesOtherTerm)
		k.coverIf(!s.possible.hasConflict(prev), RefusesGap)
	case c.reply.yes && current:
		t := s.timer
		k.coverIf(t.cause == byAppend && k.now-t.idleSince > maxTimeout && k.now-t.resetAt < k.timing.shortest,
			WaitsWhileLeaderIsUp)
		k.coverIf(k.cfg.Persistence && c.hasNewEntries && s.savedSinceRequest(c), SavesEntries)
		continuesAcked := c.count > 0 && c.term == s.acked.term && c.index >= s.acked.index
		if short := s.shortOfAcked; short != nil && continuesAcked {
			k.coverIf(short.count == 0, KeepsAfterHeartbeat)
			k.coverIf(short.count > 0, KeepsAfterOldAppend)
		}
		if c.lastEntry().index > s.knows.commit {
			k.coverUnlessApplied(s, s.knows.commit+1, applyDelay, WaitsForCommit)
		}
	}
}

// onElection is called when s starts an election, before the model of s is updated for the new election.
func (k *coverageChecker) onElection(c *call, s *server) {
	t := s.timer
	k.coverIf(t.cause == byAppend && k.now-t.resetAt >= minTimeout, CampaignsAfterTimeout)
	k.coverIf(t.cause == byElection && s.campaignTerm > 0, RetriesElection)
	if k.now-t.ignoredAt < k.timing.shortest && t.maybeResetAt <= t.resetAt { // the last request did not reset the timer
		k.coverIf(t.staleAppends > 0, OldAppendKeepsTimer)
		k.coverIf(t.refusedVotes > 0, RefusedVoteKeepsTimer)
	}
	if got := s.votesIn(s.campaignTerm); s.campaignTerm > s.electedTerm && !k.isMajority(got) {
		k.coverIf(got > 1 && k.isMajority(got+1), LosesWithoutMajority)
		k.coverIf(k.isMajority(len(s.tallies[s.campaignTerm].replied)+1), RefusalsDoNotCount)
	}
	if k.cfg.Persistence && s.campaignTerm == 0 && s.termAtRestart > k.states[s.id].highestTerm {
		own := s.log.lastPromised()
		k.coverIf(c.term > s.termAtRestart, RemembersTerm)
		hasOldLog := own.index > 0 && s.log.changedAt < s.startedAt
		k.coverIf(hasOldLog && c.hasLog && !c.logPosition().olderThan(own), RemembersLog)
	}
}

// onSent is called when s sends one of the paper's RPCs.
func (k *coverageChecker) onSent(c *call, s *server) {
	state, b := &k.states[s.id], k.backtrack.searches[s.id][c.to]
	k.coverIf(state.gotStaleReply && c.term >= s.term, IgnoresOldTerm)
	state.gotStaleReply = false
	wasRejected := b.term == c.term && b.repeats > 0
	k.coverIf(c.kind != requestVote && wasRejected && c.index < b.index, DecrementsNextIndex)
	followsSnapshot := c.hasLog && c.index > 0 && c.index == s.possible.compacted
	k.coverIf(followsSnapshot && s.mayHave(c.logPosition()), UsesSnapshotIndex)
}

// onNotLeader is called when GetState says that s is not leader.
func (k *coverageChecker) onNotLeader(s *server, term int) {
	state, last := k.states[s.id], s.lastState
	if last.incarnation == s.incarnation {
		k.coverIf(last.isLeader && term > last.term && s.heardLeader.term < term, StepsDown)
		k.coverIf(state.gotStaleReply && term >= s.term, IgnoresOldTerm)
	}
	k.coverIf(term > 0 && term == state.lateVoteTerm && term == s.campaignTerm, LateVotesDoNotCount)
}

// onReply is called after a reply has reached s and has been counted.
func (k *coverageChecker) onReply(c *call, s *server) {
	isVote := c.kind == requestVote && c.reply.yes && c.to != s.id
	if isVote && c.term < s.campaignTerm && k.isMajority(s.votesIn(c.term)) {
		k.states[s.id].lateVoteTerm = s.campaignTerm
	}
	if c.kind != appendEntries || !c.reply.yes || c.term != s.leaderTerm {
		return
	}
	end := c.index + c.count
	if last := s.log.lastIndex(); c.count > 0 && last > max(end, s.knows.commit) {
		k.coverUnlessApplied(s, last, 0, WaitsForReply)
	}
	switch term := s.log.termAt(end); {
	case end <= s.knows.commit:
	case term == s.leaderTerm:
		k.coverUnlessApplied(s, end, applyDelay, WaitsForMajority)
	case term != unknownTerm && s.majorityMayHave(entryID{end, term}):
		k.coverUnlessApplied(s, end, applyDelay, WaitsForOwnTerm)
	}
}

// onApplied is called when s applies a command.
func (k *coverageChecker) onApplied(s *server, index int) {
	if index != s.lastApplied+1 {
		return
	}
	term, replicas := s.log.termAt(index), 1
	for id, match := range s.match {
		if id != s.id && match >= index {
			replicas++
		}
	}
	k.coverIf(s.lastApplied > 0 && !k.before(s.appliedAt, k.now), AppliesInOrder)
	k.coverIf(!s.mayBeLeader(), FollowsCommit)
	k.coverIf(s.mayBeLeader() && s.startedAt < s.appliedAt && s.appliedAt < s.leaderSince, ResumesApplyingAsLeader)
	k.coverIf(s.mayBeLeader() && term == s.leaderTerm && replicas == len(k.servers)/2+1, CountsMajority)
	k.coverIf(term != unknownTerm && s.possible.hasConflict(entryID{index, term}), DeletesConflict)
}
