package seqmap

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// A Map behaves like a built-in map for any order of insertions and deletions.
func TestMapIsLikeABuiltInMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var q Map[int]
	want := map[uint64]int{}
	next := uint64(1)
	for step := range 20000 {
		switch rng.IntN(20) {
		case 0: // the log was truncated
			next = max(1, next-min(next, uint64(rng.IntN(40))))
		case 1:
			next += uint64(rng.IntN(5))
		}
		if rng.IntN(2) == 0 {
			q.Set(next, step+1)
			want[next] = step + 1
			next++
		} else {
			number := next - min(next, uint64(rng.IntN(60)))
			if got, found := q.Remove(number); got != want[number] || found != (got != 0) {
				t.Fatalf("step %d: removed %d at %d, want %d", step, got, number, want[number])
			}
			delete(want, number)
		}
		for number := next - min(next, 70); number < next+50; number++ {
			got := 0
			if item := q.Get(number); item != nil {
				got = *item
			}
			if got != want[number] {
				t.Fatalf("step %d: %d at %d, want %d", step, got, number, want[number])
			}
		}
	}
	var inOrder []int
	for _, number := range slices.Sorted(maps.Keys(want)) {
		inOrder = append(inOrder, want[number])
	}
	middle := slices.Sorted(maps.Keys(want))[len(want)/2]
	if got := slices.Collect(q.RemoveUpTo(middle)); !slices.Equal(got, inOrder[:len(want)/2+1]) {
		t.Errorf("%d of %d items are removed up to the middle", len(got), len(want))
	}
	for number := range want {
		q.Remove(number)
	}
	if q.head != len(q.slots) {
		t.Errorf("%d items stay in an empty queue", len(q.slots)-q.head)
	}
}
