package rules

import (
	"fmt"
	"math"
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

// overwrittenInMake asks for a line of Make that undid the restoring of the term or the vote. The messages cannot tell
// the two apart: a server that has forgotten its term may vote as before, so that its saved state does not change.
func overwrittenInMake(q *chainBuilder) {
	for _, r := range []role{termVar, voteVar} {
		writes := q.writes(r)
		if i := slices.IndexFunc(writes, isInMake); q.lostInRestart(r) && overwritesRestored(writes[i]) {
			q.whyWritten(writes[i])
		}
	}
}

// shorterSinceRestart asks why a restart has changed the snapshot's index or the log, if it has.
func shorterSinceRestart(q *chainBuilder) {
	for _, r := range []role{snapshotVar, logVar} {
		if q.lostInRestart(r) {
			notPersisted(r)(q)
			return
		}
	}
}

// behindSinceRestart asks for the last save of a snapshot's index, if the first entry after a restart follows that
// index but not the snapshot that the service has restored. The applier is then right, and the two were saved apart.
func behindSinceRestart(q *chainBuilder) {
	e, writes := q.event, q.writes(snapshotVar)
	restart := slices.IndexFunc(writes, isInMake)
	if restart < 0 || q.servers[e.server].storage.restoredIndex == 0 {
		return
	}
	restored := writes[restart]
	isEarlierApply := func(old event) bool {
		return old.server == e.server && old.isApply() && restored.Seq < old.mark.Seq && old.mark.Seq < e.mark.Seq
	}
	if e.index != q.indexIn(snapshotVar, restored)+1 || slices.ContainsFunc(q.history, isEarlierApply) {
		return
	}
	i := slices.IndexFunc(writes[restart:], func(w *record.Write) bool { return !isInMake(w) })
	if i < 0 {
		return
	}
	w := writes[restart+i]
	if save := lastOf(w.Step.Executions(), saves); save != nil {
		q.add(outermostCall(save).Line, "saved its state"+q.whileHandling(w.Step)).isPlace = true
		q.addStatement(save)
	}
	q.addWrite(w)
}

// addRestart adds a remark about a server's last restart between its first and its last line in Chain. The events of
// the evidence count as lines.
func (q *chainBuilder) addRestart(server *record.Server) {
	from, to := math.Inf(1), math.Inf(-1)
	for _, r := range q.Chain {
		if r.line.Step.Server == server {
			from, to = min(from, r.At), max(to, r.At)
		}
	}
	for _, e := range q.evidence {
		from, to = min(from, milliseconds(e.at)), max(to, milliseconds(e.at))
	}
	id := q.idOf(server)
	var crash *event
	for i := range q.history {
		if e := &q.history[i]; e.kind == crashed && int(e.server) == id && milliseconds(e.at) <= to {
			crash = e
		}
	}
	made := q.allocationAfter(crash)
	if made == nil || milliseconds(made.At+sameMoment) < from || milliseconds(made.At) > to {
		return
	}
	text := "restarted, after a crash at " + seconds(crash.at)
	snapshot := q.valueAt(crash.server, snapshotVar, made.Step.End)
	if snapshot != nil && q.indexIn(snapshotVar, snapshot) > 0 {
		text += fmt.Sprintf(", with %s = %s", snapshot.Variable.Name, snapshot.Value)
	}
	r := q.remark(made.Line, made.At, text)
	i := slices.IndexFunc(q.Chain, func(other Remark) bool { return other.order >= r.order })
	if i < 0 {
		i = len(q.Chain)
	}
	q.Chain = slices.Insert(q.Chain, i, r)
}

// allocationAfter returns a write with which a server's Raft began after a crash, or nil. crash may be nil.
func (b *recordingBuilder) allocationAfter(crash *event) (first *record.Write) {
	if crash == nil {
		return nil
	}
	for w := b.valueAt(crash.server, termVar, endOfRun); w != nil && w.Seq > crash.mark.Seq; w = w.Previous {
		if w.Initial {
			first = w
		}
	}
	return first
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
