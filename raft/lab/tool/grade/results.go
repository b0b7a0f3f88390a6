package grade

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/internal/gradebook"
)

// results.go: the results of one submission for an autograder. Autograder formats cannot express an empty grade, so the
// text tells the student whenever the score is not final.

// GradeOne grades the single submission in dir, and rewrites the results file after each test. The format is
// Gradescope's, or Classroom 50's if its environment variables are set. It returns the summary for the student, which
// says what is missing if ctx has expired. On Classroom 50, it also returns an error if the score is not a grade.
func GradeOne(ctx context.Context, dir, results string, o Options) (summary string, err error) {
	temp, err := os.MkdirTemp("", "tabraft-one-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(temp)
	isClassroom50 := os.Getenv("SUBMISSION_TAG") != ""
	var last *Scorecard
	write := func(m *Scorecard) error {
		last, summary = m, o.summary(m)
		text, err := Gradescope(m, o)
		if isClassroom50 {
			text, err = Classroom50(m, os.Getenv, time.Now())
		}
		if err != nil {
			return err
		}
		return writeAtomically(results, text)
	}
	// If the container is killed or the time is up, the last results file is final, so each one says what is missing.
	o.Folder, o.OnTest = temp, func(m *Scorecard) error {
		interim := *m
		interim.Note = strings.TrimSpace(m.Note + "\n" + o.Points.unfinished(m))
		o.Points.decide(&interim)
		return write(&interim)
	}
	h := &Submission{Identity: Identity{Name: "submission"}, Parts: []gradebook.Part{{Path: dir, Name: "."}}}
	if h.ClassChoice, _, err = ClassChoice(o.Choices); err != nil {
		return "", fmt.Errorf("%s: %w", ChoicesFile, err)
	}
	all, err := Grade(ctx, []*Submission{h}, o)
	isCutOff := err != nil && summary != "" && errors.Is(context.Cause(ctx), context.DeadlineExceeded)
	if err == nil {
		err = write(all[0])
	} else if isCutOff {
		err = nil
	}
	switch {
	case err != nil || !isClassroom50:
		return summary, err
	case last.Remedy != "":
		return annotation(summary), errNoGrade
	case isCutOff && slices.ContainsFunc(last.Tests, o.Points.undecided):
		return annotation(summary), errIncomplete
	case last.Problem != "":
		return annotation(summary), nil
	}
	return summary, nil
}

// unfinished returns the note for the student in case grading is cut off at this point.
func (p *Points) unfinished(m *Scorecard) string {
	var names []string
	points := 0.0
	for _, t := range m.Tests {
		if p.undecided(t) {
			names, points = append(names, t.Name), points+t.MaxPoints-t.Points
		}
	}
	mayLosePoints := p.Races == RacesCount && slices.ContainsFunc(m.Tests, p.needsRaceCheck)
	if !slices.ContainsFunc(m.Tests, p.needsRun) && !mayLosePoints {
		return ""
	}
	if len(names) == 0 {
		return "This score is provisional. Every test has run, but grading ran out of time or memory before all " +
			"repetitions were done, and those could still find a failure."
	}
	advice := "Ask your teacher to grade the submission with more time."
	if slices.ContainsFunc(m.Tests, func(t *Test) bool { return t.Failure != nil }) {
		advice = "A test that fails is repeated, which takes time. So fix the first one and submit again, or ask your " +
			"teacher to grade the submission with more time."
	}
	return fmt.Sprintf("This score is incomplete. Grading ran out of time or memory before these tests were decided, "+
		"which are worth %v points: %s.\n%s", round(points), strings.Join(names, ", "), advice)
}

// summary returns the text that a student sees above the results of the tests.
func (o Options) summary(m *Scorecard) string {
	m, closed := o.forStudent(m)
	lines := []string{m.Problem, m.Note, m.RaceNote, closed}
	if m.Remedy != "" {
		lines = slices.Insert(lines, 1, "To get a grade: "+m.Remedy+".")
		lines = slices.Insert(lines, 0, "This submission has no grade yet. The score is only a placeholder.")
	}
	if len(m.Unused) > 0 {
		lines = append(lines, "Not used: "+strings.Join(m.Unused, ", "))
	}
	if o.Lab != "" && m.Link == "" && slices.ContainsFunc(m.Tests, func(t *Test) bool { return t.Failure != nil }) &&
		o.Disclosure.At(time.Now()).Has(disclosure.Everything) {
		lines = append(lines, "To debug, open your code in the browser lab, which has its own tests: "+o.Lab)
	}
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
}

// Gradescope returns results.json for one submission, limited to the details that students may see.
func Gradescope(m *Scorecard, o Options) ([]byte, error) {
	type test struct {
		Name     string  `json:"name"`
		Number   string  `json:"number"`
		Score    float64 `json:"score"`
		MaxScore float64 `json:"max_score"`
		Status   string  `json:"status"`
		Output   string  `json:"output"`
		Format   string  `json:"output_format"`
	}
	results := struct {
		Score  float64 `json:"score"`
		Output string  `json:"output,omitempty"`
		Format string  `json:"output_format"` // the default is HTML
		Tests  []test  `json:"tests"`
	}{m.Points, o.summary(m), "text", []test{}}
	m, _ = o.forStudent(m)
	for i, t := range m.Tests {
		status, output := "passed", t.describe()
		if !t.hasPassed() {
			status = "failed"
		}
		if t.Failure != nil && m.Link != "" {
			output += "\nReproduce it in the browser: " + m.replayLink(t)
		}
		results.Tests = append(results.Tests,
			test{cmp.Or(t.Title, t.Name), strconv.Itoa(i + 1), t.Points, t.MaxPoints, status, output, "text"})
	}
	return json.MarshalIndent(results, "", " ")
}
