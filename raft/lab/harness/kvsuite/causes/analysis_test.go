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

func TestVersionOfAPutIsNoRequestID(t *testing.T) {
	type versioned struct{ Version int }
	type numbered struct{ Version, Number int }
	put := linearizability.Op{Kind: linearizability.PutVersion}
	for requests, accused := range map[[2]any]bool{
		{versioned{0}, versioned{1}}:     false,
		{numbered{0, 1}, numbered{1, 2}}: true,
	} {
		r := NewRecorder(3)
		r.calls = []*call{
			{clerk: 1, op: 0, args: requests[0]},
			{clerk: 1, op: 1, args: requests[1]},
			{clerk: 2, op: 2, args: requests[0]},
		}
		if f := r.analyze([]linearizability.Op{put, put, put}).duplicateIDs(0); (f != nil) != accused {
			t.Errorf("%T: %+v", requests[0], f)
		}
	}
}
