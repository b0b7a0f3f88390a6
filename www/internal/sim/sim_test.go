package sim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"tabraft/raft/sim"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/clitest"
	"tabraft/www/internal/command"
)

// simCommand runs the command in virtual time, so that it reports no progress, however slow the computer is.
func simCommand(t *testing.T, args ...string) (status int, stdout, stderr string) {
	synctest.Test(t, func(t *testing.T) { status, stdout, stderr = clitest.Run(t, Run, args...) })
	return status, stdout, stderr
}

func TestSimRunsSeeds(t *testing.T) {
	status, out, errs := simCommand(t, "-seeds", "5", "-steps", "500", "-first", "3")
	if status != command.ExitOK || errs != "" || !strings.Contains(out, "5 runs") || !strings.Contains(out, "deliveries/s") {
		t.Errorf("status %d, %s%s", status, out, errs)
	}
}

// A failed run is shrunk and written to a file. Replaying the file shows the same failure.
func TestSimShrinksFailedRuns(t *testing.T) {
	dir := t.TempDir()
	status, out, errs := simCommand(t, "-seed", "1", "-steps", "3000", "-bug", "report-early", "-o", dir)
	if status != command.ExitFailed || errs != "" ||
		!strings.Contains(out, "rerun: go run ./signaling/cmd/tabraft sim -seed 1 -steps 3000 -bug report-early") {
		t.Fatalf("status %d, %s%s", status, out, errs)
	}
	status, out, errs = simCommand(t, "-replay", filepath.Join(dir, "sim-1.trace"))
	if status != command.ExitFailed || errs != "" || !strings.Contains(out, "broken: ") {
		t.Errorf("status %d, %s%s", status, out, errs)
	}
}

func TestSimRejectsInvalidArguments(t *testing.T) {
	bad := filepath.Join(t.TempDir(), "bad.trace")
	must.Succeed(t, os.WriteFile(bad, []byte("1s explode 3\n"), 0o644))
	for want, args := range map[string][]string{
		"no bug":           {"-bug", "gravity"},
		"steps":            {"-steps", "-1"},
		clitest.NoSuchFile: {"-replay", "missing"},
		"unknown kind":     {"-replay", bad},
	} {
		if status, out, errs := simCommand(t, args...); status != command.ExitFailed || !strings.Contains(errs, want) {
			t.Errorf("%v: status %d, %s%s", args, status, out, errs)
		}
	}
}

func TestOutputFolderMayHaveATrailingSlash(t *testing.T) {
	t.Chdir(t.TempDir())
	_, out, errs := simCommand(t, "-seeds", "20", "-bug", sim.Bugs()[0], "-o", "traces/")
	if found, _ := filepath.Glob("traces/sim-*.trace"); len(found) == 0 {
		t.Errorf("there is no trace:\n%s%s", out, errs)
	}
}

func TestSimulatorOfTheREADME(t *testing.T) {
	tier.Long(t)
	line, shown, _ := strings.Cut(doctest.Lines(t)[0], "#")
	args := strings.Fields(strings.TrimPrefix(line, "go run ./signaling/cmd/tabraft sim"))
	t.Chdir(t.TempDir())
	if _, out, errs := simCommand(t, args...); !strings.Contains(out, strings.Trim(shown, ` "`)) {
		t.Errorf("%s%s", out, errs)
	}
}
