package gradebook

import (
	"slices"
	"strings"
)

// upload.go: writes the file that a platform imports. An import sets every cell that the file has, so any other row or
// column would revert the grades and comments that were entered since the export.

// An upload describes the file that a platform's import accepts: CSV in UTF-8, without title rows.
type upload struct {
	// instructions say how to upload the file, whose name replaces their %s.
	instructions string
	// keeps reports whether the import needs a column, apart from the one with the grades.
	keeps func(t *table, at int) bool
	// keepsHeadings is set if it needs the rows between the header and the first student.
	keepsHeadings bool
	// otherSeparator is accepted besides the comma, and stays if the table has it. A semicolon implies decimal commas.
	otherSeparator byte
	// quotesAll is set if every cell must be in quotes, and takesUTF16 if the file may stay in that encoding.
	quotesAll, takesUTF16 bool
}

func (u *upload) separator(t *table) byte {
	if t.separator != 0 && t.separator == u.otherSeparator {
		return t.separator
	}
	return ','
}

// write returns the header and the rows that the edits change.
func (u *upload) write(t *table, edits []edit) ([]byte, error) {
	var columns []int
	for at := range t.head {
		if at == t.target || u.keeps(t, at) {
			columns = append(columns, at)
		}
	}
	var out strings.Builder
	separator := u.separator(t)
	for i := t.header; i < len(t.rows); i++ {
		isEdited := len(edits) > 0 && edits[0].row == i
		isHeading := i == t.header || u.keepsHeadings && t.isAboveStudents(i)
		if !isEdited && !isHeading {
			continue
		}
		row := make([]string, len(t.head))
		copy(row, t.rows[i])
		if isEdited {
			row[t.target], edits = edits[0].text(separator), edits[1:]
		}
		var cells []string
		for _, at := range columns {
			cells = append(cells, row[at])
		}
		if countFilled(cells) > 0 {
			out.WriteString(u.line(cells, separator))
		}
	}
	// A byte order mark stays only in a file that needs no conversion.
	if separator == t.separator && (!t.isUTF16 || u.takesUTF16) {
		return t.encode(out.String())
	}
	return []byte(out.String()), nil
}

// line returns a row as a line of CSV. Package csv cannot quote every cell.
func (u *upload) line(cells []string, separator byte) string {
	cells = slices.Clone(cells)
	for i, cell := range cells {
		if u.quotesAll || strings.ContainsAny(cell, "\"\r\n"+string(separator)) || strings.HasPrefix(cell, " ") {
			cells[i] = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
	}
	return strings.Join(cells, string(separator)) + "\n"
}
