package grade

import (
	"path/filepath"
	"slices"

	"tabraft/raft/lab/tool/internal/gradebook"
)

// gradebook.go: connects grading to package gradebook, which knows the learning platforms, and passes on the names
// that the command needs.

type (
	Identity     = gradebook.Identity
	Submission   = gradebook.Submission
	TableOptions = gradebook.TableOptions
	Filled       = gradebook.Filled
	ExampleCell  = gradebook.ExampleCell
)

const (
	MaxTable    = gradebook.MaxTable
	MaxSettings = gradebook.MaxSettings
)

var (
	ReadFile     = gradebook.ReadFile
	Instructions = gradebook.Instructions
	round        = gradebook.Round
)

// Find returns the submissions in a folder. It skips the results, and the paths in own, which are the teacher's files.
func Find(dir string, own ...string) (*gradebook.Download, error) {
	results := []string{filepath.Join(dir, OutFolder), filepath.Join(dir, TableFile)}
	edited, earlier, previous := Tables(dir).Kept()
	reserved := append([]string{StudentsFolder, solutionFolder}, outFiles...)
	return gradebook.Find(dir, slices.Concat(own, results, edited, earlier, previous), reserved)
}

// FillTable writes each student's grade into a column. The points are scaled to the column's maximum grade.
func FillTable(file []byte, o TableOptions, all []*Scorecard) (*Filled, error) {
	var grades []*gradebook.Grade
	for _, m := range all {
		grades = append(grades,
			&gradebook.Grade{Identity: m.Identity, Points: m.Points, MaxPoints: m.MaxPoints, IsEmpty: m.Remedy != ""})
	}
	return gradebook.FillTable(file, o, grades)
}

// FeedbackFile is the archive of feedback pages in OutFolder.
const FeedbackFile = "feedback.zip"

// Feedback returns a zip with a page for each student who has a grade, and the names of the students to whom the
// platform cannot deliver a page.
func Feedback(
	submissions []*Submission, all []*Scorecard, o Options, page func(any) ([]byte, error),
) (archive []byte, undelivered []string, err error) {
	return gradebook.Feedback(submissions, func(i int) ([]byte, error) {
		if all[i].Remedy != "" {
			return nil, nil
		}
		return page(o.studentReport(all[i]))
	})
}
