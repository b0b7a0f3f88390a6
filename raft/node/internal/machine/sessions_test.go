package machine

import (
	"reflect"
	"testing"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

func TestSessionTable(t *testing.T) {
	table := sessionTable{}
	for i, step := range []struct {
		server raft.ID
		stamp  Stamp
		want   Verdict
	}{
		{1, Stamp{5, 2, 1}, Executed}, {1, Stamp{5, 1, 1}, Executed}, {1, Stamp{5, 2, 1}, Duplicate},
		{2, Stamp{6, 2, 1}, Executed},
		{1, Stamp{5, 6, 4}, Executed}, {1, Stamp{5, 3, 1}, Duplicate}, // the client has given up on command 3
		{1, Stamp{5, 4, 1}, Executed}, {1, Stamp{5, 6, 6}, Duplicate},
		{1, Stamp{9, 1, 1}, Executed}, {1, Stamp{5, 7, 7}, Expired},
	} {
		if got := table.admit(step.server, step.stamp); got != step.want {
			t.Errorf("step %d: %d, want %d", i, got, step.want)
		}
		encoded := table.encode()
		again, err := decodeSessionTable(encoded)
		must.Succeed(t, err)
		if !reflect.DeepEqual(again, table) {
			t.Errorf("step %d: the table changes in a snapshot", i)
		}
		if _, err := decodeSessionTable(encoded[:len(encoded)-1]); err == nil {
			t.Errorf("step %d: a truncated table is accepted", i)
		}
	}
}
