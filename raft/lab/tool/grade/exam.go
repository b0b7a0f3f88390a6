package grade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"tabraft/raft/lab/harness/exam"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/textbook"
)

// exam.go: printable exams, with questions about runs of each student's own Raft.

// ExamFile is the page in Options.Folder with all exams.
const ExamFile = "exam.html"

// minQuestions is the minimum number of questions in an exam about the student's own Raft. A Raft that never elects a
// leader yields no questions.
const minQuestions = 6

// A Sheet is the exam of one student.
type Sheet struct {
	Name      string          `json:"name"`
	Questions json.RawMessage `json:"questions"` // each is an exam.Question
}

// Exams generates an exam per student. onTextbook lists the students whose Raft yields too few questions, and who are
// asked about the textbook Raft instead.
func Exams(ctx context.Context, submissions []*Submission, o Options) (sheets []Sheet, onTextbook []string, err error) {
	o.Points = nil // exams never use a course's tests
	g, err := newGrading(o)
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(g.temp)
	for i, h := range submissions {
		seed := exam.SeedForMarks(i)
		asked, err := g.exam(ctx, h, seed)
		if err != nil {
			return nil, nil, err
		}
		if asked == nil {
			onTextbook = append(onTextbook, h.Name)
			if asked, err = aboutTextbook(seed); err != nil {
				return nil, nil, err
			}
		}
		sheets = append(sheets, Sheet{h.Name, asked})
		if o.OnProgress != nil {
			o.OnProgress(h.Name, i+1, len(submissions))
		}
	}
	return sheets, onTextbook, nil
}

// exam returns questions about a submission, or nil if there are too few.
func (g *grading) exam(ctx context.Context, h *Submission, seed uint64) (json.RawMessage, error) {
	dir, err := os.MkdirTemp(g.temp, "submission-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, selection := stage(h, filepath.Join(dir, "source"), "")
	if s == nil && diskFull.MatchString(selection.Problem) {
		return nil, unfinishedExam(h, errors.New(selection.Problem))
	}
	if s == nil {
		return nil, nil // the submission has no Raft
	}
	w := &worker{grading: g, program: filepath.Join(dir, "submission.wasm"), timeouts: &timeouts{}}
	if err := g.build(ctx, s, w.program, false); isComputersFault(err) {
		return nil, unfinishedExam(h, err)
	} else if err != nil {
		return nil, g.environmentError(ctx, err)
	}
	defer w.stopHost()
	answer, err := w.request(ctx, runner.Request{Exam: true, Seed: seed})
	if isComputersFault(err) {
		return nil, unfinishedExam(h, err)
	}
	var asked []json.RawMessage
	if err == nil && json.Unmarshal(answer, &asked) == nil && len(asked) >= minQuestions {
		return bytes.Clone(answer), nil
	}
	if noResult := (*noResultError)(nil); err != nil && !errors.As(err, &noResult) {
		return nil, err
	}
	return nil, nil
}

func unfinishedExam(h *Submission, err error) error {
	return fmt.Errorf("this computer did not finish the exam of %s, so run the same command again: %w", h.Name, err)
}

// aboutTextbook returns questions about the textbook's Raft, as JSON.
func aboutTextbook(seed uint64) (json.RawMessage, error) {
	all, err := exam.Make(textbook.Make, seed)
	if err != nil {
		return nil, err
	}
	var asked []exam.Question
	for _, q := range all {
		if !q.Own {
			asked = append(asked, q)
		}
	}
	return json.Marshal(asked)
}
