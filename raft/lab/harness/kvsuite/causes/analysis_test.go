package causes

import (
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/linearizability"
)

// Some services log an Append as the whole new value, so the absence of a write from the log proves nothing.
func TestWriteThatReachedAMajorityIsNotCalledUncommitted(t *testing.T) {
	l := NewRecorder(3).analyze([]linearizability.Op{{Kind: linearizability.Append, Key: "k", Value: "a"}})
	for heard, accused := range []bool{true, false, false} {
		if f := l.acknowledgedEarly(0, &call{heard: heard}); (f != nil) != accused {
			t.Errorf("it heard from %d servers: %+v", heard, f)
		}
	}
}

func TestLogIsUnknownIfAnIndexAndTermHaveTwoCommands(t *testing.T) {
	for second, known := range map[string]int{"a": 1, "b": 0} {
		r := NewRecorder(3)
		for _, command := range []string{"a", second} {
			r.recordEntries(0, labrpc.Event{},
				rules.Entries{Term: 1, Commit: 1, Terms: []int{1}, Commands: []any{command}})
		}
		if got := len(r.committed()); got != known {
			t.Errorf("a and %s: %d entries", second, got)
		}
	}
}
