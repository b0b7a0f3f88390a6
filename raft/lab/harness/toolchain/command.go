// Package toolchain runs the go command for the lab, and changes Go's own source for a build.
//
//	command.go  the environment of each go command
//	source.go   which Go the lab knows, and how a build gets changed files of it
//	time.go     the changes of Go's runtime for programs that test a Raft
//	course.go   further changes for a course's own tests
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
)

// noTables leaves out the tables for debuggers. They take a sixth of the compiler's time, and stacks do not need them.
const noTables = "-gcflags=all=-dwarf=false"

// settings replace what people have set for their own work, also by `go env -w`. An empty value would not replace that.
func settings() []string {
	flags := "GOFLAGS=-buildvcs=false"
	for flag := range strings.FieldsSeq(os.Getenv("GOFLAGS")) {
		// These do not change what a program does. Without them, Go would not find what it has compiled with them.
		if flag == "-trimpath" || flag == "-modcacherw" || flag == noTables {
			flags += " " + flag
		}
	}
	return []string{"GO111MODULE=on", "GOWORK=off", flags, "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH,
		"CGO_ENABLED=0"}
}

// Command returns a go command that runs in a folder. Its result does not depend on settings of this computer.
// Settings that say where Go finds modules and toolchains stay.
func Command(ctx context.Context, dir string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	// Environ sets PWD to Dir. Without it, the go command would resolve symbolic links in the folder's path, such as
	// macOS's /var, and the paths of an overlay would no longer match.
	c.Env = append(c.Environ(), settings()...)
	return c
}

// Executable returns the path of a program in a folder, with the extension that Windows needs to start it.
func Executable(dir, name string) string {
	if runtime.GOOS == "windows" {
		name += ".exe"
	}
	return filepath.Join(dir, name)
}

// Before returns the settings that a person must write before a go command here, since others would make it fail:
// "GO111MODULE=on ", for example, or "".
func Before(ctx context.Context) string {
	c := exec.CommandContext(ctx, "go", "env", "GO111MODULE", "GOOS", "GOHOSTOS", "GOARCH", "GOHOSTARCH", "GOFLAGS")
	out, err := Output(ctx, c)
	is := strings.Split(strings.ReplaceAll(string(out), "\r", ""), "\n")
	if err != nil || len(is) < 6 {
		return ""
	}
	before := ""
	for _, setting := range []struct {
		wrong bool
		text  string
	}{
		{is[0] == "off", "GO111MODULE=on "}, {is[1] != is[2], "GOOS=" + is[2] + " "},
		{is[3] != is[4], "GOARCH=" + is[4] + " "},
		{strings.Contains(is[5], "-mod=vendor") || strings.Contains(is[5], "-modfile"), "GOFLAGS=-mod=readonly "},
	} {
		if setting.wrong {
			before += setting.text
		}
	}
	return before
}

// ErrMissing is the error of Output if there is no go command.
var ErrMissing = errors.New("there is no go command in PATH: " +
	"install Go from https://go.dev/dl, or add the folder bin of your Go to PATH. " +
	"tabraft lab serve needs no Go: it runs the tests in a page")

// A Failure is the error of Output if the go command failed.
type Failure struct {
	Args []string
	Said string
}

func (e *Failure) Error() string { return fmt.Sprintf("go %s: %s", strings.Join(e.Args, " "), e.Said) }

// Output runs a command of the context and returns what it prints.
func Output(ctx context.Context, c *exec.Cmd) ([]byte, error) {
	var out, said bytes.Buffer
	c.Stdout, c.Stderr = &out, &said
	err := c.Run()
	switch exit := (*exec.ExitError)(nil); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return nil, ErrMissing
	case errors.As(err, &exit):
		return nil, &Failure{c.Args[1:], strings.TrimSpace(said.String() + "\n" + out.String())}
	}
	return out.Bytes(), err
}
