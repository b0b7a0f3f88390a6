package rules

import (
	"cmp"
	"slices"

	"tabraft/raft/lab/harness/record"
)

// A deviation is a write that Figure 2 rules out, or an event after which a variable lacks the value that Figure 2
// prescribes (see recorded_figure2.go). Correct Rafts deviate in harmless ways, so a deviation is never a finding. It
// only selects among the lines on which a failure depends, and its remarks state what was recorded.

// firstDeviation returns the remarks about the earliest deviation behind the answer, or nil.
func (q *chainBuilder) firstDeviation() (first *chainBuilder) {
	const maxReads = 24
	var unset *chainBuilder // Figure 2 prescribes nothing for such a field, so it counts last
	for _, r := range q.reads[:min(maxReads, len(q.reads))] {
		if q.idOf(r.server) < 0 {
			continue
		}
		d := q.newChain(r.server, r.seq)
		d.addDeviation(r)
		switch {
		case len(d.chain) == 0:
		case r.variable == nil:
			unset = cmp.Or(unset, d)
		case first == nil || d.chain[0].Line < first.chain[0].Line:
			first = d
		}
	}
	return cmp.Or(first, unset)
}

// addDeviation adds the deviation from which a read got its value, if there is one.
func (q *chainBuilder) addDeviation(at read) {
	if at.variable == nil { // see isUnset
		q.addEnd(at.value.Source().Execution().Step, ", and left "+at.value.Name+" at 0")
		return
	}
	r, w := role(slices.Index(q.roles[:], at.variable.Name)), at.variable.Before(at.seq)
	if w == nil || r < 0 || !at.variable.OfRaft {
		return
	}
	unmet := q.firstUnmet(r, w)
	if r == appliedVar {
		w = q.firstErrorOfLastApplied(w)
	}
	// Later writes replace a restored number, but they only add to a restored log.
	dependsOnRestart := isInMake(w) || r == logVar
	switch {
	case dependsOnRestart && q.lostInRestart(r):
		notPersisted(r)(q)
	case unmet != nil && r == voteVar && q.grantsWithoutStoring(unmet, w):
		q.addField(unmet, successField)
	case unmet != nil && r == logVar && unmet.kind == handled && q.lacksPrevious(unmet): // the request should have been rejected
		q.evidence = []event{*unmet}
		accepted(logVar)(q)
	case unmet != nil:
		q.whyUnchanged(r, unmet)
	case q.isRuledOut(r, w):
		q.whyRuledOut(r, w)
	}
}

// isUnset reports whether a value is a number in a message that its sender never assigned.
func isUnset(v *record.Value) bool {
	isField := v.Kind == record.Var && !v.IsLocal()
	if v.Data != 0 || !isField || serverOf(v.Source()) == serverOf(v.Ref) {
		return false
	}
	source := v.Source().Value()
	return source != nil && source.Kind == record.Param // the reply was last written when its handler received it
}

// firstErrorOfLastApplied returns the earliest write since the server started that Figure 2 rules out, or else last.
// Later values are counted on from that write, so they are wrong too although each step looks right.
func (q *chainBuilder) firstErrorOfLastApplied(last *record.Write) *record.Write {
	first := last
	for _, w := range q.writes(appliedVar) {
		if q.isRuledOut(appliedVar, w) {
			first = w
		}
		if isInMake(w) {
			break
		}
	}
	return first
}

// grantsWithoutStoring reports whether the server granted a vote and did not store it, rather than stored and then
// cleared it. vote is the last write of votedFor.
func (q *chainBuilder) grantsWithoutStoring(e *event, vote *record.Write) bool {
	if !e.accepts(requestVote) || q.isVote(vote) {
		return false
	}
	wasCleared := vote.Step == e.mark.Step && vote.Previous.Step == vote.Step
	return !wasCleared
}

// whyRuledOut adds the write with which a variable left its range. w is the last write, which is outside that range.
func (q *chainBuilder) whyRuledOut(r role, w *record.Write) {
	isInherited := func(w *record.Write) bool {
		return q.isRuledOut(r, w.Previous) && !isInMake(w.Previous) && !isInMake(w)
	}
	for r != voteVar && isInherited(w) { // a vote is not computed from the previous one
		w = w.Previous
	}
	// A leader backs up beyond the start of its log only if a follower has rejected a request for index 0.
	rejection := lastEvent(q.history, func(e *event) bool {
		return e.mark.Step == w.Step && e.is(replied, appendEntries) && e.reply.no && e.args.index == 0 &&
			e.reply.term <= e.args.term
	})
	if r == nextVar && rejection != nil {
		if q.event = q.stepOfCall(rejection, handled); q.event != nil {
			refused(q)
		}
	}
	q.whyWritten(w)
}

// firstUnmet returns the first event that prescribed another value for a variable whose last write is w, or nil.
func (q *chainBuilder) firstUnmet(r role, w *record.Write) (first *event) {
	id := int8(q.idOf(q.offender))
	// The search goes back only until an element was last right. A variable that is not per peer is its element 0.
	wasRight := map[int8]bool{}
	for i := range slices.Backward(q.history) {
		e := &q.history[i]
		if e.server != id || !q.isFullyRecorded(e) {
			continue
		}
		isCutShort := e.kind == replied && q.recorded.HasPanicked && q.recorded.Time() < e.at+handOver
		if isCutShort && !q.stepWrites(e.mark.Step, r) { // the goroutine that takes over may not have had its turn
			continue
		}
		var element int8
		if isPerPeer(w.Variable) {
			element = e.peer
		} else if r != logVar && e.at < w.At-handOver { // w has replaced whatever came of earlier events
			break
		}
		expectation := q.expected(r, e)
		if expectation == nil || wasRight[element] {
			continue
		}
		if slices.ContainsFunc(q.valuesAfter(r, e), expectation) {
			// Damage to a log lasts, even if later entries are appended correctly.
			wasRight[element] = r != logVar && endOf(e.mark) <= q.before
			continue
		}
		foundGrantedVote := r == voteVar && first != nil && first.reply.yes
		if !foundGrantedVote || e.args.term == first.args.term { // such a vote does not depend on an earlier term
			first = e
		}
	}
	return first
}

// isFullyRecorded reports whether an event precedes the violation, and the values of all its lines are still kept.
func (q *chainBuilder) isFullyRecorded(e *event) bool {
	if e.mark.Step == nil {
		return false
	}
	ran := e.mark.Step.Executions()
	return len(ran) > 0 && ran[0].Seq <= q.before && ran[0].IsComplete()
}

// valuesAfter returns the values that a variable may have had as a result of an event, the latest first.
func (q *chainBuilder) valuesAfter(r role, e *event) (all []*record.Write) {
	for w := q.valueAt(e.server, r, endOfRun); w != nil; w = w.Previous {
		if w.Seq > endOf(e.mark) {
			// Some Rafts pass a reply to another goroutine. A handler, however, must be done before it replies.
			if e.kind != handled && w.At < e.at+handOver {
				all = append(all, w)
			}
			continue
		}
		all = append(all, w)
		mayFollowPreparation := e.kind == sent && w.At >= e.at-handOver // a request leaves after it was prepared
		if !mayFollowPreparation {
			break
		}
	}
	return all
}

// persistentRoles lists the variables that must survive a restart.
var persistentRoles = []role{termVar, voteVar, logVar, snapshotVar}

// lostInRestart reports whether a persistent variable had another value after the last restart than before it.
func (q *chainBuilder) lostInRestart(r role) bool {
	writes := q.writes(r)
	i := slices.IndexFunc(writes, isInMake)
	if i < 0 || !slices.Contains(persistentRoles, r) {
		return false
	}
	restored := writes[i]
	for _, w := range writes[i:] {
		if w.Seq < restored.Seq && w.Step != restored.Step {
			return w.Int != restored.Int || w.Len != restored.Len
		}
	}
	return false
}
