package gradebook

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"tabraft/raft/input/textfile"
)

// grid.go: reads a CSV file, and edits cells while preserving every other byte, including separators, quotes, line
// ends and the encoding. xlsx.go does the same for Excel's workbooks.

const (
	// MaxTable limits the size of a table's file, in bytes.
	MaxTable = 32 << 20
	// maxRows and maxCells limit a table. Empty cells count, but not the empty rows at its end.
	maxRows  = 100_000
	maxCells = 2_000_000
)

var errTooManyCells = fmt.Errorf("it has more than %d rows or %d cells: delete the unused rows, columns and sheets",
	maxRows, maxCells)

// A grid is one interpretation of a file as rows of cells: CSV with one of the separators, or one sheet of a workbook.
type grid struct {
	rows [][]string
	// format describes the file to the teacher.
	format string
	// sheet is the name of the sheet. It is empty for CSV, which has a separator instead.
	sheet     string
	separator byte
	// encode returns a text in the encoding of a CSV file, with its byte order mark.
	encode  func(text string) ([]byte, error)
	isUTF16 bool
	// hasFormula reports whether a cell is computed.
	hasFormula func(row, column int) bool
	// isPercent reports whether a cell has a percent format or, in CSV, a value such as 82%.
	isPercent func(row, column int) bool
	// write returns the file's content with the edits applied. The edits must be sorted by row.
	write func(edits []edit) ([]byte, error)
}

// An edit puts a grade into a cell.
type edit struct {
	row, column int
	points      float64
	isPercent   bool // 50 points are written as 50%
}

// text returns the cell as a CSV file with the given separator has it.
func (e edit) text(separator byte) string {
	text := FormatNumber(e.points)
	if separator == ';' {
		text = strings.ReplaceAll(text, ".", ",")
	}
	if e.isPercent {
		text += "%"
	}
	return text
}

// readGrids returns the possible interpretations of a file.
func readGrids(file []byte) ([]*grid, error) {
	switch {
	case len(file) > MaxTable:
		return nil, fmt.Errorf("it is larger than %d MiB", MaxTable>>20)
	case bytes.HasPrefix(file, []byte(ZipMagic)):
		return readWorkbook(file, maxWorkbook)
	case bytes.HasPrefix(file, []byte("\xd0\xcf\x11\xe0")):
		return nil, errors.New("it is in Excel's old .xls format, or has a password: save it as .xlsx or CSV without one")
	}
	t, err := readText(file)
	if err != nil {
		return nil, err
	}
	separators := ",;\t|"
	first, _, _ := strings.Cut(strings.ReplaceAll(t.text[:min(len(t.text), 16)], "\r", "\n"), "\n")
	if said, ok := strings.CutPrefix(strings.Trim(first, `"`), "sep="); ok && said != "" { // Excel's separator hint
		separators = said[:1]
	}
	var all []*grid
	for _, separator := range []byte(separators) {
		g, err := t.grid(separator)
		if err != nil {
			return nil, err
		}
		all = append(all, g)
	}
	return all, nil
}

// A textFile is the content of a text file, with the encoding that is needed to write it back.
type textFile struct {
	text     string // with the file's original line endings
	encoding encoding.Encoding
	isUTF16  bool
}

func readText(file []byte) (*textFile, error) {
	text, err := textfile.Decode(file)
	if err != nil {
		return nil, fmt.Errorf("%w; save it as CSV UTF-8 or .xlsx", err)
	}
	switch {
	case bytes.HasPrefix(file, []byte("\xff\xfe")):
		return &textFile{text, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), true}, nil
	case bytes.HasPrefix(file, []byte("\xfe\xff")):
		return &textFile{text, unicode.UTF16(unicode.BigEndian, unicode.UseBOM), true}, nil
	case bytes.HasPrefix(file, []byte("\ufeff")):
		return &textFile{text, unicode.UTF8BOM, false}, nil
	}
	return &textFile{text, unicode.UTF8, false}, nil
}

// A span is the position of a CSV cell in the text, including the cell's quotes: text[from:to].
type span struct{ from, to int }

func (t *textFile) grid(separator byte) (*grid, error) {
	// A spreadsheet also saves rows that are only formatted, up to a million of them.
	text, filled := t.text, len(strings.TrimRight(t.text, ",;\t| \r\n"))
	if end := strings.IndexAny(text[filled:], "\r\n"); end >= 0 {
		text = text[:filled+end]
	}
	lines := strings.Count(text, "\n") + strings.Count(text, "\r") - strings.Count(text, "\r\n")
	if lines >= maxRows || lines+strings.Count(text, string(separator)) >= maxCells {
		return nil, errTooManyCells
	}
	spans := split(text, separator)
	g := &grid{
		format: "CSV", separator: separator, encode: t.encode, isUTF16: t.isUTF16,
		hasFormula: func(_, _ int) bool { return false },
	}
	for _, row := range spans {
		values := make([]string, len(row))
		for i, cell := range row {
			values[i] = t.value(cell)
		}
		g.rows = append(g.rows, values)
	}
	g.isPercent = func(row, column int) bool {
		if column >= len(g.rows[row]) {
			return false
		}
		number, hasSign := strings.CutSuffix(g.rows[row][column], "%")
		return hasSign && parseDecimal(normalize(number)) > 0
	}
	g.write = func(edits []edit) ([]byte, error) {
		var out strings.Builder
		done := 0
		for _, e := range edits {
			row, text := spans[e.row], e.text(separator)
			cell := span{row[len(row)-1].to, row[len(row)-1].to}
			if missing := e.column + 1 - len(row); missing > 0 { // the row ends before the column
				text = strings.Repeat(string(separator), missing) + text
			} else if cell = row[e.column]; strings.HasPrefix(t.text[cell.from:cell.to], `"`) {
				text = `"` + text + `"`
			}
			out.WriteString(t.text[done:cell.from] + text)
			done = cell.to
		}
		out.WriteString(t.text[done:])
		return t.encode(out.String())
	}
	return g, nil
}

// encode is the inverse of readText.
func (t *textFile) encode(text string) ([]byte, error) {
	return t.encoding.NewEncoder().Bytes([]byte(text))
}

func (t *textFile) value(cell span) string {
	text := t.text[cell.from:cell.to]
	if inner, ok := strings.CutPrefix(strings.TrimLeft(text, " "), `"`); ok {
		text = strings.ReplaceAll(strings.TrimSuffix(strings.TrimRight(inner, " "), `"`), `""`, `"`)
	}
	return text
}

// split finds the cells of CSV text. Quotes are special only in a cell that begins with one.
func split(text string, separator byte) (rows [][]span) {
	var row []span
	from, quoted, mayQuote := 0, false, true
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"' && (quoted || mayQuote):
			quoted, mayQuote = !quoted, true // "" is an escaped quote
		case quoted:
		case c == separator:
			row, from, mayQuote = append(row, span{from, i}), i+1, true
		case c == '\n' || c == '\r': // Excel also writes \r alone
			rows, row = append(rows, append(row, span{from, i})), nil
			if strings.HasPrefix(text[i:], "\r\n") {
				i++
			}
			from, mayQuote = i+1, true
		case c != ' ':
			mayQuote = false
		}
	}
	if from < len(text) || row != nil {
		rows = append(rows, append(row, span{from, len(text)}))
	}
	return rows
}

// ZipMagic begins a zip file, such as a workbook.
const ZipMagic = "PK\x03\x04"
