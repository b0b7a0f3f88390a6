package rules

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file has the queries about a candidate's count of votes: one that is too high, too early, or waits for all
// replies.

// whyElected adds the count with which a candidate took office without a majority. state and term are the last writes
// of those variables.
func (q *chainBuilder) whyElected(state, term *record.Write) {
	if q.addOldCount(state, term) {
		return
	}
	ask := func(q *chainBuilder) {
		q.addGuard(state.Execution())
		q.addWrite(state)
	}
	// If the count was a majority, its condition was right, and an earlier line has counted too much.
	if count := q.countIn(state.Execution().Guard()); count != nil && q.isMajority(count.Data.(int)) {
		q.addNearby(ask)
	} else {
		ask(q)
	}
}

// countIn returns the count of votes in a condition, which may be nil. It is a number that was last changed by an
// increment. The result is nil if there is none.
func (q *chainBuilder) countIn(condition *record.Execution) *record.Value {
	if condition == nil {
		return nil
	}
	for _, v := range flowInto(condition.Result(0)) {
		_, isNumber := v.Data.(int)
		hasOtherRole := v.Variable != nil && slices.Contains(q.roles[:], v.Variable.Name)
		if source := v.Source().Value(); isNumber && !hasOtherRole && source != nil && source.Kind == record.Update {
			return v
		}
	}
	return nil
}

// addOldCount adds the start of an election, if the count that won it is a variable which began above one vote. It
// reports whether that is so.
func (q *chainBuilder) addOldCount(state, term *record.Write) bool {
	count := q.countIn(state.Execution().Guard())
	if count == nil || count.Variable == nil {
		return false
	}
	// Some Rafts reset the count only after they have released the lock, but always before the first reply.
	until := state.Seq
	for _, e := range q.history {
		if e.server == q.event.server && e.is(replied, requestVote) && e.args.term == term.Int {
			until = min(until, e.mark.Seq)
		}
	}
	first := count.Variable.Before(until)
	if first == nil || first.Int <= 1 {
		return false
	}
	line := term.Line
	if first.Seq > term.Seq {
		line = first.Line
	}
	q.addCause(line, fmt.Sprintf("began the election of term %d with %s = %d, which has votes of earlier terms",
		term.Int, count.Variable.Name, first.Int))
	q.addGuard(state.Execution())
	q.addWrite(state)
	return true
}

// addCountFromZero adds the line that set a count of votes to 0, if a condition, which may be nil, has found that count
// one vote short of a majority.
func (q *chainBuilder) addCountFromZero(condition *record.Execution) {
	count, start := q.countIn(condition), q.stepOfCall(q.event, sent)
	if count == nil || start == nil || q.isMajority(count.Data.(int)) || !q.isMajority(count.Data.(int)+1) {
		return
	}
	halves := func(v *record.Value) bool { return v.Kind == "/" || v.Kind == "*" }
	if !slices.ContainsFunc(flowInto(condition.Result(0)), halves) { // it may count the replies, and wait for all
		return
	}
	for _, e := range slices.Backward(q.ranBetween(start.at-handOver, q.event.at)) {
		i := slices.IndexFunc(e.Values(), func(v *record.Value) bool { return v.Kind == record.Set && v.Name == count.Name })
		if i >= 0 && e.Values()[i].Data == 0 {
			q.addCause(e.Line, fmt.Sprintf("began `%s` at 0, so that count lacks the candidate's own vote", count.Text))
		}
		if i >= 0 {
			return
		}
	}
}

// addEarlyCount adds the condition that decides about taking office, if it ran only before the event's vote had arrived
// and no other line could count again. It reports whether that is so.
func (q *chainBuilder) addEarlyCount() bool {
	start := q.stepOfCall(q.event, sent)
	if start == nil {
		return false
	}
	ran := q.ranBetween(start.at-handOver, q.event.at+maxTakeOverTime)
	toOffice, toElection := leadingTo(q.takesOffice()), leadingTo(q.sends(requestVote))
	var count *record.Execution
	for _, e := range ran {
		if e.IsDecision() && skippedBy(e.Decision(), toOffice) != nil && skippedBy(e.Decision(), toElection) == nil {
			count = e
		}
	}
	if count == nil || count.Seq > q.event.mark.Seq {
		return false
	}
	skipped := skippedBy(count.Decision(), toOffice)
	isOtherWay := func(s *record.Site) bool {
		distance, leads := toOffice[s]
		hasRun := slices.ContainsFunc(ran, func(e *record.Execution) bool { return e.Site == s })
		isBeside := s.Func != count.Func && distance == toOffice[skipped]
		return leads && (isBeside || calls(count.Name())(s) && !hasRun)
	}
	if record.Sites(isOtherWay) != nil {
		return false
	}
	q.addCause(count.Line, fmt.Sprintf("%s before the vote of S%d had arrived, and this line did not run again",
		q.statementText(count), q.event.peer))
	return true
}

// awaitsReply is like notElected, for a candidate whose request was still pending when its term ended. If it did not
// even count its votes after the event, which is the reply with its last vote, the answer is the line at which it waited.
func awaitsReply(pending *event, end time.Duration) query {
	return func(q *chainBuilder) {
		start := q.stepOfCall(q.event, sent)
		if start == nil || pending.mark.Step == nil || pending.mark.Step.Last.Stack == nil {
			notElected(q)
			return
		}
		ran := q.ranBetween(start.at-handOver, min(end, q.event.at+maxTakeOverTime))
		wait := q.waitForVotes(ran)
		switch {
		case q.hasCountedVotes(ran):
			notElected(q)
		case q.callsInTurn(requestVote):
			q.addWaitingLoop(pending)
		case wait != nil:
			q.add(wait.Line, "waited here, also after a majority had voted for it").isPlace = true
			if guard := wait.LocalGuard(); guard != nil && q.readsReply(guard) {
				q.add(guard.Line, q.statementText(guard)).isPlace = true
			}
			q.addWaitingCall(pending)
		case !q.addEarlyCount(): // no condition has seen the vote, so none can be blamed
			q.addNearby(func(q *chainBuilder) { q.addWaitingCall(pending) })
		}
	}
}

// hasCountedVotes reports whether, after the event, a line took office or a condition skipped that in response to the
// reply. Other conditions that skip it belong to the ticker, or to a goroutine of an earlier election.
func (q *chainBuilder) hasCountedVotes(ran []*record.Execution) bool {
	leads := q.takesOffice()
	// With one setter for all roles, only become(Leader) leads to office, and not every call of become.
	leading := record.Sites(leads)
	isOutermost := func(s *record.Site) bool { return leads(s) && !slices.ContainsFunc(leading, calls(s.Name())) }
	toOffice, toElection := leadingTo(isOutermost), leadingTo(q.sends(requestVote))
	skipsOffice := func(e *record.Execution) bool {
		return e.IsDecision() && skippedBy(e.Decision(), toOffice) != nil && skippedBy(e.Decision(), toElection) == nil
	}
	isSentOn := q.sendOfReply(ran) != nil
	responds := func(step *record.Step) bool {
		wasWoken := isSentOn && step.At-q.event.at <= handOver // a discarded value has no recorded source
		return step == q.event.mark.Step || wasWoken || slices.ContainsFunc(step.Executions(), q.readsReply)
	}
	return slices.ContainsFunc(ran, func(e *record.Execution) bool {
		return e.Seq > q.event.mark.Seq && (leads(e.Site) || skipsOffice(e) && responds(e.Step))
	})
}

// waitForVotes returns the last execution at which an election's code waited for the event's reply and others, or nil.
// How the reply was passed on tells how: on a channel, by a WaitGroup or a Cond, or in a variable that a loop polls.
func (q *chainBuilder) waitForVotes(ran []*record.Execution) *record.Execution {
	inElection := leadingTo(q.takesOffice())
	maps.Copy(inElection, leadingTo(q.sends(requestVote)))
	isInElection := func(call *record.Stack) bool {
		return call != nil && call.InFunction(func(s *record.Site) bool { _, ok := inElection[s]; return ok }) != nil
	}
	last := func(waits func(*record.Execution) bool) *record.Execution {
		for _, e := range slices.Backward(ran) {
			if waits(e) && (isInElection(e.Stack) || isInElection(e.Caller)) {
				return e
			}
		}
		return nil
	}
	send := q.sendOfReply(ran)
	collects := func(e *record.Execution) bool { return receivesFrom(e, send) }
	callsWait := func(e *record.Execution) bool { return calls("Wait")(e.Site) }
	polls := func(e *record.Execution) bool { return calls("Sleep")(e.Site) && q.readsReply(e.LocalGuard()) }
	// With a channel for each peer, the election may wait at another one than the reply's.
	collectsInOrder := func(e *record.Execution) bool { return receives(e) && send != nil && e.Func == send.Func }
	return cmp.Or(last(collects), last(callsWait), last(polls), last(collectsInOrder))
}

// sendOfReply returns the send that passed the event's reply on to the election, or nil. A wrapper with a timeout
// receives the reply from another goroutine first, so its own send counts instead.
func (q *chainBuilder) sendOfReply(ran []*record.Execution) *record.Execution {
	send := lastSendOf(q.event.mark.Step.Last.Execution(), ran)
	if i := slices.IndexFunc(ran, func(e *record.Execution) bool { return receivesFrom(e, send) }); i >= 0 {
		return cmp.Or(lastSendOf(ran[i], ran[i:]), send)
	}
	return send
}

// lastSendOf returns the last send in the goroutine of a line, or nil. line may be nil.
func lastSendOf(line *record.Execution, ran []*record.Execution) *record.Execution {
	for _, e := range slices.Backward(ran) {
		if line != nil && e.Sends && goroutineOf(e) == goroutineOf(line) {
			return e
		}
	}
	return nil
}

// receivesFrom reports whether an execution receives from the channel of a send, which may be nil.
func receivesFrom(e, send *record.Execution) bool {
	isOfSend := func(channel uintptr) bool { return slices.Contains(channelsOf(send), channel) }
	return receives(e) && slices.ContainsFunc(channelsOf(e), isOfSend)
}

// channelsOf returns the addresses of the channels that an execution used.
func channelsOf(e *record.Execution) (channels []uintptr) {
	for _, v := range e.Values() {
		if data := reflect.ValueOf(v.Data); data.Kind() == reflect.Chan {
			channels = append(channels, data.Pointer())
		}
	}
	return channels
}

// receives reports whether an execution receives from a channel, also in a select or a range clause.
func receives(e *record.Execution) bool {
	rangesOverChannel := strings.Contains(e.Text, " range ") && channelsOf(e) != nil
	return !e.Sends && (strings.Contains(e.Text, "<-") || e.Text == "select" || rangesOverChannel)
}

// readsReply reports whether a line, which may be nil, used a value that the event's step had written or sent.
func (q *chainBuilder) readsReply(line *record.Execution) bool {
	isFromReply := func(v *record.Value) bool {
		source := v.Source().Execution()
		return source != nil && source.Step == q.event.mark.Step
	}
	return slices.ContainsFunc(line.Values(), func(v *record.Value) bool {
		return slices.ContainsFunc(flowInto(v), isFromReply)
	})
}
