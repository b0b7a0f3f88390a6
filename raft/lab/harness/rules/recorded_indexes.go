package rules

import (
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// This file reads the indexes in the student's variables, and converts them to the paper's: see numbering.go.

// findNumberings fills in b.numberings and b.logOffset. The roles must be known.
func (b *recordingBuilder) findNumberings() {
	b.numberings[nextVar], b.numberings[matchVar] = b.events.numbering, b.events.numbering
	b.findLogOffset()
}

// findLogOffset compares the indexes that Start returned with the lengths of the log.
func (b *recordingBuilder) findLogOffset() {
	var offsets []int
	for _, e := range b.history {
		if e.kind != started || e.mark.Step == nil {
			continue
		}
		if i := slices.IndexFunc(e.mark.Step.Writes, b.isWriteOf(logVar)); i >= 0 {
			w := e.mark.Step.Writes[i]
			log, _ := b.logAt(e.server, w.Seq)
			offsets = append(offsets, e.index-(log.first+w.Len-1))
		}
	}
	b.knowsOffset = len(slices.Compact(offsets)) == 1
	if b.knowsOffset {
		b.logOffset = offsets[0]
	}
}

// indexIn returns the index that a write gave to commitIndex, lastApplied or the snapshot's last index.
func (b *recordingBuilder) indexIn(r role, w *record.Write) int {
	return b.numberings[r].toPaper(ownIndex(w.Int))
}

// indexAt is like indexIn, for a server's last write up to a sequence number. It returns 0 if there is none.
func (b *recordingBuilder) indexAt(id int8, r role, seq int) int {
	if w := b.valueAt(id, r, seq); w != nil {
		return b.indexIn(r, w)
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
	if w.Log.LastIndex > 0 { // each entry has its index
		last := b.numberings[logVar].toPaper(ownIndex(w.Log.LastIndex))
		return numberedLog{w, last - w.Len + 1}, true
	}
	knowsSnapshot := !b.hasSnapshots || b.roles[snapshotVar] != ""
	return numberedLog{w, b.logOffset + b.indexAt(id, snapshotVar, seq)}, b.knowsOffset && knowsSnapshot
}
