package gradebook

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// headers.go: the fixed headers of the formats in exports.go, and the functions that read them. Moodle's are in
// headers_moodle.go.

// Canvas

var (
	canvasStudent    = regexp.MustCompile(`(?i)^student( name)?$`)
	canvasID         = regexp.MustCompile(`(?i)^id$`)
	canvasSIS        = regexp.MustCompile(`(?i)^sis .* id$`)
	canvasSection    = regexp.MustCompile(`(?i)^section$`)
	canvasAssignment = regexp.MustCompile(`^(.*?) ?\(\d+\)$`)
	canvasIdentity   = regexp.MustCompile(`(?i)^(student( name)?|(last|first) ?name|(sis .* |integration )?id|` +
		`root account|section)$`)
)

// isCanvas needs more than the columns Student and ID, because a teacher's own list may have them too: either a column
// of SIS IDs, or a row without an ID directly below the header.
func isCanvas(t *table, _ []*Grade) bool {
	ids := t.matching(canvasID)
	if len(ids) != 1 || !t.has(canvasAssignment) {
		return false
	}
	hasSplitNames := t.has(lastName) && (t.has(canvasSection) || t.has(canvasSIS))
	hasHeading := t.values(t.header + 1)[ids[0]] == ""
	return (len(t.matching(canvasStudent)) == 1 || hasSplitNames) && (t.has(canvasSIS) || hasHeading)
}

func findCanvasStudents(t *table, _ []*Grade) {
	t.platform, t.id, t.names = Canvas, t.matching(canvasID)[0], t.matching(canvasStudent)
	t.people = slices.DeleteFunc(t.people, t.lacksID)
}

// lacksID reports whether a row has no number in the column of IDs, as headings and totals do.
func (t *table) lacksID(row int) bool { return !strings.ContainsAny(t.values(row)[t.id], digits) }

// pointsPossible returns the target column's cell in the row Points Possible. If that label is translated, the row is
// the first one above the students that has a number there.
func (t *table) pointsPossible() (cell string) {
	isLabel := func(text string) bool { return strings.EqualFold(text, "Points Possible") }
	for row := t.header + 1; row < len(t.rows); row++ {
		if !t.lacksID(row) {
			continue
		}
		values := t.values(row)
		if slices.ContainsFunc(values, isLabel) {
			return values[t.target]
		}
		if cell == "" && t.isAboveStudents(row) && parseDecimal(values[t.target]) > 0 {
			cell = values[t.target]
		}
	}
	return cell
}

func (t *table) isAboveStudents(row int) bool { return len(t.people) == 0 || row < t.people[0] }

func canvasMaximum(t *table) (float64, error) { return t.maximumIn(t.pointsPossible()) }

func canvasUnit(t *table) (Unit, error) {
	if t.pointsPossible() == "(read only)" {
		return "", t.errCalculated()
	}
	return inPoints, nil
}

func canvasKeeps(t *table, at int) bool {
	return canvasIdentity.MatchString(t.head[at]) || slices.Contains(t.names, at)
}

// Brightspace

var (
	brightspaceKey        = regexp.MustCompile(`(?i)^(org ?defined ?id|username)$`)
	brightspaceEnd        = regexp.MustCompile(`(?i)^end-of-line indicator$`)
	brightspaceAssignment = regexp.MustCompile(`^(.+?) (?:(?:Points|Weighted|Text) Grade|(?:Scheme|Grade) Symbol|` +
		`Subtotal (?:Numerator|Denominator)|<[^<>]*>)(?: <[^<>]*>)?$`)
	brightspacePoints = regexp.MustCompile(` Points Grade( <[^<>]*>)?$`)
	brightspaceMax    = regexp.MustCompile(` Points Grade <Numeric MaxPoints:(\d[\d.,]*)[^<>]*>$`)
	// brightspaceOther matches the columns that the import rejects, or does not read as points.
	brightspaceOther = regexp.MustCompile(` ((Weighted|Text) Grade|(Scheme|Grade) Symbol|Numerator|Denominator)` +
		`( <[^<>]*>)?$|<PassFail [^<>]*>$`)
)

// isBrightspace also recognizes translated headers, by the # that begins and ends each row.
func isBrightspace(t *table, _ []*Grade) bool {
	first := t.values(t.header + 1)
	isMarked := strings.HasPrefix(first[0], "#") && first[len(first)-1] == "#"
	return isMarked || t.has(brightspaceEnd) || t.has(brightspaceMax)
}

func brightspaceMaximum(t *table) (float64, error) {
	if m := brightspaceMax.FindStringSubmatch(t.head[t.target]); m != nil {
		return t.maximumIn(m[1])
	}
	return 0, t.errNoMaximum()
}

func brightspaceUnit(t *table) (Unit, error) {
	if title := t.head[t.target]; brightspaceOther.MatchString(title) {
		return "", fmt.Errorf("the column %q takes no points in Brightspace's import: "+
			"export a numeric grade item with the option Points grade", title)
	}
	return inPoints, nil
}

// brightspaceKeeps keeps only the keys and the end-of-line indicator, because the import must not have names.
func brightspaceKeeps(t *table, at int) bool {
	cells := t.column(at)
	isUnmarked := func(cell string) bool { return !strings.HasPrefix(cell, "#") }
	isMarked := len(cells) == len(t.people) && !slices.ContainsFunc(cells, isUnmarked)
	return brightspaceKey.MatchString(t.head[at]) || brightspaceEnd.MatchString(t.head[at]) ||
		isMarked && t.assignmentNames(at) == nil
}

// Blackboard

var (
	blackboardAssignment = regexp.MustCompile(`^(.*?) ?\[[^][]*\] ?\|\d+$`)
	// blackboardColumn captures the words before the points, the points, and the display type.
	blackboardColumn   = regexp.MustCompile(`\[([^][]*?)` + numberPattern + ` ?([^][]*)\] ?\|\d+$`)
	blackboardUsername = regexp.MustCompile(`(?i)^(user ?name|benutzername|nom d.utilisateur|` +
		`nombre de usuario|gebruikersnaam)$`)
	blackboardStudentID = regexp.MustCompile(`(?i)^student id$`)
	// blackboardPoints matches the display types that take a number as points. Old versions name no type.
	blackboardPoints = regexp.MustCompile(`(?i)^(|score|letter|complete/incomplete|` +
		`puntuación|puntaje|pontuação|punteggio|punktzahl|punkte|poäng|分数)$`)
	blackboardPercent = regexp.MustCompile(`(?i)p(er|or|our|ro)[cz]ent|процент|百分|%`)
)

func isBlackboard(t *table, _ []*Grade) bool { return t.has(blackboardColumn) }

func findBlackboardStudents(t *table, _ []*Grade) {
	const defaultColumn = 2 // the username follows the last and the first name
	if found := t.matching(blackboardUsername); len(found) > 0 {
		t.platform, t.id = Blackboard, found[0]
	} else if len(t.head) > defaultColumn+1 && t.assignmentNames(defaultColumn) == nil { // an unknown language
		t.platform, t.id = Blackboard, defaultColumn
	}
}

func blackboardMaximum(t *table) (float64, error) {
	title := t.head[t.target]
	m := blackboardColumn.FindStringSubmatch(title)
	if m == nil {
		return 0, t.errNoMaximum()
	}
	points, err := t.maximumIn(m[2])
	switch {
	case t.unit == inPercent && parseDecimal(m[2]) > 0:
		return 100, nil
	case t.unit == "" && err == nil && points != 100: // out of 100, points and percent are the same
		return points, fmt.Errorf("the column %q is displayed as %q, which may not take points: set its primary "+
			"display to Score and export it again, or give its grade for full points with -max", title, m[3])
	}
	return points, err
}

func blackboardUnit(t *table) (Unit, error) {
	m := blackboardColumn.FindStringSubmatch(t.head[t.target])
	switch {
	case m == nil:
		return inPoints, nil
	case strings.Contains(m[1], "up to"):
		return "", t.errCalculated()
	case blackboardPercent.MatchString(m[3]):
		return inPercent, nil
	case blackboardPoints.MatchString(m[3]):
		return inPoints, nil
	}
	return "", nil
}

func blackboardKeeps(t *table, at int) bool {
	return at == t.id || slices.Contains(t.names, at) || blackboardStudentID.MatchString(t.head[at])
}

// Google Classroom

var (
	classroomEmail  = regexp.MustCompile(`(?i)^(email address|dirección de correo electrónico)$`)
	classroomDate   = regexp.MustCompile(`(?i)^(date|fecha)$`)
	classroomPoints = regexp.MustCompile(`(?i)^(points|puntos)$`)
)

// classroomRow returns the index of the row that has a label in place of a student, or -1.
func (t *table) classroomRow(label *regexp.Regexp) int {
	const headings = 2
	identity := slices.Concat(t.matching(lastName), t.matching(firstName), t.matching(classroomEmail))
	for row := t.header + 1; row <= t.header+headings && row < len(t.rows); row++ {
		values, text := t.values(row), ""
		for _, at := range identity {
			text += values[at]
		}
		if label.MatchString(text) {
			return row
		}
	}
	return -1
}

func isClassroom(t *table, _ []*Grade) bool {
	hasHeaders := t.has(lastName) && t.has(firstName) && t.has(classroomEmail)
	return hasHeaders && (t.classroomRow(classroomDate) >= 0 || t.classroomRow(classroomPoints) >= 0)
}

func findClassroomStudents(t *table, _ []*Grade) {
	headings := []int{t.classroomRow(classroomDate), t.classroomRow(classroomPoints)}
	t.people = slices.DeleteFunc(t.people, func(row int) bool {
		return slices.Contains(headings, row) || strings.EqualFold(t.values(row)[0], "Class average")
	})
}

// classroomAssignment takes a column for an assignment if a heading has its date or its points.
func classroomAssignment(t *table, at int) []string {
	for _, row := range t.rows[t.header+1 : min(t.header+3, len(t.rows))] {
		isHeading := len(row) > at && (classroomDate.MatchString(row[0]) || classroomPoints.MatchString(row[0]))
		if isHeading && strings.ContainsAny(row[at], digits) {
			return t.head[at : at+1]
		}
	}
	return nil
}

func classroomMaximum(t *table) (float64, error) {
	if row := t.classroomRow(classroomPoints); row >= 0 {
		return t.maximumIn(t.values(row)[t.target])
	}
	return 0, t.errNoMaximum()
}

// Gradescope

var (
	gradescopeKey    = regexp.MustCompile(`^(SID|Email)$`)
	gradescopeMax    = regexp.MustCompile(`(^| - )Max Points$`)
	gradescopeDetail = regexp.MustCompile(`^(.+) - (?:Max Points|Submission (?:Time|ID)|Lateness \(H:M:S\))$`)
	// gradescopeQuestion captures the points of a question: 1: Autograder (40.0 pts)
	gradescopeQuestion = regexp.MustCompile(`^[\d.]+: .*\((\d[\d.]*) pts\)$`)
)

const gradescopeTotal = "Total Score"

func isGradescope(t *table, _ []*Grade) bool {
	hasScores := slices.Contains(t.head, gradescopeTotal) || t.has(gradescopeDetail)
	return len(t.matching(gradescopeKey)) == 2 && t.has(gradescopeMax) && hasScores
}

func gradescopeAssignment(t *table, at int) []string {
	title := t.head[at]
	if m := gradescopeDetail.FindStringSubmatch(title); m != nil {
		return m[1:]
	}
	if gradescopeQuestion.MatchString(title) || slices.Contains(t.head, title+" - Max Points") {
		return []string{title}
	}
	return nil
}

func gradescopeMaximum(t *table) (float64, error) {
	title := t.head[t.target]
	if m := gradescopeQuestion.FindStringSubmatch(title); m != nil {
		return t.maximumIn(m[1])
	}
	maxTitle := title + " - Max Points"
	if title == gradescopeTotal {
		maxTitle = "Max Points"
	}
	if at := slices.Index(t.head, maxTitle); at >= 0 {
		return t.maximumInColumn(at)
	}
	return 0, t.errNoMaximum()
}
