package gradebook

import (
	"fmt"
	"slices"
)

// instructions.go: tells the teacher how to upload the files, in the words of the platform's English pages.

// The instructions for each upload. Each has a place for the file's name. Those for grades end with what the upload
// replaces, because adviceOnCorrections follows.
const (
	replacesTypedGrades = "\nThis replaces the grades that were typed for these students since the export."

	canvasInstructions     = `In Canvas, open "Grades", choose "Import", and upload %s.` + replacesTypedGrades
	blackboardInstructions = `In Blackboard Ultra, open "Gradebook", choose its upload icon, and upload %s.` + "\n" +
		"Students see the grades once you post them. These steps were read, not tried." + replacesTypedGrades
	brightspaceInstructions = `In Brightspace, open "Grades" and "Enter Grades", choose "Import", and upload %s.` +
		replacesTypedGrades
	moodleGradebookInstructions = `In Moodle, open the course's "Grades", choose "Import" and "CSV file", ` +
		"and upload %s.\n" +
		`Set "Map from" and "Map to" to the email address. Under "Grade item mappings", choose the assignment ` +
		"for the column of grades." + replacesTypedGrades
	moodleWorksheetInstructions = `In Moodle, view the assignment's submissions, choose "Upload grading worksheet", ` +
		"and upload %s.\n" +
		`Tick "Allow updating records that have been modified more recently in Moodle than in the spreadsheet".` + "\n" +
		"Without it, Moodle skips each student whose grading form was opened, or who got feedback, since the export.\n" +
		"With it, Moodle replaces the grades that were typed for these students since the export."

	moodleFeedbackInstructions = `In Moodle, view the assignment's submissions, ` +
		`choose "Upload feedback files in a zip", and upload %s.` + "\n" +
		`Moodle 4.1 calls it "Upload multiple feedback files in a zip". Both need the feedback type "Feedback files".`
	canvasFeedbackInstructions = `In Canvas, open the assignment, choose "Re-Upload Submissions", and upload %s.`
)

// Instructions returns the steps that upload the grades and the feedback, in their order. A step may have several
// lines. table is nil if no gradebook was filled, and tableFile and feedbackFile are the names of the files.
func Instructions(submissions []*Submission, table *Filled, tableFile, feedbackFile string) (steps []string) {
	// The grades come first, because Moodle counts feedback as a change of the grade.
	if table != nil && table.instructions != "" && table.Written > 0 {
		steps = append(steps, table.uploadStep(tableFile))
	}
	switch platforms := (&Download{Submissions: submissions}).Platforms(); {
	case slices.Contains(platforms, Moodle):
		step := fmt.Sprintf(moodleFeedbackInstructions, feedbackFile)
		if table == nil {
			step += "\nIf you have a grading worksheet, upload it first: afterwards, Moodle would skip its rows."
		}
		steps = append(steps, step)
	case slices.Contains(platforms, Canvas):
		steps = append(steps, fmt.Sprintf(canvasFeedbackInstructions, feedbackFile))
	}
	return steps
}

func (f *Filled) uploadStep(file string) string {
	if f.isAddedColumn && f.Export == MoodleWorksheet {
		return fmt.Sprintf("Moodle does not import the column %q, so enter the grades in %s yourself.", f.Column, file)
	}
	step := fmt.Sprintf(f.instructions, file) + f.adviceOnCorrections()
	if f.isAddedColumn {
		step += fmt.Sprintf("\nThe column %q is not %s's own, so check which assignment the import fills or creates.",
			f.Column, f.Platform)
	}
	if f.hasZeros && f.Export == MoodleWorksheet {
		step += "\nMoodle 5.3 may skip grades of 0, so check those afterwards."
	}
	return step
}

// adviceOnCorrections says how to keep the grades that a teacher has typed since the export. It is always given,
// because tabraft cannot know whether an earlier file was uploaded.
func (f *Filled) adviceOnCorrections() string {
	const advice = "\nTo keep them, as after a late submission, first export the table again, and repeat this command"
	if f.overwrites {
		return advice + " without -overwrite."
	}
	return advice + " with it."
}
