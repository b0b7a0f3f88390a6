package rules

import (
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// sends selects the statements that send a kind of request.
func (b *recordingBuilder) sends(rpc rpcKind) siteFilter {
	e := lastEvent(b.history, func(e *event) bool { return e.is(sent, rpc) })
	return func(s *record.Site) bool {
		return e != nil && s == e.mark.Step.Last.Site || calls("Call")(s) && strings.Contains(s.Text, "."+rpc.String())
	}
}

// notSent adds the condition that kept the server from sending a request, or else the line at which it waits.
func notSent(rpc rpcKind) query {
	return func(q *chainBuilder) {
		from := q.at - settleTime
		e := lastEvent(q.history, func(e *event) bool {
			return e.is(sent, rpc) && e.mark.Step.Server == q.offender && e.at <= q.at
		})
		if e != nil {
			from = max(from, e.at+MaxDelay)
		}
		ran := slices.DeleteFunc(q.ranBetween(from, q.at), excludesSelf)
		if rpc == appendEntries { // an election leads to heartbeats too, but a leader is right not to start one
			heartbeats, elections := leadingTo(q.sends(rpc)), leadingTo(q.sends(requestVote))
			ran = slices.DeleteFunc(ran, func(e *record.Execution) bool {
				return e.IsDecision() && elections[skippedBy(e.Decision(), heartbeats)] > 0
			})
		}
		if e != nil && q.addWaitingLoop(e) || q.addBlocker(ran, q.sends(rpc)) {
			return
		}
		if q.addEndedLoop(q.sends(rpc)); e != nil {
			q.addLoop(e)
		}
	}
}

func waits(s *record.Site) bool { return calls("Sleep", "Wait")(s) || s.Text == "select" }

// addWaitingLoop adds the line at which a periodic loop sent a request on its own goroutine, if Call has not returned
// since. It reports whether that is so.
func (q *chainBuilder) addWaitingLoop(request *event) bool {
	call := request.mark.Step.Last
	loop := call
	for loop.Caller != nil && loop.InFunction(waits) == nil {
		loop = callerOf(loop)
	}
	ended := func(e event) bool {
		return e.call == request.call && (e.kind == replied || e.kind == lost) && e.at <= q.at
	}
	// A goroutine that a loop starts with a function literal has the loop's Func.
	if from := call.Step.Origin; from != nil && from.Func == loop.Func || loop.InFunction(waits) == nil ||
		q.at-request.at < longWait || slices.ContainsFunc(q.history, ended) {
		return false
	}
	q.add(loop, fmt.Sprintf("was still waiting here for S%d's reply at %s", request.peer, seconds(q.at)))
	q.add(call, fmt.Sprintf("sent %v to S%d on the same goroutine", request.args.kind, request.peer))
	return true
}

// addEndedLoop adds the return statement of a goroutine that Make started and that could have reached a target.
func (q *chainBuilder) addEndedLoop(target siteFilter) {
	distances := leadingTo(target)
	leads := func(s *record.Site) bool { _, ok := distances[s]; return ok }
	for e := range record.Executions(endOfRun) {
		if from := e.Step.Origin; e.Step.Server != q.offender || e.Caller != nil || from == nil ||
			len(from.Step.Writes) == 0 || !isInMake(from.Step.Writes[0]) || e.InFunction(leads) == nil {
			continue
		}
		if e.Text == "return" {
			q.add(e.Line, "returned, which ended this goroutine")
			q.addLocalGuard(e)
		}
		return
	}
}

// sendingLoop adds the loop that led to the last request in the evidence.
func sendingLoop(q *chainBuilder) {
	if e := q.last(sent); e != nil {
		q.addLoop(e)
	}
}

// addLoop adds the nearest call that led to a request from a function that sleeps or waits.
func (q *chainBuilder) addLoop(request *event) {
	for line := request.mark.Step.Last; line.Stack != nil; {
		switch {
		case line.InFunction(waits) != nil:
			q.add(line, "sent "+request.args.kind.String()+" through `"+line.Text+"`")
			return
		case line.Caller == nil && line.Step.Origin != nil:
			line = *line.Step.Origin
		default:
			line = callerOf(line)
		}
	}
}
