//go:build linux

package docs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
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

// followGuide runs the commands of the running test's guide, and compares their output with the text block after them.
// Only a command whose output is shown may fail. edit is called before each block, for the reader's own edits.
func followGuide(t *testing.T, home string, edit func(doctest.Block)) {
	blocks := slices.DeleteFunc(doctest.All(t), func(b doctest.Block) bool { return b.Test != t.Name() })
	for i, b := range blocks {
		edit(b)
		if b.Language != "sh" {
			continue
		}
		out, err := inShell(t, home, b.Code)
		t.Log(b.Code, out)
		if i+1 < len(blocks) && blocks[i+1].Language == "text" {
			err = matchOutput(out, blocks[i+1].Code)
		}
		if err != nil {
			t.Errorf("%s: %v", b.Code, err)
		}
	}
}

// matchOutput checks that the output has the parts of an excerpt in order. A line "..." separates the parts. Line
// breaks and fractional times may differ.
func matchOutput(out, excerpt string) error {
	plain := func(text string) string {
		return regexp.MustCompile(`\d+\.\d+`).ReplaceAllString(strings.Join(strings.Fields(text), " "), "0.0")
	}
	rest, found := plain(out), false
	for part := range strings.SplitSeq("\n"+excerpt, "\n...\n") {
		if _, rest, found = strings.Cut(rest, plain(part)); !found {
			return fmt.Errorf("the output lacks:\n%s", part)
		}
	}
	return nil
}

func TestCheckoutGuide(t *testing.T) {
	tier.Nightly(t)
	home, files := newHome(t), sample.Checkout(t, "../..", "log-not-saved")
	followGuide(t, home, func(b doctest.Block) {
		if strings.Contains(b.Code, "-count 100") {
			files.Replace(t, "rf.log[:1]", "rf.log")
		}
		must.Succeed(t, toolchain.WriteFiles(filepath.Join(home, "6.5840"), files))
	})
	wantFiles(t, home, "imported/raft.go", "imported/go.mod")
}

func TestFailureGuide(t *testing.T) {
	tier.Nightly(t)
	home, files := newHome(t), sample.Checkout(t, "../..", "only-longer-logs-win")
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(home, "6.5840"), files))
	followGuide(t, home, func(doctest.Block) {})
}

func TestGradingGuide(t *testing.T) {
	tier.Nightly(t)
	home := newHome(t)
	write := func(file, text string) { must.Succeed(t, toolchain.WriteFiles(home, map[string]string{file: text})) }
	const folder = "submissions/Student %s_assignsubmission_file/%s"
	textbook, err := mutants.TextbookFiles("../..")
	must.Succeed(t, err)
	for name, text := range textbook {
		write(fmt.Sprintf(folder, "A_7", "src/raft/"+name), text)
		write(fmt.Sprintf(folder, "C_9", "raft/"+name), text)
		write(fmt.Sprintf(folder, "C_9", "raft_old/"+name), text+"// old\n")
	}
	faulty := sample.Checkout(t, "../..", "").
		Replace(t, "matched(peer, args.PrevLogIndex+", "matched(peer, rf.nextIndex[peer]-1+")
	write(fmt.Sprintf(folder, "B_8", "lab3.zip"), string(faulty.Zip(t)))
	write("worksheet.csv", "Identifier,Full name,Grade,Maximum Grade\n"+
		"Participant 7,Student A,,50.00\nParticipant 8,Student B,,50.00\nParticipant 9,Student C,,50.00\n")
	followGuide(t, home, func(b doctest.Block) {
		if b.Language == "conf" {
			wantFiles(t, home, "submissions/points.txt")
			write("submissions/points.txt", b.Code)
		}
	})
	wantFiles(t, filepath.Join(home, "submissions"), "marks.csv", "marks/index.html", "marks/feedback.zip",
		"marks/marks.json", "marks/junit.xml", "marks/exam.html")
	wantFiles(t, home, "compare/base/*", "compare/hand-ins/*", "autograder/run_autograder")
	if table, _ := inShell(t, home, "cat submissions/marks/worksheet.csv"); !strings.Contains(table, "Student A,50") {
		t.Errorf("a correct Raft should get full points:\n%s", table)
	}
}
