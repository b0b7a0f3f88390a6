package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// A query asks why a line ran, or why it did not, and adds the answer to a chain.
type query func(*chainBuilder)

// queriesOf returns the queries for a violation of a rule. Those for a stall are named in progress.go.
func queriesOf(rule Rule) []query {
	switch rule {
	case DoubleVote:
		return []query{accepted(voteVar), lastWrite(voteVar)}
	case OldTermVote, OldAppendAccepted:
		return []query{accepted(termVar), lastWrite(termVar)}
	case StaleLogVote, LogNotChecked:
		return []query{misstatedLog, accepted(logVar)}
	case TermNotAdopted, TermWentBack, ElectionInOldTerm:
		return []query{handling(termVar), lastWrite(termVar)}
	case ElectedWithoutMajority, VotesOfOtherTerms, VoteCountedTwice, TwoLeadersInTerm, StaysLeader:
		return []query{tookOffice}
	case TermNotSaved:
		return []query{notPersisted(termVar)}
	case VoteNotSaved:
		return []query{notPersisted(voteVar)}
	case LogNotSaved:
		return []query{misstatedLog, notPersisted(logVar)}
	case SnapshotLost:
		return []query{emptySinceRestart, lastRun(saves)}
	case LogNotCompacted:
		return []query{resultOf("Snapshot"), lastRun(saves)}
	case LogMisstated:
		return []query{misstatedLog, sentField(logTermField), sentField(indexField), lastWrite(snapshotVar)}
	case HeartbeatTruncates, OldAppendTruncates, AcknowledgedLost, LogWentBack:
		return []query{misstatedLog, lostEntries}
	case StartWaits, StartUnwritten:
		return []query{resultOf("Start")}
	case StartIndex:
		return []query{misplaced}
	case AppliedUncommitted, CommitUnchecked, OldTermCommit, CommitWithoutMajority:
		return []query{lastWrite(commitVar), applier}
	case SnapshotRollback, SnapshotContent:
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
		if calls("Fatal", "Fatalf", "Fatalln", "Exit")(e.Site) || q.failure == BadState && applyMessage(e) != nil {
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
	switch v, line := source.Value(), source.Execution(); {
	case line == nil:
	case v != nil && v.Kind == record.Param && e.kind == handled:
		q.addEnd(e.mark.Step, ", and did not set "+fieldName(e, position))
	default:
		s, l := structOf(e.mark.Message.Value().Data)
		text := q.recorded.TextOf(&record.Value{Data: s.Field(position(l)).Interface()})
		r := q.add(line.Line, fmt.Sprintf("the message to S%d had %s %s", e.peer, fieldName(e, position), text))
		r.only, r.isPlace = v, v == nil
		if v != nil && v.Line > 0 {
			r.Code.Line = v.Line
		}
		q.addBlocker(slices.DeleteFunc(line.Step.Executions(), func(c *record.Execution) bool { return c.ID < line.ID }),
			assigns(fieldName(e, position)))
	}
}

// misstatedLog asks for the field in which the event's request differs from its sender's log, if there is one.
func misstatedLog(q *chainBuilder) {
	e := q.stepOfCall(q.event, sent)
	line := fieldOf(e, logTermField).Execution()
	if line == nil {
		return
	}
	first, known := q.firstIndex(e.server, line.Seq)
	switch log := q.valueAt(e.server, logVar, line.Seq); {
	case !known:
	case e.args.index >= first+int(log.Size) || e.args.kind == requestVote && e.args.index < first+int(log.Size)-1:
		q.addField(e, indexField)
	case e.args.index > first && log.Log.TermAt(e.args.index-first) != e.args.logTerm:
		q.addField(e, logTermField)
	}
}

// accepted asks why the server accepted a request, despite a variable.
func accepted(r role) query {
	return func(q *chainBuilder) {
		e := lastEvent(q.evidence, func(e *event) bool { return e.kind == handled })
		answer := fieldOf(e, successField)
		if v := answer.Value(); v != nil && v.Kind == record.Set && v.Source().Value() != nil {
			q.addCondition(v.Source().Value(), r)
		}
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
	if v := answer.Value(); v != nil && v.Kind == record.Set && v.Source().Value() != nil {
		q.addCondition(v.Source().Value())
	}
	accepts := func(s *record.Site) bool { return assigns(name)(s) && !strings.HasSuffix(s.Text, "= false") }
	if !q.addBlocker(q.ranFor(q.event), accepts) {
		if e := answer.Execution(); e != nil && e.LocalGuard() != nil && e.LocalGuard().Result(0).Data == true {
			q.addCondition(e.LocalGuard().Result(0)) // this condition chose the line that refused
		}
		q.addEnd(q.event.mark.Step, "")
		q.addField(q.event, successField)
	}
}

// matches reports whether the event's server had the entry that precedes those of the request.
func (q *chainBuilder) matches() bool {
	e := q.event
	first, known := q.firstIndex(e.server, e.mark.Seq)
	return e.is(handled, appendEntries) && (e.args.index == 0 ||
		known && q.valueAt(e.server, logVar, e.mark.Seq).Log.TermAt(e.args.index-first) == e.args.logTerm)
}

// rejected asks the follower why it rejected a request that matched its log. Any other rejection is correct, so the
// question then goes to the leader.
func rejected(q *chainBuilder) {
	misstatedLog(q)
	if q.matches() {
		refused(q)
		return
	}
	q.consider(logVar)
	notContinued(q)
}

// notContinued asks what the leader made of a reply like the event's.
func notContinued(q *chainBuilder) {
	q.offender = q.server(int(q.event.peer))
	if reply := lastEvent(q.history, func(e *event) bool {
		return e.kind == replied && e.peer == q.event.server && e.args == q.event.args && e.reply == q.event.reply
	}); reply != nil {
		q.whyUnchanged(nextVar, reply)
	}
	sentField(indexField)(q)
}

// lostEntries asks for the write that last shortened the log, unless the entry in question was still there.
func lostEntries(q *chainBuilder) {
	writes := q.writes(logVar)
	if q.matches() {
		refused(q)
	} else if i := slices.IndexFunc(writes, func(w *record.Write) bool {
		return !w.Initial && w.Previous != nil && w.Size < w.Previous.Size &&
			!slices.ContainsFunc(w.Step.Writes, q.isWriteOf(snapshotVar))
	}); i >= 0 {
		q.whyWritten(writes[i])
	}
	lastWrite(logVar)(q)
}

// tookOffice asks why the server acted as leader: because it had made itself leader, or although it had not.
func tookOffice(q *chainBuilder) {
	state, term := q.valueAt(q.event.server, stateVar, q.before), q.valueAt(q.event.server, termVar, q.before)
	if state != nil && term != nil && state.Value != firstValue(state).Value && state.Seq > term.Step.End {
		for _, guard := range guardsOf(state.Execution()) {
			if guard.Step == state.Step && guard.Has(isInequality) && !isRoutine(guard) {
				q.addCondition(guard.Result(0))
			}
		}
		q.addGuard(state.Execution())
		q.addWrite(state)
		return
	}
	q.consider(stateVar)
	switch q.event.kind {
	case started:
		resultOf("Start")(q)
	case sent:
		q.addGuard(q.event.mark.Message.Execution(), stateVar)
		sendingLoop(q)
	default:
		resultOf("GetState")(q)
	}
	q.addWrite(term)
}

func isInequality(o *record.Operand) bool {
	return slices.Contains([]string{"<", "<=", ">", ">="}, o.Kind)
}

// notElected asks why a candidate with enough votes did not become leader, or did not act as one.
func notElected(q *chainBuilder) {
	// A server becomes leader by assigning the constant that GetState compares with.
	setters := leadingTo(assigns(q.roles[stateVar]))
	leads := func(s *record.Site) bool {
		_, sets := setters[s]
		return sets && s.Has(func(o *record.Operand) bool {
			return o.Kind == record.Const && (strings.EqualFold(o.Text, "leader") ||
				inGetState(func(other *record.Operand) bool { return other.Text == o.Text }))
		})
	}
	ran := q.ranBetween(q.event.at-handOver, q.event.at+maxTakeOverTime)
	if slices.ContainsFunc(ran, func(e *record.Execution) bool { return leads(e.Site) }) {
		notSending(q.event.at + reactionTime)(q)
	} else if !q.addBlocker(q.ranFor(q.event), leads) && !q.addBlocker(ran, leads) {
		q.whyUnchanged(stateVar, q.event)
	}
}

// campaigned asks why the server started the event's election.
func campaigned(q *chainBuilder) {
	q.addGuard(q.event.mark.Message.Execution(), timerVar)
	sendingLoop(q)
	q.addGuard(q.event.mark.Message.Execution(), stateVar)
}

// timedOut asks why the event, an accepted request, did not prevent an election.
func timedOut(election *event) query {
	return func(q *chainBuilder) {
		ran := q.ranFor(q.event)
		if !slices.ContainsFunc(ran, func(e *record.Execution) bool { return q.resetsTimer(e.Site) }) {
			q.addBlocker(ran, q.resetsTimer)
			q.addEnd(q.event.mark.Step, "")
		}
		q.event = election
		campaigned(q)
	}
}

// sendingLoop asks for the nearest call that led to the event's request from a function that sleeps or waits.
func sendingLoop(q *chainBuilder) {
	for e := q.event.mark.Message.Execution(); e != nil; e = e.CalledBy.Execution() {
		if e.InFunction(waits) != nil {
			q.why(e)
			return
		}
	}
}

func notCampaigning(q *chainBuilder) {
	end := q.recorded.Time()
	q.whyIdle(q.ranBetween(end-settleTime, end), q.sends(requestVote), nil)
}

// notSending asks why a leader sent no AppendEntries from the event until a time.
func notSending(until time.Duration) query {
	return func(q *chainBuilder) {
		// An election leads to heartbeats too, but a leader is right not to start one.
		heartbeats, elections := leadingTo(q.sends(appendEntries)), leadingTo(q.sends(requestVote))
		ran := slices.DeleteFunc(q.ranBetween(q.event.at+handOver, until), func(e *record.Execution) bool {
			return e.IsDecision() && elections[skippedBy(e.Decision(), heartbeats)] > 0
		})
		if len(ran) > 0 {
			q.before = ran[len(ran)-1].Seq
		}
		q.whyIdle(ran, q.sends(appendEntries), named(q.offender, q.roles[stateVar]).Before(q.before))
	}
}

// notAnnounced asks why a follower's last request had an old leaderCommit: the leader set it so, or fell silent.
func notAnnounced(q *chainBuilder) {
	if q.recorded.Time()-q.event.at > reactionTime {
		notSending(q.event.at + reactionTime)(q)
	}
	sentField(commitField)(q)
}

// notApplied asks why the server did not commit an index after the event or, if it did, why it did not apply it.
func notApplied(index int) query {
	return func(q *chainBuilder) {
		e, commit := q.event, named(q.offender, q.roles[commitVar]).Before(endOfRun)
		if commit == nil || int(commit.Size)+max(0, q.events.indexShift) >= index {
			from := cmp.Or(commit, &record.Write{At: e.at})
			ran := slices.DeleteFunc(q.ranBetween(from.At, from.At+reactionTime), func(e *record.Execution) bool {
				return e.ID < from.ID
			})
			q.whyIdle(ran, appliesCommands, commit)
			return
		}
		if e.kind == replied { // a leader may count the replicas on another goroutine
			q.consider(matchVar)
			target := assigns(commit.Variable.Name)
			if q.whyNot(q.ranFor(e), target) || q.whyNot(q.ranBetween(e.at, e.at+reactionTime/2), target) {
				return
			}
		}
		q.whyUnchanged(commitVar, e)
	}
}

// whyIdle is like whyNot, for work that a loop should have done after a write, which may be nil. If no condition
// skipped the work, then the loop has ended, was not woken, or was never started.
func (q *chainBuilder) whyIdle(ran []*record.Execution, target siteFilter, due *record.Write) {
	leads := leadingTo(target)
	loops := map[string]bool{}
	for s := range leads {
		loops[s.Func] = s.InFunction(waits) != nil
	}
	if q.whyNot(ran, target) {
		return
	}
	last := q.lastRan(func(e *record.Execution) bool { return loops[e.Func] })
	if last != nil && (due == nil || !waits(last.Site) || last.ID > due.ID) {
		q.addBlocker(last.Step.Executions(), target)
		q.add(last.Line, "reached this line").isPlace = true
		q.addGuard(last)
	}
	uncalled := q.newChain(q.offender, q.before)
	if head := uncalled.addUncalled(target); head != nil && loops[head.Func] && len(q.offender.Variables) > 0 &&
		(due == nil || !q.isWriteOf(stateVar)(due)) {
		q.addEnd(firstValue(q.offender.Variables[0].Last).Step, ", and did not start "+head.Name())
	}
	q.addWrite(due)
	q.addLastHeld(ran, func(s *record.Site) bool { return last == nil && s.InFunction(waits) != nil })
	q.addStatement(last)
	if len(q.chain) == 0 { // as in the skeleton, whose loop only sleeps
		q.why(q.lastRan(func(e *record.Execution) bool { return waits(e.Site) }))
	}
	q.chain = append(q.chain, uncalled.chain...)
}

// applier asks for the ApplyMsgs in the evidence.
func applier(q *chainBuilder) {
	for _, e := range slices.Backward(q.evidence) {
		if message := q.sendOf(&e); e.isApply() && message != nil {
			send := message.Ref.Execution()
			q.add(send.Line, fmt.Sprintf("sent index %d to the service", e.index))
			q.addGuard(send)
			other := q.newChain(send.Step.Server, send.Seq)
			other.consider(logVar, appliedVar)
			q.reads = append(q.reads, other.reads...)
		}
	}
	if len(q.chain) == 0 {
		lastRun(appliesCommands)(q)
	}
}

// misplaced asks why a command was not applied at the index that Start returned. If the leader sent it at that index,
// then Start was right.
func misplaced(q *chainBuilder) {
	if q.confirmed&assumeIndexes == 0 {
		resultOf("Start")(q)
	}
	applier(q)
}

// notPersisted asks why a variable does not survive a restart: Make overwrites it, a change is not followed by a save,
// the save leaves it out, or it is not restored.
func notPersisted(r role) query {
	return func(q *chainBuilder) {
		writes := q.writes(r)
		restart := slices.IndexFunc(writes, isInMake)
		if !q.lostInRestart(r) {
			restart = -1
		} else if w := writes[restart]; !w.Initial && !w.Previous.Initial && w.Size < w.Previous.Size {
			q.whyWritten(w)
		}
		for _, w := range writes[restart+1:] {
			isSaved := func(e *record.Execution) bool { return e.ID >= w.ID && saves(e.Site) }
			if w.Execution() != nil && !isInMake(w) && !slices.ContainsFunc(w.Step.Executions(), isSaved) {
				if record.Sites(saves) == nil {
					lastRun(calls("Encode"))(q)
				}
				q.addStatement(decider(w.Execution()))
				q.chain = slices.DeleteFunc(q.chain, func(r Remark) bool { return r.Line == w.ID })
				q.add(w.Line, writeText(w)+q.whileHandling(w.Step)+", and no Save followed in that step").isPlace = true
				q.add(lastOuterLine(w.Step), "reached this line").isPlace = true
			}
			if !isInMake(w) {
				break
			}
		}
		if restart >= 0 {
			ran, restores := writes[restart].Step.Executions(), func(s *record.Site) bool {
				return restoring(s) && assigns(q.roles[r])(s)
			}
			if !q.addBlocker(ran, restores) && record.Sites(restores) == nil {
				lastRun(restoring)(q)
			}
			q.addWrite(writes[restart])
			q.addUncalled(restores)
		}
		lastRun(saves)(q)
		q.addWrite(named(q.offender, q.roles[r]).Before(q.before))
	}
}

// emptySinceRestart asks for the code that restores the state, if the last save passed a variable that it left empty.
func emptySinceRestart(q *chainBuilder) {
	for _, v := range q.lastRan(func(e *record.Execution) bool { return saves(e.Site) }).Values() {
		if w := v.Variable.Before(v.Ref.Execution().Seq); w != nil && w.Size == 0 && isInMake(w) && w.Previous != nil {
			lastRun(restoring)(q)
		}
	}
}

// restoring selects the statements of the function that decodes the saved state.
func restoring(s *record.Site) bool { return s.InFunction(calls("Decode")) != nil }

// saves selects the calls of the Persister's methods that save.
func saves(s *record.Site) bool {
	return s.Has(func(o *record.Operand) bool { return o.Kind == record.Call && strings.HasPrefix(o.Name, "Save") })
}

// appliesCommands selects the statements that build an ApplyMsg for a command.
func appliesCommands(s *record.Site) bool {
	return assigns("CommandIndex")(s) || s.Has(func(o *record.Operand) bool {
		return o.Kind == record.Literal && strings.Contains(o.Text, "ApplyMsg{") &&
			!s.Has(func(o *record.Operand) bool { return strings.Contains(strings.ToLower(o.Text), "snapshotvalid") })
	})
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

// sends selects the statements that send a kind of request.
func (b *recordingBuilder) sends(rpc rpcKind) siteFilter {
	e := lastEvent(b.history, func(e *event) bool { return e.is(sent, rpc) })
	return func(s *record.Site) bool {
		return e != nil && s == e.mark.Step.Last.Site || calls("Call")(s) && strings.Contains(s.Text, "."+rpc.String())
	}
}

func waits(s *record.Site) bool {
	return calls("Sleep", "Wait")(s) || s.Text == "select" || strings.HasPrefix(s.Text, "<-")
}

// resetsTimer selects the writes of the election timer. A Raft without such a variable uses a time.Timer or a channel.
func (b *recordingBuilder) resetsTimer(s *record.Site) bool {
	return assigns(b.roles[timerVar])(s) || calls("Reset")(s) || b.roles[timerVar] == "" && s.Sends
}
