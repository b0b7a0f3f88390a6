package e2e

import (
	"testing"

	"tabraft/raft/util/tier"
)

// In Firefox the lab's page runs tests in its Workers. The textbook's Raft passes, and the report
// about a Raft that panics names the file.
func TestFirefoxLab(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	s := newStudent(t)
	url, _ := startLab(t, s.folder)
	tb := startFirefox(t).open(url + "lab/")
	at := tb.waitBuilt("")
	for _, test := range []string{"InitialElection2A", "BasicAgree2B", "Persist12C", "SnapshotBasic2D"} {
		if r := tb.runLabTest(test); r.State != "passed" {
			t.Errorf("%s %s: %s\n%s", test, r.State, r.Line, r.Report)
		}
	}
	s.patch("apply.go", "rf.log[rf.lastApplied-rf.snapshotIndex].Command", "rf.log[rf.lastApplied].Command")
	tb.waitBuilt(at)
	r := tb.runLabTest("SnapshotBasic2D")
	if r.State != "failed" || !contains(r.Report, "index out of range") || !contains(r.Line, "apply.go") {
		t.Errorf("a Raft that panics %s: %s\n%s", r.State, r.Line, r.Report)
	}
	for _, m := range tb.messages() {
		if m.Level == "error" || m.Level == "warn" {
			t.Errorf("console: %v", m)
		}
	}
}
