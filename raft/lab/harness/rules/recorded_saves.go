package rules

import (
	"slices"

	"tabraft/raft/lab/harness/record"
)

func saves(s *record.Site) bool { return calls("Save", "SaveRaftState", "SaveStateAndSnapshot")(s) }

// notPersisted adds the reason why a variable does not survive a restart: Make overwrites it, a change is not followed
// by a save, the save leaves it out, or it is not restored.
func notPersisted(r role) query {
	return func(q *chainBuilder) {
		writes := q.writes(r)
		if i := slices.IndexFunc(writes, isInMake); i >= 0 && !writes[i].Initial && writes[i].Previous != nil &&
			writes[i].Size < writes[i].Previous.Size && !writes[i].Previous.Initial {
			q.addLoss(writes[i])
			q.addWrite(writes[i].Previous)
			return
		}
		for _, w := range writes {
			isSaved := func(e *record.Execution) bool { return e.ID >= w.ID && saves(e.Site) }
			if w.Execution() != nil && !isInMake(w) && !slices.ContainsFunc(w.Step.Executions(), isSaved) {
				q.add(w.Line, writeText(w)+q.whileHandling(w.Step)+", and did not save it in that step")
				saving(q)
				return
			}
		}
		encodes := func(s *record.Site) bool {
			return s.InFunction(calls("Encode")) != nil &&
				s.Has(func(o *record.Operand) bool { return o.Name == shortName(q.roles[r]) })
		}
		if record.Sites(encodes) != nil &&
			slices.ContainsFunc(writes, func(w *record.Write) bool { return w.Initial && w.Previous != nil }) {
			restoring(q)
		}
		saving(q)
		lastWrite(r)(q)
	}
}

// savedWithoutSnapshot adds the restart, if the last save passed on a variable that has been empty since then.
func savedWithoutSnapshot(q *chainBuilder) {
	for _, v := range q.lastRan(func(e *record.Execution) bool { return saves(e.Site) }).Values() {
		if data, ok := v.Data.([]byte); ok && len(data) == 0 && v.Variable != nil {
			if w := v.Variable.Before(v.Ref.Execution().Seq); w != nil && isInMake(w) && w.Previous != nil {
				restoring(q)
				q.addWrite(w)
			}
		}
	}
}

// saving adds the line that saves the persistent state.
func saving(q *chainBuilder) { q.addSite(saves, "saves the state") }

// restoring adds the line that decodes the persistent state.
func restoring(q *chainBuilder) { q.addSite(calls("Decode"), "decodes the saved state") }

// addSite adds the selected line of the Raft that ran last, or else one that never ran.
func (q *chainBuilder) addSite(selected siteFilter, text string) {
	i := slices.IndexFunc(q.offender.Variables, func(v *record.Variable) bool { return v.OfRaft })
	if i < 0 {
		return
	}
	raft := q.offender.Variables[i].Last.Package()
	sites := record.Sites(func(s *record.Site) bool { return selected(s) && s.Package() == raft })
	if e := q.lastRan(func(e *record.Execution) bool { return slices.Contains(sites, e.Site) }); e != nil {
		q.add(e.Line, text)
	} else if len(sites) > 0 {
		if sites[0].Count == 0 {
			text += ", but has never run"
		}
		q.add(record.Line{Stack: &record.Stack{Site: sites[0]}, Step: &record.Step{}}, text)
	}
}

// restoredApplied adds the line that restored lastApplied, if the server has only just begun to apply since then.
func restoredApplied(q *chainBuilder) {
	writes := q.writes(appliedVar)
	i := slices.IndexFunc(writes, isInMake)
	if i < 0 || writes[i].Initial || writes[i].Step == writes[len(writes)-1].Step {
		return
	}
	if i == 0 || writes[i-1].At > q.at-2*MaxDelay {
		q.addWrite(writes[i])
	}
}

// lostInRestart adds the last change of the log before a restart, if the restored log was shorter and lacked the index
// that the server applied at the end of the evidence.
func lostInRestart(q *chainBuilder) {
	writes, n := q.writes(logVar), len(q.evidence)
	i := slices.IndexFunc(writes, isInMake)
	if i < 0 || n == 0 {
		return
	}
	restored, apply := writes[i], q.evidence[n-1]
	first, _ := q.firstIndex(apply.server, restored.Step.End)
	position := int64(apply.index - first)
	if old := slices.DeleteFunc(writes[i:], isInMake); len(old) > 0 && restored.Size <= position &&
		restored.Size < old[0].Size && position <= old[0].Size {
		q.add(old[0].Line, writeText(old[0])+", but restarted with "+valueText(restored))
		saving(q)
	}
}
