package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// A query asks why a line ran, or why it did not, and adds the answer to a chain. This file has the queries that any
// diagnosis may ask. Those about elections, logs and restarts have files of their own.
type query func(*chainBuilder)

// queriesOf returns the queries for a violation of a rule. Those for a stall are named in progress*.go.
func queriesOf(rule Rule) []query {
	switch rule {
	case DoubleVote:
		return []query{unnamedCandidate, accepted(voteVar), lastWrite(voteVar)}
	case OldTermVote, OldAppendAccepted:
		return []query{accepted(termVar), lastWrite(termVar)}
	case StaleLogVote, LogNotChecked:
		return []query{misstatedLog, accepted(logVar)}
	case TermNotAdopted:
		return []query{keptTerm}
	case TermWentBack, ElectionInOldTerm:
		return []query{handling(termVar), lastWrite(termVar)}
	case ElectedWithoutMajority, VotesOfOtherTerms, VoteCountedTwice, TwoLeadersInTerm, StaysLeader:
		return []query{tookOffice}
	case TermNotSaved:
		return []query{overwrittenInMake, notPersisted(termVar)}
	case VoteNotSaved:
		return []query{overwrittenInMake, notPersisted(voteVar)}
	case LogNotSaved:
		return []query{misstatedLog, notPersisted(logVar)}
	case SnapshotLost:
		return []query{installedUnsaved, emptySinceRestart, lastRun(saves)}
	case LogNotCompacted:
		return []query{resultOf("Snapshot"), lastRun(saves)}
	case LogMisstated:
		return []query{misstatedLog, sentField(logTermField), sentField(indexField), lastWrite(snapshotVar)}
	case HeartbeatTruncates, OldAppendTruncates, AcknowledgedLost:
		return []query{misstatedLog, lostEntries}
	case LogWentBack:
		return []query{misstatedLog, shorterSinceRestart, lostEntries}
	case StartWaits, StartUnwritten:
		return []query{resultOf("Start")}
	case WrongTermReturned:
		return []query{returnedTerm}
	case StartIndex:
		return []query{misplaced}
	case CommitWithoutMajority:
		return []query{func(q *chainBuilder) { q.consider(matchVar) }, lastWrite(commitVar), applier}
	case AppliedUncommitted, CommitUnchecked, OldTermCommit:
		return []query{lastWrite(commitVar), applier}
	case AppliedGap:
		return []query{behindSinceRestart, overtaken, applier}
	case SnapshotContent:
		return []query{wrongSnapshot}
	case SnapshotRollback:
		return []query{lastWrite(snapshotVar), applier}
	case TooManyHeartbeats:
		return []query{sendingLoop}
	case ResendsMatched:
		return []query{sentField(indexField)}
	}
	return []query{applier}
}

// panicked asks for the line that panicked. The operand that failed has no value, so its variables are found by name.
func panicked(q *chainBuilder) {
	line := *q.recorded.Panic
	q.offender = cmp.Or(line.Step.Server, q.offender)
	r := q.add(line, "panicked"+q.whileHandling(line.Step))
	r.Code.Line, r.order = q.recorded.PanicLine, line.Step.Last.ID+1
	if e := line.Execution(); e != nil && e.Caller != nil {
		q.addStatement(e.CalledBy.Execution())
	}
	q.addGuard(line.Execution())
	for _, v := range q.offender.Variables {
		if line.Has(func(o *record.Operand) bool { return strings.Contains(o.Text, "."+shortName(v.Name)+"[") }) {
			q.addLastWrite(read{q.offender, v, q.before, nil})
		}
	}
}

// lastResult asks for the result that ended the test, if the messages show neither a violation nor a stall.
func lastResult(q *chainBuilder) {
	for e := range record.Executions(endOfRun) {
		if e.At < q.recorded.Time()-sameMoment {
			return
		}
		exits := calls("Fatal", "Fatalf", "Fatalln", "Exit")(e.Site)
		mayBeRejected := q.failure == BadState || q.failure == BadSnapshot
		if exits || mayBeRejected && applyMessage(e) != nil {
			q.why(e)
			return
		}
	}
}

func waitingHandler(q *chainBuilder) {
	if line := q.recorded.OldestHandler(); line.Stack != nil {
		q.add(line, "reached this line")
	}
}

// lastWrite asks for the last change of a variable.
func lastWrite(r role) query {
	return func(q *chainBuilder) {
		if writes := q.writes(r); len(writes) > 0 && !isInMake(writes[0]) {
			q.whyWritten(writes[0])
		}
		q.consider(r)
	}
}

// lastRun asks for the last execution of some statements.
func lastRun(selected siteFilter) query {
	return func(q *chainBuilder) {
		q.addStatement(q.lastRan(func(e *record.Execution) bool { return selected(e.Site) }))
	}
}

// resultOf asks for the last result of a method of the course's interface.
func resultOf(method string) query {
	return func(q *chainBuilder) {
		q.why(q.lastRan(func(e *record.Execution) bool { return e.Name() == method && !e.Unlocks() }))
	}
}

// returnedTerm asks for the result of the event's call of Start or GetState. If a follower's variable lacks the term of
// its own reply, the question is why that request has not changed it.
func returnedTerm(q *chainBuilder) {
	if q.event.kind == started {
		resultOf("Start")(q)
		return
	}
	resultOf("GetState")(q)
	request := lastEvent(q.history, func(e *event) bool {
		return e.server == q.event.server && e.at <= q.event.at && e.accepts(appendEntries)
	})
	term := q.valueAt(q.event.server, termVar, q.before)
	hasTerm := term != nil && term.Int+q.events.termShift >= q.event.term
	if request != nil && request.reply.term == q.event.term && !hasTerm {
		q.whyUnchanged(termVar, request)
	}
}

// handling asks what the event did to a variable.
func handling(r role) query {
	return func(q *chainBuilder) {
		if q.event.kind == stateSeen {
			resultOf("GetState")(q)
		}
		q.whyUnchanged(r, q.event)
	}
}

// sentField asks for a field of the event's request.
func sentField(position func(*layout) int) query {
	return func(q *chainBuilder) { q.addField(q.stepOfCall(q.event, sent), position) }
}

// addField adds the line that set a field of the message that an event sent. e may be nil.
func (q *chainBuilder) addField(e *event, position func(*layout) int) {
	source := fieldOf(e, position)
	v, line := source.Value(), source.Execution()
	if line == nil {
		return
	}
	name := fieldName(e, position)
	if v != nil && v.Kind == record.Param && e.kind == handled { // the reply is as the handler received it
		q.addEnd(e.mark.Step, ", and did not set "+name)
		return
	}
	message, l := structOf(e.mark.Message.Value().Data)
	text := q.recorded.TextOf(&record.Value{Data: message.Field(position(l)).Interface()})
	q.addOrigin(source, fmt.Sprintf("the message to S%d had %s %s", e.peer, name, text))
	later := slices.DeleteFunc(line.Step.Executions(), func(other *record.Execution) bool { return other.ID < line.ID })
	q.addBlocker(later, assigns(name))
}

// addOrigin adds a remark about the line that set a field, or that built its struct without it.
func (q *chainBuilder) addOrigin(field record.Ref, text string) {
	v, r := field.Value(), q.add(field.Execution().Line, text)
	r.only, r.isPlace = v, v == nil
	if v != nil && v.Line > 0 { // a literal can span several lines
		r.Code.Line = v.Line
	}
}

// accepted asks why the server accepted a request, despite a variable.
func accepted(r role) query {
	return func(q *chainBuilder) {
		e := lastEvent(q.evidence, func(e *event) bool { return e.kind == handled })
		answer := fieldOf(e, successField)
		for _, guard := range guardsOf(answer.Execution()) {
			if q.dependsOn(guard.Result(0), r) {
				q.addCondition(guard.Result(0), r)
			}
		}
		q.addField(e, successField)
		q.addGuard(answer.Execution())
	}
}

// refused asks why the server did not accept the event's request.
func refused(q *chainBuilder) {
	misstatedLog(q)
	name, answer := fieldName(q.event, successField), fieldOf(q.event, successField)
	accepts := func(s *record.Site) bool { return assigns(name)(s) && !strings.HasSuffix(s.Text, "= false") }
	if q.addBlocker(q.ranFor(q.event), accepts) {
		return
	}
	// No condition skipped a line that accepts. Some handlers accept first, and then take that back.
	if e := answer.Execution(); e != nil && e.LocalGuard() != nil && e.LocalGuard().Result(0).Data == true {
		q.addCondition(e.LocalGuard().Result(0))
	}
	q.addEnd(q.event.mark.Step, "")
	q.addField(q.event, successField)
}

// whyIdle is like whyNot, for work that a loop should have done after a write, which may be nil. If no condition
// skipped the work, then the loop has ended, was not woken, or was never started.
func (q *chainBuilder) whyIdle(ran []*record.Execution, target siteFilter, due *record.Write) {
	if done := lastOf(ran, target); done != nil { // the work has begun, so the line that has kept it from ending is another
		q.addNearby(func(q *chainBuilder) { q.why(done) })
		return
	}
	if q.addBlocker(ran, target) {
		return
	}
	loops := map[string]bool{} // the functions that lead to the work, and wait in between
	for s := range leadingTo(target) {
		loops[s.Func] = s.InFunction(waits) != nil
	}
	last := q.lastRan(func(e *record.Execution) bool { return loops[e.Func] })
	// If the loop has been waiting since before the write, then the write's function lacks the signal.
	isWaiting := last != nil && waits(last.Site)
	wasNotWoken := isWaiting && due != nil && last.ID <= due.ID
	if last != nil && !wasNotWoken {
		q.addBlocker(last.Step.Executions(), target)
		reached := q.add(last.Line, "reached this line")
		reached.isPlace, reached.isNearby = true, isWaiting
		q.addGuard(last)
	}
	uncalled := q.newChain(q.offender, q.before)
	head := uncalled.addUncalled(target)
	wasNotStarted := head != nil && loops[head.Func]
	isLeadersLoop := due != nil && q.isWriteOf(q.officeVar())(due) // an election may have to start it, not Make
	if wasNotStarted && !isLeadersLoop {
		q.addEnd(q.firstStep(), ", and did not start "+head.Name())
	}
	q.addWrite(due)
	if due != nil && !wasNotWoken && !wasNotStarted {
		q.chain[len(q.chain)-1].isNearby = true
	}
	q.addLastHeld(ran, func(s *record.Site) bool { return last == nil && s.InFunction(waits) != nil })
	q.addStatement(last)
	if len(q.chain) == 0 && len(loops) > 0 { // as in the skeleton, whose loop only sleeps
		q.why(q.lastRan(func(e *record.Execution) bool { return waits(e.Site) }))
	}
	q.chain = append(q.chain, uncalled.chain...)
}

func waits(s *record.Site) bool {
	return calls("Sleep", "Wait")(s) || s.Text == "select" || strings.HasPrefix(s.Text, "<-")
}
