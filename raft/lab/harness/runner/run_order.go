//go:build js || wasip1

package runner

import (
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	"tabraft/raft/lab/harness/exam"
	"tabraft/raft/lab/suite"
)

// gcPercent is so high that tests end before the garbage collector runs: they need less than 64 MB.
// The collector draws random numbers from the same source as select and the order of maps. If it
// ran, the same seed would give another run after any change in the length of the program or the
// order.
const gcPercent = 1600

// softMemoryLimit makes the garbage collector run well before the 1 GiB at which a program in a page dies. With
// gcPercent alone, 64 MB of live data would be enough to exhaust that.
const softMemoryLimit = 512 << 20

// runOrder runs a test, or makes an exam. clock is suite.Options.Clock.
func runOrder(o Request, makeRaft any, services []suite.Lab, clock func() time.Duration, tell func(kind string, news any)) error {
	debug.SetGCPercent(gcPercent)
	debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), softMemoryLimit)) // the grader's sandbox sets a lower limit
	if o.Exam {
		asked, err := exam.Make(makeRaft, o.Seed)
		tell("exam", asked)
		return err
	}
	test := "^Test" + regexp.QuoteMeta(strings.TrimPrefix(o.Test, "Test")) + "$"
	_, err := suite.Run(suite.Options{
		Make: tested(makeRaft, services, test), Run: test, Seed: o.Seed, Changes: o.Changes, Lines: o.Lines, Story: o.Story, Clock: clock,
		Mode: o.Mode,
		Before: func(c suite.Case, seed uint64) {
			tell("begin", map[string]any{"test": c.ID(), "seed": seed})
		},
		After: func(r suite.Result) {
			r = o.Disclosure.Cut(r)
			t := Result{Result: r, Text: r.Text(o.Replay)}
			if r.Verdict == suite.Passed {
				t.Line = r.Stats()
			}
			tell("result", t)
			if r.Verdict == suite.Failed && r.Failure.Running {
				os.Exit(Passed)
			}
		},
	})
	return err
}
