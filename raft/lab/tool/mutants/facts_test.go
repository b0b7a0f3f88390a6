package mutants

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// In each of these bugs, the line at which the harm shows is correct.
func TestReportStartsAtWhatHappenedAroundARestart(t *testing.T) {
	tier.Lab(t)
	const restore = "persister.ReadSnapshot())\n"
	all := []Mutant{
		{Name: "term-overwritten", Test: "Persist12C", WantText: "changed currentTerm from 1 to 0",
			Patches: []Patch{{"raft.go", restore, restore + "\trf.currentTerm = 0\n"}}},
		{Name: "vote-overwritten", Test: "Persist12C", WantText: "changed votedFor from",
			Patches: []Patch{{"raft.go", restore, restore + "\trf.votedFor = nobody\n"}}},
		{Name: "old-snapshot-saved", Test: "SnapshotInstallCrash2D", WantText: "with snapshotIndex = ",
			Patches: []Patch{{"snapshot.go", "\trf.snapshot = args.Data\n", ""}}},
	}
	programs := buildRecorded(t, all)
	for _, m := range all {
		first, report := m.firstPlace(t, programs)
		hasFacts := strings.Contains(report, m.WantText) && strings.Contains(report, "restarted, after a crash at")
		if !slices.Contains(m.faultyFunctions(t), first) || !hasFacts {
			t.Errorf("%s starts in %q:\n%s", m.Name, first, report)
		}
	}
}

func TestLoopThatSpinsIsNamed(t *testing.T) {
	tier.Lab(t)
	neverCommits := Patch{"leader.go", "n > rf.commitIndex &&", "n > rf.commitIndex+1 &&"}
	polling := func(name, body string) Mutant {
		poll := fmt.Sprintf("func (rf *Raft) poll() {\n\tfor !rf.killed() {\n%s\n\t}\n}\n\nfunc Make(", body)
		return Mutant{Name: name, Patches: []Patch{neverCommits, {"raft.go", "func Make(", poll},
			{"raft.go", "go rf.ticker()", "go rf.ticker(); go rf.poll()"}}}
	}
	all := []Mutant{
		polling("select", "select {\ncase <-rf.stop:\ndefault:\n}"),
		polling("lock", "rf.GetState()"),
		polling("sleep", "for range 50 {\nrf.killed()\n}\ntime.Sleep(10 * time.Millisecond)"),
	}
	programs := buildRecorded(t, all)
	for _, m := range all {
		replay := builder.ReplayIn(func() (string, error) { return programs[m.Name], nil }, suite.Complete)
		r, err := replay(t.Context(), "BasicAgree2B", 1, 0)
		must.Succeed(t, err)
		loop := r.Failure.Timeline.Spins
		if spins := loop != nil && loop.Func == "(*Raft).poll"; spins != (m.Name != "sleep") {
			t.Errorf("%s: the loop is %v in\n%s", m.Name, loop, r.Report(""))
		}
	}
}
