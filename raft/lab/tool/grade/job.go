package grade

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/submission"
)

// A job is the grading of one submission.
type job struct {
	*grading
	card     *Scorecard
	source   *staged
	dir      string // the folder for the job's temporary files
	file     string // where card is saved
	counted  int    // tests already reported to OnProgress
	timeouts timeouts
	built    bool
	buildErr error
	// interrupted has the IDs of the tests for which Test.Interrupted is to be set.
	interrupted sync.Map
}

// gradeSubmission grades one submission and saves its scorecard.
func (g *grading) gradeSubmission(ctx context.Context, h *Submission) (m *Scorecard, err error) {
	m = &Scorecard{Identity: h.Identity, MaxPoints: g.Points.Total()}
	j := &job{grading: g, card: m, file: filepath.Join(g.Folder, gradebook.FolderOf(h), "marks.json")}
	if err := os.MkdirAll(filepath.Dir(j.file), 0o755); err != nil {
		return nil, err
	}
	if j.dir, err = os.MkdirTemp(g.temp, "submission-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(j.dir)
	g.reportProgress(h.Name, 0)
	if j.source, m.Selection, err = g.Points.stage(h, filepath.Join(j.dir, "source")); err != nil {
		return nil, err
	}
	if j.source != nil {
		m.Key = g.keyOf(j.source)
		if g.Points.Course == nil && g.Lab != "" { // the browser lab cannot run a course's tests
			m.Link = g.link(j.source)
		}
		if err := j.test(ctx); err != nil {
			return nil, err
		}
	}
	g.Points.decide(m)
	g.reportProgress(h.Name, len(g.Points.ByTest)-j.counted)
	return m, j.save()
}

// test builds the submission and runs its tests until no test needs another run.
func (j *job) test(ctx context.Context) error {
	m, group := j.card, j.duplicatesOf(j.card.Key)
	group.Lock()
	defer group.Unlock()
	known := group.tests
	if known == nil {
		known = savedTests(j.file, m.Key)
	}
	m.Tests = j.Points.tests(known)
	j.Points.score(m)
	w := j.newWorker(filepath.Join(j.dir, "submission.wasm"))
	defer w.stopHost()
	err := j.runRounds(ctx, w)
	switch noResult := (*noResultError)(nil); {
	case j.buildErr != nil:
		if err := j.environmentError(ctx, err); err != nil {
			return err
		}
		j.explainBuildError(ctx, err)
		return nil
	case errors.As(err, &noResult):
		m.Problem, m.Tests, m.Points = "the sandbox could not start it: "+noResult.why, nil, 0
		m.Remedy = gradeAgain
		return nil
	case err != nil:
		return err
	}
	w.stopHost()
	if slices.ContainsFunc(m.Tests, (*Test).isUnfit) && !slices.ContainsFunc(m.Tests, (*Test).hasRun) {
		j.findDefect(ctx)
	}
	if err := j.blame(ctx); err != nil {
		return err
	}
	j.source.blameFields(m.Tests)
	if err := j.checkRaces(ctx); err != nil {
		return err
	}
	if err := j.repeatWithoutDelays(ctx, w.program); err != nil {
		return err
	}
	j.markInterrupted()
	group.tests, m.Lines = m.Tests, j.source.lines(m.Tests)
	return nil
}

// runRounds makes all runs that the submission's tests still need.
func (j *job) runRounds(ctx context.Context, w *worker) error {
	if err := j.notify(); err != nil {
		return err
	}
	for _, needsRun := range j.Points.rounds(j.OnTest != nil) {
		todo := slices.DeleteFunc(slices.Clone(j.card.Tests), func(t *Test) bool { return !needsRun(t) })
		if len(todo) == 0 {
			continue
		}
		if err := j.buildOnce(ctx, w); err != nil {
			return err
		}
		if err := j.runTests(ctx, w, todo, needsRun, j.record); err != nil {
			return err
		}
	}
	return j.compareClocks(ctx, w)
}

// buildOnce compiles the submission before its first run. A submission with saved results may need no run.
func (j *job) buildOnce(ctx context.Context, w *worker) error {
	if !j.built {
		j.built, j.buildErr = true, j.build(ctx, j.source, w.program, j.Points.UseTextbook)
	}
	return j.buildErr
}

// record replaces the test t by its updated copy, saves the scorecard and reports progress.
func (j *job) record(t, updated *Test) error {
	*t = *updated
	j.Points.score(j.card)
	err := j.save()
	if err == nil {
		err = j.notify()
	}
	if !j.Points.needsRun(t) {
		j.counted++
		j.reportProgress(j.card.Name, 1)
	}
	return err
}

func (j *job) notify() error {
	if j.OnTest == nil {
		return nil
	}
	return j.OnTest(j.card)
}

func (j *job) newWorker(program string) *worker {
	return &worker{grading: j.grading, program: program, timeouts: &j.timeouts, interrupted: &j.interrupted}
}

// runTests runs copies of the tests on the given worker, and on additional workers if there are spare slots. It calls
// record with each test and its updated copy. It returns a *noResultError if the sandbox cannot start.
func (j *job) runTests(
	ctx context.Context, first *worker, tests []*Test, needsRun func(*Test) bool, record func(t, updated *Test) error,
) (err error) {
	// The first sandbox process compiles the program to native code. Later processes load that code from wazero's
	// cache.
	if first.host == nil {
		if first.host, err = j.startHost(ctx, first.program); err != nil {
			return err
		}
	}
	queue := make(chan *Test, len(tests))
	for _, t := range tests {
		queue <- t
	}
	close(queue)
	var mu sync.Mutex // guards err and the calls of record
	work := func(w *worker) {
		for t := range queue {
			updated := *t
			failed := w.runTest(ctx, &updated, needsRun)
			mu.Lock()
			if err = cmp.Or(err, failed); err == nil {
				err = record(t, &updated)
			}
			failed = err
			mu.Unlock()
			if failed != nil {
				return
			}
		}
	}
	help := func() {
		w := j.newWorker(first.program)
		defer w.stopHost()
		work(w)
	}
	var helpers sync.WaitGroup
	emptied := make(chan struct{})
	for range min(j.Parallel, len(tests)) - 1 {
		helpers.Go(func() { j.withSpareSlot(emptied, help) })
	}
	work(first)
	close(emptied)
	helpers.Wait()
	return err
}

// withSpareSlot waits until all submissions have started and a slot is free, and then calls f. It gives up when cancel
// is closed.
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

// link returns the URL that opens a submission in the browser lab, or "" for a service that the browser lab cannot
// open.
func (g *grading) link(s *staged) string {
	work, err := s.ImportForPage()
	if err != nil {
		return ""
	}
	packed, err := submission.Link(work.Sources())
	if err != nil {
		return "" // too large for a link
	}
	return strings.TrimSuffix(g.Lab, "/") + "/#work=" + packed
}
