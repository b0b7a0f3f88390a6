package lab

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// These tests grade a folder again after the teacher has changed it. Their submissions have no code, so nothing is built.

func gradeAgain(t *testing.T, dir string, flags ...string) string {
	t.Helper()
	status, out, errs := lab(t, append([]string{"grade", dir}, flags...)...)
	if status != command.ExitOK {
		t.Fatalf("status %d\n%s%s", status, out, errs)
	}
	return out
}

// exportAgain replaces table.csv, as a new download does.
func exportAgain(t *testing.T, dir, table string) {
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "table.csv"), []byte(table), 0o644))
}

// filesWith returns the files below a folder that contain a text.
func filesWith(t *testing.T, dir, text string) (found []string) {
	must.Succeed(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		if content, _ := os.ReadFile(name); strings.Contains(string(content), text) {
			found = append(found, name)
		}
		return err
	}))
	return found
}

func TestNothingTypedIntoATableIsLost(t *testing.T) {
	random, dir := tier.Rand(t), classFolder(t, map[string]string{"table.csv": worksheet})
	flags := []string{"-overwrite", "-table", filepath.Join(dir, "table.csv")}
	gradeAgain(t, dir, flags...)
	var typed []string
	for round := range 30 {
		for _, name := range []string{"marks.csv", "marks/table.csv"} {
			if random.IntN(3) > 0 {
				continue
			}
			old, err := os.ReadFile(filepath.Join(dir, name))
			must.Succeed(t, err)
			typed = append(typed, fmt.Sprintf("typed %d.", len(typed)))
			separator := []string{",", ";"}[random.IntN(2)] // as Excel saves it in some countries
			edited := strings.ReplaceAll(string(old), ",", separator) + typed[len(typed)-1]
			must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{name: edited}))
		}
		switch random.IntN(4) {
		case 0:
			must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{fmt.Sprint("Late ", round, "/notes.pdf"): ""}))
		case 1:
			must.Succeed(t, os.Remove(filepath.Join(dir, "marks", "tables.json"))) // as after an older version
		}
		exportAgain(t, dir, worksheet)
		out := gradeAgain(t, dir, flags...)
		for _, text := range typed {
			if kept := filesWith(t, dir, text); len(kept) != 1 || strings.Count(out, kept[0]) != 1 {
				t.Fatalf("round %d: %q is in %q\n%s", round, text, kept, out)
			}
		}
		if strings.Contains(out, "belong to nobody") {
			t.Fatal(out)
		}
	}
}

func TestUneditedTablesAreReplacedSilently(t *testing.T) {
	for _, isOfOlderVersion := range []bool{false, true} {
		dir := classFolder(t, map[string]string{"table.csv": worksheet})
		flags := []string{"-overwrite", "-table", filepath.Join(dir, "table.csv")}
		gradeAgain(t, dir, flags...)
		if isOfOlderVersion {
			must.Succeed(t, os.Remove(filepath.Join(dir, "marks", "tables.json")))
		}
		must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"Late/notes.pdf": ""}))
		exportAgain(t, dir, worksheet)
		// Nothing says what an older version has written into the gradebook's copy.
		out := gradeAgain(t, dir, flags...)
		if strings.Contains(out, "-edited-") || strings.Contains(out, "marks-earlier") ||
			strings.Contains(out, "table-earlier-1.csv") != isOfOlderVersion {
			t.Errorf("of an older version: %v\n%s", isOfOlderVersion, out)
		}
	}
}

func TestNoPageOfAnEarlierGradingStays(t *testing.T) {
	dir := classFolder(t, map[string]string{"Gone Student/notes.pdf": ""})
	gradeAgain(t, dir, "-disclose", "result")
	must.Succeed(t, os.RemoveAll(filepath.Join(dir, "Gone Student")))
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"marks/Gone Student/note.txt": "the teacher's note"}))
	gradeAgain(t, dir, "-disclose", "result")
	stayed, want := filesWith(t, dir, "Gone Student"), []string{filepath.Join(dir, "marks-previous-1.csv")}
	if !slices.Equal(stayed, want) || len(filesWith(t, dir, "teacher's note")) != 1 {
		t.Errorf("the teacher's note is lost, or not only the table with the grade has stayed: %q", stayed)
	}
	gradeAgain(t, dir)
	if _, err := os.Stat(filepath.Join(dir, "marks", "for-students")); err == nil {
		t.Error("the pages of -disclose have stayed")
	}
}

func TestCopiesOfOtherGradebooksAreCalledOutOfDate(t *testing.T) {
	dir := classFolder(t, map[string]string{"a.csv": worksheet, "b.csv": worksheet})
	for _, c := range []struct{ table, want string }{{"a.csv", ""}, {"a.csv", ""}, {"b.csv", "a"}, {"", "ab"}} {
		if c.table != "" {
			c.table = filepath.Join(dir, c.table)
		}
		out := gradeAgain(t, dir, "-table", c.table)
		_, list, _ := strings.Cut(out, "may be out of date")
		list, _, _ = strings.Cut(list, "\n")
		for _, name := range []string{"a", "b"} {
			if strings.Contains(list, name+".csv") != strings.Contains(c.want, name) {
				t.Errorf("with -table %q:\n%s", c.table, out)
			}
		}
	}
}

// The plan does not know the new grade yet.
func TestKeptCellIsListedWithTheNewGrade(t *testing.T) {
	dir := classFolder(t, map[string]string{"table.csv": worksheet})
	table := filepath.Join(dir, "table.csv")
	if out := gradeAgain(t, dir, "-table", table); !strings.Contains(out, "Jane Doe (3.00, not 0)") {
		t.Error(out)
	}
	if out := gradeAgain(t, dir, "-plan", "-table", table); !strings.Contains(out, "Jane Doe (3.00)") {
		t.Error(out)
	}
}

func TestNextAssignmentKeepsThePreviousTables(t *testing.T) {
	dir := classFolder(t, map[string]string{"list.csv": "Name,Lab 1,Lab 2,Lab 3\nJane Doe,,,\n"})
	for _, c := range []struct {
		points, column string
		lists, tables  int // how many are kept afterwards
	}{
		{"3A 10", "Lab 1", 0, 0},
		{"3A 11", "Lab 1", 0, 0}, // a correction
		{"3B 12", "Lab 2", 1, 1},
		{"3B 12", "Lab 3", 2, 1},
		{"3B 12\n3C 1", "Lab 3", 3, 2},
	} {
		must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{pointsFile: c.points}))
		out := gradeAgain(t, dir, "-table", filepath.Join(dir, "list.csv"), "-column", c.column, "-max", "10")
		if strings.Count(out, "list-previous-") != c.lists || strings.Count(out, "marks-previous-") != c.tables ||
			strings.Contains(out, "belong to nobody") {
			t.Fatalf("%+v:\n%s", c, out)
		}
	}
	for _, row := range []string{"Jane Doe,0,,", "Jane Doe,,0,", "Jane Doe,0,11,"} {
		if len(filesWith(t, dir, row)) != 1 {
			t.Errorf("no table has the row %q", row)
		}
	}
}

func TestStudentCalledMarksIsNotSkippedSilently(t *testing.T) {
	for file, want := range map[string]string{
		"marks/src/raft1/raft.go": "holds a submission",
		"marks/lab3.zip":          "rename that folder if it is a student's): lab3.zip",
		"marks/README.md":         "rename that folder if it is a student's): README.md",
	} {
		_, out, errs := lab(t, "grade", "-plan", classFolder(t, map[string]string{file: ""}))
		if !strings.Contains(out+errs, want) {
			t.Errorf("%s:\n%s%s", file, out, errs)
		}
	}
	dir := classFolder(t, map[string]string{})
	gradeAgain(t, dir)
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"marks/Jane Doe 7/corrected.go": ""}))
	if out := gradeAgain(t, dir); strings.Contains(out, "rename that folder") {
		t.Error(out)
	}
}
