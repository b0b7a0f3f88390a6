package rules

import (
	"cmp"
	"slices"

	"tabraft/raft/lab/harness/record"
)

// explainSymptom starts at the result that the test has complained about, if the messages show no violation.
func (q *chainBuilder) explainSymptom() {
	for e := range record.Executions(endOfRun) { // the student's own assertion may have ended the program
		if calls("Fatal", "Fatalf", "Fatalln", "Exit")(e.Site) {
			if guard := e.Guard(); guard != nil {
				q.addCondition(guard.Result(0))
			}
			q.add(e.Line, "ended the program")
			return
		} else if e.At < q.at-MaxDelay {
			break
		}
	}
	for _, e := range slices.Backward(q.history) {
		q.offender, q.before = q.server(int(e.server)), endOf(e.mark)
		switch {
		case e.kind == applied && q.failure == UnexpectedCommit:
			lastWrite(commitVar)(q)
			return
		case e.kind == stateSeen && e.flag && (q.failure == UnexpectedLeader || q.failure == TwoLeaders):
			tookOffice(q)
			return
		case e.kind == started:
			if term := q.valueAt(e.server, termVar, e.mark.Seq); term != nil && term.Size > int64(e.term) &&
				term.At < e.at-2*MaxDelay {
				method("Start")(q)
				return
			}
		}
	}
	q.explainLastApply()
}

// explainLastApply adds the ApplyMsg that the tester received at the moment at which it failed the test.
func (q *chainBuilder) explainLastApply() {
	for e := range record.Executions(endOfRun) {
		if e.At < q.at-sameMoment || q.failure != BadState {
			return
		}
		if applyMessage(e) != nil && e.Step.Server != nil {
			q.offender, q.before = e.Step.Server, e.Seq
			restoredApplied(q)
			q.add(e.Line, "sent an ApplyMsg just before the test failed")
			return
		}
	}
}

// explainPanic names the line that panicked, and where the indexes in that line came from.
func (q *chainBuilder) explainPanic(line record.Line) {
	q.offender = cmp.Or(line.Step.Server, q.offender)
	e := line.Execution()
	var flow []*record.Value
	for _, v := range e.Values() {
		if v.Parent != nil && e.ValueOf(v.Parent) == nil && v.Parent.Name != "" && v.Parent.Kind != record.Call {
			flow = append(flow, flowInto(v)...) // an index of an operand that was never evaluated
		}
	}
	for _, v := range flow { // a wrong nextIndex or matchIndex is harmless until it is used
		if v.Variable != nil && (v.Variable.Name == q.roles[nextVar] || v.Variable.Name == q.roles[matchVar]) {
			q.addStatement(v.Origin().Execution())
			break
		}
	}
	for _, v := range slices.Backward(flow) { // a helper is not to blame for its argument
		if call := v.Source().Execution(); v.Kind == record.Param && e.LocalGuard() == nil && call != nil &&
			call.Step == e.Step && call.ID == e.CalledBy {
			q.addStatement(call)
		}
	}
	for _, v := range flow { // a restart has restored the snapshot's index, but not lastApplied
		if w, applied := v.Variable.Before(q.before), q.writes(appliedVar); w != nil && q.isWriteOf(snapshotVar)(w) &&
			isInMake(w) && len(applied) > 0 && applied[0].Size < w.Size {
			q.addWrite(w)
		}
	}
	q.chain = append(q.chain, q.remark(line, line.Step.At, "panicked"))
	q.chain[len(q.chain)-1].Code.Line = q.recorded.PanicLine
	for _, v := range flow {
		if v.Variable != nil && v.Name != "me" {
			q.addWrite(v.Variable.Before(q.before))
		}
	}
}
