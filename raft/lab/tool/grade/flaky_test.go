package grade

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// flakyRaft returns a checkout whose Raft crashes in the given percentage of its runs, on any clock. The test's name in
// os.Args makes the tests of a course fail independently.
func flakyRaft(t *testing.T, percent int) sample.Files {
	files := sample.Checkout(t, "../../../..", "").Replace(t, "rf := &Raft{", "rollDie()\n\trf := &Raft{")
	files["src/raft/die.go"] = fmt.Sprintf(`package raft

import ("crypto/sha256"; "fmt"; "math/rand"; "os"; "sync"; "time")

var once sync.Once

func rollDie() {
	once.Do(func() {
		if sum := sha256.Sum256(fmt.Append(nil, os.Args, rand.Int(), time.Now())); int(sum[0]) < %d {
			panic("bad luck")
		}
	})
}
`, (256*percent+50)/100)
	return files
}

// Each test of a flaky Raft is one trial of the policy that runs_test.go simulates.
func TestFlakyRaftsLosePointsInEveryGrading(t *testing.T) {
	tier.Nightly(t)
	dir, percents := t.TempDir(), []int{0, 5, 20, 50}
	for _, percent := range percents {
		must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, fmt.Sprintf("fails%02d", percent)),
			flakyRaft(t, percent)))
	}
	clean, builtIn := starterCourse(t), ""
	for i := range 20 {
		clean["src/raft/course_test.go"] += fmt.Sprintf("\nfunc TestNumber%d(t *testing.T) { TestPersistAll1C(t) }\n",
			i)
	}
	own, err := OpenCourse(t.Context(), clean.Write(t))
	must.Succeed(t, err)
	for _, name := range []string{
		"ReElection", "FollowerFailure", "LeaderFailure", "FailAgree", "FailNoAgree", "Rejoin", "Persist1", "Persist2",
		"Persist3", "UnreliableAgree", "SnapshotAllCrash", "SnapshotInit",
	} {
		builtIn += name + " 1\n"
	}
	t.Run("built-in", func(t *testing.T) { gradeTwice(t, dir, percents, parsePoints(t, nil, builtIn)) })
	t.Run("course", func(t *testing.T) { gradeTwice(t, dir, percents, parsePoints(t, own, own.Example())) })
}

// gradeTwice grades a folder of Rafts that fail the given percentages of their runs.
func gradeTwice(t *testing.T, dir string, percents []int, p *Points) {
	first := map[string]int{} // the passed runs in the first grading, by student and test
	for round, parallel := range []int{4, 2} {
		o := Options{Points: p, Folder: t.TempDir(), Host: os.Args[:1], Parallel: parallel}
		all, err := Grade(t.Context(), found(t, dir), o)
		must.Succeed(t, err)
		for i, m := range all {
			t.Logf("%s: %v of %v", m.Name, m.Points, m.MaxPoints)
			if m.Problem != "" || percents[i] == 0 && m.Points != m.MaxPoints ||
				percents[i] >= 20 && m.Points > m.MaxPoints/5 {
				t.Errorf("%s: %v points; %s", m.Name, m.Points, m.Problem)
			}
			for _, test := range m.Tests {
				if key := m.Name + " " + test.ID; round == 0 {
					first[key] = test.Passed
				} else if first[key] != test.Passed {
					t.Errorf("%s: %d runs passed, and then %d", key, first[key], test.Passed)
				}
			}
		}
	}
}
