package grade

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// match.go: finds whose grade belongs in each row of a table. Platforms number people, teams and submissions, and these
// numbers can be equal. So a number counts only in the column with those of people. Where a doubt is left, nobody gets
// a grade, and the teacher has to look.

// A person is somebody who has a grade. Gradescope names each member of a team.
type person struct {
	*Marks
	name   []string // its words
	logins []string
}

// peopleOf returns the people who have the grades.
func peopleOf(all []*Marks) (people []person) {
	for _, m := range all {
		names := m.Team
		if len(names) == 0 {
			names = []string{m.Name}
		}
		for i, name := range names {
			p := person{Marks: m, name: words(name)}
			if i < len(m.logins) {
				p.logins = m.logins[i]
			}
			if m.platform == Folders { // the folder may be named by a login
				p.logins = append(slices.Clip(p.logins), name)
			}
			people = append(people, p)
		}
	}
	return people
}

// A line is a row of a table, prepared for comparing.
type line struct {
	id     string
	name   []string   // the words of the columns for the name
	names  [][]string // those of each cell and pair of cells that may be the name
	teams  [][]string
	logins []string
}

func (t *table) line(row int) (l line) {
	values := t.values(row)
	if t.id >= 0 {
		l.id = strings.TrimSuffix(values[t.id], ".0") // some programs make a decimal of it
	}
	for _, at := range t.names {
		l.name = append(l.name, words(values[at])...)
	}
	l.names = append(l.names, l.name)
	for _, at := range t.known {
		l.names = append(l.names, words(values[at]))
		if len(t.names) == 0 && slices.Contains(t.known, at-1) {
			l.names = append(l.names, words(values[at-1]+" "+values[at]))
		}
		if values[at] != "" && loginName.MatchString(strings.ReplaceAll(t.head[at], "_", " ")) {
			local, _, _ := strings.Cut(values[at], "@")
			l.logins = append(l.logins, values[at], strings.TrimSuffix(local, ".0"))
		}
	}
	for _, at := range t.teams {
		l.teams = append(l.teams, words(values[at]))
	}
	return l
}

// fit is how well a person fits a row.
type fit int

const (
	apart    fit = iota
	doubtful     // the name is the same and the number is not, or the other way round
	named        // the name is the same, and there is no number to compare
	byLogin      // a login or a student number is the same
	certain
)

// fit compares a person with a row. ids has the numbers of all rows.
func (t *table) fit(l line, p person, ids map[string]bool) fit {
	is := func(name []string) bool { return sameName(name, p.name) }
	name, hasNumber := is(l.name), p.ID != ""
	switch {
	case p.platform != "" && p.platform != t.platform, t.platform == "":
	case t.platform == Moodle:
		// A row has "Participant 123" and, unless the grading is anonymous, the name. A team has a number of its own, which
		// is nobody's. Older versions write a folder "Team A-Jane Doe" for each member instead.
		label := strings.TrimRight(l.id, digits)
		number := hasNumber && l.id == label+p.ID
		member := len(l.name) > 0 && len(p.name) > len(l.name) && slices.Equal(p.name[len(p.name)-len(l.name):], l.name)
		if slices.ContainsFunc(l.teams, is) || number && (p.anonymous || member || is(words(label))) {
			return certain
		}
		return compare(number, name, hasNumber)
	case t.platform == Canvas:
		// A team's submission has the name of the team and the number of one member. Canvas gives the others the same grade.
		number := hasNumber && l.id == p.ID
		ambiguous := slices.ContainsFunc(p.otherIDs, func(id string) bool { return ids[id] })
		return compare(number, name || number && !ambiguous, hasNumber)
	case t.platform == Blackboard:
		number := hasNumber && strings.EqualFold(l.id, p.ID)
		return compare(number, number || name, hasNumber)
	}
	isLogin := func(own string) bool {
		return own != "" && slices.ContainsFunc(l.logins, func(login string) bool { return strings.EqualFold(login, own) })
	}
	switch {
	case slices.ContainsFunc(l.teams, is) && t.platform != Moodle && !isNumber(p.Name):
		return certain
	case slices.ContainsFunc(p.logins, isLogin):
		return byLogin
	case slices.ContainsFunc(l.names, is):
		return named
	}
	return apart
}

func isNumber(text string) bool { return strings.Trim(text, digits) == "" }

// compare returns how well somebody fits whose number and name are the same or not.
func compare(number, name, hasNumber bool) fit {
	switch {
	case number && name:
		return certain
	case name && !hasNumber:
		return named
	case number || name:
		return doubtful
	}
	return apart
}

// match returns the grade that belongs to each row of people, or nil. doubts has those that may belong to a row, if
// that is not certain.
func (t *table) match(all []*Marks) (found []*Marks, doubts [][]*Marks) {
	people, ids := peopleOf(all), map[string]bool{}
	var lines []line
	for _, row := range t.people {
		lines = append(lines, t.line(row))
		ids[lines[len(lines)-1].id] = true
	}
	// A person can only have the rows that fit best.
	fits, best, claims := make([][]fit, len(lines)), make([]fit, len(people)), make([]int, len(people))
	for i, l := range lines {
		for k, p := range people {
			how := t.fit(l, p, ids)
			if fits[i] = append(fits[i], how); how > best[k] {
				best[k], claims[k] = how, 0
			}
			if how == best[k] {
				claims[k]++
			}
		}
	}
	found, doubts = make([]*Marks, len(lines)), make([][]*Marks, len(lines))
	for i := range lines {
		var sure, maybe []int
		for k, how := range fits[i] {
			if how == certain {
				sure = append(sure, k)
			} else if how != apart && how == best[k] {
				maybe = append(maybe, k)
			}
		}
		if len(sure) == 1 || len(sure) == 0 && len(maybe) == 1 && best[maybe[0]] >= named && claims[maybe[0]] == 1 {
			found[i] = people[append(sure, maybe...)[0]].Marks
			continue
		}
		if len(sure) == 0 {
			sure = maybe
		}
		for _, k := range sure {
			doubts[i] = append(doubts[i], people[k].Marks)
		}
	}
	return found, doubts
}

// sameName reports whether the words of two names are of one person: "Doe, Jane", "Jane Doe" and Canvas's "doejane".
func sameName(one, other []string) bool {
	if len(one) < len(other) {
		one, other = other, one
	}
	if len(other) == 0 {
		return false
	}
	whole, want := strings.Join(one, ""), strings.Join(other, "")
	if len(whole) != len(want) {
		return false
	}
	for _, word := range one {
		if whole == want {
			return true
		}
		if isNumber(word) { // team 1 2 is not team 21
			return false
		}
		whole = whole[len(word):] + word
	}
	return false
}

// words returns the words of a name, in lower case. Platforms leave out signs, and some systems write ö as two
// characters.
func words(name string) []string {
	var all []string
	between := func(r rune) bool { return strings.ContainsRune(" ,.-_\t", r) }
	for word := range strings.FieldsFuncSeq(strings.ToLower(norm.NFKC.String(name)), between) {
		word = strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) || unicode.IsMark(r) || unicode.IsDigit(r) {
				return r
			}
			return -1
		}, word)
		if word != "" {
			all = append(all, word)
		}
	}
	return all
}
