// Package grade turns a folder of submissions into grades: `tabraft lab grade`.
//
//	submissions.go  who submitted what; platforms.go knows how learning platforms name files and folders
//	source.go       which Raft of a submission counts; contents.go reads its archives, and build.go compiles it
//	host.go         the sandbox process in which it runs; worker.go talks to it, and disk.go is its file system
//	grade.go        all tests of all submissions, with what an earlier call has done
//	course.go       the teacher's own tests
//	runs.go         how often a test runs
//	points.go       points.txt: what a test is worth
//	write.go        the grades as files for people and platforms
//	exam.go         questions for each person about runs of their own Raft
//	shown.go        what students get to see; feedback.go packs it for a platform
//	table.go        the platform's table: grid.go and xlsx.go read it, layout.go finds columns, match.go people
//
// Every submission runs the same tests with the same seeds. It is a WebAssembly program with one thread, and its clock
// and its random numbers follow from the seed. So the same submission gets the same grade on every computer.
package grade

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
)

const (
	// RunLimit is the default of Options.Limit. The slowest run of a correct Raft can take half a minute.
	RunLimit = 3 * time.Minute
	// compileLimit is how long it may take to compile a hand-in for this computer.
	compileLimit = 10 * time.Minute
	// firstSeed is the first seed of every test.
	firstSeed = 1
)

// Marks are the marks of one person.
type Marks struct {
	Identity
	Selection
	Points float64 `json:"points"`
	Of     float64 `json:"of"`
	// Ours is how many points a service would have on tabraft's own Raft, if that is more.
	Ours  float64 `json:"ours,omitempty"`
	Tests []*Test `json:"tests"`
	// Lines has the text of the lines that failures point to, by file and number, such as "your/raft/raft.go:12".
	Lines map[string]string `json:"lines,omitempty"`
	// Key is the same as long as the hand-in, the seeds and this program are the same.
	Key string `json:"key,omitempty"`
	// Link opens the hand-in in the lab's page, without a test.
	Link string `json:"link,omitempty"`
}

// Test has the runs of one test.
type Test struct {
	ID     string  `json:"test"`
	Name   string  `json:"name"` // as in points.txt: InitialElection3A
	Title  string  `json:"title"`
	Runs   int     `json:"runs"`
	Passed int     `json:"passed"`
	Points float64 `json:"points"`
	Of     float64 `json:"of"`
	// Failure is the first run that failed, if one did. Blame says whether a service or its Raft is at fault, and Ours how
	// many runs have passed on tabraft's own Raft, if that was tried.
	Failure *builder.Result `json:"failure,omitempty"`
	Blame   *builder.Blame  `json:"blame,omitempty"`
	Ours    int             `json:"ours,omitempty"`
	// Beyond is the first run in which the lab found something beyond the course's test.
	Beyond *builder.Result `json:"beyond,omitempty"`
	// Untested says how the lab itself has failed in a run. Then the test has no result.
	Untested string `json:"untested,omitempty"`
	// Work is the estimated cost of the runs, and Close is set if one of them nearly ran out of time: see runs.go.
	Work  time.Duration `json:"work,omitempty"`
	Close bool          `json:"close,omitempty"`

	// Confirmed is set when a course's test has also failed in real time. Overturned counts the runs that failed in
	// virtual time only, and so count as passed.
	Confirmed  bool `json:"confirmed,omitempty"`
	Overturned int  `json:"overturned,omitempty"`

	part     byte
	findings bool // Points.Findings
	all      []builder.Result
	silent   bool // a run did not end in time
}

// failures returns how the test has failed, and what the lab found beyond it.
func (t *Test) failures() (all []*suite.Failure) {
	if t.Failure != nil && t.Failure.Failure != nil {
		all = append(all, t.Failure.Failure)
	}
	if t.Beyond != nil && t.Beyond.Beyond != nil {
		all = append(all, t.Beyond.Beyond)
	}
	return all
}

// Rule returns the sentence of the rule that was broken, or "".
func (t *Test) Rule() string {
	for _, f := range t.failures() {
		if f.Finding != nil {
			return f.Finding.Sentence
		}
	}
	return ""
}

// Options are the settings of Grade.
type Options struct {
	Points *Points
	// Folder is where the marks go. What an earlier call has written there is not done again.
	Folder string
	// Host is the command that calls Host, without its arguments.
	Host []string
	// Parallel is how many builds and sandboxes run at the same time.
	Parallel int
	// Download lets the go command fetch the modules that submissions require. Otherwise building uses no network.
	Download bool
	// Limit is how much CPU time a run may take. The default is RunLimit.
	Limit time.Duration
	// Lab is the address of the lab's page, for links.
	Lab string
	// Tells says what students see of their marks, and when. Without it they see everything.
	Tells disclosure.Plan
	// Version names this program. Marks of another version are made anew.
	Version string
	// Saved, if not nil, is called with a person's marks after each test.
	Saved func(*Marks) error
	// Said is called with the person at work, the number of finished tests, and that of all tests.
	Said func(name string, done, of int)
	// Graded, if not nil, is called with each finished grade. It is never called at the same time as Said.
	Graded func(*Marks)
}

// Grade grades submissions, several at a time, so that a slow one holds up nobody else. The result has the order of the
// submissions. If there is an error, such as the end of ctx, it has nil for those that are not finished.
func Grade(ctx context.Context, hands []*Submission, o Options) ([]*Marks, error) {
	g, err := newGrading(o)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(g.temp)
	g.of = len(hands) * len(o.Points.Of)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	all := make([]*Marks, len(hands))
	var wg sync.WaitGroup
	for i, h := range hands {
		if g.slots <- struct{}{}; ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			defer func() { <-g.slots }()
			m, err := g.person(ctx, h)
			if err != nil {
				stop(err)
				return
			}
			g.mu.Lock()
			defer g.mu.Unlock()
			if all[i] = m; g.Graded != nil {
				g.Graded(m)
			}
		})
	}
	close(g.allStarted)
	wg.Wait()
	if slices.Contains(all, nil) {
		return all, context.Cause(ctx)
	}
	return all, nil
}

type grading struct {
	Options
	temp string
	// slots has an element for each CPU in use. A submission holds one. Once allStarted is closed, the remaining
	// submissions also take those that become free.
	slots      chan struct{}
	allStarted chan struct{}
	// slowdown is the real time that a process was last seen to need for its CPU time, in percent, with a margin.
	slowdown atomic.Int64

	firstBuild, checkCompiler sync.Once
	cannotBuild               error // why this computer cannot build the lab's own files

	mu       sync.Mutex
	same     map[string]*twins // by Marks.Key
	done, of int               // tests
}

// twins are submissions with the same source. Only the first of them is tested.
type twins struct {
	sync.Mutex
	tests []*Test
}

// newGrading returns a grading with a temporary folder, which the caller deletes.
func newGrading(o Options) (*grading, error) {
	temp, err := os.MkdirTemp("", "tabraft-grade-")
	o.Limit, o.Parallel = cmp.Or(o.Limit, RunLimit), max(1, o.Parallel)
	return &grading{
		Options: o, temp: temp, same: map[string]*twins{},
		slots: make(chan struct{}, o.Parallel), allStarted: make(chan struct{}),
	}, err
}

// ran reports progress.
func (g *grading) ran(name string, tests int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.done += tests
	if g.Said != nil {
		g.Said(name, g.done, g.of)
	}
}

func (g *grading) twinsOf(key string) *twins {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.same[key] == nil {
		g.same[key] = &twins{}
	}
	return g.same[key]
}

// A job is the grading of one submission.
type job struct {
	*grading
	marks    *Marks
	source   *staged
	dir      string // for its temporary files
	file     string // keeps the marks
	counted  int    // the tests that have been reported as finished
	timeouts timeouts
}

// person grades one submission.
func (g *grading) person(ctx context.Context, h *Submission) (m *Marks, err error) {
	m = &Marks{Identity: h.Identity, Of: g.Points.Most()}
	j := &job{grading: g, marks: m, file: filepath.Join(g.Folder, folderOf(h), "marks.json")}
	if err := os.MkdirAll(filepath.Dir(j.file), 0o755); err != nil {
		return nil, err
	}
	if j.dir, err = os.MkdirTemp(g.temp, "submission-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(j.dir)
	g.ran(h.Name, 0)
	if j.source, m.Selection = stage(h, filepath.Join(j.dir, "source"), g.Points.Service); j.source != nil {
		m.Key = j.source.key + g.Points.Course.keyOf(j.source) + g.Points.key() + " " + g.Version
		if g.Points.Course == nil { // the page has only the lab's own tests
			m.Link = g.link(j.source)
		}
		if err := j.test(ctx); err != nil {
			return nil, err
		}
	}
	g.ran(h.Name, len(g.Points.Of)-j.counted)
	return m, save(j.file, m)
}

// test makes the runs that the submission still needs.
func (j *job) test(ctx context.Context) error {
	m, twins := j.marks, j.twinsOf(j.marks.Key)
	twins.Lock()
	defer twins.Unlock()
	known := twins.tests
	if known == nil {
		known = earlier(j.file, m.Key)
	}
	m.Tests = j.Points.tests(known)
	j.Points.mark(m)
	program := filepath.Join(j.dir, "submission.wasm")
	for built := false; ; built = true {
		needsRun := j.Points.needsRun(m.Tests)
		todo := slices.DeleteFunc(slices.Clone(m.Tests), func(t *Test) bool { return t.Untested != "" || !needsRun(t) })
		if len(todo) == 0 {
			break
		}
		if !built {
			if err := j.build(ctx, j.source, program, j.Points.Ours); err != nil {
				m.notBuilt(err, j.source)
				return j.notTheirs(ctx, err)
			}
		}
		err := j.runTests(ctx, todo, program, needsRun, j.took)
		if silent := (*silentError)(nil); errors.As(err, &silent) {
			m.Why, m.Tests, m.Points = "the sandbox could not start it: "+silent.why, nil, 0
			m.Decide = "grade again, with a smaller -parallel if this computer is short of memory"
			return nil
		}
		if err != nil {
			return err
		}
	}
	if i := slices.IndexFunc(m.Tests, func(t *Test) bool { return t.Untested != "" }); i >= 0 {
		m.Why = fmt.Sprintf("%s could not be tested: %s", m.Tests[i].Name, m.Tests[i].Untested)
		m.Decide = "read the submission, run its tests outside the sandbox, and enter the grade yourself"
	}
	if err := j.blame(ctx); err != nil {
		return err
	}
	twins.tests, m.Lines = m.Tests, j.source.lines(m.Tests)
	return nil
}

// took keeps the runs of a test.
func (j *job) took(t, done *Test) error {
	first := t.Runs == 0
	*t = *done
	j.Points.mark(j.marks)
	err := save(j.file, j.marks)
	if err == nil && j.Saved != nil {
		err = j.Saved(j.marks)
	}
	if first {
		j.counted++
		j.ran(j.marks.Name, 1)
	}
	return err
}

// tests returns the tests that have points, with the runs that are known already.
func (p *Points) tests(known []*Test) (all []*Test) {
	for _, c := range p.Cases() {
		if _, counts := p.Of[c.ID()]; !counts {
			continue
		}
		t := Test{ID: c.ID(), Name: fmt.Sprintf("%s3%c", c.Name, c.Part), Title: c.Title}
		if c.Service {
			t.Name = c.Name
		}
		for _, old := range known {
			if old.ID == t.ID && (p.Adaptive || old.Runs == p.Runs) {
				t = *old
			}
		}
		t.part, t.findings = partOf(c), p.Findings
		all = append(all, &t)
	}
	return all
}

// earlier returns the tests of an earlier call, if they are of the same hand-in.
func earlier(file, key string) []*Test {
	var old Marks
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &old) != nil || old.Key != key {
		return nil
	}
	return old.Tests
}

// runTests adds runs to copies of some tests, and calls took with each test and its copy. It returns a *silentError if
// the sandbox cannot start.
func (j *job) runTests(
	ctx context.Context, tests []*Test, program string, needsRun func(*Test) bool, took func(t, done *Test) error,
) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	// The first process compiles the program for this computer, and the others find the result.
	first, err := j.startHost(ctx, program)
	if err != nil {
		return err
	}
	queue := make(chan *Test, len(tests))
	for _, t := range tests {
		queue <- t
	}
	close(queue)
	var mu sync.Mutex
	work := func(h *host) {
		w := &worker{grading: j.grading, program: program, timeouts: &j.timeouts, host: h}
		defer w.end()
		for t := range queue {
			done := *t
			err := w.runTest(ctx, &done, needsRun)
			mu.Lock()
			if err == nil {
				err = took(t, &done)
			}
			mu.Unlock()
			if err != nil {
				stop(err)
				return
			}
		}
	}
	var helpers sync.WaitGroup
	emptied := make(chan struct{})
	for range min(j.Parallel, len(tests)) - 1 {
		helpers.Go(func() { j.withSpareSlot(emptied, func() { work(nil) }) })
	}
	work(first)
	close(emptied)
	helpers.Wait()
	return context.Cause(ctx)
}

// withSpareSlot calls f with a slot that no further submission needs, unless cancel is closed first.
func (g *grading) withSpareSlot(cancel <-chan struct{}, f func()) {
	select {
	case <-cancel:
		return
	case <-g.allStarted:
	}
	select {
	case <-cancel:
	case g.slots <- struct{}{}:
		f()
		<-g.slots
	}
}

// unsupported matches the errors of Go's standard library for what WASI does not have, such as os/exec.
var unsupported = regexp.MustCompile(`(?i)not implemented (on|for) wasip1|unknown time zone \w+/`)

func (t *Test) add(r builder.Result) {
	if r.Verdict == suite.Skipped { // for example, the Raft has no Snapshot
		r.Verdict, r.Failure = suite.Failed, &suite.Failure{Message: r.Why}
	}
	if r.Failure != nil && unsupported.MatchString(r.Failure.Message) {
		r.Verdict, r.Why = suite.Untested, "it uses something that the sandbox lacks: "+FirstLine(r.Failure.Message)
	}
	if r.Verdict == suite.Untested {
		t.Untested = cmp.Or(r.Why, "the lab has failed")
		return
	}
	if found := r; r.Beyond != nil {
		t.Beyond = cmp.Or(t.Beyond, &found)
		if t.findings && r.Verdict == suite.Passed {
			r.Verdict, r.Failure, r.Beyond = suite.Failed, r.Beyond, nil
		}
	}
	t.Runs, t.all = t.Runs+1, append(t.all, r)
	t.Work, t.Close = t.Work+work(r.Result), t.Close || closeCall(r.Result)
	if r.Verdict == suite.Passed {
		t.Passed++
	} else if t.Failure == nil {
		t.Failure = &r
	}
}

// mark gives points for the runs.
func (p *Points) mark(m *Marks) {
	m.Points = 0
	for _, t := range m.Tests {
		t.Of = round(p.Of[t.ID])
		t.Points = round(p.Worth(t.ID, t.Passed, t.Runs))
		m.Points += p.Worth(t.ID, t.Passed, t.Runs)
	}
	m.Points = round(m.Points)
}

// blame finds out whether a service or the Raft below it has made tests fail. If the reports do not prove it, the tests
// run again on tabraft's own Raft.
func (j *job) blame(ctx context.Context) error {
	m := j.marks
	if j.Points.Service == "" || j.Points.Ours || j.Points.Course != nil {
		return nil
	}
	var again []*Test // each has no runs yet
	theirs := map[string]*Test{}
	for _, t := range m.Tests {
		if t.Failure == nil || t.Blame != nil {
			continue
		}
		if t.Blame = builder.BlameFromReport(*t.Failure); t.Blame == nil {
			again, theirs[t.ID] = append(again, &Test{ID: t.ID, findings: t.findings}), t
		}
	}
	var err error
	if len(again) > 0 {
		err = j.runOnOurs(ctx, again, theirs)
	}
	if points := j.Points.onOurs(m); points > m.Points {
		m.Ours = points
	}
	return err
}

// runOnOurs runs tests on tabraft's own Raft, as often as they ran on the student's, and compares the results.
func (j *job) runOnOurs(ctx context.Context, tests []*Test, theirs map[string]*Test) error {
	program := filepath.Join(j.dir, "on-ours.wasm")
	err := j.build(ctx, j.source, program, true)
	if built := (*builder.BuildError)(nil); errors.Is(err, builder.ErrNoRaftBelow) || errors.As(err, &built) {
		return nil // there is nothing to compare, or the service needs more of its Raft than the course's interface has
	}
	if err != nil {
		return err
	}
	needsRun := func(t *Test) bool { return t.Runs < theirs[t.ID].Runs }
	return j.runTests(ctx, tests, program, needsRun, func(_, done *Test) error {
		t := theirs[done.ID]
		t.Ours, t.Blame = done.Passed, builder.BlameFromRuns(done.all, t.Runs-t.Passed, t.Runs)
		if done.silent {
			t.Blame = &builder.Blame{Fault: builder.Unknown, Text: "It cannot be said whether it is the service or the Raft: " +
				"on tabraft's own Raft a run did not end in time, either."}
		}
		t.Blame.Test = t.ID
		return nil
	})
}

// onOurs returns the points that a service would have on tabraft's own Raft.
func (p *Points) onOurs(m *Marks) (points float64) {
	for _, t := range m.Tests {
		points += p.Worth(t.ID, max(t.Passed, t.Ours), t.Runs)
	}
	return round(points)
}

// link returns the address that opens a hand-in in the lab's page, or "". The page only has replicated services without
// shards.
func (g *grading) link(s *staged) string {
	files, err := s.files, error(nil)
	switch g.Points.Service {
	case "":
	case course.KVRaft, course.KVRaft1:
		files, err = builder.PageFiles(s.at)
	default:
		return ""
	}
	if err != nil {
		return ""
	}
	packed, err := submission.Link(files)
	if err != nil {
		return "" // the page has no place for so much
	}
	return strings.TrimSuffix(g.Lab, "/") + "/#work=" + packed
}

func save(file string, m *Marks) error {
	text, err := json.MarshalIndent(m, "", " ")
	if err != nil {
		return err
	}
	return replace(file, text)
}

// replace writes a file. Somebody who reads it meanwhile, or after a crash, finds the old text or the
// new one.
func replace(file string, text []byte) error {
	if err := os.WriteFile(file+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
