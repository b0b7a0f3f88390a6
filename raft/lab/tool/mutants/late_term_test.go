package mutants

import (
	"strings"
	"testing"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The leader checks its role and steps down correctly. But a goroutine that it has started before reads the new term.
func TestTermThatIsReadAfterSteppingDownIsThePlaceToStart(t *testing.T) {
	tier.Lab(t)
	const head = "func (rf *Raft) heartbeats("
	m := Mutant{Name: "term-read-late", Patches: []Patch{
		{"leader.go", "\t\t\t\trf.replicate(peer)\n\t\t\t}\n\t\t}\n\t\trf.mu.Unlock()",
			"\t\t\t\tgo rf.sendLater(peer)\n\t\t\t}\n\t\t}\n\t\trf.mu.Unlock()"},
		{"leader.go", head, "func (rf *Raft) sendLater(peer int) {\n\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n" +
			"\trf.replicate(peer)\n}\n\n" + head},
	}}
	program := &builder.Program{Path: buildRecorded(t, []Mutant{m})[m.Name]}
	r, err := program.Replay(engine.Complete)(t.Context(), "Rejoin2B", 3000109, 0)
	must.Succeed(t, err)
	report := r.Text("")
	for _, want := range []string{"read `rf.currentTerm` after the server had stepped down", "in (*Raft).replicate\n"} {
		if !strings.Contains(report, want) {
			t.Fatalf("no %q in\n%s", want, report)
		}
	}
}
