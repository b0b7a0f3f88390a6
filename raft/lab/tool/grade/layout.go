package grade

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// layout.go: detects a table's header, platform and grade column. Columns are identified by name, never
// by position, because teachers reorder them.

// A table is a grid whose layout is known.
type table struct {
	*grid
	header    int      // the index of the row with the names of the columns
	head      []string // the names of the columns
	people    []int    // the indexes of the students' rows
	target    int      // the column for the grades
	maxGrade  float64  // the maximum grade in the target column, or 0 if the table states none
	maxSource string   // where maxGrade was read
	inPercent bool     // the students' grades are shown as percentages

	platform Platform // empty for a teacher's own list
	// id is the index of the column with the platform's student number or login, or -1. names has the indexes of the
	// columns that together form a student's name, if any.
	id    int
	names []int
	// identifying lists the columns that may identify a student, and teams the columns that may name a team.
	identifying, teams []int
	repository         int // the column with the name of a Git repository, or -1
}

// headerRows is the number of rows that are searched for the header, which may follow titles and comments.
const headerRows = 30

// readTable finds the layout of a table.
func readTable(file []byte, o TableOptions, all []*Scorecard) (*table, error) {
	var names []string
	for _, m := range all {
		names = append(names, m.Name)
	}
	grids, err := readGrids(file, names)
	if err != nil {
		return nil, err
	}
	t, err := chooseGrid(grids, o)
	if err != nil {
		return nil, err
	}
	if len(t.rows) > maxCells/len(t.head) { // short rows are padded to the header's width
		return nil, errTooManyCells
	}
	for i := t.header + 1; i < len(t.rows); i++ {
		row := t.values(i)
		if countFilled(row) > 0 && !slices.Equal(row, t.head) &&
			!(countFilled(row) == 1 && strings.HasPrefix(row[0], "# ")) {
			t.people = append(t.people, i)
		}
	}
	t.findPlatform(all)
	if t.target, err = t.findTarget(o.Column); err != nil {
		return nil, err
	}
	t.findPeople(names)
	t.preferOwnColumns(all)
	found, _ := t.match(all)
	for i, m := range found {
		t.inPercent = t.inPercent || m != nil && t.showsPercent(t.people[i])
	}
	maxRow, unclear := t.takeMaxRow(names)
	if unclear != nil && o.Max == 0 {
		return nil, unclear
	}
	if t.isExport() && t.platform != Blackboard {
		// Rows without an ID are totals or, at the top of Canvas's table, a translated "Points Possible" row.
		isOther := func(i int) bool { return !strings.ContainsAny(t.values(i)[t.id], digits) }
		for _, i := range t.people {
			if !isOther(i) {
				break
			}
			if t.platform == Canvas && maxRow == nil && parseDecimal(t.values(i)[t.target]) > 0 {
				maxRow = t.values(i)
			}
		}
		t.people = slices.DeleteFunc(t.people, isOther)
	}
	if t.maxGrade, t.maxSource = o.Max, "-max"; t.maxGrade == 0 {
		t.maxGrade, t.maxSource, err = t.findScale(maxRow)
	}
	// A row without a submission may hold a weight, so its percentage never overrides a maximum in points.
	if o.Max == 0 && err == nil && (t.maxGrade == 0 || percentTitle.MatchString(t.head[t.target]) && t.maxGrade == 100) &&
		slices.ContainsFunc(t.people, t.showsPercent) {
		t.inPercent = true
		t.maxGrade, t.maxSource, err = t.findScale(maxRow)
	}
	return t, err
}

// chooseGrid picks, among the interpretations of a file (one per CSV separator or sheet), the grid with the most
// plausible header row.
func chooseGrid(grids []*grid, o TableOptions) (*table, error) {
	var best *table
	var bestRank int
	var sheets, fitting []string
	for _, g := range grids {
		sheets = append(sheets, strconv.Quote(g.sheet))
		if o.Sheet != "" && !strings.EqualFold(g.sheet, o.Sheet) {
			continue
		}
		t, rank := findHeader(g, o.Column)
		if rank > bestRank {
			best, bestRank = t, rank
		}
		if rank >= targetBonus && g.sheet != "" {
			fitting = append(fitting, strconv.Quote(g.sheet))
		}
	}
	switch {
	case len(fitting) > 1:
		return nil, fmt.Errorf("say with -sheet which of these sheets gets the grades: %s", strings.Join(fitting, ", "))
	case best == nil && o.Sheet != "" && grids[0].sheet == "":
		return nil, errors.New("it is a CSV file, which has no sheets: omit -sheet")
	case best == nil && o.Sheet != "":
		return nil, fmt.Errorf("it has no table in a sheet %q; its sheets are %s", o.Sheet, strings.Join(sheets, ", "))
	case best == nil:
		return nil, errors.New("it has no header with several columns, and rows below it")
	}
	return best, nil
}

// targetBonus is added to the rank of a row that names the grade column.
const targetBonus = 1 << 20

// findHeader returns a table with the most plausible header row, and that row's rank, which is 0 if there is none.
// Titles and comments have fewer cells than the header.
func findHeader(g *grid, column string) (best *table, bestRank int) {
	widest := 0
	for _, row := range g.rows[:min(len(g.rows), headerRows)] {
		widest = max(widest, countFilled(row))
	}
	for i := range min(len(g.rows)-1, headerRows) {
		t := &table{grid: g, header: i, head: g.rows[i], id: -1}
		t.head = t.values(i)
		rank := countFilled(t.head)
		if rank < 2 || 2*rank < widest {
			continue
		}
		if column != "" && len(t.columnsNamed(column)) > 0 || column == "" && slices.ContainsFunc(t.head, isGradeName) {
			rank += targetBonus
		}
		// In a tie, the earlier row is a title, unless it names the students' column.
		if rank > bestRank || rank == bestRank && rank >= targetBonus && !slices.Equal(t.head, best.head) &&
			len(best.matching(personName))+len(best.matching(loginName)) == 0 {
			best, bestRank = t, rank
		}
	}
	return best, bestRank
}

// values returns the normalized cells of a row, one per column.
func (t *table) values(row int) []string {
	all := make([]string, len(t.head))
	for i := range min(len(t.rows[row]), len(all)) {
		all[i] = normalize(t.rows[row][i])
	}
	return all
}

// normalize removes invisible characters, and replaces unusual spaces and digits by plain ones.
func normalize(text string) string {
	return strings.Join(strings.Fields(norm.NFKC.String(invisible.Replace(text))), " ")
}

var invisible = strings.NewReplacer("\u200b", "", "\ufeff", "", "\u200e", "", "\u00ad", "")

// countFilled returns the number of cells that are not empty.
func countFilled(row []string) (n int) {
	for _, cell := range row {
		if strings.TrimSpace(cell) != "" {
			n++
		}
	}
	return n
}

// column returns the non-empty cells of a column, in the students' rows.
func (t *table) column(at int) (cells []string) {
	for _, i := range t.people {
		if at < len(t.rows[i]) && normalize(t.rows[i][at]) != "" {
			cells = append(cells, normalize(t.rows[i][at]))
		}
	}
	return cells
}

// matching returns the columns whose names a pattern matches.
func (t *table) matching(pattern *regexp.Regexp) (found []int) {
	for i, name := range t.head {
		if pattern.MatchString(strings.ReplaceAll(name, "_", " ")) {
			found = append(found, i)
		}
	}
	return found
}

// numberPattern is a regular expression that captures a number, with optional thousands separators.
const numberPattern = `(\d+(?:[ '’]\d{3}\b)*(?:[.,]\d+)*)`

// These patterns recognize column names in several languages.
var (
	gradeName = regexp.MustCompile(`(?i)^(grade|marks?|points|score|punkte|bewertung|calificación|valutazione|voto|` +
		`avaliação|beoordeling|cijfer|ocena|známka|оценка|评分|成绩|成績|評定|評点)( ?[(\[/].*)?$`)
	// "Note" and "nota" mean "grade" in a Moodle table, but may head a column of remarks in a teacher's own list.
	moodleGradeName = regexp.MustCompile(`(?i)^(note|nota)$`)
	maxColumnName   = regexp.MustCompile(`(?i)(^| )(max(\b|im)|máx|massim|maksym|bestwert|nejvyšší|макс|最高|最大|` +
		`out of$|points (available|possible)$|possible points$)`)
	personName = regexp.MustCompile(`(?i)name|^(student|first|last|given|family)$|nom\b|nombre|apellido|nome|naam|` +
		`jméno|имя|фамилия|姓|名`)
	firstName = regexp.MustCompile(`(?i)^(first|given|fore|vor) ?(names?)?$|^(prénom|nombre|nome|voornaam|имя|名)$`)
	lastName  = regexp.MustCompile(`(?i)^(last|family|sur|nach|familien) ?(name)?$|` +
		`^(nom( de famille)?|apellidos?|apellido\(s\)|cognome|achternaam|фамилия|姓)$`)
	loginName = regexp.MustCompile(`(?i)user|login|benutzer|account|mail|github|\b(net|s|uni)?id\b|identi|number|` +
		`matr|kerb|repo`)
	teamName          = regexp.MustCompile(`(?i)team|group|grupp|grupo|groep|skupina|группа`)
	otherPersonColumn = regexp.MustCompile(`(?i)partner|tutor|\bta\b|grader|marker|advis|supervis|betreu|instructor|` +
		`review|mentor|buddy|mates?\b|^(assignment|course) (name|id|url)$`)
	// plainWord matches the further words in titles of a student's own columns, such as "Full name".
	plainWord = regexp.MustCompile(`^(students|full|middle|preferred|legal|display|e|ad+ress?e?|no|nr|handle|of|de|` +
		`famille|complet.?|vollständiger|campus|university|school|sis|net|roster|project|lab)$`)
	canvasStudent  = regexp.MustCompile(`(?i)^student( name)?$`)
	canvasID       = regexp.MustCompile(`(?i)^id$`)
	canvasSection  = regexp.MustCompile(`(?i)^(section|sis .* id)$`)
	canvasIdentity = regexp.MustCompile(`(?i)^(student( name)?|(last|first) ?name|(sis .* |integration )?id|` +
		`root account|section)$`)
	repository = regexp.MustCompile(`(?i)^(student )?repo(sitory)?( name)?$`)
	username   = regexp.MustCompile(`(?i)^(user ?name|benutzername|nom d.utilisateur|` +
		`nombre de usuario|gebruikersnaam)$`)

	// maxRowLabel matches the label of the row with each column's maximum grade, as in Canvas.
	maxRowLabel = regexp.MustCompile(`(?i)^(points possible|possible points|out of|` +
		`max(imum|[.:])|max(imum|\.)? (points|score|grade)):?$`)
	// blackboardMax captures the maximum in a column's name: Lab 3 [Total Pts: 100 Score] |2730988
	blackboardMax = regexp.MustCompile(`\[[^][]*?` + numberPattern + `[^][]*\] ?\|\d+$`)
	// ownListMax captures the maximum in Lab 3 (out of 50), Lab 3 /50, Lab 3 (max. 50) and Lab 3 (50 points).
	ownListMax = regexp.MustCompile(`(?i)(?:out of |[ (\[]/ ?|max\.?:? ?)` + numberPattern + `|` +
		`[(\[]` + numberPattern + ` ?(?:points|pts|punkte|marks)`)
	// columnSuffix matches the ID that Canvas and Blackboard append to a column's title.
	columnSuffix = regexp.MustCompile(` ?(\(\d+\)|\[.*\] ?\|\d+)$`)
	// participant is Moodle's identifier of a student: Participant 123
	participant = regexp.MustCompile(`^(\D+?) ?(\d+)$`)
)

func isGradeName(name string) bool {
	return gradeName.MatchString(name) || moodleGradeName.MatchString(name)
}

// findPlatform detects which platform exported the table, and sets t.platform and t.id.
func (t *table) findPlatform(all []*Scorecard) {
	students, ids := t.matching(canvasStudent), t.matching(canvasID)
	switch {
	case len(ids) == 1 && len(t.matching(lastName)) == 1 && len(t.matching(canvasSection)) > 0 &&
		slices.ContainsFunc(t.head, columnSuffix.MatchString): // first and last names are in separate columns
		t.platform, t.id = Canvas, ids[0]
	case len(students) == 1 && len(ids) == 1:
		t.platform, t.id, t.names = Canvas, ids[0], students
	case len(t.head) > 3 && len(t.matching(blackboardMax)) > 0:
		// If the header's language is unknown, assume that the username is in its default column.
		t.platform, t.id = Blackboard, append(t.matching(username), 2)[0]
	default:
		for at := range t.head {
			if t.hasParticipants(at, all) {
				t.platform, t.id = Moodle, at
				return
			}
		}
	}
}

// isExport reports whether the table was exported by a platform. The columns Student and ID alone do not prove that it
// is from Canvas, because a teacher's own list may have them too.
func (t *table) isExport() bool {
	return t.platform != "" && (t.platform != Canvas || slices.ContainsFunc(t.head, columnSuffix.MatchString))
}

// hasParticipants reports whether a column holds Moodle's identifiers, such as "Participant 123". If the word is in an
// unknown language, one of the numbers must also be the ID of a Moodle submission.
func (t *table) hasParticipants(at int, all []*Scorecard) bool {
	labels, known := map[string]int{}, false
	for _, cell := range t.column(at) {
		if m := participant.FindStringSubmatch(cell); m != nil && !teamName.MatchString(t.head[at]) {
			labels[m[1]]++
			known = known || isParticipant(m[1]) || len(m[1]) > 3 && slices.ContainsFunc(all, func(one *Scorecard) bool {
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

// columnsNamed returns the columns that the -column flag selects: the columns with exactly that title or, if there are
// none, the columns whose titles begin with it.
func (t *table) columnsNamed(column string) []int {
	var exact, begun []int
	column = strings.ToLower(normalize(column))
	for i, name := range t.head {
		name = strings.ToLower(name)
		rest, begins := strings.CutPrefix(name, column)
		isDigit := func(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }
		switch {
		case name == column || columnSuffix.ReplaceAllString(name, "") == column:
			exact = append(exact, i)
		case begins && column != "" && !(isDigit(column[len(column)-1:]) && isDigit(rest)): // Lab 1 is not Lab 10
			begun = append(begun, i)
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return begun
}

// findTarget returns the column for the grades.
func (t *table) findTarget(column string) (int, error) {
	found := t.matching(gradeName)
	switch {
	case column != "":
		found = t.columnsNamed(column)
	case t.platform == Moodle && len(found) == 0:
		found = t.matching(moodleGradeName)
		// If the header's language is unknown, the grade column is the empty column before the maximum grade.
		for at := 1; at < len(t.head) && len(t.matching(moodleGradeName)) == 0; at++ {
			if t.isMoodleMax(at) && len(t.column(at-1)) == 0 {
				found = append(found, at-1)
			}
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	ask := "say with -column which of these columns gets the grades"
	if column != "" {
		ask = fmt.Sprintf("%d columns fit -column %q. The columns are", len(found), column)
	}
	return 0, fmt.Errorf("%s: %s", ask, strings.Join(t.head, " | "))
}

var twoDecimals = regexp.MustCompile(`^\d+[.,]\d\d$`)

// isMoodleMax reports whether a column looks like Moodle's maximum grade: the same number in every row, with two
// decimals.
func (t *table) isMoodleMax(at int) bool {
	cells := slices.Compact(t.column(at))
	return len(cells) == 1 && twoDecimals.MatchString(cells[0])
}

// findPeople finds the columns that identify students and teams, and sets t.names, t.identifying and t.teams.
func (t *table) findPeople(submitted []string) {
	others := append(t.matching(otherPersonColumn), t.target)
	except := func(columns, without []int) []int {
		return slices.DeleteFunc(columns, func(at int) bool { return slices.Contains(without, at) })
	}
	t.teams = except(t.matching(teamName), others)
	t.repository = append(t.matching(repository), -1)[0]
	logins := except(t.matching(loginName), others)
	names := except(except(except(t.matching(personName), others), t.teams), logins)
	first, last := t.matching(firstName), t.matching(lastName)
	switch {
	case t.names != nil:
	case len(first) == 1 && len(last) == 1:
		t.names = []int{min(first[0], last[0]), max(first[0], last[0])}
	case t.platform == Blackboard:
		t.names = []int{0, 1}
	case len(names) == 1:
		t.names = names
	case t.platform == Moodle && t.id+1 < len(t.head) && !slices.Contains(t.teams, t.id+1):
		t.names = []int{t.id + 1}
	}
	t.identifying = slices.Sorted(slices.Values(slices.Concat(names, logins)))
	everything := make([]int, len(t.head))
	for at := range everything {
		everything[at] = at
	}
	// Columns with unknown titles count only if the known ones name no submission, because a note can be a name too.
	if len(names) == 0 && !t.hasAnyName(logins, submitted) {
		t.identifying = except(slices.Clone(everything), slices.Concat(others, t.teams))
	}
	if t.platform == Moodle && len(t.teams) == 0 && !t.hasAnyName(t.names, submitted) {
		t.teams = except(everything, slices.Concat(others, t.names, []int{t.id}))
	}
}

// preferOwnColumns drops the columns that may be about somebody else, such as "Proctor name", unless the remaining
// ones match no submission. A student has many logins, so "Forum login" stays if it agrees with the remaining ones.
func (t *table) preferOwnColumns(all []*Scorecard) {
	qualifies := func(word string) bool {
		return !slices.ContainsFunc([]*regexp.Regexp{personName, loginName, teamName, plainWord},
			func(known *regexp.Regexp) bool { return known.MatchString(word) })
	}
	own := func(columns []int) []int {
		return slices.DeleteFunc(slices.Clone(columns), func(at int) bool {
			return slices.ContainsFunc(words(t.head[at]), qualifies)
		})
	}
	narrow := *t
	if narrow.identifying = own(t.identifying); !t.isExport() {
		narrow.names, narrow.teams = own(t.names), own(t.teams)
	}
	found, _ := narrow.match(all)
	if !slices.ContainsFunc(found, func(m *Scorecard) bool { return m != nil }) {
		return
	}
	t.names, t.teams = narrow.names, narrow.teams
	t.identifying = slices.DeleteFunc(t.identifying, func(at int) bool {
		return !slices.Contains(narrow.identifying, at) &&
			(!slices.Contains(t.matching(loginName), at) || t.contradicts(at, found, all))
	})
}

// contradicts reports whether a column is ambiguous, or pairs a row or a submission differently than found does.
func (t *table) contradicts(at int, found, all []*Scorecard) bool {
	alone := table{grid: t.grid, head: t.head, people: t.people, id: -1, repository: -1, identifying: []int{at}}
	named, doubts := alone.match(all)
	for i, m := range named {
		if len(doubts[i]) > 0 || m != nil && m != found[i] && (found[i] != nil || slices.Contains(found, m)) {
			return true
		}
	}
	return false
}

// hasAnyName reports whether a cell in one of the columns is one of the names.
func (t *table) hasAnyName(columns []int, names []string) bool {
	split := make([][]string, len(names))
	for i, name := range names {
		split[i] = words(name)
	}
	for _, at := range columns {
		for _, cell := range t.column(at) {
			if own := words(cell); slices.ContainsFunc(split, func(name []string) bool { return sameName(own, name) }) {
				return true
			}
		}
	}
	return false
}
