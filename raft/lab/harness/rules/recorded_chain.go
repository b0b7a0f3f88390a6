package rules

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// One procedure chooses the lines for every violation, stall, panic and service's bug, after the Whyline of Ko and
// Myers:
//
//  1. The diagnosis asks why a line ran, or why it did not (recorded_queries.go). The answer is that line, the
//     condition that skipped it, or the function that lacks it.
//  2. The operands of the answer lead back to their last writes.
//  3. If a variable on the way is not what Figure 2 prescribes (recorded_deviations.go), the wrong or missing write is
//     the place to start. Otherwise the answer is.

const (
	// maxRemarks limits the remarks of a chain, and maxAnswers those whose operands are followed.
	maxRemarks, maxAnswers = 8, 3
	// longWait is how long a goroutine must have waited to appear in a report.
	longWait = 100 * time.Millisecond
	// sameMoment is how far apart two times can be without a wait in between, because reading the clock advances it.
	sameMoment = 20 * time.Microsecond
	// handOver is how long it may take to pass work to another goroutine.
	handOver = 3 * MaxDelay
)

// A chainBuilder collects remarks about one server, in the order of their relevance.
type chainBuilder struct {
	*recordingBuilder
	offender *record.Server
	// evidence has the events that show a violation, and event is the one in question, or nil.
	evidence []event
	event    *event
	before   int // the sequence number at which the violation was complete

	chain []Remark
	reads []read // the variables on which the remarks depend
}

// A read is a server's variable at a sequence number. value is nil unless a line read the variable.
type read struct {
	server   *record.Server
	variable *record.Variable
	seq      int
	value    *record.Value
}

func (b *recordingBuilder) newChain(offender *record.Server, before int) *chainBuilder {
	return &chainBuilder{recordingBuilder: b, offender: offender, before: before}
}

// explain fills in the lines for the run's diagnosis, panic or blocked lock.
func (b *recordingBuilder) explain() {
	q, d, blocked := b.newChain(b.server(-1), endOfRun), b.diagnosis, b.recorded.Blockages(longWait)
	if b.recorded.HasPanicked { // a panic unwinds its functions without unlocking
		blocked = nil
	}
	switch {
	case b.recorded.Panic != nil && (d == nil || b.failure == Panicked):
		q.answer(panicked)
	case len(blocked) > 0 && (d == nil || !d.Certain && (d.Rule == "" || blocked[0].Returned || blocked[0].Twice)):
		b.explainLock(blocked[0])
		blocked = blocked[1:]
	case d == nil:
		if !b.explainSubmit() {
			q.answer(lastResult)
		}
	case d.ask != nil:
		q.offender = b.server(d.Server)
		q.answer(d.ask)
	default:
		q.offender = b.server(d.Server)
		for _, position := range d.evidence {
			if i := position - b.events.first(); i >= 0 && i < len(b.history) {
				q.event = &b.history[i]
				q.evidence, q.before = append(q.evidence, *q.event), endOf(q.event.mark)
			}
		}
		if q.event != nil {
			q.answer(queriesOf(d.Rule)...)
		}
	}
	b.addLocks(blocked)
}

// answer runs the procedure that is described above.
func (q *chainBuilder) answer(queries ...query) {
	for _, ask := range queries {
		ask(q)
	}
	answers := slices.Clone(q.chain)
	q.addSources()
	if d := q.firstDeviation(); d != nil {
		d.addSources()
		n := min(len(d.chain), maxRemarks/2)
		q.chain = slices.Concat(d.chain[:n], answers, q.chain, d.chain[n:])
	}
	q.setChain(q.chain)
}

// setChain fills in Chain, Code and Start from remarks in the order of their relevance.
func (b *recordingBuilder) setChain(chain []Remark) {
	b.Chain, b.Code, b.Start = nil, nil, 0
	if len(chain) > 0 {
		b.Code, b.Start = chain[0].Code, chain[0].Line
	}
	for _, r := range chain {
		isRepeated := func(old Remark) bool { return *old.Code == *r.Code && (b.lock == nil || old.Text == r.Text) }
		if len(b.Chain) < maxRemarks && !slices.ContainsFunc(b.Chain, isRepeated) {
			b.Chain = append(b.Chain, r)
		}
	}
	slices.SortStableFunc(b.Chain, func(a, b Remark) int { return cmp.Compare(a.order, b.order) })
}

// addSources adds the lines that produced the operands of the first remarks.
func (q *chainBuilder) addSources() {
	for _, r := range q.chain[:min(maxAnswers, len(q.chain))] {
		q.follow(r.relevantValues())
	}
}

// follow adds the lines that produced some values, the nearest first. It follows each value through locals, calls and
// messages, up to the last write of a server's variable.
func (q *chainBuilder) follow(queue []*record.Value) {
	for i := 0; i < min(len(queue), maxFlow); i++ {
		v := queue[i]
		e, from, source := v.Ref.Execution(), v.Source().Execution(), v.Source().Value()
		if e == nil || v.Name == "me" || v.Name == "peers" || v.Name == "killed" || slices.Contains(queue[:i], v) ||
			e.Package() != queue[0].Site.Package() {
			continue
		}
		if v.Variable != nil && !v.IsWrite() {
			q.addLastWrite(read{e.Step.Server, v.Variable, e.Seq, v})
			if v.Variable.Name == q.roles[logVar] {
				queue = append(queue, v.Parts()...)
			}
			continue
		}
		queue = append(queue, v.Inputs()...)
		if inner := behind(v); inner != nil && inner.Ref.Execution().IsDecision() && !isArithmetic(e) &&
			!isRoutine(inner.Ref.Execution()) {
			q.addCondition(inner)
			queue = append(queue, decisive(inner)...)
		}
		switch text := q.recorded.TextOf(v); {
		case from == nil || from == e || !isShown(v, text) || isArithmetic(from) || from.Package() != e.Package():
		case isUnset(v):
			q.reads = append(q.reads, read{from.Step.Server, nil, from.Seq, v})
		case source == nil || source.Name == "me" || v.IsWrite() || source.Kind == record.Param:
		case source.Kind == record.Set || source.Kind == record.Update:
			if text != "len 0" || len(source.Inputs()) > 0 { // not a mere declaration
				q.addStatement(from)
			}
		case !source.IsWrite() && source.Text != "" && source.Kind != "address" &&
			(source.Kind != record.Var || v.Kind != record.Call):
			q.add(from.Line, fmt.Sprintf("`%s` was %s", source.Text, brief(q.recorded.TextOf(source)))).Code.Line = source.Line
		}
	}
}

// relevantValues returns the values of a remark's line, without the parts of a condition that did not decide it.
func (r Remark) relevantValues() []*record.Value {
	e := r.Line.Execution()
	if e == nil || r.isPlace {
		return nil
	}
	if r.only != nil {
		return []*record.Value{r.only}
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

// addLastWrite adds the write that a read saw. It leaves out settings, which only Make assigns.
func (q *chainBuilder) addLastWrite(r read) {
	q.reads = append(q.reads, r)
	w := r.variable.Before(r.seq)
	switch {
	case w == nil || !hasChanged(r.variable) && !slices.Contains(q.roles[:], r.variable.Name):
	case r.value != nil && len(r.value.Children) > 0 && r.value.Source().Execution() != nil && isPerPeer(r.variable) &&
		!isInMake(w): // one element
		q.addStatement(r.value.Source().Execution())
	default:
		q.addWrite(w)
	}
}

// consider notes that the answer depends on some of the offender's variables, whether or not its lines read them.
func (q *chainBuilder) consider(roles ...role) {
	for _, r := range roles {
		if v := named(q.offender, q.roles[r]); v != nil {
			q.reads = append(q.reads, read{q.offender, v, q.before, nil})
		}
	}
}

// add adds a remark about a line.
func (q *chainBuilder) add(line record.Line, text string) *Remark {
	r := q.remark(line, line.Step.At, text)
	if e := line.Execution(); e != nil { // the step may have waited for a lock since
		r.At = milliseconds(e.At)
	}
	q.chain = append(q.chain, r)
	return &q.chain[len(q.chain)-1]
}

// addStatement adds what a line did. e may be nil.
func (q *chainBuilder) addStatement(e *record.Execution) {
	if e != nil {
		q.add(e.Line, q.statementText(e))
	}
}

// addWrite adds a write, which may be nil.
func (q *chainBuilder) addWrite(w *record.Write) {
	if w != nil {
		q.add(w.Line, writeText(w)+q.whileHandling(w.Step)).isPlace = w.Initial
	}
}

// why adds a line, which may be nil, and the condition that allowed it. The call of a mere setter comes first.
func (q *chainBuilder) why(e *record.Execution) {
	if e != nil {
		q.addStatement(decider(e))
		q.addStatement(e)
		q.addGuard(e)
	}
}

// whyWritten is like why, for a write whose execution may no longer be kept.
func (q *chainBuilder) whyWritten(w *record.Write) {
	if w != nil && !w.Initial {
		q.why(w.Execution())
	}
	q.addWrite(w)
}

// whyNot adds the last of some executions that is a target or else the condition that skipped it, and reports whether
// there is one.
func (q *chainBuilder) whyNot(ran []*record.Execution, target siteFilter) bool {
	for _, e := range slices.Backward(ran) {
		if target(e.Site) {
			q.why(e)
			return true
		}
	}
	return q.addBlocker(ran, target)
}

// whyUnchanged adds what became of a variable in response to an event. A missing statement has no line, so its place is
// beside the write of a variable that changes along with it, after a test of the variable, or else where the server
// finished handling the event.
func (q *chainBuilder) whyUnchanged(r role, e *event) {
	w, ran, target := q.valueAt(e.server, r, endOf(e.mark)), q.ranFor(e), assigns(q.roles[r])
	if w == nil || len(ran) == 0 {
		return
	}
	if slices.ContainsFunc(ran, func(e *record.Execution) bool { return target(e.Site) || e.ID == w.ID }) {
		isLater := func(e *record.Execution) bool { return r == matchVar && e.Step == w.Step && e.ID > w.ID }
		q.whyNot(slices.DeleteFunc(ran, isLater), target) // a leader may go on to assign its own element, to no effect
		q.addWrite(w)
		return
	}
	stayed := fmt.Sprintf("%s stayed %s", w.Variable.Name, valueText(w))
	for _, other := range companions[r] {
		for _, line := range slices.Backward(ran) {
			if assigns(q.roles[other])(line.Site) && line.Seq > w.Seq {
				q.add(line.Line, q.statementText(line)+", but "+stayed).isPlace = true
				q.addStatement(line.CalledBy.Execution())
				break
			}
		}
	}
	skips := blocker(ran, target)
	for _, line := range slices.Backward(ran) {
		if skips != nil && skips.InFunction(target) != nil && (skips.Func != line.Func || r == logVar) {
			continue
		}
		if line.IsDecision() && line.Result(0).Data == true && q.dependsOn(line.Result(0), r) && line.Seq > w.Seq {
			q.add(line.Line, q.statementText(line)+", and "+stayed)
			break
		}
	}
	q.addBlocker(ran, target)
	q.addEnd(e.mark.Step, ", and "+stayed)
	q.addUncalled(target)
}

// addEnd adds the last line of a step, and the last condition in that function that held.
func (q *chainBuilder) addEnd(step *record.Step, suffix string) {
	if step != nil && step.Last.Stack != nil {
		line := lastOuterLine(step)
		q.add(line, "reached this line"+q.whileHandling(step)+suffix).isPlace = true
		q.addLastHeld(step.Executions(), func(s *record.Site) bool { return s.Func == line.Func })
	}
}

// addLastHeld adds the last of the selected conditions that held.
func (q *chainBuilder) addLastHeld(ran []*record.Execution, selected siteFilter) {
	for _, e := range slices.Backward(ran) {
		if e.IsDecision() && e.Result(0).Data != false && !isRoutine(e) && selected(e.Site) {
			q.addStatement(e)
			return
		}
	}
}

// addUncalled adds a function that leads to a target, that no line calls, and that never ran. It returns its head.
func (q *chainBuilder) addUncalled(target siteFilter) *record.Site {
	leads := leadingTo(target)
	for _, s := range record.Sites(func(s *record.Site) bool { _, ok := leads[s]; return ok }) {
		head := &s.Function[0]
		if head.Count == 0 && record.Sites(calls(s.Name())) == nil && !calledFromOutside.MatchString(head.Name()) {
			q.add(record.Line{Stack: &record.Stack{Site: head}, Step: &record.Step{}}, "never ran")
			return head
		}
	}
	return nil
}

var calledFromOutside = regexp.MustCompile(`Snap|^(Start|Kill|RequestVote|AppendEntries)$`)

// ranFor returns the executions that led to a request, or that handled any other event.
func (q *chainBuilder) ranFor(e *event) []*record.Execution {
	step := cmp.Or(e.mark.Step, &record.Step{})
	ran := step.Executions()
	for e.kind == sent && step.Origin != nil && e.at-step.Origin.Step.At < handOver {
		step = step.Origin.Step
		ran = append(step.Executions(), ran...)
	}
	if e.isDelivery() && slices.ContainsFunc(ran, func(e *record.Execution) bool { return e.Sends }) {
		return q.ranBetween(ran[0].At, e.at+handOver) // another goroutine takes over
	}
	return ran
}

// stepOfCall returns another step of an event's RPC, or nil.
func (b *recordingBuilder) stepOfCall(of *event, kind eventKind) *event {
	return lastEvent(b.history, func(e *event) bool { return e.kind == kind && e.call == of.call })
}

// isRoutine reports whether a condition only tests for Kill, or is part of a loop over the peers.
func isRoutine(e *record.Execution) bool {
	return calls("killed")(e.Site) && len(e.Operands) <= 3 || compares(e, "me") ||
		compares(e, "peers") && e.Result(0).Kind == "<"
}

func compares(condition *record.Execution, name string) bool {
	return slices.ContainsFunc(condition.Result(0).Parts(), func(v *record.Value) bool { return v.Name == name })
}

// isArithmetic reports whether a line is in the student's own min or max.
func isArithmetic(e *record.Execution) bool {
	return strings.EqualFold(e.Func, "min") || strings.EqualFold(e.Func, "max")
}

// decider returns e or, if e is in a helper of one or two unconditional statements, the call of that helper.
func decider(e *record.Execution) *record.Execution {
	const maxSites = 3 // including the function's head
	if call := e.CalledBy.Execution(); e.Caller != nil && call != nil && e.LocalGuard() == nil &&
		len(e.Function) <= maxSites {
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
