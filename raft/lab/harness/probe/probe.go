// Package probe is linked into the test binary of a course's own tests. It runs one test in virtual time, feeds what
// the hooks see to the rules, and reports the result. It has no say in the verdict, which comes from package testing.
//
// The program speaks the protocol of package runner. Every package of the checkout imports this one, so the request is
// read before any code under test runs.
//
//	probe.go    the order, the end of the test, the result
//	output.go   what the tester and the student's code print
//	network.go  hooks in labrpc, and the cost of calls in virtual time
//	servers.go  hooks in the Raft and the Persister, and a watch for each group of servers
package probe

import (
	"cmp"
	crand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/suite"
)

// Settings is what the builder knows about the checkout.
type Settings struct {
	// Tester has the files that are not the student's, as stacks name them.
	Tester []string
	// Limit is how long a test may take before it counts as hanging.
	Limit time.Duration
	// Watched is set if the hooks for the rules fit, and Saves if the one in the Persister does, too.
	Watched, Saves bool
	// Service is set if the tests are those of a service, not of the Raft itself.
	Service bool
	// Shards is set if the service has shards that a controller moves, as since 2025.
	Shards bool
}

const (
	// headStart is how far the processor time of a run may be ahead of its virtual time.
	headStart = 10 * time.Second
	// The garbage collector reorders goroutines, so it should not run before the heap has 64 MB. Near softMemory it
	// runs as often as needed.
	gcPercent, softMemory = 1600, 384 << 20
)

// A Run is the only run of the process.
type Run struct {
	*runner.Host
	Settings
	guest suite.External
	began time.Time
	out   output

	mu       sync.Mutex
	deadline time.Duration  // on the clock of guest.Elapsed
	failure  *suite.Failure // the first one
	ended    bool
	net      network
	cluster  cluster
}

// run is set before any hook is called.
var run *Run

// Begin reads the order and prepares the process. The caller then passes on the events of packages runtime, os and
// testing, enters virtual time unless Order.Real is set, and calls Start.
func Begin(s Settings) *Run {
	if run != nil {
		panic("probe: the run has begun already")
	}
	r := &Run{Host: runner.Connect(), Settings: s, deadline: s.Limit, out: newOutput()}
	run = r
	os.Args = []string{os.Args[0], "-test.v", "-test.run=^Test" + regexp.QuoteMeta(r.Test) + "$"}
	r.Lines = r.Lines || runtime.GOARCH != "wasm"
	r.guest = suite.NewExternal(r.Test, r.Seed)
	rules.SetTesterFiles(s.Tester)
	// The host ends this process on Ctrl-C. This call also makes Go's channels for signals outside the bubble, before
	// a tester of 2025 asks for the same signal inside it.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	settings := os.Getenv("GODEBUG") + ",tracebacklabels=1"
	if !r.Real {
		settings += ",asynctimerchan=0" // testing/synctest needs the timers of Go 1.23, whatever go.mod says
		crand.Reader = seeded{}
		debug.SetGCPercent(gcPercent)
		debug.SetMemoryLimit(softMemory)
		if !suite.OnAllCores(r.Seed) {
			runtime.GOMAXPROCS(1)
		}
	}
	os.Setenv("GODEBUG", strings.TrimPrefix(settings, ","))
	if runtime.GOARCH != "wasm" { // there the host has the limits
		go r.watchLimits()
		if !r.Real {
			go func() { r.finish(suite.Untested, r.guest.Watchdog()) }()
		}
	}
	return r
}

// seeded replaces crypto/rand, from which the testers seed math/rand.
type seeded struct{}

func (seeded) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = byte(rand.Uint32())
	}
	return len(b), nil
}

// Start begins the run's time.
func (r *Run) Start() {
	if !r.Real {
		time.Sleep(rand.N(time.Second)) // some Rafts take their random numbers from the clock
	}
	r.began = time.Now()
	r.guest.Begin(func() {
		r.mu.Lock()
		late := r.guest.Elapsed() > r.deadline
		r.mu.Unlock()
		if late {
			r.finish(suite.Failed, r.guest.Hangs(fmt.Sprintf("the test has not ended after %.0f s", r.Limit.Seconds())))
		}
	})
}

// TooSlow is Result.Why of a run in which virtual time passes, but more slowly than real time.
const TooSlow = "the servers compute so much that real time is faster"

// watchLimits ends a run that uses too much memory, or that would be faster in real time.
func (r *Run) watchLimits() {
	go func() {
		runner.WaitForMaxMemory()
		message := fmt.Sprintf("the test uses more than %d MiB of memory", runner.MaxMemory>>20)
		r.finish(suite.Failed, &suite.Failure{Kind: rules.BadState, Message: message})
	}()
	for last := time.Duration(0); ; time.Sleep(500 * time.Millisecond) {
		now := r.guest.Elapsed() // while it stands still, the watchdog finds the loop
		if !r.Real && now > last && r.guest.ProcessorTime() > now+headStart {
			r.finish(suite.Untested, &suite.Failure{Message: TooSlow})
		}
		last = now
	}
}

// Failed is called when the test is marked as failed. Its deferred calls have yet to run.
func (r *Run) Failed() {
	if stack := debug.Stack(); strings.Contains(string(stack), "\npanic(") {
		return // package testing goes on to end the program, and Panicked has the reason
	}
	message := cmp.Or(r.out.complaint(), "the test has failed")
	r.fail(&suite.Failure{Kind: kindOf(message), Message: message})
}

// Ended is called when a test or a subtest has ended.
func (r *Run) Ended(name string, failed, skipped bool) {
	switch {
	case name != "Test"+r.Test:
	case failed:
		r.finish(suite.Failed, &suite.Failure{Kind: rules.BadState, Message: "the test has failed"})
	case skipped:
		r.finish(suite.Skipped, nil)
	default:
		r.finish(suite.Passed, nil)
	}
}

// Exited is called before os.Exit, by which log.Fatal ends the program. The test has not ended.
func (r *Run) Exited(status int) {
	message := cmp.Or(r.out.lastWords(), fmt.Sprintf("exit status %d", status))
	r.finish(suite.Failed, &suite.Failure{Kind: kindOf(message), Message: "the program ended: " + message})
}

// Panicked is called when a panic is about to end the program.
func (r *Run) Panicked(value any) {
	stack := string(debug.Stack())
	crash, _ := suite.ExplainCrash(fmt.Sprintf("panic: %v\n\n%s", value, stack))
	if ownPanic.MatchString(stack[max(0, strings.LastIndex(stack, "\npanic(")):]) {
		r.finish(suite.Untested, &suite.Failure{Message: suite.LabPanic(crash.Message)})
	}
	f := &suite.Failure{Kind: rules.Panicked, Message: crash.Message, Stacks: crash.Stack, Code: crash.Code}
	if crash.Code != nil {
		f.Message += ", at " + crash.Where
	} else {
		f.Message = "the course's tester: " + f.Message
	}
	r.finish(suite.Failed, f)
}

// ownPanic matches a stack, from the call of panic on, if the innermost call outside the runtime is the lab's.
var ownPanic = regexp.MustCompile(`^\npanic\(.*\n.*\n(runtime\..*\n.*\n)*tabraft/`)

// kinds maps the testers' usual complaints to kinds of failures. A kind only selects the explanation.
var kinds = []struct {
	words string
	kind  rules.Kind
}{
	{`\(>1\) leaders`, rules.TwoLeaders},
	{`expected one leader`, rules.NoLeader},
	{`expected no leader`, rules.UnexpectedLeader},
	{`commit index=|values do not match`, rules.ApplyDiffers},
	{`apply out of order`, rules.ApplyOrder},
	{`not linearizable`, rules.Contradiction},
	{`reach agreement|decided for index`, rules.NoAgreement},
	{`but no majority|committed before Start`, rules.UnexpectedCommit},
	{`disagree on term|term changed`, rules.Unstable},
	{`too many RPC bytes`, rules.TooManyBytes},
	{`too many.* RPCs`, rules.TooManyRPCs},
	{`size too large|not trimmed`, rules.LogTooLarge},
	{`took longer than`, rules.Timeout},
}

func kindOf(message string) rules.Kind {
	for _, k := range kinds {
		if regexp.MustCompile(k.words).MatchString(message) {
			return k.kind
		}
	}
	return rules.BadState
}

// fail records and explains the first failure.
func (r *Run) fail(f *suite.Failure) {
	r.mu.Lock()
	first := r.failure == nil
	if first {
		r.failure = f
	}
	r.mu.Unlock()
	if first {
		f.At = r.guest.Elapsed().Seconds()
		r.explain(f)
	}
}

// finish writes the result and ends the process. f is the reason, unless the test has failed before.
func (r *Run) finish(verdict suite.Verdict, f *suite.Failure) {
	if verdict == suite.Failed {
		r.fail(f)
	}
	r.mu.Lock()
	if r.ended {
		r.mu.Unlock()
		select {} // another goroutine ends the process
	}
	r.ended = true
	result := suite.Result{
		Test: r.Test, Seed: r.Seed, Verdict: verdict, Service: r.Service, Seconds: r.guest.Elapsed().Seconds(),
		RPCs: int(r.net.calls), Bytes: r.net.bytes(), Commits: r.cluster.commits, Agreed: r.net.operations,
	}
	groups, found := r.cluster.all, r.cluster.found
	switch {
	case r.failure != nil:
		result.Verdict, result.Course, result.Failure = suite.Failed, suite.Failed, r.failure
	case verdict == suite.Untested:
		result.Why = f.Message
	case verdict == suite.Skipped:
		result.Why = r.out.complaint()
	case found != nil:
		beyond := *found
		result.Beyond = &beyond
	}
	r.mu.Unlock()
	if len(groups) > 0 {
		result.Peers, result.Digest = len(groups[0].servers), groups[0].watch.Digest()
	}
	lines, rest := r.out.texts()
	result.Title, _, _ = strings.Cut(lines, "\n")
	result.Lines = fmt.Sprintf("=== RUN   Test%s\n%s", r.Test, lines)
	r.out.direct.WriteString(rest)
	r.Emit(runner.ResultEvent, result)
	syscall.Exit(0)
}
