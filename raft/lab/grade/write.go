package grade

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/suite"
)

// write.go: writes the marks for people and for the platforms that take them back.

const (
	// OutFolder is the folder beside the hand-ins that gets a folder for each person, and MarksFile
	// the table beside it.
	OutFolder = "marks"
	MarksFile = "marks.csv"
)

// folderOf returns the name of a person's folder. It is safe on every system.
func folderOf(h *Submission) string {
	name := strings.Map(func(r rune) rune {
		if r < ' ' || strings.ContainsRune(`<>:"/\|?*`, r) {
			return '_'
		}
		return r
	}, strings.Trim(h.Name+" "+h.ID, " ."))
	if len(name) > 100 {
		name = strings.ToValidUTF8(name[:100], "")
	}
	return name
}

// Table returns the marks as a CSV file: a row for each person, and a column for each test.
func Table(all []*Marks) ([]byte, error) {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	var tests []string
	for _, m := range all {
		if len(m.Tests) > len(tests) {
			tests = nil
			for _, t := range m.Tests {
				tests = append(tests, t.Name)
			}
		}
	}
	head := append([]string{"name", "points", "of"}, tests...)
	if err := w.Write(append(head, "note")); err != nil {
		return nil, err
	}
	for _, m := range all {
		row := []string{plain(m.Name), number(m.Points), number(m.Of)}
		for i := range tests {
			if i < len(m.Tests) {
				row = append(row, number(m.Tests[i].Points))
			} else {
				row = append(row, "0")
			}
		}
		if err := w.Write(append(row, plain(m.remark()))); err != nil {
			return nil, err
		}
	}
	w.Flush()
	return out.Bytes(), w.Error()
}

// remark returns what a teacher should know of a hand-in.
func (m *Marks) remark() string {
	var all []string
	if m.Late {
		all = append(all, "late")
	}
	if m.Why != "" {
		all = append(all, FirstLine(m.Why))
	}
	if m.Note != "" {
		all = append(all, m.Note)
	}
	if m.Ours > 0 {
		all = append(all, fmt.Sprintf("%v points on tabraft's own Raft", m.Ours))
	}
	return strings.Join(all, "; ")
}

// plain makes a spreadsheet take a text as text, also if it begins like a formula.
func plain(text string) string {
	if text != "" && strings.ContainsRune("=+-@\t\r\n|%", rune(text[0])) {
		return "'" + text
	}
	return text
}

func number(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

// says returns the result of a test in words: 19 of 20 runs passed.
func (t *Test) says() string {
	if t.Runs == 0 {
		return "It did not run."
	}
	text := fmt.Sprintf("%d of %d runs passed.", t.Passed, t.Runs)
	if t.Failure != nil {
		text += "\n" + t.Failure.Text("") + fmt.Sprintf("\nSeed %d repeats it.", t.Failure.Seed)
	}
	if t.Blame != nil {
		text += "\n" + t.Blame.Text
	}
	return text
}

// Gradescope returns results.json for one hand-in, with what the student gets of it.
func Gradescope(m *Marks, o Options) ([]byte, error) {
	m, closed := o.forStudent(m)
	type test struct {
		Name     string  `json:"name"`
		Number   string  `json:"number"`
		Score    float64 `json:"score"`
		MaxScore float64 `json:"max_score"`
		Status   string  `json:"status"`
		Output   string  `json:"output"`
		Format   string  `json:"output_format"`
	}
	results := struct {
		Score  float64 `json:"score"`
		Output string  `json:"output,omitempty"`
		Tests  []test  `json:"tests"`
	}{m.Points, strings.TrimSpace(strings.Join([]string{m.Why, m.Note, closed}, "\n")), []test{}}
	for i, t := range m.Tests {
		status, output := "passed", t.says()
		if t.Points < t.Of {
			status = "failed"
		}
		if t.Failure != nil && m.Link != "" {
			output += "\nAgain, with your own code: " + m.again(t)
		}
		results.Tests = append(results.Tests, test{t.Title, strconv.Itoa(i + 1), t.Points, t.Of, status, output, "text"})
	}
	return json.MarshalIndent(results, "", " ")
}

// JUnit returns the marks as JUnit XML: a suite for each person.
func JUnit(all []*Marks) ([]byte, error) {
	type failure struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
	type testcase struct {
		Name    string   `xml:"name,attr"`
		Class   string   `xml:"classname,attr"`
		Failure *failure `xml:"failure,omitempty"`
	}
	type testsuite struct {
		Name     string     `xml:"name,attr"`
		Tests    int        `xml:"tests,attr"`
		Failures int        `xml:"failures,attr"`
		Cases    []testcase `xml:"testcase"`
	}
	var suites struct {
		XMLName xml.Name    `xml:"testsuites"`
		Suites  []testsuite `xml:"testsuite"`
	}
	for _, m := range all {
		s := testsuite{Name: m.Name}
		add := func(name string, f *failure) {
			s.Tests++
			if f != nil {
				s.Failures++
			}
			s.Cases = append(s.Cases, testcase{name, m.Name, f})
		}
		if m.Why != "" {
			add("the hand-in can be tested", &failure{FirstLine(m.Why), m.Why})
		}
		for _, t := range m.Tests {
			if t.Points >= t.Of {
				add(t.Name, nil)
			} else {
				add(t.Name, &failure{fmt.Sprintf("%d of %d runs passed", t.Passed, t.Runs), t.says()})
			}
		}
		suites.Suites = append(suites.Suites, s)
	}
	text, err := xml.MarshalIndent(suites, "", " ")
	return append([]byte(xml.Header), text...), err
}

// FirstLine returns the first line of a text. If that line ends with a colon, the next one is added.
func FirstLine(s string) string {
	line, rest, _ := strings.Cut(s, "\n")
	if strings.HasSuffix(line, ":") && rest != "" {
		line += " " + strings.TrimSpace(FirstLine(rest))
	}
	return line
}

// Mistake is a rule, and how many people broke it.
type Mistake struct {
	Rule   string `json:"rule"`
	People int    `json:"people"`
}

// Mistakes returns the rules that people broke, the most frequent first.
func Mistakes(all []*Marks) []Mistake {
	var found []Mistake
	for _, m := range all {
		own := map[string]bool{}
		for _, t := range m.Tests {
			rule := t.Rule()
			if rule == "" || own[rule] {
				continue
			}
			own[rule] = true
			i := 0
			for i < len(found) && found[i].Rule != rule {
				i++
			}
			if i == len(found) {
				found = append(found, Mistake{Rule: rule})
			}
			found[i].People++
		}
	}
	slices.SortStableFunc(found, func(a, b Mistake) int { return b.People - a.People })
	return found
}

// Report is what the report's page shows: www/src/lab/report.
type Report struct {
	Title    string    `json:"title"`
	Mistakes []Mistake `json:"mistakes,omitempty"`
	People   []*Marks  `json:"people"`
	// Pages has the address of each person's page, in the order of People. It is empty on such a
	// page.
	Pages []string `json:"pages,omitempty"`
	// Closed says to a student what the teacher keeps closed.
	Closed string `json:"closed,omitempty"`
	// Students has the address of the page that the person gets, if that is another one.
	Students string `json:"students,omitempty"`
}

// Write writes marks.csv and the folder marks beside the hand-ins. page makes a page that shows a
// Report.
func Write(dir string, hands []*Submission, all []*Marks, o Options, page func(any) ([]byte, error)) error {
	table, err := Table(all)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, MarksFile), table, 0o644)
	}
	if err != nil {
		return err
	}
	write := func(name string, content []byte, err error) error {
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(o.Folder, name), content, 0o644)
	}
	everybody := Report{Title: "Marks", Mistakes: Mistakes(all)}
	for i, m := range all {
		folder := folderOf(hands[i])
		report := Report{Title: m.Name, People: []*Marks{m}}
		if o.Tells != nil {
			report.Students = "../" + StudentsFolder + "/" + folder + "/index.html"
			if err := o.writeForStudent(folder, m, page); err != nil {
				return err
			}
		}
		own, err := page(report)
		results, err2 := Gradescope(m, o)
		err = write(filepath.Join(folder, "index.html"), own, err)
		if err := errors.Join(err, write(filepath.Join(folder, "results.json"), results, err2)); err != nil {
			return err
		}
		brief := *m
		brief.Tests = nil
		for _, t := range m.Tests { // the table needs no stories
			short := *t
			short.Failure = nil
			brief.Tests = append(brief.Tests, &short)
		}
		everybody.People = append(everybody.People, &brief)
		everybody.Pages = append(everybody.Pages, folder+"/index.html")
	}
	overview, err := page(everybody)
	junit, err2 := JUnit(all)
	text, err3 := json.MarshalIndent(everybody, "", " ")
	return errors.Join(write("index.html", overview, err), write("junit.xml", junit, err2), write("marks.json", text, err3))
}

// again returns the address that repeats the failure of a test in the lab's page.
func (m *Marks) again(t *Test) string {
	c, err := suite.Find(t.ID)
	if err != nil || t.Failure == nil {
		return m.Link
	}
	return strings.Replace(m.Link, "#", fmt.Sprintf("#test=%s&seed=%d&", c.ID(), t.Failure.Seed), 1)
}
