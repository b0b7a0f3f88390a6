package lab

import (
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestOnlyAStudentWhoFollowsTheGuideIsToldItsStep(t *testing.T) {
	tier.Lab(t)
	const note = "no server has sent anything on applyCh, although a leader has announced a commit."
	const step = "step 6 of part B"
	const noApplier = "package raft\n\nfunc (rf *Raft) applier() {}\n"
	const noSnapshots = `package raft

func (rf *Raft) snapshotArgs() any    { return nil }
func (rf *Raft) sendSnapshot(int, any) {}
`
	checkout := sample.Checkout(t, "../../..", "")
	checkout["src/raft/apply.go"] = noApplier
	checkout["src/raft/snapshot.go"] = noSnapshots

	textbook, err := mutants.TextbookFiles("../../..")
	must.Succeed(t, err)
	textbook["apply.go"], textbook["snapshot.go"] = noApplier, noSnapshots
	var archive strings.Builder
	for name, text := range textbook {
		archive.WriteString("-- " + name + " --\n" + strings.Replace(text, "package textbook", "package raft", 1))
	}
	saved := sample.Files{"myraft.txtar": archive.String()}.Write(t) + "/myraft.txtar"

	dir := checkout.Write(t)
	for _, c := range []struct {
		args      []string
		namesStep bool
	}{
		{[]string{"-run", "BasicAgree", saved}, true},
		{[]string{"-run", "BasicAgree", "-builtin", dir}, false},
		{[]string{"-run", "AgreeSlowly", dir}, false},
	} {
		_, out, errs := lab(t, append([]string{"run", "-seed", "1"}, c.args...)...)
		if !strings.Contains(out, note) || strings.Contains(out, step) != c.namesStep || strings.Contains(out, "Code:") {
			t.Errorf("%v:\n%s%s", c.args, out, errs)
		}
	}
}
