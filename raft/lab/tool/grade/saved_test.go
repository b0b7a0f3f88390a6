package grade

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestEachInputChangesTheKeyOfSavedResults(t *testing.T) {
	tier.Lab(t)
	const embeds = "package raft\n\nimport _ \"embed\"\n\n//go:embed %s.txt\nvar %[1]s string\n"
	type setting struct {
		*grading
		student files
		course  sample.Files
	}
	keyAfter := func(change func(setting)) string {
		s := setting{
			grading: &grading{Options: Options{Points: &Points{Runs: 20, UseTextbook: true}}},
			student: files{
				"raft/raft.go": smallRaft(1) + "var name = \"opened.json\"\n", "raft/opened.json": "1",
				"raft/own.go": fmt.Sprintf(embeds, "own"), "raft/own.txt": "1", "go.mod": "module 6.5840\ngo 1.23\n",
			},
			course: starterCourse(t),
		}
		s.course["src/raft/cases_test.go"], s.course["src/raft/cases.txt"] = fmt.Sprintf(embeds, "cases"), "1"
		change(s)
		var err error
		s.Points.Course, err = OpenCourse(t.Context(), s.course.Write(t))
		must.Succeed(t, err)
		dir := t.TempDir()
		must.Succeed(t, toolchain.WriteFiles(dir, s.student.below("ann")))
		source, selection := stage(found(t, dir)[0], t.TempDir(), "")
		if source == nil {
			t.Fatalf("%+v", selection)
		}
		return s.keyOf(source)
	}
	changes := map[string][]func(setting){ // by the field of inputs
		"Tabraft": {func(s setting) { s.Version = "v2" }},
		"Go":      {func(s setting) { s.goRelease = "go1.99.0" }},
		"Limit":   {func(s setting) { s.Limit = time.Second }},
		"Source": {
			func(s setting) { s.student["raft/raft.go"] += "var more int\n" },
			func(s setting) { s.student["raft/own.txt"] = "2" },
			func(s setting) { s.student["raft/opened.json"] = "2" },
		},
		"Module": {func(s setting) { s.student["go.mod"] += "require example.org/m v1.0.0\n" }},
		"Course": {
			func(s setting) { s.course["src/raft/cases_test.go"] += "var more int\n" },
			func(s setting) { s.course["src/raft/cases.txt"] = "2" },
			func(s setting) { s.course["src/go.mod"] = strings.Replace(s.course["src/go.mod"], "1.23", "1.22", 1) },
		},
		"Service":     {func(s setting) { s.Points.Service = "kvraft" }},
		"Year":        {func(s setting) { s.Points.Year = 2023 }},
		"FirstSeed":   {func(s setting) { s.Points.Delays = true }},
		"Adaptive":    {func(s setting) { s.Points.Adaptive = true }},
		"Sample":      {func(s setting) { s.Points.Sample = 4 }},
		"Findings":    {func(s setting) { s.Points.Findings = true }},
		"UseTextbook": {func(s setting) { s.Points.UseTextbook = false }},
		"Reliable":    {func(s setting) { s.Points.Reliable = 1 }},
		"Runs":        {func(s setting) { s.Points.Runs = 5 }},
	}
	unchanged := keyAfter(func(setting) {})
	if keyAfter(func(s setting) { s.student["notes.md"], s.Parallel = "", 9 }) != unchanged {
		t.Error("the key depends on something that decides nothing")
	}
	for field := range reflect.TypeFor[inputs]().Fields() {
		if len(changes[field.Name]) == 0 {
			t.Errorf("no change of %s is tested", field.Name)
		}
		for i, change := range changes[field.Name] {
			if keyAfter(change) == unchanged {
				t.Errorf("change %d of %s is not noticed", i, field.Name)
			}
		}
	}
}

func TestResultOfAKilledSandboxIsNotReused(t *testing.T) {
	const pass, fail = `{"verdict":"passed"}`, `{"verdict":"failed","failure":{"message":"no leader"}}`
	for name, c := range map[string]struct {
		answer, killedBy, remedy string // the sandbox exits at a request that contains killedBy
		isReused                 bool
	}{
		"a pass":                    {pass, "nothing", "", true},
		"a failure":                 {fail, "nothing", "", true},
		"killed in the second run":  {pass, "3000006", "grade again", false},
		"killed in a real-time run": {fail, "real", "grade again", false},
	} {
		p := parsePoints(t, nil, "runs 2\nInitialElection 1")
		script := fmt.Sprintf("while read request; do case $request in *%s*) exit 137;; esac; echo '%s'; done\n",
			c.killedBy, c.answer)
		j := &job{grading: scriptedWorker(t, p, script).grading, card: &Scorecard{Key: "key", Tests: p.tests(nil)},
			file: filepath.Join(t.TempDir(), "marks.json"), built: true}
		w := j.newWorker("")
		must.Succeed(t, errors.Join(j.runRounds(t.Context(), w), j.save()))
		w.stopHost()
		p.decide(j.card)
		if saved := savedTests(j.file, "key"); (len(saved) == 1) != c.isReused || !strings.HasPrefix(j.card.Remedy, c.remedy) {
			t.Errorf("%s: %d tests are reused, and the remedy is %q", name, len(saved), j.card.Remedy)
		}
	}
}

func TestUnfinishedCheckForRacesIsRepeated(t *testing.T) {
	tests := []*Test{{RaceCheck: &RaceCheck{Unchecked: "the sandbox was killed"}}, {RaceCheck: &RaceCheck{}}}
	j := &job{card: &Scorecard{Tests: tests}, file: filepath.Join(t.TempDir(), "marks.json")}
	must.Succeed(t, j.save())
	if saved := savedTests(j.file, ""); saved[0].RaceCheck != nil || saved[1].RaceCheck == nil {
		t.Errorf("%+v, %+v", saved[0], saved[1])
	}
}
