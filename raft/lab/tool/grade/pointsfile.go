package grade

import (
	"bytes"
	"regexp"
	"strings"
)

// pointsfile.go: splits the points file into names and values, whether it is text in any encoding, CSV, or an
// .xlsx workbook.

// A pointsLine is a line that is neither empty nor a comment.
type pointsLine struct {
	number      int
	text        string
	name, value string
}

// separators can stand between a name and its value. A comma can also be part of a number.
const separators = ` ,;:=|"'“”`

// unit matches a percent sign or a word such as "points" after a number.
var unit = regexp.MustCompile(`(?i)(\d) ?(?:(%)|points?|pts)$`)

func readPointsLines(file []byte) (lines []pointsLine, err error) {
	texts, err := textLines(file)
	for i, text := range texts {
		text, _, _ = strings.Cut(normalize(text), "#")
		if text = strings.Trim(text, separators); text == "" || text == "sep" {
			continue
		}
		l := pointsLine{number: i + 1, text: text, name: text}
		if at := strings.IndexAny(text, separators); at >= 0 {
			l.name, l.value = text[:at], strings.TrimLeft(text[at:], separators)
		}
		if isNumber(strings.TrimSuffix(strings.ReplaceAll(l.name, ".", ""), "%")) && l.value != "" {
			l.name, l.value = l.value, l.name // the columns are swapped
		}
		l.value = unit.ReplaceAllString(l.value, "$1$2")
		lines = append(lines, l)
	}
	return lines, err
}

// textLines returns the lines of a text, or the rows of a workbook's first sheet.
func textLines(file []byte) (lines []string, err error) {
	if bytes.HasPrefix(file, []byte(zipMagic)) {
		sheets, err := readWorkbook(file)
		if err != nil {
			return nil, err
		}
		for _, row := range sheets[0].rows {
			lines = append(lines, strings.Join(row, " "))
		}
		return lines, nil
	}
	t, err := readText(file, nil)
	if err != nil {
		return nil, err
	}
	text := strings.TrimRight(t.text, "\x1a")
	if t.page != nil {
		text, _ = t.page.NewDecoder().String(text) // a code page decodes every byte
	}
	return strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n"), nil
}

// keyword matches a word that looks like a part, a test or a setting, even a misspelled one.
var keyword = regexp.MustCompile(`(^|[ ,;])([1-5][A-Da-d]|[A-Da-d]|Test[A-Z]\w*|` +
	`(?i:runs|reliable|service|findings))([ ,;]|$)`)

// isTitle reports whether a line is a title or a table header, which is skipped instead of parsed.
func (l pointsLine) isTitle(p *Points) bool {
	if _, _, err := parseNumber(l.value); err == nil || keyword.MatchString(l.text) {
		return false
	}
	for word := range strings.FieldsFuncSeq(l.text, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if _, err := p.find(word); err == nil {
			return false
		}
	}
	return !isSetting(l.name) || strings.EqualFold(l.name, "raft") && strings.Contains(l.value, " ")
}
