package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// This file has the queries about replicating, committing and applying entries.

// misstatedLog asks for the field in which the event's request differs from its sender's log, if there is one.
func misstatedLog(q *chainBuilder) {
	e := q.stepOfCall(q.event, sent)
	line := fieldOf(e, logTermField).Execution()
	if line == nil {
		return
	}
	if e.args.index == 0 && e.args.rawTerm > 0 { // no entry has that index
		q.addField(e, logTermField)
		return
	}
	log, isNumbered := q.logAt(e.server, line.Seq)
	if !isNumbered {
		return
	}
	index := e.args.index
	understates := e.args.kind == requestVote && index < log.lastIndex() // a leader may name any of its entries
	switch {
	case index > log.lastIndex() || understates:
		q.addField(e, indexField)
	case index > log.first && log.termAt(index) != e.args.logTerm: // the first element may be a dummy with any term
		q.addField(e, logTermField)
	}
}

// rejected asks the follower why it rejected a request that matched its log. Any other rejection is correct, so the
// question then goes to the leader.
func rejected(q *chainBuilder) {
	misstatedLog(q)
	if q.matches() {
		refused(q)
		return
	}
	notContinued(q)
}

// matches reports whether the event's server had the entry that precedes those of the request.
func (q *chainBuilder) matches() bool {
	e := q.event
	if !e.is(handled, appendEntries) {
		return false
	}
	log, isNumbered := q.logAt(e.server, e.mark.Seq)
	return e.args.index == 0 || isNumbered && log.termAt(e.args.index) == e.args.logTerm
}

// notContinued asks what the leader made of a reply like the event's.
func notContinued(q *chainBuilder) {
	q.offender = q.server(int(q.event.peer))
	reply := lastEvent(q.history, func(e *event) bool {
		isAlike := e.args == q.event.args && e.reply == q.event.reply
		return e.kind == replied && e.peer == q.event.server && isAlike
	})
	if reply != nil {
		q.whyUnchanged(nextVar, reply)
	}
	sentField(indexField)(q)
}

// backedUp asks for the line that last lowered nextIndex, unless the requests misstate the leader's log.
func backedUp(q *chainBuilder) {
	misstatedLog(q)
	for _, w := range q.writes(nextVar) {
		follower := q.event.server
		if w.Previous != nil && q.elementOf(nextVar, w, follower) < q.elementOf(nextVar, w.Previous, follower) {
			q.addWrite(w)
			return
		}
	}
	notContinued(q)
}

// lostEntries asks for the write that last shortened the log, unless the entry in question was still there.
func lostEntries(q *chainBuilder) {
	truncates := func(w *record.Write) bool {
		shortens := !w.Initial && w.Previous != nil && w.Len < w.Previous.Len
		return shortens && !q.stepWrites(w.Step, snapshotVar) // a snapshot is right to shorten the log
	}
	writes := q.writes(logVar)
	if q.matches() {
		refused(q)
	} else if i := slices.IndexFunc(writes, truncates); i >= 0 {
		q.whyWritten(writes[i])
	}
	lastWrite(logVar)(q)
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
		if commit == nil || q.indexIn(commitVar, commit) >= index {
			from := cmp.Or(commit, &record.Write{At: e.at})
			ran := slices.DeleteFunc(q.ranBetween(from.At, from.At+reactionTime), func(e *record.Execution) bool {
				return e.ID < from.ID
			})
			q.addUselessSend(ran)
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

// addUselessSend adds the reason why the last send of an ApplyMsg could not deliver a command, if there is one.
func (q *chainBuilder) addUselessSend(ran []*record.Execution) {
	for _, e := range slices.Backward(ran) {
		message := applyMessage(e)
		if message == nil {
			continue
		}
		isSet := func(name string) bool {
			field := reflect.ValueOf(message.Data).FieldByName(name)
			return field.Kind() == reflect.Bool && field.Bool()
		}
		hasFlag := reflect.ValueOf(message.Data).FieldByName("CommandValid").IsValid()
		channel := message.Parent.Children[0]
		if value := e.ValueOf(channel); value != nil && isNilChannel(value.Data) && q.firstStep() != nil {
			q.addCause(lastOuterLine(q.firstStep()), fmt.Sprintf("ended without storing applyCh, so the channel `%s` is nil",
				channel.Text))
			q.add(e.Line, "waits forever to send on that nil channel").isPlace = true
		} else if hasFlag && !isSet("CommandValid") && !isSet("SnapshotValid") {
			q.addCause(e.Line, "sent an ApplyMsg whose CommandValid is false, which the service ignores")
		}
		return
	}
}

func isNilChannel(data any) bool {
	v := reflect.ValueOf(data)
	return v.Kind() == reflect.Chan && v.IsNil()
}

// applier asks for the ApplyMsgs in the evidence.
func applier(q *chainBuilder) {
	for _, e := range slices.Backward(q.evidence) {
		if message := q.sendOf(&e); e.isApply() && message != nil {
			send := message.Ref.Execution()
			q.add(send.Line, fmt.Sprintf("sent index %d to the service", e.index)).isNearby = true
			q.addGuard(send)
			other := q.newChain(send.Step.Server, send.Seq)
			other.consider(logVar, appliedVar)
			q.reads = append(q.reads, other.reads...)
		}
	}
}

// overtaken asks whether the goroutine that applied the event's index has overtaken one with a lower index.
// Several senders alone prove nothing, because they may take turns under a lock.
func overtaken(q *chainBuilder) {
	message := q.sendOf(q.event)
	if q.event.kind != applied || message == nil {
		return
	}
	send := message.Ref.Execution()
	ran, start := q.ranBetween(send.At-longWait, q.event.at+handOver), send.Step.Origin
	senders := map[record.ID]bool{}
	for _, e := range ran {
		if applyMessage(e) != nil {
			senders[goroutineOf(e)] = true
		}
	}
	// The other goroutine has either not sent anything yet, or its message was ready.
	isEarlierSibling := func(e *record.Execution) bool {
		return start != nil && e.Site == start.Site && e.ID < start.ID && send.At-e.At < 2*handOver && !senders[e.ID]
	}
	missing := q.firstMissingIndex()
	hasMissing := func(e *record.Execution) bool {
		return slices.ContainsFunc(e.Values(), func(v *record.Value) bool { return isApplyMsgFor(v, missing) })
	}
	if !slices.ContainsFunc(ran, isEarlierSibling) && (len(senders) < 2 || !slices.ContainsFunc(ran, hasMissing)) {
		return
	}
	const several = "one of several goroutines that send on applyCh, in no fixed order"
	if start != nil && q.whileHandling(send.Step) == "" {
		q.addCause(*start, "started "+several)
	} else { // the goroutine exists for an RPC, so the line that started it is right
		q.addCause(send.Line, fmt.Sprintf("sent index %d from %s", q.event.index, several))
	}
}

// firstMissingIndex returns the index that was due when the server applied the event's.
func (q *chainBuilder) firstMissingIndex() int {
	if previous := q.evidence[0]; len(q.evidence) > 1 {
		return previous.index + 1
	}
	return 1
}

// goroutineOf identifies the goroutine of an execution, by the go statement or the RPC that started it.
func goroutineOf(e *record.Execution) record.ID { return outermostCall(e).CalledBy }

// sendOf returns the ApplyMsg of an event in which a server applied something, or nil.
func (b *recordingBuilder) sendOf(apply *event) *record.Value {
	server := b.server(int(apply.server))
	for e := range record.Executions(apply.mark.Seq) {
		if e.Step.Server != server {
			continue
		}
		if message := applyMessage(e); message != nil && isApplyMsgFor(message, apply.index) {
			return message
		}
	}
	return nil
}

// isApplyMsgFor reports whether a value is an ApplyMsg with the command or the snapshot for an index.
func isApplyMsgFor(v *record.Value, index int) bool {
	message := reflect.ValueOf(v.Data)
	if message.Kind() != reflect.Struct || message.Type().Name() != "ApplyMsg" {
		return false
	}
	return slices.ContainsFunc([]string{"CommandIndex", "Index", "SnapshotIndex"}, func(name string) bool {
		field := message.FieldByName(name)
		return field.CanInt() && field.Int() == int64(index)
	})
}

// appliesCommands selects the statements that build an ApplyMsg for a command.
func appliesCommands(s *record.Site) bool {
	isApplyMsg := func(o *record.Operand) bool {
		return o.Kind == record.Literal && strings.Contains(o.Text, "ApplyMsg{")
	}
	isForSnapshot := func(o *record.Operand) bool { return strings.Contains(strings.ToLower(o.Text), "snapshotvalid") }
	return assigns("CommandIndex")(s) || s.Has(isApplyMsg) && !s.Has(isForSnapshot)
}

// misplaced asks why a command was not applied at the index that Start returned. Start was right if the leader sent
// commands at such indexes, and if they grew in step with its log.
func misplaced(q *chainBuilder) {
	if q.confirmed&assumeIndexes == 0 || q.isStartOutOfStep {
		leader := q.newChain(q.server(int(q.lastStart.server)), q.before)
		resultOf("Start")(leader)
		q.chain = append(q.chain, leader.chain...)
	}
	applier(q)
}
