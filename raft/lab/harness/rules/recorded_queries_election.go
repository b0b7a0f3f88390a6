package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file has the queries about elections, and about a leader's heartbeats.

// tookOffice asks why the server acted as leader: because it had made itself leader, or although it had not.
func tookOffice(q *chainBuilder) {
	state, term := q.valueAt(q.event.server, q.officeVar(), q.before), q.valueAt(q.event.server, termVar, q.before)
	changedAfterTerm := state != nil && term != nil && state.Seq > term.Step.End
	if changedAfterTerm && !isFollower(state) {
		q.whyElected(state, term)
		return
	}
	if state != nil && term != nil && state.Step == term.Step && q.addOldCount(state, term) {
		return
	}
	q.consider(stateVar)
	switch q.event.kind {
	case started:
		resultOf("Start")(q)
	case sent:
		q.addLateReadOfTerm()
		q.addGuard(q.event.mark.Message.Execution(), q.officeVar())
		sendingLoop(q)
	default:
		resultOf("GetState")(q)
	}
	q.addWrite(term)
}

// addLateReadOfTerm adds the line that read the term of the event's request, if the server had checked its role, and
// has then stepped down before that read.
func (q *chainBuilder) addLateReadOfTerm() {
	read := fieldOf(q.event, termField).Value()
	for read != nil && (read.Variable == nil || read.IsWrite()) {
		read = read.Source().Value()
	}
	if read == nil || read.Variable.Name != q.roles[termVar] {
		return
	}
	e := read.Ref.Execution()
	guards := guardsOf(q.event.mark.Message.Execution())
	check := slices.IndexFunc(guards, func(g *record.Execution) bool { return q.dependsOn(g.Result(0), q.officeVar()) })
	if e == nil || check < 0 {
		return
	}
	state, term := q.valueAt(q.event.server, q.officeVar(), e.Seq), read.Variable.Before(e.Seq)
	if state != nil && term != nil && guards[check].Seq < min(state.Seq, term.Seq) {
		q.addCause(e.Line, fmt.Sprintf("read `%s` after the server had stepped down; check the role again "+
			"before this line", read.Text))
		q.chain[len(q.chain)-1].Code.Line = read.Line // a literal can span several lines
		q.addWrite(state)
	}
}

// tookOfficeThen is tookOffice for a stall, which has gone on after the event.
func tookOfficeThen(q *chainBuilder) {
	q.before = endOf(q.event.mark)
	tookOffice(q)
}

// notElected asks why a candidate with enough votes did not become leader, or did not act as one.
func notElected(q *chainBuilder) {
	leads := q.takesOffice()
	ran := q.ranBetween(q.event.at-handOver, q.event.at+maxTakeOverTime)
	if lastOf(ran, leads) != nil {
		notSending(q.event.at + reactionTime)(q)
		return
	}
	if q.addEarlyCount() {
		return
	}
	// A count from before this vote was right to find no majority, and the ticker was right to start no election.
	elections := leadingTo(q.sends(requestVote))
	ran = slices.DeleteFunc(ran, func(e *record.Execution) bool {
		return e.Seq <= q.event.mark.Seq || e.IsDecision() && skippedBy(e.Decision(), elections) != nil
	})
	q.addCountFromZero(blocker(q.ranFor(q.event), leads))
	if !q.addBlocker(q.ranFor(q.event), leads) && !q.addBlocker(ran, leads) {
		q.whyUnchanged(q.officeVar(), q.event)
		// The check for a higher term also skips a write of that variable, but only to become a follower.
		q.chain = slices.DeleteFunc(q.chain, func(r Remark) bool {
			e := r.Line.Execution()
			return !r.isPlace && e != nil && e.IsDecision() && q.dependsOn(e.Result(0), termVar)
		})
	}
}

// takesOffice selects the statements with which a server makes itself leader.
func (b *recordingBuilder) takesOffice() siteFilter {
	setters := leadingTo(assigns(b.roles[b.officeVar()]))
	passesOwnID := func(o *record.Operand) bool { return isOwnID(o) && (o.Parent == nil || o.Parent.Kind == record.Call) }
	return func(s *record.Site) bool {
		distance, sets := setters[s]
		if b.officeVar() == leaderVar { // many lines use the own ID, so only the write itself or its setter counts
			return sets && distance <= 1 && s.Has(passesOwnID)
		}
		return sets && s.Has(meansLeader)
	}
}

// keptTerm asks why the server did not adopt a term. If it refused a vote, the answer is the first condition that
// skipped a write. The lines behind that condition are left out, because they usually compare the logs correctly.
func keptTerm(q *chainBuilder) {
	term, ran := q.valueAt(q.event.server, termVar, endOf(q.event.mark)), q.ranFor(q.event)
	writes, elections := leadingTo(assigns(q.roles[termVar])), leadingTo(q.sends(requestVote))
	i := slices.IndexFunc(ran, func(e *record.Execution) bool {
		// If a loop handles the request, the ticker may have skipped an election meanwhile.
		return e.IsDecision() && skippedBy(e.Decision(), writes) != nil && skippedBy(e.Decision(), elections) == nil
	})
	isRefusal := q.event.is(handled, requestVote) && !q.event.reply.yes
	if term != nil && q.event.isDelivery() && term.Int >= q.event.receivedTerm() { // the variable has that term
		q.addNearby(handling(termVar))
		return
	}
	if !isRefusal || term == nil || i < 0 {
		handling(termVar)(q)
		lastWrite(termVar)(q)
		return
	}
	stayed := fmt.Sprintf(", so %s stayed %s", term.Variable.Name, valueText(term))
	q.add(ran[i].Line, q.statementText(ran[i])+stayed).isPlace = true
	q.add(lastOuterLine(q.event.mark.Step), "reached this line"+q.whileHandling(q.event.mark.Step)).isPlace = true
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
	q.addGuard(q.event.mark.Message.Execution(), q.officeVar())
}

// campaignedAsLeader is like campaigned, for a server that was the leader.
func campaignedAsLeader(q *chainBuilder) {
	guards := guardsOf(q.event.mark.Message.Execution())
	checksRole := slices.ContainsFunc(guards, func(g *record.Execution) bool {
		return q.dependsOn(g.Result(0), q.officeVar())
	})
	first := len(q.chain)
	campaigned(q)
	if !checksRole && len(q.chain) > first {
		q.chain[first].Text += ", and no condition checked whether the server leads"
		q.chain[first].isCause, q.chain[first].condition = true, nil
	}
}

// timedOut asks why the event, an accepted request, did not prevent an election.
func timedOut(election *event) query {
	return func(q *chainBuilder) {
		ran := q.ranFor(q.event)
		if lastOf(ran, q.resetsTimer) == nil {
			q.addBlocker(ran, q.resetsTimer)
			q.addHandler(ran, "without resetting the election timer")
		}
		first, sinceRequest := len(q.chain), election.at-q.event.at
		q.event = election
		campaigned(q)
		if first == 0 && len(q.chain) > 0 && isBeforeTimeout(q.chain[0], sinceRequest) {
			q.chain[0].Text += ", although the timeout had not elapsed"
			q.chain[0].isCause, q.chain[0].condition = true, nil
		}
	}
}

// isBeforeTimeout reports whether a remark's condition has read a deadline in the future, or a server's timeout that is
// longer than the time since the timer was reset.
func isBeforeTimeout(r Remark, sinceReset time.Duration) bool {
	var now time.Time
	var times []time.Time
	for _, v := range flowInto(r.condition) {
		switch data := v.Data.(type) {
		case time.Duration:
			if v.Variable != nil && data > sinceReset+handOver {
				return true
			}
		case time.Time:
			if v.Kind == record.Call && v.Name == "Now" {
				now = data
			} else {
				times = append(times, data)
			}
		}
	}
	return !now.IsZero() && slices.ContainsFunc(times, now.Before)
}

// addHandler adds the head of the function that has handled the event's request, for a statement that it lacks.
func (q *chainBuilder) addHandler(ran []*record.Execution, how string) {
	if len(ran) > 0 {
		r := q.add(ran[0].Line, fmt.Sprintf("handled %v from S%d %s", q.event.args.kind, q.event.peer, how))
		r.Code, r.isPlace = codeAt(&ran[0].Function[0]), true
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
		if q.addLongSleep(until) {
			return
		}
		q.addWaitingHeartbeat(until)
		// An election leads to heartbeats too, but a leader is right not to start one.
		heartbeats, elections := leadingTo(q.sends(appendEntries)), leadingTo(q.sends(requestVote))
		ran := slices.DeleteFunc(q.ranBetween(q.event.at+handOver, until), func(e *record.Execution) bool {
			return e.IsDecision() && elections[skippedBy(e.Decision(), heartbeats)] > 0
		})
		if len(ran) > 0 {
			q.before = ran[len(ran)-1].Seq
		}
		q.whyIdle(ran, q.sends(appendEntries), named(q.offender, q.roles[q.officeVar()]).Before(q.before))
	}
}

// addLongSleep adds the line at which a loop that sends heartbeats has slept from the event until past a time, and
// reports whether there is one.
func (q *chainBuilder) addLongSleep(until time.Duration) bool {
	// A loop that sends heartbeats only by way of an election is right to sleep long.
	heartbeats, elections := leadingTo(q.sends(appendEntries)), leadingTo(q.sends(requestVote))
	isHeartbeat := func(s *record.Site) bool {
		_, sends := heartbeats[s]
		_, isElection := elections[s]
		return sends && !isElection
	}
	hasGoneOn := map[record.ID]bool{} // by call, because the loops of earlier terms may still run
	for _, e := range slices.Backward(q.ranBetween(q.event.at-maxTimeout, until)) {
		isStillThere := !hasGoneOn[e.CalledBy]
		hasGoneOn[e.CalledBy] = true
		if !isStillThere || !calls("Sleep")(e.Site) || e.At > q.event.at+handOver {
			continue
		}
		line := e
		if call := e.CalledBy.Execution(); call != nil && e.Caller != nil && e.InFunction(isHeartbeat) == nil {
			line = call // the skeleton's ticker sleeps in a helper
		}
		if line.InFunction(isHeartbeat) != nil && (line == e || !hasGoneOn[line.CalledBy]) {
			q.addCause(line.Line, "slept here for more than "+millis(until-e.At))
			return true
		}
	}
	return false
}

// sendingLoop asks for the line of callInLoop.
func sendingLoop(q *chainBuilder) { q.why(q.callInLoop()) }

// callInLoop returns the nearest call that led to the event's request from a function that sleeps or waits, or nil.
func (q *chainBuilder) callInLoop() *record.Execution {
	for e := q.event.mark.Message.Execution(); e != nil; e = e.CalledBy.Execution() {
		if e.InFunction(waits) != nil {
			return e
		}
	}
	return nil
}

// sends selects the statements that send a kind of request.
func (b *recordingBuilder) sends(rpc rpcKind) siteFilter {
	e := lastEvent(b.history, func(e *event) bool { return e.is(sent, rpc) })
	return func(s *record.Site) bool {
		hasSent := e != nil && s == e.mark.Step.Last.Site
		return hasSent || calls("Call")(s) && strings.Contains(s.Text, "."+rpc.String())
	}
}
