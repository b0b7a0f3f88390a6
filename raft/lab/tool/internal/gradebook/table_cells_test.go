package gradebook

import (
	"encoding/csv"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// Each ? is a cell that neither identifies a student nor is in the chosen column.
func TestOtherCellsChangeNeitherScaleNorMatches(t *testing.T) {
	cells := []string{"", "0", "41", "52", "1200", "7.5", "-", "EX", "85%", "late", "Max", "Maximum", "out of",
		"Points Possible", "Total", "ann", "bo", "Lab 3 was late", "Grade", "1", "2"}
	random := tier.Rand(t)
	for _, c := range []struct{ column, table string }{
		{"Lab 3", "Login,Lab 2,Lab 3,Notes\nMax,?,40,?\nann,?,,?\nbo,?,,?\ncy,?,12,?\n"},
		{"Lab 3", "Name,Lab 2,Lab 3 (out of 40),Notes\nMax,?,40,?\nann,?,,?\nbo,?,,?\ncy,?,12,?\n"},
		{"Lab 3", "Lab 2,Name,Lab 3\n?,ann,\n?,Max,\n?,bo,\n?,cy,12\n?,Maximum,40\n"},
		{"Lab 3", "Name,Login,Partner,Lab 3\nann,a,?,\nbo,b,?,\nMax,m,?,12\nMax,,?,40\n"},
		{"Lab 3", "Name,Notes,Lab 3 (out of 40)\nann,?,\nbo,?,\ncy,?,12\n"},
		{"Lab 3", "Student,ID,Lab 2 (6),Lab 3 (7)\nPoints Possible,,?,40\nann,1,?,\nbo,2,?,\ncy,3,?,12\n"},
		{"Grade", "Identifier,Full name,Grade,Maximum Grade,Feedback\nParticipant 1,ann,,40.00,?\n" +
			"Participant 2,bo,,40.00,?\nParticipant 3,cy,12,40.00,?\n"},
	} {
		fill := func(cell func(string) string) (table, result string) {
			table = regexp.MustCompile(`\?`).ReplaceAllStringFunc(c.table, cell)
			f, err := FillTable([]byte(table), TableOptions{Column: c.column}, marks(t, "ann, 1, 25\nbo, 2, 50"))
			if err != nil {
				return table, err.Error()
			}
			rows, err := csv.NewReader(strings.NewReader(string(f.Table))).ReadAll()
			must.Succeed(t, err)
			result = fmt.Sprintf("%d of at most %v, %s:", f.Written, f.Max, f.says())
			for _, row := range rows {
				result += " " + row[max(0, slices.Index(rows[0], f.Column))]
			}
			return table, result
		}
		_, want := fill(func(string) string { return "" })
		for range 100 {
			table, got := fill(func(string) string { return cells[random.IntN(len(cells))] })
			if strings.HasPrefix(table, "Login") && strings.Contains(got, "Max may be a student") {
				continue // in a list with only names, the same cells could be those of a student
			}
			if got != want || !strings.HasPrefix(got, "2 of at most 40,") {
				t.Errorf("%s\ngives %s\nwant  %s", table, got, want)
				break
			}
		}
	}
}

func TestRowThatMayBeAStudentCalledMax(t *testing.T) {
	const table = "Name,Lab 2,Lab 3\nAnn,41,\nMax,30,10\n"
	_, err := FillTable([]byte(table), TableOptions{Column: "Lab 3"}, marks(t, "Ann, , 25"))
	if err == nil || !strings.Contains(err.Error(), "-max") {
		t.Errorf("without -max: %v", err)
	}
	for most, class := range map[float64]string{50: "Ann, , 25", 0: "Ann, , 25\nMax, , 10"} {
		f, err := FillTable([]byte(table), TableOptions{Column: "Lab 3", Max: most}, marks(t, class))
		must.Succeed(t, err)
		if !strings.Contains(string(f.Table), "Ann,41,25\nMax,30,10") {
			t.Errorf("%s", f.Table)
		}
	}
}

func TestStudentCalledMaxSetsNoScaleInAnyRow(t *testing.T) {
	for _, c := range []struct{ title, max, others, want string }{
		{"Lab 3", "Max,30,10", "Ann,41, Bo,20,", "-max"},
		{"Lab 3", "Max,,10", "Ann,, Bo,,12", "-max"},
		{"Lab 3", "Max,late,10", "Ann,, Bo,,", "-max"},
		{"Lab 3", "Max,,10", "Ann,, Bo,,12 Cy,,30", "Ann,,25\n"},
		{"Lab 3 (out of 100)", "Max,30,10", "Ann,41, Bo,20,", "Ann,41,50\n"},
	} {
		for at := range len(strings.Fields(c.others)) + 1 {
			rows := slices.Insert(strings.Fields(c.others), at, c.max)
			table := "Name,Lab 2," + c.title + "\n" + strings.Join(rows, "\n") + "\n"
			f, err := FillTable([]byte(table), TableOptions{Column: "Lab 3"}, marks(t, "Ann, , 25"))
			got := fmt.Sprint(err)
			if err == nil {
				got = string(f.Table)
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("%sgives %s\nwant %s", table, got, c.want)
			}
		}
	}
}

// Canvas imports every row, so a row without a new grade would undo what was entered since the export.
func TestCanvasGetsOnlyTheRowsThatChange(t *testing.T) {
	const head = "Student,ID,Lab 3 (7)\nPoints Possible,,50\n"
	all := marks(t, "graded, 1, 25\nungraded, 2, 0\nkept, 3, 9\nsame, 4, 9")
	all[1].IsEmpty = true
	f, err := FillTable([]byte(head+"absent,5,\ngraded,1,\nungraded,2,\nkept,3,7\nsame,4,9\n"),
		TableOptions{Column: "Lab 3"}, all)
	must.Succeed(t, err)
	if string(f.Table) != head+"graded,1,25\n" {
		t.Errorf("%s", f.Table)
	}
}

func TestColumnsAboutOtherPeopleMatchNobody(t *testing.T) {
	titles := []string{"Name", "Student name", "Login", "E-mail address", "Team"}
	for _, own := range titles {
		for _, title := range titles {
			for _, other := range []string{"Reviewer " + title, title + " of mentor", "proctor_" + title, "Teammate"} {
				head := other + "," + own + ",Grade\n"
				f, err := FillTable([]byte(head+"bo,cy,\nann,di,\ncy,ann,\n"), TableOptions{}, marks(t, "ann, , 5\nbo, , 9"))
				must.Succeed(t, err)
				if string(f.Table) != head+"bo,cy,\nann,di,\ncy,ann,5\n" || len(f.Unknown) != 1 {
					t.Errorf("%s%s", f.Table, f.says())
				}
			}
		}
	}
	if f, err := FillTable([]byte("Name,Reviewer login,Grade\nAnn,bo,\n"), TableOptions{}, marks(t, "bo, , 5")); err == nil {
		t.Errorf("a reviewer's grade was written:\n%s", f.Table)
	}
}

func TestFurtherLoginOfAStudentMatches(t *testing.T) {
	for class, want := range map[string]int{"al7, , 5": 1, "al7, , 5\nBo Ek, , 9": 2} {
		f, err := FillTable([]byte("Name,Forum login,Grade\nAnn Lee,al7,\nBo Ek,be2,\n"), TableOptions{}, marks(t, class))
		must.Succeed(t, err)
		if f.Written != want {
			t.Errorf("%s%s", f.Table, f.says())
		}
	}
}

func TestStudentCalledMinIsNoStatistic(t *testing.T) {
	for row, class := range map[string]string{"Min,": "Ann, , 25", "Min,4": "Ann, , 25\nmin, , 10"} {
		f, err := FillTable([]byte("Name,Grade\nMaximum,20\n"+row+"\nAnn,\n"), TableOptions{}, marks(t, class))
		must.Succeed(t, err)
		if f.Max != 20 {
			t.Errorf("with the row %s, the maximum is %v", row, f.Max)
		}
	}
}

func TestBestGradeAmongStatisticsIsNoScale(t *testing.T) {
	for _, footer := range []string{"Min,4\nMaximum,6", "Max,6\nAverage,5", "Median:,5\nMax score,6"} {
		for head, want := range map[string]string{
			"Name,Grade": "-max", "Name,Grade (out of 20)": "Ann,10\n", "Name,Grade\nPoints possible,20": "Ann,10\n",
		} {
			table := head + "\nAnn,\nBo,6\nCy,4\n" + footer
			f, err := FillTable([]byte(table), TableOptions{}, marks(t, "Ann, , 25"))
			got := fmt.Sprint(err)
			if err == nil {
				got = string(f.Table)
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s\ngives %s\nwant %s", table, got, want)
			}
		}
	}
}

const refused = "refused until -max is given"

// maxOrRefusal returns the maximum grade that FillTable has found, refused, or another error's text.
func maxOrRefusal(f *Filled, err error) string {
	switch {
	case err == nil:
		return FormatNumber(f.Max)
	case strings.Contains(err.Error(), "-max"):
		return refused
	}
	return err.Error()
}

// The maximum 0 means that points are written as they are, which needs a list without any sign of a maximum.
func TestListInDoubtIsRefused(t *testing.T) {
	for table, want := range map[string]string{
		"Name,Grade\nAnn,": "0",
		"Name,Grade\nAbe,31\nAnn,\nMark,12\nMax Moe,9":        "0",
		"Name,Grade\nAnn,\nTotal,91\nAverage,30":              "0",
		"Fall 2025 / 2026\nName,Grade,Notes\nAnn,,max effort": "0",
		"Name,Lab 3,Exam,Exam max,Max late days\nAnn,,9,60,3": "0",
		"Name,Grade,Max,Exam,Exam max\nAnn,,40,9,60":          "40",
		"Name,Lab 3 (max 40 pts) final\nAnn,":                 "40",
		"Name,Lab 3 (40 points total)\nAnn,":                  "40",
		"Name,Lab 3 out of 40 due in March\nAnn,":             "40",
		"Name,Lab 3 (max 40 incl. bonus)\nAnn,":               "40",
		"Name,Lab 3 (max 2 late days)\nAnn,":                  refused,
		"Name,Lab 3 (teams of max. 3 students)\nAnn,":         refused,
		"Name,Assignment,Grade,Assignment max\nAnn,Raft,,40":  refused,
		"Name,Grade,Max Lab Score,Lab Section\nAnn,,40,A":     refused,
		"Name,Max,Lab 3\nAnn,40,":                             refused,
		"Name,Lab 3,Notes,Max points\nAnn,,,40":               refused,
		"Name,Lab 3,Points,Feedback\nAnn,,40,\nBo,,40,":       refused,
		"Name,Lab 3\nPoints,40\nAnn,":                         refused,
		"Name,Lab 3\nAnn,\nTotal points possible,40":          refused,
		"Name,Login,Lab 3\nErreichbar,,40\nAnn,al,":           refused,
		"Name,Lab 2,Lab 3\nOut of,40,\nAnn,31,":               refused,
		"Max points: 40\nName,Notes,Lab 3\nAnn,,":             refused,
	} {
		o := TableOptions{}
		if strings.Contains(table, "Lab 3") {
			o.Column = "Lab 3"
		}
		if got := maxOrRefusal(FillTable([]byte(table), o, marks(t, "Ann, , 25"))); got != want {
			t.Errorf("%s\nhas the maximum %s, want %s", table, got, want)
		}
		o.Max = 30
		if got := maxOrRefusal(FillTable([]byte(table), o, marks(t, "Ann, , 25"))); got != "30" {
			t.Errorf("%s\nhas the maximum %s with -max 30", table, got)
		}
	}
}

func TestMaximumOfAnotherColumnIsNoScale(t *testing.T) {
	for _, target := range []string{"Lab 3", "Grade"} {
		for _, other := range []string{"Exam", "Lab 4", "Quiz 3", "Final exam points"} {
			for _, form := range []string{"%s max", "Max points %s", "Maximum for %s", "%s out of", "%s_max"} {
				for owner, want := range map[string]string{other: refused, target: "60", "": "60"} {
					table := fmt.Sprintf("Name,%s,"+form+",%s\nAnn,,60,41\n", target, owner, other)
					f, err := FillTable([]byte(table), TableOptions{Column: target}, marks(t, "Ann, , 25"))
					if got := maxOrRefusal(f, err); got != want {
						t.Errorf("%shas the maximum %v, want %v", table, got, want)
					}
				}
			}
		}
	}
}

func TestMaximumOfSomethingUnknownIsRefused(t *testing.T) {
	for _, title := range []string{"Max late days", "Attempts max", "Maximum team size"} {
		_, err := FillTable([]byte("Name,Grade,"+title+"\nAnn,,3\n"), TableOptions{}, marks(t, "Ann, , 25"))
		if err == nil || !strings.Contains(err.Error(), "-max") {
			t.Errorf("%s: %v", title, err)
		}
	}
}

func TestPercentageInAnotherRowOverridesNoMaximum(t *testing.T) {
	for _, row := range []string{"Weight,15%", "Share of the course,7.5%", "Pass rate,90%"} {
		for head, most := range map[string]float64{"Name,Grade\nOut of,40": 0, "Name,Grade /40": 0, "Name,Grade": 40} {
			f, err := FillTable([]byte(head+"\n"+row+"\nAnn,\n"), TableOptions{Max: most}, marks(t, "Ann, , 25"))
			must.Succeed(t, err)
			if !strings.HasSuffix(string(f.Table), "Ann,20\n") {
				t.Errorf("%s", f.Table)
			}
		}
	}
	f, err := FillTable([]byte("Name,Grade\nBo,82%\nAnn,\n"), TableOptions{}, marks(t, "Ann, , 25"))
	must.Succeed(t, err)
	if !strings.HasSuffix(string(f.Table), "Ann,50%\n") {
		t.Errorf("without a maximum:\n%s", f.Table)
	}
}

func TestMaximaBeforeTheirColumnsAreRefused(t *testing.T) {
	for table, want := range map[string]float64{
		"Name,Max,Lab 3,Max,Exam\nAnn,40,,75,60":                          0,
		"Name,Section,Max,Lab 2,Max,Lab 3,Max,Exam\nAnn,A,20,9,40,,75,60": 0,
		"Name,ID,Out of,Lab 3,Out of,Exam\nAnn,7,40,,75,":                 0,
		"Name,Lab 2,Max,Lab 3,Max,Total\nAnn,9,20,,40,9":                  40,
		"Name,Lab 2,Max,Lab 3,Max\nAnn,,20,,40":                           40,
	} {
		f, err := FillTable([]byte(table), TableOptions{Column: "Lab 3"}, marks(t, "Ann, , 25"))
		if err == nil && (want == 0 || f.Max != want) || err != nil && (want > 0 || !strings.Contains(err.Error(), "-max")) {
			t.Errorf("%s\ndoes not have the maximum %v: %v", table, want, err)
		}
	}
}
