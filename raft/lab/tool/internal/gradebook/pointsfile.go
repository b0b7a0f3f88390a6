package gradebook

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"tabraft/raft/input/textfile"
)

// pointsfile.go: splits the points file into names and values, whether it is text, CSV or an .xlsx workbook.

// MaxSettings limits the size of a points file and of the teacher's choices, in bytes.
const MaxSettings = 1 << 20

// A PointsLine is a line that is neither empty nor a comment.
type PointsLine struct {
	Number      int
	Text        string
	Name, Value string
}

// separators can stand between a name and its value. A comma can also be part of a number.
const separators = ` ,;:=|"'“”`

// unit matches a percent sign or a word such as "points" after a number.
var unit = regexp.MustCompile(`(?i)(\d) ?(?:(%)|points?|pts)$`)

// Words splits the line at all separators.
func (l PointsLine) Words() []string {
	return strings.FieldsFunc(l.Text, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

// ReadPointsLines returns the lines of a points file.
func ReadPointsLines(file []byte) (lines []PointsLine, err error) {
	texts, err := textLines(file)
	for i, text := range texts {
		text, _, _ = strings.Cut(normalize(text), "#")
		if text = strings.Trim(text, separators); text == "" || text == "sep" {
			continue
		}
		l := PointsLine{Number: i + 1, Text: text, Name: text}
		if at := strings.IndexAny(text, separators); at >= 0 {
			l.Name, l.Value = text[:at], strings.TrimLeft(text[at:], separators)
		}
		if isNumber(strings.TrimSuffix(strings.ReplaceAll(l.Name, ".", ""), "%")) && l.Value != "" {
			l.Name, l.Value = l.Value, l.Name // the columns are swapped
		}
		l.Value = unit.ReplaceAllString(l.Value, "$1$2")
		lines = append(lines, l)
	}
	return lines, err
}

// textLines returns the lines of a text, or the rows of a workbook's first sheet, without their notes.
func textLines(file []byte) (lines []string, err error) {
	if len(file) > MaxSettings {
		return nil, fmt.Errorf("it is larger than %d MiB", MaxSettings>>20)
	}
	if bytes.HasPrefix(file, []byte(ZipMagic)) {
		sheets, err := readWorkbook(file, 8*MaxSettings)
		if err != nil {
			return nil, err
		}
		return joinCells(sheets[0].rows), nil
	}
	t, err := readText(file)
	if err != nil {
		return nil, err
	}
	const cellSeparators = "\t;|,"
	for _, separator := range []byte(cellSeparators) {
		if g, err := t.grid(separator); err != nil {
			return nil, err
		} else if noteColumns(g.rows) != nil {
			return joinCells(g.rows), nil
		}
	}
	for line := range strings.SplitSeq(textfile.WithNewlines(t.text), "\n") {
		for _, separator := range []byte(cellSeparators) {
			if rows := split(line, separator); len(rows) == 1 && len(rows[0]) > 2 {
				if value := rows[0][1]; value.to > value.from && rows[0][0].to > 0 && isNote(line[value.to:]) {
					line = line[:value.to]
				}
			}
		}
		lines = append(lines, line)
	}
	return lines, nil
}

var (
	noteTitle = regexp.MustCompile(`(?i)^(notes?|comments?|remarks?|description|title|topic|kommentar|bemerkung(en)?)$`)
	// morePoints matches text after a value that may be a part of that value, or another name with its value.
	morePoints = regexp.MustCompile(`^([\d.]+%?|([1-5][A-Da-d]|Test\w+|runs|reliable)\W+[\d.]+%?)([,;|]|$)`)
)

// isNote reports whether the text after a name and its value is only a remark.
func isNote(text string) bool {
	text = strings.Trim(normalize(text), separators)
	return strings.ContainsFunc(text, unicode.IsLetter) && !morePoints.MatchString(text)
}

// noteColumns returns the columns that a table's header names as notes.
func noteColumns(rows [][]string) (columns []int) {
	i := slices.IndexFunc(rows, func(row []string) bool {
		return countFilled(row) > 2 && len(row) < 100 && !strings.Contains(row[0], "#")
	})
	if i < 0 {
		return nil
	}
	for at, cell := range rows[i] {
		if noteTitle.MatchString(normalize(cell)) {
			columns = append(columns, at)
		}
	}
	return columns
}

// joinCells returns the rows of a table as lines, without their notes.
func joinCells(rows [][]string) (lines []string) {
	notes := noteColumns(rows)
	for _, row := range rows {
		var cells []string
		for at, cell := range row {
			if !slices.Contains(notes, at) && normalize(cell) != "" {
				cells = append(cells, cell)
			}
		}
		if len(cells) > 2 && isNote(strings.Join(cells[2:], ",")) {
			cells = cells[:2]
		}
		lines = append(lines, strings.Join(cells, " "))
	}
	return lines
}
