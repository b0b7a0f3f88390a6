package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

func TestLabRunUsesTheCheckoutsOwnTests(t *testing.T) {
	tier.Lab(t)
	dir := sample.Checkout(t, "../..", "vote-saved-after-reply").Write(t)
	status, out, errs := lab(t, "run", "-seed", "1", "-run", "1[AC]", dir)
	for _, want := range []string{"Checking an election\n  good\n", "All 2 runs passed", "the checkout's own tests",
		"Beyond the course's tests", "Suspected:"} {
		if status != exitOK || !strings.Contains(out, want) {
			t.Fatalf("status %d, and no %q in\n%s%s", status, want, out, errs)
		}
	}
	status, out, errs = lab(t, "run", "-json", "-strict", "-seed", "1", "-count", "2", "-run", "Persist", dir)
	var report builder.Report
	must.Succeed(t, json.Unmarshal([]byte(out), &report))
	if r := report.Results; status != exitFailed || report.Tests != builder.CheckoutTests || len(r) != 2 || r[1].Seed != 2 ||
		r[0].Function != "TestPersistAll1C" || r[0].Verdict != "passed" || r[0].Failure != nil || r[0].Beyond == nil {
		t.Errorf("status %d:\n%.2000s%s", status, out, errs)
	}
	if status, out, errs = lab(t, "run", "-builtin", "-run", "BasicAgree", dir); status != exitOK ||
		!strings.Contains(out, "the lab's own tests") {
		t.Error(status, out, errs)
	}
	if status, _, errs = lab(t, "run", "-run", "Nothing", dir); status != exitFailed ||
		!strings.Contains(errs, "PersistAll1C") {
		t.Error(status, errs)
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
