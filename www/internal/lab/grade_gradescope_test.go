package lab

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// runAutograder runs the command of an autograder's script on a submission, and returns the score and the output.
// mustFail says whether the command has to fail the job.
func runAutograder(t *testing.T, autograder, submission string, mustFail bool) (score float64, out string) {
	t.Helper()
	script, err := os.ReadFile(filepath.Join(autograder, "run_autograder"))
	must.Succeed(t, err)
	_, line, _ := strings.Cut(string(script), "tabraft lab ")
	results := t.TempDir()
	paths := strings.NewReplacer("/autograder/source", autograder, "/autograder/submission", submission,
		"/autograder/results", results, "''", "")
	var args []string
	for word := range strings.FieldsSeq(strings.ReplaceAll(line, "\\\n", "")) {
		args = append(args, paths.Replace(word))
	}
	status, out, errs := lab(t, args...)
	var got struct{ Score float64 }
	text, err := os.ReadFile(filepath.Join(results, "results.json"))
	if err := errors.Join(err, json.Unmarshal(text, &got)); err != nil || (status != command.ExitOK) != mustFail {
		t.Fatalf("%v, status %d\n%s%s", err, status, out, errs)
	}
	return got.Score, out
}

// Ann's repository has a Raft per assignment, and Bo's only that of the earlier one.
func TestAutogradersGradeTheSameCodeAsTheTerminal(t *testing.T) {
	tier.Lab(t)
	needLinuxProgram(t)
	textbook, err := mutants.TextbookFiles("../../..")
	must.Succeed(t, err)
	dir, autograder := t.TempDir(), t.TempDir()
	for _, folder := range []string{"ann/assignment4/src/raft", "bo/assignment3/src/raft"} {
		must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, folder), textbook))
	}
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{
		"ann/assignment3/src/raft/raft.go": "package raft\n\ntype Raft struct{}\n\nfunc Make() {}\n",
		"bo/choices.txt":                   "*: assignment3/src/raft\n",
		"choices.txt":                      "*: assignment4/src/raft\n",
		pointsFile:                         "runs 1\nTestInitialElection 10\n",
	}))
	if out := gradeAgain(t, dir); !strings.Contains(out, "10 of 10  ann") || !strings.Contains(out, "- of 10  bo") {
		t.Fatal(out)
	}
	gradeAgain(t, dir, "-gradescope", autograder)

	// Classroom 50 sets this variable, gets its scores multiplied by 100, and a failed job if there is no grade.
	for tag, full := range map[string]float64{"": 10, "submit/1": 1000} {
		t.Setenv("SUBMISSION_TAG", tag)
		if score, out := runAutograder(t, autograder, filepath.Join(dir, "ann"), false); score != full {
			t.Errorf("Ann has %v of %v points: %s", score, full, out)
		}
		score, out := runAutograder(t, autograder, filepath.Join(dir, "bo"), tag != "")
		if score != 0 || !strings.Contains(out, "no grade yet") || !strings.Contains(out, "into assignment4/src/raft") {
			t.Errorf("Bo has %v points: %s", score, out)
		}
	}
}

func TestTeacherIsToldWhichChoicesTheAutograderIgnores(t *testing.T) {
	needLinuxProgram(t)
	dir := classFolder(t, map[string]string{"choices.txt": "*: a4\nJane Doe 7: a3\n"})
	out := gradeAgain(t, dir, "-gradescope", t.TempDir())
	if !strings.Contains(out, "It grades a4") || !strings.Contains(out, "choices.txt for: Jane Doe 7.") {
		t.Error(out)
	}
}

func TestAutograderKeepsToTheTimeThatGradescopeAllows(t *testing.T) {
	needLinuxProgram(t)
	to := t.TempDir()
	out := gradeAgain(t, t.TempDir(), "-time", "60m", "-gradescope", to)
	script, _ := os.ReadFile(filepath.Join(to, "run_autograder"))
	if !strings.Contains(out, "a timeout of 40 min") || !strings.Contains(string(script), "-time 40m0s") {
		t.Errorf("%s\n%s", out, script)
	}
}
