package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/www/dev/internal/atomicfile"
)

// goFlags are the flags of every go command, so that all targets share Go's build cache. The Makefile and the lab
// compile with the same flags. Leaving out DWARF saves a sixth of the compile time.
const goFlags = "-buildvcs=false -trimpath -gcflags=all=-dwarf=false"

// stopGrace is how long an interrupted command may take to exit. It must exceed the 5 s that a server waits for its
// clients.
const stopGrace = 15 * time.Second

// A shell runs commands in a given folder and environment. The methods "with" and "in" return modified copies.
type shell struct {
	ctx      context.Context
	out, err io.Writer
	dir      string
	env      []string // added to the environment
	nice     bool     // run with the lowest priority, if the nice command is installed

	root              string // the repository's root folder
	goroot, goVersion string
}

// newShell returns a shell whose go commands override the user's own Go settings, including those made by `go env -w`.
func newShell(ctx context.Context) (*shell, error) {
	flags := goFlags
	if slices.Contains(strings.Fields(os.Getenv("GOFLAGS")), "-modcacherw") {
		flags += " -modcacherw"
	}
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	sh := &shell{ctx: ctx, out: os.Stdout, err: os.Stderr, root: root, env: []string{
		"GO111MODULE=on", "GOWORK=off", "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH, "CGO_ENABLED=0",
		"GOFLAGS=" + flags,
	}}
	about, err := sh.output("go", "env", "GOROOT", "GOVERSION")
	sh.goroot, sh.goVersion, _ = strings.Cut(strings.ReplaceAll(about, "\r", ""), "\n")
	return sh, err
}

func (sh shell) with(env ...string) *shell {
	sh.env = slices.Concat(sh.env, env)
	return &sh
}

func (sh shell) in(dir string) *shell {
	sh.dir = dir
	return &sh
}

func (sh *shell) command(name string, args ...string) *exec.Cmd {
	if sh.nice && isInstalled("nice") {
		name, args = "nice", append([]string{"-n", "19", name}, args...)
	}
	c := exec.CommandContext(sh.ctx, name, args...)
	c.Dir, c.Stdout, c.Stderr = sh.dir, sh.out, sh.err
	c.Env = append(c.Environ(), sh.env...)
	if runtime.GOOS != "windows" { // Windows cannot send an interrupt to a process
		c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	}
	c.WaitDelay = stopGrace
	return c
}

// run runs a command with the shell's standard output and error.
func (sh *shell) run(name string, args ...string) error {
	if err := sh.command(name, args...).Run(); err != nil {
		return fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return nil
}

// output runs a command and returns its standard output, even if the command fails.
func (sh shell) output(name string, args ...string) (string, error) {
	var out bytes.Buffer
	sh.out = &out
	err := sh.run(name, args...)
	return strings.TrimSpace(out.String()), err
}

func (sh *shell) say(format string, args ...any) { fmt.Fprintf(sh.out, format+"\n", args...) }

// abs returns the absolute path of a file of the repository.
func (sh *shell) abs(name string) string { return filepath.Join(sh.root, name) }

// runConcurrently runs steps at the same time, and waits for all of them.
func runConcurrently(steps ...func() error) error {
	errs := make([]error, len(steps))
	var wg sync.WaitGroup
	for i, step := range steps {
		wg.Go(func() { errs[i] = step() })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// isInstalled reports whether a program is installed.
func isInstalled(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// executable returns the name of a program with the extension that a system needs.
func executable(name, goos string) string {
	if goos == "windows" {
		return name + ".exe"
	}
	return name
}

func writeFile(name, content string) error { return atomicfile.Write(name, []byte(content)) }
