package causes

import (
	"testing"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/linearizability"
)

func TestWriteIsMissingFromTheLogOnlyIfItWouldBeRecognized(t *testing.T) {
	type command struct{ Key, Value string }
	for second, missing := range map[string]bool{"b": true, "ab": false} { // "ab" is the key's whole new value
		r := NewRecorder(3)
		var ops []linearizability.Op
		for i, value := range []string{"a", "b", "c"} {
			ops = append(ops, linearizability.Op{Kind: linearizability.Append, Key: "k", Value: value,
				Call: time.Duration(i) * time.Second})
		}
		for i, value := range []string{"a", second} {
			id := entryID{i + 1, 1}
			r.entries[id] = &entry{entryID: id, before: r.commit, command: command{"k", value}, sent: ops[i].Call}
			r.commit = id
		}
		if f := r.analyze(ops).acknowledgedEarly(2, &call{heard: 2}); (f != nil) != missing {
			t.Errorf("the log has %q: %+v", second, f)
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
