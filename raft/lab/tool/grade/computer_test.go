package grade

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/races"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// hostThatFails returns an Options.Host whose sandbox for one program runs a shell command instead.
func hostThatFails(t *testing.T, program, command string) []string {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the process is a shell script")
	}
	self, err := os.Executable()
	must.Succeed(t, err)
	script := fmt.Sprintf(`case $2 in *%s) %s;; esac; exec "$0" "$@"`, program, command)
	return []string{"/bin/sh", "-c", script, self}
}

const (
	isKilled   = "kill -9 $$"
	fillsDisk  = "echo write cache: no space left on device >&2; exit 1"
	diesInARun = "echo; read request; kill -9 $$"
)

func TestCheckThatTheComputerEndsGivesNoGrade(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	racy := textbookFiles(t).with(t, sendsVote, changesAndSendsVote)
	must.Succeed(t, toolchain.WriteFiles(dir, racy.below("racy")))
	// Each grading follows the one before, and the last has nothing to disturb it.
	for _, c := range []struct {
		races, program, command, remedy string
		points                          float64
	}{
		{"count", "submission.wasm", fillsDisk, "free some disk space", 0},
		{"shown", "races.wasm", isKilled, "", 1},
		{"count", "races.wasm", diesInARun, "grade again", 1},
		{"count", "nothing", isKilled, "", 0},
	} {
		o := Options{Folder: filepath.Join(dir, OutFolder), Host: hostThatFails(t, c.program, c.command)}
		o.Points = parsePoints(t, nil, "runs 1\nTestReElection 1\nraces "+c.races)
		all, err := Grade(t.Context(), found(t, dir), o)
		must.Succeed(t, err)
		m := all[0]
		if !strings.HasPrefix(m.Remedy, c.remedy) || c.remedy == "" && (m.Remedy != "" || m.Points != c.points) {
			t.Errorf("%+v: %v points; %s", c, m.Points, m.Remark())
		}
	}

	o := Options{Folder: filepath.Join(dir, OutFolder), Host: hostThatFails(t, "submission.wasm", fillsDisk)}
	_, onTextbook, err := Exams(t.Context(), found(t, dir), o)
	if !strings.Contains(fmt.Sprint(WithRemedy(err)), "The disk is full") {
		t.Errorf("the exams of %q are about the textbook, with the error %v", onTextbook, err)
	}
}

func TestKilledRunOnTheStudentsRaftGivesNoGrade(t *testing.T) {
	tier.Lab(t)
	const applies = "		kv.apply(msg.Command.(Op))\n"
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files(checkoutWith(t, applies, "panic(1)\n"+applies)).below("bug")))
	for _, command := range []string{isKilled, diesInARun} {
		o := Options{Folder: filepath.Join(dir, OutFolder), Host: hostThatFails(t, otherRaftProgram, command)}
		o.Points = parsePoints(t, nil, "runs 1\nservice kvraft\nyear 2023\nraft ours\nTestSnapshotSize3B 1")
		all, err := Grade(t.Context(), found(t, dir), o)
		if err != nil || !strings.HasPrefix(all[0].Remedy, "grade again") {
			t.Errorf("%s: %+v, %v", command, all[0], err)
		}
	}
}

func TestComputersFaultsAreToldFromTheSubmissions(t *testing.T) {
	for err, want := range map[error]bool{
		&builder.BuildError{Lines: "your/raft: /go/pkg/tool/linux_amd64/link: signal: killed"}: true,
		&builder.BuildError{Lines: "compile: writing output: no space left on device"}:         true,
		&builder.BuildError{}: true,
		&fs.PathError{Op: "fork/exec", Err: errors.New("resource temporarily unavailable")}: true,
		&builder.BuildError{Lines: "raft.go:1:1: undefined: x"}:                             false,
		&races.Unchecked{Why: "it uses package unsafe"}:                                     false,
		&noResultError{why: "the run was stopped after 10m0s of CPU time"}:                  false,
	} {
		if isComputersFault(err) != want {
			t.Errorf("%v: want %v", err, want)
		}
	}
}

func TestProgramThatIsCutOffMeansAFullDisk(t *testing.T) {
	const whole = "\x00asm\x01\x00\x00\x00" + "\x00\x84\x80\x80\x80\x00\x01abc" // a section with a padded size
	program := filepath.Join(t.TempDir(), "submission.wasm")
	for length := range len(whole) + 1 {
		must.Succeed(t, os.WriteFile(program, []byte(whole[:length]), 0o600))
		err := optimize(program)
		if isFull := isComputersFault(err) && diskFull.MatchString(err.Error()); isFull != (length < len(whole)) {
			t.Errorf("with %d bytes: %v", length, err)
		}
	}
}

func TestKilledLinkerIsNotBlamedOnTheTests(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, textbookFiles(t).below("right")))
	j := &job{grading: &grading{Options: Options{Points: parsePoints(t, nil, "3A 1")}}, card: &Scorecard{}}
	j.source, j.card.Selection = stage(found(t, dir)[0], t.TempDir(), "")
	j.explainBuildError(t.Context(), &builder.BuildError{Lines: "link: signal: killed"})
	j.Points.decide(j.card)
	if j.card.Remedy != gradeAgain {
		t.Error(j.card.Remark())
	}
}

func TestGradedSubmissionLeavesNoTemporaryFiles(t *testing.T) {
	tier.Lab(t)
	dir, temp := t.TempDir(), t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, textbookFiles(t).below("right")))
	t.Setenv("TMPDIR", temp)
	t.Setenv("TABRAFT_TEST_WAZERO_CACHE", "") // as on a teacher's computer
	o := Options{Folder: filepath.Join(dir, OutFolder), Host: os.Args[:1]}
	o.Points = parsePoints(t, nil, "runs 1\nTestInitialElection 1\nraces shown")
	o.OnGraded = func(m *Scorecard) {
		if left, _ := filepath.Glob(filepath.Join(temp, "tabraft-*", "*")); m.Points != 1 || len(left) > 0 {
			t.Errorf("%v points, and these files are left: %q", m.Points, left)
		}
	}
	_, err := Grade(t.Context(), found(t, dir), o)
	must.Succeed(t, err)
}
