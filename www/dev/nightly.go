package main

// The nightly tier runs the tests of all tiers with a fresh seed and in their long forms. That would take hours, so the
// tier has a time budget. It begins with the tests that the gate never runs, and ends with the benchmarks.

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// defaultMinutes is the time budget if MINUTES is not set. A part starts only if it is expected to end within the
// budget. Tests that are still running after twice the budget are stopped.
const defaultMinutes = "45"

// slowTests maps each test that takes more than a minute in the nightly tier to its duration on two cores.
var slowTests = map[string]time.Duration{
	"raft TestModelWide":                                                     10 * time.Minute,
	"raft/lab/internal/kvmutants TestServices":                               15 * time.Minute,
	"raft/lab/internal/variants TestCorrect":                                 15 * time.Minute,
	"raft/lab/tool/checkout TestOtherVersionsOfGoRunACourse":                 2 * time.Minute,
	"raft/lab/tool/gaps TestNoWrongAnswerOfTheServicePasses":                 5 * time.Minute,
	"raft/lab/tool/gaps TestNoWrongAnswerIsRightInAllRows":                   5 * time.Minute,
	"raft/lab/tool/grade TestCoursesOwnTestsDecideTheGrade":                  3 * time.Minute,
	"raft/lab/tool/grade TestFlakyRaftsLosePointsInEveryGrading":             10 * time.Minute,
	"raft/lab/tool/mutants TestAll":                                          20 * time.Minute,
	"raft/lab/tool/mutants TestMutantsLeadToTheirBugsInAnyStyle":             15 * time.Minute,
	"raft/lab/tool/mutants TestOneSeed":                                      15 * time.Minute,
	"raft/lab/tool/mutants TestEveryMutantIsAFailureOrAFinding":              10 * time.Minute,
	"raft/server/internal/faults TestHistoryIsLinearizableUnderRandomFaults": 3 * time.Minute,
	"www/e2e TestClassOfThirty":                                              3 * time.Minute,
	"www/e2e TestFarApart":                                                   3 * time.Minute,
	"www/e2e TestFarJoin":                                                    3 * time.Minute,
	"www/e2e TestHiddenPagesRarelyWake":                                      2 * time.Minute,
	"www/e2e TestHostsGiveTheSameVerdict":                                    4 * time.Minute,
	"www/e2e TestLongHidden":                                                 22 * time.Minute,
	"www/e2e TestLongIdle":                                                   6 * time.Minute,
	"www/e2e TestMillionCommands":                                            2 * time.Minute,
	"www/e2e TestPackageFromGitInOtherSetups":                                3 * time.Minute,
	"www/e2e TestRelease":                                                    6 * time.Minute,
	"www/e2e TestSteadyLoad":                                                 4 * time.Minute,
}

// A phase is a position in the order of the parts. Within a phase, the seed decides.
type phase int

const (
	quickNightly phase = iota // tests that the gate never runs
	slowNightly               // those of them in slowTests
	repeated                  // the gate's tests, with a fresh seed and in their long forms
	benchmarks
)

// quickParts groups the tests that are not in slowTests. A test belongs to the first group that has it. The field each
// is the average duration of one test on two cores.
var quickParts = []struct {
	name  string
	has   func(test) bool
	each  time.Duration
	phase phase
}{
	{"Go's speed against the last release", func(t test) bool { return t.name == "TestNoSlowerThanBase" },
		3 * time.Minute, benchmarks},
	{"the tabs' speed against the last release", func(t test) bool { return t.name == tabsBenchmark },
		15 * time.Minute, benchmarks},
	{"deployment", func(t test) bool { return t.module == deployModule && t.tier == "nightly" },
		2 * time.Second, quickNightly},
	{"nightly tests in browsers", inBrowser("nightly"), 12 * time.Second, quickNightly},
	{"native nightly tests", native("nightly"), 15 * time.Second, quickNightly},
	{"the benchmarks' tests", func(t test) bool { return t.tier == "nightly" }, 5 * time.Second, benchmarks},
	{"the fast tier", native("fast"), 60 * time.Millisecond, repeated},
	{"the long tier", native("long"), 2 * time.Second, repeated},
	{"the lab tier", native("lab"), 4 * time.Second, repeated},
	{"the browser tier", inBrowser("browser"), 5 * time.Second, repeated},
}

// tabsBenchmark is the name of the nightly test that needs a build of the last release.
const tabsBenchmark = "TestTabsAreNoSlowerThanBase"

// A part is a set of tests that runs as a whole or not at all.
type part struct {
	name     string
	tests    []test
	estimate time.Duration
	phase    phase
}

// plan divides tests into parts, and orders them.
func plan(tests []test, seed uint64) (parts []part) {
	tests = slices.DeleteFunc(slices.Clone(tests), func(t test) bool {
		name := path.Dir(t.file) + " " + t.name
		if slowTests[name] > 0 {
			p := part{name, []test{t}, slowTests[name], repeated}
			if t.tier == "nightly" {
				p.phase = slowNightly
			}
			parts = append(parts, p)
		}
		return slowTests[name] > 0
	})
	for _, quick := range quickParts {
		p := part{name: quick.name, phase: quick.phase}
		tests = slices.DeleteFunc(tests, func(t test) bool {
			if quick.has(t) {
				p.tests, p.estimate = append(p.tests, t), p.estimate+quick.each
			}
			return quick.has(t)
		})
		if len(p.tests) > 0 {
			parts = append(parts, p)
		}
	}
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	slices.SortStableFunc(parts, func(a, b part) int { return int(a.phase - b.phase) })
	return parts
}

func testNightly(r *testRun) error {
	minutes, err := strconv.ParseFloat(setting("MINUTES", defaultMinutes), 64)
	if err != nil || !(minutes > 0 && minutes < 1e6) {
		return fmt.Errorf("MINUTES=%s is not a number of minutes", os.Getenv("MINUTES"))
	}
	if r.pattern != "" && os.Getenv("MINUTES") == "" {
		minutes = 24 * 60 // an explicitly selected test always runs
	}
	r.freshSeed()
	r.nightly, r.shell = true, r.with("MINUTES=") // unset for TestSoak, which reads MINUTES as its own duration
	r.shell = r.with("BASE=" + setting("BASE", r.lastRelease()))
	seed, _ := strconv.ParseUint(r.seed, 10, 64)
	parts := plan(r.selectTests(func(test) bool { return true }), seed)
	return r.runParts(parts, time.Duration(minutes*float64(time.Minute)), r.runPart)
}

// untaggedRelease is the commit of the last release that was made before releases had tags.
const untaggedRelease = "c78f291"

// lastRelease returns the highest release that was made from an ancestor of this commit, which is the benchmarks'
// baseline. A release's tag is on no branch, but its parent is.
func (sh shell) lastRelease() string {
	sh.err = io.Discard
	tags, _ := sh.output("git", "-c", "versionsort.suffix=-", "tag", "--list", "--sort=-version:refname", "v[0-9]*")
	for tag := range strings.FieldsSeq(tags) {
		if sh.run("git", "merge-base", "--is-ancestor", tag+"^", "HEAD^") == nil {
			return tag
		}
	}
	return untaggedRelease
}

func (r *testRun) runPart(p part) error {
	switch p.tests[0].module {
	case browserModule:
		if p.tests[0].name == tabsBenchmark {
			return r.benchmark(p.tests, r.anySite(), setting("BASE", r.lastRelease()))
		}
		return r.inBrowsers(p.tests, r.anySite())
	case deployModule:
		return testDeploy(r)
	}
	return r.goTest(r.shell, p.tests, "-count=1")
}

// runParts runs the parts that fit into the budget, continuing after failures, and then prints a line about each part.
func (r *testRun) runParts(parts []part, budget time.Duration, run func(part) error) error {
	began := time.Now()
	r.deadline = began.Add(2 * budget)
	var ran, leftOut []string
	var missing time.Duration
	for _, p := range parts {
		if time.Since(began)+p.estimate > budget {
			leftOut = append(leftOut, fmt.Sprintf("left out %8v  %s", p.estimate.Round(time.Second), p.name))
			missing += p.estimate
			continue
		}
		r.say("== %s", p.name)
		start, passed, failed := time.Now(), r.passed, len(r.failed)
		if err := run(p); r.ctx.Err() != nil {
			return r.ctx.Err()
		} else if err != nil {
			r.failed = append(r.failed, fmt.Sprintf("%s: %v", p.name, err))
		}
		result := "ok"
		if len(r.failed) > failed {
			result = "FAIL"
		}
		ran = append(ran, fmt.Sprintf("%-8s %8v  %s: %d passed", result, time.Since(start).Round(time.Second), p.name,
			r.passed-passed))
	}
	if len(ran) == 0 && len(leftOut) > 0 {
		return fmt.Errorf("nothing fits into %v: MINUTES=%.0f runs everything", budget, missing.Minutes()+1)
	}
	r.say("\n== summary\n%s", strings.Join(append(ran, leftOut...), "\n"))
	if len(leftOut) > 0 {
		r.say("Another seed chooses other parts, and about MINUTES=%.0f runs everything.",
			(time.Since(began)+missing).Minutes()+1)
	}
	return nil
}

// repeat returns the command that reproduces a failure of the nightly tier. failure is an import path, optionally
// followed by a test name. For other failures, such as a missing tool, repeat returns "".
func (r *testRun) repeat(failure string) string {
	pkg, name, _ := strings.Cut(failure, " ")
	folder, ok := strings.CutPrefix(pkg, "tabraft/")
	if !ok {
		return ""
	}
	pattern := "."
	if name != "" {
		pattern = `'^` + name + `\b'` // make would expand a dollar sign
	}
	command := fmt.Sprintf("make test-nightly PKG=./%s RUN=%s SEED=%s", folder, pattern, r.seed)
	if long := os.Getenv("TABRAFT_LONG"); long != "" {
		command += " TABRAFT_LONG=" + long
	}
	return command
}
