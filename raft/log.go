package raft

import "slices"

// raftLog is the log of Figure 2, without the entries up to base, which a snapshot covers. It is stored in several
// slices, called pieces, so that a growing log is never copied and compaction frees memory piece by piece. Callers hold
// sub-slices of a piece, so no element may be overwritten. Truncation therefore copies the remainder of its piece.
type raftLog struct {
	base     uint64 // index of the last deleted entry; 0 if the log is complete
	baseTerm uint64
	pieces   [][]Entry // in log order; no piece is empty
}

// A new piece has room for as many entries as the log has, within these limits.
const (
	minPiece = 16
	maxPiece = 8192
)

// size returns the number of bytes that an entry counts toward the limits in Config.
func (e *Entry) size() int { return entryOverhead + len(e.Data) }

func (l *raftLog) lastIndex() uint64 {
	if len(l.pieces) == 0 {
		return l.base
	}
	last := l.pieces[len(l.pieces)-1]
	return last[len(last)-1].Index
}

func (l *raftLog) lastTerm() uint64 { return l.term(l.lastIndex()) }

// term returns the term of the entry at index. It returns 0, which is never an entry's term, for
// index 0, for an index before base and for an index beyond the end.
func (l *raftLog) term(index uint64) uint64 {
	switch {
	case index == l.base:
		return l.baseTerm
	case index < l.base || index > l.lastIndex():
		return 0
	}
	return l.at(index).Term
}

// matches reports whether the log has an entry with this index and term: the consistency check of
// section 5.3. Index 0 always matches. So does a compacted entry: it was committed, and every
// leader has all committed entries.
func (l *raftLog) matches(index, term uint64) bool {
	return index < l.base || index <= l.lastIndex() && l.term(index) == term
}

// upToDate reports whether a candidate whose log ends with (index, term) may get this server's vote
// (section 5.4.1). The log with the later last term is more up-to-date. If the terms are equal, the longer log is more
// up-to-date.
func (l *raftLog) upToDate(index, term uint64) bool {
	return term > l.lastTerm() || term == l.lastTerm() && index >= l.lastIndex()
}

// find returns the piece that has the entry at index, which must exist, and the entry's offset in that piece.
func (l *raftLog) find(index uint64) (piece, place int) {
	piece = len(l.pieces) - 1
	for index < l.pieces[piece][0].Index {
		piece--
	}
	return piece, int(index - l.pieces[piece][0].Index)
}

// at returns the entry at index, which must exist.
func (l *raftLog) at(index uint64) *Entry {
	piece, place := l.find(index)
	return &l.pieces[piece][place]
}

// slice returns the entries from..to, both included, which must exist. It copies them only if they
// are in several pieces.
func (l *raftLog) slice(from, to uint64) []Entry {
	if from > to {
		return nil
	}
	n := int(to - from + 1)
	piece, place := l.find(from)
	if es := l.pieces[piece][place:]; n <= len(es) {
		return es[:n:n]
	}
	joined := make([]Entry, 0, n)
	for ; len(joined) < n; piece, place = piece+1, 0 {
		es := l.pieces[piece][place:]
		joined = append(joined, es[:min(len(es), n-len(joined))]...)
	}
	return joined
}

// append adds entries to the end of the log. The entries of one call all go into the same piece.
func (l *raftLog) append(es ...Entry) {
	if len(es) == 0 {
		return
	}
	last := len(l.pieces) - 1
	if last < 0 || len(l.pieces[last])+len(es) > cap(l.pieces[last]) {
		room := min(max(int(l.lastIndex()-l.base), minPiece), maxPiece)
		l.pieces = append(l.pieces, make([]Entry, 0, max(room, len(es))))
		last++
	}
	if len(es) == 1 {
		l.pieces[last] = append(l.pieces[last], es[0]) // appending a single entry avoids a call into the runtime
		return
	}
	l.pieces[last] = append(l.pieces[last], es...)
}

// truncate deletes the entry at index and all that follow it.
func (l *raftLog) truncate(index uint64) {
	piece, place := l.find(index)
	left := slices.Clone(l.pieces[piece][:place])
	l.pieces = slices.Delete(l.pieces, piece, len(l.pieces))
	if len(left) > 0 {
		l.pieces = append(l.pieces, left)
	}
}

// compact deletes the entries up to index, which must exist. It copies the rest of that entry's
// piece, so that the memory of the piece is freed.
func (l *raftLog) compact(index uint64) {
	l.baseTerm = l.term(index)
	l.base = index
	piece, place := l.find(index)
	left := slices.Clone(l.pieces[piece][place+1:])
	l.pieces = slices.Delete(l.pieces, 0, piece+1)
	if len(left) > 0 {
		l.pieces = slices.Insert(l.pieces, 0, left)
	}
}

// reset empties the log. Its next entry follows (index, term).
func (l *raftLog) reset(index, term uint64) { *l = raftLog{base: index, baseTerm: term} }

// lastNotAfter returns the index of the last entry whose index and term are both at most the given ones. The entries
// that it skips have later terms, so they cannot match a log that has the given term at the given index. One rejected
// AppendEntries thus skips whole terms (end of section 5.3). The search ends at base.
func (l *raftLog) lastNotAfter(index, term uint64) uint64 {
	index = min(index, l.lastIndex())
	for index > l.base && l.term(index) > term {
		index--
	}
	return index
}
