package raft_test

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/stage"
)

// elections runs commands and returns how many leaders were elected.
func elections(t *testing.T, w *stage.World, commands ...string) int {
	t.Helper()
	n := 0
	for _, command := range commands {
		out, err := w.Run(command)
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		n += strings.Count(out, ": leader of term")
	}
	return n
}

// Bug 13: a partial mesh. Servers 1, 2 and 3 are connected to one another, 4 only to 2, and 5 only to 3. There is one
// stable leader, even if server 4 or 5 has no link to that leader.
func TestBug13PartialMeshHasStableLeader(t *testing.T) {
	for seed := range 3 {
		w := stage.New()
		settled := elections(t, w, fmt.Sprintf("new 1 2 3 4 5 seed=%d", seed), "cut 4-1 4-3 4-5 5-1 5-2", "run 20s")
		if later := elections(t, w, "run 60s"); settled == 0 || later > 0 {
			t.Fatalf("seed %d: %d leaders in 20 s, %d in the 60 s after", seed, settled, later)
		}
	}
}

// Bug 13 in a chain: servers 1 and 3 are connected only to 2. They must not keep deposing each other with the vote of
// server 2.
func TestBug13ChainHasStableLeader(t *testing.T) {
	atTheEnd := 0
	for seed := range 8 {
		w := stage.New()
		settled := elections(t, w, fmt.Sprintf("new 1 2 3 seed=%d", seed), "cut 1-3", "run 5s")
		if later := elections(t, w, "run 10s"); settled == 0 || later > 0 {
			t.Fatalf("seed %d: %d leaders in 5 s, %d in the 10 s after", seed, settled, later)
		}
		if out, _ := w.Run("status 1 3"); strings.Contains(out, ": leader") {
			atTheEnd++
		}
	}
	if atTheEnd == 0 {
		t.Error("server 2 led at the end for every seed")
	}
}
