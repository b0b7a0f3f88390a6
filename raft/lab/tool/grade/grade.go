// Package grade implements `tabraft lab grade`, which turns a folder of submissions into grades.
//
// Every submission runs the same tests with the same seeds, as a single-threaded WebAssembly program whose clock and
// random numbers are derived from the seed. So it gets the same grade on every computer.
//
// The files, in the order of the work:
//
//	gradebook.go    has package gradebook find the submissions and, in the end, fill the teacher's table
//	contents.go     reads a submission and its archives; referenced.go adds the files that its code names, and
//	                clues.go notices work in other forms
//	source.go       decides what is graded: choose.go picks a Raft, and choices.go reads the teacher's picks;
//	                missing.go and forms.go explain a submission without one, and unused.go lists the other files
//	staged.go       copies that Raft, and reach.go refuses one that uses the grader's own code
//	points.go       points.txt: what each test is worth; examples.go has the files of -example
//	course.go       the teacher's own tests; clean.go checks that they come without a solution
//	grade.go        grades all submissions in parallel; job.go grades one, and scorecard.go holds its results
//	saved.go        decides which results a later grading reuses
//	build.go        compiles a submission; unbuilt.go says why that failed, and leftout.go notices omitted files
//	zero.go         decides between 0 points and an empty grade
//	computer.go     recognizes a killed process or a full disk, which gives no grade
//	blame.go        repeats a service's failures on another Raft
//	runs.go         decides how often a test runs; schedule.go predicts that for the plan
//	delays.go       chooses the seeds, and notices a failure that needs the lab's delays
//	realtime.go     notices code that virtual time cannot judge
//	worker.go       drives a process of package sandbox, and enforces time limits
//	outputs.go      checks that the results can be written
//	write.go        writes the results; disclosure.go limits what students see
//	tables.go       keeps the tables that a teacher has edited, and those of other assignments
//
// gradescope.go, results.go and classroom50.go implement autograders, exam.go exams, and copies.go and similar.go
// the checks for copied code.
//
// This package is no API for other modules.
package grade

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/builder"
)

const (
	// RunLimit is the default of Options.Limit. The slowest run of a correct Raft can take two minutes, and a Raft that
	// never rests should reach a limit of engine.Meter first.
	RunLimit = 10 * time.Minute
	// compileLimit is the time that wazero may take to compile a submission to native code.
	compileLimit = 10 * time.Minute
)

// Options are the settings of Grade.
type Options struct {
	Points *Points
	// Folder receives the results. Results that an earlier call saved there are reused.
	Folder string
	// Host is the command line that starts a sandbox process, up to but excluding sandbox.Command.
	Host []string
	// Parallel is how many builds and sandboxes run at the same time.
	Parallel int
	// Download lets the go command fetch the modules that submissions require. Otherwise building uses no network.
	Download bool
	// Limit is the CPU time allowed for one run. The default is RunLimit.
	Limit time.Duration
	// Lab is the URL of the browser lab, for links in reports. If it is empty, there are no links.
	Lab string
	// Disclosure limits what students see of their results, by date. If it is nil, they see everything.
	Disclosure disclosure.Plan
	// Choices is the content of ChoicesFile for GradeOne, which follows its line for the class.
	Choices []byte
	// Version is tabraft's version. Saved results of another version are discarded.
	Version string
	// OnTest, if not nil, is called with a submission's scorecard before the first test and after each test. Such
	// interim results may become final, so the most important runs then come first: see Points.rounds.
	OnTest func(*Scorecard) error
	// OnProgress, if not nil, is called with the current student, and the finished and total numbers of tests.
	OnProgress func(name string, done, of int)
	// OnGraded, if not nil, is called with each finished scorecard, never concurrently with OnProgress.
	OnGraded func(*Scorecard)
}

// Grade grades submissions in parallel, so that a slow submission does not delay the rest. The scorecards are in the
// order of the submissions. After an error, such as the cancellation of ctx, the scorecards of unfinished submissions
// are nil.
func Grade(ctx context.Context, submissions []*Submission, o Options) ([]*Scorecard, error) {
	g, err := newGrading(o)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(g.temp)
	g.goRelease, _ = builder.LabRelease(ctx) // without Go, the first build says what to install
	g.total = len(submissions) * len(o.Points.ByTest)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	all := make([]*Scorecard, len(submissions))
	var wg sync.WaitGroup
	for i, h := range submissions {
		g.slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			defer func() { <-g.slots }()
			m, err := g.gradeSubmission(ctx, h)
			if err != nil {
				stop(err)
				return
			}
			g.mu.Lock()
			defer g.mu.Unlock()
			all[i] = m
			if g.OnGraded != nil {
				g.OnGraded(m)
			}
		})
	}
	close(g.allStarted)
	wg.Wait()
	Compare(all, o.Points.Service)
	if slices.Contains(all, nil) {
		return all, context.Cause(ctx)
	}
	return all, nil
}

// A grading is the state shared by all jobs of one call to Grade.
type grading struct {
	Options
	temp      string
	goRelease string // that compiles the submissions
	// slots is a semaphore of size Parallel. Each submission that is being graded holds a slot. Once allStarted is
	// closed, a submission may also take free slots to run its tests in parallel.
	slots      chan struct{}
	allStarted chan struct{}
	// slowdown is the last observed ratio of real time to CPU time of a sandbox, in percent, with a margin.
	slowdown atomic.Int64

	firstBuild, checkCompiler sync.Once
	cannotBuild               error // set if this computer cannot even build the skeleton

	mu          sync.Mutex
	duplicates  map[string]*duplicates // by Scorecard.Key
	done, total int                    // numbers of tests, for OnProgress
}

// A duplicates holds the test results that submissions with identical source share, so that the source is tested only
// once.
type duplicates struct {
	sync.Mutex
	tests []*Test
}

// newGrading returns a grading with a temporary folder, which the caller deletes.
func newGrading(o Options) (*grading, error) {
	temp, err := os.MkdirTemp("", "tabraft-grade-")
	o.Limit, o.Parallel = cmp.Or(o.Limit, RunLimit), max(1, o.Parallel)
	return &grading{
		Options: o, temp: temp, duplicates: map[string]*duplicates{},
		slots: make(chan struct{}, o.Parallel), allStarted: make(chan struct{}),
	}, err
}

// reportProgress counts finished tests and calls OnProgress.
func (g *grading) reportProgress(name string, tests int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.done += tests
	if g.OnProgress != nil {
		g.OnProgress(name, g.done, g.total)
	}
}

func (g *grading) duplicatesOf(key string) *duplicates {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.duplicates[key] == nil {
		g.duplicates[key] = &duplicates{}
	}
	return g.duplicates[key]
}
