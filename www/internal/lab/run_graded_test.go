package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/grade"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

func TestRunRefusesEveryPathToAGradedSubmission(t *testing.T) {
	tier.Lab(t)
	top, marker := t.TempDir(), filepath.Join(t.TempDir(), "marker")
	code := sample.Checkout(t, "../../..", "").With("src/raft/debug.go",
		fmt.Sprintf("package raft\n\nimport \"os\"\n\nfunc init() { os.WriteFile(%q, nil, 0o600) }\n", marker))
	class := filepath.Join(top, "course", "class [1]")
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(class, "ann"), code))
	must.Succeed(t, toolchain.WriteFiles(class, map[string]string{
		"bo/lab3.zip": string(code.Zip(t)), pointsFile: "runs 1\nInitialElection 7\n",
	}))
	if status, out, errs := lab(t, "grade", class); status != command.ExitOK {
		t.Fatal(out, errs)
	}
	results := filepath.Join(class, grade.OutFolder)
	wantRefusal := func(from, args string) {
		t.Helper()
		t.Chdir(from)
		status, out, errs := lab(t, append(strings.Fields("run -run Initial -seed 1"), strings.Fields(args)...)...)
		overview := filepath.Join(filepath.Base(class), filepath.Base(results), "index.html")
		if status != command.ExitFailed || !strings.Contains(errs, overview) || !strings.Contains(errs, "Reproduce it") {
			t.Errorf("%q in %s: status %d\n%s%s", args, from, status, out, errs)
		}
		if _, err := os.Stat(marker); err == nil {
			t.Fatalf("%q in %s has run the submission", args, from)
		}
	}
	for _, args := range []string{
		".", "ann", "ann/src/raft", "ann/src/raft/raft.go", "ann/src/kvraft", "bo", "bo/lab3.zip", "bo/lab3.zip/src/raft",
		"-builtin ann", "-real -race -json ann",
	} {
		wantRefusal(class, args)
	}
	wantRefusal(filepath.Join(class, "ann", "src", "raft"), "")
	wantRefusal(filepath.Dir(class), "") // the only Raft below this folder is a student's
	if runtime.GOOS != "windows" {       // there only administrators can make symbolic links
		must.Succeed(t, os.Symlink(filepath.Join(class, "bo", "lab3.zip"), filepath.Join(top, "into.zip")))
		wantRefusal(top, "into.zip/src/raft")
		must.Succeed(t, os.Symlink(code.Write(t), filepath.Join(class, "late")))
		wantRefusal(class, "late/src/raft")
	}

	// The manual has the teacher rename the results before the next assignment.
	must.Succeed(t, errors.Join(os.Rename(results, results+"-3A"), os.Rename(results+".csv", results+"-3A.csv")))
	results += "-3A"
	wantRefusal(class, "ann")

	copied := filepath.Join(top, "course", "copy")
	must.Succeed(t, os.CopyFS(copied, os.DirFS(filepath.Join(class, "bo"))))
	if status, out, errs := lab(t, "run", "-run", "Initial", filepath.Join(copied, "lab3.zip")); status != command.ExitOK {
		t.Errorf("a copy beside the graded folder: status %d\n%s%s", status, out, errs)
	}
}
