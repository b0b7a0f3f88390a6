package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

const (
	// maxRemarks limits the remarks of a chain, and maxSources those of Recording.Sources.
	maxRemarks, maxSources = 5, 4
	// longWait is how long a goroutine must have waited for a lock to appear in a report.
	longWait = 100 * time.Millisecond
	// maxValue is the maximum number of characters of a value in a remark.
	maxValue = 48
	// sameMoment is how far apart two times can be without a wait in between, because reading the clock advances it.
	sameMoment = 20 * time.Microsecond
)

// A chainBuilder builds the chain for one finding, stall or panic. Each rule has a list of queries (see
// recorded_queries.go), which add remarks in the order of their relevance.
type chainBuilder struct {
	*recordingBuilder
	offender *record.Server
	// everyone has the events in the evidence, and evidence those of the offender. The trigger is last.
	everyone, evidence []event
	// The violation was complete at this sequence number and time.
	before int
	at     time.Duration

	chain []Remark
	stall string
	// replicates is set if a stall began only after a majority had accepted the entries.
	replicates bool
	// rejects is set if a stall is due to a follower that rejects the entries.
	rejects bool
}

// newChain returns an empty chain for a finding, or for the end of the run if f is nil.
func (b *recordingBuilder) newChain(f *Finding) *chainBuilder {
	q := &chainBuilder{recordingBuilder: b, offender: &record.Server{}, before: endOfRun, at: b.recorded.Time()}
	if f == nil || f.Server < 0 {
		return q
	}
	q.offender, q.at = b.server(f.Server), f.At
	for _, position := range f.evidence {
		if i := position - b.events.first(); i >= 0 && i < len(b.history) {
			e := b.history[i]
			if q.everyone, q.before = append(q.everyone, e), endOf(e.mark); int(e.server) == f.Server {
				q.evidence = append(q.evidence, e)
			}
		}
	}
	return q
}

// explain fills in the explanation of a failure whose suspected cause is f, which may be nil. It returns f, or nil if f
// is a guess that the recording does not confirm.
func (b *recordingBuilder) explain(f *Finding) *Finding {
	if b.failure == "" && f == nil {
		return nil
	}
	if b.stalled = b.newChain(nil); slices.Contains(stalls, b.failure) {
		b.stalled.explainStall()
	}
	b.checkFindings(f)
	if f != nil && slices.Contains(b.Unconfirmed, f.Rule) {
		f = nil
	}
	q, blocked := b.newChain(f), b.recorded.Blockages(longWait)
	switch {
	case b.recorded.Panic != nil && (f == nil || !f.Certain || b.failure == Panicked):
		q = b.newChain(nil)
		q.explainPanic(*b.recorded.Panic)
	case b.recorded.HasPanicked && f == nil: // the tester has panicked, so a blocked lock is a separate matter
	case len(blocked) > 0 && (f == nil || !f.Certain && (len(queriesOf(f.Rule)) == 0 || blocked[0].Returned)):
		q.chain = b.holderOf(blocked[0])
		q.chain[0], q.chain[1] = q.chain[1], q.chain[0]
		b.Summary, b.Label, b.Waiters = summaryOf(blocked[0], q.chain[0].Code), "Blocked", b.waitersOf(blocked[0])
		if blocked[0].Twice || blocked[0].Returned {
			b.Label = "Deadlock"
		}
		blocked = blocked[1:]
	default:
		if f != nil {
			b.Rule = f.Rule
			q.explainFinding(f)
		}
		if b.Stall = b.stalled.stall; len(q.chain) == 0 {
			q = b.stalled
		} else if later := b.stalled.chain; len(later) > 0 && later[0].At > milliseconds(f.At+longWait) {
			b.Stall = fmt.Sprintf("Later, at %.3f s, %s", later[0].At/1000, b.Stall)
		}
		if len(q.chain) == 0 && f == nil {
			q.explainSymptom()
		}
	}
	b.addLocks(blocked)
	b.setChain(q.chain)
	return f
}

// setChain fills in Chain, Code, Start and Sources from remarks in the order of their relevance.
func (b *recordingBuilder) setChain(chain []Remark) {
	if b.Code, b.Start, b.Sources = nil, 0, nil; len(chain) > 0 {
		b.Code, b.Start = chain[0].Code, chain[0].Line
		if b.Summary == "" {
			b.addSources(chain)
		}
	}
	b.Chain = slices.SortedStableFunc(slices.Values(chain), func(a, b Remark) int { return int(a.Line - b.Line) })
}

// checkFindings fills in Unconfirmed and Places. If the cause is certain, it stands in any case.
func (b *recordingBuilder) checkFindings(cause *Finding) {
	b.Places = map[Rule]*Code{}
	for i := range b.findings {
		f := &b.findings[i]
		if cause != nil && f.Rule == cause.Rule {
			f = cause
		}
		if q := b.newChain(f); !(f == cause && f.Certain) && !q.confirms(f) {
			b.Unconfirmed = append(b.Unconfirmed, f.Rule)
		} else if f.Certain && f != cause {
			if q.explainFinding(f); len(q.chain) > 0 {
				b.Places[f.Rule] = q.chain[0].Code
			}
		}
	}
}

func (q *chainBuilder) explainFinding(f *Finding) {
	for _, query := range queriesOf(f.Rule) {
		query(q)
	}
	if len(q.chain) > 0 || !f.Certain {
		return
	}
	if e := lastEvent(q.evidence, func(*event) bool { return true }); e != nil {
		q.addEnd(e.mark.Step, "ended the step that revealed the violation")
	} else {
		applier(q)
	}
}

// addSources fills in Sources: the lines that produced the values in a chain.
func (b *recordingBuilder) addSources(chain []Remark) {
	for _, r := range chain[:min(2, len(chain))] {
		for _, v := range r.relevantValues() {
			origin := v.Origin()
			for origin.Value() != nil && origin.Value().Kind == record.Var && origin.Value().Parent != nil &&
				origin.Value().Parent.Kind == record.Call { // a variable that was passed as an argument
				origin = origin.Value().Origin()
			}
			from, text := origin.Execution(), b.recorded.TextOf(v)
			isKnown := func(other Remark) bool { return other.Line == from.ID }
			if from == nil || !isShown(v, text) || len(b.Sources) == maxSources ||
				slices.ContainsFunc(chain, isKnown) ||
				slices.ContainsFunc(b.Sources, isKnown) || v.Name == "me" || v.Name == "peers" || v.IsWrite() {
				continue
			}
			source := b.remark(from.Line, from.At, fmt.Sprintf("`%s` = %s came from here", v.Text, brief(text)))
			if s := origin.Value(); s != nil && s.Line > 0 {
				source.Code.Line = s.Line
			}
			b.Sources = append(b.Sources, source)
		}
	}
}

// relevantValues returns the values of a remark's line, without the parts of a condition that did not decide it.
func (r Remark) relevantValues() []*record.Value {
	e := r.Line.Execution()
	if e == nil || r.isPlace {
		return nil
	}
	if !e.IsDecision() {
		return e.Values()
	}
	deciding := decisive(e.Result(0))
	for i := 0; i < len(deciding); i++ {
		deciding = append(deciding, deciding[i].Parts()...)
	}
	return slices.DeleteFunc(e.Values(), func(v *record.Value) bool { return !slices.Contains(deciding, v) })
}

// addEnd adds a remark about a whole step, at its last line.
func (q *chainBuilder) addEnd(step *record.Step, text string) {
	n := len(q.chain)
	if q.add(lastOuterLine(step), text); len(q.chain) > n {
		q.chain[n].isPlace = true
	}
}

// add adds a remark about a line, unless the chain is full or has one already.
func (q *chainBuilder) add(line record.Line, text string) {
	r := q.remark(line, line.Step.At, text)
	if e := line.Execution(); e != nil { // the step may have waited for a lock since
		r.At = milliseconds(e.At)
	}
	if len(q.chain) < maxRemarks &&
		!slices.ContainsFunc(q.chain, func(old Remark) bool {
			return old.line.Step == line.Step && *old.Code == *r.Code
		}) {
		q.chain = append(q.chain, r)
	}
}

// addStatement adds what a line did, and its guard. e may be nil.
func (q *chainBuilder) addStatement(e *record.Execution) {
	if e == nil {
		return
	}
	text := "executed `" + e.Text + "`"
	for _, v := range e.Values() {
		if value := q.recorded.TextOf(v); v.IsWrite() && v.Kind != record.Param && isShown(v, value) {
			text = fmt.Sprintf("set `%s` to %s", v.Text, shorten(value, maxValue))
		}
	}
	q.add(e.Line, text+q.whileHandling(e.Step))
	q.addLocalGuard(e)
}

func (q *chainBuilder) addLocalGuard(e *record.Execution) {
	if guard := e.LocalGuard(); guard != nil && !excludesSelf(guard) {
		q.add(guard.Line, q.conditionText(guard.Result(0)))
	}
}

// excludesSelf reports whether a line is the test with which a loop over the peers leaves out the server itself.
func excludesSelf(e *record.Execution) bool {
	return e.IsDecision() &&
		slices.ContainsFunc(e.Result(0).Parts(), func(v *record.Value) bool { return v.Name == "me" })
}

// addWrite adds a write, which may be nil. If the write begins the chain, so does the call of a setter that made it,
// and its guard is added too.
func (q *chainBuilder) addWrite(w *record.Write) {
	if w == nil {
		return
	}
	e, isFirst := w.Execution(), len(q.chain) == 0
	if e != nil && isFirst && decider(e) != e && w.Variable.Name != q.roles[timerVar] {
		q.addStatement(decider(e))
	}
	q.add(w.Line, writeText(w)+q.whileHandling(w.Step))
	if guard := e.Guard(); guard != nil && isFirst && !w.Initial {
		q.add(guard.Line, q.conditionText(guard.Result(0)))
	}
}

// addLoss is like addWrite, for a write that made a variable smaller. If a short helper only did as its argument said,
// the call comes first.
func (q *chainBuilder) addLoss(w *record.Write) {
	const shortHelper = 10 // statements
	e := w.Execution()
	if e != nil && e.Caller != nil && len(e.InFunction(func(*record.Site) bool { return true })) <= shortHelper &&
		slices.ContainsFunc(e.Values(), func(v *record.Value) bool {
			return v.IsLocal() && v.Source().Value() != nil && v.Source().Value().Kind == record.Param
		}) {
		q.addStatement(e.CalledBy.Execution())
	}
	q.addWrite(w)
}

// decider returns e or, if e is in a function that unconditionally assigns one field, the call of that function.
func decider(e *record.Execution) *record.Execution {
	setsField := func(s *record.Site) bool {
		return s.Has(func(o *record.Operand) bool { return o.IsWrite() && !o.IsLocal() })
	}
	if call := e.CalledBy.Execution(); e.Caller != nil && call != nil && e.LocalGuard() == nil &&
		len(e.InFunction(setsField)) <= 1 && e.InFunction(func(s *record.Site) bool { return s.Sends }) == nil {
		return call
	}
	return e
}

// writes returns the offending server's writes of a variable before the violation, the latest first.
func (q *chainBuilder) writes(r role) (all []*record.Write) {
	const maxWrites = 500
	for w := named(q.offender, q.roles[r]).Before(q.before); w != nil && len(all) < maxWrites; w = w.Previous {
		if w.Value != "" {
			all = append(all, w)
		}
	}
	return all
}

// lastRan returns the offending server's last matching execution before the violation, or nil.
func (q *chainBuilder) lastRan(matches func(*record.Execution) bool) *record.Execution {
	for e := range record.Executions(q.before) {
		if e.Step.Server == q.offender && matches(e) {
			return e
		}
	}
	return nil
}

// last returns the offending server's last event of a kind in the evidence, or nil.
func (q *chainBuilder) last(kind eventKind) *event {
	return lastEvent(q.evidence, func(e *event) bool { return e.kind == kind })
}

// lastEvent returns the last of the events that have a step and match, or nil.
func lastEvent(events []event, matches func(*event) bool) *event {
	for i := len(events) - 1; i >= 0; i-- {
		if e := &events[i]; e.mark.Step != nil && e.mark.Step.Last.Stack != nil && matches(e) {
			return e
		}
	}
	return nil
}

// lastOuterLine returns a step's last line in its outermost function, other than an Unlock. That function need not be
// the step's first, because after a reply the step may begin inside a wrapper around Call.
func lastOuterLine(step *record.Step) record.Line {
	last := step.Last
	for _, e := range step.Executions() {
		if depthOf(e.Stack) <= depthOf(last.Stack) && !e.Unlocks() {
			last = e.Line
		}
	}
	return last
}

func depthOf(s *record.Stack) (n int) {
	for ; s != nil; s = s.Caller {
		n++
	}
	return n
}

// valueText formats the value of a write. A log is given by the terms of its entries, as in "[t0, 3×t1, t2]".
func valueText(w *record.Write) string {
	if w.Log == nil {
		return brief(w.Value)
	}
	var runs []string
	for _, run := range w.Log.Runs {
		runs = append(runs, strings.TrimPrefix(fmt.Sprintf("%d×t%d", run[1], run[0]), "1×"))
	}
	return brief("[" + strings.Join(runs, ", ") + "]")
}

func writeText(w *record.Write) string {
	switch {
	case w.Initial:
		return fmt.Sprintf("started with %s = %s", w.Variable.Name, valueText(w))
	case w.Previous == nil || w.Previous.Value == "":
		return fmt.Sprintf("set %s to %s", w.Variable.Name, valueText(w))
	}
	return fmt.Sprintf("changed %s from %s to %s", w.Variable.Name, valueText(w.Previous), valueText(w))
}

// brief cuts off the start of a long value, because the end of a log matters most.
func brief(value string) string {
	if r := []rune(value); len(r) > maxValue {
		return "…" + string(r[len(r)-maxValue:])
	}
	return value
}

// whileHandling returns a phrase that names the message that a step was handling, or "".
func (q *chainBuilder) whileHandling(s *record.Step) string {
	for _, e := range slices.Backward(q.history) {
		switch {
		case e.mark.Step == s && e.kind == handled:
			return fmt.Sprintf(" while handling %v from S%d", e.args.kind, e.peer)
		case e.mark.Step == s && e.kind == replied:
			return fmt.Sprintf(" while handling S%d's reply to %v", e.peer, e.args.kind)
		}
	}
	return ""
}
