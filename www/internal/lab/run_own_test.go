package lab

import (
	"encoding/json"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

func TestLabRunUsesTheCheckoutsOwnTests(t *testing.T) {
	tier.Lab(t)
	dir := sample.Checkout(t, "../../..", "vote-saved-after-reply").Write(t)
	status, out, errs := lab(t, "run", "-seed", "1", "-run", "1[AC]", dir)
	for _, want := range []string{"Checking an election\n  good\n", "All 2 runs passed", "the checkout's own tests",
		"Beyond the course's test", "Suspected:", "in RequestVote", "changed votedFor from -1 to ",
		"and no Save followed in that step"} {
		if status != command.ExitOK || !strings.Contains(out, want) {
			t.Fatalf("status %d, and no %q in\n%s%s", status, want, out, errs)
		}
	}
	status, out, errs = lab(t, "run", "-json", "-strict", "-seed", "1", "-count", "2", "-run", "Persist", dir)
	var report builder.Report
	must.Succeed(t, json.Unmarshal([]byte(out), &report))
	if r := report.Results; status != command.ExitFailed || report.Tests != builder.CheckoutTests || len(r) != 2 || r[1].Seed != 2 ||
		r[0].Function != "TestPersistAll1C" || r[0].Verdict != "passed" || r[0].Failure != nil || r[0].Beyond == nil {
		t.Errorf("status %d:\n%.2000s%s", status, out, errs)
	}
	if status, out, errs = lab(t, "run", "-builtin", "-run", "BasicAgree", dir); status != command.ExitOK ||
		!strings.Contains(out, "the lab's own tests") {
		t.Error(status, out, errs)
	}
	if status, _, errs = lab(t, "run", "-run", "Nothing", dir); status != command.ExitFailed ||
		!strings.Contains(errs, "no test in raft matches") || !strings.Contains(errs, "PersistAll1C") ||
		!strings.Contains(errs, "Not tested: the service kvraft") {
		t.Error(status, errs)
	}
}

// withPromptTest returns the sample course with a test that fails whenever GetState is delayed.
func withPromptTest(t *testing.T) sample.Files {
	files := sample.Checkout(t, "../../..", "")
	files["src/raft/course_test.go"] += `func TestPrompt(t *testing.T) {
	rf := begin(t, "").leader()
	for range 100 {
		time.Sleep(5 * time.Millisecond)
		began := time.Now()
		if rf.GetState(); time.Since(began) > 200*time.Microsecond {
			t.Fatal("too late")
		}
	}
}`
	return files
}

func TestLabRunShowsTheLineWhoseDelayFailsATest(t *testing.T) {
	tier.Lab(t)
	status, out, errs := lab(t, "run", "-seed", "3000001", "-run", "Prompt", withPromptTest(t).Write(t))
	for _, want := range []string{"one line was delayed", "from a recorded replay", "10 ms late at raft.go:",
		"in (*Raft).GetState\n"} {
		if status != command.ExitFailed || !strings.Contains(out+errs, want) {
			t.Fatalf("status %d, and no %q in\n%s%s", status, want, out, errs)
		}
	}
}

func TestRunFindsTestsByTheNamesOfOtherYears(t *testing.T) {
	tests := []string{"InitialElection2A", "BasicAgree2B", "Mine"}
	for pattern, want := range map[string]string{
		"3A": "InitialElection2A", "TestBasicAgree$": "BasicAgree2B", "Mine": "Mine",
	} {
		if got, err := selectOwn(tests, pattern); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: %v, %v", pattern, got, err)
		}
	}
}

// This test is in the nightly tier because it compiles the standard library for the race detector.
func TestLabRunFindsDataRaces(t *testing.T) {
	tier.Nightly(t)
	files := sample.Checkout(t, "../../..", "")
	correct := files.Write(t)
	racy := files.Replace(t, "\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n\treturn rf.currentTerm, rf.role",
		"\treturn rf.currentTerm, rf.role").Write(t)
	for _, tests := range []string{"-builtin=false", "-builtin"} {
		status, out, errs := lab(t, "run", "-race", tests, "-seed", "3", "-count", "2", "-run", "Initial|Agree",
			correct)
		if status != command.ExitOK || !strings.Contains(out, "with the race detector") {
			t.Errorf("a correct Raft with %s: %s%s", tests, out, errs)
		}
		status, out, errs = lab(t, "run", "-race", tests, "-seed", "1", "-run", "Initial", racy)
		if status != command.ExitFailed || !strings.Contains(out, "FAILED: data race between") ||
			!strings.Contains(out, "GetState (raft.go:") {
			t.Errorf("a data race with %s: %s%s", tests, out, errs)
		}
	}
}

func TestOnlyLongLinesOfATesterAreClipped(t *testing.T) {
	fits := strings.Repeat("é", 160) + "\n"
	want := fits + strings.Repeat("é", 157) + "...\n  ... Passed\n"
	if got := clipLines(fits + strings.Repeat("é", 1223) + "\n  ... Passed\n"); got != want {
		t.Error(got)
	}
}
