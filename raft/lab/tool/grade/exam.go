package grade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"tabraft/raft/lab/harness/exam"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/textbook"
)

// exam.go: questions for each person about runs of the own Raft, to print.

// ExamFile is the page in Options.Folder with the exams of all people.
const ExamFile = "exam.html"

// enough is how many questions a Raft must offer. A Raft that elects nobody offers none.
const enough = 6

// A Sheet is the exam of one person.
type Sheet struct {
	Name      string          `json:"name"`
	Questions json.RawMessage `json:"questions"` // each is an exam.Question
}

// Exams makes an exam for each person. others has the names of those whose Raft does not offer enough questions: they
// get questions about the textbook's.
func Exams(ctx context.Context, hands []*Submission, o Options) (sheets []Sheet, others []string, err error) {
	o.Points = nil // exams always use the lab's own program, also with a course
	g, err := newGrading(o)
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(g.temp)
	for i, h := range hands {
		seed := uint64(i + 1)
		asked, err := g.exam(ctx, h, seed)
		if err != nil {
			return nil, nil, err
		}
		if asked == nil {
			others = append(others, h.Name)
			if asked, err = aboutTextbook(seed); err != nil {
				return nil, nil, err
			}
		}
		sheets = append(sheets, Sheet{h.Name, asked})
		if o.Said != nil {
			o.Said(h.Name, i+1, len(hands))
		}
	}
	return sheets, others, nil
}

// exam returns questions about a hand-in, or nil if there are too few.
func (g *grading) exam(ctx context.Context, h *Submission, seed uint64) (json.RawMessage, error) {
	dir, err := os.MkdirTemp(g.temp, "submission-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, _ := stage(h, filepath.Join(dir, "source"), "")
	if s == nil {
		return nil, nil // it has no Raft
	}
	w := &worker{grading: g, program: filepath.Join(dir, "submission.wasm"), timeouts: &timeouts{}}
	if err := g.build(ctx, s, w.program, false); err != nil {
		return nil, g.notTheirs(ctx, err)
	}
	defer w.end()
	answer, err := w.ask(ctx, runner.Request{Exam: true, Seed: seed})
	var asked []json.RawMessage
	if err == nil && json.Unmarshal(answer, &asked) == nil && len(asked) >= enough {
		return bytes.Clone(answer), nil
	}
	if silent := (*silentError)(nil); err != nil && !errors.As(err, &silent) {
		return nil, err
	}
	return nil, nil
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
