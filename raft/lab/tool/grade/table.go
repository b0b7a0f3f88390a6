package grade

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// table.go: fills one column of a learning platform's table, or of a teacher's own list.

// ErrTable means that a table cannot be filled. The returned error says why.
var ErrTable = errors.New("the table cannot be filled")

// TableOptions override what FillTable detects. All are optional.
type TableOptions struct {
	// Column is the name of the grade column, or a prefix of it. Sheet is the name of a workbook's sheet.
	Column, Sheet string
	// Max is the grade for full points, overriding the maximum in the table.
	Max float64
	// Overwrite replaces grades that are in the column already.
	Overwrite bool
}

// Filled is a table with grades, and a summary of the changes for the teacher.
type Filled struct {
	// Table is the filled file, in its original format. If the file is a platform's export that was saved as a
	// workbook, CSV has the same table in a form that the platform accepts.
	Table, CSV []byte
	// Platform is empty for a teacher's own list. Format describes the file.
	Platform Platform
	Format   string
	// Column is the name of the filled column, and Max its grade for full points, or 0 if points are not scaled.
	Column string
	Max    float64
	// MaxSource says where Max was read.
	MaxSource string
	// Rows is the number of students in the table, and Written the number of cells that were changed.
	Rows, Written int
	// Missing lists the students without a submission, and Unknown the submissions without a row.
	Missing, Unknown []string
	// Doubts lists the students who got no grade because the match with a submission is ambiguous.
	Doubts []string
	// Kept and Replaced list the students whose cell already held a different grade. The old grade is kept by default,
	// and replaced with TableOptions.Overwrite.
	Kept, Replaced []string

	participants map[*Scorecard][]string // the numbers of Moodle's rows that belong to a submission
}

// FillTable writes each student's grade into a column. If the table states a maximum grade, as those of Moodle, Canvas
// and Blackboard do, the points are scaled to it.
func FillTable(file []byte, o TableOptions, all []*Scorecard) (*Filled, error) {
	t, err := readTable(file, o, all)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTable, err)
	}
	f := &Filled{
		Platform: t.platform, Format: t.format, Column: t.head[t.target], Max: t.maxGrade, Rows: len(t.people),
		MaxSource: t.maxSource, participants: map[*Scorecard][]string{},
	}
	var edits []edit
	used := map[*Scorecard]bool{}
	found, doubts := t.match(all)
	for i, row := range t.people {
		m, who := found[i], t.describeRow(row)
		var perhaps []string
		for _, m := range doubts[i] {
			name := m.Name
			if m.ID != "" && slices.ContainsFunc(all, func(other *Scorecard) bool { return other != m && other.Name == name }) {
				name += " " + m.ID
			}
			used[m], perhaps = true, append(perhaps, name)
		}
		switch {
		case len(perhaps) > 0:
			f.Doubts = append(f.Doubts, fmt.Sprintf("%s (perhaps %s)", who, strings.Join(perhaps, " or ")))
		case m == nil:
			f.Missing = append(f.Missing, who)
		case t.hasExtraCells(row):
			used[m], f.Doubts = true, append(f.Doubts, who+" (the row has more cells than the header)")
		default:
			used[m] = true
			if t.platform == Moodle {
				id := t.values(row)[t.id]
				f.participants[m] = append(f.participants[m], id[len(strings.TrimRight(id, digits)):])
			}
			edits = append(edits, f.fill(t, row, m, o.Overwrite)...)
		}
	}
	for _, m := range all {
		if !used[m] {
			f.Unknown = append(f.Unknown, m.Name)
		}
	}
	if len(all) > 0 && len(used) == 0 {
		return nil, fmt.Errorf("%w: none of its %d rows has the name or login of a submission, such as %q",
			ErrTable, len(t.people), all[0].Name)
	}
	f.Written = len(edits)
	return f, f.write(t, edits)
}

// placeholders are what platforms write into a cell that has no grade yet.
var placeholders = []string{"", "-", "–", "—", "needs grading", "needs marking", "in progress"}

// fill returns the edit that puts a grade into a row, or nil if the cell must stay as it is.
func (f *Filled) fill(t *table, row int, m *Scorecard, overwrite bool) []edit {
	if m.Remedy != "" {
		return nil
	}
	points, old := m.Points, t.values(row)[t.target]
	if t.maxGrade > 0 && m.MaxPoints > 0 {
		points = round(points * t.maxGrade / m.MaxPoints)
	}
	if t.hasFormula(row, t.target) {
		old = "a formula"
	}
	both := fmt.Sprintf("%s (%s)", t.describeRow(row), old)
	switch {
	case slices.Contains(placeholders, strings.ToLower(old)):
	case strings.EqualFold(old, "EX"): // excused
		return nil
	case parseDecimal(strings.TrimRight(old, " %")) == points && strings.Trim(old, digits+".,% ") == "":
		return nil
	case overwrite:
		f.Replaced = append(f.Replaced, both)
	default:
		f.Kept = append(f.Kept, both)
		return nil
	}
	return []edit{{row, t.target, points, t.showsPercent(row) || t.inPercent && t.sheet == ""}}
}

// describeRow returns the name and ID of a row's student, for messages.
func (t *table) describeRow(row int) string {
	columns := slices.Clone(t.names)
	if t.id >= 0 && len(columns) < 2 {
		columns = append(columns, t.id)
	}
	values := t.values(row)
	var cells []string
	for _, at := range slices.Sorted(slices.Values(columns)) {
		cells = append(cells, values[at])
	}
	if countFilled(cells) == 0 {
		cells = nil
		for _, at := range t.matching(loginName) {
			if values[at] != "" && len(cells) < 2 && slices.Contains(t.identifying, at) {
				cells = append(cells, values[at])
			}
		}
	}
	if len(cells) == 0 {
		cells = values[:2]
	}
	return normalize(strings.Join(cells, " "))
}

// hasExtraCells reports whether a CSV row has more cells than the header although other rows do not, as happens with an
// unquoted comma. Its cells are then in the wrong columns.
func (t *table) hasExtraCells(row int) bool {
	if t.sheet != "" || len(t.rows[row]) <= len(t.head) {
		return false
	}
	return slices.ContainsFunc(t.people, func(other int) bool { return len(t.rows[other]) == len(t.head) })
}

// write sets Table and CSV. A platform's export is normalized, because platforms reject title rows, and most of the
// separators and encodings that spreadsheets use.
func (f *Filled) write(t *table, edits []edit) (err error) {
	ofPlatform := t.isExport()
	first := 0
	if ofPlatform {
		first = t.header
	}
	switch needsCSV := t.platform == Moodle && (t.separator != ',' || !t.utf8) || t.platform == Canvas; {
	case ofPlatform && t.sheet != "":
		if f.CSV, err = t.plainCSV(edits); err != nil {
			return err
		}
	case ofPlatform && needsCSV:
		f.Table, err = t.plainCSV(edits)
		return err
	}
	f.Table, err = t.write(first, edits)
	return err
}

// plainCSV returns the table from its header on, in UTF-8 and with a separator that its platform accepts. Canvas gets
// only the identity columns and the filled one, and only the students whose grade changes. It imports every cell, so
// the others would revert the grades that were entered since the export.
func (t *table) plainCSV(edits []edit) ([]byte, error) {
	var out bytes.Buffer
	w, decimal := csv.NewWriter(&out), "."
	if t.platform == Canvas && t.separator == ';' {
		w.Comma, decimal = ';', ","
	}
	var columns []int
	for at, name := range t.head {
		if t.platform != Canvas || at == t.target || canvasIdentity.MatchString(name) || slices.Contains(t.names, at) {
			columns = append(columns, at)
		}
	}
	for i := t.header; i < len(t.rows); i++ {
		row := make([]string, len(t.head))
		if copy(row, t.rows[i]); len(edits) > 0 && edits[0].row == i {
			row[t.target], edits = strings.Replace(formatNumber(edits[0].points), ".", decimal, 1), edits[1:]
		} else if t.platform == Canvas && len(t.people) > 0 && i >= t.people[0] {
			continue
		}
		for to, from := range columns {
			row[to] = row[from]
		}
		if row = row[:len(columns)]; countFilled(row) > 0 {
			w.Write(row) // w.Error, below, reports a failure
		}
	}
	w.Flush()
	return out.Bytes(), w.Error()
}
