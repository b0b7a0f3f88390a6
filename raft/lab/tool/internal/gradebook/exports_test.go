package gradebook

import (
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// classes has a class on each platform, with namesakes, a team, and late and missing submissions. download gives each
// submitted file its points out of 50. want is the file to import or, for a platform without an import, the copy.
var classes = []struct {
	export, column    string
	max               float64
	download          map[string]float64
	metadata          string
	table, want, says string
}{{
	export: "Canvas", column: "Lab 3",
	download: map[string]float64{
		"doejane_55_9001_raft.zip": 50, "doejane_LATE_56_9002_raft.zip": 25, "teama_57_9003_raft.zip": 12,
	},
	table: `Student,ID,SIS Login ID,Section,Team name quiz (6),Lab 3 (max 2 late days) (7),Current Score
,,,,,Manual Posting,
Points Possible,,,,5.00,40.00,(read only)
"Doe, Jane",55,jd1,A,4.00,,80
"Doe, Jane",56,jd2,A,3.00,,60
"Müller, Jörg",57,jm,A,,,
Max,58,max,A,5.00,10.00,40
`,
	want: `Student,ID,SIS Login ID,Section,Lab 3 (max 2 late days) (7)
,,,,Manual Posting
Points Possible,,,,40
"Doe, Jane",55,jd1,A,40
"Doe, Jane",56,jd2,A,20
"Müller, Jörg",57,jm,A,9.6
`,
	says: "missing Max 58",
}, {
	export: MoodleWorksheet,
	download: map[string]float64{
		"Jane Doe_7_assignsubmission_file/raft.go": 50, "Jane Doe_8_assignsubmission_file/raft.go": 25,
		"Team A_7_assignsubmission_file/raft.go": 12,
	},
	table: `Identifier,Full name,Status,Group,Grade,Maximum grade,Last modified (grade),Feedback comments
Participant 7,Jane Doe,Submitted,,,40.00,-,
Participant 8,Jane Doe,Submitted - 2 hours late,,,40.00,-,Late again
Participant 9,Jörg Müller,Submitted,Team A,,40.00,-,
Participant 10,Rita Roe,Submitted,Team A,,40.00,-,
Participant 11,Max,No submission,,10.00,40.00,-,
`,
	want: `Identifier,Full name,Status,Group,Grade,Maximum grade,Last modified (grade)
Participant 7,Jane Doe,Submitted,,40,40,-
Participant 8,Jane Doe,Submitted - 2 hours late,,20,40,-
Participant 9,Jörg Müller,Submitted,Team A,9.6,40,-
Participant 10,Rita Roe,Submitted,Team A,9.6,40,-
`,
	says: "missing Participant 11 Max",
}, {
	export: "Moodle gradebook", column: "Lab 3", max: 40,
	download: map[string]float64{
		"Jane Doe_7_assignsubmission_file/raft.go": 50, "Team A_3_assignsubmission_file/raft.go": 12,
		"Tom Toe_9_assignsubmission_file/raft.go": 25,
	},
	table: "First name,Last name,Email address,Group,Assignment: Lab 3 (Real),Assignment: Lab 3 (Percentage)," +
		`Assignment: Lab 3 extra (Real),Last downloaded from this course
Jane,Doe,jd1@example.org,,-,-,1.00,1772400000
Jane,Doe,jd2@example.org,,-,-,-,1772400000
Jörg,Müller,jm@example.org,Team A,-,-,-,1772400000
Tom,Toe,tt@example.org,,-,-,2.00,1772400000
Max,Moe,mm@example.org,,10.00,25.00 %,-,1772400000
`,
	want: `First name,Last name,Email address,Group,Assignment: Lab 3 (Real)
Jörg,Müller,jm@example.org,Team A,9.6
Tom,Toe,tt@example.org,,20
`,
	says: "doubts Jane Doe (perhaps Jane Doe), Jane Doe (perhaps Jane Doe); missing Max Moe",
}, {
	export: "Blackboard", column: "Lab 3",
	download: map[string]float64{
		"Lab 3_jd1_attempt_2026-03-01-10-00-00_raft.zip": 50, "Lab 3_jd2_attempt_2026-03-09-10-00-00_raft.zip": 25,
		"Team A/raft.go": 12.25,
	},
	table: "Last Name,First Name,Username,Student ID,Availability,Team,Lab 3 extra [Total Pts: 5 Score] |4," +
		`Lab 3 [Total Pts: 40 Percentage] |5,Feedback to Learner
Doe,Jane,jd1,1,Yes,,4.00,Needs Grading,
Doe,Jane,jd2,2,Yes,,,Needs Grading,Late
Müller,Jörg,jm,3,Yes,Team A,,,
Moe,Max,mm,4,Yes,,5.00,25.00,
`,
	want: `Last Name,First Name,Username,Student ID,Lab 3 [Total Pts: 40 Percentage] |5
Doe,Jane,jd1,1,100
Doe,Jane,jd2,2,50
Müller,Jörg,jm,3,24.5
`,
	says: "missing Moe Max",
}, {
	export: "Brightspace", column: "Lab 3",
	download: map[string]float64{
		"101-77 - jd1 Jane Doe - Mar 1, 2026 926 PM/raft.go": 50, "102-77 - Tom Toe - Mar 9, 2026 1002 AM - a.zip": 25,
		"31-77 - Team A - Rita Roe - Mar 1, 2026 926 PM/raft.go": 12, "105-77 - Al Ek - Mar 1, 2026 926 PM/raft.go": 1,
		"0700/raft.go": 5,
	},
	table: "OrgDefinedId,Username,Last Name,First Name,Raft Groups,Lab 3 Points Grade <Numeric MaxPoints:40 Weight:10>," +
		`Lab 3 Weighted Grade <Numeric MaxPoints:40 Weight:10>,End-of-Line Indicator
#1,#jd1,Doe,Jane,,,,#
#2,#jd2,Doe,Jane,,,,#
#3,#tt,Toe,Tom,,,,#
#4,#jm,Müller,Jörg,Team A,,,#
#5,#rr,Roe,Rita,Team A,,,#
#6,#ae1,Ek,Al,,,,#
#7,#ae2,Ek,Al,,,,#
#0700,#mm,Moe,Max,,,,#
`,
	want: `OrgDefinedId,Username,Lab 3 Points Grade <Numeric MaxPoints:40 Weight:10>,End-of-Line Indicator
#1,#jd1,40,#
#3,#tt,20,#
#4,#jm,9.6,#
#5,#rr,9.6,#
#0700,#mm,4,#
`,
	says: "doubts Ek Al (perhaps Al Ek), Ek Al (perhaps Al Ek); missing Doe Jane",
}, {
	export: "Google Classroom", column: "Lab 3",
	download: map[string]float64{"jd2@example.org/raft.go": 50, "Team A/raft.go": 12, "Aiko Date/raft.go": 25},
	table: `Last Name,First Name,Email Address,Team name quiz,Lab 3 (max 2 late days),Team
Date,,,1-Feb-2026,1-Mar-2026,
Points,,,5,40,
Date,Aiko,ad@example.org,1,,
Doe,Jane,jd1@example.org,4,,
Doe,Jane,jd2@example.org,3,,
Müller,Jörg,jm@example.org,,,Team A
`,
	want: `Last Name,First Name,Email Address,Team name quiz,Lab 3 (max 2 late days),Team
Date,,,1-Feb-2026,1-Mar-2026,
Points,,,5,40,
Date,Aiko,ad@example.org,1,20,
Doe,Jane,jd1@example.org,4,,
Doe,Jane,jd2@example.org,3,40,
Müller,Jörg,jm@example.org,,9.6,Team A
`,
	says: "missing Doe Jane",
}, {
	export: "Gradescope", column: "Lab",
	download: map[string]float64{"submission_1/raft.go": 50, "submission_2/raft.go": 12},
	metadata: "submission_1:\n  :submitters:\n  - {':name': Jane Doe, ':sid': '2', ':email': jd2@example.org}\n" +
		"submission_2:\n  :submitters:\n  - {':name': Jörg Müller, ':sid': '3'}\n  - {':name': Rita Roe, ':sid': '4'}\n",
	table: `First Name,Last Name,SID,Email,Quiz,Quiz - Max Points,Lab 3,Lab 3 - Max Points,Lab 3 - Lateness (H:M:S)
Jane,Doe,1,jd1@example.org,4.0,5.0,,40.0,00:00:00
Jane,Doe,2,jd2@example.org,3.0,5.0,,40.0,13:29:30
Jörg,Müller,3,jm@example.org,,5.0,,40.0,00:00:00
Rita,Roe,4,rr@example.org,,5.0,,40.0,00:00:00
`,
	want: `First Name,Last Name,SID,Email,Quiz,Quiz - Max Points,Lab 3,Lab 3 - Max Points,Lab 3 - Lateness (H:M:S)
Jane,Doe,1,jd1@example.org,4,5,,40,00:00:00
Jane,Doe,2,jd2@example.org,3,5,40,40,13:29:30
Jörg,Müller,3,jm@example.org,,5,9.6,40,00:00:00
Rita,Roe,4,rr@example.org,,5,9.6,40,00:00:00
`,
	says: "missing Jane Doe",
}}

// savedByExcel returns a table in CSV as it is, and in the forms in which Excel saves it.
func savedByExcel(t *testing.T, table string) map[string]string {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(table)).ReadAll()
	must.Succeed(t, err)
	text := func(separator rune, decimal string) string {
		var out strings.Builder
		w := csv.NewWriter(&out)
		w.Comma, w.UseCRLF = separator, true
		for _, row := range append(slices.Clone(rows), make([]string, len(rows[0]))) {
			row = append(slices.Clone(row), "") // a row and a column that were only formatted
			for i, cell := range row {
				if x, err := strconv.ParseFloat(cell, 64); err == nil {
					row[i] = strings.Replace(FormatNumber(x), ".", decimal, 1)
				}
			}
			must.Succeed(t, w.Write(row))
		}
		w.Flush()
		return out.String()
	}
	var cells [][]any
	for _, row := range rows {
		var values []any
		for _, cell := range row {
			if x, err := strconv.ParseFloat(cell, 64); err == nil {
				values = append(values, x)
			} else {
				values = append(values, cell)
			}
		}
		cells = append(cells, values)
	}
	return map[string]string{
		"as exported": table, "CSV UTF-8": "\xef\xbb\xbf" + text(',', "."), "German CSV": text(';', ","),
		"Unicode text": encodeUTF16(text('\t', ".")), "workbook": string(workbook(t, cells, "Sheet1")),
	}
}

// cellsOf returns the cells of a file in a form that is the same for every way to save it.
func cellsOf(t *testing.T, file []byte) string {
	t.Helper()
	grids, err := readGrids(file)
	must.Succeed(t, err)
	widest := slices.MaxFunc(grids, func(a, b *grid) int { return len(a.rows[0]) - len(b.rows[0]) })
	var lines []string
	for _, row := range widest.rows {
		for i, cell := range row {
			if x := parseDecimal(cell); x > 0 {
				row[i] = FormatNumber(x)
			}
		}
		lines = append(lines, strings.TrimRight(strings.Join(row, " | "), " |"))
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// graded returns a scorecard for each submission of a download, with the points of its files.
func graded(t *testing.T, download map[string]float64, metadata string) (all []*Grade) {
	t.Helper()
	dir, content, points := t.TempDir(), files{}, map[string]float64{}
	for name, earned := range download {
		entry, _, _ := strings.Cut(name, "/")
		content[name], points[entry] = "", earned
	}
	if metadata != "" {
		content[gradescopeMetadata] = metadata
	}
	must.Succeed(t, toolchain.WriteFiles(dir, content))
	for _, s := range found(t, dir) {
		entry := s.Parts[0].Path[len(dir)+1:]
		all = append(all, &Grade{Identity: s.Identity, Points: points[entry], MaxPoints: 50})
	}
	return all
}

func TestEachExportIsFilledHoweverExcelSavedIt(t *testing.T) {
	var tested []string
	for _, c := range classes {
		tested = append(tested, c.export)
		all := graded(t, c.download, c.metadata)
		for variant, file := range savedByExcel(t, c.table) {
			f, err := FillTable([]byte(file), TableOptions{Column: c.column, Max: c.max}, all)
			if err != nil {
				t.Errorf("%s, %s: %v", c.export, variant, err)
				continue
			}
			result := f.Table
			if f.CSV != nil {
				result = f.CSV
			}
			got, want := cellsOf(t, result), cellsOf(t, []byte(c.want))
			if f.Export != c.export || got != want || f.says() != c.says {
				t.Errorf("%s, %s: %q gives\n%s\nand says %q, want\n%s", c.export, variant, f.Export, got, f.says(), want)
			}
		}
	}
	for _, e := range exports {
		if !slices.Contains(tested, e.name) {
			t.Errorf("no class has the format %s", e.name)
		}
	}
}

func TestMaximumAndUnitOfAnExport(t *testing.T) {
	blackboard := func(title string) string { return "Last Name,First Name,Username," + title + "\nDoe,Jane,jd,\n" }
	brightspace := func(title string) string {
		return "Username,Last Name,First Name," + title + ",End-of-Line Indicator\n#jd,Doe,Jane,,#\n"
	}
	moodle := func(title, last string) string {
		return "Vorname,Nachname," + title + "," + last + "\nJane,Doe,-,1772400000\n"
	}
	const english, german = "Last downloaded from this course", "Zuletzt aus diesem Kurs geladen"
	const canvas = "Student,ID,Lab 2 (6),Lab 3 (out of 50),Lab Score\nPoints Possible,,10,,(read only)\nJane Doe,1,,,\n"
	const gradescope = "Name,SID,Email,Total Score,Max Points,1: Raft (30.0 pts)\nJane Doe,1,jd@example.org,,40.0,\n"
	// The results are without -max, and with -max 40: the grade for full points, or a part of the refusal.
	for _, c := range []struct{ table, column, alone, withMax string }{
		{blackboard("Lab [Total Pts: 50 Score] |5"), "Lab", "50 points", "40 points"},
		{blackboard("Lab [Total Pts: 50] |5"), "Lab", "50 points", "40 points"},
		{blackboard("Lab [Total Pts: 50 Letter] |5"), "Lab", "50 points", "40 points"},
		{blackboard("Lab [Total Pts: 40 Percentage] |5"), "Lab", "100 percent", "omit -max"},
		{blackboard("Lab [Gesamtpunkte: 40 Prozentsatz] |5"), "Lab", "100 percent", "omit -max"},
		{blackboard("Lab [Total Pts: 0 Percentage] |5"), "Lab", `allows "0" points`, "omit -max"},
		{blackboard("Lab [Total Pts: 50 Text] |5"), "Lab", "primary display to Score", "40 "},
		{blackboard("Lab [Puan: 100 Skor] |5"), "Lab", "100 ", "40 "},
		{blackboard("Total [Total Pts: up to 90 Score] |5"), "Total", "calculates", "calculates"},
		{brightspace("Lab Points Grade <Numeric MaxPoints:12.5>"), "Lab", "12.5 points", "40 points"},
		{brightspace("Lab (out of 50) Points Grade"), "Lab", "-max", "40 points"},
		{brightspace("Lab Weighted Grade <Numeric MaxPoints:50>"), "Lab", "Points grade", "Points grade"},
		{brightspace("Lab Scheme Symbol"), "Lab", "Points grade", "Points grade"},
		{brightspace("Lab Points Grade <PassFail MaxPoints:50>"), "Lab", "numeric grade item", "numeric grade item"},
		{"Nom,Lab Note <Numérique Max:50>,Fin\n#Jane Doe,,#\n", "Lab", "-max", "40 points"},
		{moodle("Assignment: Lab (out of 50) (Real)", english), "Lab", "worksheet", "40 points"},
		{moodle("Assignment: Lab (Percentage)", english), "Lab", "worksheet", "40 points"},
		{moodle("Aufgabe: Lab (Prozent)", german), "Lab", "worksheet", "40 points"},
		{moodle("Assignment: Lab (Feedback)", english), "Lab", "holds comments", "holds comments"},
		{moodle("Course total (Real)", english), "Course", "calculates", "calculates"},
		{"Identifier,Full name,Grade,Scale\nParticipant 1,Jane Doe,,Pass\n", "", "type to Point", "type to Point"},
		{"ID,Name,Bewertung,Skala\nParticipant 1,Jane Doe,,\"gut\nschlecht\"\n", "", "type to Point", "type to Point"},
		{"Identifier,Full name,Grade,Scale\nParticipant 1,Jane Doe,,\"0\n20\n40\"\n", "", "-max", "40 points"},
		{canvas, "Lab 3", "50 points", "40 points"},
		{canvas, "Lab Score", "calculates", "calculates"},
		{"Apellidos,Nombre,Dirección de correo electrónico,Lab\nFecha,,,1 mar\nPuntos,,,50\nDoe,Jane,j@example.org,\n",
			"Lab", "50 points", "40 points"},
		{"Last Name,First Name,Email Address,Lab /50\nDate,,,1-Mar\nPoints,,,\nDoe,Jane,j@example.org,\n",
			"Lab", "-max", "40 points"},
		{"Last Name,First Name,Email Address,Lab\nDate,,,1-Mar\nPoints,,,50\nDoe,Jane,j@example.org,\n",
			"", "say with -column", "say with -column"},
		{gradescope, "Total", "40 points", "40 points"},
		{gradescope, "1: Raft", "30 points", "40 points"},
	} {
		for most, want := range map[float64]string{0: c.alone, 40: c.withMax} {
			f, err := FillTable([]byte(c.table), TableOptions{Column: c.column, Max: most}, marks(t, "Jane Doe, , 50"))
			if err != nil {
				if !strings.Contains(err.Error(), want) || strings.ContainsAny(want[:1], digits) {
					t.Errorf("%swith -max %v: %v, want %s", c.table, most, err, want)
				}
			} else if got := f.Example.Cell + " " + string(f.Example.Unit); got != want || f.Export == "" {
				t.Errorf("%swith -max %v: %q gives %s, want %s", c.table, most, f.Export, got, want)
			}
		}
	}
}

func TestListThatResemblesAnExportStaysWhole(t *testing.T) {
	for _, table := range []string{
		"Student,ID,Lab 3 (50),Notes\nJane Doe,1,?,\nRita Roe,2,,ill\n",
		"Last Name,First Name,Email Address,Lab 3 (Percentage)\nDoe,Jane,jd@example.org,?\nRoe,Rita,,\n",
		"Name,Lab 3,Student number\nJane Doe,?,1772400000\nRita Roe,,1772400001\n",
	} {
		f, err := FillTable([]byte(strings.Replace(table, "?", "", 1)), TableOptions{Column: "Lab 3", Max: 100},
			marks(t, "Jane Doe, , 25"))
		must.Succeed(t, err)
		if f.Export != "" || string(f.Table) != strings.Replace(table, "?", "50", 1) {
			t.Errorf("%q:\n%s", f.Export, f.Table)
		}
	}
}

// Blackboard's documentation asks for quotes in CSV. Its own .xls is text with tabs, in UTF-16.
func TestBlackboardGetsQuotesAndItsOwnEncoding(t *testing.T) {
	const head = `"Username","Lab [Total Pts: 5 Score] |5"` + "\n"
	const table, want = head + "jd,\nrr,3\n", head + `"jd","2.5"` + "\n"
	with := func(separator, text string) string { return strings.ReplaceAll(text, ",", separator) }
	for file, want := range map[string]string{
		table: want, with(";", table): want, encodeUTF16(with("\t", table)): encodeUTF16(with("\t", want)),
	} {
		f, err := FillTable([]byte(file), TableOptions{Column: "Lab"}, marks(t, "Jane Doe, jd, 25"))
		must.Succeed(t, err)
		if string(f.Table) != want {
			t.Errorf("%q, want %q", f.Table, want)
		}
	}
}

func TestPercentageIsNotMistakenForTheSamePoints(t *testing.T) {
	const table = "First name,Last name,Assignment: Lab (Percentage),Last downloaded from this course\n" +
		"Jane,Doe,20.00 %,1772400000\n"
	f, err := FillTable([]byte(table), TableOptions{Column: "Lab", Max: 40}, marks(t, "Jane Doe, , 25"))
	must.Succeed(t, err)
	if len(f.Kept) != 1 {
		t.Errorf("20 of 40 points are not reported as different from 20%%: %+v", f)
	}
}

func TestLoginThatIsAFirstNameMatchesNobodyElse(t *testing.T) {
	const table = "Username,Lab Points Grade <Numeric MaxPoints:40>,End-of-Line Indicator\n#ann,,#\n#alee,,#\n"
	all := graded(t, map[string]float64{"101-77 - Ann Lee - Mar 9, 2026 926 PM/raft.go": 50}, "")
	_, err := FillTable([]byte(table), TableOptions{Column: "Lab"}, all)
	if err == nil || !strings.Contains(err.Error(), "with Last Name and First Name") {
		t.Error(err)
	}
}
