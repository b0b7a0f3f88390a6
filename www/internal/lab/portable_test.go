package lab

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// On macOS the temporary folder is below /var, which is a symbolic link. The lab builds copies of archives and
// checkouts in that folder, using an overlay. The go command compares the overlay's paths as text, without resolving
// links.
func TestLabRunsWithTempBehindSymbolicLink(t *testing.T) {
	tier.Lab(t)
	if runtime.GOOS == "windows" {
		t.Skip("only administrators can make symbolic links on Windows")
	}
	link := filepath.Join(t.TempDir(), "var")
	must.Succeed(t, os.Symlink(t.TempDir(), link))
	t.Setenv("TMPDIR", link)
	sources, err := mutants.TextbookFiles("../../..")
	must.Succeed(t, err)
	withoutModule := filepath.Join(link, "raft")
	must.Succeed(t, toolchain.WriteFiles(withoutModule, sources))
	status, out, errs := lab(t, "run", "-run", "InitialElection", "-seed", "1", withoutModule)
	if status != command.ExitOK || !strings.Contains(out, "Passed") {
		t.Error(status, out, errs)
	}
}

// needLinuxProgram skips a test that packages the test binary for Gradescope, unless the binary can run there.
func needLinuxProgram(t *testing.T) {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("this test binary is not for linux/amd64")
	}
}

func TestGradescopeRejectsUnsuitableProgram(t *testing.T) {
	goCommand, err := exec.LookPath("go")
	must.Succeed(t, err)
	for _, file := range []string{goCommand, "portable_test.go", "missing"} {
		to := filepath.Join(t.TempDir(), "autograder")
		status, _, errs := lab(t, "grade", "-gradescope", to, "-linux", file, t.TempDir())
		if _, err := os.Stat(to); status != command.ExitFailed || !strings.Contains(errs, "-linux FILE") || err == nil {
			t.Errorf("%s: status %d, %s, folder: %v", file, status, errs, err)
		}
	}
}

func TestGradescopeGetsTheNamedProgram(t *testing.T) {
	needLinuxProgram(t)
	want, err := os.ReadFile(os.Args[0])
	must.Succeed(t, err)
	want = append(want, "another file"...)
	named, to := filepath.Join(t.TempDir(), "tabraft-linux-amd64"), t.TempDir()
	must.Succeed(t, os.WriteFile(named, want, 0o644))
	status, _, errs := lab(t, "grade", "-gradescope", to, "-linux", named, t.TempDir())
	if got, err := os.ReadFile(filepath.Join(to, "tabraft")); status != command.ExitOK || !bytes.Equal(got, want) {
		t.Error(status, errs, err)
	}
}
