package e2e

// The end of TestJourneyOfAStudent: part E, the saved file, and the teacher's gradebook.

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/testkit/must"
)

// handInPartE solves the remaining gaps of part E, and saves the file. The teacher grades it as the course plan says.
func handInPartE(t *testing.T, tb *tab) {
	tb.find(".path .gaps").button("15").click()
	tb.find(".path").wantText("Gap 15")
	tb.pasteIntoEditor(sample.Page(t, "../..", gaps.Plain)["kvraft/server.go"])
	tb.pressCtrlEnter()
	tb.find(".rows h2").within(labBuildTimeout).wantText("Gap 15 passes all")

	class := t.TempDir()
	tb.saveAsFile(filepath.Join(class, "submissions", "Student A_7_assignsubmission_file"))
	must.Succeed(t, os.WriteFile(filepath.Join(class, "worksheet.csv"), []byte(moodleWorksheet), 0o644))
	grade := func(args ...string) {
		command := exec.CommandContext(t.Context(), program(t), append([]string{"lab", "grade"}, args...)...)
		command.Dir = class
		if out, err := command.CombinedOutput(); err != nil || strings.Contains(string(out), "not used") {
			t.Fatalf("lab grade %q: %v\n%s", args, err, out)
		}
	}
	grade("-example", "kvraft", "submissions")

	// This student's Raft persists nothing, so the teacher keeps one test without restarts.
	points := filepath.Join(class, "submissions", "points.txt")
	example, err := os.ReadFile(points)
	must.Succeed(t, err)
	oneTest := regexp.MustCompile(`(?s)\n4A .*`).ReplaceAll(example, []byte("\nTestBasic4A 100\n"))
	must.Succeed(t, os.WriteFile(points, oneTest, 0o644))
	grade("-count", "1", "-table", "worksheet.csv", "submissions")

	table, err := os.ReadFile(filepath.Join(class, "submissions", "marks", "worksheet.csv"))
	if !regexp.MustCompile(`Student A.*,50(\.00)?,50\.00,`).Match(table) {
		t.Errorf("the gradebook lacks the full grade: %v\n%s", err, table)
	}
}

const moodleWorksheet = `Identifier,"Full name","Email address",Status,Grade,"Maximum grade",` +
	`"Grade can be changed","Last modified (submission)","Last modified (grade)","Feedback comments"
"Participant 7","Student A",a@example.org,"Submitted for grading -  - ",,50.00,Yes,-,-,
`

// saveAsFile lets the browser download the lab's files into a folder.
func (tb *tab) saveAsFile(folder string) {
	mustCall(tb, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{
		Behavior: cdpbrowser.SetDownloadBehaviorBehaviorAllow, DownloadPath: folder,
	})
	tb.fileMenu("Save as a file")
	waitFor(tb.t, "the saved file", loadTimeout, func() error {
		_, err := os.Stat(filepath.Join(folder, "myraft.txtar")) // the browser renames it when it is complete
		return err
	})
}
