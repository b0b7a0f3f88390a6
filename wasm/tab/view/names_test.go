package view

import (
	"math/rand/v2"
	"strings"
	"testing"

	"tabraft/raft"
)

func TestGivenNames(t *testing.T) {
	const id = raft.ID(0x1234_5678_9abc_def1)
	own := Name(id)
	for name, want := range map[string]string{
		"Zoë": "Zoë", " Ann\n\u202eB ": "AnnB", "": own, "\u200b": own,
		strings.Repeat("é", longestName):   strings.Repeat("é", longestName),
		strings.Repeat("é", longestName+1): own, strings.Repeat("x", 1<<20): own,
	} {
		GiveName(id, name)
		if got := Name(id); got != want {
			t.Errorf("%.50q becomes %.50q, not %q", name, got, want)
		}
	}
	for i := range raft.ID(3 * maxGivenNames) {
		GiveName(1+i, "Ann")
	}
	if len(givenNames.names) > maxGivenNames {
		t.Errorf("%d names", len(givenNames.names))
	}
	clear(givenNames.names)
}

func TestNamesAreDerivedFromIDs(t *testing.T) {
	// A server must keep its name in later versions of the program.
	if id := raft.ID(0x1234_5678_9abc_def0); Name(id) != "Quiet Lynx" {
		t.Errorf("the name is now %s", Name(id))
	}
	names := map[string]int{}
	random := rand.New(rand.NewPCG(3, 4))
	for range 20_000 {
		name := Name(raft.ID(random.Uint64()))
		if adjective, creature, ok := strings.Cut(name, " "); !ok || adjective == "" || creature == "" || strings.Contains(creature, " ") {
			t.Fatalf("name %q", name)
		}
		names[name]++
	}
	if len(names) != len(adjectives)*len(creatures) {
		t.Errorf("%d names", len(names))
	}
}
