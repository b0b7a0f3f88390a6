package rules

import (
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file has the queries about elections, and about a leader's heartbeats.

// tookOffice asks why the server acted as leader: because it had made itself leader, or although it had not.
func tookOffice(q *chainBuilder) {
	state, term := q.valueAt(q.event.server, stateVar, q.before), q.valueAt(q.event.server, termVar, q.before)
	changedAfterTerm := state != nil && term != nil && state.Seq > term.Step.End
	if changedAfterTerm && !isFollower(state) {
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

// notElected asks why a candidate with enough votes did not become leader, or did not act as one.
func notElected(q *chainBuilder) {
	setters := leadingTo(assigns(q.roles[stateVar]))
	leads := func(s *record.Site) bool {
		_, sets := setters[s]
		return sets && s.Has(meansLeader)
	}
	ran := q.ranBetween(q.event.at-handOver, q.event.at+maxTakeOverTime)
	if lastOf(ran, leads) != nil {
		notSending(q.event.at + reactionTime)(q)
		return
	}
	if !q.addWaitingCounter(leads) && !q.addBlocker(q.ranFor(q.event), leads) && !q.addBlocker(ran, leads) {
		q.whyUnchanged(stateVar, q.event)
	}
}

// meansLeader reports whether an operand is the constant for a leader, which has that name or is used by GetState.
func meansLeader(o *record.Operand) bool {
	if o.Kind != record.Const {
		return false
	}
	isSame := func(other *record.Operand) bool { return other.Text == o.Text }
	return strings.EqualFold(o.Text, "leader") || inGetState(isSame)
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
		if lastOf(ran, q.resetsTimer) == nil {
			q.addBlocker(ran, q.resetsTimer)
			q.addEnd(q.event.mark.Step, "")
		}
		q.event = election
		campaigned(q)
	}
}

// resetsTimer selects the writes of the election timer. A Raft without such a variable uses a time.Timer or a channel.
func (b *recordingBuilder) resetsTimer(s *record.Site) bool {
	signalsTicker := b.roles[timerVar] == "" && s.Sends
	return assigns(b.roles[timerVar])(s) || calls("Reset")(s) || signalsTicker
}

func notCampaigning(q *chainBuilder) {
	end := q.recorded.Time()
	q.whyIdle(q.ranBetween(end-settleTime, end), q.sends(requestVote), nil)
}

// notSending asks why a leader sent no AppendEntries from the event until a time.
func notSending(until time.Duration) query {
	return func(q *chainBuilder) {
		q.addWaitingHeartbeat(until)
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

// sendingLoop asks for the nearest call that led to the event's request from a function that sleeps or waits.
func sendingLoop(q *chainBuilder) {
	for e := q.event.mark.Message.Execution(); e != nil; e = e.CalledBy.Execution() {
		if e.InFunction(waits) != nil {
			q.why(e)
			return
		}
	}
}

// sends selects the statements that send a kind of request.
func (b *recordingBuilder) sends(rpc rpcKind) siteFilter {
	e := lastEvent(b.history, func(e *event) bool { return e.is(sent, rpc) })
	return func(s *record.Site) bool {
		hasSent := e != nil && s == e.mark.Step.Last.Site
		return hasSent || calls("Call")(s) && strings.Contains(s.Text, "."+rpc.String())
	}
}
