package node

import (
	"bytes"
	"testing"

	"tabraft/raft/testkit/tier"
)

func TestCopiesInASlabAreIndependent(t *testing.T) {
	random := tier.Rand(t)
	var s slab
	var got, want [][]byte
	for i := range 1000 {
		command := bytes.Repeat([]byte{byte(i)}, random.IntN(2*maxSlabCopy))
		got, want = append(got, s.clone(command)), append(want, bytes.Clone(command))
		clear(command)
	}
	for i := range got {
		_ = append(got[i], "as a careless Apply does"...)
	}
	for i := range got {
		if !bytes.Equal(got[i], want[i]) {
			t.Fatalf("copy %d has changed", i)
		}
	}
}

func TestSlabDoesNotAllocateForEachCommand(t *testing.T) {
	var s slab
	command := make([]byte, 100)
	if allocations := testing.AllocsPerRun(1000, func() { s.clone(command) }); allocations > 0 {
		t.Errorf("%v allocations per command", allocations)
	}
}
