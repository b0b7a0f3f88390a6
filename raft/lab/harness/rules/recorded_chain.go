package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// One procedure chooses the lines for every violation, stall, panic and service's bug, after the Whyline of Ko and
// Myers:
//
//  1. The diagnosis asks why a line ran, or why it did not (recorded_queries*.go). The answer is that line, the
//     condition that skipped it, or the function that lacks it.
//  2. The operands of the answer lead back to their last writes.
//  3. If a variable on the way is not what Figure 2 prescribes (recorded_deviations.go), the wrong or missing write is
//     the place to start, unless the answer names a cause itself. Otherwise the answer is.
//  4. If that line is in a helper and uses only its parameters, the place to start moves to the call.
//  5. If that line only ran nearby, there is no place to start. A student believes a report, so an innocent line costs
//     more than none. The lines are then listed as the places that the lab has watched.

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

// explain fills in the lines for the run's panic, or else for the strongest source that applies.
func (b *recordingBuilder) explain() {
	q, blocked := b.newChain(b.server(-1), endOfRun), b.recorded.Blockages(longWait)
	if b.recorded.HasPanicked { // a panic unwinds its functions without unlocking
		blocked = nil
	}
	if b.recorded.Panic != nil && (b.diagnosis == nil || b.failure == Panicked) {
		q.answer(panicked)
		return
	}
	for source := range SourceCount {
		switch {
		case source == LockHolder && len(blocked) > 0 && outweighs(blocked[0], b.diagnosis):
			b.explainLock(blocked[0])
			blocked = blocked[1:]
		case source == WrongTimeout && b.explainTimeout():
		case source == WaitingSubmit && b.explainSubmit():
		case source == b.source:
			q.explainFinding(b.diagnosis)
		default:
			continue
		}
		b.addLocks(blocked)
		return
	}
	q.answer(lastResult)
}

// explainFinding fills in the lines for a diagnosis that the messages show.
func (q *chainBuilder) explainFinding(d *Finding) {
	q.offender = q.server(d.Server)
	if d.ask != nil {
		q.answer(d.ask)
		return
	}
	for _, position := range d.evidence {
		if i := position - q.events.first(); i >= 0 && i < len(q.history) {
			q.event = &q.history[i]
			q.evidence, q.before = append(q.evidence, *q.event), endOf(q.event.mark)
		}
	}
	if q.event != nil {
		q.answer(queriesOf(d.Rule)...)
	}
}

// outweighs reports whether a blocked lock explains a failure better than a diagnosis, which may be nil.
func outweighs(lock record.Blockage, d *Finding) bool {
	switch {
	case d == nil:
		return true
	case d.Certain:
		return false
	}
	isStall, isDeadlock := d.Rule == "", lock.Returned || lock.Twice
	return isStall || isDeadlock
}

// answer runs the procedure that is described above.
func (q *chainBuilder) answer(queries ...query) {
	for _, ask := range queries {
		ask(q)
	}
	answers := slices.Clone(q.chain)
	q.addSources()
	if i := slices.IndexFunc(answers, func(r Remark) bool { return r.isCause }); i >= 0 {
		q.chain = slices.Insert(q.chain, 0, answers[i])
	} else if d := q.firstDeviation(); d != nil {
		d.addSources()
		n := min(len(d.chain), maxRemarks/2)
		q.chain = slices.Concat(d.chain[:n], answers, q.chain, d.chain[n:])
	}
	if len(q.chain) > 0 && q.onlyTestsTimer(q.chain[0]) {
		q.chain[0].isNearby = true
	}
	q.startAtCaller()
	q.setChain(q.chain)
	for _, server := range q.recorded.SortedServers() {
		if len(q.chain) > 0 && (server == q.offender || server == q.chain[0].line.Step.Server) {
			q.addRestart(server)
		}
	}
}

// onlyTestsTimer reports whether a remark is about a condition that the election timer has decided. Such a condition
// takes part in every election and in every stall, whichever line has set the timer or has failed to.
func (q *chainBuilder) onlyTestsTimer(r Remark) bool {
	// In a run without an election, the timer is known only by its type.
	isTime := func(v *record.Value) bool {
		return v.Variable != nil && v.Variable.GoType == reflect.TypeFor[time.Time]()
	}
	return r.condition != nil && slices.ContainsFunc(decisive(r.condition), func(v *record.Value) bool {
		return q.dependsOn(v, timerVar) || slices.ContainsFunc(flowInto(v), isTime)
	})
}

// addNearby runs a query whose lines nothing singles out.
func (q *chainBuilder) addNearby(ask query) {
	first := len(q.chain)
	ask(q)
	for i := first; i < len(q.chain); i++ {
		q.chain[i].isNearby = true
	}
}

// startAtCaller puts a call at the front of the chain, if that call has supplied all operands of the first line. Such a
// line, as in an assertion or a setter, only does what it is told.
func (q *chainBuilder) startAtCaller() {
	if len(q.chain) == 0 || q.chain[0].isPlace || q.chain[0].isNearby {
		return
	}
	e := q.chain[0].Line.Execution()
	if e != nil && callsPanic.MatchString(e.Text) { // its condition has decided, and not its message
		e = cmp.Or(e.LocalGuard(), e)
	}
	for e != nil && e.Caller != nil && usesOnlyParameters(e.Site) {
		e = e.CalledBy.Execution()
		call := q.newChain(q.offender, q.before)
		call.addStatement(e)
		q.chain = append(call.chain, q.chain...)
	}
}

var callsPanic = regexp.MustCompile(`^(panic\(|log\.Panic)`)

// usesOnlyParameters reports whether a statement reads a parameter, and neither another variable nor a field or the
// result of a method. In x = max(x, parameter), the old value of x does not count. A parameter that the function
// assigns is another variable.
func usesOnlyParameters(s *record.Site) bool {
	isParameter := func(o *record.Operand) bool {
		assigns := func(other record.Site) bool {
			return other.Has(func(w *record.Operand) bool { return w.IsWrite() && w.Text == o.Text })
		}
		return s.Function[0].Has(func(parameter *record.Operand) bool { return parameter.Text == o.Text }) &&
			!slices.ContainsFunc(s.Function[1:], assigns)
	}
	isMax := func(o *record.Operand) bool {
		return o != nil && o.Kind == record.Call && o.Name == "max" && slices.ContainsFunc(o.Children, isParameter)
	}
	isOldValue := func(o *record.Operand) bool {
		return isMax(o.Parent) && s.Has(func(w *record.Operand) bool { return w.IsWrite() && w.Text == o.Text })
	}
	isOther := func(o *record.Operand) bool {
		if isMax(o) || isOldValue(o) {
			return false
		}
		return o.Kind == record.Var && !isParameter(o) || !o.IsWrite() && strings.Contains(o.Text, ".")
	}
	return s.Has(func(o *record.Operand) bool { return o.Kind == record.Var }) && !s.Has(isOther)
}

// setChain fills in Chain, Code and Start from remarks in the order of their relevance.
func (b *recordingBuilder) setChain(chain []Remark) {
	b.Chain, b.Code, b.Start = nil, nil, 0
	if len(chain) > 0 && !chain[0].isNearby {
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

// routineNames are the names in the course's skeleton whose values explain nothing.
var routineNames = []string{"me", "peers", "killed"}

// follow adds the lines that produced some values, the nearest first. It follows each value through locals, calls and
// messages, up to the last write of a server's variable.
func (q *chainBuilder) follow(queue []*record.Value) {
	for i := 0; i < min(len(queue), maxFlow); i++ {
		v := queue[i]
		e := v.Ref.Execution()
		if e == nil || slices.Contains(routineNames, v.Name) || slices.Contains(queue[:i], v) {
			continue
		}
		if e.Package() != queue[0].Site.Package() { // a service's values are not followed into its Raft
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
		if inner := behind(v); inner != nil && !isArithmetic(e) && isOwnDecision(inner.Ref.Execution()) {
			q.addCondition(inner)
			queue = append(queue, decisive(inner)...)
		}
		q.addSource(v)
	}
}

// isOwnDecision reports whether a line is a condition that says something about the student's Raft.
func isOwnDecision(e *record.Execution) bool { return e.IsDecision() && !isRoutine(e) }

// addSource adds the line that gave a local variable, a field of a message or a call its value, if that line says more
// than the value's own.
func (q *chainBuilder) addSource(v *record.Value) {
	e, from, source := v.Ref.Execution(), v.Source().Execution(), v.Source().Value()
	text := q.recorded.TextOf(v)
	isElsewhere := from != nil && from != e && from.Package() == e.Package()
	if !isElsewhere || !isShown(v, text) || isArithmetic(from) {
		return
	}
	if isUnset(v) {
		q.reads = append(q.reads, read{from.Step.Server, nil, from.Seq, v})
		return
	}
	switch {
	case source == nil || source.Name == "me" || v.IsWrite():
	case source.Kind == record.Set || source.Kind == record.Update:
		isDeclaration := text == "len 0" && len(source.Inputs()) == 0
		if !isDeclaration {
			q.addStatement(from)
		}
	case source.IsWrite(): // a parameter or the variable of a loop, which follow passes through
	case source.Text == "" || source.Kind == "address": // a whole message, or a pointer to one
	case source.Kind == record.Var && v.Kind == record.Call: // a getter, whose variable follow reaches next
	default:
		r := q.add(from.Line, fmt.Sprintf("`%s` was %s", source.Text, brief(q.recorded.TextOf(source))))
		r.Code.Line = source.Line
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
	isSetting := !hasChanged(r.variable) && !slices.Contains(q.roles[:], r.variable.Name)
	if w == nil || isSetting {
		return
	}
	isElement := r.value != nil && len(r.value.Children) > 0 && r.value.Source().Execution() != nil
	if isElement && isPerPeer(r.variable) && !isInMake(w) { // the last write may have been for another peer
		q.addStatement(r.value.Source().Execution())
	} else {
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

// addCause adds a remark that says what went wrong at a line, whatever its values were.
func (q *chainBuilder) addCause(line record.Line, text string) {
	r := q.add(line, text)
	r.isPlace, r.isCause = true, true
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
	wasAssigned := slices.ContainsFunc(ran, func(e *record.Execution) bool { return target(e.Site) || e.ID == w.ID })
	if wasAssigned {
		if r == matchVar { // a leader may go on to assign its own element, to no effect
			ran = slices.DeleteFunc(ran, func(e *record.Execution) bool {
				return e.Step == w.Step && e.ID > w.ID || e.ID != w.ID && target(e.Site) && e.Has(isOwnID)
			})
		}
		q.whyNot(ran, target)
		q.addWrite(w)
		return
	}
	stayed := fmt.Sprintf("%s stayed %s", w.Variable.Name, valueText(w))
	sinceWrite := slices.DeleteFunc(slices.Clone(ran), func(e *record.Execution) bool { return e.Seq <= w.Seq })
	for _, other := range companions[r] {
		if line := lastOf(sinceWrite, assigns(q.roles[other])); line != nil {
			q.add(line.Line, q.statementText(line)+", but "+stayed).isPlace = true
			q.addStatement(line.CalledBy.Execution())
		}
	}
	if test := q.lastTestOf(r, sinceWrite, blocker(ran, target)); test != nil {
		q.add(test.Line, q.statementText(test)+", and "+stayed)
	}
	q.addBlocker(ran, target)
	q.addEnd(e.mark.Step, ", and "+stayed)
	q.addUncalled(target)
}

// companions lists, for a variable, the others that usually change along with it.
var companions = map[role][]role{
	termVar: {stateVar, voteVar}, voteVar: {termVar, stateVar}, stateVar: {termVar, voteVar, nextVar},
	nextVar: {matchVar}, matchVar: {nextVar},
}

// lastTestOf returns the last condition on a variable that held, or nil. A missing write often belongs in its branch.
// skips is the condition that skipped a write of that variable, or nil.
func (q *chainBuilder) lastTestOf(r role, ran []*record.Execution, skips *record.Execution) *record.Execution {
	// If the function of skips has the write, then the write is not missing from another function. A log is tested
	// all the time, so there a test says nothing even in that function.
	hasWrite := skips != nil && skips.InFunction(assigns(q.roles[r])) != nil
	for _, e := range slices.Backward(ran) {
		if hasWrite && (e.Func != skips.Func || r == logVar) {
			continue
		}
		if e.IsDecision() && e.Result(0).Data == true && q.dependsOn(e.Result(0), r) {
			return e
		}
	}
	return nil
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
		hasHeld := e.IsDecision() && e.Result(0).Data != false // a switch counts too
		if hasHeld && !isRoutine(e) && selected(e.Site) {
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
