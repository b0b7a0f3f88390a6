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

// gradescope.go: Gradescope starts a machine for each hand-in, and runs a program of the teacher's
// there. It gives the program 10 minutes, or up to 40 if the teacher says so there, 768 MB and half a
// processor. If the program takes longer, the student gets no points and sees nothing. So the results are
// written again after each test, and the program ends in time.

const (
	// GradescopeTime is how long a hand-in may take there, unless the teacher gives it more.
	GradescopeTime = 10 * time.Minute
	// runTime is how long it takes there to run all tests of a correct Raft once. Those of a service take up to
	// serviceFactor times as long.
	runTime       = 24 * time.Second
	serviceFactor = 4
)

// runTime returns how long it takes there to run all tests once.
func (p *Points) runTime() time.Duration {
	if p.Service != "" {
		return serviceFactor * runTime
	}
	return runTime
}

// GradescopeRuns returns how often each test runs on Gradescope's machines if the teacher says no number. More than
// half of the time is left for slower hand-ins.
func GradescopeRuns(p *Points, limit time.Duration) int {
	return max(1, min(p.Runs, int(limit*2/5/p.runTime())))
}

// GradescopeNeeds returns about how long it takes there to build a correct Raft and to run the tests that have points.
func GradescopeNeeds(p *Points, runs int) time.Duration {
	tests := time.Duration(runs) * p.runTime() * time.Duration(len(p.Of)) / time.Duration(len(p.Cases()))
	return (tests + time.Minute).Round(time.Minute)
}

// setup installs what run_autograder needs. The first build takes long, since it compiles Go's own
// packages, so it is done here.
const setup = `#!/usr/bin/env bash
set -euo pipefail
apt-get update && apt-get install -y --no-install-recommends ca-certificates curl
curl -fsSL https://go.dev/dl/GO.linux-amd64.tar.gz | tar -C /usr/local -xz
chmod +x /autograder/source/tabraft
export PATH=/usr/local/go/bin:$PATH
/autograder/source/tabraft lab new /tmp/first
/autograder/source/tabraft lab grade -count 1 -points /autograder/source/points.txt -results /tmp/first.json /tmp/first
`

const runAutograder = `#!/usr/bin/env bash
export PATH=/usr/local/go/bin:$PATH HOME=/root
exec /autograder/source/tabraft lab grade -parallel 1 -time TIME -count COUNT TELLS\
  -points /autograder/source/points.txt -results /autograder/results/results.json /autograder/submission
`

// WriteGradescope writes the files that Gradescope wants in a zip: its two scripts, the points, and program,
// which must be tabraft for linux/amd64. runs is how often each test runs, limit how long a submission may take, and
// plan what students see. download is Options.Download.
func WriteGradescope(
	dir, program string, points []byte, runs int, limit time.Duration, plan disclosure.Plan, download bool,
) error {
	if err := checkLinuxProgram(program); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	newest := toolchain.Known[len(toolchain.Known)-1]
	told := ""
	if plan != nil {
		told = "-tells " + plan.String() + " "
	}
	if download {
		told += "-download "
	}
	fill := strings.NewReplacer(
		"GO.linux", newest+".linux", "COUNT", strconv.Itoa(runs), "TIME", limit.String(), "TELLS", told)
	for name, text := range map[string]string{
		"setup.sh": fill.Replace(setup), "run_autograder": fill.Replace(runAutograder), "points.txt": string(points),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			return err
		}
	}
	// The program is read whole first, because it may be the file that is about to be written.
	content, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "tabraft"), content, 0o755)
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

// One marks the hand-in in a folder, and writes its results into a file, again after each test. The form is
// Gradescope's, or that of Classroom 50 where it runs this. If the time of ctx is up, the results say which tests
// have not run.
func One(ctx context.Context, dir, results string, o Options) error {
	temp, err := os.MkdirTemp("", "tabraft-one-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	var last *Marks
	write := func(m *Marks) error {
		last = m
		text, err := Gradescope(m, o)
		if os.Getenv("SUBMISSION_TAG") != "" {
			text, err = Classroom50(m, os.Getenv, time.Now())
		}
		if err != nil {
			return err
		}
		return replace(results, text)
	}
	o.Folder, o.Saved = temp, write
	h := &Submission{Identity: Identity{Name: "submission"}, parts: []part{{at: dir, name: "."}}}
	all, err := Grade(ctx, []*Submission{h}, o)
	switch {
	case err == nil:
		return write(all[0])
	case last != nil && errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		last.Note = strings.TrimSpace(last.Note + "\nThe time was up before all tests had run. Look at the first test that failed.")
		return write(last)
	}
	return err
}
