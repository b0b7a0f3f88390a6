package grade

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

func TestCopiesGetANoteForTheTeacherOnly(t *testing.T) {
	solution := textbookFiles(t)
	renamed := solution.with(t, "rf", "self").with(t, "currentTerm", "epoch").with(t, "\t// ", "\t// Note: ")
	own := files{"raft.go": smallRaft(1), "README.md": ""}
	skeleton := files(embeddedFiles(lab.Skeleton, "skeleton"))
	dir := t.TempDir()
	for name, submitted := range map[string]files{
		"ann": own, "bo": own.with(t, "peers", "all").and("notes.txt", ""), "cy": own.with(t, "_ = 1", "_ = 2"),
		"di": renamed.and("README.md", ""), "ed": skeleton, "flo": skeleton,
	} {
		must.Succeed(t, toolchain.WriteFiles(dir, submitted.below(name)))
	}
	var all []*Scorecard
	for _, h := range found(t, dir) {
		selection, err := Select(h, &Points{})
		must.Succeed(t, err)
		all = append(all, &Scorecard{Identity: h.Identity, Selection: selection, Points: 1})
	}
	if common := Compare(all, ""); !slices.Equal(common, []string{"README.md"}) {
		t.Errorf("most have %q", common)
	}
	const identical = "apart from names and comments, the code is identical to that of "
	const starter = "it is still the starter code"
	for i, want := range []string{
		identical + "bo", identical + "ann; not used: notes.txt", "",
		"it contains 100% of the solution that ships with tabraft", starter, starter,
	} {
		got, _, _ := strings.Cut(all[i].Remark(), ": every RPC")
		if shown, _ := (Options{}).forStudent(all[i]); got != want || shown.Copied != "" {
			t.Errorf("%s: %q, want %q; the student sees %q", all[i].Name, got, want, shown.Copied)
		}
	}
}

// One student submits the whole checkout, and the other only the files that were changed.
func TestCopiesAreNoticedWithoutTheUnchangedFiles(t *testing.T) {
	raft := strings.Replace(smallRaft(1), "package raft\n", "package raft\nimport \"6.5840/raftapi\"\n", 1) +
		"\nfunc show(m raftapi.ApplyMsg) { DPrintf(\"%v\", m) }\n"
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files{
		"ann/src/go.mod":             "module 6.5840\n",
		"ann/src/raftapi/raftapi.go": "package raftapi\ntype ApplyMsg struct{ CommandValid bool }\n",
		"ann/src/raft1/util.go":      "package raft\nconst Debug = true\nfunc DPrintf(string, ...any) {}\n",
		"ann/src/raft1/raft.go":      raft,
		"bo/raft.go":                 raft,
	}))
	var all []*Scorecard
	for _, h := range found(t, dir) {
		selection, err := Select(h, &Points{})
		must.Succeed(t, err)
		all = append(all, &Scorecard{Identity: h.Identity, Selection: selection})
	}
	Compare(all, "")
	if !strings.HasSuffix(all[1].Copied, "identical to that of ann") {
		t.Errorf("the note is %q", all[1].Copied)
	}
}

func TestEveryServiceHasASolutionToCompareWith(t *testing.T) {
	for _, e := range examples {
		if all := solutions(e.service); len(fingerprintOf(all[0])) < 100 {
			t.Errorf("%s: %v", e.name, slices.Collect(maps.Keys(all[0])))
		}
	}
}
