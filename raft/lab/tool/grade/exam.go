package grade

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/harness/exam"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/textbook"
)

// exam.go: printable exams, with questions about runs of each student's own Raft.

// ExamFile is the page in Options.Folder with all exams.
const ExamFile = "exam.html"

// ExamSecretFile, beside ExamFile, has the random text that decides the sheets, together with each student's name, id
// and code.
const ExamSecretFile = "exam-secret.txt"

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
	secret, err := examSecret(o.Folder)
	if err != nil {
		return nil, nil, err
	}
	for i, h := range submissions {
		sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", secret, h.Name, h.ID))
		seed := exam.SeedForMarks(binary.BigEndian.Uint32(sum[:]))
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

// examSecret returns the text of a folder's ExamSecretFile. It creates that file the first time.
func examSecret(folder string) (string, error) {
	name := filepath.Join(folder, ExamSecretFile)
	saved, err := ReadFile(name, MaxSettings)
	if errors.Is(err, fs.ErrNotExist) {
		secret := rand.Text()
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return "", err
		}
		return secret, os.WriteFile(name, []byte(secret+"\n"), 0o600)
	}
	if err != nil {
		return "", err
	}
	text, err := textfile.Read(saved)
	if secret := strings.TrimSpace(text); err == nil && secret != "" {
		return secret, nil
	}
	return "", fmt.Errorf("%s has no secret: restore it to keep the sheets, or delete it to get new ones", name)
}

// WriteExams writes the page with the sheets into a folder. The earlier page may have been printed, so it is renamed
// if it has a sheet that the new one changes or lacks. Its new path is then returned.
func WriteExams(folder string, page []byte) (renamed string, err error) {
	name := filepath.Join(folder, ExamFile)
	old, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if err == nil && !hasSheetsOf(page, old) {
		renamed = unusedName(name, "printed")
		if err := os.Rename(name, renamed); err != nil {
			return "", err
		}
	}
	return renamed, writeAtomically(name, page)
}

// hasSheetsOf reports whether one page has every sheet of another. It is false if the other's sheets cannot be read.
func hasSheetsOf(page, other []byte) bool {
	sheets, others := sheetsIn(page), sheetsIn(other)
	for _, wanted := range others {
		if !slices.ContainsFunc(sheets, func(sheet json.RawMessage) bool { return bytes.Equal(sheet, wanted) }) {
			return false
		}
	}
	return others != nil
}

func sheetsIn(page []byte) (sheets []json.RawMessage) {
	_, list, _ := bytes.Cut(page, []byte(`{"sheets":`))
	if json.NewDecoder(bytes.NewReader(list)).Decode(&sheets) != nil {
		return nil
	}
	return sheets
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
	if s == nil || !selection.checkLibrary(s) || !selection.checkReach(s.files, "") {
		return nil, nil // the submission has no Raft, or one that could write its own questions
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
