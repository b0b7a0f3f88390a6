package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"tabraft/raft/lab/harness/record"
)

// A query adds one kind of remark to a chain.
type query func(*chainBuilder)

// queriesOf returns the queries that explain a violation of a rule. The first remark is the place to start at.
func queriesOf(rule Rule) []query {
	switch rule {
	case DoubleVote:
		return []query{forgottenVote, accepted(voteVar), lastWrite(voteVar)}
	case OldTermVote, OldAppendAccepted:
		return []query{accepted(termVar), lastWrite(termVar)}
	case TermNotAdopted:
		return []query{notAdopted, lastWrite(termVar)}
	case CandidateStays:
		return []query{unchanged(stateVar), lastWrite(stateVar)}
	case StaleLogVote, LogNotChecked:
		return []query{misreportedLog, accepted(logVar)}
	case VoteRefused:
		return []query{voteKept, refused}
	case AppendRefused:
		return []query{refused}
	case ElectionInOldTerm:
		return []query{sentField(termField), lastWrite(termVar)}
	case ElectedWithoutMajority, VotesOfOtherTerms, VoteCountedTwice, TwoLeadersInTerm:
		return []query{tookOffice, resultOfStart}
	case NotElected:
		return []query{notElected}
	case StaysLeader:
		return []query{lastWrite(termVar), lastWrite(stateVar)}
	case TermWentBack:
		return []query{decrease(termVar), lastWrite(termVar)}

	case TermNotSaved:
		return []query{notPersisted(termVar)}
	case VoteNotSaved:
		return []query{notPersisted(voteVar)}
	case LogNotSaved:
		return []query{notPersisted(logVar)}
	case NotRestored, AppliedNotRestored:
		return []query{setInMake(appliedVar), restoring}
	case SnapshotLost:
		return []query{savedWithoutSnapshot, saving}
	case LogNotCompacted:
		return []query{method("Snapshot"), saving}

	case LogMisstated:
		return []query{misreportedLog, lastWrite(snapshotVar), sentField(logTermField), lastWrite(logVar)}
	case HeartbeatTruncates, OldAppendTruncates, AcknowledgedLost, LogWentBack:
		return []query{misreportedLog, lostEntries, lastWrite(logVar)}
	case ConflictKept, StateMachineSafety, EntryWithoutStart:
		return []query{lostInRestart, appliedEntries, lastWrite(snapshotVar), applier}
	case StartIndex:
		return []query{misplacedEntry, method("Start"), applier}
	case StartWaits, StartUnwritten:
		return []query{method("Start")}

	case AppliedUncommitted, CommitUnchecked, OldTermCommit:
		return []query{appliedPastCommit, lastWrite(commitVar)}
	case CommitWithoutMajority:
		return []query{appliedPastCommit, wrongMatchIndex, lastWrite(commitVar), lastWrite(matchVar)}
	case NotCommitted:
		return []query{notCommitted}
	case CommitNotSent:
		return []query{sentField(commitField), lastWrite(commitVar)}
	case AppliedTwice, AppliedGap:
		return []query{restoredApplied, decrease(appliedVar), applier, lastWrite(appliedVar)}
	case NothingApplied:
		return []query{notApplied}
	case SnapshotRollback, SnapshotContent:
		return []query{lastWrite(snapshotVar), applier}

	case TimerNotReset, TimerNotResetByVote:
		return []query{unchanged(timerVar), lastWrite(timerVar)}
	case TimerResetByOld, TimerResetByRefused:
		return []query{timerReset}
	case NeverCampaigns:
		return []query{notSent(requestVote), lastWrite(timerVar)}
	case TimeoutTooShort, SameTimeouts:
		return []query{lastWrite(timerVar), sendingLoop}
	case NoHeartbeats:
		return []query{notSent(appendEntries)}
	case TooManyHeartbeats:
		return []query{sendingLoop}
	case SlowBackup, NoBackup, ResendsMatched:
		return []query{unchanged(nextVar), sentField(indexField)}
	}
	return nil
}

// lastWrite adds the last change of a variable.
func lastWrite(r role) query {
	return func(q *chainBuilder) {
		if writes := q.writes(r); len(writes) > 0 && !isInMake(writes[0]) {
			q.addWrite(writes[0])
		}
	}
}

// setInMake adds the last change of a variable during the server's restart.
func setInMake(r role) query {
	return func(q *chainBuilder) {
		writes := q.writes(r)
		if i := slices.IndexFunc(writes, isInMake); i >= 0 && !writes[i].Initial {
			q.addWrite(writes[i])
		}
	}
}

// lostEntries adds the write that shortened the log or, if the log had the entry in question, the rejection's reason.
func lostEntries(q *chainBuilder) {
	if e := q.last(handled); q.rejectedMatch(e) {
		refused(q)
		q.addEnd(e.mark.Step, "rejected the request, although its log still had that entry")
	} else {
		decrease(logVar)(q)
	}
}

// notAdopted adds what the server did with its term when it received a higher one.
func notAdopted(q *chainBuilder) {
	if e := lastEvent(q.history, func(e *event) bool {
		return e.kind == handled && e.mark.Step.Server == q.offender && e.at <= q.at && q.keptOldTerm(e, q.before)
	}); e != nil && lastEvent(q.evidence, (*event).isDelivery) == nil {
		q.evidence = []event{*e}
	}
	unchanged(termVar)(q)
}

// decrease adds the last change that made a number smaller or a slice shorter.
func decrease(r role) query {
	return func(q *chainBuilder) {
		for _, w := range q.writes(r) {
			if !w.Initial && w.Previous != nil && w.Size < w.Previous.Size &&
				(r != logVar || !slices.ContainsFunc(w.Step.Writes, q.isWriteOf(snapshotVar))) {
				q.addLoss(w)
				return
			}
		}
	}
}

// unchanged adds what became of a variable while the server handled the last message in the evidence: the assignment,
// the condition that skipped it, or the line at which the server finished without one.
func unchanged(r role) query {
	return func(q *chainBuilder) {
		e := lastEvent(q.evidence, (*event).isDelivery)
		if e == nil {
			return
		}
		ran, target := e.mark.Step.Executions(), assigns(q.roles[r])
		if slices.ContainsFunc(ran, func(e *record.Execution) bool { return e.Sends }) { // another goroutine takes over
			ran = q.ranBetween(e.at, e.at+2*MaxDelay)
		}
		if r == timerVar {
			target = q.resetsTimer
		}
		for _, line := range slices.Backward(ran) {
			if target(line.Site) {
				q.addStatement(line)
				return
			}
		}
		if !q.addBlocker(ran, target) && q.roles[r] != "" && !slices.ContainsFunc(e.mark.Step.Writes, q.isWriteOf(r)) &&
			len(ran) > 0 {
			q.addEnd(e.mark.Step, "did not assign "+q.roles[r]+q.whileHandling(e.mark.Step))
		}
	}
}

// accepted adds the line that accepted the last request in the evidence, after its guard that depends on a variable.
func accepted(r role) query {
	return func(q *chainBuilder) {
		e := q.last(handled)
		answer := fieldOf(e, successField)
		if v := answer.Value(); v != nil && v.Kind == record.Set && v.Source().Value() != nil {
			q.addCondition(v.Source().Value(), r)
		}
		q.addGuard(answer.Execution(), r)
		q.addField(e, successField)
	}
}

// forgottenVote adds the reason why votedFor no longer named the first candidate at the time of the second vote.
func forgottenVote(q *chainBuilder) {
	if len(q.evidence) < 2 {
		return
	}
	first, second := &q.evidence[0], &q.evidence[len(q.evidence)-1]
	for _, w := range slices.Backward(q.writes(voteVar)) {
		if w.Seq > first.mark.Seq && w.Size != int64(second.peer) {
			q.addWrite(w)
			return
		}
	}
	w := q.valueAt(first.server, voteVar, first.mark.Seq)
	if w != nil && first.kind == sent && w.Size != int64(first.server) {
		q.addWrite(q.valueAt(first.server, termVar, first.mark.Seq))
	}
}

// tookOffice adds the condition under which the server became leader.
func tookOffice(q *chainBuilder) {
	if writes := q.writes(stateVar); len(writes) > 0 && !isInMake(writes[0]) &&
		q.states[writes[0].Value] != "follower" {
		if guard := writes[0].Execution().Guard(); guard != nil {
			q.addCondition(guard.Result(0))
		}
		q.addWrite(writes[0])
	}
}

// sentField adds the line that set a field of the last request in the evidence.
func sentField(position func(*layout) int) query {
	return func(q *chainBuilder) { q.addField(q.last(sent), position) }
}

// addField adds the line that set a field of the message that an event sent. e may be nil.
func (q *chainBuilder) addField(e *event, position func(*layout) int) {
	source := fieldOf(e, position)
	switch v, line := source.Value(), source.Execution(); {
	case line == nil:
	case v != nil && v.Kind == record.Param:
		q.addEnd(e.mark.Step, "replied without setting "+fieldName(e, position))
	default:
		s, l := structOf(e.mark.Message.Value().Data)
		text := q.recorded.TextOf(&record.Value{Data: s.Field(position(l)).Interface()})
		q.add(line.Line, fmt.Sprintf("set %s to %s for S%d", fieldName(e, position), text, e.peer))
		q.addLocalGuard(line)
	}
}

// misreportsLog reports whether a RequestVote names a last term that the candidate's log does not end with.
func (b *recordingBuilder) misreportsLog(e *event) bool {
	line := fieldOf(e, logTermField).Execution()
	if line == nil || !e.is(sent, requestVote) {
		return false
	}
	log := b.valueAt(e.server, logVar, line.Seq)
	return log != nil && log.Size > 1 && log.Log.TermAt(int(log.Size)-1) != e.args.logTerm
}

// misreportedLog adds the line that set a wrong last term in the RequestVote that ends the evidence.
func misreportedLog(q *chainBuilder) {
	if len(q.evidence) == 0 {
		return
	}
	if e := q.requestOf(&q.evidence[len(q.evidence)-1]); q.misreportsLog(e) {
		line := fieldOf(e, logTermField).Execution()
		log := q.valueAt(e.server, logVar, line.Seq)
		q.add(line.Line, fmt.Sprintf("set %s to %d, although its log ends with term %d", fieldName(e, logTermField),
			e.args.logTerm, log.Log.TermAt(int(log.Size)-1)))
	}
}

// wrongMatchIndex adds the writes with which the leader credited followers with entries that they had not acknowledged.
func wrongMatchIndex(q *chainBuilder) {
	for _, w := range q.writes(matchVar) {
		e := lastEvent(q.history, func(e *event) bool { return e.mark.Step == w.Step })
		if e != nil && e.is(replied, appendEntries) {
			q.addWrongMatch(e)
		}
		if slices.ContainsFunc(w.Step.Writes, q.isWriteOf(stateVar)) {
			// One element may be the leader's own.
			if earlier := w.Previous; earlier != nil && earlier.Stack == w.Stack && earlier.Step == w.Step &&
				slices.ContainsFunc(w.Execution().Values(), func(v *record.Value) bool {
					n, _ := v.Data.(int)
					return v.IsWrite() && n > 0
				}) {
				q.addWrite(w)
			}
			return
		}
	}
}

// method adds the last line that ran in a method of the course's interface.
func method(name string) query {
	return func(q *chainBuilder) {
		q.addStatement(q.lastRan(func(e *record.Execution) bool { return e.Name() == name && !e.Unlocks() }))
	}
}

// resultOfStart adds the call of Start, if that call revealed the violation.
func resultOfStart(q *chainBuilder) {
	if q.last(started) != nil {
		method("Start")(q)
	}
}

// sendOf returns the ApplyMsg of an event in which a server applied something, or nil.
func (b *recordingBuilder) sendOf(apply *event) *record.Value {
	server := b.server(int(apply.server))
	for e := range record.Executions(apply.mark.Seq) {
		if e.Step.Server != server || applyMessage(e) == nil {
			continue
		}
		for _, name := range []string{"CommandIndex", "Index", "SnapshotIndex"} {
			if f := reflect.ValueOf(applyMessage(e).Data).FieldByName(name); f.CanInt() &&
				f.Int() == int64(apply.index) {
				return applyMessage(e)
			}
		}
	}
	return nil
}

// applier adds the lines that built and sent the last ApplyMsg in the evidence.
func applier(q *chainBuilder) {
	if n := len(q.evidence); n > 0 && q.evidence[n-1].isApply() {
		if message := q.sendOf(&q.evidence[n-1]); message != nil {
			q.add(message.Ref.Execution().Line, fmt.Sprintf("sent index %d to the service", q.evidence[n-1].index))
			q.addStatement(message.Field("Command").Execution())
			return
		}
	}
	q.addStatement(q.lastRan(func(e *record.Execution) bool { return applyMessage(e) != nil }))
}

// appliedPastCommit adds the applier, if it went beyond the server's own commitIndex.
func appliedPastCommit(q *chainBuilder) {
	if n, writes := len(q.evidence), q.writes(commitVar); n > 0 && len(writes) > 0 && q.evidence[n-1].kind == applied &&
		int(writes[0].Size)+q.events.indexShift < q.evidence[n-1].index {
		lastWrite(appliedVar)(q)
		applier(q)
	}
}

// misplacedEntry is like appliedEntries, unless the server itself had accepted the command.
func misplacedEntry(q *chainBuilder) {
	if q.last(started) == nil {
		appliedEntries(q)
	}
}

// appliedEntries adds the writes that put the applied entries in the evidence into the servers' logs. An entry that
// Start accepted at that index comes last.
func appliedEntries(q *chainBuilder) {
	var late []*record.Write
	for _, e := range slices.Backward(q.everyone) {
		if e.kind != applied {
			continue
		}
		accepts := func(start *event) bool {
			return start.kind == started && start.index == e.index && start.label == e.label
		}
		if w := q.writeOfEntry(&e); w != nil && w.Name() == "Start" || lastEvent(q.history, accepts) != nil {
			late = append(late, w)
		} else if w != nil && !isInMake(w) {
			q.addWrite(w)
		}
	}
	isStart := func(w *record.Write) bool { return w != nil && w.Name() == "Start" }
	for _, w := range append(slices.DeleteFunc(slices.Clone(late), isStart), late...) {
		q.addWrite(w)
	}
}

// writeOfEntry returns the last write that changed which term a server's log has at an applied index, or nil.
func (q *chainBuilder) writeOfEntry(apply *event) *record.Write {
	termAt := func(seq int) int {
		first, _ := q.firstIndex(apply.server, seq)
		return cmp.Or(q.valueAt(apply.server, logVar, seq), &record.Write{}).Log.TermAt(apply.index - first)
	}
	for seq, term := apply.mark.Seq, termAt(apply.mark.Seq); ; {
		w := q.valueAt(apply.server, logVar, seq)
		if w == nil {
			return nil
		}
		if snapshot := q.valueAt(apply.server, snapshotVar, seq); snapshot != nil && snapshot.Seq > w.Step.End {
			return snapshot // the indexes have moved, but the entries have not
		}
		if seq = w.Step.Writes[0].Seq - 1; termAt(seq) != term {
			return w
		}
	}
}

// timerReset adds the line that reset the election timer during the last request in the evidence.
func timerReset(q *chainBuilder) {
	if e := q.last(handled); e != nil && q.resetIn(e.mark.Step) != nil {
		q.addStatement(decider(q.resetIn(e.mark.Step)))
	}
}
