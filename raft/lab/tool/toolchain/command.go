// Package toolchain runs the go command for the lab, and patches Go's own source through a build overlay.
//
//	command.go  the environment of every go command
//	source.go   the overlay
//	patch.go    the patch format, and which program gets which patches
//	vet.go      runs go vet on the patched packages
//	gorelease   the supported Go releases, and which one is used
//	patches     virtualtime for all test programs, course for a course's own tests, sandbox for grading
//
// This package is no API for other modules.
//
// # Changing a patch
//
// The lab patches Go's runtime in raft/lab/tool/toolchain/patches, and its compiler and linker in
// raft/lab/tool/compiler/patches. A .patch file is a unified diff that starts with its reason, and adds only hooks of a
// few lines. New code goes into the _src folder beside it, which mirrors GOROOT/src. After editing either, run
// `go run ./raft/lab/tool/compiler vet`, which is part of `make lint`, and
// `make test-lab RUN='TestOtherVersions|TestLinkedModule'`.
package toolchain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"tabraft/raft/lab/tool/toolchain/gorelease"
)

// noDWARF omits debug information, which takes a sixth of the compile time. Stack traces do not need it.
const noDWARF = "-gcflags=all=-dwarf=false"

// goEnv returns the environment variables that override the user's own Go settings. None is left empty, because an
// empty variable would not override a setting made with `go env -w`.
func goEnv() []string {
	flags := "GOFLAGS=-buildvcs=false"
	for flag := range strings.FieldsSeq(os.Getenv("GOFLAGS")) {
		// These flags do not change a program's behavior, and dropping them would miss the user's build cache.
		if flag == "-trimpath" || flag == "-modcacherw" || flag == noDWARF {
			flags += " " + flag
		}
	}
	return []string{"GO111MODULE=on", "GOWORK=off", flags, "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH,
		"CGO_ENABLED=0"}
}

// Offline has the environment variables that keep a go command off the network. Modules that match GONOPROXY or
// GOPRIVATE would be fetched despite GOPROXY=off.
var Offline = []string{"GOPROXY=off", "GONOPROXY=none", "GOSUMDB=off", "GOVCS=*:off"}

// needKey is the key of a gorelease.Need in a context.
type needKey struct{}

// WithPortedGo returns a context in which all go commands use a release that can also build for the sandbox. Otherwise
// any known release is used.
func WithPortedGo(ctx context.Context) context.Context {
	return context.WithValue(ctx, needKey{}, gorelease.OnlyPorted)
}

func needOf(ctx context.Context) gorelease.Need {
	need, _ := ctx.Value(needKey{}).(gorelease.Need)
	return need
}

// A selection has the variables that select the go command, and what it is needed for.
type selection struct {
	path, toolchain string
	need            gorelease.Need
}

// choices caches the results of gorelease.Select.
var (
	choosing sync.Mutex
	choices  = map[selection]gorelease.Choice{}
)

// choose returns the release for this program's go commands. If it is not the installed one, the user is told once.
func choose(ctx context.Context) gorelease.Choice {
	choosing.Lock()
	defer choosing.Unlock()
	key := selection{os.Getenv("PATH"), os.Getenv("GOTOOLCHAIN"), needOf(ctx)}
	choice, ok := choices[key]
	if !ok {
		choice = gorelease.Select(ctx, key.need, patchesFit, os.Stderr)
		if ctx.Err() == nil {
			choices[key] = choice
		}
	}
	return choice
}

// Check returns an *UnknownError if Go is installed, but no release that the lab knows is available.
func Check(ctx context.Context) error { return choose(ctx).Err }

// Command returns a go command that runs in dir, independent of the user's Go settings, except those that locate
// modules and toolchains. It uses a known release if possible. A Go that is too old fails with an *UnknownError.
func Command(ctx context.Context, dir string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	// Environ sets PWD to Dir. Without it, the go command would resolve symbolic links in the folder's path, such as
	// macOS's /var, and the paths of an overlay would no longer match.
	c.Env = append(c.Environ(), goEnv()...)
	switch choice := choose(ctx); {
	case choice.TooOld:
		c.Err = choice.Err
	case choice.Toolchain != "":
		c.Env = append(c.Env, "GOTOOLCHAIN="+choice.Toolchain)
	}
	return c
}

// Executable returns the path of a program in a folder, with the extension that Windows needs to start it.
func Executable(dir, name string) string {
	if runtime.GOOS == "windows" {
		name += ".exe"
	}
	return filepath.Join(dir, name)
}

// GoTestWorks reports whether the user's own go command can test a module of the lab. It cannot if it is another
// release than the lab selects, or has settings for another project.
func GoTestWorks(ctx context.Context) bool {
	c := exec.CommandContext(ctx, "go", "env", "GO111MODULE", "GOOS", "GOHOSTOS", "GOARCH", "GOHOSTARCH", "GOFLAGS")
	out, err := Output(ctx, c)
	values := strings.Split(strings.ReplaceAll(string(out), "\r", ""), "\n")
	if err != nil || len(values) < 6 {
		return true // the user has yet to install Go
	}
	isForThisComputer := values[1] == values[2] && values[3] == values[4]
	usesGoMod := values[0] != "off" && !strings.Contains(values[5], "-mod=vendor") &&
		!strings.Contains(values[5], "-modfile")
	return choose(ctx).Toolchain == "" && isForThisComputer && usesGoMod
}

// ErrMissing is returned by Output if Go is not installed.
var ErrMissing = errors.New("there is no go command in PATH: " +
	"install Go from https://go.dev/dl, or add Go's bin folder to PATH. " +
	"tabraft lab serve needs no Go: it runs the tests in a browser")

// A Failure is returned by Output if the go command fails. Said is its output.
type Failure struct {
	Args []string
	Said string
}

func (e *Failure) Error() string { return fmt.Sprintf("go %s: %s", strings.Join(e.Args, " "), e.Said) }

// Output runs c, which was created with ctx, and returns its standard output.
func Output(ctx context.Context, c *exec.Cmd) ([]byte, error) {
	var out, stderr bytes.Buffer
	c.Stdout, c.Stderr = &out, &stderr
	err := c.Run()
	switch exit := (*exec.ExitError)(nil); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return nil, ErrMissing
	case errors.As(err, &exit):
		return nil, &Failure{c.Args[1:], strings.TrimSpace(stderr.String() + "\n" + out.String())}
	}
	return out.Bytes(), err
}
