package rules

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file finds mistakes of a student's first hour: a term that is never set or raised, and a duration in the wrong
// unit. Each derails whole elections, so the rules and the steps of progress would describe only its consequences.

// unsetTerm finds a kind of request that has had the term 0 in the whole run, although its sender was in a later term.
func (p *progress) unsetTerm(kind Kind) *Finding {
	if !hasSteps(kind) && kind != UnexpectedLeader {
		return nil
	}
	shown := map[int8]termAt{} // by server: the first term above 0 that it has called its own
	for i := range p.history {
		e := &p.history[i]
		own, isKnown := shown[e.server]
		if !isKnown && e.ownTerm() > 0 {
			shown[e.server] = termAt{e.ownTerm(), e.at}
		}
		// A Raft that begins at term -1 may still send a request of term 0 shortly after it has left that term.
		if e.kind == sent && e.args.kind.inPaper() && !p.hadTerm[e.args.kind] && isKnown && e.at > own.at+maxSendDelay {
			f := p.stalled(e.server, e, wrongField(termField), "sent %v with Term 0, although it had reached term %d; "+
				"every %[1]v of this run had Term 0", e.args.kind, own.term)
			f.Label, f.Hints = LabelCause, []string{"A field that the sender does not set is 0. Set Term to currentTerm."}
			return f
		}
	}
	return nil
}

// unraisedTerm finds a leader whose election had the term 0, if the test has rejected that term.
func (p *progress) unraisedTerm(kind Kind) *Finding {
	leads := p.last(func(e *event) bool { return e.kind == stateSeen && e.isLeader && e.term == 0 })
	if kind != BadState || leads == nil || p.hadTerm[requestVote] {
		return nil
	}
	e := p.lastAt(leads.server, func(e *event) bool { return e.is(sent, requestVote) })
	if e == nil {
		return nil
	}
	f := p.stalled(e.server, e, handling(termVar), "asked for votes in term 0, and then led in that term")
	f.Label, f.Hints = LabelCause, ElectionInOldTerm.Hints()
	return f
}

// ownTerm returns the term that the event's server states as its own, or 0.
func (e *event) ownTerm() int {
	switch {
	case e.kind == stateSeen || e.kind == started:
		return e.term
	case e.kind == handled && e.args.kind.inPaper():
		return e.reply.term
	case e.kind == sent && e.args.kind.inPaper():
		return e.args.term
	}
	return 0
}

// wrongField starts at the line that set a field of the event's request, or that built the request without it.
func wrongField(position func(*layout) int) query {
	return func(q *chainBuilder) { q.addWrongField(q.event, position) }
}

func (q *chainBuilder) addWrongField(request *event, position func(*layout) int) {
	first := len(q.chain)
	q.addField(request, position)
	if len(q.chain) > first {
		q.chain = q.chain[:first+1]
		q.chain[first].isCause = true
	}
}

// unnamedCandidate asks whether a voter could not tell two candidates apart, because one did not name itself.
func unnamedCandidate(q *chainBuilder) {
	for i := range q.evidence {
		request := q.stepOfCall(&q.evidence[i], sent)
		if request == nil || request.args.kind != requestVote || request.server == 0 {
			continue
		}
		m := request.mark.Message.Value()
		if m == nil {
			continue
		}
		if args, l := structOf(m.Data); l != nil && l.sender >= 0 && intField(args, l.sender) == 0 {
			q.addWrongField(request, func(l *layout) int { return l.sender })
			return
		}
	}
}

const (
	// ShortDuration is more than any number of milliseconds that lacks its unit. Package toolchain has the same limit.
	ShortDuration = 10 * time.Microsecond
	// longDuration is less than any election timeout that has seconds in place of milliseconds.
	longDuration = time.Minute
)

// UnitRule and UnitHints explain a duration that is too short.
const UnitRule = "a duration without its unit counts nanoseconds"

var UnitHints = []string{"Multiply the number by its unit, as in time.Duration(ms) * time.Millisecond."}

// explainTimeout makes a timeout in the wrong unit the diagnosis, and reports whether there is one.
func (b *recordingBuilder) explainTimeout() bool {
	if !hasSteps(b.failure) && !b.termsDiffer(b.failure, b.history) || b.diagnosis != nil && b.diagnosis.Certain {
		return false
	}
	for e := range record.Executions(endOfRun) {
		for _, use := range e.Values() {
			d, isDuration := use.Data.(time.Duration)
			isShort, isLong := 0 < d && d < ShortDuration, d > longDuration && b.failure == NoLeader
			if !isDuration || !isShort && !isLong || !isTimeout(use) {
				continue
			}
			if origin := computedFromNumber(use); origin != nil {
				b.blameTimeout(origin, e, d)
				return true
			}
		}
	}
	return false
}

func (b *recordingBuilder) blameTimeout(origin *record.Value, use *record.Execution, d time.Duration) {
	line := origin.Ref.Execution()
	text := fmt.Sprintf("the timeout that is computed at %s lasts %v", codeAt(line.Site).Place(), d)
	hints := []string{"An election timeout is a few hundred times time.Millisecond."}
	if d < ShortDuration {
		text, hints = text+"; "+UnitRule, UnitHints
	}
	b.timeout = &Finding{Label: LabelCause, Server: b.idOf(use.Step.Server), Text: text, Hints: hints}
	q := b.newChain(use.Step.Server, endOfRun)
	q.addCause(line.Line, fmt.Sprintf("`%s` was %v", origin.Text, d))
	q.addStatement(use)
	b.setChain(q.chain)
}

// isTimeout reports whether a duration is waited for, added to a time, or compared.
func isTimeout(v *record.Value) bool {
	switch p := v.Parent; {
	case p == nil:
		return false
	case p.Kind == record.Call:
		return slices.Contains([]string{"Add", "Sleep", "After", "AfterFunc", "NewTimer", "Reset"}, p.Name)
	default:
		return slices.Contains([]string{"<", "<=", ">", ">="}, p.Kind)
	}
}

// computedFromNumber returns the conversion or the product of which a duration is a copy. It returns nil for any other
// duration, because the difference of two times can have any size.
func computedFromNumber(v *record.Value) *record.Value {
	for v.Source().Value() != nil && v.Kind != record.Update {
		v = v.Source().Value()
	}
	isComputed := v.Kind == "*" || v.Kind == record.Call && v.Name == "Duration"
	measures := func(v *record.Value) bool {
		return v.Kind == record.Call && slices.Contains([]string{"Since", "Sub", "Until"}, v.Name)
	}
	if !isComputed || v.Ref.Execution() == nil || slices.ContainsFunc(flowInto(v), measures) {
		return nil
	}
	return v
}
