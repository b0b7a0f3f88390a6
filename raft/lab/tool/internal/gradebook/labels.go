package gradebook

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// labels.go: guesses the maximum grade of a teacher's own list from its labels. This is deprecated, because no rule can
// tell "Lab 3 / 50" from "Lab 3 / 2026". It stays so that existing calls keep their results. Add no rule: a list that
// is misread needs -max. For a platform's export, only maxInTitle runs, and only on a column that the teacher
// has added.

var (
	// maxRowLabel matches the label of the row with each column's maximum grade.
	maxRowLabel = regexp.MustCompile(`(?i)^(points possible|possible points|out of|` +
		`max(imum|[.:])|max(imum|\.)? (points|score|grade)):?$`)
	maxColumnName = regexp.MustCompile(`(?i)(^| )(max(\b|im)|máx|massim|maksym|bestwert|nejvyšší|макс|最高|最大|` +
		`out of$|points (available|possible)$|possible points$)`)
	// ownListMax captures the maximum in Lab 3 (out of 50), Lab 3 /50, Lab 3 (max. 50) and Lab 3 (50 points).
	ownListMax = regexp.MustCompile(`(?i)(?:out of |[ (\[]/ ?|max\.?:? ?)` + numberPattern + `|` +
		`[(\[]` + numberPattern + ` ?(?:points|pts|punkte|marks)`)
	// leadingWord captures the word that follows such a number. A unitWord or a linkingWord leaves it a maximum.
	leadingWord = regexp.MustCompile(`^ ?(\pL+)`)
	unitWord    = regexp.MustCompile(`^(p|pt|pkt|point|total|percent|prozent)$`)
	linkingWord = regexp.MustCompile(`(?i)^(in[ck]l.*|ex[ck]l.*|with|without|plus|and|or|in|due|mit|ohne|und)$`)
	// percentTitle matches "Lab 3 (%)" and "Lab 3 in percent". weightTitle matches "Lab 3 (20%)", which states a weight
	// and not a unit.
	percentTitle = regexp.MustCompile(`(?i)(%|\b(percent(age)?|prozent|pct\.?))[)\]]?$`)
	weightTitle  = regexp.MustCompile(`(?i)(\d%|([(\[,:-]|\d ) ?[\d.,]+ (%|percent|prozent))[)\]]?$`)
	scaleWord    = regexp.MustCompile(`^(out|of|for|de|pts|possible|available|p[ou]nk?t.*|балл)$`)
	sumLabel     = regexp.MustCompile(`(?i)^(total|sum|summe):?$`)
	statistic    = regexp.MustCompile(`(?i)^(class )?(min(imum)?|lowest|average|avg|mean|median|std?\.? ?dev|` +
		`standard deviation|mittelwert|durchschnitt)\.?( (points|score|grade))?:?$`)
)

// scaleFromLabels sets the scale of a teacher's own list. given is the teacher's maximum, or 0. A list with no sign of
// a maximum gets none, so that its points are written as they are.
//
// Deprecated: teachers pass the maximum.
func (t *table) scaleFromLabels(given float64, all []*Grade, submitted []string) (err error) {
	var matched []int
	found, _ := t.match(all)
	for i, m := range found {
		if m != nil {
			matched = append(matched, t.people[i])
		}
	}
	t.hasPercentCells = slices.ContainsFunc(matched, t.showsPercent)
	maxRow, unclear := t.takeMaxRow(submitted)
	switch {
	case given > 0:
		t.maxGrade, t.maxSource = given, "-max"
	case unclear != nil:
		return unclear
	default:
		err = t.guessScale(maxRow, matched)
	}
	t.unit = inPoints
	if t.hasPercentCells || t.maxGrade == 100 && isPercentTitle(t.head[t.target]) {
		t.unit = inPercent
	}
	return err
}

// guessScale sets the maximum grade that the labels state. matched lists the rows that have a submission.
func (t *table) guessScale(maxRow []string, matched []int) (err error) {
	if t.maxGrade, t.maxSource, err = t.findScale(maxRow); err != nil {
		return err
	}
	// A row without a submission may hold a weight, so its percentage never overrides a maximum in points.
	mayBePercent := t.maxGrade == 0 || t.maxGrade == 100 && percentTitle.MatchString(t.head[t.target])
	if mayBePercent && slices.ContainsFunc(t.people, t.showsPercent) {
		t.hasPercentCells = true
		t.maxGrade, t.maxSource, err = t.findScale(maxRow)
	}
	if t.maxGrade > 0 {
		return err
	}
	if maxRow != nil {
		return t.errNoMaximum()
	}
	if place := cmp.Or(t.doubtfulColumn(), t.doubtfulRow(matched), t.doubtfulTitle()); place != "" {
		return fmt.Errorf("%s may state the maximum grade of %q: give the maximum with -max", place, t.head[t.target])
	}
	return nil
}

// doubtfulColumn names a column that findScale has not used, but that may hold the maximum. It returns "" if there is
// none, as do doubtfulRow and doubtfulTitle.
func (t *table) doubtfulColumn() string {
	for _, at := range t.matching(maxColumnName) {
		hasNumber := slices.ContainsFunc(t.column(at), func(cell string) bool { return parseDecimal(cell) > 0 })
		if hasNumber && t.mayHoldMaxima(at) && (t.isInReach(at) || len(t.subject(at)) == 0) {
			return fmt.Sprintf("the column %q", t.head[at])
		}
	}
	if next := t.target + 1; next < len(t.head) && gradeName.MatchString(t.head[next]) {
		cells := t.column(next)
		if len(cells) == len(t.people) && len(slices.Compact(cells)) == 1 && parseDecimal(cells[0]) > 0 {
			return fmt.Sprintf("the column %q", t.head[next])
		}
	}
	return ""
}

// doubtfulRow names a row that has a number in the target column, and is probably no student: either its label is about
// points, or it stands above the students and has fewer of their cells.
func (t *table) doubtfulRow(matched []int) string {
	identity := func(row int) (cells int) {
		values := t.values(row)
		for _, at := range t.identifying {
			cells += countFilled(values[at : at+1])
		}
		return cells
	}
	isOtherWord := func(word string) bool { return !isAboutPoints(word) }
	for _, row := range t.people {
		if slices.Contains(matched, row) || parseDecimal(t.values(row)[t.target]) <= 0 {
			continue
		}
		label := strings.Join(t.labels(row), " ")
		mayBeOther := label == "" || isMax(label) || strings.EqualFold(label, "Mark") || sumLabel.MatchString(label)
		namesPoints := !mayBeOther && !slices.ContainsFunc(words(label), isOtherWord)
		isHeading := len(matched) > 0 && row < matched[0] && identity(row) < min(2, identity(matched[0]))
		if namesPoints || isHeading {
			return fmt.Sprintf("row %d", row+1)
		}
	}
	return ""
}

// doubtfulTitle names a row above the header that mentions a maximum.
func (t *table) doubtfulTitle() string {
	for i, row := range t.rows[:t.header] {
		for _, cell := range row {
			label, _, _ := strings.Cut(normalize(cell), ":")
			stated := ownListMax.FindString(cell)
			hasNumber := stated != "" && !strings.Contains(stated, "/") // not the years in 2025 / 2026
			if hasNumber || isMax(label) || maxRowLabel.MatchString(label) {
				return fmt.Sprintf("row %d", i+1)
			}
		}
	}
	return ""
}

// isAboutPoints reports whether a lowercase word names points or their maximum.
func isAboutPoints(word string) bool {
	return unitWord.MatchString(word) || scaleWord.MatchString(word) || gradeName.MatchString(word) ||
		maxColumnName.MatchString(word)
}

// takeMaxRow removes the row of maximum grades from the students' rows, and returns it, or nil. Its label stands in the
// place of a student's name. Max is also a name, so the error asks for the maximum if that row could be either.
func (t *table) takeMaxRow(submitted []string) ([]string, error) {
	i := slices.IndexFunc(t.people, func(row int) bool {
		return slices.ContainsFunc(t.labels(row), maxRowLabel.MatchString)
	})
	if i < 0 {
		i = slices.IndexFunc(t.people, func(row int) bool {
			values := t.values(row)
			hasID := slices.ContainsFunc(t.matching(loginName), func(at int) bool { return parseDecimal(values[at]) > 0 })
			return isMax(strings.Join(t.labels(row), " ")) && !hasID && parseDecimal(values[t.target]) > 0
		})
		if i < 0 {
			return nil, nil
		}
		others := slices.Delete(slices.Clone(t.people), i, i+1)
		isNamedMax := func(row int) bool { return slices.ContainsFunc(t.labels(row), isMax) }
		hasOneLabel := func(row int) bool { return len(t.labels(row)) == 1 }
		row := t.values(t.people[i])
		higher := t.countHigher(row, t.target)
		stated, _, _ := t.findScale(nil)
		switch {
		case slices.ContainsFunc(submitted, isMax) && !slices.ContainsFunc(others, isNamedMax):
			return nil, nil
		case t.hasOnlyMaxima(row), higher == 0 && !slices.ContainsFunc(others, hasOneLabel):
		case stated == parseDecimal(row[t.target]): // the scale is the same either way
		case stated > 0, 2*higher > len(others): // bonus points do not put most of a class above the maximum
			return nil, nil
		default:
			return nil, errors.New("its row Max may be a student or the maximum grades: give the maximum with -max")
		}
	}
	row, isBest := t.values(t.people[i]), t.mayBeBestGrade(i, submitted)
	t.people = slices.Delete(t.people, i, i+1)
	if !isBest {
		return row, nil
	}
	if stated, _, _ := t.findScale(nil); stated > 0 {
		return nil, nil
	}
	return nil, errors.New("its row Max may be the best grade or the highest possible one: give the maximum with -max")
}

// mayBeBestGrade reports whether the row t.people[i] is a maximum that stands beside statistics such as the average.
func (t *table) mayBeBestGrade(i int, submitted []string) bool {
	isStatistic := func(row int) bool {
		return t.values(row)[t.target] != "" && slices.ContainsFunc(t.labels(row), func(label string) bool {
			isLabel := func(name string) bool { return strings.EqualFold(name, label) }
			return statistic.MatchString(label) && !slices.ContainsFunc(submitted, isLabel) // Min is also a name
		})
	}
	return strings.HasPrefix(strings.ToLower(t.labels(t.people[i])[0]), "max") &&
		slices.ContainsFunc(t.people[max(i-1, 0):min(i+2, len(t.people))], isStatistic)
}

// labels returns the texts in a row's identifying columns or, if those are empty, in all of its columns.
func (t *table) labels(row int) (texts []string) {
	values := t.values(row)
	for _, at := range t.identifying {
		texts = append(texts, values[at])
	}
	if countFilled(texts) == 0 {
		texts = values
	}
	return slices.DeleteFunc(texts, func(cell string) bool { return !strings.ContainsFunc(cell, unicode.IsLetter) })
}

// countHigher returns how many students have a higher number in a column than a row has.
func (t *table) countHigher(row []string, at int) (n int) {
	for _, other := range t.people {
		values := t.values(other)
		if parseDecimal(values[at]) > parseDecimal(row[at]) && !slices.ContainsFunc(values, sumLabel.MatchString) {
			n++
		}
	}
	return n
}

// hasOnlyMaxima reports whether each filled cell of a row, apart from the label Max, is its column's highest number.
func (t *table) hasOnlyMaxima(row []string) bool {
	for at, cell := range row {
		if cell != "" && !isMax(cell) && !ThousandOrOne.MatchString(cell) &&
			(parseDecimal(cell) <= 0 || t.countHigher(row, at) > 0) {
			return false
		}
	}
	return true
}

func isMax(text string) bool { return strings.EqualFold(text, "max") }

// findScale returns the maximum grade of the target column and where the table states it, or 0 if it states none. If
// the table is unclear or contradicts itself, the error asks for the maximum.
func (t *table) findScale(maxRow []string) (most float64, source string, err error) {
	title := t.head[t.target]
	if t.hasPercentCells {
		return 100, "the cells' percent format", nil
	}
	if most, err = t.maxInTitle(); err != nil {
		return 0, "", err
	}
	if maxRow != nil && maxRow[t.target] != "" {
		inRow, err := t.maximumIn(maxRow[t.target])
		if err == nil && most > 0 && most != inRow {
			err = fmt.Errorf("the column %q has the maximum %v in a row below: give the right one with -max", title,
				inRow)
		}
		return inRow, "the row of maximum grades", err
	}
	if most > 0 {
		return most, "the column's title", nil
	}
	if most, source, err = t.maxInColumns(); most > 0 || err != nil {
		return most, fmt.Sprintf("the column of maximum grades, %q", source), err
	}
	if unclearMax.MatchString(title) && !weightTitle.MatchString(title) {
		return 0, "", t.errNoMaximum()
	}
	return 0, "", nil
}

// unclearMax matches a title with a number that may be its maximum: Lab 3 (50), Lab 3/50, Lab 3 - 50 P.
var unclearMax = regexp.MustCompile(`(?i)[(\[/][^)\]]*\d|\d[^\d.,]+\d|\d ?(p|pts?|points|punkte|marks)\b`)

// maxInTitle returns the maximum grade that the target column's title states, or 0.
func (t *table) maxInTitle() (float64, error) {
	title := t.head[t.target]
	if m := ownListMax.FindStringSubmatch(title); m != nil {
		_, rest, _ := strings.Cut(title, m[0])
		next := leadingWord.FindStringSubmatch(rest)
		followsMax := strings.HasPrefix(strings.ToLower(m[0]), "max")
		namesOtherUnit := next != nil && !isAboutPoints(strings.ToLower(next[1])) && !linkingWord.MatchString(next[1])
		if followsMax && namesOtherUnit { // max 2 late days
			return 0, t.errNoMaximum()
		}
		return parseMaximum(cmp.Or(m[1:]...))
	}
	if isPercentTitle(title) {
		return 100, nil
	}
	return 0, nil
}

func isPercentTitle(title string) bool {
	return percentTitle.MatchString(title) && !weightTitle.MatchString(title)
}

// mayHoldMaxima reports whether a column that maxColumnName matches is not itself a column of grades.
func (t *table) mayHoldMaxima(at int) bool {
	return at != t.target && !ownListMax.MatchString(t.head[at])
}

// isInReach reports whether a column of maxima stands where it could belong to the target column.
func (t *table) isInReach(at int) bool { return at == t.target+1 || isGradeName(t.head[t.target]) }

// maxInColumns returns the maximum grade that another column states for the target column, or 0, and its title.
func (t *table) maxInColumns() (most float64, source string, err error) {
	title := t.head[t.target]
	columns := slices.DeleteFunc(t.matching(maxColumnName), func(at int) bool {
		return !t.mayHoldMaxima(at) || !t.isInReach(at) || t.namesOtherColumn(at)
	})
	if len(columns) > 0 && t.maximaComeFirst() {
		columns = append(columns, t.target-1)
	}
	var maxima []float64
	for _, at := range columns {
		for _, cell := range t.column(at) {
			x, err := parseMaximum(cell)
			if err != nil {
				return 0, "", err
			}
			if x > 0 && len(t.subject(at)) > 0 {
				return 0, "", fmt.Errorf("the column %q may not be about %q: give the maximum with -max", t.head[at], title)
			}
			if x > 0 && len(maxima) < 2 && !slices.Contains(maxima, x) {
				maxima, source = append(maxima, x), t.head[at]
			}
		}
	}
	switch {
	case len(maxima) == 1:
		return maxima[0], source, nil
	case len(maxima) > 1:
		return 0, "", t.errSeveralMaxima(maxima[0], maxima[1])
	}
	return 0, "", nil
}

// maximaComeFirst reports whether maxima and grades alternate up to the target column, starting with a maximum.
func (t *table) maximaComeFirst() bool {
	at := t.target
	for slices.Contains(t.matching(maxColumnName), at-1) && !ownListMax.MatchString(t.head[at-1]) {
		at -= 2
	}
	isGrade := func(cell string) bool { return parseDecimal(cell) > 0 }
	return at < t.target && (at < 0 || slices.Contains(t.identifying, at) ||
		len(t.column(at)) > 0 && !slices.ContainsFunc(t.column(at), isGrade))
}

// subject returns the words in the title of a column of maxima that do not refer to the target column.
func (t *table) subject(at int) []string {
	return slices.DeleteFunc(words(t.head[at]), func(word string) bool {
		return slices.Contains(words(t.head[t.target]), word) || isGradeName(word) || scaleWord.MatchString(word) ||
			maxColumnName.MatchString(word)
	})
}

// namesOtherColumn reports whether a column of maxima belongs to another assignment, as "Exam max" does beside "Exam".
func (t *table) namesOtherColumn(at int) bool {
	others := words(strings.Join(slices.Delete(slices.Clone(t.head), at, at+1), " "))
	return slices.ContainsFunc(t.subject(at), func(word string) bool { return slices.Contains(others, word) })
}
