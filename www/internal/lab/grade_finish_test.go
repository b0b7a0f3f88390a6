package lab

import (
	"encoding/json"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/grade"
)

func TestMistakesAreCountedAmongSubmissionsWhoseTestsRan(t *testing.T) {
	const violation = `[{"failure": {"failure": {"finding": {"sentence": "Vote once."}}}}]`
	for name, c := range map[string]struct{ third, want string }{
		"did not compile":        {`{"why": "syntax error"}`, "1 of 2"},
		"did not run, no grade":  {`{"decide": "grade again"}`, "1 of 2"},
		"ran, but with no grade": {`{"decide": "grade by hand", "tests": ` + violation + `}`, "2 of 3"},
	} {
		var all []*grade.Scorecard
		scorecards := `[{"tests": ` + violation + `}, {"tests": [{"passed": 1}]}, ` + c.third + `]`
		if err := json.Unmarshal([]byte(scorecards), &all); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		(&gradedClass{out: &out}).printMistakes(all)
		const heading = "\nBroken rules, and how many of the tested submissions broke each:\n"
		if want := heading + c.want + `: "Vote once."` + "\n"; out.String() != want {
			t.Errorf("%s: got %q, want %q", name, out.String(), want)
		}
	}
}
