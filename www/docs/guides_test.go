//go:build linux

package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/util/doctest"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

// These tests run the shell commands of the lab and grading guides. The commands of other guides are tested in www/e2e
// and in the packages that those guides describe.

// newHome returns a reader's home folder, with tabraft in its subfolder bin.
func newHome(t *testing.T) string {
	home := t.TempDir()
	build := exec.Command("go", "build", "-o", home+"/bin/", "tabraft/signaling/cmd/tabraft")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return home
}

// inShell runs a script in a home folder and returns its output.
func inShell(t *testing.T, home, script string) (string, error) {
	shell := exec.CommandContext(t.Context(), "sh", "-ec", strings.ReplaceAll(script, "~/", home+"/"))
	shell.Dir = home
	shell.Env = append(os.Environ(), "GOWORK=off", "GOPROXY=off", "PATH="+home+"/bin:"+os.Getenv("PATH"))
	out, err := shell.CombinedOutput()
	return string(out), err
}

// wantFiles fails unless each pattern matches a file below a folder.
func wantFiles(t *testing.T, folder string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if found, _ := filepath.Glob(filepath.Join(folder, pattern)); len(found) == 0 {
			t.Errorf("%s was not written", pattern)
		}
	}
}

func TestLabGuide(t *testing.T) {
	tier.Nightly(t)
	home := newHome(t)
	blocks := doctest.Blocks(t)
	if out, err := inShell(t, home, blocks[1]); err == nil || !strings.Contains(out, "--- FAIL: TestInitialElection") {
		t.Fatalf("the skeleton should fail its first test: %v\n%s", err, out)
	}
	if out, err := inShell(t, home, blocks[0]); err == nil || !strings.Contains(out, "0 of 100") {
		t.Errorf("the skeleton should fail all 100 runs: %v\n%s", err, out)
	}
}

func TestCheckoutGuide(t *testing.T) {
	tier.Nightly(t)
	home := newHome(t)
	must.Succeed(t, os.CopyFS(filepath.Join(home, "6.5840"), os.DirFS(sample.Checkout(t, "../..", "").Write(t))))
	out, err := inShell(t, home, strings.Join(doctest.Blocks(t), ""))
	if err != nil || !strings.Contains(out, "the checkout's own tests") {
		t.Fatalf("%v\n%s", err, out)
	}
	wantFiles(t, home, "imported/raft.go", "imported/go.mod")
}

func TestGradingGuide(t *testing.T) {
	tier.Nightly(t)
	home := newHome(t)
	write := func(file, text string) { must.Succeed(t, os.WriteFile(filepath.Join(home, file), []byte(text), 0o644)) }
	submission := filepath.Join(home, "submissions", "Jane Doe_7_assignsubmission_file")
	must.Succeed(t, os.CopyFS(submission, os.DirFS("../../raft/lab/textbook")))
	write("worksheet.csv", "Identifier,Full name,Grade,Maximum Grade\nParticipant 7,Jane Doe,,50.00\n")
	for i, line := range doctest.Lines(t) {
		if out, err := inShell(t, home, line); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		if i == 0 { // the teacher edits the points
			wantFiles(t, home, "submissions/points.txt")
			write("submissions/points.txt", "3A 25\nruns 1\n")
		}
	}
	wantFiles(t, filepath.Join(home, "submissions"), "marks.csv", "marks/index.html", "marks/feedback.zip",
		"marks/marks.json", "marks/junit.xml", "marks/exam.html")
	wantFiles(t, home, "compare/base/*", "compare/hand-ins/*", "autograder/run_autograder")
	if table, _ := inShell(t, home, "cat submissions/marks/worksheet.csv"); !strings.Contains(table, "Jane Doe,50") {
		t.Errorf("a correct Raft should get full points:\n%s", table)
	}
}
