package grade

import (
	"context"
	"errors"
	"path/filepath"

	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/tool/builder"
)

// blame.go: repeats the failed tests of a service on the other Raft, which is the textbook's or the student's own.

// otherRaftProgram is the file with a service's tests on the Raft that its points do not come from.
const otherRaftProgram = "other-raft.wasm"

// needsOwnRaft is a value of Test.Untested.
const needsOwnRaft = "it fails on tabraft's Raft, but passes on the student's own"

// blame determines whether a service or its Raft caused each failure. If the failure report does not show the cause,
// the test is repeated on the textbook Raft.
func (j *job) blame(ctx context.Context) error {
	m := j.card
	if j.Points.Service == "" || j.Points.Course != nil {
		return nil
	}
	if j.source.Raft == "" { // only the service can be at fault
		return nil
	}
	if j.Points.UseTextbook {
		return j.runOnOwnRaft(ctx)
	}
	var again []*Test // fresh copies of the failed tests
	original := map[string]*Test{}
	for _, t := range m.Tests {
		if t.Failure == nil || t.Blame != nil {
			continue
		}
		if t.Blame = builder.BlameFromReport(*t.Failure); t.Blame == nil {
			again, original[t.ID] = append(again, &Test{ID: t.ID, findings: t.findings}), t
		}
	}
	err := j.runOnTextbook(ctx, again, original)
	if isComputersFault(err) { // these runs only explain the failures
		err = nil
	}
	if points := j.Points.textbookScore(m); points > m.Points {
		m.TextbookPoints = points
	}
	return err
}

// runOnTextbook runs tests on the textbook Raft, as often as they ran on the student's, and compares the results.
func (j *job) runOnTextbook(ctx context.Context, tests []*Test, original map[string]*Test) error {
	needsRun := func(t *Test) bool { return t.Runs < original[t.ID].Runs && !t.Hung }
	return j.runOnOtherRaft(ctx, tests, needsRun, func(updated *Test) {
		t := original[updated.ID]
		t.TextbookPassed, t.Blame = updated.Passed,
			builder.BlameFromRuns(j.source.Package, *t.Failure, updated.results, t.Runs-t.Passed, t.Runs)
		if updated.Hung {
			t.Blame = &runner.Blame{Test: t.ID, Fault: runner.Unknown,
				Text: "The fault may be in the service or in the Raft: a run on the textbook Raft timed out too."}
		}
	})
}

// runOnOwnRaft repeats the tests that have lost points with "raft ours". If one earns its points on the student's Raft,
// the service may rely on something that only that Raft does, so the failure proves nothing.
func (j *job) runOnOwnRaft(ctx context.Context) error {
	var again []*Test
	original := map[string]*Test{}
	for _, t := range j.card.Tests {
		if t.Points < t.MaxPoints && !t.isUntested() && t.Blame == nil {
			again, original[t.ID] = append(again, &Test{ID: t.ID, findings: t.findings, sample: t.sample}), t
		}
	}
	thorough := *j.Points
	thorough.Sample = 0 // a flaky service would often pass a small sample, and get no grade
	const check = "its run on the student's own Raft"
	err := j.runOnOtherRaft(ctx, again, thorough.needsRun, func(own *Test) {
		t := original[own.ID]
		delete(original, own.ID)
		switch {
		case own.crash != nil:
			j.abandon(t, check, own.crash)
		case own.Runs == 0: // nothing is known about the student's Raft
		case j.Points.share(own.Passed, own.Runs) == 1:
			t.Untested = needsOwnRaft
		default:
			t.Blame = &runner.Blame{Test: t.ID, Fault: runner.Service,
				Text: "The fault is in the service: this is a failure on the textbook Raft, and yours does not avoid it."}
		}
	})
	if !isComputersFault(err) {
		return err
	}
	for _, t := range original {
		j.abandon(t, check, err)
	}
	return nil
}

// runOnOtherRaft runs tests on the Raft that the points do not come from, and calls done with each. It does nothing if
// the service has no Raft, or does not compile on the other one.
func (j *job) runOnOtherRaft(ctx context.Context, tests []*Test, needsRun func(*Test) bool, done func(*Test)) error {
	if len(tests) == 0 {
		return nil
	}
	w := j.newWorker(filepath.Join(j.dir, otherRaftProgram))
	defer w.stopHost()
	err := j.build(ctx, j.source, w.program, !j.Points.UseTextbook)
	built := (*builder.BuildError)(nil)
	if errors.Is(err, builder.ErrNoRaftBelow) || errors.As(err, &built) && !isComputersFault(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return j.runTests(ctx, w, tests, needsRun, func(_, updated *Test) error {
		done(updated)
		return nil
	})
}
