package gradebook

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/xuri/excelize/v2"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// encodeUTF16 encodes a text in UTF-16, as Excel does.
func encodeUTF16(text string) string {
	b := []byte("\xff\xfe")
	for _, u := range utf16.Encode([]rune(text)) {
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

// marks parses lines such as "Jane Doe, 55, 25": the name, the platform's ID for the student, and the points out of 50.
func marks(t *testing.T, lines string) (all []*Grade) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		fields := strings.Split(strings.TrimSpace(line), ", ")
		points, err := strconv.ParseFloat(fields[2], 64)
		must.Succeed(t, err)
		m := &Grade{Identity: Identity{Name: fields[0], ID: fields[1]}, Points: points, MaxPoints: 50}
		if team := strings.Split(m.Name, " and "); len(team) > 1 {
			m.Team = team
		}
		all = append(all, m)
	}
	return all
}

// tables has sample gradebooks of each platform. Angle brackets mark the expected grades. The test empties those cells
// to make its input. Braces mark the cells that the result must omit.
var tables = []struct {
	name, column, marks, table, says string
	max                              float64 // 0 for an export
}{{
	name: "Moodle", marks: "Ana García López, 101, 43.75\nJane Doe, 8, 50",
	says: "missing Participant 7 Max, the Second; unknown Jane Doe",
	table: "\xef\xbb\xbf" + `Identifier,{"}Full name{"},Status,Grade,Maximum Grade,Last modified (grade)
{"}Participant 101{"},Ana García López,"""Submitted""",<87.5>,100.00,-
{"Participant 7","Max, the Second","No ""submission""",,100.00,-
}`}, {
	name: "GitHub Classroom's teams", max: 50, column: "points_awarded", marks: "lab-3-red, , 50\nlab-3-blue, , 25",
	says: "missing u4 u4@example.org",
	table: `assignment_name,assignment_url,github_username,roster_identifier,student_repository_name,points_awarded
Lab 3,https://example.org/a,u1,u1@example.org,lab-3-red,<50>
Lab 3,https://example.org/a,u2,u2@example.org,lab-3-red,<50>
Lab 3,https://example.org/a,u3,u3@example.org,lab-3-blue,<25>
Lab 3,https://example.org/a,u4,u4@example.org,lab-3-green,
`}, {
	name: "Canvas with split names", column: "Lab 3", marks: "doejane, 55, 50\ndoejane, 56, 25",
	table: "LastName,FirstName,ID,Section,Lab 3 (4711)\nPoints Possible,,,,10\nDoe,Jane,56,A,<5>\nDoe,Jane,55,A,<10>\n",
}, {
	name: "percent in the title", max: 100, column: "Lab 3", marks: "Ann, , 25", table: "Name,Lab 3 (%)\nAnn,<50>\n",
}, {
	name: "a weight in the title", max: 50, column: "Lab 3", marks: "Ann, , 25", table: "Name,Lab 3 (20 %)\nAnn,<25>\n",
}, {
	name: "percent in the cells", max: 100, column: "Lab 3", marks: "Ann, , 25\nBo, , 41",
	table: "Name,Lab 3\nAnn,<50%>\nBo,82%\n",
}, {
	name: "a row with the maxima", max: 10, column: "Lab 3", marks: "Ann, , 25", says: "missing Max, Total",
	table: "Login,Lab 2,Lab 3\nMax,50,10\nAnn,41,<5>\nTotal,91,\n",
}, {
	name: "a student called Max", max: 50, column: "Lab 3", marks: "Ann, , 25", says: "missing Max",
	table: "Name,Lab 2,Lab 3\nAnn,41,<25>\nMax,30,\n",
}, {
	name: "the maxima in the last row", max: 10, column: "Lab 3", marks: "Ann, , 25", says: "missing Max",
	table: "Name,Lab 2,Lab 3\nAnn,41,<5>\nMax,50,10\n",
}, {
	name: "Moodle in German", marks: "Ana García López, 101, 43.75",
	table: `Bezeichnung,Vollständiger Name,Status,Bewertung,Bestwertung{,Feedback als Kommentar}
Teilnehmer/in101,Ana García López,Abgegeben,<87.5>,"100,00"{,}
`}, {
	name: "Moodle in Czech, anonymous", marks: "Účastník, 101, 25\nÚčastník, 102, 50",
	table: `Identifikátor,Stav,Známka,Nejvyšší
Účastník101,Odevzdáno,<50>,100.00
Účastník102,Odevzdáno,<100>,100.00
`}, {
	name: "Moodle's teams, whose numbers are those of other people", marks: "Team A, 12, 50\nTeam B, 13, 0",
	table: `Identifier,Full name,Status,Group,Grade,Maximum Grade
Participant 12,Mia,Submitted,Team B,<0>,100.00
Participant 13,Tom,Submitted,Team A,<100>,100.00
`}, {
	name: "Moodle's teams with numbers as names", marks: "Team 12, 3, 5\nTeam 3, 12, 0", says: "unknown Team 3",
	table: `Identifier,Status,Group,Grade,Maximum Grade
Participant 12,Submitted,Team 12,<10>,100.00
`}, {
	name: "Canvas", column: "lab 3", marks: "garcíalópezana, 101, 43.75\ndoejane, 55, 50\nroerita, 56, 0",
	table: `Student,ID,SIS User ID,Section,{Notes,Lab 2 (4710),}Lab 3 (4711){,Final Score}
"    Points Possible",,,,{,50,}100{,(read only)}
"Doe, Jane",55,101,Section 101,{late,101,}<100>{,9}
"García López, Ana",101,55,A,{,55,}<87.5>{,9}
{"Roe, Rita",56,,A,,,EX,9
}`}, {
	name: "Canvas in German", column: "lab 3", marks: "garcíalópezana, 101, 43.75",
	table: `Student;ID;Lab 3 (4711)
"    Points Possible";;100,00
García López, Ana;101;<87,5>
`}, {
	name: "a team in Canvas", column: "lab 3", marks: "thefast, 56, 7", says: "missing Doe, Jane 55",
	table: `Student,ID,Lab 3 (4711)
Points Possible,,50
{"Doe, Jane",55,
}"Roe, Rita",56,<7>
`}, {
	name: "Blackboard", column: "Lab 3", marks: "Jane Doe, 4711, 25", says: "missing Doe Jane",
	table: `"Last Name","First Name","Username","Student ID","Lab 3 [Total Pts: 100 Score] |2730988"
"Doe","Jane","4711","55","<50>"
{"Doe","Jane","jdoe","4711",""
}`}, {
	name: "a team of Gradescope", max: 50, column: "Points", marks: "Jane Doe and Rita Roe, submission_7, 7",
	says: "missing Max Moe",
	table: `First Name,Last Name,Points
Jane,Doe,<7>
Rita,Roe,<7>
Max,Moe,
`}, {
	name: "a teacher's own list", max: 50, marks: "Ju\u0308rgen Mu\u0308ller, , 12",
	table: "name,grade\r\nMüller Jürgen,<12>\r\n",
}, {
	name: "logins that look like Moodle's identifiers", max: 50, marks: "Jane Doe, , 20\nRita Roe, , 10",
	table: "Login,Name,Lab 1,Lab 2,Year,Grade\ns1201,Jane Doe,17,20,2026,<20>\ns1202,Rita Roe,11,20,2026,<10>\n",
}, {
	name: "Moodle's columns in another order", marks: "Jane Doe, 1201, 25",
	table: "Maximum Grade,Full name,Grade,Identifier\n100.00,Jane Doe,<50>,Participant 1201\n",
}, {
	name: "Canvas's columns in another order", column: "Lab 1", marks: "doejane, 55, 25",
	table: "{Lab 10 (4),}Lab 1 (3),ID,Student\n{20,}100,,Points Possible\n{,}<50>,55,\"Doe, Jane\"\n",
}, {
	name: "titles, and names far apart", max: 10, column: "Lab 3", marks: "Jane Doe, , 12.5\nRita Roe, , 50",
	table: "Lab 3;Spring\n# the \"final\n\nLast name;Partner name;First name;Lab 3 (out of 10)\n" +
		"Doe;Rita Roe;Jane;<2,5>\nRoe;Jane Doe;Rita;<10>\n",
}, {
	name: "a title without its space", max: 50, column: "Lab 3", marks: "Jane, , 12",
	table: "Name,Lab 3 late days,Lab3\nJane,,<12>\n",
}, {
	name: "teams in a list", max: 50, marks: "Team A, , 12", says: "missing Max",
	table: "Name,Team,Grade\nJane,Team A,<12>\nRita,Team A,<12>\nMax,Team B,\n",
}, {
	name: "GitHub Classroom", max: 30, column: "points_awarded", marks: "ann, , 25", says: "missing bo",
	table: "assignment_name,github_username,points_awarded,points_available\nlab-3,ann,<15>,30\nlab-3,bo,,30\n",
}, {
	name: "a comma without quotes", max: 50, marks: "Jane, , 12\nRita, , 1",
	says:  "doubts Rita (the row has more cells than the header)",
	table: "Name,Town,Grade,Remark\nJane,Bonn,<12>,\nRita,Paris,,Texas,\n",
}}

var notInInput, notInResult = regexp.MustCompile("<[^>]*>|[{}]"), regexp.MustCompile("{[^}]*}|[<>]")

// Filling a platform's gradebook changes only the grades.
func TestFillTable(t *testing.T) {
	for _, test := range tables {
		got, err := FillTable([]byte(notInInput.ReplaceAllString(test.table, "")),
			TableOptions{Column: test.column, Max: test.max}, marks(t, test.marks))
		if err != nil {
			t.Errorf("%s: %v", test.name, err)
			continue
		}
		if want := notInResult.ReplaceAllString(test.table, ""); string(got.Table) != want || got.says() != test.says {
			t.Errorf("%s:\n%s\nsays %q, want\n%s\nand %q", test.name, got.Table, got.says(), want, test.says)
		}
	}
}

func (f *Filled) says() string {
	var all []string
	for name, people := range map[string][]string{"missing ": f.Missing, "unknown ": f.Unknown, "doubts ": f.Doubts} {
		if len(people) > 0 {
			all = append(all, name+strings.Join(people, ", "))
		}
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

// Moodle rejects its own worksheet after Excel has saved it, so the filled worksheet is written in Moodle's format.
func TestWorksheetSavedByExcel(t *testing.T) {
	const saved = "sep=;\r\nBezeichnung;Name;Bewertung;Bestwertung\r\n" +
		"Teilnehmer/in101;\"García López, Ana\";%;100,00\r\n"
	const want = "Bezeichnung,Name,Bewertung,Bestwertung\nTeilnehmer/in101,\"García López, Ana\",87.5,\"100,00\"\n"
	table := strings.Replace(saved, "%", "", 1)
	for _, file := range []string{table, "\xef\xbb\xbf" + table, encodeUTF16(table),
		strings.Replace(table, "sep=;\r\n", "", 1)} {
		got, err := FillTable([]byte(file), TableOptions{},
			[]*Grade{{Identity: Identity{Name: "Ana García López", ID: "101"}, Points: 43.75, MaxPoints: 50}})
		if err != nil || string(got.Table) != want {
			t.Errorf("%+v, %v", got, err)
		}
	}
}

// Grades are still scaled after harmless changes to a gradebook by a spreadsheet program or by hand.
func TestChangedTables(t *testing.T) {
	const moodle = "Identifier,Name,Grade,Maximum Grade\nParticipant 1,Jane Doe,,100.00\nParticipant 2,Rita Roe,,100.00\n"
	const canvas = "Student,ID,Lab 3 (4711)\n    Points Possible,,100\nJane Doe,1,\n"
	change := func(table, old, new string) string { return strings.ReplaceAll(table, old, new) }
	for name, table := range map[string]string{
		"an empty row":        moodle + ",,,\n\n",
		"a sum":               moodle + "Average,,,100.00\nTotal,,,200.00\n",
		"another language":    change(canvas, "Points Possible", "Mögliche Punkte"),
		"an empty cell":       moodle + "Participant 3,Max Moe,,\n",
		"old line ends":       change(moodle, "\n", "\r"),
		"wide digits":         change(moodle, " 1", " １"),
		"other spaces":        change(canvas, " ", "\u00a0"),
		"small letters":       change(canvas, "Student,ID", "student,id"),
		"numbers as decimals": change(canvas, ",1,", ",1.0,"),
	} {
		column := ""
		if strings.Contains(table, "4711") {
			column = "lab 3"
		}
		got, err := FillTable([]byte(table), TableOptions{Column: column}, marks(t, "Jane Doe, 1, 25"))
		must.Succeed(t, err)
		if !strings.Contains(string(got.Table), ",50") {
			t.Errorf("%s: %v\n%s", name, err, got.Table)
		}
	}
}

func TestMaximumWithThousands(t *testing.T) {
	for _, table := range []string{
		"Last Name\tFirst Name\tUsername\tLab [Total Pts: % Score] |1\nDoe\tJane\tjd\t\n",
		"Student\tID\tLab (1)\nPoints Possible\t\t%\nJane Doe\t1\t\n",
		"Student\tID\tQuiz (1)\tLab (out of %)\nPoints Possible\t\t5\t\nJane Doe\t1\t\t\n",
		"First Name\tLast Name\tSID\tEmail\tLab\tLab - Max Points\nJane\tDoe\t1\tjd@example.org\t\t%\n",
	} {
		for text, want := range map[string]float64{ // want is 0 if the text is rejected
			"1,000.00": 1000, "1.000,5": 1000.5, "1\u00a0000": 1000, "1'200.00": 1200, "10.00000": 10, "0.125": 0.125,
			"1,000": 0, "1.500": 0,
		} {
			file := strings.Replace(table, "%", text, 1)
			got, err := FillTable([]byte(file), TableOptions{Column: "Lab"}, nil)
			isRefused := err != nil && strings.Contains(err.Error(), "-max")
			if isRefused != (want == 0) || !isRefused && (err != nil || got.Max != want) {
				t.Errorf("%q: %+v, %v", file, got, err)
			}
		}
	}
}

func TestTablesThatCannotBeFilled(t *testing.T) {
	for table, column := range map[string]string{
		"": "", "name\nJane\n": "", "a,b\n1,2\n": "", "Lab 1,Lab 2\n1,2\n": "lab", "Name,Note\nJane,\n": "",
		"Name,Lab 10\nJane,\n": "Lab 1",
		"\xd0\xcf\x11\xe0":     "", "sep=;\n": "",
	} {
		if _, err := FillTable([]byte(table), TableOptions{Column: column, Max: 50}, nil); !errors.Is(err, ErrTable) {
			t.Errorf("%q: %v", table, err)
		}
	}
}

// If a submission matches a student ambiguously, no grade is entered, and the teacher is told whom to check.
func TestAmbiguousStudentsGetNoGrade(t *testing.T) {
	const list = "name,grade\nJane Doe,\n"
	const worksheet = `Identifier,Full name,Grade,Maximum Grade
Participant 1,Jane Doe,,100.00
Participant 2,Rita Roe,,100.00
`
	for _, test := range []struct{ name, table, marks, says string }{
		{"two students with similar names", list, "Jane Doe, 1, 0\nDoe Jane, 2, 0",
			"Jane Doe (perhaps Jane Doe or Doe Jane)"},
		{"two students with identical names", list, "Jane Doe, 1, 0\nJane Doe, 2, 0",
			"Jane Doe (perhaps Jane Doe 1 or Jane Doe 2)"},
		{"two rows with the same name", list + "Jane Doe,\n", "Jane Doe, , 0",
			"Jane Doe (perhaps Jane Doe), Jane Doe (perhaps Jane Doe)"},
		{"another number", worksheet, "Jane Doe, 3, 0\nRita Roe, 2, 0", "Participant 1 Jane Doe (perhaps Jane Doe)"},
		{"another name", worksheet, "Team A, 1, 0\nRita Roe, 2, 0", "Participant 1 Jane Doe (perhaps Team A)"},
		{"an empty name", strings.Replace(worksheet, "Jane Doe", "", 1), "Jane Doe, 1, 0\nRita Roe, 2, 0",
			"Participant 1 (perhaps Jane Doe, but the row has no name)"},
		{"no column of names", "Identifier,Grade,Maximum Grade\nParticipant 1,,100.00\n", "Jane Doe, 1, 0",
			"Participant 1 (perhaps Jane Doe, but the row has no name)"},
	} {
		got, err := FillTable([]byte(test.table), TableOptions{Max: 50}, marks(t, test.marks))
		if err != nil || strings.Contains(string(got.Table), "Jane Doe,0") || got.says() != "doubts "+test.says {
			t.Errorf("%s: %v\n%s\nsays %q", test.name, err, got.Table, got.says())
		}
	}
}

// A spreadsheet drops the leading zeros of a student ID, but two different IDs may also differ only in those zeros.
func TestIDWithoutItsLeadingZerosIsAmbiguous(t *testing.T) {
	const list = "student number,grade\n12345,\n77,\n077,\n"
	all := marks(t, "0012345, , 1\n077, , 2")
	for _, m := range all {
		m.platform = Folders
	}
	got, err := FillTable([]byte(list), TableOptions{Max: 50}, all)
	must.Succeed(t, err)
	if string(got.Table) != strings.Replace(list, "077,", "077,2", 1) ||
		got.says() != "doubts 12345 (perhaps 0012345); missing 77" {
		t.Errorf("%s\nsays %q", got.Table, got.says())
	}
}

func TestFilledCellsStayUnlessAsked(t *testing.T) {
	const list = "name,grade\nJane,3\nRita,7.0\nMax,-\nTom\nSue,1\n"
	all := marks(t, "Jane, , 7\nRita, , 7\nMax, , 7\nTom, , 7\nSue, , 0")
	all[4].IsEmpty = true
	got, err := FillTable([]byte(list), TableOptions{Max: 50}, all)
	must.Succeed(t, err)
	if string(got.Table) != "name,grade\nJane,3\nRita,7.0\nMax,7\nTom,7\nSue,1\n" ||
		!slices.Equal(got.Kept, []string{"Jane (3)"}) {
		t.Errorf("%s, kept %q", got.Table, got.Kept)
	}
	got, err = FillTable([]byte(list), TableOptions{Overwrite: true, Max: 100}, all)
	must.Succeed(t, err)
	if string(got.Table) != "name,grade\nJane,14\nRita,14\nMax,14\nTom,14\nSue,1\n" || len(got.Replaced) != 2 {
		t.Errorf("%s, replaced %q", got.Table, got.Replaced)
	}
}

func TestRepositoriesAreFoundByLogin(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files{"lab-3-jd-1/raft.go": "", "lab-3-jd-2/raft.go": ""}))
	var all []*Grade
	for i, h := range found(t, dir) {
		all = append(all, &Grade{Identity: h.Identity, Points: float64(i), MaxPoints: 50})
	}
	const roster = "name,github_username,grade\nJane Doe,JD-2,%\nJane Doe,jd-1,$\n"
	got, err := FillTable([]byte(strings.NewReplacer("%", "", "$", "").Replace(roster)), TableOptions{Max: 50}, all)
	must.Succeed(t, err)
	if string(got.Table) != strings.NewReplacer("%", "1", "$", "0").Replace(roster) {
		t.Errorf("%s", got.Table)
	}
}

// workbook returns an .xlsx file with the same rows in each sheet. A text that begins with = is a formula.
func workbook(t *testing.T, rows [][]any, sheets ...string) []byte {
	t.Helper()
	book := excelize.NewFile()
	for _, sheet := range sheets {
		_, err := book.NewSheet(sheet)
		must.Succeed(t, err)
		for i, row := range rows {
			for k, value := range row {
				if text, _ := value.(string); strings.HasPrefix(text, "=") {
					must.Succeed(t, book.SetCellFormula(sheet, cellName(i, k), text[1:]))
				} else {
					must.Succeed(t, book.SetCellValue(sheet, cellName(i, k), value))
				}
			}
		}
	}
	file, err := book.WriteToBuffer()
	must.Succeed(t, err)
	return file.Bytes()
}

func TestWorkbookWithLongNumbersAndPercentCells(t *testing.T) {
	book, err := openWorkbook(workbook(t, [][]any{{"Student ID", "Grade"}, {202612340001}, {202612340002}}, "Sheet1"))
	must.Succeed(t, err)
	for column, style := range map[string]*excelize.Style{"A": {Font: &excelize.Font{Bold: true}}, "B": {NumFmt: 10}} {
		id, err := book.NewStyle(style)
		must.Succeed(t, errors.Join(err, book.SetColStyle("Sheet1", column, id)))
	}
	file, err := book.WriteToBuffer()
	must.Succeed(t, err)
	got, err := FillTable(file.Bytes(), TableOptions{Max: 100}, marks(t, "202612340001, , 10\n202612340002, , 50"))
	must.Succeed(t, err)
	sheets, err := readWorkbook(got.Table, maxWorkbook)
	must.Succeed(t, err)
	if sheets[0].rows[1][1] != "20.00%" || sheets[0].rows[2][1] != "100.00%" {
		t.Errorf("%q", sheets[0].rows)
	}
}

func TestWorkbook(t *testing.T) {
	file := workbook(t, [][]any{
		{"Lab 3"}, {}, {"Identifier", "Full name", "Grade", "Maximum Grade"},
		{"Participant 1", "Jane Doe", nil, 100}, {"Participant 2", "Rita Roe", "=D5/2", 100},
	}, "Monday", "Friday")
	all := marks(t, "Jane Doe, 1, 12.25\nRita Roe, 2, 50")
	if _, err := FillTable(file, TableOptions{}, all); err == nil || !strings.Contains(err.Error(), "-sheet") {
		t.Errorf("two sheets: %v", err)
	}
	got, err := FillTable(file, TableOptions{Sheet: "friday"}, all)
	must.Succeed(t, err)
	sheets, err := readWorkbook(got.Table, maxWorkbook)
	must.Succeed(t, err)
	if monday, friday := sheets[1], sheets[2]; monday.rows[3][2] != "" || friday.rows[3][2] != "24.5" ||
		friday.rows[0][0] != "Lab 3" || !friday.hasFormula(4, 2) || len(got.Kept) != 1 {
		t.Errorf("%q and %q, kept %q", monday.rows, friday.rows, got.Kept)
	}
	if !strings.HasPrefix(string(got.CSV), "Identifier,Full name,Grade,Maximum Grade\nParticipant 1,Jane Doe,24.5,100\n") {
		t.Errorf("for Moodle: %s", got.CSV)
	}
}

func TestPlatformGetsNoCommentsAndUTF8(t *testing.T) {
	const table = "# Exported: 2026-03-01\nIdentifier,Full name,Grade,Maximum Grade\nParticipant 1,Jörg,,100.00\n"
	for _, file := range []string{table, encodeUTF16(table)} {
		got, err := FillTable([]byte(file), TableOptions{}, marks(t, "Jörg, 1, 25"))
		must.Succeed(t, err)
		if string(got.Table) != "Identifier,Full name,Grade,Maximum Grade\nParticipant 1,Jörg,50,100.00\n" {
			t.Errorf("%s", got.Table)
		}
	}
}

type files = map[string]string

// found returns the submissions in a folder.
func found(t *testing.T, dir string) []*Submission {
	t.Helper()
	download, err := Find(dir, nil, nil)
	must.Succeed(t, err)
	return download.Submissions
}
