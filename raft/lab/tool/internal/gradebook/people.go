package gradebook

import (
	"regexp"
	"slices"
	"strings"
)

// people.go: finds the columns that identify students and teams. An export's format names its own. The columns of a
// teacher's list, and those that a teacher has added to an export, are found by their titles.

// These patterns recognize column names in several languages.
var (
	personName = regexp.MustCompile(`(?i)name|^(student|first|last|given|family)$|nom\b|nombre|apellido|nome|naam|` +
		`jméno|имя|фамилия|姓|名|이름|성명`)
	firstName = regexp.MustCompile(`(?i)^(first|given|fore|vor) ?(names?)?$|^(prénom|nombre|nome|voornaam|имя|名)$`)
	lastName  = regexp.MustCompile(`(?i)^(last|family|sur|nach|familien) ?(name)?$|` +
		`^(nom( de famille)?|apellidos?|apellido\(s\)|cognome|achternaam|фамилия|姓)$`)
	loginName = regexp.MustCompile(`(?i)user|login|benutzer|account|mail|github|\b(net|s|uni)?id\b|identi|number|` +
		`matr|kerb|repo|[学學][号號]|[学學][籍生](番号|[编編]?[号號])|학번`)
	teamName          = regexp.MustCompile(`(?i)team|group|grupp|grupo|groep|skupina|группа`)
	otherPersonColumn = regexp.MustCompile(`(?i)partner|tutor|\bta\b|grader|marker|advis|supervis|betreu|instructor|` +
		`review|mentor|buddy|mates?\b|^(assignment|course) (name|id|url)$|[队隊]友|搭[档檔]|助教|[导導教老][师師]`)
	// plainWord matches the further words in titles of a student's own columns, such as "Full name".
	plainWord = regexp.MustCompile(`^(students|full|middle|preferred|legal|display|e|ad+ress?e?|no|nr|handle|of|de|` +
		`famille|complet.?|vollständiger|campus|university|school|sis|net|roster|project|lab)$`)
	repository = regexp.MustCompile(`(?i)^(student )?repo(sitory)?( name)?$`)
)

// findStudents finds the column of a platform's IDs, and removes the rows of an export that are not students.
func (t *table) findStudents(all []*Grade) {
	students, ids := t.matching(canvasStudent), t.matching(canvasID)
	switch {
	case t.export != nil && t.export.findStudents != nil:
		t.export.findStudents(t, all)
	case t.export == nil && len(students) == 1 && len(ids) == 1: // a list that began as an export of Canvas
		t.platform, t.id, t.names = Canvas, ids[0], students
	}
}

// isFixedLogin reports whether the format of an export says that a column identifies students.
func (t *table) isFixedLogin(at int) bool {
	return t.export != nil && t.export.logins != nil && t.export.logins.MatchString(t.head[at])
}

// isLogin reports whether a column has logins, email addresses or student numbers.
func (t *table) isLogin(at int) bool {
	return t.isFixedLogin(at) || loginName.MatchString(strings.ReplaceAll(t.head[at], "_", " "))
}

func (t *table) loginColumns() (found []int) {
	for at := range t.head {
		if t.isLogin(at) {
			found = append(found, at)
		}
	}
	return found
}

// findPeople finds the columns that identify students and teams, and sets t.names, t.identifying and t.teams.
func (t *table) findPeople(submitted []string) {
	others := append(t.matching(otherPersonColumn), t.target)
	for at := range t.head {
		if t.assignmentNames(at) != nil { // its title may have any words, as "Team project" does
			others = append(others, at)
		}
	}
	except := func(columns, without []int) []int {
		return slices.DeleteFunc(columns, func(at int) bool { return slices.Contains(without, at) })
	}
	t.teams = except(t.matching(teamName), others)
	t.repository = append(t.matching(repository), -1)[0]
	logins := except(t.loginColumns(), others)
	names := except(except(except(t.matching(personName), others), t.teams), logins)
	first, last := t.matching(firstName), t.matching(lastName)
	switch {
	case t.names != nil:
	case len(first) == 1 && len(last) == 1:
		t.names = []int{min(first[0], last[0]), max(first[0], last[0])}
	case t.platform == Blackboard && t.id > 1:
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
func (t *table) preferOwnColumns(all []*Grade) {
	qualifies := func(word string) bool {
		return !slices.ContainsFunc([]*regexp.Regexp{personName, loginName, teamName, plainWord},
			func(known *regexp.Regexp) bool { return known.MatchString(word) })
	}
	own := func(columns []int) []int {
		return slices.DeleteFunc(slices.Clone(columns), func(at int) bool {
			return !t.isFixedLogin(at) && slices.ContainsFunc(words(t.head[at]), qualifies)
		})
	}
	narrow := *t
	narrow.identifying = own(t.identifying)
	if t.export == nil {
		narrow.names, narrow.teams = own(t.names), own(t.teams)
	}
	found, _ := narrow.match(all)
	if !slices.ContainsFunc(found, func(m *Grade) bool { return m != nil }) {
		return
	}
	t.names, t.teams = narrow.names, narrow.teams
	t.identifying = slices.DeleteFunc(t.identifying, func(at int) bool {
		return !slices.Contains(narrow.identifying, at) &&
			(!t.isLogin(at) || t.contradicts(at, found, all))
	})
}

// contradicts reports whether a column is ambiguous, or pairs a row or a submission differently than found does.
func (t *table) contradicts(at int, found, all []*Grade) bool {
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
