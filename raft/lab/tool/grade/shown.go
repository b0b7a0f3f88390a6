package grade

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/builder"
)

// shown.go: what students get of their marks, if the teacher does not show them everything.

// StudentsFolder is the folder in Options.Folder with a page for each person, as far as it is open.
const StudentsFolder = "for-students"

// shown returns what a person gets at a step. Compilers' errors are always part of it: they are about no run.
func (m *Marks) shown(step disclosure.Step) *Marks {
	cut := *m
	if m.Decide != "" {
		cut.Decide = "your teacher will decide"
	}
	if step.Has(disclosure.Everything) {
		return &cut
	}
	cut.Key, cut.Link, cut.Tests, cut.Lines = "", "", nil, nil // the page behind the link says everything
	run := func(r *builder.Result) *builder.Result {
		if r == nil || !step.Has(disclosure.Seed) {
			return nil
		}
		return &builder.Result{Result: step.Cut(r.Result), Output: r.Output}
	}
	if slices.ContainsFunc(m.Tests, func(t *Test) bool { return t.Untested != "" }) { // the reason is about a run
		cut.Why = "a test could not be run"
	}
	if !step.Has(disclosure.Rule) {
		cut.Ours = 0
	}
	for _, t := range m.Tests {
		// Only what is open is copied, so a new field of a test is closed at first.
		own := Test{ID: t.ID, Name: t.Name, Title: t.Title, Runs: t.Runs, Passed: t.Passed, Points: t.Points, Of: t.Of}
		own.Failure, own.Beyond = run(t.Failure), run(t.Beyond)
		if step.Has(disclosure.Rule) {
			own.Blame, own.Ours = t.Blame, t.Ours
		}
		cut.Tests = append(cut.Tests, &own)
	}
	return &cut
}

// forStudent returns what a person gets now, with a sentence about what is closed.
func (o Options) forStudent(m *Marks) (shown *Marks, closed string) {
	now := time.Now()
	return m.shown(o.Tells.At(now)), o.Tells.Words(now)
}

// studentReport returns what the page for a student shows.
func (o Options) studentReport(m *Marks) Report {
	shown, closed := o.forStudent(m)
	return Report{Title: m.Name, People: []*Marks{shown}, Closed: closed}
}

// writeForStudent writes a person's page for the person.
func (o Options) writeForStudent(folder string, m *Marks, page func(any) ([]byte, error)) error {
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
