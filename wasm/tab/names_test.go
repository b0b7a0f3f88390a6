package tab

import (
	"testing"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// A hundred random names would almost certainly include two equal ones.
func TestServersOfOneBrowserHaveDifferentNames(t *testing.T) {
	var ids []raft.ID
	names := map[string]bool{}
	for range 100 {
		id := newIDWithOwnName(ids)
		ids, names[view.Name(id)] = append(ids, id), true
	}
	if len(names) != len(ids) {
		t.Errorf("%d servers have %d names", len(ids), len(names))
	}
}
