package lab

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/grade/sandbox"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// TestMain lets the test binary stand in for tabraft: as the grader's sandbox process, and in scripts and shells.
func TestMain(m *testing.M) {
	// These tests run before the site is built. The browser tests check the real pages of a report.
	reportPage = func(data any) ([]byte, error) { return json.Marshal(data) }
	commands := map[string]command.Func{"lab": Run, sandbox.Command: RunSandbox}
	if len(os.Args) > 1 && commands[os.Args[1]] != nil {
		os.Exit(commands[os.Args[1]](context.Background(), os.Args[2:], os.Stdout, os.Stderr))
	}
	os.Setenv("GOWORK", "off") // the race tier builds these tests in a workspace, which a student does not have
	os.Exit(m.Run())
}

// releasedFolders lists the kinds of folders that `lab new` has created in releases, each with one of its tests.
var releasedFolders = []struct{ lab, testFile, test, pageFile, points string }{
	{"raft", "raft_test.go", "InitialElection2A", "raft.go", "runs 1\nInitialElection 7\n"},
	{"kvraft", "service_test.go", "Basic3A", "kvraft/server.go", "service kvraft\nyear 2023\nruns 1\nBasic3A 7\n"},
}

// releasedFolder writes one of a release's releasedFolders with a correct Raft or service in it, and returns its path.
func releasedFolder(t *testing.T, r released.Release, lab, testFile string) string {
	t.Helper()
	from, err := sample.Imported(filepath.Join(sample.Checkout(t, "../../..", "").Write(t), "src", lab))
	must.Succeed(t, err)
	files := map[string]string{}
	for name, text := range from {
		files[name] = strings.ReplaceAll(text, `"myraft/`, `"mine/`)
	}
	old, err := txtar.ParseFile("testdata/new-" + r.Commit + ".txtar")
	must.Succeed(t, err)
	for _, f := range old.Files {
		if f.Name == testFile || !strings.HasSuffix(f.Name, "_test.go") {
			files[f.Name] = string(f.Data)
		}
	}
	dir := filepath.Join(t.TempDir(), "mine")
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	return dir
}

func TestFoldersOfAnEarlierLabNewRunAndServe(t *testing.T) {
	tier.Lab(t)
	t.Setenv("GOPROXY", "off")
	for _, r := range released.With(released.LabFolder) {
		t.Run(r.Commit, func(t *testing.T) { runAndServeReleasedFolders(t, r) })
	}
}

func runAndServeReleasedFolders(t *testing.T, r released.Release) {
	for _, c := range releasedFolders {
		dir := releasedFolder(t, r, c.lab, c.testFile)
		status, out, errs := lab(t, "run", "-seed", "1", "-run", c.test, dir)
		if status != command.ExitOK || !strings.Contains(out, "Passed") || !strings.Contains(errs, "2023") {
			t.Errorf("%s: status %d\n%s%s", c.lab, status, out, errs)
		}
		served := (&labFolder{dir: dir}).read()
		if !slices.ContainsFunc(served.Files, func(f labFile) bool { return f.Name == c.pageFile }) {
			t.Errorf("%s: the page does not get %s: %s", c.lab, c.pageFile, served.Problem)
		}
	}
}

func TestFoldersOfAnEarlierLabNewAreGraded(t *testing.T) {
	tier.Nightly(t)
	for _, r := range released.With(released.LabFolder) {
		t.Run(r.Commit, func(t *testing.T) { gradeReleasedFolders(t, r) })
	}
}

func gradeReleasedFolders(t *testing.T, r released.Release) {
	for _, c := range releasedFolders {
		points := filepath.Join(t.TempDir(), "points.txt")
		must.Succeed(t, os.WriteFile(points, []byte(c.points), 0o644))
		status, out, errs := lab(t, "grade", "-points", points, filepath.Dir(releasedFolder(t, r, c.lab, c.testFile)))
		if status != command.ExitOK || !strings.Contains(out, "7 of 7") {
			t.Errorf("%s: status %d\n%s%s", c.lab, status, out, errs)
		}
	}
}
