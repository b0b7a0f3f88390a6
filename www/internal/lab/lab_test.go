package lab

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/clitest"
	"tabraft/www/internal/command"
)

// lab runs `tabraft lab` with arguments.
func lab(t *testing.T, args ...string) (status int, stdout, stderr string) {
	return clitest.Run(t, Run, args...)
}

// A student creates a module, adds a Raft, runs its tests, and then introduces a bug.
func TestLabNewAndRun(t *testing.T) {
	tier.Lab(t)
	t.Setenv("GOPROXY", "off")
	dir := filepath.Join(t.TempDir(), "mine")
	if status, out, errs := lab(t, "new", dir); status != command.ExitOK || !strings.Contains(out, "go test -run 3A") {
		t.Fatal(status, out, errs)
	}
	if status, _, errs := lab(t, "new", dir); status != command.ExitFailed || !strings.Contains(errs, "not empty") {
		t.Fatal(status, errs)
	}
	if status, out, errs := lab(t, "run", "-run", "2A|BasicAgree", dir); status != command.ExitFailed ||
		strings.Count(out, "Stalled:") != 1 || strings.Contains(out, "What happened") ||
		!strings.Contains(out, "Explaining InitialElection") || !strings.Contains(out, "ticker\n  Again:") {
		t.Error(status, out, errs)
	}
	textbook := filepath.Join("..", "..", "..", "raft", "lab", "textbook")
	status, out, errs := lab(t, "run", textbook, "-run", "BasicAgree", "-seed", "5")
	if status != command.ExitOK || !strings.Contains(out, "Test (2B): basic agreement (seed 5)") ||
		!strings.Contains(out, "Passed --") {
		t.Fatal(status, out, errs)
	}
	status, out, errs = lab(t, "run", "-json", "-run=2A", "-count", "12", "-seed=100", textbook)
	var report struct {
		Results []struct {
			Test    string
			Seed    uint64
			Verdict string
		}
	}
	if err := json.Unmarshal([]byte(out), &report); status != command.ExitOK || err != nil || len(report.Results) != 36 || report.Results[11].Seed != 111 {
		t.Fatal(status, err, out, errs)
	}

	// This Raft prints a lot of output, and one of its goroutines panics.
	raft := filepath.Join(dir, "raft.go")
	source, err := os.ReadFile(raft)
	must.Succeed(t, err)
	broken := strings.Replace(string(source), "return rf\n", "go func() {\n\t\tfor i := range 20000 {\n\t\t\tprintln(\"line\", i)\n\t\t}\n\t\tvar none []int\n\t\t_ = none[me+7]\n\t}()\n\treturn rf\n", 1)
	if broken == string(source) {
		t.Fatal("the skeleton has changed")
	}
	must.Succeed(t, os.WriteFile(raft, []byte(broken), 0o644))
	status, out, errs = lab(t, "run", dir, "-run", "InitialElection", "-count", "2")
	if status != command.ExitFailed || !strings.Contains(out, "0 of 2") || !strings.Contains(out, "index out of range") || !strings.Contains(out, "raft.go:") {
		t.Fatal(status, out, errs)
	}
	if len(out) > 100_000 {
		t.Fatalf("%d bytes of output", len(out))
	}
	must.Succeed(t, os.WriteFile(raft, []byte("package raft\n\nfunc Make( {\n"), 0o644))
	if status, _, errs = lab(t, "run", dir); status != command.ExitFailed || !strings.Contains(errs, "raft.go:3:") {
		t.Fatal(status, errs)
	}
}

// A Raft in the course's checkout is tested in place, then after an import into a module, and then as a single file.
func TestLabFromCheckout(t *testing.T) {
	tier.Lab(t)
	t.Setenv("GOPROXY", "off")
	archive, err := os.ReadFile("../../../raft/lab/internal/forms/testdata/2020.txtar")
	must.Succeed(t, err)
	files, err := submission.Unpack(archive)
	must.Succeed(t, err)
	home := t.TempDir()
	checkout := filepath.Join(home, "6.824")
	must.Succeed(t, os.CopyFS(checkout, files))
	raft := filepath.Join(checkout, "src", "raft")
	earlier := filepath.Join(checkout, "src", "earlier")
	must.Succeed(t, os.CopyFS(earlier, os.DirFS(raft)))
	if at, err := builder.Locate(checkout); err != nil || at.Dir() != raft {
		t.Errorf("beside an exact copy: %s, %v", at.Dir(), err)
	}
	must.Succeed(t, os.WriteFile(filepath.Join(earlier, "more.go"), []byte("package raft\n"), 0o644))
	if status, _, errs := lab(t, "run", checkout); status != command.ExitFailed || !strings.Contains(errs, "Name the folder of the one that you mean: "+earlier+", "+raft) {
		t.Error(status, errs)
	}
	// Give raft.go a byte order mark, as a Windows editor would, and add old.go as an abandoned attempt.
	text, err := os.ReadFile(filepath.Join(raft, "raft.go"))
	if err == nil {
		err = errors.Join(os.RemoveAll(earlier), os.WriteFile(filepath.Join(raft, "raft.go"), append([]byte("\ufeff"), text...), 0o644),
			os.WriteFile(filepath.Join(raft, "old.go"), append([]byte("// +build ignore\n\n"), text...), 0o644))
	}
	must.Succeed(t, err)
	if status, out, errs := lab(t, "run", checkout, "-run", "3A|TestBasicAgree3B$"); status != command.ExitOK || !strings.Contains(out, "Passed") ||
		!strings.Contains(errs, "lab new -from "+checkout) || !strings.Contains(errs, "for the lab of 2018") || strings.Count(out, "ManyElections") != 1 {
		t.Error(status, out, errs)
	}
	if status, out, errs := lab(t, "run", raft, "-run", "Initial", "-year", "COS-418"); status != command.ExitOK || !strings.HasPrefix(out, "Test: initial election ...\n  ... Passed\n") {
		t.Error(status, out, errs)
	}

	// A test that the student wrote, and that imports the course's packages.
	must.Succeed(t, os.WriteFile(filepath.Join(raft, "net_test.go"),
		[]byte("package raft\n\nimport \"../labrpc\"\n\nvar _ = labrpc.OfTheCourse\n"), 0o644))
	mine := filepath.Join(home, "mine")
	status, out, errs := lab(t, "new", "-from", raft, mine)
	if status != command.ExitOK || !strings.Contains(out, "Left out, since the lab has its own: config.go, persister.go, test_test.go") || !strings.Contains(out, "It is called net_test.go.txt now") {
		t.Fatal(status, out, errs)
	}
	test := exec.CommandContext(t.Context(), "go", "test", "-v", "-run", "TestPersist1$|TestLast|3A")
	test.Dir = mine
	if said, err := test.CombinedOutput(); err != nil || !strings.Contains(string(said), "PASS: TestPersist13C") || !strings.Contains(string(said), "PASS: TestLast") ||
		!strings.Contains(string(said), "the lab of 2018 did not have ManyElections") {
		t.Errorf("go test: %v\n%s", err, said)
	}

	source, err := os.ReadFile(filepath.Join(mine, "raft.go"))
	must.Succeed(t, err)
	one := filepath.Join(home, "myraft.txtar")
	write := func(raft string) {
		text := "-- raft.go --\n" + raft + "-- clock/clock.go --\npackage clock\n\nimport \"time\"\n\nconst Heartbeat = 100 * time.Millisecond\n"
		// PowerShell writes redirected output as UTF-16.
		wide := "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
		must.Succeed(t, os.WriteFile(one, []byte(wide), 0o644))
	}
	write(strings.Replace(string(source), "mine/clock", "myraft/clock", 1))
	if status, out, errs := lab(t, "run", one, "-run", "BasicAgree"); status != command.ExitOK || !strings.Contains(out, "Passed") {
		t.Error(status, out, errs)
	}
	// The error must name line 3 of the student's file, although the compiled copy has extra lines at the top.
	write("package raft\n\nfunc Make() int { return \"one\" }\n")
	if status, _, errs := lab(t, "run", one); status != command.ExitFailed || !strings.Contains(errs, "raft.go:3:26: cannot use \"one\"") || !strings.Contains(errs, "A value of type int belongs here") {
		t.Error(status, errs)
	}
}

func TestLabUsage(t *testing.T) {
	for line, want := range map[string]string{
		"": "lab new", "dance": "no command", "serve": "takes one folder", "run a b": "takes one folder",
		"run -year 1999 x": "want 2016 or later", "run -speed 3 x": "not defined", "run nowhere": clitest.NoSuchFile,
		"serve ../../../raft/lab/service/kvsrv1": "is a service",
	} {
		if status, _, errs := lab(t, strings.Fields(line)...); status == command.ExitOK || !strings.Contains(errs, want) && !strings.Contains(errs, "Usage") {
			t.Errorf("tabraft lab %s: status %d, %s", line, status, errs)
		}
	}
}

func TestRunWithoutAFolderTestsTheCurrentOne(t *testing.T) {
	tier.Lab(t)
	created := filepath.Join(t.TempDir(), "mine")
	lab(t, "new", created)
	checkout := sample.Checkout(t, "../../..", "").Write(t)
	for dir, want := range map[string]string{
		created:                                "Again:    tabraft lab run -run InitialElection2A -seed 1 .\n",
		filepath.Join(checkout, "src", "raft"): "1 run passed (seed 1). These were the checkout's own tests",
		t.TempDir():                            "no package with a function Make",
	} {
		t.Chdir(dir)
		if _, out, errs := lab(t, "run", "-run", "Initial", "-seed", "1"); !strings.Contains(out+errs, want) {
			t.Errorf("want %q in:\n%s%s", want, out, errs)
		}
	}
}
