package rules

import (
	"math"
	"slices"

	"tabraft/raft/lab/harness/record"
)

// This file says what Figure 2 prescribes for each of a server's variables, in two ways. The functions expectedX say
// which value an event calls for, and so find a missing write. The functions isXRuledOut say which values are never
// right, and so find a wrong write. recorded_deviations.go applies both.

// An expectation reports whether a write has left a variable as Figure 2 prescribes. It is nil if any value will do.
type expectation func(*record.Write) bool

// A situation is an event at a server, together with the last writes of two variables before that event.
type situation struct {
	*event
	term *record.Write // currentTerm
	old  *record.Write // the variable in question
	// adoptsTerm is set if the server changed its term while it handled the event's message.
	adoptsTerm bool
}

// isInCurrentTerm reports whether the request is from the server's current term. Figure 2 prescribes nothing for a
// request that leaves after its term is over, or for the reply to such a request.
func (s situation) isInCurrentTerm() bool { return s.args.term == s.term.Int }

func (s situation) campaigns() bool { return s.is(sent, requestVote) && s.isInCurrentTerm() }

// isAnswerToLeader reports whether the event is a reply to AppendEntries that does not depose the leader.
func (s situation) isAnswerToLeader() bool {
	return s.is(replied, appendEntries) && s.isInCurrentTerm() && s.reply.term <= s.args.term
}

// expected returns what a variable must be after an event.
func (b *recordingBuilder) expected(r role, e *event) expectation {
	s := situation{event: e, term: b.valueAt(e.server, termVar, e.mark.Seq), old: b.valueAt(e.server, r, e.mark.Seq)}
	if s.term == nil || s.old == nil || !isInt(s.term.Variable.GoType) {
		return nil
	}
	if !e.args.kind.inPaper() && e.kind != started { // the term of a pre-vote, for example, is not to be adopted
		return nil
	}
	s.adoptsTerm = e.isDelivery() && b.stepWrites(e.mark.Step, termVar)
	switch r {
	case termVar:
		return expectedTerm(s)
	case voteVar:
		return b.expectedVote(s)
	case stateVar:
		return expectedState(s)
	case logVar:
		return b.expectedLog(s)
	case nextVar:
		return b.expectedNextIndex(s)
	case matchVar:
		return b.expectedMatchIndex(s)
	}
	return nil
}

// expectedTerm follows All Servers: "If RPC request or response contains term T > currentTerm: set currentTerm = T".
func expectedTerm(s situation) expectation {
	if !s.isDelivery() || s.receivedTerm() <= s.term.Int {
		return nil
	}
	if s.kind == replied && !s.isInCurrentTerm() { // many Rafts drop the reply to an old request unread
		return nil
	}
	return func(w *record.Write) bool { return w.Int >= s.receivedTerm() }
}

// expectedVote follows State: votedFor is the "candidateId that received vote in current term (or null if none)".
func (b *recordingBuilder) expectedVote(s situation) expectation {
	switch {
	case s.campaigns(): // Candidates: "Vote for self"
		return func(w *record.Write) bool { return w.Int == int(s.server) }
	case s.accepts(requestVote):
		return func(w *record.Write) bool { return w.Int == int(s.peer) }
	case s.adoptsTerm: // some Rafts note the new leader as their vote, which is harmless
		return func(w *record.Write) bool { return !b.isVote(w) || w.Int == int(s.peer) }
	}
	return nil
}

// expectedState follows the conversions between follower, candidate and leader. The student names these states, so the
// only known value is the follower's, with which a server starts.
func expectedState(s situation) expectation {
	switch {
	case s.adoptsTerm: // All Servers: "convert to follower"
		return isFollower
	case s.campaigns() && !isBool(s.old.Variable.GoType): // a flag isLeader does not tell candidates from followers
		return func(w *record.Write) bool { return !isFollower(w) }
	case s.is(sent, appendEntries) && s.isInCurrentTerm():
		// Candidates: "If votes received from majority of servers: become leader". Votes take time to arrive, so the
		// state must have changed in a later step than the term.
		return func(w *record.Write) bool { return w.Step != s.term.Step && w.Seq > s.term.Seq }
	}
	return nil
}

func isFollower(state *record.Write) bool { return state.Value == firstValue(state).Value }

// expectedLog follows steps 2 to 4 of AppendEntries: the log has "an entry at prevLogIndex whose term matches
// prevLogTerm", "delete the existing entry and all that follow it", and "Append any new entries not already in the
// log".
//
// A leader's new entry has the "term when entry was received by leader".
func (b *recordingBuilder) expectedLog(s situation) expectation {
	if s.kind == started && s.old.Step == s.mark.Step && s.old.Log != nil && len(s.old.Log.Runs) > 0 {
		return func(*record.Write) bool { return s.old.Log.Runs[len(s.old.Log.Runs)-1][0] == s.term.Int }
	}
	if !s.accepts(appendEntries) || len(s.entries) == 0 {
		return nil
	}
	before, isNumbered := b.logAt(s.server, s.mark.Seq)
	last, lastTerm := s.args.index+len(s.entries), s.entries[len(s.entries)-1]
	return func(w *record.Write) bool {
		if !isNumbered || last <= before.first { // a snapshot may have replaced the request's entries
			return true
		}
		after := numberedLog{w, before.first}
		if s.args.index > before.first && after.termAt(s.args.index) != s.args.logTerm {
			return false
		}
		// A log may extend beyond a late request, but a request that makes it longer also determines its end.
		hasGrown := w.Step == s.mark.Step && w.Len > w.Previous.Len
		return after.termAt(last) == lastTerm && (!hasGrown || after.lastIndex() == last)
	}
}

// lacksPrevious reports whether an AppendEntries arrived at a log with another term at prevLogIndex.
func (b *recordingBuilder) lacksPrevious(e *event) bool {
	log, isNumbered := b.logAt(e.server, e.mark.Seq)
	hasIndex := isNumbered && log.first < e.args.index && e.args.index <= log.lastIndex()
	return hasIndex && log.termAt(e.args.index) != e.args.logTerm
}

// expectedNextIndex follows Leaders: "If successful: update nextIndex and matchIndex for follower". Many Rafts ignore
// the reply to a heartbeat. After a rejection, each Raft has its own way to back up.
func (b *recordingBuilder) expectedNextIndex(s situation) expectation {
	acknowledgesEntries := s.isAnswerToLeader() && s.reply.yes && s.args.count > 0
	if !acknowledgesEntries || elementsOf(s.old) == nil {
		return nil
	}
	return b.reaches(nextVar, s, b.acknowledged(s)+1)
}

// expectedMatchIndex follows the same rule, and State: matchIndex is the "index of highest log entry known to be
// replicated on server".
func (b *recordingBuilder) expectedMatchIndex(s situation) expectation {
	switch {
	case elementsOf(s.old) == nil:
		return nil
	case s.kind == started:
		// A leader need not keep an element for itself. If Start has updated one, it must be the new entry's index.
		if s.old.Step != s.mark.Step || len(elementsOf(s.old)) != len(b.servers) {
			return nil
		}
		return func(*record.Write) bool { return b.elementOf(matchVar, s.old, s.server) == s.index }
	case !s.isAnswerToLeader():
		return nil
	case s.reply.no:
		old := b.elementOf(matchVar, s.old, s.peer)
		return func(w *record.Write) bool { return b.elementOf(matchVar, w, s.peer) <= old }
	case s.reply.yes && (s.args.count > 0 || b.stepWrites(s.mark.Step, matchVar)): // a heartbeat's reply may be ignored
		return b.reaches(matchVar, s, b.acknowledged(s))
	}
	return nil
}

// acknowledged returns the index up to which a reply to AppendEntries acknowledges the log.
func (b *recordingBuilder) acknowledged(s situation) int {
	if b.refuted&assumeIndexes != 0 { // RequestVote, from which the numbering of messages is taken, counts differently
		return b.numbering.toPaper(s.args.ownIndex()) + s.args.count
	}
	return s.args.lastIndex()
}

// reaches expects the peer's element to be an index. If the reply has been overtaken, the element may also keep the
// higher value that it had.
func (b *recordingBuilder) reaches(r role, s situation, index int) expectation {
	old := b.elementOf(r, s.old, s.peer)
	return func(w *record.Write) bool {
		element := b.elementOf(r, w, s.peer)
		return element == index || element > index && element == old
	}
}

// A change is a write of one server's variable.
type change struct {
	*record.Write
	server int8
	old    *record.Write // the previous write or, if there is none, this one
	end    int           // the sequence number at which the step is over, and the variables agree with each other again
}

// isRuledOut reports whether a write, which may be nil, gave a variable of the offender a value outside its range.
func (q *chainBuilder) isRuledOut(r role, w *record.Write) bool {
	if w == nil {
		return false
	}
	// Make may choose any values at the first start, and they define how the Raft counts. At a restart, its zeros are
	// wrong only for lastApplied, which must follow the snapshot.
	isFirstStart := w.Step == firstValue(w).Step
	if isFirstStart || w.Initial && r != appliedVar {
		return false
	}
	c := change{Write: w, server: int8(q.idOf(q.offender)), old: w, end: max(w.Seq, w.Step.End)}
	if w.Previous != nil {
		c.old = w.Previous
	}
	switch r {
	case termVar:
		return isTermRuledOut(c)
	case voteVar:
		return q.isVoteRuledOut(c)
	case commitVar:
		return q.isCommitIndexRuledOut(c)
	case appliedVar:
		return q.isLastAppliedRuledOut(c)
	case nextVar:
		return q.isNextIndexRuledOut(c)
	case matchVar:
		return q.isMatchIndexRuledOut(c)
	}
	return false
}

// isTermRuledOut follows State: currentTerm "increases monotonically".
func isTermRuledOut(c change) bool { return c.Int < c.old.Int }

// isVoteRuledOut follows section 5.2: a server votes "for at most one candidate in a given term". So only a new term
// frees a vote.
func (b *recordingBuilder) isVoteRuledOut(c change) bool {
	if !b.isVote(c.old) || isInMake(c.old) { // the zero with which votedFor is allocated is no vote for server 0
		return false
	}
	term := b.valueAt(c.server, termVar, c.end)
	return term != nil && term.Step != c.Step && term.Seq <= c.old.Step.End
}

// isCommitIndexRuledOut follows State: commitIndex is the "index of highest log entry known to be committed", so the
// log must have that entry.
func (b *recordingBuilder) isCommitIndexRuledOut(c change) bool {
	return b.indexIn(commitVar, c.Write) > b.endOfLog(c)
}

// isLastAppliedRuledOut follows State: lastApplied "increases monotonically", and All Servers: it is incremented only
// "If commitIndex > lastApplied". A snapshot counts as committed and applied (section 7).
func (b *recordingBuilder) isLastAppliedRuledOut(c change) bool {
	// If lastApplied begins below commitIndex, the Raft may count it differently, or may apply its dummy entry.
	applied, appliedAsUsual := b.indexIn(appliedVar, c.Write), b.numbering.toPaper(ownIndex(c.Int))
	snapshot := b.indexAt(c.server, snapshotVar, c.end)
	if isInMake(c.Write) && applied < snapshot {
		return true
	}
	if !isInMake(c.Write) && c.Int < c.old.Int {
		return true
	}
	committed := max(b.indexAt(c.server, commitVar, c.end), snapshot)
	return b.roles[commitVar] != "" && min(applied, appliedAsUsual) > committed
}

// isNextIndexRuledOut follows State: nextIndex is the "index of the next log entry to send to that server (initialized
// to leader last log index + 1)".
func (b *recordingBuilder) isNextIndexRuledOut(c change) bool {
	last := b.endOfLog(c)
	return slices.ContainsFunc(b.elementsOfPeers(nextVar, c), func(next int) bool { return next < 1 || next-1 > last })
}

// isMatchIndexRuledOut follows State: no entry can be "known to be replicated" that the leader itself lacks.
func (b *recordingBuilder) isMatchIndexRuledOut(c change) bool {
	last := b.endOfLog(c)
	return slices.ContainsFunc(b.elementsOfPeers(matchVar, c), func(match int) bool { return match > last })
}

// endOfLog returns the last index of the log after a change. If that is unknown, the result is above every index.
func (b *recordingBuilder) endOfLog(c change) int {
	if log, isNumbered := b.logAt(c.server, c.end); isNumbered {
		return log.lastIndex()
	}
	return math.MaxInt
}

// elementsOfPeers returns the indexes in nextIndex or matchIndex, except for the leader's own, which many Rafts ignore.
func (b *recordingBuilder) elementsOfPeers(r role, c change) (indexes []int) {
	for id, element := range elementsOf(c.Write) {
		if id != int(c.server) {
			indexes = append(indexes, b.numberings[r].toPaper(element))
		}
	}
	return indexes
}

func (b *recordingBuilder) isVote(w *record.Write) bool { return 0 <= w.Int && w.Int < len(b.servers) }
