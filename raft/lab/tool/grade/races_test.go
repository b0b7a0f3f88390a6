package grade

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// These two texts make a Raft change a request that other goroutines are sending.
const sendsVote, changesAndSendsVote = "go rf.askForVote(", "args.CandidateId = rf.me\ngo rf.askForVote("

var namedRace = regexp.MustCompile(
	`data race on args.CandidateId: written at \S*election.go:\d+, read at \S*election.go:\d+`)

func gradeWith(t *testing.T, dir string, course *Course, points string) []*Scorecard {
	o := Options{Folder: filepath.Join(dir, OutFolder), Host: os.Args[:1], Parallel: 2}
	o.Points = parsePoints(t, course, points)
	all, err := Grade(t.Context(), found(t, dir), o)
	must.Succeed(t, err)
	return all
}

func TestRacesCostPointsOnlyIfAsked(t *testing.T) {
	tier.Lab(t)
	dir, right := t.TempDir(), textbookFiles(t)
	racy := right.with(t, sendsVote, changesAndSendsVote)
	for name, content := range map[string]files{
		"racy": racy, "right": right,
		"unsafe": racy.and("z.go", "package textbook\nimport \"unsafe\"\nvar _ unsafe.Pointer\n"),
	} {
		must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, name), content))
	}
	// The later settings reuse the saved runs, as when a teacher grades again.
	for _, c := range []struct {
		setting string
		points  float64
	}{{"races shown", 1}, {"races count", 0}, {"", 1}} {
		all := gradeWith(t, dir, nil, c.setting+"\nruns 1\nTestReElection 1")
		if all[0].Points != c.points || all[1].Points != 1 || all[2].Points != 1 {
			t.Errorf("%q: %v, %v and %v points", c.setting, all[0].Points, all[1].Points, all[2].Points)
		}
		table, err := Table(all)
		must.Succeed(t, err)
		results, err := Gradescope(all[0], Options{})
		must.Succeed(t, err)
		for _, text := range []string{all[0].RaceNote, string(table), string(results)} {
			if namedRace.MatchString(text) != (c.setting != "") {
				t.Errorf("%q: %s", c.setting, text)
			}
		}
		if c.setting != "" && (!strings.HasPrefix(all[1].RaceNote, "No data race was seen") ||
			!strings.HasPrefix(all[2].RaceNote, "Not checked for data races, because z.go:3 uses package unsafe")) {
			t.Errorf("%q: the notes are %q and %q", c.setting, all[1].RaceNote, all[2].RaceNote)
		}
		if strings.Contains(all[0].Remark(), "a data race fails 1 of the tests") != (c.points == 0) ||
			strings.Contains(all[1].Remark(), "data race") ||
			strings.Contains(all[2].Remark(), "not checked for data races in 1 of the tests") != (c.setting != "") {
			t.Errorf("%q: the teacher's table is\n%s", c.setting, table)
		}
	}
}

// This test is nightly because it compiles Go's library a second time for the sandbox.
func TestRacesCountInTheCoursesOwnTests(t *testing.T) {
	tier.Nightly(t)
	dir, right := t.TempDir(), sample.Checkout(t, "../../../..", "")
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, "right"), right))
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, "racy"), right.Replace(t, sendsVote, changesAndSendsVote)))
	all := gradeWith(t, dir, sampleCourse(t), "races count\nruns 1\n1A 1")
	if all[0].Points != 0 || !namedRace.MatchString(all[0].RaceNote) {
		t.Errorf("the racy Raft has %v points: %s", all[0].Points, all[0].RaceNote)
	}
	if all[1].Points != 1 || !strings.HasPrefix(all[1].RaceNote, "No data race was seen") {
		t.Errorf("the correct Raft has %v points: %s", all[1].Points, all[1].RaceNote)
	}
}

func TestJUnitNamesARaceThatCostsPoints(t *testing.T) {
	p := parsePoints(t, nil, "races count\nTestReElection 1")
	const found = "data race on rf.log: written at raft.go:1, read at raft.go:2"
	passed := &Test{ID: "ReElection2A", Runs: 1, Passed: 1, RaceCheck: &RaceCheck{Race: found}}
	m := &Scorecard{Tests: p.tests([]*Test{passed})}
	p.score(m)
	text, err := JUnit([]*Scorecard{m})
	must.Succeed(t, err)
	if !strings.Contains(string(text), `<failure message="`+found+`"`) {
		t.Errorf("junit.xml is\n%s", text)
	}
}

func TestLimitsOnHelpApplyToTheNoteAboutRaces(t *testing.T) {
	p := parsePoints(t, nil, "races count\nTestReElection 1")
	const found = "data race on rf.log: written at raft.go:1, read at raft.go:2"
	check := &RaceCheck{Race: found, Variable: "rf.log"}
	m := &Scorecard{Tests: p.tests([]*Test{{ID: "ReElection2A", Runs: 1, Passed: 1, RaceCheck: check}})}
	p.score(m)
	details := []string{"earn no points", "data race", "rf.log", "raft.go"}
	for step, shown := range map[disclosure.Step]int{
		disclosure.Result: 1, disclosure.Seed: 2, disclosure.Diagram: 2, disclosure.Rule: 3, disclosure.Everything: 4,
	} {
		text, err := json.Marshal(m.disclosed(step))
		must.Succeed(t, err)
		for i, detail := range details {
			if strings.Contains(string(text), detail) != (i < shown) {
				t.Errorf("at the step %s, %q: %s", step, detail, text)
			}
		}
	}
}
