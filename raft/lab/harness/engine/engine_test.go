package engine_test

import (
	"flag"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/textbook"
	"tabraft/raft/testkit/must"
)

// For long runs: go test ./raft/lab/harness/engine -run TestTextbook -lab . -seeds 100 -v
var (
	labFlag   = flag.String("lab", "2A|BasicAgree|Count|Persist1|UnreliableAgree|SnapshotAllCrash", "which tests of the lab TestTextbook runs")
	seedsFlag = flag.Int("seeds", 1, "with how many seeds")
)

// The textbook Raft passes, without findings. Package textbook runs all 28 tests.
func TestTextbook(t *testing.T) {
	o := engine.Options{Make: textbook.Make, Run: *labFlag, Count: *seedsFlag, After: func(r engine.Result) {
		if r.Verdict != engine.Passed || len(r.Warnings) > 0 {
			t.Errorf("%s with seed %d:\n%s", r.Test, r.Seed, r.Text(""))
		}
	}}
	if testing.Verbose() {
		o.Out = os.Stdout
	}
	r, err := engine.Run(o)
	must.Succeed(t, err)
	if !r.Passed() {
		t.Fail()
	}
}

// A test's result includes labgob's warnings.
func TestLowerCaseField(t *testing.T) {
	type entry struct {
		Command any
		term    int
	}
	mk := func(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan textbook.ApplyMsg) *textbook.Raft {
		labgob.NewEncoder(io.Discard).Encode(entry{term: 1})
		return textbook.Make(peers, me, persister, applyCh)
	}
	r, err := engine.Run(engine.Options{Make: mk, Run: "InitialElection", Count: 2})
	must.Succeed(t, err)
	for _, r := range r.Results {
		if len(r.Warnings) != 1 || !strings.Contains(r.Text(""), "entry.term starts with a lower-case letter") {
			t.Errorf("%q", r.Warnings)
		}
	}
}

// Select and Find accept a test's name with any year's lab number, and Select also accepts patterns.
func TestNames(t *testing.T) {
	for pattern, want := range map[string]int{
		"": 28, "2A": 3, "3A": 3, "2B": 10, "3B": 10, "2C": 8, "2D": 7, "Election": 3,
		"TestFigure82C": 1, "^TestPersist13C$": 1, "Figure8": 2, "TestPersist1$": 1, "^TestFigure8$": 1,
	} {
		if got, err := engine.Select(pattern); err != nil || len(got) != want {
			t.Errorf("%q: %d tests, %v; want %d", pattern, len(got), err, want)
		}
	}
	for _, bad := range []string{"2E", "(", "NoSuchTest"} {
		if _, err := engine.Select(bad); err == nil {
			t.Errorf("%q selects something", bad)
		}
	}
	if _, err := engine.Find("TestSnapshotInit3D"); err != nil {
		t.Error(err)
	}
	if _, err := engine.Run(engine.Options{Make: func() {}}); err == nil {
		t.Error("a function that is no Make was run")
	}
}

// The clients of this test keep submitting commands while servers restart.
func TestNoCallReachesAServerBeforeMakeReturns(t *testing.T) {
	slow := bug{made: func(*Raft) { time.Sleep(200 * time.Millisecond) }}
	r, err := engine.Run(engine.Options{Make: slow.make, Run: "UnreliableChurn", Seed: 1, Count: 3})
	must.Succeed(t, err)
	for _, result := range r.Results {
		if result.Verdict != engine.Passed {
			t.Error(result.Text(""))
		}
	}
}
