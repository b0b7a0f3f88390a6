package gradebook

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// student_numbers.go: finds a student's number inside the name of a file or folder, as in 2023010001_NAME.zip. The
// name may also have a date, or a mistyped number, so a number yields to a student's name beside it.

// studentNumber matches a number that is too long for a year or a lab, with its letters, as in u2023001 and a01234x.
var studentNumber = regexp.MustCompile(`^([a-z]*)\d{5,}([a-z]*)$`)

// numbersAmong returns the cells that can be student numbers, in lowercase.
func numbersAmong(cells []string) (numbers []string) {
	for _, cell := range cells {
		if cell = strings.TrimSuffix(strings.ToLower(cell), ".0"); studentNumber.MatchString(cell) {
			numbers = append(numbers, cell)
		}
	}
	return numbers
}

// An ownName is the normalized, lowercase name that a student gave a file. It is empty if a platform chose the name,
// because a platform's numbers are its own.
type ownName string

func ownNameOf(p person) ownName {
	if p.platform != Folders {
		return ""
	}
	return ownName(strings.ToLower(normalize(p.Name)))
}

// pattern returns the name with a placeholder for a number, or "" if the number is absent or part of a longer one.
func (f ownName) pattern(number string) string {
	isJoined := func(left, right string) bool {
		if left == "" || right == "" {
			return false
		}
		pair := left[len(left)-1:] + right[:1]
		return isNumber(pair) || strings.Trim(pair, "abcdefghijklmnopqrstuvwxyz") == ""
	}
	name := string(f)
	for at := range name {
		after, ok := strings.CutPrefix(name[at:], number)
		if ok && !isJoined(name[:at], number) && !isJoined(number, after) {
			return name[:at] + "/" + after
		}
	}
	return ""
}

// nameLength returns the length of the row's longest name that the file's name contains, or 0.
func (f ownName) nameLength(l rowKeys) (longest int) {
	text := strings.Join(words(string(f)), "")
	for _, name := range l.names {
		whole := strings.Join(name, "")
		isAbsent := func(word string) bool { return !strings.Contains(text, word) }
		if utf8.RuneCountInString(whole) > 1 && !strings.ContainsAny(whole, digits) && !slices.ContainsFunc(name, isAbsent) {
			longest = max(longest, len(whole))
		}
	}
	return longest
}

// dateLayouts are the ways in which people and programs put a date or a time into a file's name without separators.
var dateLayouts = []string{
	"20060102", "02012006", "01022006", "060102", "020106", "010206", "150405",
	"2006010215", "0601021504", "200601021504", "060102150405", "20060102150405",
}

func mayBeDate(number string) bool {
	return slices.ContainsFunc(dateLayouts, func(layout string) bool {
		_, err := time.Parse(layout, number)
		return len(layout) == len(number) && err == nil
	})
}

// numberPatterns returns the patterns of the files that have a student's number which cannot be a date. In another
// file with such a pattern, the number is a student's too.
func numberPatterns(lines []rowKeys, people []person) map[string]bool {
	patterns := map[string]bool{}
	for _, p := range people {
		file := ownNameOf(p)
		for _, l := range lines {
			for _, number := range l.numbers {
				if pattern := file.pattern(number); pattern != "" && !mayBeDate(number) {
					patterns[pattern] = true
				}
			}
		}
	}
	return patterns
}

// numberQualities compares a file's name with each row, by the student numbers in it. It returns nil if it has none.
func numberQualities(file ownName, lines []rowKeys, patterns map[string]bool) []matchQuality {
	isInFile := func(number string) bool { return file.pattern(number) != "" }
	isSure := func(number string) bool {
		return isInFile(number) && (!mayBeDate(number) || patterns[file.pattern(number)])
	}
	hasNumber := func(l rowKeys) bool {
		return slices.ContainsFunc(l.numbers, isInFile) || slices.ContainsFunc(l.otherNumbers, isInFile)
	}
	if !slices.ContainsFunc(lines, hasNumber) {
		return nil
	}
	lengths := make([]int, len(lines))
	for i, l := range lines {
		lengths[i] = file.nameLength(l)
	}
	longest := slices.Max(lengths) // one name can be a part of another
	qualities := make([]matchQuality, len(lines))
	for i, l := range lines {
		isNamed := longest > 0 && lengths[i] == longest
		switch {
		case isNamed && hasNumber(l), longest == 0 && slices.ContainsFunc(l.numbers, isSure):
			qualities[i] = byLogin
		case isNamed, longest == 0 && slices.ContainsFunc(l.numbers, isInFile):
			qualities[i] = doubtful
		}
	}
	// A team's file has several students' numbers, and often the name of only one.
	if slices.Contains(qualities, byLogin) {
		for i, l := range lines {
			if slices.ContainsFunc(l.numbers, isSure) {
				qualities[i] = byLogin
			}
		}
	}
	return qualities
}
