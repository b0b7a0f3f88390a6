package gradebook

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// headers_moodle.go: reads Moodle's two exports, whose headers are in the teacher's language.

// The gradebook

var (
	// moodleAssignment captures "Assignment: Lab 3" and "Lab 3" in "Assignment: Lab 3 (Real)".
	moodleAssignment = regexp.MustCompile(`^((?:[^:]+: ?)?(.+)) \([^()]+\)$`)
	moodleReal       = regexp.MustCompile(` \(Real\)$`)
	moodleFixed      = regexp.MustCompile(`^(Last downloaded from this course|` +
		`Course total \((Real|Percentage|Letter)\)|.+: .+ \(Real\))$`)
	// moodleDisplayType matches (Real), (Percentage) and their translations.
	moodleDisplayType = regexp.MustCompile(` \(\pL[\pL\pM ]*\)$`)
	unixTime          = regexp.MustCompile(`^[12]\d{9}$`)
)

// isMoodleGradebook also recognizes translated headers, by the last two columns: a grade with its display type, and the
// time of the export under a title of several words.
func isMoodleGradebook(t *table, _ []*Grade) bool {
	last := len(t.head) - 1
	endsWithTime := unixTime.MatchString(t.values(t.header + 1)[last]) && len(strings.Fields(t.head[last])) > 3
	return t.has(moodleFixed) || endsWithTime && moodleAssignment.MatchString(t.head[last-1])
}

func moodleGradebookOwns(t *table) bool { return moodleDisplayType.MatchString(t.head[t.target]) }

func moodleGradebookMaximum(t *table) (float64, error) {
	return 0, fmt.Errorf("it is Moodle's gradebook, which lacks the maximum of %q: give the assignment's maximum "+
		"points with -max, or export its grading worksheet", t.head[t.target])
}

// moodleGradebookUnit returns points for a column in percent too, because the import ignores the display type.
func moodleGradebookUnit(t *table) (Unit, error) {
	title := t.head[t.target]
	if strings.HasPrefix(title, "Course total (") {
		return "", t.errCalculated()
	}
	if strings.HasSuffix(title, " (Feedback)") {
		return "", fmt.Errorf("the column %q holds comments: choose the one that ends in (Real) with -column", title)
	}
	return inPoints, nil
}

func moodleGradebookKeeps(t *table, at int) bool {
	return slices.Contains(t.identifying, at) || t.assignmentNames(at) == nil && at < t.firstAssignment()
}

// firstAssignment returns the first column that is about an assignment.
func (t *table) firstAssignment() (at int) {
	for at < len(t.head) && t.assignmentNames(at) == nil {
		at++
	}
	return at
}

// The grading worksheet

var (
	// participant is Moodle's identifier of a student: Participant 123
	participant = regexp.MustCompile(`^(\D+?) ?(\d+)$`)
	// These match the translations of Grade (where gradeName does not), Maximum Grade and Feedback comments.
	moodleGradeName = regexp.MustCompile(`(?i)^(note|nota)$`)
	moodleMax       = regexp.MustCompile(`(?i)(^| )(max(\b|im)|máx|massim|maksym|bestwert|nejvyšší|макс|最高|最大)`)
	moodleComments  = regexp.MustCompile(`(?i)feedback|[ck]omm?ent|opmerking|отзыв|комментар|反馈|フィードバック`)

	moodleMaxInEnglish = regexp.MustCompile(`(?i)^maximum grade$`)
	moodleMarker       = regexp.MustCompile(`^Marker \d+$`)
	twoDecimals        = regexp.MustCompile(`^\d+[.,]\d\d$`)
)

func isMoodleWorksheet(t *table, all []*Grade) bool { return t.participantsColumn(all) >= 0 }

func findMoodleStudents(t *table, all []*Grade) {
	t.platform, t.id = Moodle, t.participantsColumn(all)
	t.people = slices.DeleteFunc(t.people, t.lacksID)
}

// participantsColumn returns the column with Moodle's identifiers, or -1.
func (t *table) participantsColumn(all []*Grade) int {
	for at := range t.head {
		if t.hasParticipants(at, all) {
			return at
		}
	}
	return -1
}

// hasParticipants reports whether a column holds Moodle's identifiers, such as "Participant 123". If the word is in an
// unknown language, one of the numbers must also be the ID of a Moodle submission.
func (t *table) hasParticipants(at int, all []*Grade) bool {
	labels, known := map[string]int{}, false
	for _, cell := range t.column(at) {
		if m := participant.FindStringSubmatch(cell); m != nil && !teamName.MatchString(t.head[at]) {
			labels[m[1]]++
			known = known || isParticipant(m[1]) || len(m[1]) > 3 && slices.ContainsFunc(all, func(one *Grade) bool {
				return one.platform == Moodle && one.ID == m[2]
			})
		}
	}
	for _, rows := range labels {
		if known && 2*rows >= len(t.people) { // half is enough, because teachers add rows with totals
			return true
		}
	}
	return false
}

// moodleGradeColumns returns the columns that may be Grade in a language that gradeName does not know.
func (t *table) moodleGradeColumns() []int {
	found := t.matching(moodleGradeName)
	if len(found) > 0 {
		return found
	}
	for at := 1; at < len(t.head); at++ { // Grade is the empty column before Maximum Grade
		if t.isMoodleMax(at) && len(t.column(at-1)) == 0 {
			found = append(found, at-1)
		}
	}
	return found
}

// isMoodleMax reports whether a column looks like Moodle's maximum grade: the same number in every row, with two
// decimals.
func (t *table) isMoodleMax(at int) bool {
	cells := slices.Compact(t.column(at))
	return len(cells) == 1 && twoDecimals.MatchString(cells[0])
}

func moodleWorksheetOwns(t *table) bool {
	title := t.head[t.target]
	isGrade := isGradeName(title) || slices.Contains(t.moodleGradeColumns(), t.target)
	return isGrade && !strings.ContainsAny(title, digits)
}

// moodleWorksheetMaximum reads Maximum Grade, which follows Grade unless the teacher has moved it.
func moodleWorksheetMaximum(t *table) (float64, error) {
	found, next := t.matching(moodleMax), t.target+1
	if t.has(moodleMaxInEnglish) {
		found = t.matching(moodleMaxInEnglish)
	}
	switch {
	case slices.Contains(found, next), len(found) == 0 && t.isMoodleMax(next):
		return t.maximumInColumn(next)
	case len(found) == 1 && isGradeName(t.head[t.target]):
		return t.maximumInColumn(found[0])
	}
	return 0, t.errNoMaximum()
}

// moodleWorksheetUnit refuses an assignment that is graded on a scale of words, which the column after Grade lists on
// one line each. The import ignores a grade that is not on the scale.
func moodleWorksheetUnit(t *table) (Unit, error) {
	next := t.target + 1
	if next >= len(t.head) || len(t.people) == 0 || next >= len(t.rows[t.people[0]]) {
		return inPoints, nil
	}
	scale := t.rows[t.people[0]][next]
	isScale := strings.EqualFold(t.head[next], "Scale") ||
		strings.Contains(scale, "\n") && !moodleComments.MatchString(t.head[next])
	if isScale && strings.ContainsFunc(scale, unicode.IsLetter) {
		return "", fmt.Errorf("the assignment is graded on the scale %q, so Moodle would ignore points: set its "+
			"grade type to Point, and export the worksheet again", strings.Join(strings.Fields(scale), " "))
	}
	return inPoints, nil
}

// moodleWorksheetKeeps omits the comments and the markers' marks, which the import would set back to the export's.
func moodleWorksheetKeeps(t *table, at int) bool {
	return !moodleComments.MatchString(t.head[at]) && !moodleMarker.MatchString(t.head[at])
}
