package lab

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/www/internal/command"
)

func TestFlagsReachTheAutograder(t *testing.T) {
	needLinuxProgram(t)
	for flags, want := range map[string]string{
		"":                               "-time 10m0s -lab '' ",
		"-count 50 -time 40m -download":  "-time 40m0s -count 50 -download ",
		"-lab https://example.edu/it's/": `-lab 'https://example.edu/it'\''s/' `,
	} {
		to := filepath.Join(t.TempDir(), "autograder")
		_, _, errs := lab(t, append([]string{"grade", "-gradescope", to, t.TempDir()}, strings.Fields(flags)...)...)
		if text, err := os.ReadFile(filepath.Join(to, "run_autograder")); !strings.Contains(string(text), want) {
			t.Errorf("%s: %v %s\n%s", flags, err, errs, text)
		}
	}
}

// Gradescope's machines are in another time zone, so disclosure dates must use the teacher's.
func TestGradescopeDisclosesByTeachersTimeZone(t *testing.T) {
	needLinuxProgram(t)
	to := filepath.Join(t.TempDir(), "autograder")
	begins := time.Date(2027, 2, 10, 0, 0, 0, 0, time.Local).Format(time.RFC3339)
	_, out, _ := lab(t, "grade", "-gradescope", to, "-disclose", "result,diagram:2099-02-10", t.TempDir())
	if !strings.Contains(out, "Regrade All Submissions") {
		t.Error(out)
	}
	status, _, errs := lab(t, "grade", "-gradescope", to, "-disclose", "result,diagram:2027-02-10", t.TempDir())
	text, err := os.ReadFile(filepath.Join(to, "run_autograder"))
	if status != command.ExitOK || err != nil || !strings.Contains(string(text), " -disclose result,diagram:"+begins+" ") {
		t.Errorf("%s%v\n%s", errs, err, text)
	}
	status, _, errs = lab(t, "grade", "-disclose", "diagramm", t.TempDir())
	if status == command.ExitOK || !strings.Contains(errs, "not one of result, seed") {
		t.Error(status, errs)
	}
}

// Students cannot set their own points by including a points.txt in a submission.
func TestPointsInASubmissionDoNotCount(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(dir, pointsFile), []byte("runs 1\nInitialElection 1000\n"), 0o644))
	points, _, err := (&gradeFlags{results: "result.json"}).readPoints(dir, t.Output())
	if err != nil || points.Total() != 100 {
		t.Errorf("%+v, %v", points, err)
	}
}

// classFolder returns a folder with one Moodle submission and the given extra files.
func classFolder(t *testing.T, more map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	more["Jane Doe_7_assignsubmission_file/notes.pdf"] = ""
	must.Succeed(t, toolchain.WriteFiles(dir, more))
	return dir
}

// worksheet has the columns of Moodle 4.5.
const worksheet = "\ufeff" + `Identifier,"Full name","Email address",Status,Grade,"Maximum grade",` +
	`"Grade can be changed","Last modified (submission)","Last modified (grade)","Feedback comments"
"Participant 7","Jane Doe",jd@example.org,"Submitted for grading -  - ",3.00,50.00,Yes,-,-,
`

func TestPlanListsSubmissionsAndWritesNothing(t *testing.T) {
	dir := classFolder(t, map[string]string{"table.csv": worksheet, "stray.docx": ""})
	status, out, errs := lab(t, "grade", "-plan", "-table", filepath.Join(dir, "table.csv"), dir)
	for _, want := range []string{
		"Found 1 submission", "Moodle", "Jane Doe (7): 0 points", "not used: notes.pdf", "nobody: stray.docx.",
		`column "Grade", 50 for the full 100 points`, "-overwrite replaces them): Participant 7 Jane Doe (3.00)",
		`With 100 of 100 points, Participant 7 Jane Doe would get the cell "50", which means 50 points.`,
	} {
		if status != command.ExitOK || !strings.Contains(out, want) {
			t.Fatalf("%s%s\nwant %s", out, errs, want)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 3 {
		t.Error(entries, err)
	}
}

func TestPlanShowsACellAndNeedsTheMaximumOfAnOwnList(t *testing.T) {
	const blackboard = "Last Name,First Name,Username,Lab 3 [Total Pts: 40 Percentage] |5\nDoe,Jane,jd,\n"
	for _, c := range []struct{ table, cell, max string }{
		{blackboard, `"100", which means 100 percent.`, ""},
		{"Name;Lab 3 (out of 7,5)\nJane Doe;\n", `"7,5", which means 7.5 points.`, "7.5"},
		{"Name,Lab 3\nJane Doe,80%\n", `"100%", which means 100 percent.`, "100"},
		{"Name,Lab 3\nJane Doe,\n", `"100", which means 100 points.`, "100"},
	} {
		dir := classFolder(t, map[string]string{"table.csv": c.table})
		args := []string{"grade", "-plan", "-column", "Lab 3", "-table", filepath.Join(dir, "table.csv"), dir}
		if c.max != "" {
			if status, out, errs := lab(t, args...); status == command.ExitOK || !strings.Contains(errs, "such as -max") {
				t.Errorf("without -max:\n%s%s%s", c.table, out, errs)
			}
			args = append(args, "-max", c.max)
		}
		if status, out, errs := lab(t, args...); status != command.ExitOK || !strings.Contains(out, c.cell) {
			t.Errorf("%s%s%s", c.table, out, errs)
		}
	}
}

func TestUploadIsNotAdvisedForAPlatformWithoutAnImport(t *testing.T) {
	const classroom = "Last Name,First Name,Email Address,Grade\nPoints,,,40\nDoe,Jane,jd@example.org,\n"
	dir := classFolder(t, map[string]string{"table.csv": classroom})
	_, out, errs := lab(t, "grade", "-table", filepath.Join(dir, "table.csv"), dir)
	if strings.Contains(out, "table.csv.") || !strings.Contains(out, "Google Classroom does not import") {
		t.Errorf("%s%s", out, errs)
	}
}

func TestGradingChangesNoInput(t *testing.T) {
	tables := map[string]string{"marks/worksheet.csv": "worksheet-graded.csv", "marks.csv": "would be replaced"}
	for name, want := range tables {
		dir := classFolder(t, map[string]string{name: worksheet})
		table := filepath.Join(dir, filepath.FromSlash(name))
		_, out, errs := lab(t, "grade", "-table", table, dir)
		if text, err := os.ReadFile(table); err != nil || string(text) != worksheet || !strings.Contains(out+errs, want) {
			t.Errorf("%s: %q, %v\n%s%s", name, text, err, out, errs)
		}
	}
}

func TestUploadIsAdvisedOnlyWithNewGrades(t *testing.T) {
	for flag, want := range map[string]string{"-overwrite": "  2. ", "-overwrite=false": "nothing to upload."} {
		dir := classFolder(t, map[string]string{"table.csv": worksheet})
		_, out, errs := lab(t, "grade", flag, "-table", filepath.Join(dir, "table.csv"), dir)
		if !strings.Contains(out, want) || strings.Contains(out, "Upload grading worksheet") != (flag == "-overwrite") {
			t.Errorf("%s: %s%s", flag, out, errs)
		}
	}
}

func TestOutputSaysWhereTheUndeliveredPagesAre(t *testing.T) {
	for level, folder := range map[string]string{"": "marks", "result": filepath.Join("marks", "for-students")} {
		dir := classFolder(t, map[string]string{"Default group_assignsubmission_file/notes.pdf": ""})
		args := []string{"grade", dir}
		if level != "" {
			args = append(args, "-disclose", level)
		}
		_, out, errs := lab(t, args...)
		if want := "send those yourself, from " + filepath.Join(dir, folder) + ": "; !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s%s", want, out, errs)
		}
	}
}

func TestClosingLinesSayHowToUploadInOrder(t *testing.T) {
	const moodleZip = `"Upload feedback files in a zip", and upload marks/feedback.zip`
	const moodle, canvas, own = "Jane Doe_7_assignsubmission_file/a.pdf", "doejane_55_9001_a.pdf", "Jane Doe/a.pdf"
	for _, c := range []struct {
		submission, table string
		want              []string
	}{
		{moodle, strings.Replace(worksheet, `"Feedback comments"`, "Lab", 1), []string{"1. Moodle does not import", "2. "}},
		{moodle, "", []string{"1. In Moodle", moodleZip, "upload it first"}},
		{moodle, strings.Replace(worksheet, "3.00", "", 1), []string{
			"1. In Moodle", `"Upload grading worksheet", and upload marks/table.csv`, `Tick "Allow updating records`,
			"Without it, Moodle skips", "With it, Moodle replaces", "grades of 0", "2. In Moodle", moodleZip,
		}},
		{moodle, "First name,Last name,Email address,Assignment: Lab (Real)\nJane,Doe,jd@example.org,-\n", []string{
			`"Import" and "CSV file", and upload marks/table.csv`, `"Map from"`, `"Grade item mappings"`, moodleZip,
		}},
		{canvas, "Student,ID,Section,Lab (7)\nPoints Possible,,,40\nJane Doe,55,A,\n", []string{
			"1. In Canvas", `"Import", and upload marks/table.csv`, "replaces", "2. In Canvas", `"Re-Upload Submissions"`,
		}},
		{own, "Last Name,First Name,Username,Lab [Total Pts: 40 Score] |5\nDoe,Jane,jd,\n", []string{
			"1. In Blackboard Ultra", `"Gradebook"`, "upload marks/table.csv", "post them", "read, not tried",
		}},
		{own, "Username,Last Name,First Name,Lab Points Grade <Numeric MaxPoints:40>,End-of-Line Indicator\n" +
			"#jd,Doe,Jane,,#\n", []string{"1. In Brightspace", `"Import", and upload marks/table.csv`}},
	} {
		dir := t.TempDir()
		must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{c.submission: ""}))
		args := []string{"grade", dir}
		if c.table != "" {
			must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"table.csv": c.table}))
			args = append(args, "-table", filepath.Join(dir, "table.csv"), "-max", "40")
		}
		if strings.Contains(c.table, "Lab") {
			args = append(args, "-column", "Lab")
		}
		_, out, errs := lab(t, args...)
		_, rest, _ := strings.Cut(strings.ReplaceAll(filepath.ToSlash(out), filepath.ToSlash(dir)+"/", ""), "To upload:")
		for _, want := range c.want {
			var isThere bool
			if _, rest, isThere = strings.Cut(rest, want); !isThere {
				t.Fatalf("%s%s\nwant, in this order: %q", out, errs, c.want)
			}
		}
	}
}

// A teacher corrects Jane's grade in the platform, and then gets Ben's late submission.
func TestSecondUploadKeepsACorrectionIfTheTeacherFollowsTheClosingLines(t *testing.T) {
	for platform, export := range map[string]string{
		"Moodle's worksheet": "Identifier,Full name,Lab,Grade,Maximum grade,Last modified (grade)\n" +
			"Participant 7,Jane Doe,,GRADE,40.00,-\nParticipant 8,Ben Berg,,,40.00,-\n",
		"Moodle's gradebook": "First name,Last name,Email address,Assignment: Lab (Real)\n" +
			"Jane,Doe,jane@example.org,GRADE\nBen,Berg,ben@example.org,-\n",
		"Canvas": "Student,ID,Section,Lab (7)\nPoints Possible,,,40\nJane Doe,55,A,GRADE\nBen Berg,56,A,\n",
		"Blackboard": "Last Name,First Name,Username,Lab [Total Pts: 40 Score] |5\n" +
			"Doe,Jane,jane,GRADE\nBerg,Ben,ben,\n",
		"Brightspace": "Username,Last Name,First Name,Lab Points Grade <Numeric MaxPoints:40>,End-of-Line Indicator\n" +
			"#jane,Doe,Jane,GRADE,#\n#ben,Berg,Ben,,#\n",
	} {
		dir := t.TempDir()
		must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"Jane Doe/a.pdf": "", "Ben Berg/a.pdf": ""}))
		args := []string{"grade", dir, "-table", filepath.Join(dir, "table.csv"), "-max", "40"}
		if platform != "Moodle's worksheet" {
			args = append(args, "-column", "Lab")
		}
		grade := func(janesGrade string, flags ...string) (steps, upload string) {
			table := strings.Replace(export, "GRADE", janesGrade, 1)
			must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"table.csv": table}))
			_, out, _ := lab(t, append(args, flags...)...)
			_, steps, _ = strings.Cut(out, "To upload:")
			file, err := os.ReadFile(filepath.Join(dir, "marks", "table.csv"))
			must.Succeed(t, err)
			return steps, strings.ToLower(string(file))
		}
		if steps, _ := grade(""); !strings.Contains(steps, "first export the table again") {
			t.Errorf("%s, with the old export: %s", platform, steps)
		}
		if _, upload := grade("18"); strings.Contains(upload, "jane") || !strings.Contains(upload, "ben") {
			t.Errorf("%s, with a new export: %s", platform, upload)
		}
		if steps, _ := grade("18", "-overwrite"); !strings.Contains(steps, "without -overwrite") {
			t.Errorf("%s, with -overwrite: %s", platform, steps)
		}
	}
}

func TestPlanNamesBothMaximaAndRefusesOneThatMoodleWouldIgnore(t *testing.T) {
	dir := classFolder(t, map[string]string{"table.csv": worksheet})
	args := []string{"grade", "-plan", "-table", filepath.Join(dir, "table.csv"), dir, "-max"}
	if status, out, errs := lab(t, append(args, "30")...); status != command.ExitOK || !strings.Contains(out, "give 30 of 50.") {
		t.Error(status, out, errs)
	}
	if status, out, errs := lab(t, append(args, "100")...); status == command.ExitOK || !strings.Contains(errs, "above 50") {
		t.Error(status, out, errs)
	}
}

func TestExampleIsWrittenToThePointsFileAndNeverReplacesIt(t *testing.T) {
	points := filepath.Join(t.TempDir(), "lab3.txt")
	args := []string{"grade", "-example", "6.5840", "-points", points, t.TempDir()}
	if status, out, errs := lab(t, args...); status != command.ExitOK || !strings.Contains(out, "-points "+points) {
		t.Fatal(status, out, errs)
	}
	if status, _, errs := lab(t, args...); status != command.ExitFailed || !strings.Contains(errs, "lab3.txt") {
		t.Error(status, errs)
	}
}

func TestPlanSaysWhetherDelaysCount(t *testing.T) {
	for setting, want := range map[string]string{"": "No run has delays", "delays count\n": "Delays count: "} {
		dir := classFolder(t, map[string]string{"points.txt": setting + "3A 100\n"})
		if _, out, errs := lab(t, "grade", "-plan", dir); !strings.Contains(out, want) {
			t.Errorf("%q: %s%s", setting, out, errs)
		}
	}
}

func TestPlanSuggestsALineThatChoosesForTheClass(t *testing.T) {
	files := map[string]string{}
	for _, repository := range []string{"ann", "bo/cos418-bo", "cy/work/cos418"} {
		for _, n := range []string{"3", "4"} {
			raft := "package raft\n\ntype Raft [" + n + "]int\n\nfunc Make() {}\n"
			files[repository+"/assignment"+n+"/src/raft/raft.go"] = raft
		}
	}
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	_, out, errs := lab(t, "grade", "-plan", dir)
	const line = "*: assignment4/src/raft\n"
	if !strings.Contains(out, "choices.txt:\n  *: assignment3/src/raft\n  "+line) {
		t.Fatal(out, errs)
	}
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{"choices.txt": line}))
	_, out, errs = lab(t, "grade", "-plan", dir)
	if strings.Count(out, "chooses assignment4/src/raft for the class") != 3 || strings.Contains(out, "*: ") {
		t.Error(out, errs)
	}
}

func TestAutograderUsesTheCPUsThatItsLabNeeds(t *testing.T) {
	needLinuxProgram(t)
	for example, cpus := range map[string]string{
		"6.5840": "1", "COS-418": "1", "raftkv": "1", "kvsrv": "1", "kvsrv1": "1", "kvraft1": "1", "shardkv": "1",
		"kvraft": "2", "shardkv1": "2",
	} {
		dir, to := t.TempDir(), t.TempDir()
		lab(t, "grade", "-example", example, dir)
		_, out, errs := lab(t, "grade", "-time", "40m", "-gradescope", to, dir)
		script, _ := os.ReadFile(filepath.Join(to, "run_autograder"))
		if !strings.Contains(out, "at least "+cpus+" CPU") || !strings.Contains(string(script), "-parallel "+cpus) {
			t.Errorf("%s: %s%s\n%s", example, out, errs, script)
		}
	}
}
