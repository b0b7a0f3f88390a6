package lab

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

func TestLabRunSaysWhoseFaultItIsIfNoTestCanStart(t *testing.T) {
	tier.Lab(t)
	const unfit, start = "has found no error in the code itself", "rf := &Raft{"
	with := func(pairs ...string) sample.Files { return sample.Checkout(t, "../../..", "").Replace(t, pairs...) }
	for name, c := range map[string]struct {
		files        sample.Files
		folder, flag string
		want         []string
	}{
		"an own labrpc": {with(start, "labrpc.Trace()\n"+start).With("src/labrpc/labrpc.go", "\nfunc Trace() {}\n"),
			"raft", "-builtin", []string{unfit, "labrpc.Trace", "without -builtin"}},
		"another signature": {with("func Make(", "func Make(name string, "), "raft", "-builtin", []string{unfit}},
		"an own method of the Raft": {
			with("go kv.applier()", "kv.rf.Mine()\ngo kv.applier()").With("src/raft/raft.go", "\nfunc (*Raft) Mine() {}\n"),
			"kvraft", "-textbook", []string{unfit, "Omit -textbook"}},
		"a typo":           {with(start, "missing()\n"+start), "raft", "-builtin", []string{"does not compile"}},
		"a missing method": {with(") GetState(", ") State("), "raft", "-builtin", []string{"lacks the method GetState"}},
		"a typo and a newer go line": {with("\ngo 1.23", "\ngo 1.99", start, "missing()\n"+start),
			"raft", "-builtin", []string{"does not compile"}},
	} {
		status, out, errs := lab(t, "run", c.flag, "-run", "Basic", filepath.Join(c.files.Write(t), "src", c.folder))
		isUnfit := c.want[0] == unfit
		if status != command.ExitFailed || strings.Contains(errs, unfit) != isUnfit || strings.Contains(errs, "Add it to the type") {
			t.Errorf("%s: status %d\n%s%s", name, status, out, errs)
		}
		for _, text := range c.want {
			if !strings.Contains(errs, text) {
				t.Errorf("%s: no %q in\n%s", name, text, errs)
			}
		}
	}
}

func TestReportOfAServiceSaysWhetherItsRaftIsAtFault(t *testing.T) {
	tier.Lab(t)
	dir := sample.Checkout(t, "../../..", "").Replace(t, "		kv.apply(msg.Command.(Op))\n", "		kv.apply(Op{})\n").Write(t)
	for _, flags := range [][]string{{"-run", "BusyClient"}, {"-builtin", "-run", "Basic"}} {
		service := filepath.Join(dir, "src", "kvraft")
		_, out, errs := lab(t, slices.Concat([]string{"run", "-seed", "1"}, flags, []string{service})...)
		if _, report, _ := strings.Cut(out, "\nExplaining "); !strings.Contains(report, "  Fault:    The fault ") {
			t.Errorf("%q:\n%s%s", flags, out, errs)
		}
	}
}
