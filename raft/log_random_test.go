package raft

import (
	"math/rand/v2"
	"slices"
	"testing"

	"tabraft/raft/testkit/tier"
)

// After random calls of append, truncate, compact and reset, the log has the same entries as a simple list. Slices that
// the log returned earlier do not change.
func TestLogAgainstList(t *testing.T) {
	tier.Once(t)
	type handed struct{ got, want []Entry }
	same := func(a, b []Entry) bool {
		return slices.EqualFunc(a, b, func(a, b Entry) bool {
			return a.Index == b.Index && a.Term == b.Term && len(a.Data) == len(b.Data)
		})
	}
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 9))
		l, base, baseTerm := &raftLog{}, uint64(0), uint64(0)
		var list []Entry
		var out []handed
		for range 400 {
			switch rng.IntN(10) {
			case 0, 1, 2, 3, 4:
				var es []Entry
				for range 1 + rng.IntN(30) {
					es = append(es, Entry{Index: base + uint64(len(list)+len(es)) + 1, Term: 1 + rng.Uint64N(9), Data: make([]byte, rng.IntN(50))})
				}
				l.append(es...)
				list = append(list, es...)
			case 5:
				if len(list) > 0 {
					n := len(list) - rng.IntN(min(len(list), 20))
					l.truncate(base + uint64(n))
					list = slices.Clone(list[:n-1])
				}
			case 6, 7:
				if len(list) > 0 {
					n := 1 + rng.IntN(len(list))
					if rng.IntN(2) == 0 {
						n = min(n, 3)
					}
					l.compact(base + uint64(n))
					base, baseTerm, list = list[n-1].Index, list[n-1].Term, slices.Clone(list[n:])
				}
			case 8:
				if len(list) > 0 {
					from := rng.IntN(len(list))
					to := from + rng.IntN(len(list)-from)
					got := l.slice(list[from].Index, list[to].Index)
					out = append(out, handed{got, slices.Clone(got)})
				}
			case 9:
				if rng.IntN(20) == 0 {
					base, baseTerm, list = base+uint64(len(list))+rng.Uint64N(9), 5, nil
					l.reset(base, baseTerm)
				}
			}
			if l.base != base || l.term(base) != baseTerm || !same(l.all(), list) {
				t.Fatalf("seed %d: the log goes from %d to %d, want %d to %d", seed, l.base+1, l.lastIndex(), base+1, base+uint64(len(list)))
			}
			for _, h := range out {
				if !same(h.got, h.want) || cap(h.got) != len(h.got) {
					t.Fatalf("seed %d: a returned slice changed", seed)
				}
			}
		}
	}
}

// Compaction copies only the piece that contains the compaction index, so that the compacted entries can be freed.
func TestCompactionCopiesOnePiece(t *testing.T) {
	l := &raftLog{}
	for i := range uint64(1000) {
		l.append(noop(i+1, 1))
	}
	was := slices.Clone(l.pieces)
	index := was[2][0].Index
	l.compact(index)
	if len(l.pieces) != len(was)-2 || &l.pieces[0][0] == &was[2][1] {
		t.Errorf("%d pieces are left of %d, and memory of entry %d", len(l.pieces), len(was), index)
	}
	for i := range l.pieces[1:] {
		if &l.pieces[i+1][0] != &was[i+3][0] {
			t.Errorf("piece %d was copied", i+3)
		}
	}
}

// A growing log copies no entries, and has few pieces.
func TestGrowingCopiesNothing(t *testing.T) {
	l := &raftLog{}
	l.append(noop(1, 1))
	first := l.at(1)
	for i := range uint64(10 * maxPiece) {
		l.append(noop(i+2, 1))
	}
	if l.at(1) != first || len(l.pieces) > 21 {
		t.Errorf("%d pieces for %d entries", len(l.pieces), l.lastIndex())
	}
}
