package rules

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// A deviation is a write that Figure 2 rules out, or an event after which a variable lacks the value that Figure 2
// prescribes. Correct Rafts deviate in harmless ways, so a deviation is never a finding. It only selects among the
// lines on which a failure depends, and its remarks state what was recorded.

// companions lists, for a variable, the others that usually change along with it.
var companions = map[role][]role{
	termVar: {voteVar, stateVar}, voteVar: {termVar, stateVar}, stateVar: {termVar, voteVar, nextVar},
	nextVar: {matchVar}, matchVar: {nextVar},
}

// firstDeviation returns the remarks about the earliest deviation behind the answer, or nil.
func (q *chainBuilder) firstDeviation() (first *chainBuilder) {
	const maxReads = 24
	for _, r := range q.reads[:min(maxReads, len(q.reads))] {
		if q.idOf(r.server) < 0 {
			continue
		}
		d := q.newChain(r.server, r.seq)
		d.addDeviation(r)
		if len(d.chain) > 0 && (first == nil || d.chain[0].Line < first.chain[0].Line) {
			first = d
		}
	}
	return first
}

func (q *chainBuilder) addDeviation(at read) {
	if at.variable == nil {
		q.addEnd(at.value.Source().Execution().Step, ", and left "+at.value.Name+" at 0")
		return
	}
	r, w := role(slices.Index(q.roles[:], at.variable.Name)), at.variable.Before(at.seq)
	if w == nil || r < 0 || !at.variable.OfRaft {
		return
	}
	e := q.unmet(r, w)
	for _, old := range q.writes(r) { // the error of a counter lasts
		if (r == appliedVar || r == termVar) && q.isRuledOut(r, old) {
			w = old
		}
		if isInMake(old) {
			break
		}
	}
	switch {
	case (r == logVar || isInMake(w)) && q.lostInRestart(r):
		notPersisted(r)(q)
	case e != nil && r == voteVar && e.is(handled, requestVote) && e.reply.yes && !q.isVote(w) &&
		(w.Step != e.mark.Step || w.Previous.Step != w.Step): // the vote was not stored, rather than stored and cleared
		q.addField(e, successField)
	case e != nil:
		q.whyUnchanged(r, e)
	case q.isRuledOut(r, w):
		for q.isRuledOut(r, w.Previous) && !isInMake(w.Previous) && !isInMake(w) && r != voteVar {
			w = w.Previous
		}
		if elected := q.writes(stateVar); r == nextVar && isInMake(w) && len(elected) > 0 && elected[0].Seq > w.Seq {
			q.add(elected[0].Line, fmt.Sprintf("%s, but %s stayed %s", writeText(elected[0]), w.Variable.Name, w.Value))
		}
		q.whyWritten(w)
	}
}

// isUnset reports whether a value is a number in a message that its sender never assigned.
func isUnset(v *record.Value) bool {
	source := v.Source().Value()
	return v.Data == 0 && v.Kind == record.Var && !v.IsLocal() && serverOf(v.Source()) != serverOf(v.Ref) &&
		source != nil && source.Kind == record.Param
}

// unmet returns the first event that prescribed another value for a variable whose last write is w, or nil. It looks
// back only until each element was last right, except that damage to a log lasts, and a vote lasts for one term.
func (q *chainBuilder) unmet(r role, w *record.Write) (first *event) {
	id, settled := int8(q.idOf(q.offender)), map[int8]bool{}
	for i := len(q.history) - 1; i >= 0; i-- {
		e, element := &q.history[i], int8(0)
		if e.server != id || e.mark.Step == nil {
			continue
		}
		if ran := e.mark.Step.Executions(); len(ran) == 0 || ran[0].Seq > q.before || !ran[0].IsComplete() {
			continue
		}
		if isPerPeer(w.Variable) {
			element = e.peer
		} else if r != logVar && e.at < w.At-handOver {
			break
		}
		holds := q.prescribed(r, e)
		if holds == nil || settled[element] {
			continue
		}
		if slices.ContainsFunc(q.valuesAfter(r, e), holds) {
			settled[element] = r != logVar
		} else if r != voteVar || first == nil || !first.reply.yes || e.args.term == first.args.term {
			first = e
		}
	}
	return first
}

// valuesAfter returns the values that a variable had as a result of an event. A request may leave some time after it
// was prepared, and a reply may be handled by another goroutine.
func (q *chainBuilder) valuesAfter(r role, e *event) (all []*record.Write) {
	for w := q.valueAt(e.server, r, endOfRun); w != nil; w = w.Previous {
		isOver := w.Seq <= endOf(e.mark)
		if isOver || e.kind != handled && w.At < e.at+handOver {
			all = append(all, w)
		}
		if isOver && (e.kind != sent || w.At < e.at-handOver) {
			break
		}
	}
	return all
}

// prescribed returns a test for the value that a variable must have after an event, or nil if any value will do.
func (q *chainBuilder) prescribed(r role, e *event) func(*record.Write) bool {
	term, old := q.valueAt(e.server, termVar, e.mark.Seq), q.valueAt(e.server, r, e.mark.Seq)
	if term == nil || old == nil || !isInt(term.Variable.GoType) || !e.args.kind.inPaper() && e.kind != started {
		return nil
	}
	isCurrent := int(term.Size) == e.args.term
	campaigns, accepts := isCurrent && e.is(sent, requestVote), e.is(handled, appendEntries) && e.reply.yes
	adopts := e.isDelivery() && slices.ContainsFunc(e.mark.Step.Writes, q.isWriteOf(termVar))
	isAnswer := isCurrent && e.is(replied, appendEntries) && e.reply.term <= e.args.term && elementsOf(old) != nil
	prev := e.args.index - q.events.indexShift
	element := func(w *record.Write) int { return append(elementsOf(w), make([]int, len(q.servers))...)[e.peer] }
	reaches := func(n int) func(*record.Write) bool {
		return func(w *record.Write) bool { return element(w) == n || element(w) > n && element(w) == element(old) }
	}
	switch {
	case r == termVar && e.isDelivery() && (e.kind == handled || isCurrent) && e.receivedTerm() > int(term.Size):
		return func(w *record.Write) bool { return int(w.Size) >= e.receivedTerm() }
	case r == voteVar && campaigns:
		return func(w *record.Write) bool { return w.Size == int64(e.server) }
	case r == voteVar && e.is(handled, requestVote) && e.reply.yes:
		return func(w *record.Write) bool { return w.Size == int64(e.peer) }
	case r == voteVar && adopts:
		return func(w *record.Write) bool { return !q.isVote(w) || w.Size == int64(e.peer) }
	case r == stateVar && (adopts || accepts && isCurrent):
		return func(w *record.Write) bool { return w.Value == firstValue(w).Value }
	case r == stateVar && campaigns && !isBool(old.Variable.GoType):
		return func(w *record.Write) bool { return w.Value != firstValue(w).Value }
	case r == stateVar && isCurrent && e.is(sent, appendEntries):
		return func(w *record.Write) bool { return w.Step != term.Step && w.Seq > term.Seq }
	case r == logVar && accepts && len(e.entries) > 0:
		first, known := q.firstIndex(e.server, e.mark.Seq)
		return func(w *record.Write) bool {
			last := e.args.index + len(e.entries) - first
			return !known || last <= 0 || w.Log.TermAt(last) == e.entries[len(e.entries)-1] &&
				(w.Step != e.mark.Step || int(w.Size) == last+1 || w.Size <= w.Previous.Size)
		}
	case r == matchVar && isAnswer && e.reply.yes &&
		(e.args.count > 0 || slices.ContainsFunc(e.mark.Step.Writes, q.isWriteOf(r))):
		return reaches(prev + e.args.count)
	case r == nextVar && isAnswer && e.reply.yes && e.args.count > 0:
		return reaches(prev + e.args.count + 1)
	case r == matchVar && e.kind == started && old.Step == e.mark.Step && len(elementsOf(old)) == len(q.servers):
		return func(*record.Write) bool { return elementsOf(old)[e.server] == e.index-q.events.indexShift }
	case r == matchVar && isAnswer && e.reply.no:
		return func(w *record.Write) bool { return element(w) <= element(old) }
	}
	return nil
}

// isRuledOut reports whether a write, which may be nil, gave a variable a value outside its range.
func (q *chainBuilder) isRuledOut(r role, w *record.Write) bool {
	if w == nil || w.Initial && r != nextVar && r != appliedVar {
		return false
	}
	id, seq := int8(q.idOf(q.offender)), max(w.Seq, w.Step.End)
	size := func(r role) int64 { return cmp.Or(q.valueAt(id, r, seq), &record.Write{}).Size }
	last := math.MaxInt - 1
	if first, known := q.firstIndex(id, seq); known {
		last = first + int(size(logVar)) - 1
	}
	peers, old := elementsOf(w), cmp.Or(w.Previous, w)
	if int(id) < len(peers) {
		peers = slices.Delete(peers, int(id), int(id)+1)
	}
	switch r {
	case termVar:
		return w.Size < old.Size
	case voteVar:
		term := q.valueAt(id, termVar, seq)
		return q.isVote(old) && !isInMake(old) && term != nil && term.Step != w.Step && term.Seq <= old.Step.End
	case commitVar:
		return int(w.Size) > last
	case appliedVar:
		return !isInMake(w) && w.Size < old.Size || w.Size < size(snapshotVar) && isInMake(w) ||
			q.roles[commitVar] != "" && w.Size > max(size(commitVar), size(snapshotVar))
	case nextVar:
		return slices.ContainsFunc(peers, func(n int) bool { return n < 1-q.events.indexShift || n > last+1 })
	case matchVar:
		return slices.ContainsFunc(peers, func(n int) bool { return n > last })
	}
	return false
}

// lostInRestart reports whether a persistent variable had another value after the last restart than before it.
func (q *chainBuilder) lostInRestart(r role) bool {
	writes := q.writes(r)
	i := slices.IndexFunc(writes, isInMake)
	if i < 0 || !slices.Contains([]role{termVar, voteVar, logVar, snapshotVar}, r) {
		return false
	}
	old := slices.IndexFunc(writes, func(w *record.Write) bool {
		return w.Seq < writes[i].Seq && w.Step != writes[i].Step
	})
	return old >= 0 && writes[old].Size != writes[i].Size
}

func (b *recordingBuilder) isVote(w *record.Write) bool {
	return 0 <= w.Size && int(w.Size) < len(b.servers)
}

// firstValue returns the write that a variable had when Make first returned.
func firstValue(w *record.Write) *record.Write {
	for w.Previous != nil {
		w = w.Previous
	}
	return w.Variable.Before(max(w.Seq, w.Step.End))
}

// elementsOf returns the numbers of a write such as "[1 2 3]", or nil for any other value.
func elementsOf(w *record.Write) (all []int) {
	for _, field := range strings.Fields(strings.Trim(w.Value, "[]")) {
		n, err := strconv.Atoi(field)
		if err != nil {
			return nil
		}
		all = append(all, n)
	}
	return all
}
