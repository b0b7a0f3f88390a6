package toolchain

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The user's Go settings, such as those for another project, do not affect the lab's go commands.
func TestUserGoSettingsAreIgnored(t *testing.T) {
	tier.Lab(t)
	for name, value := range map[string]string{
		"GO111MODULE": "off", "GOOS": "plan9", "GOARCH": "wasm", "GOWORK": "/nowhere/go.work",
		"GOFLAGS": "-mod=vendor -race -tags=debug -gcflags=-N -trimpath " + noDWARF,
	} {
		t.Setenv(name, value)
	}
	out, err := Output(t.Context(), Command(t.Context(), ".", "list", "-f", "{{.ImportPath}} {{.GoFiles}}", "."))
	if err != nil || !strings.Contains(string(out), "tool/toolchain [command.go patch.go source.go vet.go]") {
		t.Errorf("%s, %v", out, err)
	}
	if env := Command(t.Context(), ".").Env; !slices.Contains(env, "GOFLAGS=-buildvcs=false -trimpath "+noDWARF) {
		t.Error(env)
	}
	if GoTestWorks(t.Context()) {
		t.Error("go test would be recommended")
	}
}

// For a Go release that can test a Raft but cannot build the lab's page, the error names the release to install.
func TestGoThatIgnoresAddedPackages(t *testing.T) {
	const advice = "cannot build the lab's page. Install go1.27.5 from"
	for release, isOld := range map[string]bool{
		"go1.26.0": true, "go1.26.4 X:simd": true, "go1.26.5": false, "go1.27.4": false,
	} {
		err := (&Source{release: release}).AddsPackages()
		if (err != nil) != isOld || isOld && !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: %v", release, err)
		}
	}
}

// Goroutines that are runnable at the same virtual time run in random order with anyorder=1, and otherwise in the
// scheduler's usual order.
func TestAnyOrder(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	must.Succeed(t, WriteFiles(dir, map[string]string{
		"go.mod": "module x\n\ngo 1.26\n",
		"x.go": `package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func main() {
	runtime.GOMAXPROCS(1)
	for _, wanted := range []string{"0", "1"} {
		os.Setenv("GODEBUG", "anyorder="+wanted)
		falls := 0
		synctest.Test(new(testing.T), func(*testing.T) {
			var order []int
			for i := range 100 {
				go func() { order = append(order, i) }()
			}
			time.Sleep(1)
			slices.Reverse(order)
			for i := range order[1:] {
				if order[i] < order[i+1] {
					falls++
				}
			}
		})
		fmt.Print(falls > 10, " ")
	}
}
`,
	}))
	changed, err := ForRafts(t.Context(), dir, t.TempDir())
	must.Succeed(t, err)
	run := changed.Command(t.Context(), "run", ".")
	if out, err := run.CombinedOutput(); string(out) != "false true " {
		t.Errorf("%s, %v", out, err)
	}
}

// Neither real time nor chance changes the order of a seeded bubble's events.
func TestRunRepeats(t *testing.T) {
	tier.Lab(t)
	dir, err := filepath.Abs(filepath.Join("testdata", "repeats"))
	must.Succeed(t, err)
	changed, err := ForRafts(t.Context(), dir, t.TempDir())
	must.Succeed(t, err)
	program := Executable(t.TempDir(), "repeats")
	_, err = Output(t.Context(), changed.Command(t.Context(), "build", "-o", program, "."))
	must.Succeed(t, err)
	order := func(args ...string) string {
		out, err := Output(t.Context(), exec.CommandContext(t.Context(), program, args...))
		must.Succeed(t, err)
		return string(out)
	}
	for _, name := range []string{
		"slow-code", "watchdog", "watchdog-and-Gosched", "earlier-work", "contended-lock", "large-map",
	} {
		// A run may change if the operating system suspends the program for longer than a time slice.
		if calm, disturbed := order(name), order(name, "disturbed"); calm != disturbed && disturbed != "suspended" {
			t.Errorf("%s: the order was %s, and then %s", name, calm, disturbed)
		}
	}
}

// A downloaded toolchain is in the module cache, where the go command rejects overlays. Such a toolchain can still be
// patched.
func TestToolchainInModuleCacheCanBePatched(t *testing.T) {
	tier.Lab(t)
	goroot, err := Output(t.Context(), Command(t.Context(), ".", "env", "GOROOT"))
	must.Succeed(t, err)
	cache := filepath.Join(t.TempDir(), "mod")
	fetched := filepath.Join(cache, "golang.org", "toolchain")
	must.Succeed(t, os.MkdirAll(filepath.Dir(fetched), 0o755))
	must.Succeed(t, linkFolder(strings.TrimSpace(string(goroot)), fetched))
	for name, value := range map[string]string{"GOROOT": fetched, "GOMODCACHE": cache, "GOTOOLCHAIN": "local"} {
		t.Setenv(name, value)
	}
	dir := t.TempDir()
	must.Succeed(t, WriteFiles(dir, map[string]string{
		"go.mod": "module x\n\ngo 1.26\n",
		"x.go":   "package x\n\nimport _ \"time\"\n",
	}))
	changed, err := ForRafts(t.Context(), dir, t.TempDir())
	must.Succeed(t, err)
	list := changed.Command(t.Context(), "list", "-deps", "-f", "{{.Dir}}", ".")
	if out, err := Output(t.Context(), list); err != nil ||
		!strings.Contains(string(out), filepath.FromSlash("/go/src/runtime\n")) {
		t.Errorf("%v\n%s", err, out)
	}
}
