package lab

import (
	"regexp"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

func withoutCCompiler(t *testing.T) {
	if runtime.GOOS == "darwin" {
		t.Skip("Go's detector needs no C compiler on macOS")
	}
	t.Setenv("CC", "no-such-compiler")
}

func TestLabRunFindsDataRacesWithoutACCompiler(t *testing.T) {
	tier.Lab(t)
	withoutCCompiler(t)
	files := sample.Checkout(t, "../../..", "")
	racy := files.Replace(t, "\tfor !rf.killed() {\n\t\trf.mu.Lock()\n",
		"\tfor !rf.killed() {\n\t\t_ = rf.electionDeadline.String()\n\t\trf.mu.Lock()\n").Write(t)
	named := regexp.MustCompile(
		`FAILED: data race on rf.electionDeadline: written at \S*election.go:\d+, read at \S*election.go:\d+\n`)
	for _, tests := range []string{"-builtin=false", "-builtin"} {
		status, out, errs := lab(t, "run", "-race", tests, "-seed", "3", "-run", "Initial", racy)
		if status != command.ExitFailed || !named.MatchString(out) || !strings.Contains(out, "with the lab's race detector") ||
			!strings.Contains(out, "A data race is two goroutines") ||
			!strings.Contains(errs, "needs a C compiler, and no-such-compiler was not found") {
			t.Errorf("a data race with %s: %s%s", tests, out, errs)
		}
	}
	t.Setenv("GOFLAGS", "-race")
	status, out, errs := lab(t, "run", "-seed", "3", "-run", "Initial|Agree", sample.Checkout(t, "../../..", "").Write(t))
	if status != command.ExitOK || !strings.Contains(out, "with the lab's race detector") || strings.Contains(out, "not checked") {
		t.Errorf("a correct Raft: %s%s", out, errs)
	}
}

func TestLabRunNamesARaceAfterAFailureAndOtherwiseSaysNothing(t *testing.T) {
	tier.Lab(t)
	withoutCCompiler(t)
	const loop, lock = "\tfor !rf.killed() {\n", "\t\trf.mu.Lock()\n"
	noLeader := func() sample.Files {
		return sample.Checkout(t, "../../..", "").Replace(t, "rf.becomeLeaderWith(*votes)", "")
	}
	dir := noLeader().Replace(t, loop+lock, loop+"\t\t_ = rf.electionDeadline.String()\n"+lock).Write(t)
	for _, tests := range []string{"-builtin=false", "-builtin"} {
		status, out, errs := lab(t, "run", "-race", tests, "-seed", "3", "-run", "Initial", dir)
		report, note, _ := strings.Cut(out, "Your code also has a data race")
		if status != command.ExitFailed || !strings.Contains(report, "Again:") || strings.Contains(report, "data race") ||
			!strings.Contains(note, "data race on rf.electionDeadline") || !strings.Contains(note, "rf.mu.Lock()") {
			t.Errorf("with %s: %s%s", tests, out, errs)
		}
	}
	_, out, _ := lab(t, "run", "-race", "-json", "-seed", "3", "-run", "Initial", dir)
	if !strings.Contains(out, `"your code also has a data race on rf.electionDeadline`) {
		t.Errorf("with -json: %s", out)
	}
	status, out, errs := lab(t, "run", "-race", "-seed", "3", "-run", "Initial", noLeader().Write(t))
	if status != command.ExitFailed || !strings.Contains(out, "Again:") || strings.Contains(out+errs, "data race") {
		t.Errorf("without a race: %s%s", out, errs)
	}
}

func TestWhatTheLabsDetectorCannotCheckKeepsItsVerdict(t *testing.T) {
	tier.Lab(t)
	withoutCCompiler(t)
	const ticker = "func (rf *Raft) ticker() {\n"
	for code, want := range map[string]string{
		"type anyLock interface{ Lock() }; _ = anyLock.Lock": "uses the method expression anyLock.Lock",
		"_race := 1; _ = _race + rf.me":                      "does not compile with the detector's calls in it",
	} {
		files := sample.Checkout(t, "../../..", "").Replace(t, ticker, ticker+code+"\n")
		status, out, errs := lab(t, "run", "-race", "-seed", "3", "-run", "Initial", files.Write(t))
		if said := out + errs; status != command.ExitOK || !strings.Contains(said, "not checked for data races, because ") ||
			!strings.Contains(said, want) {
			t.Errorf("%s: %s", code, said)
		}
	}
}
