package grade

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

func TestSheetDependsOnlyOnItsStudentAndTheSecret(t *testing.T) {
	tier.Lab(t)
	// These students have no Raft, so their questions differ only by their seeds.
	sheetOf := func(folder string, names ...string) string {
		var submissions []*Submission
		for _, name := range names {
			submissions = append(submissions, &Submission{Identity: Identity{Name: name}})
		}
		sheets, _, err := Exams(t.Context(), submissions, Options{Folder: folder})
		must.Succeed(t, err)
		return string(sheets[len(sheets)-1].Questions)
	}
	marks := filepath.Join(t.TempDir(), OutFolder)
	mias := sheetOf(marks, "Mia")
	if sheetOf(marks, "Ann", "Mia") != mias {
		t.Error("a late submission has changed another student's sheet")
	}
	if sheetOf(marks, "Ann") == mias {
		t.Error("two students have the same sheet")
	}
	if sheetOf(t.TempDir(), "Mia") == mias {
		t.Error("a student can print her sheet without the secret")
	}

	secret := filepath.Join(marks, ExamSecretFile)
	text, err := os.ReadFile(secret)
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(secret, []byte("\ufeff"+strings.TrimSpace(string(text))+"\r\n"), 0o600))
	if sheetOf(marks, "Mia") != mias {
		t.Error("the sheet has changed after an editor has saved the secret")
	}
	must.Succeed(t, os.WriteFile(secret, nil, 0o600))
	if _, _, err := Exams(t.Context(), nil, Options{Folder: marks}); err == nil {
		t.Error("an empty secret is accepted")
	}
}

func TestPrintedSheetsAreKept(t *testing.T) {
	page := func(sheets string) string { return `<script id="data">{"sheets":[` + sheets + `]}</script>` }
	const ann, mia, changed = `{"name":"Ann","questions":[1]}`, `{"name":"Mia","questions":[2]}`,
		`{"name":"Mia","questions":[3]}`
	for name, c := range map[string]struct {
		old, next string
		isKept    bool
	}{
		"the same":           {page(mia), page(mia), false},
		"a late submission":  {page(mia), page(ann + "," + mia), false},
		"a changed sheet":    {page(ann + "," + mia), page(ann + "," + changed), true},
		"a student has left": {page(ann + "," + mia), page(mia), true},
		"an unknown page":    {"<h1>Exam</h1>", page(mia), true},
		"a page that is cut": {page(mia)[:40], page(mia), true},
	} {
		folder := t.TempDir()
		const earlier = "exam-printed-1.html"
		must.Succeed(t, toolchain.WriteFiles(folder, map[string]string{ExamFile: c.old, earlier: "earlier"}))
		renamed, err := WriteExams(folder, []byte(c.next))
		must.Succeed(t, err)
		kept, _ := os.ReadFile(renamed)
		written, _ := os.ReadFile(filepath.Join(folder, ExamFile))
		if (string(kept) == c.old) != c.isKept || string(written) != c.next || filepath.Base(renamed) == earlier {
			t.Errorf("%s: %q has %q, and the new page is %q", name, renamed, kept, written)
		}
	}
}
