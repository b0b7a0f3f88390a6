package rules

import (
	"fmt"
	"math/bits"
	"path"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// Progress is a sequence: start an election, get votes, become leader, send entries, have them accepted, commit them,
// and apply them. For a test that waited in vain, this file finds the first step that no longer happened, and the
// condition that was evaluated instead.

// stalls lists the failures in which a test waited in vain.
var stalls = []Kind{NoLeader, NoAgreement, Stalled, Unstable}

// recent returns the events of the last settleTime.
func (b *recordingBuilder) recent() []event {
	i := slices.IndexFunc(b.history, func(e event) bool { return e.at >= b.recorded.Time()-settleTime })
	if i < 0 {
		return nil
	}
	return b.history[i:]
}

// stopped says where progress stopped, and runs the queries that show why. e may be nil.
func (q *chainBuilder) stopped(server int8, e *event, text string, queries ...query) {
	if q.offender, q.evidence = q.server(int(server)), nil; e != nil {
		q.evidence = []event{*e}
	}
	for _, query := range queries {
		query(q)
	}
	if q.stall = fmt.Sprintf("S%d %s", server, text); len(q.chain) > 0 {
		first := q.chain[0]
		if !strings.HasPrefix(first.Text, "`") {
			first.Text = first.Server + " " + first.Text
		}
		q.stall += fmt.Sprintf(": at %s:%d, %s", path.Base(first.Code.File), first.Code.Line, first.Text)
	}
}

func (q *chainBuilder) explainStall() {
	handler := q.recorded.OldestHandler()
	behind := lastEvent(q.recent(), func(e *event) bool { return e.kind == handled && q.keptOldTerm(e, endOfRun) })
	switch led := q.lastLed(); {
	case handler.Stack != nil && q.recorded.Time()-handler.Step.At > settleTime && q.idOf(handler.Step.Server) >= 0:
		q.add(handler, "has been waiting here since "+seconds(handler.Step.At))
		q.stopped(int8(q.idOf(handler.Step.Server)), nil, "has not answered a request")
	case behind != nil:
		q.stopped(behind.server, behind, fmt.Sprintf("did not adopt term %d from S%d's %v", behind.args.term,
			behind.peer, behind.args.kind), unchanged(termVar))
	case q.failure == Unstable:
	case led == 0 || q.recorded.Time()-led > settleTime:
		q.explainNoLeader()
	case q.failure != NoLeader:
		q.explainNoAgreement()
	}
}

// keptOldTerm reports whether a server's term at seq was still below that of a request that it had handled.
func (b *recordingBuilder) keptOldTerm(e *event, seq int) bool {
	w := b.valueAt(e.server, termVar, seq)
	return e.args.kind.inPaper() && w != nil && isInt(w.Variable.GoType) && w.Seq < e.mark.Seq &&
		w.Size < int64(e.args.term)
}

func (q *chainBuilder) explainNoLeader() {
	var refusal, winning *event
	votes := map[voteRequest]uint64{}
	for _, e := range q.history {
		if e.mark.Step == nil || e.at < max(q.lastLed(), q.recorded.Time()-lookBack[NoLeader]) {
			continue
		}
		if e.is(replied, requestVote) && e.reply.yes && e.peer != e.server {
			election := voteRequest{e.args.term, int(e.server)}
			if votes[election] |= 1 << e.peer; q.isMajority(bits.OnesCount64(votes[election]) + 1) {
				winning = &e
			}
		}
		// The candidate with the best log is the one that should win.
		if e.is(handled, requestVote) && !e.reply.yes && e.reply.term <= e.args.term && (refusal == nil ||
			!(entryID{e.args.index, e.args.logTerm}).olderThan(entryID{refusal.args.index, refusal.args.logTerm})) {
			refusal = &e
		}
	}
	switch {
	case winning != nil:
		q.stopped(winning.server, winning, fmt.Sprintf("got a majority of votes in term %d, but no majority "+
			"heard from it as leader", winning.args.term), notElected)
	case refusal != nil:
		q.stopped(refusal.server, refusal, fmt.Sprintf("refused S%d its vote in term %d, and no leader took over",
			refusal.peer, refusal.args.term), misreportedLog, voteKept, refused)
	default:
		for _, s := range q.servers {
			asks := func(e *event) bool { return int(e.server) == s.id && e.is(sent, requestVote) }
			if q.stall == "" && s.up && s.connected && q.refuted == 0 && lastEvent(q.recent(), asks) == nil {
				q.stopped(int8(s.id), nil, "has not asked for votes in the last "+seconds(settleTime),
					notSent(requestVote))
			}
		}
	}
}

func (q *chainBuilder) explainNoAgreement() {
	last := lastEvent(q.recent(), func(e *event) bool {
		return e.is(handled, appendEntries) && e.reply.term <= e.args.term
	})
	if last == nil {
		return
	}
	leader, wanted := last.peer, 0 // wanted is an index that the leader has had enough time to commit
	if e := lastEvent(q.history, func(e *event) bool {
		return e.kind == started && e.server == leader && e.term == last.args.term && e.at < last.at-reactionTime
	}); e != nil {
		wanted = e.index
	}
	copies := 1
	for id := range int8(len(q.servers)) {
		answers := func(e *event) bool { return e.is(handled, appendEntries) && e.server == id && e.peer == leader }
		reached := func(e *event) bool { return answers(e) && e.reply.yes && e.args.index+e.args.count >= wanted }
		switch e := lastEvent(q.recent(), answers); {
		case e == nil || e.reply.opaque || id == leader:
		case lastEvent(q.recent(), reached) != nil:
			copies++
		case !e.reply.yes:
			q.rejects = true
			q.stopped(id, e, fmt.Sprintf("rejected S%d's AppendEntries with prevLogIndex %d", leader,
				e.args.index-q.events.indexShift), notBackedUp, refused)
			return
		case q.servers[leader].match[id] < wanted:
			q.stopped(leader, q.requestOf(e),
				fmt.Sprintf("left index %d out of its last AppendEntries to S%d", wanted, id),
				sentField(entriesField), lastWrite(nextVar))
			return
		}
	}
	if q.replicates = wanted > 0 && q.isMajority(copies); q.replicates {
		q.explainNotApplied(leader, wanted)
	}
}

// explainNotApplied finds a server that has not committed or not applied an index that a majority has accepted.
func (q *chainBuilder) explainNotApplied(leader int8, index int) {
	for i := range int8(len(q.servers)) {
		id := (leader + i) % int8(len(q.servers))
		e := lastEvent(q.recent(), func(e *event) bool { return e.server == id && e.isDelivery() && e.reply.yes })
		commit := q.valueAt(id, commitVar, endOfRun)
		switch {
		case e == nil || commit == nil || q.servers[id].lastApplied >= index:
			continue
		case int(commit.Size)+q.events.indexShift < index:
			q.stopped(id, e, fmt.Sprintf("did not commit index %d, which a majority has", index), notCommitted)
		default:
			q.stopped(id, e, fmt.Sprintf("did not apply index %d, which it has committed", index), notApplied)
		}
		return
	}
}

func (b *recordingBuilder) requestOf(delivery *event) *event {
	return lastEvent(b.history, func(e *event) bool { return e.kind == sent && e.call == delivery.call })
}

// ranBetween returns the offending server's executions in a span of time, in order.
func (q *chainBuilder) ranBetween(from, to time.Duration) (all []*record.Execution) {
	for e := range record.Executions(endOfRun) {
		if e.At < from {
			break
		} else if e.Step.Server == q.offender && e.At <= to {
			all = append(all, e)
		}
	}
	slices.Reverse(all)
	return all
}

// ranAfter returns what the offending server did in response to an event, on any goroutine.
func (q *chainBuilder) ranAfter(e *event) []*record.Execution {
	return q.ranBetween(e.at, e.at+reactionTime/2)
}

// refused adds the condition because of which the server rejected the last request in the evidence.
func refused(q *chainBuilder) {
	e := q.last(handled)
	if e == nil {
		return
	}
	name, answer := fieldName(e, successField), fieldOf(e, successField).Value()
	if answer != nil && answer.Kind == record.Set && answer.Source().Value() != nil {
		q.addCondition(answer.Source().Value())
		return
	}
	accepts := func(s *record.Site) bool { return assigns(name)(s) && !strings.HasSuffix(s.Text, "= false") }
	if !q.addBlocker(e.mark.Step.Executions(), accepts) && !q.addBlocker(q.ranBetween(e.at, e.at+MaxDelay), accepts) {
		if line := fieldOf(e, successField).Execution(); line != nil && line.LocalGuard() != nil {
			q.addCondition(line.LocalGuard().Result(0))
		}
		q.addField(e, successField)
	}
}

// rejectedMatch reports whether e, which may be nil, is the rejection of an AppendEntries of the current term by a
// server whose recorded log had the entry at prevLogIndex.
func (b *recordingBuilder) rejectedMatch(e *event) bool {
	if e == nil || !e.is(handled, appendEntries) || !e.reply.no || e.reply.term > e.args.term {
		return false
	}
	first, known := b.firstIndex(e.server, e.mark.Seq)
	return known && e.args.logTerm > 0 &&
		b.valueAt(e.server, logVar, e.mark.Seq).Log.TermAt(e.args.index-first) == e.args.logTerm
}

// notBackedUp adds what the leader did with nextIndex, if the follower had rejected the same index well before.
func notBackedUp(q *chainBuilder) {
	e, follower, evidence := q.last(handled), q.offender, q.evidence
	if reply := lastEvent(q.history, func(r *event) bool {
		return r.is(replied, appendEntries) && r.server == e.peer && r.peer == e.server && !r.reply.yes &&
			r.args.term == e.args.term && r.args.index == e.args.index && r.at < e.at-reactionTime
	}); reply != nil && !q.rejectedMatch(e) {
		q.offender, q.evidence = q.server(int(reply.server)), []event{*reply}
		unchanged(nextVar)(q)
		q.offender, q.evidence = follower, evidence
	}
}

// voteKept adds the change of term during a refused RequestVote, if votedFor still named a server afterwards.
func voteKept(q *chainBuilder) {
	e := q.last(handled)
	if e == nil {
		return
	}
	term, vote := q.valueAt(e.server, termVar, e.mark.Seq), q.valueAt(e.server, voteVar, e.mark.Seq)
	if term != nil && vote != nil && term.Step == e.mark.Step && vote.Step != term.Step && !isInMake(vote) &&
		0 <= vote.Size && vote.Size < int64(len(q.servers)) && vote.Size != int64(e.peer) {
		q.add(term.Line, fmt.Sprintf("%s, but %s stayed %s", writeText(term), vote.Variable.Name, vote.Value))
	}
}

// notElected adds the condition that kept a candidate with enough votes from becoming leader, or from acting as one.
func notElected(q *chainBuilder) {
	e := q.last(replied)
	if e == nil {
		return
	}
	// A server becomes leader by assigning the constant that GetState compares with.
	setters, leads := leadingTo(assigns(q.roles[stateVar])), map[*record.Site]bool{}
	for s := range setters {
		leads[s] = s.Has(func(o *record.Operand) bool {
			return o.Kind == record.Const &&
				inGetState(func(other *record.Operand) bool { return other.Text == o.Text })
		})
	}
	ran := q.ranAfter(e)
	if slices.ContainsFunc(ran, func(e *record.Execution) bool { return leads[e.Site] }) ||
		!q.addBlocker(ran, func(s *record.Site) bool { return leads[s] }) {
		q.addBlocker(ran, q.sends(appendEntries))
	}
}

// notCommitted adds the reason why the server did not advance commitIndex after the last message in the evidence.
func notCommitted(q *chainBuilder) {
	e := lastEvent(q.evidence, (*event).isDelivery)
	if e == nil {
		return
	}
	if ack := lastEvent(q.history, func(other *event) bool {
		return other.is(replied, appendEntries) && other.server == e.server && other.reply.yes && other.args.count > 0
	}); e.kind == replied && ack != nil {
		q.addWrongMatch(ack)
	}
	ran, target := q.ranBetween(e.at-reactionTime/2, e.at+reactionTime/2), assigns(q.roles[commitVar])
	if i := slices.IndexFunc(ran, func(e *record.Execution) bool { return target(e.Site) }); i >= 0 {
		q.addStatement(ran[i])
	}
	q.addBlocker(ran, target)
	lastWrite(matchVar)(q)
}

// addWrongMatch adds the line that set matchIndex after a reply, if the follower had acknowledged another index.
func (q *chainBuilder) addWrongMatch(reply *event) {
	acked := reply.args.index + reply.args.count - q.events.indexShift
	for _, e := range reply.mark.Step.Executions() {
		for _, v := range e.Values() {
			if n, ok := v.Data.(int); ok && v.IsWrite() && v.Variable != nil && v.Variable.Name == q.roles[matchVar] {
				old := slices.ContainsFunc(flowInto(v)[1:], func(in *record.Value) bool {
					return in.Variable == v.Variable && in.Data == v.Data
				})
				if n < acked || !old && (n > acked || !reply.reply.yes) {
					q.addStatement(e)
				}
				return
			}
		}
	}
}

// notApplied adds the reason why the server did not apply an entry that is committed.
func notApplied(q *chainBuilder) {
	e := lastEvent(q.evidence, (*event).isDelivery)
	if e == nil {
		return
	}
	commit := q.valueAt(e.server, commitVar, endOfRun)
	if commit == nil || int(commit.Size)+q.events.indexShift <= q.servers[e.server].lastApplied {
		notCommitted(q)
		return
	}
	applies := func(s *record.Site) bool {
		return assigns(q.roles[appliedVar])(s) || strings.Contains(s.Text, "ApplyMsg{")
	}
	ran := slices.DeleteFunc(q.ranBetween(commit.At, commit.At+reactionTime), func(e *record.Execution) bool {
		return e.ID < commit.ID
	})
	if i := slices.IndexFunc(ran, func(e *record.Execution) bool { return applyMessage(e) != nil }); i >= 0 {
		q.addStatement(ran[i])
	}
	if w := q.valueAt(e.server, appliedVar, endOfRun); w != nil && w.Size >= commit.Size {
		q.addWrite(w)
	}
	q.addEndedLoop(applies)
	q.addBlocker(ran, applies)
	q.addWrite(commit)
}

// resetIn returns the line of a step that may have reset the election timer, or nil.
func (b *recordingBuilder) resetIn(step *record.Step) *record.Execution {
	for _, e := range step.Executions() {
		if b.resetsTimer(e.Site) {
			return e
		}
	}
	return nil
}

// resetsTimer selects the writes of the election timer. A Raft without such a variable uses a time.Timer or a channel.
func (b *recordingBuilder) resetsTimer(s *record.Site) bool {
	return assigns(b.roles[timerVar])(s) || calls("Reset")(s) || b.roles[timerVar] == "" && s.Sends
}

// confirms reports whether the recording supports a finding. It examines the guesses about timers and backtracking, and
// entries that were taken for lost because of what a candidate said about its log.
func (q *chainBuilder) confirms(f *Finding) bool {
	e := q.last(handled)
	switch f.Rule {
	case TimerResetByOld, TimerResetByRefused:
		return e != nil && q.resetIn(e.mark.Step) != nil
	case TimerNotReset, TimerNotResetByVote:
		return e != nil && e.mark.Step.Last.Execution() != nil && q.resetIn(e.mark.Step) == nil
	case TimeoutTooShort, SameTimeouts:
		// Timeouts are not to blame if a voter refuses even the best candidate because of its log.
		return !slices.ContainsFunc(q.stalled.chain, func(r Remark) bool {
			e := r.Line.Execution()
			return e != nil && e.IsDecision() && slices.ContainsFunc(decisive(e.Result(0)),
				func(v *record.Value) bool { return q.dependsOn(v, logVar) })
		})
	case ResendsMatched:
		return !q.stalled.replicates && !q.stalled.rejects
	case SlowBackup:
		return !q.stalled.replicates &&
			slices.ContainsFunc(q.writes(nextVar), func(w *record.Write) bool { return w.At > f.At-reactionTime })
	case NoBackup:
		reply := q.last(replied)
		e = lastEvent(q.history, func(e *event) bool {
			return reply != nil && e.kind == handled && e.call == reply.call
		})
		return !q.stalled.replicates && q.roles[nextVar] != "" && !q.rejectedMatch(e)
	}
	return !slices.Contains(losesEntries, f.Rule) || !q.misreportsLog(q.last(sent))
}
