package rules

import (
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// This file has the queries about state that a restart has lost.

// notPersisted asks why a variable does not survive a restart: Make overwrites it, a change is not followed by a save,
// the save leaves it out, or it is not restored.
func notPersisted(r role) query {
	return func(q *chainBuilder) {
		writes := q.writes(r)
		var restored *record.Write // the value that Make left, if it is not the one from before the crash
		if q.lostInRestart(r) {
			i := slices.IndexFunc(writes, isInMake)
			restored, writes = writes[i], writes[i+1:]
		}
		if restored != nil && overwritesRestored(restored) {
			q.whyWritten(restored)
		}
		if i := slices.IndexFunc(writes, func(w *record.Write) bool { return !isInMake(w) }); i >= 0 {
			q.addUnsaved(writes[i])
		}
		if restored != nil {
			q.addNotRestored(r, restored)
		}
		lastRun(saves)(q)
		q.addWrite(named(q.offender, q.roles[r]).Before(q.before))
	}
}

// overwritesRestored reports whether a write in Make lowers a number, or shortens a log, that Make had already set.
func overwritesRestored(w *record.Write) bool {
	if w.Initial || w.Previous.Initial {
		return false
	}
	return w.Int < w.Previous.Int || w.Len < w.Previous.Len
}

// addUnsaved adds a write, unless a save follows it in the same step.
func (q *chainBuilder) addUnsaved(w *record.Write) {
	isLaterSave := func(e *record.Execution) bool { return e.ID >= w.ID && saves(e.Site) }
	if w.Execution() == nil || slices.ContainsFunc(w.Step.Executions(), isLaterSave) {
		return
	}
	if record.Sites(saves) == nil { // persist encodes the state, but never passes it to the Persister
		lastRun(calls("Encode"))(q)
	}
	if call := decider(w.Execution()); call != w.Execution() {
		q.addStatement(call)
	}
	q.chain = slices.DeleteFunc(q.chain, func(r Remark) bool { return r.Line == w.ID })
	q.add(w.Line, writeText(w)+q.whileHandling(w.Step)+", and no Save followed in that step").isPlace = true
	q.add(lastOuterLine(w.Step), "reached this line").isPlace = true
}

// addNotRestored adds what kept Make from restoring a variable: a condition, a missing assignment or a missing call.
func (q *chainBuilder) addNotRestored(r role, restored *record.Write) {
	restores := func(s *record.Site) bool { return restoring(s) && assigns(q.roles[r])(s) }
	if !q.addBlocker(restored.Step.Executions(), restores) && record.Sites(restores) == nil {
		lastRun(restoring)(q)
	}
	q.addWrite(restored)
	q.addUncalled(restores)
}

// emptySinceRestart asks for the code that restores the state, if the last save passed a variable that it left empty.
func emptySinceRestart(q *chainBuilder) {
	for _, v := range q.lastRan(func(e *record.Execution) bool { return saves(e.Site) }).Values() {
		w := v.Variable.Before(v.Ref.Execution().Seq)
		isFromRestart := w != nil && isInMake(w) && w.Previous != nil
		if isFromRestart && w.Int == 0 && w.Len == 0 {
			lastRun(restoring)(q)
		}
	}
}

// restoring selects the statements of the function that decodes the saved state.
func restoring(s *record.Site) bool { return s.InFunction(calls("Decode")) != nil }

// saves selects the calls of the Persister's methods that save.
func saves(s *record.Site) bool {
	return s.Has(func(o *record.Operand) bool { return o.Kind == record.Call && strings.HasPrefix(o.Name, "Save") })
}
