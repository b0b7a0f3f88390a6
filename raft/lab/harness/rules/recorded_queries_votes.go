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
	toOffice, toElection := leadingTo(leads), leadingTo(q.sends(requestVote))
	skipsOffice := func(e *record.Execution) bool {
		return e.IsDecision() && skippedBy(e.Decision(), toOffice) != nil && skippedBy(e.Decision(), toElection) == nil
	}
	isSentOn := q.replyChannels() != nil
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
	replyChannels := q.replyChannels()
	hasReply := func(channel uintptr) bool { return slices.Contains(replyChannels, channel) }
	receivesReplies := func(e *record.Execution) bool {
		return receives(e) && slices.ContainsFunc(channelsOf(e), hasReply)
	}
	callsWait := func(e *record.Execution) bool { return calls("Wait")(e.Site) }
	polls := func(e *record.Execution) bool { return calls("Sleep")(e.Site) && q.readsReply(e.LocalGuard()) }
	return cmp.Or(last(receivesReplies), last(callsWait), last(polls))
}

// replyChannels returns the channels on which the event's step sent. The statement may have begun before the RPC, as in
// votes <- rf.ask(peer).
func (q *chainBuilder) replyChannels() (channels []uintptr) {
	for _, e := range q.event.mark.Step.Executions() {
		for call := e; call != nil; call = call.CalledBy.Execution() {
			if call.Sends {
				channels = append(channels, channelsOf(call)...)
			}
			if call.Caller == nil { // the goroutine begins here
				break
			}
		}
	}
	return channels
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
