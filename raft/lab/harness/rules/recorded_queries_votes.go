package rules

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file has the query about a candidate that counts its votes only after all replies. The event is the reply with
// its last vote.

// awaitsReply is like notElected, for a candidate whose request was still pending when its term ended. If it did not
// even count its votes after the event, the answer is the line at which it waited.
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
		default: // no condition has seen the vote, so none can be blamed
			q.addWaitingCall(pending)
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
