package seeds

import (
	"strings"
	"testing"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A pin is a run with the digest that a released grader gave it. Links and grades store seeds, so a change to the lab
// or to Go's patches must keep it. After a change to the textbook, take new digests with the lab of the last release.
type pin struct {
	run
	digest string
}

// builtinPins are runs of the built-in tests on the textbook with habits. Seeds up to 2,000,000 use the runtime's
// shared generator in WebAssembly, so their runs depend on the release of Go.
var builtinPins = []pin{
	{run{"FailAgree2B", 3_000_001}, "f8703c5f5af69d37"},
	{run{"FailAgree2B", 3_000_004}, "37046cfa7f8db1ed"},
	{run{"ConcurrentStarts2B", 2_000_001}, "281907ecbcdd7305"},
	{run{"ConcurrentStarts2B", 2_000_004}, "91bb87d045699f30"},
	{run{"ConcurrentStarts2B", 3_000_001}, "f8963ef7d24c8ffc"},
	{run{"ConcurrentStarts2B", 3_000_002}, "75a4a816f4d1e5b8"},
	{run{"ConcurrentStarts2B", 3_000_003}, "a5b48dc1da483193"},
	{run{"ConcurrentStarts2B", 3_000_004}, "96574ecc7292f888"},
	{run{"UnreliableAgree2C", 3_000_001}, "b7867359eb8fbc77"},
	{run{"UnreliableAgree2C", 3_000_004}, "bab211fd310642b3"},
}

type host func(t *testing.T, program string, runs []run) []suite.Result

func checkPins(t *testing.T, in host, program string, pins []pin) {
	t.Helper()
	var runs []run
	for _, p := range pins {
		runs = append(runs, p.run)
	}
	results := in(t, program, runs)
	for i, p := range pins {
		if r := results[i]; r.Digest != p.digest {
			t.Errorf("%v has %s with the digest %q, want %s", p.run, r.Verdict, r.Digest, p.digest)
		}
	}
}

func TestSeedHasItsReleasedRunInEveryHost(t *testing.T) {
	tier.Lab(t)
	files := withHabits(t, habits)
	t.Run("grader", func(t *testing.T) {
		checkPins(t, inGrader, buildBuiltin(t, files, "raft", toolchain.SandboxTarget), builtinPins)
	})
	t.Run("page", func(t *testing.T) {
		checkPins(t, inPage, buildBuiltin(t, files, "raft", pageTarget), builtinPins)
	})
	t.Run("terminal", func(t *testing.T) {
		checkPins(t, inTerminal, buildBuiltin(t, files, "raft", native), builtinPins)
	})
}

// A batch runs several seeds in parallel, and each of them is then repeated alone, with and without a print.
func TestSeedRepeatsInATerminal(t *testing.T) {
	tier.Lab(t)
	const largeMap = "{0: true, 1: true, 2: true, 3: true, 4: true, 5: true, 6: true, 7: true, 8: true, 9: true}"
	files := withHabits(t, strings.Replace(habits, "{0: true, 1: true, 2: true}", largeMap, 1))
	for name, c := range map[string]struct{ program, test string }{
		"built-in tests":   {buildBuiltin(t, files, "raft", native), "FailAgree2B"},
		"checkout's tests": {buildOwn(t, files, "raft", native), "AgreeSlowly1B"},
	} {
		t.Run(name, func(t *testing.T) {
			var pins []pin
			for _, first := range []uint64{1, suite.FirstLate} {
				report, err := builder.Run(t.Context(), c.program, builder.Options{
					Cases: []suite.Case{{Name: c.test, Service: true}}, Seed: first, Count: 4, Parallel: 2, Judge: true,
				})
				must.Succeed(t, err)
				for _, r := range report.Results {
					if r.Verdict != suite.Passed || r.Digest == "" {
						t.Fatalf("seed %d: %s", r.Seed, r.Text(""))
					}
					pins = append(pins, pin{run{c.test, r.Seed}, r.Digest})
				}
			}
			checkPins(t, inTerminal, c.program, pins)
			t.Setenv("TABRAFT_QUIET", "1")
			checkPins(t, inTerminal, c.program, pins)
		})
	}
}
