package raft

import (
	"runtime"
	"testing"
)

// Each time another leader replaces the tail of a long log, raftLog starts a new piece (a slice of entries). The old
// piece must release its spare capacity, because a quiet cluster takes a snapshot only after tens of thousands of
// entries.
func TestTruncatedLogKeepsNoSpareCapacity(t *testing.T) {
	heap := func() uint64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	l := &raftLog{}
	for i := range uint64(2 * maxPiece) {
		l.append(noop(i+1, 1))
	}
	before := heap()
	const cuts = 200
	for term := range uint64(cuts) {
		last := l.lastIndex()
		l.append(noop(last+1, 2*term+2)) // from a partitioned leader
		l.truncate(last + 1)
		l.append(noop(last+1, 2*term+3)) // from the next leader
	}
	if grown := int(heap()-before) / cuts; grown > 10_000 {
		t.Errorf("each replaced entry costs %d bytes", grown)
	}
	runtime.KeepAlive(l)
}
