package gradebook

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// table.go: fills one column of a learning platform's table, or of a teacher's own list.

// ErrTable means that a table cannot be filled. The returned error says why.
var ErrTable = errors.New("the table cannot be filled")

// A Grade is the result of one submission.
type Grade struct {
	Identity
	Points, MaxPoints float64
	// IsEmpty is set if the teacher has to decide. The student's cell is then left alone.
	IsEmpty bool
}

// Round rounds points to two decimal places.
func Round(x float64) float64 { return float64(int64(x*100+0.5)) / 100 }

// FormatNumber formats points without an exponent or trailing zeros.
func FormatNumber(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

// TableOptions override what FillTable detects.
type TableOptions struct {
	// Column is the name of the grade column, or a prefix of it. Sheet is the name of a workbook's sheet.
	Column, Sheet string
	// Max is the grade for full points, overriding the maximum in an export. A teacher's own list requires it.
	Max float64
	// Overwrite replaces grades that are in the column already.
	Overwrite bool
}

// Filled is a table with grades, and a summary of the changes for the teacher.
type Filled struct {
	// Table is the filled file. If IsUpload is set, it has only what the platform needs to import the new grades. A
	// workbook stays whole, and CSV is then the file to import.
	Table, CSV []byte
	IsUpload   bool
	// Platform and Export, the name of its format, are empty for a teacher's own list. Format describes the file.
	Platform       Platform
	Export, Format string
	// Column is the name of the filled column, and Max its grade for full points.
	Column string
	Max    float64
	// MaxSource says where Max was read.
	MaxSource string
	// Contradiction is a sentence that names the export's own maximum, if TableOptions.Max differs from it.
	Contradiction string
	// Example shows what a student would get for full points.
	Example ExampleCell
	// Rows is the number of students in the table, and Written the number of cells that were changed.
	Rows, Written int
	// Students lists the students of those cells.
	Students []string
	// Missing lists the students without a submission, and Unknown the submissions without a row.
	Missing, Unknown []string
	// Doubts lists the students who got no grade because the match with a submission is ambiguous.
	Doubts []string
	// Kept and Replaced list the students whose cell already held a different grade. The old grade is kept by default,
	// and replaced with TableOptions.Overwrite.
	Kept, Replaced []string
	// Disagreements lists the students of Kept again, with both grades.
	Disagreements []string

	instructions  string // see upload
	isAddedColumn bool   // the teacher has added the column to an export
	hasZeros      bool   // some new grade is 0
	overwrites    bool   // TableOptions.Overwrite
}

// An ExampleCell is the cell of one student with full points. It is empty if no row matches a submission.
type ExampleCell struct {
	Student, Cell string
	// Grade is the number in Cell.
	Grade float64
	Unit  Unit
}

// FillTable writes each student's grade into a column. The points are scaled to the column's maximum grade.
func FillTable(file []byte, o TableOptions, all []*Grade) (*Filled, error) {
	t, err := readTable(file, o, all)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTable, err)
	}
	f := &Filled{
		Format: t.format, Column: t.head[t.target], Max: t.maxGrade, Rows: len(t.people), MaxSource: t.maxSource,
		Contradiction: t.contradiction, isAddedColumn: t.isAddedColumn, overwrites: o.Overwrite,
	}
	if t.export != nil {
		f.Platform, f.Export, f.IsUpload = t.export.platform, t.export.name, t.export.upload != nil
	}
	if f.IsUpload {
		f.instructions = t.export.upload.instructions
	}
	var edits []edit
	used := map[*Grade]bool{}
	found, doubts := t.match(all)
	for i, row := range t.people {
		m, who := found[i], t.describeRow(row)
		var perhaps []string
		for _, m := range doubts[i] {
			name := m.Name
			isNamesake := func(other *Grade) bool { return other != m && other.Name == m.Name }
			if m.ID != "" && slices.ContainsFunc(all, isNamesake) {
				name += " " + m.ID
			}
			used[m], perhaps = true, append(perhaps, name)
		}
		switch {
		case len(perhaps) > 0:
			doubt := "perhaps " + strings.Join(perhaps, " or ")
			if t.export != nil && len(t.rowKeys(row).name) == 0 {
				doubt += ", but the row has no name"
			}
			f.Doubts = append(f.Doubts, fmt.Sprintf("%s (%s)", who, doubt))
		case m == nil:
			f.Missing = append(f.Missing, who)
		case t.hasExtraCells(row):
			used[m], f.Doubts = true, append(f.Doubts, who+" (the row has more cells than the header)")
		default:
			used[m] = true
			changed := f.fill(t, row, m, o.Overwrite)
			if len(edits) == 0 && (len(changed) > 0 || f.Example.Cell == "") { // prefer a cell that gets a grade
				f.Example = t.example(row)
			}
			edits = append(edits, changed...)
		}
	}
	for _, m := range all {
		if !used[m] {
			f.Unknown = append(f.Unknown, m.Name)
		}
	}
	if len(all) > 0 && len(used) == 0 {
		advice := ""
		if t.export != nil && t.export.unmatched != "" {
			advice = ": " + t.export.unmatched
		}
		return nil, fmt.Errorf("%w: none of its %d rows has the name or login of a submission, such as %q%s",
			ErrTable, len(t.people), all[0].Name, advice)
	}
	f.Written = len(edits)
	for _, e := range edits {
		f.Students = append(f.Students, t.describeRow(e.row))
	}
	f.hasZeros = slices.ContainsFunc(edits, func(e edit) bool { return e.points == 0 })
	return f, f.write(t, edits)
}

// placeholders are what platforms write into a cell that has no grade yet.
var placeholders = []string{"", "-", "–", "—", "needs grading", "needs marking", "in progress"}

// fill returns the edit that puts a grade into a row, or nil if the cell must stay as it is.
func (f *Filled) fill(t *table, row int, m *Grade, overwrite bool) []edit {
	if m.IsEmpty {
		return nil
	}
	points, old := m.Points, t.values(row)[t.target]
	if m.MaxPoints > 0 {
		points = Round(points * t.maxGrade / m.MaxPoints)
	}
	if t.hasFormula(row, t.target) {
		old = "a formula"
	}
	both := fmt.Sprintf("%s (%s)", t.describeRow(row), old)
	switch {
	case slices.Contains(placeholders, strings.ToLower(old)):
	case strings.EqualFold(old, "EX"): // excused
		return nil
	case t.isSameGrade(old, points):
		return nil
	case overwrite:
		f.Replaced = append(f.Replaced, both)
	default:
		f.Kept = append(f.Kept, both)
		f.Disagreements = append(f.Disagreements, fmt.Sprintf("%s (%s, not %v)", t.describeRow(row), old, points))
		return nil
	}
	return []edit{t.newEdit(row, points)}
}

// isSameGrade reports whether a cell already has a grade. Moodle exports percentages that it would import as points.
func (t *table) isSameGrade(cell string, grade float64) bool {
	if t.export == nil || t.unit == inPercent {
		cell = strings.TrimRight(cell, " %")
	}
	return parseDecimal(cell) == grade && strings.Trim(cell, digits+"., ") == ""
}

// showsPercent reports whether a row's grade is shown as a percentage. That is never so in a platform's export, because
// platforms accept only plain numbers.
func (t *table) showsPercent(row int) bool { return t.export == nil && t.isPercent(row, t.target) }

func (t *table) newEdit(row int, grade float64) edit {
	return edit{row, t.target, grade, t.showsPercent(row) || t.hasPercentCells && t.sheet == ""}
}

// example returns the cell that a row would get if its submission had full points.
func (t *table) example(row int) ExampleCell {
	separator := t.separator
	if t.export != nil && t.export.upload != nil {
		separator = t.export.upload.separator(t)
	}
	e := t.newEdit(row, Round(t.maxGrade))
	return ExampleCell{Student: t.describeRow(row), Cell: e.text(separator), Grade: e.points, Unit: t.unit}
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
		for _, at := range t.loginColumns() {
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

// write sets Table and CSV.
func (f *Filled) write(t *table, edits []edit) (err error) {
	switch {
	case !f.IsUpload:
	case t.sheet == "":
		f.Table, err = t.export.upload.write(t, edits)
		return err
	default:
		if f.CSV, err = t.export.upload.write(t, edits); err != nil {
			return err
		}
	}
	f.Table, err = t.write(edits)
	return err
}
