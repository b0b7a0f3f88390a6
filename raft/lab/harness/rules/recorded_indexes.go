package rules

import (
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// This file reads the indexes in the student's variables, and converts them to the paper's: see numbering.go.

// findNumberings fills in b.numbering, b.numberings and b.logOffset. The roles must be known.
func (b *recordingBuilder) findNumberings() {
	b.numbering = b.usualNumbering()
	for r := range b.numberings {
		b.numberings[r] = b.numbering
	}
	// lastApplied may count on its own, for example from -1, or from 1 if it is the next index to apply.
	commit, _ := b.initialIndex(commitVar)
	if applied, ok := b.initialIndex(appliedVar); ok && applied != commit {
		b.numberings[appliedVar] = numberingFrom(applied)
	}
	// The variable for the snapshot may count the discarded entries. A lower value than usual only means "none".
	if snapshot, ok := b.initialIndex(snapshotVar); ok {
		b.numberings[snapshotVar] = numberingFrom(max(snapshot, b.numbering.toOwn(0)))
	}
	b.findLogNumbering()
}

// initialIndex returns the value of a variable when the first Make returned, at which time the log was empty.
func (b *recordingBuilder) initialIndex(r role) (ownIndex, bool) {
	w := b.valueAt(0, r, endOfRun)
	if w == nil {
		return 0, false
	}
	return ownIndex(firstValue(w).Int), true
}

// usualNumbering returns the numbering of commitIndex, which nextIndex and matchIndex share.
func (b *recordingBuilder) usualNumbering() numbering {
	commit, ok := b.initialIndex(commitVar)
	if !ok {
		return b.events.numbering
	}
	// A Raft that counts like the paper may still begin commitIndex at -1. Its first heartbeats then show that,
	// because their leaderCommit is not the index at which its empty log ends.
	i := slices.IndexFunc(b.history, func(e event) bool { return e.is(sent, appendEntries) && e.args.hasCommit })
	if i >= 0 && b.history[i].args.commit < 0 {
		return numbering{}
	}
	return numberingFrom(commit)
}

// findLogNumbering compares the indexes that Start returned with the lengths of the log, and with the indexes in its
// entries.
func (b *recordingBuilder) findLogNumbering() {
	var offsets []int
	for _, e := range b.history {
		if e.kind != started || e.mark.Step == nil {
			continue
		}
		i := slices.IndexFunc(e.mark.Step.Writes, b.isWriteOf(logVar))
		if i < 0 {
			continue
		}
		w := e.mark.Step.Writes[i]
		offsets = append(offsets, e.index-(b.indexAt(e.server, snapshotVar, w.Seq)+w.Len-1))
		isConsecutive := w.Log != nil && w.Log.Consecutive == w.Len
		if isConsecutive && b.confirmed&assumeIndexes != 0 { // otherwise the bug may be in the result of Start
			b.numberings[logVar] = numberingWhere(ownIndex(w.Log.LastIndex), e.index)
		}
	}
	distinct := len(slices.Compact(offsets))
	b.knowsOffset, b.isStartOutOfStep = distinct == 1, distinct > 1 && b.knowsSnapshot()
	if b.knowsOffset {
		b.logOffset = offsets[0]
	}
}

// indexIn returns the index that a write gave to commitIndex, lastApplied or the snapshot's last index.
func (b *recordingBuilder) indexIn(r role, w *record.Write) int {
	return b.numberings[r].toPaper(ownIndex(w.Int))
}

// indexAt is like indexIn, for a server's last write up to a sequence number. The lowest result is 0, for none.
func (b *recordingBuilder) indexAt(id int8, r role, seq int) int {
	if w := b.valueAt(id, r, seq); w != nil {
		return max(0, b.indexIn(r, w))
	}
	return 0
}

// elementOf returns the index that a write of nextIndex or matchIndex has for a server.
func (b *recordingBuilder) elementOf(r role, w *record.Write, id int8) int {
	var element ownIndex
	if all := elementsOf(w); int(id) < len(all) {
		element = all[id]
	}
	return b.numberings[r].toPaper(element)
}

// elementsOf returns the numbers of a write such as "[1 2 3]", or nil for any other value.
func elementsOf(w *record.Write) (all []ownIndex) {
	for _, field := range strings.Fields(strings.Trim(w.Value, "[]")) {
		n, err := strconv.Atoi(field)
		if err != nil {
			return nil
		}
		all = append(all, ownIndex(n))
	}
	return all
}

// A numberedLog is a write of the log, together with the index of the slice's first element.
type numberedLog struct {
	*record.Write
	first int
}

func (l numberedLog) lastIndex() int { return l.first + l.Len - 1 }

// termAt returns the term of an entry, or -1 if the slice does not have it.
func (l numberedLog) termAt(index int) int { return l.Log.TermAt(index - l.first) }

// logAt returns a server's log at a sequence number. It returns false if the recording does not show how the Raft
// numbers its entries.
func (b *recordingBuilder) logAt(id int8, seq int) (log numberedLog, isNumbered bool) {
	w := b.valueAt(id, logVar, seq)
	if w == nil || w.Log == nil {
		return numberedLog{}, false
	}
	snapshot := b.indexAt(id, snapshotVar, seq)
	byPosition, isKnown := numberedLog{w, b.logOffset + snapshot}, b.knowsOffset && b.knowsSnapshot()
	if w.Log.LastIndex <= 0 { // the entries store no index
		return byPosition, isKnown
	}
	// The stored indexes may be the bug, and Start may return them, so they count only where nothing contradicts them.
	if snapshot == 0 && !b.mayHaveCompacted() {
		dummies := firstValue(w).Len
		return numberedLog{w, 1 - dummies}, dummies <= 1
	}
	stored := numberedLog{w, b.numberings[logVar].toPaper(ownIndex(w.Log.LastIndex)) - w.Len + 1}
	switch offset := stored.first - snapshot; {
	case w.Log.Consecutive == w.Len-1 && offset == 0: // a dummy need not have the snapshot's index
		return stored, true
	case w.Log.Consecutive < w.Len:
		return byPosition, isKnown
	case b.roles[snapshotVar] == "": // only the first element has the snapshot's index
		return stored, true
	case b.knowsOffset:
		return stored, offset == b.logOffset
	default:
		return stored, offset == 0 || offset == 1
	}
}

// mayHaveCompacted reports whether a server has had a snapshot. Below a service, only its saves may show that.
func (b *recordingBuilder) mayHaveCompacted() bool {
	return b.hasSnapshots || slices.ContainsFunc(b.servers, func(s *server) bool { return s.storage.hadSnapshot })
}

// knowsSnapshot reports whether it is known how many entries precede a log.
func (b *recordingBuilder) knowsSnapshot() bool { return !b.hasSnapshots || b.roles[snapshotVar] != "" }
