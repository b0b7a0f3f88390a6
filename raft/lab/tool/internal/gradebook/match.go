package gradebook

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// match.go: matches the rows of a table with submissions. Platforms number students, teams and submissions separately,
// and the numbers can collide, so an ID is compared only with the column of student IDs. An ambiguous row gets no
// grade and is reported to the teacher.

// A person is a student with a scorecard. The members of a Gradescope team share a scorecard.
type person struct {
	*Grade
	name   []string // split into words
	logins []string
}

// peopleOf returns the students of all scorecards.
func peopleOf(all []*Grade) (people []person) {
	for _, m := range all {
		names := m.Team
		if len(names) == 0 {
			names = []string{m.Name}
		}
		for i, name := range names {
			p := person{Grade: m, name: words(name)}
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

// rowKeys has the values of a table row that can identify a student.
type rowKeys struct {
	id     string
	name   []string   // the words in the name columns
	names  [][]string // the words of each cell, and pair of cells, that could be a name
	teams  [][]string
	logins []string
	// numbers are the logins that are student numbers. otherNumbers are in columns with unknown titles.
	numbers, otherNumbers []string
	// repository is the name of the student's Git repository, which the members of a team share.
	repository string
}

func (t *table) rowKeys(row int) (l rowKeys) {
	values := t.values(row)
	if t.id >= 0 {
		l.id = strings.TrimSuffix(values[t.id], ".0") // spreadsheets may export an ID as a float
	}
	for _, at := range t.names {
		l.name = append(l.name, words(values[at])...)
	}
	l.names = append(l.names, l.name)
	for _, at := range t.identifying {
		l.names = append(l.names, words(values[at]))
		if len(t.names) == 0 && slices.Contains(t.identifying, at-1) {
			l.names = append(l.names, words(values[at-1]+" "+values[at]))
		}
		login := strings.TrimPrefix(values[at], "#") // Brightspace marks its keys, so that Excel leaves them alone
		if login != "" && t.isLogin(at) {
			local, _, _ := strings.Cut(login, "@")
			l.logins = append(l.logins, login, strings.TrimSuffix(local, ".0"))
		}
	}
	l.numbers = numbersAmong(l.logins)
	for at, title := range t.head {
		if numbers := numbersAmong(values[at : at+1]); numbers != nil && !t.isLogin(at) &&
			!otherPersonColumn.MatchString(title) {
			l.otherNumbers = append(l.otherNumbers, numbers...)
		}
	}
	if t.repository >= 0 {
		l.repository = values[t.repository]
	}
	for _, at := range t.teams {
		l.teams = append(l.teams, words(values[at]), words(asMoodleFolder.Replace(values[at])))
	}
	return l
}

// asMoodleFolder turns a team's name into that of its folder, which Moodle escapes as HTML and then cleans of
// ampersands. The reverse would be ambiguous, as in "Camp; Fire".
var asMoodleFolder = strings.NewReplacer("&", "amp;", "<", "lt;", ">", "gt;")

// A matchQuality says how well a student matches a row.
type matchQuality int

const (
	noMatch  matchQuality = iota
	doubtful              // only one of the name and the ID matches, or the ID lacks its leading zeros
	byName                // the name is the same, and there is no number to compare
	byLogin               // a login or a student number is the same
	certain
)

// quality compares a student with a row. ids is the set of student IDs in the table.
func (t *table) quality(l rowKeys, p person, ids map[string]bool) matchQuality {
	is := func(name []string) bool { return sameName(name, p.name) }
	name, hasNumber := is(l.name), p.ID != ""
	switch {
	case p.platform == brightspace:
		if how := brightspaceQuality(l, p); how != noMatch {
			return how
		}
	case p.platform != "" && p.platform != t.platform, t.platform == "":
	case t.platform == Moodle:
		// A Moodle row has an identifier such as "Participant 123" and, unless grading is anonymous, the student's
		// name. A team's submission has the team's own number, which matches no row. Older Moodle versions write a
		// folder such as "Team A-Jane Doe" for each member instead.
		label := strings.TrimRight(l.id, digits)
		number := hasNumber && l.id == label+p.ID
		member := len(l.name) > 0 && len(p.name) > len(l.name) && slices.Equal(p.name[len(p.name)-len(l.name):], l.name)
		if slices.ContainsFunc(l.teams, is) || number && (p.anonymous || member || is(words(label))) {
			return certain
		}
		return compare(number, name, hasNumber)
	case t.platform == Canvas:
		// A team's submission has the name of the team and the ID of one member. Canvas copies that member's grade to
		// the rest of the team.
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
	// A spreadsheet drops the leading zeros of a student number.
	isPadded := func(own string) bool { return isNumber(own) && isLogin(strings.TrimLeft(own, "0")) }
	switch {
	case slices.ContainsFunc(l.teams, is) && t.platform != Moodle && !isNumber(p.Name),
		l.repository != "" && strings.EqualFold(l.repository, p.Name):
		return certain
	case slices.ContainsFunc(p.logins, isLogin):
		return byLogin
	case slices.ContainsFunc(l.names, is):
		return byName
	case slices.ContainsFunc(p.logins, isPadded):
		return doubtful
	}
	return noMatch
}

// brightspaceQuality compares a row with a name in Brightspace's download that has more than the student's name, as in
// "jdoe Jane Doe", "N0123456 - Jane Doe" and "Team A - Jane Doe". The download's IDs are in no export.
func brightspaceQuality(l rowKeys, p person) matchQuality {
	first, last, hasTwoParts := strings.Cut(p.Name, " - ")
	if !hasTwoParts {
		first, last, _ = strings.Cut(p.Name, " ")
	}
	isTeam := slices.ContainsFunc(l.teams, func(team []string) bool { return sameName(team, words(first)) })
	isLogin := slices.ContainsFunc(l.logins, func(login string) bool { return strings.EqualFold(login, first) })
	isName := sameName(l.name, words(last))
	switch {
	case hasTwoParts && isTeam:
		return certain
	case isLogin && (isName || strings.ContainsAny(first, digits)): // the login ann may not be Ann Lee's
		return byLogin
	case hasTwoParts && isName:
		return byName
	}
	return noMatch
}

func isNumber(text string) bool { return strings.Trim(text, digits) == "" }

// compare returns the match quality, given whether the IDs and the names are equal.
func compare(number, name, hasNumber bool) matchQuality {
	switch {
	case number && name:
		return certain
	case name && !hasNumber:
		return byName
	case number || name:
		return doubtful
	}
	return noMatch
}

// qualities compares a student with each row. Only if no row matches does it look for numbers inside the name.
func (t *table) qualities(lines []rowKeys, p person, ids, patterns map[string]bool) (all []matchQuality) {
	for _, l := range lines {
		all = append(all, t.quality(l, p, ids))
	}
	if !slices.ContainsFunc(all, func(how matchQuality) bool { return how >= byName }) {
		for i, how := range numberQualities(ownNameOf(p), lines, patterns) {
			all[i] = max(all[i], how)
		}
	}
	return all
}

// match returns the matching scorecard for each student row, or nil. For an ambiguous row, doubts lists the scorecards
// that might match.
func (t *table) match(all []*Grade) (found []*Grade, doubts [][]*Grade) {
	people, ids := peopleOf(all), map[string]bool{}
	var lines []rowKeys
	for _, row := range t.people {
		lines = append(lines, t.rowKeys(row))
		ids[lines[len(lines)-1].id] = true
	}
	// A student is considered only for the rows that match best.
	fits, best, claims := make([][]matchQuality, len(lines)), make([]matchQuality, len(people)), make([]int, len(people))
	patterns := numberPatterns(lines, people)
	for k, p := range people {
		for i, how := range t.qualities(lines, p, ids, patterns) {
			fits[i] = append(fits[i], how)
			if how > best[k] {
				best[k], claims[k] = how, 0
			}
			if how == best[k] {
				claims[k]++
			}
		}
	}
	found, doubts = make([]*Grade, len(lines)), make([][]*Grade, len(lines))
	for i := range lines {
		var sure, maybe []int
		for k, how := range fits[i] {
			if how == certain {
				sure = append(sure, k)
			} else if how != noMatch && how == best[k] {
				maybe = append(maybe, k)
			}
		}
		if len(sure) == 1 || len(sure) == 0 && len(maybe) == 1 && best[maybe[0]] >= byName && claims[maybe[0]] == 1 {
			found[i] = people[append(sure, maybe...)[0]].Grade
			continue
		}
		if len(sure) == 0 {
			sure = maybe
		}
		for _, k := range sure {
			doubts[i] = append(doubts[i], people[k].Grade)
		}
	}
	return found, doubts
}

// sameName reports whether two names, split into words, denote the same person, as "Doe, Jane", "Jane Doe" and Canvas's
// "doejane" do.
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

// SameName reports whether two names differ only in case and punctuation.
func SameName(a, b string) bool { return slices.Equal(words(a), words(b)) }

// words splits a name into lowercase words. It drops punctuation, which platforms omit, and normalizes Unicode, because
// some systems write ö as two code points.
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
