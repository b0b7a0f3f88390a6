package grade

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/builder"
)

// disclosure.go: removes from a student's results the details that the teacher withholds (-disclose).

// StudentsFolder is the folder in Options.Folder with the feedback pages that students may see.
const StudentsFolder = "for-students"

// disclosed returns a copy of the scorecard with only the details that students may see at the given disclosure step.
// Compile errors are always included, because they reveal nothing about the tests.
func (m *Scorecard) disclosed(step disclosure.Step) *Scorecard {
	cut := *m
	cut.Copied = ""
	if m.Fix != "" {
		cut.Remedy = m.Fix + ", and submit again, or ask your teacher"
	} else if m.Remedy != "" {
		cut.Remedy = "ask your teacher, who has to decide"
	}
	if step.Has(disclosure.Everything) {
		return &cut
	}
	cut.Key, cut.Link, cut.Tests, cut.Lines = "", "", nil, nil // the link would reveal everything
	run := func(r *builder.Result) *builder.Result {
		if r == nil || !step.Has(disclosure.Seed) {
			return nil
		}
		return &builder.Result{Result: step.Cut(r.Result), Output: r.Output}
	}
	if slices.ContainsFunc(m.Tests, func(t *Test) bool { return t.Untested != "" }) {
		cut.Problem = "a test could not be run" // the real reason may reveal details of a run
	}
	if !step.Has(disclosure.Rule) {
		cut.TextbookPoints = 0
	}
	for _, t := range m.Tests {
		// Fields are copied one by one, so that a new field of Test is withheld by default.
		own := Test{
			ID: t.ID, Name: t.Name, Title: t.Title, Runs: t.Runs, Passed: t.Passed, Points: t.Points, MaxPoints: t.MaxPoints,
		}
		own.Failure, own.Beyond = run(t.Failure), run(t.Beyond)
		own.RaceCheck = t.RaceCheck.disclosed(step)
		if step.Has(disclosure.Seed) {
			own.WithoutDelays = t.WithoutDelays
		}
		if step.Has(disclosure.Rule) {
			own.Blame, own.TextbookPassed = t.Blame, t.TextbookPassed
		}
		cut.Tests = append(cut.Tests, &own)
	}
	cut.RaceNote = cut.raceNote()
	return &cut
}

// forStudent returns the scorecard as its student may see it today, and a sentence that says which details are
// withheld.
func (o Options) forStudent(m *Scorecard) (shown *Scorecard, closed string) {
	now := time.Now()
	return m.disclosed(o.Disclosure.At(now)), o.Disclosure.Words(now)
}

// studentReport returns the data of a student's feedback page.
func (o Options) studentReport(m *Scorecard) Report {
	shown, closed := o.forStudent(m)
	return Report{Title: m.Name, People: []*Scorecard{shown}, Closed: closed}
}

// writeForStudent writes a student's feedback page into StudentsFolder.
func (o Options) writeForStudent(folder string, m *Scorecard, page func(any) ([]byte, error)) error {
	text, err := page(o.studentReport(m))
	if err != nil {
		return err
	}
	name := filepath.Join(o.Folder, StudentsFolder, folder, "index.html")
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o644)
}
