package kv

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// After any insertions and deletions, the entries are sorted by key and stored in few pieces (see entries.pieces).
func TestEntriesStayInOrder(t *testing.T) {
	rand := rand.New(rand.NewPCG(1, 2))
	es, want := entries{byKey: map[string]*Entry{}}, map[string]string{}
	set := func(i int) {
		key, value := fmt.Sprint(i), fmt.Sprint(rand.IntN(9))
		es.set(key, value)
		want[key] = value
	}
	remove := func(i int) {
		es.remove(fmt.Sprint(i))
		delete(want, fmt.Sprint(i))
	}
	check := func(when string) {
		t.Helper()
		var got []Entry
		for e := range es.all() {
			got = append(got, *e)
		}
		keys := slices.Sorted(maps.Keys(want))
		if len(got) != len(keys) || len(es.byKey) != len(keys) {
			t.Fatalf("%s: %d entries in order and %d by key, want %d", when, len(got), len(es.byKey), len(keys))
		}
		for i, key := range keys {
			if value, found := es.get(key); got[i] != (Entry{key, want[key]}) || !found || value != want[key] {
				t.Fatalf("%s: entry %d is %q, and %q by key; want %q=%q", when, i, got[i], value, key, want[key])
			}
		}
		if most := 1 + 4*len(keys)/maxPiece; len(es.pieces) > most+1 {
			t.Errorf("%s: %d entries in %d pieces", when, len(keys), len(es.pieces))
		}
	}
	const many = 20 * maxPiece
	for i := range many {
		set(i)
	}
	check("set in another order")
	for range many {
		remove(rand.IntN(2 * many))
		set(rand.IntN(2 * many))
	}
	check("set and removed at random")
	for i := range 2 * many {
		if i%maxPiece != 0 {
			remove(i)
		}
	}
	check("few are left")
	for i := range 2 * many {
		remove(i)
	}
	check("all are removed")
	if len(es.pieces) != 0 {
		t.Errorf("%d pieces without an entry", len(es.pieces))
	}
	set(1)
	check("one was set again")
}
