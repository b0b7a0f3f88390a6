package raft

import (
	"runtime"
	"testing"
)

// Each time another leader replaces the end of a long log, a new piece begins. The old piece must
// not keep its spare room: a quiet cluster takes a snapshot after tens of thousands of entries.
func TestCutLogKeepsNoSpareRoom(t *testing.T) {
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
		l.append(noop(last+1, 2*term+2)) // of a leader that is cut off
		l.truncate(last + 1)
		l.append(noop(last+1, 2*term+3)) // of the next leader
	}
	if grown := int(heap()-before) / cuts; grown > 10_000 {
		t.Errorf("each replaced entry costs %d bytes", grown)
	}
	runtime.KeepAlive(l)
}
