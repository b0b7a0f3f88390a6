package engine

import (
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/labrpc"
)

// Options are the settings of Run.
type Options struct {
	// Make is the student's function Make, in the form of any year (see tester.Adapt), or a Lab.
	Make any
	// Run selects tests like `go test -run`: "2B", "Figure8$", or "" for all.
	Run string
	// Year is the course's year, for the result lines.
	Year course.Year
	// Seed determines the tester's and the network's choices; 0 selects a random seed. Each test mixes its name into
	// the seed. The package comment says when a seed repeats its run.
	Seed uint64
	// Count is how many times each test runs, with seeds Seed, Seed+1, ...; 0 means once.
	Count int
	// Real runs in real time. The default is virtual time.
	Real bool
	// Mode says which checks end a run.
	Mode Mode
	// Past is how long a run continues after a rule was broken, so that its timeline shows the consequences.
	Past time.Duration
	// Changes delay or drop individual messages.
	Changes []labrpc.Change
	// Lines makes a report name the line of the student's code that violated a rule. Native programs always do this. In
	// WebAssembly it is slow and may change the run of a seed, because Go draws random numbers while it resolves stack
	// frames.
	Lines bool
	// Story includes the timeline in the result of a passed run.
	Story bool
	// SpinLimit is how long, in real time, a goroutine may run without letting
	// virtual time pass; 0 means the constant SpinLimit.
	SpinLimit time.Duration
	// Clock, if not nil, returns the real time in a single-threaded program, where package time has only virtual time.
	// It enables package loopcheck to detect endless loops. After is then called from inside such a loop, and must exit
	// the process.
	Clock func() time.Duration
	// Out, if not nil, gets the course's lines and reports as text.
	Out io.Writer
	// After, if not nil, is called after each run of a test.
	After func(Result)
	// OnFinding, if not nil, is called as soon as a run in mode Complete has its first finding, with the result that
	// the run would have if it ended there. This preserves the finding if the process crashes later.
	OnFinding func(Result)
	// OnStall, if not nil, is the Report of each run's StallWatch.
	OnStall func(text string)
	// onRPC, if not nil, receives each step of each RPC.
	onRPC func(labrpc.Event)
}

// A Report is the result of Run.
type Report struct {
	Seed    uint64   `json:"seed"`
	Real    bool     `json:"real"`
	Results []Result `json:"results"`
	// Aborted is the reason why the remaining tests did not run.
	Aborted string `json:"aborted,omitempty"`
}

// Passed reports whether every test that ran has passed.
func (r Report) Passed() bool {
	return r.Aborted == "" &&
		!slices.ContainsFunc(r.Results, func(r Result) bool { return r.Verdict == Failed || r.Verdict == Untested })
}

// RandomSeed returns a random seed that is short enough to type. If the environment variable TABRAFT_TEST_SEED is set,
// RandomSeed returns its value instead, which makes tabraft's own tests of the lab repeatable.
func RandomSeed() uint64 {
	if seed, err := strconv.ParseUint(os.Getenv("TABRAFT_TEST_SEED"), 10, 64); err == nil && seed != 0 {
		return seed
	}
	return 1 + rand.Uint64N(999_999_999)
}

// Run runs tests one after another. It works in any program, natively and under GOOS=js. It must
// not be called from several goroutines at the same time. If it returns an error, no test ran.
func Run(o Options) (Report, error) {
	lab, err := LabOf(o.Make)
	if err != nil {
		return Report{}, err
	}
	cases, err := SelectFrom(lab.Cases(), o.Run)
	if err != nil {
		return Report{}, err
	}
	if o.Seed == 0 {
		o.Seed = RandomSeed()
	}
	report := Report{Seed: o.Seed, Real: o.Real}
	for k := range max(o.Count, 1) {
		for _, c := range cases {
			r := o.RunOnce(nil, c, lab, o.Seed+uint64(k))
			if o.Out != nil {
				io.WriteString(o.Out, r.Head()+r.Text(""))
			}
			if o.After != nil {
				o.After(r)
			}
			report.Results = append(report.Results, r)
			if r.Verdict == Failed && r.Failure.Running {
				report.Aborted = r.Test + " failed"
				return report, nil
			}
		}
	}
	return report, nil
}

// OnAllCores reports whether a run with this seed uses all cores, also in virtual time. Such a run does not repeat, so
// only a program with Go's race detector has any. On one core, that detector misses a Start without its lock, because
// the tester's own locks then order the calls.
func OnAllCores(seed uint64) bool { return hasGosDetector && seed%4 == 0 }

// FirstAnyOrder is the lowest seed that randomizes goroutine scheduling: see AnyOrder.
const FirstAnyOrder = 1_000_001

// AnyOrder reports whether this seed randomizes the order of goroutines that are runnable at the same virtual time on
// one core. Go's own order is close to the order of creation, which hides races. Multiples of 4 and lower seeds keep
// Go's order, which is the one that plain go test has.
func AnyOrder(seed uint64) bool { return seed >= FirstAnyOrder && seed%4 != 0 }

// RunOnce runs one test with one seed.
func (o *Options) RunOnce(t *testing.T, c Case, lab Lab, seed uint64) Result {
	prepare()
	if !o.Real && !OnAllCores(seed) && runtime.GOMAXPROCS(0) > 1 {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	}
	setGODEBUG(!o.Real && AnyOrder(seed) && runtime.GOMAXPROCS(0) == 1, orderSeed(seed, c.Name))
	seedGlobal(mixSeed(seed, c.Name))
	seedCrypto(seed, o.Real)
	setDelays(seed, c.Name)
	if !c.Service {
		c.Year = o.Year
	}
	if why := lab.Lacks(c); why != "" {
		r := ResultOf(c, seed)
		r.Verdict, r.Why = Skipped, why
		return r
	}
	if o.Mode == Aimed && !c.Service {
		c.Servers, c.Unreliable, c.body, c.extra = aimedServers, false, aim, nil
	}
	l := newBase(c, seed, o.Real)
	if !o.Real {
		l.meter.limit(c.ID())
	}
	l.subject = lab.Subject(l)
	l.options = *o
	if o.Clock != nil {
		stop := watchLoops(l, o.Clock, func(f *Failure) { o.After(l.result(f)) })
		defer stop()
	}
	return l.run(t)
}
