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

// write.go: writes the grades for people and for the platforms that take them back.

const (
	// OutFolder is the folder beside the submissions that gets a folder for each person, and MarksFile the table
	// beside it.
	OutFolder = "marks"
	MarksFile = "marks.csv"
)

// outFiles are the files in OutFolder.
var outFiles = []string{"index.html", "junit.xml", "marks.json", ExamFile, FeedbackFile}

// tableStart begins MarksFile.
const tableStart = "name,points,of,"

// CheckOutputs returns an error if writing the grades into dir would change a file that tabraft has not written, or one
// of the inputs.
func CheckOutputs(dir string, inputs ...string) error {
	table, folder := filepath.Join(dir, MarksFile), filepath.Join(dir, OutFolder)
	if old, err := readFile(table, MaxTable); err == nil && len(old) > 0 && !bytes.HasPrefix(old, []byte(tableStart)) {
		return fmt.Errorf("%s would be replaced, and is not as tabraft wrote it: move it, or give it another name", table)
	}
	if entries, _ := os.ReadDir(folder); slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return filepath.Ext(e.Name()) == ".go" || e.Name() == ".git"
	}) || isFolder(filepath.Join(folder, "src", "raft")) {
		return fmt.Errorf("the grades go into %s, but that folder holds a submission: give it another name", folder)
	}
	outputs := []string{table}
	for _, name := range outFiles {
		outputs = append(outputs, filepath.Join(folder, name))
	}
	for _, input := range inputs {
		if slices.ContainsFunc(outputs, func(output string) bool { return SameFile(input, output) }) {
			return fmt.Errorf("%s would be replaced by the grades: move it, or give it another name", input)
		}
	}
	return nil
}

// SameFile reports whether two paths lead to one file.
func SameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, otherErr := os.Stat(b)
	return err == nil && otherErr == nil && os.SameFile(one, other)
}

// Table returns the grades as a CSV file: a row for each person, and a column for each test.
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
	w.Write(slices.Concat([]string{"name", "points", "of"}, tests, []string{"note", "id", "beyond the course"}))
	for _, m := range all {
		row := []string{plain(m.Name), number(m.Points), number(m.Of)}
		if m.Decide != "" {
			row[1] = ""
		}
		for i := range tests {
			switch {
			case i >= len(m.Tests):
				row = append(row, row[1]) // 0 or empty
			case m.Tests[i].Untested != "":
				row = append(row, "")
			default:
				row = append(row, number(m.Tests[i].Points))
			}
		}
		w.Write(append(row, plain(m.Remark()), plain(m.ID), plain(m.beyond())))
	}
	w.Flush()
	return out.Bytes(), w.Error()
}

// Reason returns in one line why a grade is empty or 0, or else "".
func (m *Marks) Reason() string {
	switch {
	case m.Decide != "":
		return "no grade: " + FirstLine(m.Why)
	case m.Why != "" || m.Points > 0:
		return FirstLine(m.Why)
	}
	for _, t := range m.Tests {
		if t.Failure != nil && t.Failure.Failure != nil {
			return fmt.Sprintf("no test has earned points; %s: %s", t.Name, FirstLine(t.Failure.Failure.Message))
		}
	}
	return "no test has earned points"
}

// maxNamed is how many of the unused files a remark names. The person's page has all.
const maxNamed = 8

// Remark returns what a teacher should know of a submission.
func (m *Marks) Remark() string {
	all := []string{m.Reason(), "", m.Note}
	if m.Late {
		all[1] = "late"
	}
	if m.Decide != "" {
		all = append(all, strings.Replace(strings.ReplaceAll(m.Decide, "\n", " | "), ": | ", ": ", 1))
	}
	if m.Ours > 0 {
		all = append(all, fmt.Sprintf("%v points on tabraft's own Raft", m.Ours))
	}
	if unused := m.Unused; len(unused) > 0 {
		if len(unused) > maxNamed+1 {
			unused = append(unused[:maxNamed:maxNamed], "and more on the person's page")
		}
		all = append(all, "not used: "+strings.Join(unused, ", "))
	}
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "; ")
}

// beyond returns what the lab found beyond the course's tests, each finding once.
func (m *Marks) beyond() string {
	var all []string
	for _, t := range m.Tests {
		if t.Beyond != nil && !slices.Contains(all, t.Beyond.Beyond.Summary()) {
			all = append(all, t.Beyond.Beyond.Summary())
		}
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
	if t.Untested != "" {
		return "It could not be tested: " + t.Untested
	}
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
	if t.Beyond != nil {
		text += "\n" + t.Beyond.Beyond.BeyondText("")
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
	if len(m.Unused) > 0 {
		results.Output = strings.TrimSpace(results.Output + "\nNot used: " + strings.Join(m.Unused, ", "))
	}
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
	// Rows has the rest of each person's row, in the order of People. It is empty on a person's page.
	Rows []Row `json:"rows,omitempty"`
	// Pages has the address of each person's page, in the same order.
	Pages []string `json:"pages,omitempty"`
	// Closed says to a student what the teacher keeps closed.
	Closed string `json:"closed,omitempty"`
	// Students has the address of the page that the person gets, if that is another one.
	Students string `json:"students,omitempty"`
}

// A Row has the texts of a person in the overview.
type Row struct {
	Remark string `json:"remark"`
	Beyond string `json:"beyond"`
}

// Write writes MarksFile and OutFolder beside the submissions. page makes a page that shows a Report. A nil in all
// stands for a submission that has not been graded yet.
func Write(dir string, hands []*Submission, all []*Marks, o Options, page func(any) ([]byte, error)) error {
	all = slices.Clone(all)
	for i, h := range hands {
		if all[i] == nil {
			stopped := Selection{Why: "grading was stopped", Decide: "run the same command again"}
			all[i] = &Marks{Identity: h.Identity, Selection: stopped, Of: o.Points.Most()}
		}
		if err := os.MkdirAll(filepath.Join(o.Folder, folderOf(h)), 0o755); err != nil {
			return err
		}
	}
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
	everybody := Report{Title: "Grades", Mistakes: Mistakes(all)}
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
		brief.Tests, brief.Lines = nil, nil
		for _, t := range m.Tests { // the table needs no stories
			short := *t
			short.Failure, short.Beyond = nil, nil
			brief.Tests = append(brief.Tests, &short)
		}
		everybody.People = append(everybody.People, &brief)
		everybody.Rows = append(everybody.Rows, Row{m.Remark(), m.beyond()})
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
