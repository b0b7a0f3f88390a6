package gradebook

import (
	"errors"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestAnotherMaximumOfAnExportIsNamedOrRefused(t *testing.T) {
	stated := map[string]float64{"Blackboard": 100, "Moodle gradebook": 0} // the others state 40
	for _, c := range classes {
		all := graded(t, c.download, c.metadata)
		own, isOther := stated[c.export]
		if !isOther {
			own = 40
		}
		for _, given := range []float64{30, 40, 100, 120} {
			f, err := FillTable([]byte(c.table), TableOptions{Column: c.column, Max: given}, all)
			switch {
			case c.export == MoodleWorksheet && given > own:
				if err == nil || !strings.Contains(err.Error(), "above 40") {
					t.Errorf("%s, -max %v: %v", c.export, given, err)
				}
			case c.export == "Blackboard" && given < own: // refused, because the column is in percent
			case err != nil:
				t.Errorf("%s, -max %v: %v", c.export, given, err)
			case f.Max != given, (f.Contradiction != "") != (own > 0 && own != given):
				t.Errorf("%s, -max %v: the maximum is %v, with %q", c.export, given, f.Max, f.Contradiction)
			}
		}
	}
}

func TestMaximumIsNamedEvenIfItsUnitIsUnknown(t *testing.T) {
	const table = "Last Name,First Name,Username,Lab [Total Pts: 50 Text] |5\nDoe,Jane,jd,\n"
	f, err := FillTable([]byte(table), TableOptions{Column: "Lab", Max: 40}, marks(t, "Jane Doe, , 50"))
	if err != nil || !strings.Contains(f.Contradiction, "50") {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestColumnAddedToAnExportHasTheMaximumInItsTitle(t *testing.T) {
	for _, c := range classes {
		all := graded(t, c.download, c.metadata)
		for title, want := range map[string]float64{
			"Extra (out of 30)": 30, "Extra /30": 30, "Extra (max. 30)": 30, "Extra (30 points)": 30, "Extra (%)": 100,
			"Score (out of 40)": 40, "Extra": 0, "Extra (max 2 late days)": 0, "Extra (20 %)": 0,
			"Extra (max 40 pts) final": 40, "Extra (40 points total)": 40, "Extra out of 40 due in March": 40,
			"Extra (max 40 incl. bonus)": 40, "Extra (teams of max. 3 students)": 0,
		} {
			table := strings.Replace(strings.ReplaceAll(c.table, "\n", ",\n"), ",\n", ","+title+"\n", 1)
			f, err := FillTable([]byte(table), TableOptions{Column: title}, all)
			if want == 0 {
				if err == nil || !strings.Contains(err.Error(), "-max") {
					t.Errorf("%s, %s: %v", c.export, title, err)
				}
				continue
			}
			if err != nil || f.Export != c.export || f.Max != want {
				t.Fatalf("%s, %s: %+v, %v", c.export, title, f, err)
			}
			f, err = FillTable([]byte(table), TableOptions{Column: title, Max: 20}, all)
			must.Succeed(t, err)
			if f.Max != 20 || f.Contradiction == "" {
				t.Errorf("%s, %s, -max 20: %+v", c.export, title, f)
			}
		}
	}
}

func TestOwnListIsRefusedWithoutItsMaximum(t *testing.T) {
	for table, advice := range map[string]string{
		"Name,Lab\nAnn,":                      "-max 40",
		"Name,Lab (out of 20)\nAnn,":          "-max 40",
		"Name,Lab (20 %)\nAnn,":               "-max 40",
		"Name,Lab\nPoints possible,20\nAnn,":  "-max 40",
		"Name,Lab,Max points\nAnn,,20":        "-max 40",
		"Max points: 20\nName,Notes,Lab\nAnn": "-max 40",
		"Name,Lab (%)\nAnn,":                  "-max 100 for percent",
		"Name,Lab\nAnn,80%":                   "-max 100 for percent",
	} {
		all := marks(t, "Ann, , 25")
		_, err := FillTable([]byte(table), TableOptions{Column: "Lab"}, all)
		if !errors.Is(err, ErrTable) || !strings.HasSuffix(err.Error(), advice) {
			t.Errorf("%q: %v, want the advice %s", table, err, advice)
		}
		if f, err := FillTable([]byte(table), TableOptions{Column: "Lab", Max: 30}, all); err != nil || f.Max != 30 {
			t.Errorf("%q with -max 30: %+v, %v", table, f, err)
		}
	}
}

func TestExportWithoutItsMaximumIsRefused(t *testing.T) {
	for table, column := range map[string]string{
		"Student,ID,Lab (4711)\nAnn,1,\n": "Lab", "Identifier,Grade\nParticipant 1,\n": "",
	} {
		_, err := FillTable([]byte(table), TableOptions{Column: column}, nil)
		_, answered := FillTable([]byte(table), TableOptions{Column: column, Max: 50}, nil)
		if err == nil || !strings.Contains(err.Error(), "-max") || answered != nil {
			t.Errorf("%q: %v; with -max: %v", table, err, answered)
		}
	}
}
