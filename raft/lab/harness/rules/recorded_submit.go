package rules

import (
	"cmp"
	"fmt"
	"slices"

	"tabraft/raft/lab/harness/record"
)

// explainSubmit diagnoses a call of an rsm's Submit that still waits, although its server has had the time to end the
// wait. It reports whether there is such a call.
func (b *recordingBuilder) explainSubmit() bool {
	submits := b.recorded.Submits()
	slices.SortFunc(submits, func(x, y record.Submit) int { return cmp.Compare(x.Line.ID, y.Line.ID) })
	for _, call := range submits {
		id := b.idOf(call.Server)
		e, reason := b.endOfWaiting(id, call)
		if e == nil || b.recorded.Time()-e.at < reactionTime {
			continue
		}
		text := fmt.Sprintf("server %d has not returned from Submit, which was called at %s; %s at %s",
			id, seconds(call.Since), reason, seconds(e.at))
		b.submit = &Finding{Label: LabelStalled, Server: id, Hints: []string{}, Text: text}
		q := b.newChain(call.Server, endOfRun)
		q.answer(func(q *chainBuilder) {
			q.add(call.Line, "is still in Submit, at this line").isPlace = true
			q.addGuard(call.Line.Execution())
		})
		return true
	}
	return false
}

// endOfWaiting returns the first event after which a call of Submit had nothing left to wait for, and a clause that
// describes it. The event is nil if the call may be right to wait, as on a leader that is cut off.
func (b *recordingBuilder) endOfWaiting(id int, call record.Submit) (*event, string) {
	// Below a service, the lab sees neither Start nor applyCh, so only the messages show a commit.
	lastSent := lastEvent(b.history, func(e *event) bool {
		sendsEntries := e.is(sent, appendEntries) && e.args.count > 0
		return sendsEntries && int(e.server) == id && e.at >= call.Since-sameMoment
	})
	term := 0 // the term in which the server acted as leader after the call
	for i := range b.history {
		e := &b.history[i]
		if int(e.server) != id || e.at < call.Since {
			continue
		}
		term = cmp.Or(term, e.leaderTerm())
		switch {
		case e.kind == crashed:
			return e, "the test killed that server"
		case term > 0 && e.receivesTermAbove(term):
			return e, fmt.Sprintf("it acted as leader of term %d, and received term %d", term, e.receivedTerm())
		case lastSent != nil && e.is(sent, appendEntries) && e.args.commit >= lastSent.args.lastIndex():
			return e, "it announced the commit of every entry that it had sent"
		}
	}
	return nil, ""
}
