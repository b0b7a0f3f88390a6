package grade

import (
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/harness/toolchain"
)

// gradescope.go: Gradescope runs the teacher's autograder in a container per submission, with half a CPU, 768 MB and
// 10 to 40 minutes. After a timeout the student gets no points and no output, so GradeOne rewrites the results after
// each test and stops in time.

const (
	// GradescopeTime is Gradescope's default timeout for a submission.
	GradescopeTime = 10 * time.Minute
	// runTime is a conservative estimate of one pass over all Raft tests on Gradescope. The tests of a service take up
	// to serviceFactor times as long.
	runTime       = 24 * time.Second
	serviceFactor = 4
)

// runTime estimates the time for one pass over all tests on Gradescope.
func (p *Points) runTime() time.Duration {
	if p.Service != "" {
		return serviceFactor * runTime
	}
	return runTime
}

// GradescopeRuns returns the default number of runs per test on Gradescope. It leaves more than half of the time limit
// for slower submissions.
func GradescopeRuns(p *Points, limit time.Duration) int {
	return max(1, min(p.Runs, int(limit*2/5/p.runTime())))
}

// GradescopeNeeds estimates the time on Gradescope to build a correct Raft and run the tests that are worth points.
func GradescopeNeeds(p *Points, runs int) time.Duration {
	tests := time.Duration(runs) * p.runTime() * time.Duration(len(p.ByTest)) / time.Duration(len(p.Cases()))
	return (tests + time.Minute).Round(time.Minute)
}

// setupScript installs Go and grades a skeleton with one test. That fills Go's caches, so that no submission pays for
// compiling the standard library or needs the network.
const setupScript = `#!/usr/bin/env bash
set -euo pipefail
apt-get update && apt-get install -y --no-install-recommends ca-certificates curl
curl -fsSL https://go.dev/dl/{go}.linux-amd64.tar.gz | tar -C /usr/local -xz
chmod +x /autograder/source/tabraft
export PATH=/usr/local/go/bin:$PATH HOME=/root
/autograder/source/tabraft lab new /tmp/first
echo {test} 1 > /tmp/points.txt
/autograder/source/tabraft lab grade -count 1 {course}-points /tmp/points.txt -results /tmp/first.json {skeleton}
`

const runScript = `#!/usr/bin/env bash
export PATH=/usr/local/go/bin:$PATH HOME=/root
exec /autograder/source/tabraft lab grade -parallel 1 -time {time} -count {count} {flags}{course}\
  -points /autograder/source/points.txt -results /autograder/results/results.json /autograder/submission
`

// An Autograder describes the files that Gradescope expects in a zip.
type Autograder struct {
	// Program is the path of tabraft for linux/amd64.
	Program string
	// Points is the content of points.txt.
	Points []byte
	// Course, if not nil, is copied into the autograder, and its tests determine the grades.
	Course *Course
	// Runs is the number of runs of each test, and Limit the time for one submission.
	Runs  int
	Limit time.Duration
	// Disclosure and Download are as in Options.
	Disclosure disclosure.Plan
	Download   bool
}

// scripts returns the contents of setup.sh and run_autograder, by name.
func (a *Autograder) scripts() map[string]string {
	flags, course, skeleton, test := "", "", "/tmp/first", "TestInitialElection"
	if a.Disclosure != nil {
		flags = "-tells " + a.Disclosure.String() + " "
	}
	if a.Download {
		flags += "-download "
	}
	if c := a.Course; c != nil {
		const copied = "/autograder/source/course"
		course, skeleton = "-course "+shellQuote(path.Join(copied, c.Folder))+" ", copied
		test = "Test" + c.Tests()[0]
	}
	fill := strings.NewReplacer(
		"{go}", toolchain.Known[len(toolchain.Known)-1], "{count}", strconv.Itoa(a.Runs), "{time}", a.Limit.String(),
		"{flags}", flags, "{course}", course, "{skeleton}", skeleton, "{test}", test)
	return map[string]string{"setup.sh": fill.Replace(setupScript), "run_autograder": fill.Replace(runScript)}
}

func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// Write writes the autograder into a folder.
func (a *Autograder) Write(dir string) error {
	if err := checkLinuxProgram(a.Program); err != nil {
		return err
	}
	if a.Course != nil {
		if err := a.writeCourse(dir); err != nil {
			return err
		}
	}
	if err := toolchain.WriteFiles(dir, map[string]string{"points.txt": string(a.Points)}); err != nil {
		return err
	}
	for name, text := range a.scripts() {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			return err
		}
	}
	// The program is read whole first, because it may be the file that is about to be written.
	content, err := os.ReadFile(a.Program)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "tabraft"), content, 0o755)
}

// writeCourse copies the course to dir/course. It refuses an existing folder, which may be the teacher's own, or may
// hold tests that the course no longer has.
func (a *Autograder) writeCourse(dir string) error {
	to := filepath.Join(dir, "course")
	if _, err := os.Lstat(to); err == nil {
		return fmt.Errorf("%s exists already: delete it, or give -gradescope another folder", to)
	}
	files, err := a.Course.sources()
	if err != nil {
		return err
	}
	return toolchain.WriteFiles(to, files)
}

// checkLinuxProgram returns an error unless the file is a Go program that Gradescope's machines can run.
func checkLinuxProgram(program string) error {
	const advice = "Gradescope needs tabraft for linux/amd64. Name that program with -linux FILE: take it from a " +
		"release, or run `go run ./www/dev build-linux` in a clone"
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return fmt.Errorf("%w. %s", err, advice)
	}
	built := map[string]string{}
	for _, setting := range info.Settings {
		built[setting.Key] = setting.Value
	}
	if platform := built["GOOS"] + "/" + built["GOARCH"]; platform != "linux/amd64" {
		return fmt.Errorf("%s is for %s, but %s", program, platform, advice)
	}
	if own, ok := debug.ReadBuildInfo(); ok && path.Base(info.Path) != path.Base(own.Path) {
		return fmt.Errorf("%s is the program %s, but %s", program, info.Path, advice)
	}
	return nil
}

// GradeOne grades the single submission in dir, and rewrites the results file after each test. The format is
// Gradescope's, or Classroom 50's if its environment variables are set. If ctx expires, the results say which tests did
// not run.
func GradeOne(ctx context.Context, dir, results string, o Options) error {
	temp, err := os.MkdirTemp("", "tabraft-one-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	var last *Scorecard
	write := func(m *Scorecard) error {
		last = m
		text, err := Gradescope(m, o)
		if os.Getenv("SUBMISSION_TAG") != "" {
			text, err = Classroom50(m, os.Getenv, time.Now())
		}
		if err != nil {
			return err
		}
		return writeAtomically(results, text)
	}
	o.Folder, o.OnTest = temp, write
	h := &Submission{Identity: Identity{Name: "submission"}, parts: []part{{path: dir, name: "."}}}
	all, err := Grade(ctx, []*Submission{h}, o)
	switch {
	case err == nil:
		return write(all[0])
	case last != nil && errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		const timedOut = "\nThe time was up before all tests had run. Start with the first test that failed."
		last.Note = strings.TrimSpace(last.Note + timedOut)
		return write(last)
	}
	return err
}
