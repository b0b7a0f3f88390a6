package grade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// gradescopeResults is the part of results.json that students read.
type gradescopeResults struct {
	Score  float64
	Output string
	Tests  []struct{ Status, Output string }
}

func gradeOne(ctx context.Context, t *testing.T, submitted files, o Options) (got gradescopeResults) {
	t.Helper()
	dir, results := t.TempDir(), filepath.Join(t.TempDir(), "results.json")
	must.Succeed(t, toolchain.WriteFiles(dir, submitted))
	_, err := GradeOne(ctx, dir, results, o)
	must.Succeed(t, err)
	text, err := os.ReadFile(results)
	must.Succeed(t, errors.Join(err, json.Unmarshal(text, &got)))
	return got
}

// Gradescope shows no results if the autograder times out. So at the deadline, the autograder grades the finished tests
// and lists the unfinished ones.
func TestGradescopeTimeIsUp(t *testing.T) {
	tier.Lab(t)
	points, err := ParsePoints(nil, []byte("runs 1\nInitialElection 5\nReElection 5\nManyElections 5\n"))
	must.Succeed(t, err)
	ctx, stop := context.WithCancelCause(t.Context())
	got := gradeOne(ctx, t, textbookFiles(t), Options{Points: points, Host: os.Args[:1], Parallel: 1,
		OnProgress: func(_ string, done, _ int) {
			if done == 2 {
				stop(context.DeadlineExceeded)
			}
		}})
	if got.Score != 10 || len(got.Tests) != 3 || !strings.Contains(got.Output, "worth 5 points: ManyElections3A") ||
		got.Tests[0].Status != "passed" || got.Tests[1].Output != "1 of 1 runs passed." ||
		got.Tests[2].Status != "failed" || got.Tests[2].Output != "It did not run." {
		t.Errorf("%+v", got)
	}
}

func TestGradescopeTellsTheStudentHowToGetAGrade(t *testing.T) {
	two := files{"a/raft.go": smallRaft(1), "b/raft.go": smallRaft(2)}
	got := gradeOne(t.Context(), t, two, Options{Points: &Points{}})
	for _, want := range []string{
		"no grade yet", "found: a, b", "keep only the version that should count, and submit again",
	} {
		if !strings.Contains(got.Output, want) {
			t.Errorf("%s\nwant %s", got.Output, want)
		}
	}
}

func TestOldImageKeepsItsBuildCache(t *testing.T) {
	tier.Lab(t)
	const entry = "cache/00/0000-d"
	dir, then := t.TempDir(), time.Now().AddDate(0, 0, -30)
	must.Succeed(t, toolchain.WriteFiles(dir, files{entry: "", "cache/trim.txt": fmt.Sprint(then.Unix()),
		"go.mod": "module empty\n", "empty.go": "package empty\n"}))
	must.Succeed(t, os.Chtimes(filepath.Join(dir, entry), then, then))
	prepare, _, _ := strings.Cut(runScript, "exec ")
	build := exec.Command("bash", "-c", strings.Replace(prepare, "export ", "# ", 1)+"go build")
	build.Dir, build.Env = dir, append(os.Environ(), "GOCACHE="+filepath.Join(dir, "cache"))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	_, err := os.Stat(filepath.Join(dir, entry))
	must.Succeed(t, err)
}

func TestFailedTestWithoutPointsIsNotGreen(t *testing.T) {
	p := parsePoints(t, nil, "runs 1\nTestReElection 0")
	for passed := range 2 {
		m := &Scorecard{Tests: p.tests([]*Test{{ID: "ReElection2A", Runs: 1, Passed: passed}})}
		p.score(m)
		gradescope, err := Gradescope(m, Options{})
		classroom, err2 := Classroom50(m, os.Getenv, time.Now())
		junit, err3 := JUnit([]*Scorecard{m})
		must.Succeed(t, errors.Join(err, err2, err3))
		for green, text := range map[string][]byte{
			`"status": "passed"`: gradescope, `"passed": true`: classroom, `failures="0"`: junit,
		} {
			if strings.Contains(string(text), green) != (passed == 1) {
				t.Errorf("with %d passed runs:\n%s", passed, text)
			}
		}
	}
}
