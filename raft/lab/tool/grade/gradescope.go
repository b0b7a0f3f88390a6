package grade

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/lab/tool/toolchain/gorelease"
)

// gradescope.go: Gradescope runs the teacher's autograder in a container per submission, by default with half a CPU,
// 768 MB and 10 minutes. After a timeout the student gets no points and no output, so GradeOne (results.go) rewrites
// the results after each test and stops in time.

// GradescopeTime is Gradescope's default timeout for a submission.
const GradescopeTime = 10 * time.Minute

// setupScript installs Go and grades the starter code with one test. That fills Go's caches, so that no submission
// waits for Go to compile the standard library or needs the network.
const setupScript = `#!/usr/bin/env bash
set -euo pipefail
apt-get update && apt-get install -y --no-install-recommends ca-certificates curl
curl -fsSL https://go.dev/dl/{go}.linux-amd64.tar.gz | tar -C /usr/local -xz
chmod +x /autograder/source/tabraft
export PATH=/usr/local/go/bin:$PATH HOME=/root
/autograder/source/tabraft lab new /tmp/first
echo {test} 0 > /tmp/points.txt
/autograder/source/tabraft lab grade -count 1 {course}-points /tmp/points.txt -results /tmp/first.json {skeleton}
`

// runScript grades a submission. It first marks Go's cache as just trimmed, because Go would otherwise delete the
// entries of an image that is more than five days old.
const runScript = `#!/usr/bin/env bash
export PATH=/usr/local/go/bin:$PATH HOME=/root
date +%s >"$(go env GOCACHE)/trim.txt"
exec /autograder/source/tabraft lab grade -parallel {parallel} -time {time} {flags}{course}\
  -points /autograder/source/points.txt -results /autograder/results/results.json /autograder/submission
`

// An Autograder describes the files that Gradescope expects in a zip.
type Autograder struct {
	// Program is the path of tabraft for linux/amd64.
	Program string
	// Points and Choices are the contents of points.txt and ChoicesFile.
	Points, Choices []byte
	// Course, if not nil, is copied into the autograder, and its tests determine the grades.
	Course *Course
	// Runs, if not 0, overrides the number of runs in Points. Limit is the time for one submission.
	Runs  int
	Limit time.Duration
	// Parallel, Lab, Disclosure and Download are as in Options.
	Parallel   int
	Lab        string
	Disclosure disclosure.Plan
	Download   bool
}

// scripts returns the contents of setup.sh and run_autograder, by name.
func (a *Autograder) scripts() map[string]string {
	flags, course, skeleton, test := "", "", "/tmp/first", "TestInitialElection"
	if a.Runs != 0 {
		flags += fmt.Sprintf("-count %d ", a.Runs)
	}
	if a.Disclosure != nil {
		flags += "-disclose " + a.Disclosure.String() + " "
	}
	if a.Download {
		flags += "-download "
	}
	flags += "-lab " + shellQuote(a.Lab) + " "
	if c := a.Course; c != nil {
		const copied = "/autograder/source/course"
		course, skeleton = "-course "+shellQuote(path.Join(copied, c.Folder))+" ", copied
		test = "Test" + c.Tests()[0]
	}
	fill := strings.NewReplacer(
		"{go}", gorelease.NewestPorted(), "{time}", a.Limit.String(), "{parallel}", fmt.Sprint(max(1, a.Parallel)),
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
	settings := map[string]string{"points.txt": string(a.Points), ChoicesFile: string(a.Choices)}
	if err := toolchain.WriteFiles(dir, settings); err != nil {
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
