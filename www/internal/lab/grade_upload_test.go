package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/www/internal/command"
)

// These tests grade a folder for the second time, perhaps after an upload. Their submissions have no code.

func TestSecondUploadDoesNotUndoACorrection(t *testing.T) {
	const late, changed = "Rita Roe_8_assignsubmission_file/notes.pdf", "Jane Doe_7_assignsubmission_file/more.pdf"
	moodle := strings.Replace(worksheet, "3.00", "", 1) + `"Participant 8","Rita Roe",rr@example.org,-,,50.00,Yes,-,-,` + "\n"
	const canvas = "Student,ID,Lab 3 (4711)\n    Points Possible,,100\nJane Doe,7,\nRita Roe,8,\n"
	const ownList = "Name,Lab 3\nJane Doe,\nRita Roe,\n"
	const refused, repeated, silent = "Export the table again", "grade for 1 of these students too", ""
	for name, c := range map[string]struct {
		table, flags, added, newExport, want string
	}{
		"a late submission":         {moodle, "", late, "", refused},
		"a changed submission":      {moodle, "", changed, "", refused},
		"on another platform":       {canvas, "-column Lab", late, "", refused},
		"corrected points":          {moodle, "", pointsFile, "", repeated},
		"a file of the Finder":      {moodle, "", "Jane Doe_7_assignsubmission_file/.DS_Store", "", repeated},
		"an export without upload":  {moodle, "", late, moodle, repeated},
		"an export after an upload": {moodle, "", late, strings.Replace(moodle, ",,50.00", ",12,50.00", 1), silent},
		"the teacher's own list":    {ownList, "-column Lab -max 10", late, "", silent},
	} {
		t.Run(name, func(t *testing.T) {
			dir := classFolder(t, map[string]string{"table.csv": c.table})
			table := filepath.Join(dir, "table.csv")
			must.Succeed(t, os.Chtimes(table, time.Time{}, time.Now().Add(-time.Hour)))
			flags := append(strings.Fields(c.flags), "-table", table)
			gradeAgain(t, dir, flags...)
			must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{c.added: "3A 10\n"}))
			if c.newExport != "" {
				exportAgain(t, dir, c.newExport)
			}
			status, out, errs := lab(t, append([]string{"grade", dir}, flags...)...)
			for _, text := range []string{refused, repeated} {
				if strings.Contains(out+errs, text) != (text == c.want) || (status != command.ExitOK) != (c.want == refused) {
					t.Fatalf("status %d\n%s%s", status, out, errs)
				}
			}
			if c.want == refused { // the remedy works, also if the new export has the same bytes
				exportAgain(t, dir, c.table)
				gradeAgain(t, dir, flags...)
			}
		})
	}
}

// A teacher exports the tables of two sections at once, and then grades them one after the other.
func TestOldExportOfOtherStudentsIsAccepted(t *testing.T) {
	first := strings.Replace(worksheet, "3.00", "", 1)
	second := strings.NewReplacer("Jane Doe", "Rita Roe", "Participant 7", "Participant 8").Replace(first)
	dir := classFolder(t, map[string]string{"a.csv": first, "b.csv": second})
	must.Succeed(t, os.Chtimes(filepath.Join(dir, "b.csv"), time.Time{}, time.Now().Add(-time.Hour)))
	gradeAgain(t, dir, "-table", filepath.Join(dir, "a.csv"))
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"Rita Roe_8_assignsubmission_file/notes.pdf": ""}))
	gradeAgain(t, dir, "-table", filepath.Join(dir, "b.csv"))
}

func TestPlanOfALargeClassHasShortLines(t *testing.T) {
	files := map[string]string{"table.csv": "Name,Grade\nJane Doe,\n"}
	for i := range 300 {
		files["table.csv"] += fmt.Sprintf("Absent%d Student,\n", i)
		files[fmt.Sprintf("Jane Doe_7_assignsubmission_file/run-%d.log", i)] = ""
		files[fmt.Sprintf("stray-%d.docx", i)] = ""
	}
	for i := range 30 {
		files[fmt.Sprintf("Unlisted %d_%d_assignsubmission_file/notes.pdf", i, 100+i)] = ""
	}
	dir := classFolder(t, files)
	out := gradeAgain(t, dir, "-plan", "-max", "10", "-table", filepath.Join(dir, "table.csv"))
	for line := range strings.Lines(out) {
		if len(line) > 400 {
			t.Errorf("a line has %d bytes: %.80s", len(line), line)
		}
	}
	for _, want := range []string{"Absent9 Student; and 290 more.", "\n  Unlisted 29\n", "Lab: Raft."} {
		if !strings.Contains(out, want) {
			t.Errorf("the plan lacks %q:\n%s", want, out)
		}
	}
}
