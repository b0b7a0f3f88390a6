package mutants

import (
	"cmp"
	"flag"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/textbook"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

var (
	updateFlag  = flag.Bool("update", false, "let TestAll write table.md")
	bugFlag     = flag.String("bug", "", "run these only, a pattern, and print what the reports say")
	inFlag      = flag.String("in", "", "with -bug or TestCorrect, a pattern for the lab's tests to run instead")
	seedsFlag   = flag.Int("seeds", 0, "with how many seeds, instead of as many as the bug needs")
	correctFlag = flag.Int("correct", 5, "with how many seeds TestCorrect runs the correct Rafts of variants.go")
)

const (
	// wanted is the minimum number of bugs, and wantedNamed the minimum number of them whose rule
	// the report must name.
	wanted, wantedNamed = 40, 30
	// wantedOpen is the minimum number of bugs for which the card must open at the event that broke
	// the rule.
	wantedOpen = 97
	// wantedLeads is the minimum number of bugs for which the report must lead to the code, and
	// sampleLeads the same in the sample.
	wantedLeads, sampleLeads = 55, 5
	// wantedVariants is the minimum number of correct Rafts, and variantTests the tests for them in
	// the short run.
	wantedVariants = 40
	variantTests   = "BasicAgree2B|Rejoin2B|Persist22C|SnapshotInstallUnreliable2D"
	// sampleSeeds is the number of seeds in the short run.
	sampleSeeds = 3
	// slow is a test that takes too long for many seeds. No bug needs it.
	slow = "ReliableChurn2C"
)

// sample has the bugs of the short run, without those of the puzzles: bugs of each kind that nearly
// every seed finds quickly.
var sample = []string{
	"votes-counted-twice", "timer-not-reset-by-append", "log-not-compared", "never-backs-up", "log-not-saved", "lastapplied-set-afterwards", "snapshot-rolls-back", "lock-taken-twice",
	"start-not-written", "snapshot-saved-in-the-state", "handler-waits-for-ticker",
}

// build compiles all Rafts.
func build(t *testing.T) map[string]string {
	t.Helper()
	return buildThese(t, append(All(), Variants()...))
}

// buildThese compiles some Rafts.
func buildThese(t *testing.T, bugs []Mutant) map[string]string {
	t.Helper()
	programs, err := Build(t.Context(), "../../../..", t.TempDir(), bugs)
	must.Succeed(t, err)
	return programs
}

// run runs a Raft in the tests that a pattern matches.
func run(t *testing.T, program, in string, seeds int) []builder.Result {
	t.Helper()
	return runFrom(t, 1, program, in, seeds)
}

func runFrom(t *testing.T, seed uint64, program, in string, seeds int) []builder.Result {
	t.Helper()
	// Rafts that stand still wait in real time, so run more programs than there are cores.
	report, err := builder.Run(t.Context(), program, builder.Options{Run: in, Seed: seed, Count: seeds, Parallel: 2 * runtime.NumCPU()})
	must.Succeed(t, err)
	return report.Results
}

func sources(t *testing.T) map[string]string {
	t.Helper()
	textbook, err := TextbookFiles("../../../..")
	must.Succeed(t, err)
	return textbook
}

func only(test string) string { return "^Test" + test + "$" }

// The table is correct, and its patches fit the textbook.
func TestTable(t *testing.T) {
	textbook := sources(t)
	names, ruled := map[string]bool{Textbook: true, Reference: true}, 0
	for _, b := range append(All(), Variants()...) {
		if _, err := b.Patch(textbook); err != nil {
			t.Error(err)
		}
		if names[b.Name] || b.Belief == "" || !regexp.MustCompile(`^[a-z][a-z-]*$`).MatchString(b.Name) {
			t.Errorf("%q is there twice, or is no name, or nobody believes it", b.Name)
		}
		names[b.Name] = true
	}
	for _, b := range All() {
		if _, err := suite.Find(b.Test); err != nil || b.Test == slow {
			t.Errorf("%s: no test for it: %s, %v", b.Name, b.Test, err)
		}
		if sentence, _ := b.Rule.Statement(); (b.Rule == "") == (b.WantText == "") || b.Rule != "" && sentence == "" {
			t.Errorf("%s: rule %q, says %q", b.Name, b.Rule, b.WantText)
		}
		if b.Rule != "" {
			ruled++
		}
	}
	if len(All()) < wanted || ruled < wantedNamed || len(Variants()) < wantedVariants {
		t.Errorf("%d bugs, %d of them with a rule, and %d correct Rafts", len(All()), ruled, len(Variants()))
	}
	for _, name := range sample {
		if !names[name] {
			t.Errorf("no bug is called %s", name)
		}
	}
}

func TestPatchesFitOnce(t *testing.T) {
	textbook := map[string]string{"a.go": "one two two"}
	for _, p := range []Patch{{"a.go", "two", "x"}, {"a.go", "three", "x"}, {"a.go", "one", "one"}, {"b.go", "one", "x"}} {
		if _, err := (Mutant{Patches: []Patch{p}}).Patch(textbook); err == nil {
			t.Errorf("%+v", p)
		}
	}
	files, err := Mutant{Patches: []Patch{{"a.go", "one", "two"}, {"a.go", "two two two", "x"}}}.Patch(textbook)
	if err != nil || files["a.go"] != "x" || textbook["a.go"] != "one two two" {
		t.Errorf("%v %v", files, err)
	}
}

// All Rafts compile. The suite catches and names the bugs of a sample with a few seeds. With the
// same tests and seeds, it finds nothing in the textbook.
func TestSample(t *testing.T) {
	tier.Lab(t)
	bugs := append(All(), Variants()...)
	for _, b := range All() {
		if slices.Contains(sample, b.Name) {
			bugs = append(bugs, b.livesOn())
		}
	}
	programs, textbook := buildThese(t, bugs), sources(t)
	checkPuzzles(t, programs, textbook)
	checkTrials(t, programs[Textbook])
	leads := 0
	for _, b := range All() {
		if !slices.Contains(sample, b.Name) {
			continue
		}
		seeds := sampleSeeds
		if b.Seeds > 0 {
			seeds = 1
		}
		o := b.judge(run(t, programs[b.Name], only(b.Test), seeds), textbook)
		if o.caught == 0 || o.named == 0 || o.opens < o.named {
			t.Errorf("%s: caught %d times of %d, named %d times, and opened %d times where it was broken: %s\n%s", b.Name, o.caught, o.runs, o.named, o.opens, o.odd, o.report)
		}
		if o.leads > 0 {
			leads++
		}
		if b.Seeds == 0 {
			b.livesOn().checkCause(t, run(t, programs[b.livesOn().Name], only(b.Test), 1))
		}
		pass(t, Textbook, run(t, programs[Textbook], only(b.Test), seeds))
	}
	if leads < sampleLeads {
		t.Errorf("the reports of %d bugs of the sample lead to them", leads)
	}
	for _, v := range Variants() {
		pass(t, v.Name, runFrom(t, suite.FirstAnyOrder, programs[v.Name], variantTests, 1))
	}
}

// No rule accuses a correct Raft, in all tests except the slow one, and in the scenes for short stories. With half of
// the seeds, goroutines run in any order.
func TestCorrect(t *testing.T) {
	tier.Nightly(t)
	programs := build(t)
	tests := allTests()
	if *inFlag != "" {
		tests = *inFlag
	}
	for _, v := range append(Variants(), Mutant{Name: Textbook}, Mutant{Name: Reference}) {
		seeds, some := *correctFlag, runFrom(t, suite.FirstAnyOrder, programs[v.Name], tests, (*correctFlag+1)/2)
		if seeds > 1 {
			some = append(some, run(t, programs[v.Name], tests, seeds/2)...)
		}
		report, err := builder.Run(t.Context(), programs[v.Name], builder.Options{
			Cases: suite.Scenarios(textbook.Make).Cases(), Run: "Scene",
			Seed: 1, Count: 2 * *correctFlag, Parallel: runtime.NumCPU(),
		})
		must.Succeed(t, err)
		some = append(some, report.Results...)
		results := slices.DeleteFunc(some, func(r builder.Result) bool { return r.Test == v.Test })
		pass(t, v.Name, results)
		t.Logf("%s: %d runs", v.Name, len(results))
	}
}

// allTests returns a pattern for all tests except the slow one.
func allTests() string {
	var tests []string
	for _, c := range suite.Cases() {
		if c.ID() != slow {
			tests = append(tests, only(c.ID()))
		}
	}
	return strings.Join(tests, "|")
}

// pass checks that a correct Raft has passed.
func pass(t *testing.T, name string, results []builder.Result) {
	t.Helper()
	for _, r := range results {
		if r.Verdict == suite.Failed {
			t.Errorf("%s is accused:\n%s", name, r.Text(""))
			return
		}
	}
}

// Every broken Raft is caught with its seeds, as table.md says.
func TestAll(t *testing.T) {
	tier.Nightly(t)
	programs, textbook := build(t), sources(t)
	var rows []row
	for _, b := range All() {
		seeds := DefaultSeeds
		if b.Seeds > 0 {
			seeds = b.Seeds
		}
		if *seedsFlag > 0 {
			seeds = min(seeds, *seedsFlag)
		}
		r := b.row(b.judge(run(t, programs[b.Name], only(b.Test), seeds), textbook))
		t.Log(r.line(), r.odd)
		if r.caught == 0 {
			t.Errorf("%s is not caught by %s with %d seeds", b.Name, b.Test, seeds)
		}
		rows = append(rows, r)
	}
	got := table(rows)
	named, open := got.count(row.isNamed), got.count(row.doesOpen)
	t.Logf("%d bugs: the rule of %d is named, the card of %d opens where it was broken, and that of %d leads to the bug", len(got), named, open, got.count(row.doesLead))
	if named < wantedNamed {
		t.Errorf("the reports name the rule of %d bugs only", named)
	}
	if open < wantedOpen {
		t.Errorf("the card opens at the right event for %d bugs only", open)
	}
	if leads := got.count(row.doesLead); leads < wantedLeads {
		t.Errorf("the report leads to the bug for %d bugs only", leads)
	}
	if *seedsFlag > 0 && !*updateFlag {
		return // table.md is the result of more runs
	}
	if *updateFlag {
		must.Succeed(t, os.WriteFile("table.md", []byte(got.String()), 0o644))
		return
	}
	text, err := os.ReadFile("table.md")
	must.Succeed(t, err)
	want, err := readTable(string(text))
	must.Succeed(t, err)
	for _, difference := range got.differences(want) {
		t.Error(difference)
	}
}

// TestSome prints the reports about some Rafts, for work on the table.
func TestSome(t *testing.T) {
	tier.Manual(t, *bugFlag != "", "-bug NAME")
	pattern, err := regexp.Compile(*bugFlag)
	must.Succeed(t, err)
	some := slices.DeleteFunc(append(All(), Variants()...), func(b Mutant) bool { return !pattern.MatchString(b.Name) })
	programs, textbook := buildThese(t, some), sources(t)
	for _, name := range []string{Textbook, Reference} {
		if pattern.MatchString(name) {
			some = append(some, Mutant{Name: name})
		}
	}
	for _, b := range some {
		in := *inFlag
		if in == "" {
			in = only(b.Test)
		}
		byTest := map[string][]builder.Result{}
		for _, r := range run(t, programs[b.Name], in, cmp.Or(*seedsFlag, 5)) {
			byTest[r.Test] = append(byTest[r.Test], r)
		}
		for test, results := range byTest {
			o := b.judge(results, textbook)
			t.Logf("%s in %s: caught %d of %d, named %d: %s", b.Name, test, o.caught, o.runs, o.named, o.report)
		}
	}
}
