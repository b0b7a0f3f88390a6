// Package gorelease decides which release of Go tabraft uses. The lab patches Go's source, so it works only with the
// versions that it knows.
//
// The installed Go compiles this package for www/dev/selectgo.go, so it may use nothing that Go 1.13 lacks.
//
// This package is no API for other modules.
//
// # Adding a Go version
//
// Students need only the runtime's patches, so add a new version as soon as it has a release candidate:
//
//  1. Run .ci/next-go, which tries the newest Go.
//  2. If a patch no longer applies, the error names it. The patch must fit all listed versions, so drop the lines of
//     context that differ, or choose another place for the hook.
//  3. If reports stop naming their server, compare goroutineheader in Go's runtime/traceback.go with parseGoroutine in
//     raft/lab/harness/engine.
//  4. Add the release to Known, with `Ported: false`, and run `make test-lab RUN=TestOtherVersions` and
//     `make test-nightly PKG=./www/internal/lab RUN=Go`. Repeat this with the final release, in place of its candidate.
//
// Port the release later. Make the patches of raft/lab/tool/compiler fit, set Ported, and run .ci/run with GOTOOLCHAIN
// set to the release. Until then, make and the grader switch to the newest ported one.
//
// To drop a version, such as 1.26, remove it from Known. Then raise it wherever `git grep -F 1.26` finds it: in each
// go.mod, in the files that `lab new` writes, in the workflows and in the manual. After any of these changes, update
// the table of versions (www/docs/operate/install.md).
package gorelease

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// A Release is the tested release of a version of Go. The patches for virtual time fit it, so it can run the lab's
// tests. If it is Ported, those for the page's compiler and the grader's sandbox fit it too.
type Release struct {
	Name   string
	Ported bool
}

// Known lists the supported versions, oldest first. The package comment explains how to add one.
var Known = []Release{
	{Name: "go1.26.12", Ported: true},
	{Name: "go1.27.5", Ported: true},
	{Name: "go1.28rc1", Ported: false},
}

// A Need says which releases a command can use.
type Need int

const (
	// AnyKnown is enough to run tests natively, and OnlyPorted is needed to build the site or to grade.
	AnyKnown Need = iota
	OnlyPorted
)

// Names returns the names of the known releases that meet the need, oldest first.
func (need Need) Names() (names []string) {
	for _, known := range Known {
		if known.Ported || need == AnyKnown {
			names = append(names, known.Name)
		}
	}
	return names
}

// IsMetBy reports whether a release belongs to a version that meets the need.
func (need Need) IsMetBy(release string) bool {
	for _, known := range need.Names() {
		if minor(known) == minor(release) && !strings.Contains(release, "devel") {
			return true
		}
	}
	return false
}

// NewestPorted returns the release that tabraft recommends, because it meets every need.
func NewestPorted() string {
	names := OnlyPorted.Names()
	return names[len(names)-1]
}

// IsNewerThanPorted reports whether a release belongs to a later version than all ported ones.
func IsNewerThanPorted(release string) bool { return minor(release) > minor(NewestPorted()) }

// Unknown is the beginning of an UnknownError's text.
const Unknown = "tabraft's lab does not know your Go"

// An UnknownError reports that the lab cannot use a Go release, and names the release to install.
type UnknownError struct {
	Release, Why string
	noDownload   bool // GOTOOLCHAIN would not help
}

func (e *UnknownError) Error() string {
	newest := NewestPorted()
	text := fmt.Sprintf("%s, %s%s. Install %s from https://go.dev/dl", Unknown, e.Release, e.Why, newest)
	if e.noDownload {
		return text + "."
	}
	return text + ", or set the environment variable GOTOOLCHAIN to " + newest + ": Go then downloads it."
}

// parse returns 26 and 8 for go1.26.8. It ignores what follows, such as rc1 or a list of experiments.
func parse(release string) (minor, patch int) {
	_, _ = fmt.Sscanf(strings.TrimPrefix(release, "devel "), "go1.%d.%d", &minor, &patch)
	return minor, patch
}

func minor(release string) int {
	n, _ := parse(release)
	return n
}

// AddsPackages reports whether a release sees the packages that an overlay adds to GOROOT, which the lab's page and a
// course's own tests need.
func AddsPackages(release string) bool {
	minor, patch := parse(release)
	return minor > 26 || minor == 26 && patch >= 5
}

// A Choice is the result of Select. The zero value means that the installed Go is used as it is.
type Choice struct {
	Toolchain string // the value for GOTOOLCHAIN, if another release is used
	Err       error  // an *UnknownError, if no known release is available
	TooOld    bool   // set with Err if the installed Go cannot even compile the code that needs no patches
}

// Select chooses the installed Go if it meets the need. Otherwise it has Go download the nearest ported release, unless
// the user's GOTOOLCHAIN forbids that, and says so in one line. If there is no working go command, it chooses nothing,
// so that the caller's own command reports the problem.
//
// A later release of a known version may have changed what the lab patches. fits, if not nil, reports whether the
// patches apply to the installation in a folder.
func Select(ctx context.Context, need Need, fits func(goroot string) bool, notices io.Writer) Choice {
	version, err := goOutput(ctx, "", "version")
	words := strings.Fields(strings.Replace(version, "devel ", "", 1)) // go version go1.26.8 linux/amd64
	if err != nil || len(words) < 3 {
		return Choice{}
	}
	installed := words[2]
	known := need.IsMetBy(installed) && !strings.Contains(version, "devel")
	if known && fits != nil {
		goroot, _ := goOutput(ctx, "", "env", "GOROOT")
		known = fits(goroot)
	}
	if known && AddsPackages(installed) {
		return Choice{}
	}
	toolchain, err := switchFrom(ctx, installed, need, notices)
	if err == nil || known { // an early release of a known version can still run the built-in tests
		return Choice{Toolchain: toolchain}
	}
	return Choice{Err: err, TooOld: minor(installed) < minor(Known[0].Name)}
}

// Refusal returns the error for a release that does not meet the need.
func (need Need) Refusal(release string) *UnknownError {
	if need == OnlyPorted && AnyKnown.IsMetBy(release) {
		return &UnknownError{Release: release, Why: ", well enough to grade or to build its page"}
	}
	return &UnknownError{Release: release}
}

// switchFrom makes a ported release available, and returns the GOTOOLCHAIN that selects it.
func switchFrom(ctx context.Context, installed string, need Need, notices io.Writer) (string, error) {
	scope := need.Refusal(installed).Why
	if minor(installed) < 21 {
		return "", &UnknownError{installed, ", which is too old to download another", true}
	}
	setting, _ := goOutput(ctx, "", "env", "GOTOOLCHAIN")
	mode := setting[strings.LastIndex(setting, "+")+1:]
	if mode != "auto" && mode != "path" {
		return "", &UnknownError{installed, scope + ", and GOTOOLCHAIN=" + setting + " forbids using another", false}
	}
	release := NewestPorted()
	if oldest := Known[0].Name; minor(installed) <= minor(oldest) {
		release = oldest
	}
	var once sync.Once
	announce := func() {
		once.Do(func() {
			fmt.Fprintf(notices, "tabraft: using %s (downloaded once), because the lab does not know your %s%s\n",
				release, installed, strings.TrimPrefix(scope, ","))
		})
	}
	defer time.AfterFunc(3*time.Second, announce).Stop() // explains a long download
	toolchain := release + "+" + mode                    // a student's go.mod may still ask for a later release
	if _, err := goOutput(ctx, toolchain, "version"); err != nil {
		why := fmt.Sprintf("%s, and could not get %s (%v)", scope, release, err)
		return "", &UnknownError{installed, why, mode == "auto"}
	}
	announce()
	return toolchain, nil
}

// goOutput runs a go command outside any module. If it fails, the error is the last line of its messages.
func goOutput(ctx context.Context, toolchain string, args ...string) (string, error) {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = os.TempDir() // Go ignores a go.mod in this folder
	c.Env = append(os.Environ(), "PWD="+c.Dir, "GO111MODULE=on", "GOWORK=off")
	if toolchain != "" {
		c.Env = append(c.Env, "GOTOOLCHAIN="+toolchain)
	}
	out, err := c.Output()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && len(exit.Stderr) > 0 {
		said := strings.TrimSpace(string(exit.Stderr))
		err = errors.New(said[strings.LastIndex(said, "\n")+1:])
	}
	return strings.TrimSpace(string(out)), err
}
