package grade

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// scale.go: finds the grade that a table gives for full points.

var (
	// percentTitle matches "Lab 3 (%)" and "Lab 3 in percent". weightTitle matches "Lab 3 (20%)", which states a weight
	// and not a unit.
	percentTitle = regexp.MustCompile(`(?i)(%|\b(percent(age)?|prozent|pct\.?))[)\]]?$`)
	weightTitle  = regexp.MustCompile(`(?i)(\d%|([(\[,:-]|\d ) ?[\d.,]+ (%|percent|prozent))[)\]]?$`)
	scaleWord    = regexp.MustCompile(`^(out|of|for|de|pts|possible|available|p[ou]nk?t.*|балл)$`)
	sumLabel     = regexp.MustCompile(`(?i)^(total|sum|summe):?$`)
	statistic    = regexp.MustCompile(`(?i)^(class )?(min(imum)?|lowest|average|avg|mean|median|std?\.? ?dev|` +
		`standard deviation|mittelwert|durchschnitt)\.?( (points|score|grade))?:?$`)
)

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
	if t.people = slices.Delete(t.people, i, i+1); !isBest {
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
		if cell != "" && !isMax(cell) && !thousandOrOne.MatchString(cell) &&
			(parseDecimal(cell) <= 0 || t.countHigher(row, at) > 0) {
			return false
		}
	}
	return true
}

func isMax(text string) bool { return strings.EqualFold(text, "max") }

// showsPercent reports whether a row's grade is shown as a percentage. That is never so in a platform's export, because
// platforms accept only plain numbers.
func (t *table) showsPercent(row int) bool { return !t.isExport() && t.isPercent(row, t.target) }

// findScale returns the maximum grade of the target column and where the table states it, or 0 if it states none. If
// the table is unclear or contradicts itself, the error asks for the maximum.
func (t *table) findScale(maxRow []string) (most float64, source string, err error) {
	title := t.head[t.target]
	if t.inPercent {
		return 100, "the cells' percent format", nil
	}
	if most, err = maxInTitle(title); err != nil {
		return 0, "", err
	}
	if maxRow != nil && maxRow[t.target] != "" {
		inRow, err := parseMaximum(maxRow[t.target])
		switch {
		case err != nil:
		case inRow <= 0:
			err = fmt.Errorf("the column %q allows %q points: choose another one with -column, "+
				"or give its maximum with -max", title, maxRow[t.target])
		case most > 0 && most != inRow && !t.isExport():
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
	if t.isExport() && (t.platform != Moodle || isGradeName(title)) ||
		unclearMax.MatchString(title) && !weightTitle.MatchString(title) {
		return 0, "", fmt.Errorf("the maximum grade of the column %q is missing or unclear: give it with -max", title)
	}
	return 0, "", nil
}

// unclearMax matches a title with a number that may be its maximum: Lab 3 (50), Lab 3/50, Lab 3 - 50 P.
var unclearMax = regexp.MustCompile(`(?i)[(\[/][^)\]]*\d|\d[^\d.,]+\d|\d ?(p|pts?|points|punkte|marks)\b`)

// maxInTitle returns the maximum grade that a column's title states, or 0.
func maxInTitle(title string) (float64, error) {
	for _, pattern := range []*regexp.Regexp{blackboardMax, ownListMax} {
		if m := pattern.FindStringSubmatch(title); m != nil {
			return parseMaximum(cmp.Or(m[1:]...))
		}
	}
	if percentTitle.MatchString(title) && !weightTitle.MatchString(title) {
		return 100, nil
	}
	return 0, nil
}

// maxInColumns returns the maximum grade that another column states for the target column, or 0, and its title.
func (t *table) maxInColumns() (most float64, source string, err error) {
	title := t.head[t.target]
	columns := slices.DeleteFunc(t.matching(maxColumnName), func(at int) bool {
		return at == t.target || ownListMax.MatchString(t.head[at]) || at != t.target+1 && !isGradeName(title) ||
			t.namesOtherColumn(at)
	})
	if next := t.target + 1; len(columns) == 0 && t.platform == Moodle && t.isMoodleMax(next) {
		columns = []int{next}
	}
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
		return 0, "", fmt.Errorf("it has several maximum grades, such as %v and %v: give the one of %q with -max",
			maxima[0], maxima[1], title)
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
	if t.platform == Moodle { // its table has only one assignment
		return nil
	}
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

const digits = "0123456789"

// parseMaximum is like parseDecimal, but rejects ambiguous numbers such as 1,000.
func parseMaximum(text string) (float64, error) {
	if thousandOrOne.MatchString(text) {
		return 0, fmt.Errorf("its maximum grade %s may mean %v or %v: give it with -max",
			text, parseDecimal(text), math.Round(1000*parseDecimal(text)))
	}
	return parseDecimal(text), nil
}

// parseDecimal parses a number with a decimal point or comma. It returns 0 for anything else.
func parseDecimal(text string) float64 {
	text = grouped.ReplaceAllString(text, "$1$2$3$4")
	x, err := strconv.ParseFloat(strings.ReplaceAll(text, ",", "."), 64)
	if err != nil || math.IsNaN(x) || math.IsInf(x, 0) {
		return 0
	}
	return x
}

var (
	// thousandOrOne matches numbers such as 1,000, whose value depends on the locale.
	thousandOrOne = regexp.MustCompile(`^[1-9]\d?[.,]\d{3}$`)
	// grouped matches numbers such as 1,000.00 and 1 000, whose first separator can only be a thousands separator.
	grouped = regexp.MustCompile(`^(\d{1,3})(?:[ '’](\d{3}(?:[.,]\d+)?)|,(\d{3}\.\d+)|\.(\d{3},\d+))$`)
)
