package gradebook

import "regexp"

// exports.go: the tables that learning platforms export. Each is recognized by its fixed headers, and everything else
// about it comes from its row below, never from the labels that a teacher chose, unless the teacher has added the
// column. headers.go has the rows' functions.

// An export is the format of a table that a platform exports.
type export struct {
	platform Platform
	name     string

	// recognize reports whether a table has this format.
	recognize func(t *table, all []*Grade) bool
	// findStudents, if not nil, sets the column of the platform's IDs, and removes the rows that are not students.
	findStudents func(t *table, all []*Grade)
	// logins, if not nil, matches the titles of the further columns that identify a student.
	logins *regexp.Regexp
	// unmatched says what to export if no row matches a submission. It may be empty.
	unmatched string

	// assignment, if not nil, returns the names by which -column selects a column that is about an assignment. The
	// first is the complete name. If an assignment has several columns, preferred matches the one for grades.
	assignment func(t *table, at int) []string
	preferred  *regexp.Regexp
	// owns, if not nil, reports whether the platform has written the target column. By default, it has written those
	// that are about an assignment.
	owns func(t *table) bool
	// maximum returns the target column's grade for full points, and maxSource says where that stands. After an error,
	// the teacher can pass -max; a number beside the error is a maximum in an unknown unit.
	maximum   func(t *table) (float64, error)
	maxSource string
	// dropsExcess is set if the import ignores a grade above the maximum. excessNote says what else it does with one.
	dropsExcess bool
	excessNote  string
	// unit says how the platform reads a number in the target column. An error means that the column takes no grades.
	unit func(t *table) (Unit, error)

	// upload describes the file that the platform imports. It is nil if the platform has no import of grades.
	upload *upload
	// submissions, if not nil, returns a submission for each of a folder's entries that the platform has named.
	submissions func(dir string, names []string) (map[string]*Submission, error)
}

// MoodleWorksheet is the Filled.Export of Moodle's grading worksheet.
const MoodleWorksheet = "Moodle worksheet"

// exports lists the formats, each with its sources. A table has the first format that recognizes it, so Moodle's
// worksheet, whose headers may be in any language, comes last. File names are tried from the last row to the first,
// because Canvas's scheme is the least specific.
var exports = []*export{
	// Student,ID,SIS Login ID,Section,Lab 3 (4711)
	// Points Possible,,,,40.00
	//
	// instructure/canvas-lms: lib/gradebook_exporter.rb, lib/gradebook_importer.rb, lib/content_zipper.rb, and
	// infer_comment_context_from_filename in app/models/abstract_assignment.rb.
	{
		platform: Canvas, name: "Canvas",
		recognize:    isCanvas,
		findStudents: findCanvasStudents,
		logins:       regexp.MustCompile(`(?i)^(sis .*|integration) id$`),
		assignment:   titled(canvasAssignment),
		maximum:      canvasMaximum, maxSource: "the row Points Possible",
		unit:        canvasUnit,
		upload:      &upload{instructions: canvasInstructions, keeps: canvasKeeps, otherSeparator: ';', keepsHeadings: true},
		submissions: canvasSubmissions,
	},

	// OrgDefinedId,Username,Last Name,First Name,Lab 3 Points Grade <Numeric MaxPoints:40>,End-of-Line Indicator
	// #20067930,#jdoe,Doe,Jane,,#
	//
	// D2L's "Importing grades", community.d2l.com/brightspace/kb/articles/3538-importing-grades. The names of
	// downloads are those that teachers' public scripts read.
	{
		platform: brightspace, name: "Brightspace",
		recognize:  isBrightspace,
		logins:     brightspaceKey,
		unmatched:  "export the grades with Last Name and First Name and, for teams, with Group Membership",
		assignment: titled(brightspaceAssignment), preferred: brightspacePoints,
		maximum: brightspaceMaximum, maxSource: "the column's title",
		excessNote:  `Brightspace caps grades at the maximum, unless the grade item has "Can Exceed".`,
		unit:        brightspaceUnit,
		upload:      &upload{instructions: brightspaceInstructions, keeps: brightspaceKeeps},
		submissions: brightspaceSubmissions,
	},

	// Last Name,First Name,Username,Student ID,Lab 3 [Total Pts: 40 Score] |2730988
	//
	// Blackboard's "Uploading or Downloading Grade Center Items for Working Offline", library.blackboard.com. It does
	// not name the unit, which comes from getRawValue of each display type in the Grade Center's JavaScript.
	{
		platform: Blackboard, name: "Blackboard",
		recognize:    isBlackboard,
		findStudents: findBlackboardStudents,
		assignment:   titled(blackboardAssignment),
		maximum:      blackboardMaximum, maxSource: "the column's title",
		unit: blackboardUnit,
		upload: &upload{
			instructions: blackboardInstructions, keeps: blackboardKeeps, otherSeparator: '\t', quotesAll: true,
			takesUTF16: true,
		},
		submissions: blackboardSubmissions,
	},

	// Last Name,First Name,Email Address,Lab 3
	// Date,,,1-Mar-2026
	// Points,,,40
	//
	// Grades are points out of maxPoints: developers.google.com/classroom/guides/key-concepts/grades. The layout is the
	// one that public importers of the file expect. Downloaded files keep the names that the students gave them.
	{
		platform: googleClassroom, name: "Google Classroom",
		recognize:    isClassroom,
		findStudents: findClassroomStudents,
		logins:       classroomEmail,
		unmatched:    "put each student's files into a folder that has the student's name or email address",
		assignment:   classroomAssignment,
		maximum:      classroomMaximum, maxSource: "the row Points",
		unit: alwaysPoints,
	},

	// First Name,Last Name,SID,Email,Lab 3,Lab 3 - Max Points,Lab 3 - Submission Time    (a course)
	// First Name,Last Name,SID,Email,Total Score,Max Points,Status                       (one assignment)
	//
	// The layouts are those that public importers expect, such as src/gradelib/io/gradescope.py in eldridgejm/gradelib.
	{
		platform: gradescope, name: "Gradescope",
		recognize:  isGradescope,
		logins:     gradescopeKey,
		assignment: gradescopeAssignment,
		maximum:    gradescopeMaximum, maxSource: "the column Max Points",
		unit:        alwaysPoints,
		submissions: gradescopeSubmissions,
	},

	// First name,Last name,ID number,Email address,Assignment: Lab 3 (Real),Last downloaded from this course
	//
	// moodle/moodle: grade/export/txt/grade_export_txt.php, and format_column_name in grade/export/lib.php. The import,
	// grade/import/csv/classes/load_data.php, reads every number as points, and deletes the grade of an empty cell.
	{
		platform: Moodle, name: "Moodle gradebook",
		recognize:  isMoodleGradebook,
		unmatched:  "for teams and anonymous submissions, export the assignment's grading worksheet",
		assignment: titled(moodleAssignment), preferred: moodleReal,
		owns:        moodleGradebookOwns,
		maximum:     moodleGradebookMaximum,
		unit:        moodleGradebookUnit,
		upload:      &upload{instructions: moodleGradebookInstructions, keeps: moodleGradebookKeeps},
		submissions: moodleSubmissions,
	},

	// Identifier,Full name,Grade,Maximum Grade,Last modified (grade),Feedback comments
	// Participant 123,Jane Doe,,40.00,-,
	//
	// moodle/moodle: mod/assign/feedback/offline/importgradeslib.php and locallib.php.
	{
		platform: Moodle, name: MoodleWorksheet,
		recognize:    isMoodleWorksheet,
		findStudents: findMoodleStudents,
		owns:         moodleWorksheetOwns,
		maximum:      moodleWorksheetMaximum, maxSource: "the column of maximum grades", dropsExcess: true,
		unit:        moodleWorksheetUnit,
		upload:      &upload{instructions: moodleWorksheetInstructions, keeps: moodleWorksheetKeeps},
		submissions: moodleSubmissions,
	},
}

// findExport returns the format of a table, or nil for a teacher's own list.
func findExport(t *table, all []*Grade) *export {
	for _, e := range exports {
		if e.recognize(t, all) {
			return e
		}
	}
	return nil
}

// titled returns an export.assignment that finds the names in the groups of a pattern.
func titled(pattern *regexp.Regexp) func(*table, int) []string {
	return func(t *table, at int) []string {
		if m := pattern.FindStringSubmatch(t.head[at]); m != nil {
			return m[1:]
		}
		return nil
	}
}

func alwaysPoints(*table) (Unit, error) { return inPoints, nil }

// assignmentNames returns the names of the assignment that a column of an export is about, or nil.
func (t *table) assignmentNames(at int) []string {
	if t.export == nil || t.export.assignment == nil {
		return nil
	}
	return t.export.assignment(t, at)
}

// isPlatformsColumn reports whether the platform has written the target column of an export.
func (t *table) isPlatformsColumn() bool {
	if t.export.owns != nil {
		return t.export.owns(t)
	}
	return t.assignmentNames(t.target) != nil
}
