package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/lab/tool/toolchain/gorelease"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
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
	must.Succeed(t, os.CopyFS(dir+"/www/dev", os.DirFS("../dev")))
	files := map[string]string{"raft/version_test.go": `package raft
import ("runtime"; "testing")
func TestVersion(t *testing.T) { t.Log("tested with", runtime.Version()) }`}
	for _, name := range []string{"Makefile", "go.mod", "go.sum", "raft/testkit/baseline/baseline.go", list} {
		files[name] = doctest.Read(t, name)
	}
	files[list] = regexp.MustCompile(`var Known = .*`).
		ReplaceAllString(files[list], fmt.Sprintf("var Known = []string{%q}", release))
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	return dir
}

// With real releases of Go, make, npm's scripts and the lab's commands either use a known release, or say once what to
// install. The newest release is taken off the list to stand for a future one.
func TestAnyInstalledGo(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	all := gorelease.Known
	known, future := all[0], all[len(all)-1]
	gorelease.Known = all[:1]
	defer func() { gorelease.Known = all }()
	repository := buildToolsKnowing(t, known)
	raft := filepath.Join(sample.Checkout(t, "../..", "").Write(t), "src", "raft")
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
			check("lab run", status == exitOK && !strings.Contains(out+errs, gorelease.Unknown), out+errs, "")
		})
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
