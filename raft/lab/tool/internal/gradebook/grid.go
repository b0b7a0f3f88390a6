package gradebook

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"

	"tabraft/raft/input"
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
	// encodingAdvice ends an error message about titles or names. It is empty unless the encoding is a guess.
	encodingAdvice string
	// sheet is the name of the sheet. It is empty for CSV, which has a separator instead.
	sheet     string
	separator byte
	// At most one of utf8 and utf16 is set. encode returns a text in that encoding, with the file's byte order mark.
	utf8, utf16 bool
	encode      func(text string) ([]byte, error)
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

// readGrids returns the possible interpretations of a file. The students' names help to detect its encoding.
func readGrids(file []byte, names []string) ([]*grid, error) {
	switch {
	case len(file) > MaxTable:
		return nil, fmt.Errorf("it is larger than %d MiB", MaxTable>>20)
	case bytes.HasPrefix(file, []byte(ZipMagic)):
		return readWorkbook(file, maxWorkbook)
	case bytes.HasPrefix(file, []byte("\xd0\xcf\x11\xe0")):
		return nil, errors.New("it is in Excel's old .xls format, or has a password: save it as .xlsx or CSV without one")
	}
	t, err := readText(file, names)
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
	bom  string
	text string // in UTF-8 or in the code page, with the file's original line endings
	// utf16 is set if the file is UTF-16. page is set if it uses a legacy code page, as Excel's plain "CSV" does.
	utf16 encoding.Encoding
	page  encoding.Encoding
}

// codePages are the common legacy encodings. A file does not declare its encoding, so readText picks the code page that
// decodes the most student names and eastAsianTitles. A wrong guess never misplaces a grade: unmatched students are
// reported. No character of these encodings contains the byte of a comma, a semicolon, a tab, a quote or a line end.
var codePages = []encoding.Encoding{
	charmap.Windows1252, charmap.Windows1250, charmap.Windows1251, charmap.Windows1254, charmap.Macintosh,
	simplifiedchinese.GBK, traditionalchinese.Big5, japanese.ShiftJIS, korean.EUCKR,
}

// eastAsianTitles are the usual titles of a student's number and name. Submissions there are often named by number.
const eastAsianTitles = "学号 學號 姓名 学籍番号 氏名 학번 이름 성명"

func readText(file []byte, names []string) (*textFile, error) {
	if _, err := input.Text(file); err != nil && !errors.Is(err, input.ErrEncoding) {
		return nil, fmt.Errorf("%w; save it as .xlsx or CSV", err)
	}
	t := &textFile{}
	for _, bom := range []string{"\xff\xfe", "\xfe\xff", "\xef\xbb\xbf"} {
		for bytes.HasPrefix(file, []byte(bom)) {
			t.bom, file = t.bom+bom, file[len(bom):]
		}
	}
	switch {
	case strings.HasPrefix(t.bom, "\xfe") || t.bom == "" && len(file) > 1 && file[0] == 0:
		t.utf16 = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	case strings.HasPrefix(t.bom, "\xff") || t.bom == "" && len(file) > 1 && file[1] == 0:
		t.utf16 = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	}
	t.text = string(file)
	if t.utf16 != nil {
		var err error
		t.text, err = t.utf16.NewDecoder().String(t.text)
		return t, err
	}
	if utf8.Valid(file) {
		return t, nil
	}
	most := -1
	for _, page := range codePages {
		text, _ := page.NewDecoder().String(t.text[:min(len(t.text), 1<<20)]) // a code page decodes every byte
		text = strings.Join(words(text), "")
		found := 0
		for _, word := range words(strings.Join(names, " ") + " " + eastAsianTitles) {
			if strings.Contains(text, word) {
				found++
			}
		}
		if found > most {
			t.page, most = page, found
		}
	}
	return t, nil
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
		format: "CSV", separator: separator, utf8: t.utf16 == nil && t.page == nil, utf16: t.utf16 != nil,
		encode:     t.encode,
		hasFormula: func(_, _ int) bool { return false },
	}
	if t.page != nil {
		g.format = fmt.Sprint("CSV in ", t.page)
		g.encodingAdvice = fmt.Sprintf(". It was read as %v; if that garbles it, save it as .xlsx or as CSV UTF-8", t.page)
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
	text, err := cmp.Or(t.utf16, encoding.Nop).NewEncoder().String(text)
	return []byte(t.bom + text), err
}

func (t *textFile) value(cell span) string {
	text := t.text[cell.from:cell.to]
	if inner, ok := strings.CutPrefix(strings.TrimLeft(text, " "), `"`); ok {
		text = strings.ReplaceAll(strings.TrimSuffix(strings.TrimRight(inner, " "), `"`), `""`, `"`)
	}
	if t.page != nil {
		text, _ = t.page.NewDecoder().String(text)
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
	if end := len(strings.TrimRight(text, "\x1a")); from < end || row != nil {
		rows = append(rows, append(row, span{from, max(from, end)}))
	}
	return rows
}

// ZipMagic begins a zip file, such as a workbook.
const ZipMagic = "PK\x03\x04"
