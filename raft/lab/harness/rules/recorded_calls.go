package rules

import (
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file has the queries about a call that holds up others, as when a server calls its peers in turn.

// waitsInLoop asks for the call that sent the event's request, and for the line of the loop that waits for it.
func waitsInLoop(q *chainBuilder) {
	if step := q.event.mark.Step; step != nil && step.Last.Stack != nil {
		q.addWaitingLoop(q.event)
	}
}

func (q *chainBuilder) addWaitingLoop(request *event) {
	call := request.mark.Step.Last
	line := call
	for line.Caller != nil && line.InFunction(isLoop) == nil {
		line = callerOf(line)
	}
	if line.Site != call.Site && line.InFunction(isLoop) != nil {
		q.add(line, "waited here, so its loop did not reach the next server").isPlace = true
	}
	q.addWaitingCall(request)
}

func (q *chainBuilder) addWaitingCall(request *event) {
	q.add(request.mark.Step.Last, "waited for the reply of "+q.nameOf(q.server(int(request.peer)))).isPlace = true
}

// isLoop selects range loops, and the conditions that compare an index with the number of peers.
func isLoop(s *record.Site) bool {
	return strings.HasPrefix(s.Text, "for ") || strings.Contains(s.Text, " < ") && strings.Contains(s.Text, "peers")
}

// addWaitingHeartbeat adds the AppendEntries for which the offender was waiting at a time, if that call holds up
// others: because the server calls its peers in turn, or waits for all replies before its next round.
func (q *chainBuilder) addWaitingHeartbeat(at time.Duration) {
	leader := int8(q.idOf(q.offender))
	isWaiting := func(e *event) bool {
		return e.server == leader && e.is(sent, appendEntries) && e.at < at-longWait && isPending(q.history, e, at)
	}
	waiting := lastEvent(q.history, func(e *event) bool { return isOfAwaitedGroup(e) && isWaiting(e) })
	if waiting != nil {
		line := waiting.mark.Step.Origin.Step.Last
		q.add(line, "waited here for all replies, so the next round did not begin").isPlace = true
		q.addWaitingCall(waiting)
	} else if waiting = lastEvent(q.history, isWaiting); waiting != nil && q.callsInTurn(appendEntries) {
		q.addWaitingLoop(waiting)
	}
}

// isOfAwaitedGroup reports whether an event's goroutine was started by one that went on to wait for a sync.WaitGroup.
func isOfAwaitedGroup(e *event) bool {
	origin := e.mark.Step.Origin
	if origin == nil || origin.Step.Last.Stack == nil {
		return false
	}
	line := origin.Step.Last
	group, waits := strings.CutSuffix(line.Text, ".Wait()")
	// A sync.Cond has Wait too, but neither of these methods.
	addsToGroup := func(s *record.Site) bool {
		return strings.HasPrefix(s.Text, group+".Add(") || strings.HasPrefix(s.Text, group+".Go(")
	}
	return waits && line.InFunction(addsToGroup) != nil
}

// callsInTurn reports whether a goroutine has gone from one peer's reply straight to a request for another peer.
func (b *recordingBuilder) callsInTurn(rpc rpcKind) bool {
	repliedBy := map[*record.Step]int8{}
	return slices.ContainsFunc(b.history, func(e event) bool {
		if e.is(replied, rpc) && e.mark.Step != nil {
			repliedBy[e.mark.Step] = e.peer
		}
		peer, followsReply := repliedBy[e.mark.Step]
		return e.is(sent, rpc) && followsReply && peer != e.peer
	})
}
