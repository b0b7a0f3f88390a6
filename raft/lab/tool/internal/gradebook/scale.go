package gradebook

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// scale.go: finds the grade for full points, and its unit.

// A Unit says what a number in the grade column means. It is empty if that is unknown.
type Unit string

const (
	inPoints  Unit = "points"
	inPercent Unit = "percent"
)

// scaleFromExport sets the scale of a platform's export. given is the teacher's maximum, or 0.
func (t *table) scaleFromExport(given float64) (err error) {
	if t.unit, err = t.export.unit(t); err != nil {
		return err
	}
	stated, source, err := t.statedMaximum()
	switch {
	case given == 0:
		t.maxGrade, t.maxSource = stated, source
		return err
	case t.unit == inPercent && given < 100: // the teacher probably means points
		return fmt.Errorf("%s reads the column %q as percent, so -max %v would turn full points into %v%%: omit -max",
			t.export.platform, t.head[t.target], given, given)
	}
	t.maxGrade, t.maxSource = given, "-max"
	if stated <= 0 || stated == given {
		return nil
	}
	t.contradiction = fmt.Sprintf("The maximum is %v, as %s says, so full points give %v of %v.",
		stated, source, given, stated)
	if given < stated || t.isAddedColumn {
		return nil
	}
	if t.export.dropsExcess {
		return fmt.Errorf("%s ignores grades above %v, the maximum in this table, so -max %v is too high: omit it, or "+
			"raise the assignment's maximum and export again", t.export.platform, stated, given)
	}
	t.contradiction = strings.TrimSpace(t.contradiction + " " + t.export.excessNote)
	return nil
}

// scaleOwnList sets the scale of a teacher's own list. given is the teacher's maximum, or 0. It is required, because no
// rule can tell the maximum in "Lab 3 / 50" from the year in "Lab 3 / 2026".
func (t *table) scaleOwnList(given float64, all []*Grade) error {
	// A row without a submission may hold a weight, so its percentage says nothing about the grades.
	found, _ := t.match(all)
	for i, row := range t.people {
		if found[i] != nil && t.showsPercent(row) {
			t.hasPercentCells = true
		}
	}
	title := t.head[t.target]
	if given == 0 {
		example := "-max 40"
		if t.hasPercentCells || isPercentTitle(title) {
			example = "-max 100 for percent"
		}
		return fmt.Errorf("it is no known export of a platform, so pass the grade for full points in the column %q, "+
			"such as %s", title, example)
	}
	t.maxGrade, t.maxSource, t.unit = given, "-max", inPoints
	if t.hasPercentCells || given == 100 && isPercentTitle(title) {
		t.unit = inPercent
	}
	return nil
}

// statedMaximum returns the maximum that an export states for the target column, and where. The platform knows none for
// a column that the teacher has added, so that column's title counts.
func (t *table) statedMaximum() (most float64, source string, err error) {
	most, err = t.export.maximum(t)
	t.isAddedColumn = err != nil && !t.isPlatformsColumn()
	if t.isAddedColumn {
		if inTitle, _ := t.maxInTitle(); inTitle > 0 {
			return inTitle, "the column's title", nil
		}
	}
	return most, t.export.maxSource, err
}

// maximumIn returns the maximum grade in a cell that should have one.
func (t *table) maximumIn(cell string) (float64, error) {
	if cell == "" {
		return 0, t.errNoMaximum()
	}
	most, err := parseMaximum(cell)
	if err == nil && most <= 0 {
		err = fmt.Errorf("the column %q allows %q points: choose another one with -column, "+
			"or give its maximum with -max", t.head[t.target], cell)
	}
	return most, err
}

// maximumInColumn returns the maximum grade that a column repeats for each student.
func (t *table) maximumInColumn(at int) (most float64, err error) {
	for _, cell := range t.column(at) {
		x, err := parseMaximum(cell)
		if err != nil {
			return 0, err
		}
		if x > 0 && most > 0 && x != most {
			return 0, t.errSeveralMaxima(most, x)
		}
		most = max(most, x)
	}
	if most == 0 {
		return 0, t.errNoMaximum()
	}
	return most, nil
}

func (t *table) errNoMaximum() error {
	return fmt.Errorf("the maximum grade of the column %q is missing or unclear: give it with -max", t.head[t.target])
}

func (t *table) errSeveralMaxima(one, other float64) error {
	return fmt.Errorf("it has several maximum grades, such as %v and %v: give the one of %q with -max",
		one, other, t.head[t.target])
}

func (t *table) errCalculated() error {
	return fmt.Errorf("%s calculates the column %q itself: choose an assignment's column with -column",
		t.export.platform, t.head[t.target])
}

// numberPattern is a regular expression that captures a number, with optional thousands separators.
const numberPattern = `(\d+(?:[ '’]\d{3}\b)*(?:[.,]\d+)*)`

const digits = "0123456789"

// parseMaximum is like parseDecimal, but rejects ambiguous numbers such as 1,000.
func parseMaximum(text string) (float64, error) {
	if ThousandOrOne.MatchString(text) {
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
	// ThousandOrOne matches numbers such as 1,000, whose value depends on the locale.
	ThousandOrOne = regexp.MustCompile(`^[1-9]\d?[.,]\d{3}$`)
	// grouped matches numbers such as 1,000.00 and 1 000, whose first separator can only be a thousands separator.
	grouped = regexp.MustCompile(`^(\d{1,3})(?:[ '’](\d{3}(?:[.,]\d+)?)|,(\d{3}\.\d+)|\.(\d{3},\d+))$`)
)
