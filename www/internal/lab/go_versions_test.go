package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/lab/tool/toolchain/gorelease"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// installGo downloads a release, and puts it first in PATH.
func installGo(t *testing.T, release string) {
	find := exec.Command("go", "env", "GOROOT")
	find.Dir, find.Env = t.TempDir(), append(os.Environ(), "GOTOOLCHAIN="+release)
	root, err := find.Output()
	if err != nil {
		tier.Missing(t, "a network to fetch "+release)
	}
	// The temporary folder makes PATH unique, so that package toolchain selects a release again.
	folders := []string{filepath.Join(strings.TrimSpace(string(root)), "bin"), find.Dir, os.Getenv("PATH")}
	t.Setenv("PATH", strings.Join(folders, string(os.PathListSeparator)))
	t.Setenv("GOROOT", "")
}

// buildToolsKnowing returns a repository with the real build tools, which know only one release, and with one test that
// prints the release that runs it.
func buildToolsKnowing(t *testing.T, release string) string {
	const list = "raft/lab/tool/toolchain/gorelease/gorelease.go"
	dir := t.TempDir()
	must.Succeed(t, os.CopyFS(dir+"/www/dev", os.DirFS("../../dev")))
	files := map[string]string{"raft/version_test.go": `package raft
import ("runtime"; "testing")
func TestVersion(t *testing.T) { t.Log("tested with", runtime.Version()) }`}
	for _, name := range []string{"Makefile", "go.mod", "go.sum", "raft/testkit/baseline/baseline.go", list} {
		files[name] = doctest.Read(t, name)
	}
	files[list] = regexp.MustCompile(`(?s)var Known = .*?\n}`).
		ReplaceAllString(files[list], fmt.Sprintf("var Known = []Release{{%q, true}}", release))
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	return dir
}

// With real releases of Go, make, npm's scripts and the lab's commands either use a known release, or say once what to
// install. The later releases are taken off the list, and one stands for a future one.
func TestAnyInstalledGo(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	all := gorelease.Known
	known, future := all[0].Name, gorelease.NewestPorted()
	gorelease.Known = all[:1]
	defer func() { gorelease.Known = all }()
	repository := buildToolsKnowing(t, known)
	raft := filepath.Join(sample.Checkout(t, "../../..", "").Write(t), "src", "raft")
	for _, c := range []struct{ installed, setting, refusal string }{
		{known, "offline", ""},
		{"go1.19.13", "auto", "too old"},
		{"go1.24.4", "auto", ""},
		{"go1.24.4", "local", "GOTOOLCHAIN=local forbids"},
		{"go1.24.4", "offline", "could not get " + known},
		{future, "auto", ""},
		{future, "local", "GOTOOLCHAIN=local forbids"},
		{future, "offline", "could not get " + known},
	} {
		t.Run(c.installed+" "+c.setting, func(t *testing.T) {
			installGo(t, c.installed)
			t.Setenv("MAKEFLAGS", "")
			t.Setenv("GOTOOLCHAIN", strings.Replace(c.setting, "offline", "auto", 1))
			if c.setting == "offline" {
				t.Setenv("GOPROXY", "off")
				t.Setenv("GOMODCACHE", t.TempDir())
			}
			check := func(command string, passed bool, said, success string) {
				refused := !passed && strings.Contains(said, c.refusal) && strings.Count(said, "Install "+known) == 1
				if c.refusal == "" && !(passed && strings.Contains(said, success)) || c.refusal != "" && !refused {
					t.Errorf("%s: passed: %v\n%s", command, passed, said)
				}
			}
			for _, command := range []string{"make", "node www/dev/start.mjs"} {
				said, passed := runIn(t, repository, command+" test PKG=./raft RUN=Version VERBOSE=1")
				check(command, passed, said, "tested with "+known)
				switches := c.refusal == "" && c.installed != known
				if c.refusal == "" && switches != (strings.Count(said, "tabraft: using "+known) == 1) {
					t.Errorf("%s should announce a switch once, and only a switch:\n%s", command, said)
				}
			}
			status, out, errs := lab(t, "run", "-run", "Election", "-seed", "1", raft)
			check("lab run", status == command.ExitOK && !strings.Contains(out+errs, gorelease.Unknown), out+errs, "")
		})
	}
}

// useGo installs a release, and sets GOTOOLCHAIN.
func useGo(t *testing.T, release, setting string) {
	installGo(t, release)
	t.Setenv("GOTOOLCHAIN", setting)
}

// unported returns the newest release, which it marks as not ported for the test.
func unported(t *testing.T) string {
	all := gorelease.Known
	newest := all[len(all)-1].Name
	gorelease.Known = append(slices.Clone(all[:len(all)-1]), gorelease.Release{Name: newest})
	t.Cleanup(func() { gorelease.Known = all })
	return newest
}

// releaseInUse returns the release that the lab's go commands use, and why it is unsuitable, if it is.
func releaseInUse(t *testing.T, ctx context.Context) (string, error) {
	out, err := toolchain.Output(ctx, toolchain.Command(ctx, t.TempDir(), "env", "GOVERSION"))
	must.Succeed(t, err)
	return strings.TrimSpace(string(out)), toolchain.Check(ctx)
}

func TestOnlyGradingSwitchesFromAGoThatIsNotPorted(t *testing.T) {
	tier.Lab(t)
	newest := unported(t)
	useGo(t, newest, "auto")
	for ctx, want := range map[context.Context]string{
		t.Context(): newest, toolchain.WithPortedGo(t.Context()): gorelease.NewestPorted(),
	} {
		if got, err := releaseInUse(t, ctx); got != want || err != nil {
			t.Errorf("the lab uses %s, want %s: %v", got, want, err)
		}
	}
	t.Setenv("GOTOOLCHAIN", "local")
	class := sample.Checkout(t, "../../..", "").Write(t)
	status, out, errs := lab(t, "grade", class)
	if status != command.ExitFailed || !strings.Contains(errs, "well enough to grade") ||
		!strings.Contains(errs, "GOTOOLCHAIN to "+gorelease.NewestPorted()) {
		t.Errorf("status %d\n%s%s", status, out, errs)
	}
}

func TestCodeWithoutGoModGetsTheGradersLanguage(t *testing.T) {
	tier.Lab(t)
	useGo(t, unported(t), "local")
	line, err := builder.GoLine(t.Context(), nil)
	must.Succeed(t, err)
	if !strings.HasPrefix(gorelease.NewestPorted(), "go"+line+".") {
		t.Errorf("the go line is %s", line)
	}
}

// A final release may differ from its release candidate.
func TestLabSwitchesFromAKnownVersionThatItsPatchesDoNotFit(t *testing.T) {
	tier.Lab(t)
	useGo(t, unported(t), "auto")
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	changed := t.TempDir()
	for _, name := range []string{"bin", "go.env", "pkg", "VERSION"} {
		must.Succeed(t, os.Symlink(filepath.Join(strings.TrimSpace(string(goroot)), name), filepath.Join(changed, name)))
	}
	must.Succeed(t, toolchain.WriteFiles(changed, map[string]string{"src/runtime/synctest.go": "package runtime\n"}))
	t.Setenv("GOROOT", changed)
	if got, err := releaseInUse(t, t.Context()); got != gorelease.NewestPorted() || err != nil {
		t.Errorf("the lab uses %s: %v", got, err)
	}
}

// This test is nightly because it compiles the newest Go's library four times.
func TestStudentsCommandsWorkWithTheNewestGoAlone(t *testing.T) {
	tier.Nightly(t)
	useGo(t, unported(t), "local")
	checkout := filepath.Join(sample.Checkout(t, "../../..", "").Write(t), "src", "raft")
	folder := filepath.Join(t.TempDir(), "myraft")
	for want, args := range map[string][]string{
		"own tests, in virtual time": {"run", "-seed", "1", "-run", "Election", checkout},
		"with the race detector":     {"run", "-seed", "1", "-run", "Election", "-race", checkout},
		"go test":                    {"new", "-from", checkout, folder},
	} {
		if status, out, errs := lab(t, args...); status != command.ExitOK || !strings.Contains(out, want) {
			t.Errorf("%q: status %d\n%s%s", args, status, out, errs)
		}
	}
	if said, passed := runIn(t, folder, "go test -run InitialElection"); !passed {
		t.Error(said)
	}
}

// Generic methods need the language of Go 1.27.
func TestCopiesKeepTheStudentsLanguage(t *testing.T) {
	tier.Lab(t)
	useGo(t, gorelease.NewestPorted(), "local")
	dir := sample.Checkout(t, "../../..", "").Replace(t, "go 1.23", "go 1.27.0").
		With("src/raft/new.go", "package raft\n\nfunc (*Raft) with[T any](T) {}\n").Write(t)
	checkout, folder := filepath.Join(dir, "src", "raft"), filepath.Join(t.TempDir(), "myraft")
	if status, out, errs := lab(t, "run", "-builtin", "-seed", "1", "-run", "Initial", checkout); status != command.ExitOK {
		t.Errorf("status %d\n%s%s", status, out, errs)
	}
	lab(t, "new", "-from", checkout, folder)
	if said, passed := runIn(t, folder, "go test -run InitialElection"); !passed {
		t.Error(said)
	}
}

func TestAdviceForAGoThatTheLabKnowsButLacks(t *testing.T) {
	tier.Lab(t)
	useGo(t, gorelease.Known[0].Name, "local")
	named := strings.TrimPrefix(gorelease.NewestPorted(), "go")
	needsIt := sample.Checkout(t, "../../..", "").Replace(t, "go 1.23", "go "+named).
		With("src/raft/new.go", "package raft\n\nimport \"strings\"\n\nvar _ = strings.CutLast\n")
	if _, out, errs := lab(t, "run", needsIt.Write(t)); !strings.Contains(out+errs, "install Go "+named) {
		t.Error(out + errs)
	}
}

// go mod init and go get name the installed Go, whether the code needs it or not.
func TestNewerGoInGoModCostsNoTests(t *testing.T) {
	tier.Lab(t)
	run := func(dir string) (int, string) {
		status, out, errs := lab(t, "run", "-seed", "1", "-run", "InitialElection", dir)
		return status, out + errs
	}
	t.Setenv("GOTOOLCHAIN", "local")
	laterPatch := "go " + strings.TrimPrefix(gorelease.NewestPorted(), "go") + "99"
	for _, lines := range []string{"go 1.99.0\n\ngodebug default=go1.99", "go 1.23\n\ntoolchain go1.99.0", laterPatch} {
		dir := sample.Checkout(t, "../../..", "").Replace(t, "go 1.23", lines).Write(t)
		if status, said := run(dir); status != command.ExitOK || !strings.Contains(said, "the checkout's own tests, in virtual") {
			t.Errorf("%s: status %d\n%s", lines, status, said)
		}
	}
	needsIt := sample.Checkout(t, "../../..", "").Replace(t, "go 1.23", "go 1.99.0").
		With("src/raft/new.go", "package raft\n\nimport \"slices\"\n\nvar _ = slices.OfTheFuture\n")
	if _, said := run(needsIt.Write(t)); !strings.Contains(said, "use go test") || strings.Contains(said, "Install") {
		t.Error(said)
	}
	folder := filepath.Join(t.TempDir(), "myraft")
	lab(t, "new", "-from", sample.Checkout(t, "../../..", "").Write(t), folder)
	if said, passed := runIn(t, folder, "go mod edit -go=1.99.0"); !passed {
		t.Fatal(said)
	}
	if status, said := run(folder); status != command.ExitOK {
		t.Errorf("a folder of lab new: status %d\n%s", status, said)
	}
}

func runIn(t *testing.T, dir, line string) (said string, passed bool) {
	words := strings.Fields(line)
	c := exec.Command(words[0], words[1:]...)
	if c.Err != nil {
		tier.Missing(t, words[0])
	}
	c.Dir = dir
	out, err := c.CombinedOutput()
	return string(out), err == nil
}
