package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/must"
)

// A teacher can give hand-ins more time at Gradescope. What does not fit is refused, since tests that have not run give
// no points.
func TestGradescopeHasMoreTime(t *testing.T) {
	needLinuxProgram(t)
	to := filepath.Join(t.TempDir(), "autograder")
	args := []string{"grade", "-gradescope", to, "-count", "50", t.TempDir()}
	if status, _, errs := lab(t, args...); status != exitFailed || !strings.Contains(errs, "-time 40m") {
		t.Error(status, errs)
	}
	if status, _, errs := lab(t, append(args, "-time", "40m")...); status != exitOK {
		t.Fatal(status, errs)
	}
	text, err := os.ReadFile(filepath.Join(to, "run_autograder"))
	if err != nil || !strings.Contains(string(text), "-time 40m0s -count 50 ") {
		t.Errorf("%v\n%s", err, text)
	}
}

// Gradescope's machines have another time zone than the teacher, and a day begins when the teacher's does.
func TestGradescopeOpensStepsOnTheTeachersDay(t *testing.T) {
	needLinuxProgram(t)
	to := filepath.Join(t.TempDir(), "autograder")
	begins := time.Date(2027, 2, 10, 0, 0, 0, 0, time.Local).Format(time.RFC3339)
	status, _, errs := lab(t, "grade", "-gradescope", to, "-tells", "result,diagram:2027-02-10", t.TempDir())
	text, err := os.ReadFile(filepath.Join(to, "run_autograder"))
	if status != exitOK || err != nil || !strings.Contains(string(text), " -tells result,diagram:"+begins+" ") {
		t.Errorf("%s%v\n%s", errs, err, text)
	}
	status, _, errs = lab(t, "grade", "-tells", "diagramm", t.TempDir())
	if status == exitOK || !strings.Contains(errs, "not one of result, seed") {
		t.Error(status, errs)
	}
}

// Nobody gives points to himself by a points.txt in his hand-in.
func TestPointsInAHandInDoNotCount(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(dir, pointsFile), []byte("runs 1\nInitialElection 1000\n"), 0o644))
	points, _, err := (&gradeFlags{results: "result.json"}).readPoints(dir, t.Output())
	if err != nil || points.Most() != 100 {
		t.Errorf("%+v, %v", points, err)
	}
}
