package grade

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"tabraft/raft/lab/harness/exam"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// Each student gets questions about their own Raft, or about another Raft if they submitted none.
func TestExams(t *testing.T) {
	tier.Lab(t)
	sources, err := mutants.TextbookFiles("../../../..")
	must.Succeed(t, err)
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, sources))
	submissions := []*Submission{
		{Identity: Identity{Name: "Ada"}, Parts: []gradebook.Part{{Path: dir, Name: "."}}},
		{Identity: Identity{Name: "Bob"}, Parts: []gradebook.Part{{Path: t.TempDir(), Name: "."}}},
	}
	sheets, others, err := Exams(t.Context(), submissions, Options{Folder: t.TempDir(), Host: []string{os.Args[0]},
		Parallel: 1})
	if err != nil || !slices.Equal(others, []string{"Bob"}) || len(sheets) != 2 {
		t.Fatalf("%d exams, about another Raft %q, %v", len(sheets), others, err)
	}
	for i, own := range []bool{true, false} {
		var asked []exam.Question
		if err := json.Unmarshal(sheets[i].Questions, &asked); err != nil || len(asked) < minQuestions {
			t.Errorf("%s: %d questions, %v", sheets[i].Name, len(asked), err)
		}
		if has := slices.ContainsFunc(asked, func(q exam.Question) bool { return q.Own }); has != own {
			t.Errorf("%s has questions about the program: %v, want %v", sheets[i].Name, has, own)
		}
	}
}
