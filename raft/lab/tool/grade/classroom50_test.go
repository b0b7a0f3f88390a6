package grade

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// Classroom 50 rejects a result that lacks any of these fields.
func TestClassroom50(t *testing.T) {
	environment := map[string]string{
		"CLASSROOM": "cs50", "ASSIGNMENT": "raft", "ASSIGNMENT_TYPE": "group", "USERNAME": "mia",
		"SUBMISSION_TAG": "submit/2026-03-01T10-00-00Z-ab12cd3",
		"COMMIT_URL":     "https://h/commit", "RELEASE_URL": "https://h/release", "REVIEW_URL": "https://h/compare",
	}
	m := &Scorecard{Identity: Identity{Name: "hand-in"}, Points: 7.5, MaxPoints: 10,
		Tests: []*Test{{Name: "ReElection3A", Points: 7.5, MaxPoints: 10}}}
	now := time.Date(2026, 3, 1, 11, 0, 0, 0, time.UTC)
	text, err := Classroom50(m, func(name string) string { return environment[name] }, now)
	must.Succeed(t, err)
	const want = `{
 "assignment": "raft",
 "assignment_type": "group",
 "classroom": "cs50",
 "commit": "https://h/commit",
 "datetime": "2026-03-01T11:00:00Z",
 "max-score": 1000,
 "owner": "mia",
 "release": "https://h/release",
 "review": "https://h/compare",
 "schema": "classroom50/result/v1",
 "score": 750,
 "submission": "submit/2026-03-01T10-00-00Z-ab12cd3",
 "tests": [
  {
   "test-name": "ReElection3A",
   "passed": false,
   "score": 750,
   "max-score": 1000
  }
 ]
}`
	if string(text) != want {
		t.Errorf("%s\nwant\n%s", text, want)
	}
}

// Classroom 50 shows a result without tests as a success, and records any score unless the command fails.
func TestClassroom50RecordsOnlyGrades(t *testing.T) {
	tier.Lab(t)
	t.Setenv("SUBMISSION_TAG", "submit/1")
	points, err := ParsePoints(nil, []byte("runs 1\nInitialElection 5\nReElection 5\n"))
	must.Succeed(t, err)
	textbook := textbookFiles(t)
	twice := files(together(textbook.below("raft"), textbook.and("old.go", "package textbook\n").below("raft_old")))
	for name, c := range map[string]struct {
		submitted   files
		isCutOff    bool
		wantErr     error
		wantSummary string
		wantTest    string // the beginning of the name of a failed test
	}{
		"correct": {submitted: textbook},
		"no grade": {
			submitted: twice, wantErr: errNoGrade, wantSummary: "To get a grade:", wantTest: "Not tested: ",
		},
		"incomplete": {
			submitted: textbook, isCutOff: true, wantErr: errIncomplete, wantSummary: "score is incomplete",
			wantTest: "ReElection3A",
		},
		"does not compile": {
			submitted:   textbook.and("new.go", "package textbook\n\nvar _ = missing\n"),
			wantSummary: "undefined: missing", wantTest: "Not tested: ",
		},
		"no code": {submitted: files{"README.md": "later"}, wantSummary: "::error", wantTest: "Not tested: "},
	} {
		dir, results := t.TempDir(), filepath.Join(t.TempDir(), "result.json")
		must.Succeed(t, toolchain.WriteFiles(dir, c.submitted))
		ctx, stop := context.WithCancelCause(t.Context())
		summary, err := GradeOne(ctx, dir, results, Options{Points: points, Host: os.Args[:1], Parallel: 1,
			OnProgress: func(_ string, done, _ int) {
				if c.isCutOff && done == 1 {
					stop(context.DeadlineExceeded)
				}
			}})
		stop(nil)
		isOneAnnotation := strings.HasPrefix(summary, "::error") && !strings.Contains(summary, "\n")
		if !errors.Is(err, c.wantErr) || !strings.Contains(summary, c.wantSummary) || isOneAnnotation != (c.wantTest != "") {
			t.Errorf("%s: the error is %v, and the summary %q", name, err, summary)
		}
		var result struct {
			Tests []struct {
				Name   string `json:"test-name"`
				Passed bool
			}
		}
		text, err := os.ReadFile(results)
		must.Succeed(t, errors.Join(err, json.Unmarshal(text, &result)))
		last := result.Tests[len(result.Tests)-1]
		if last.Passed != (c.wantTest == "") || !strings.HasPrefix(last.Name, c.wantTest) {
			t.Errorf("%s: the results are %s", name, text)
		}
	}
}
