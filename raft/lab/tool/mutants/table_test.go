package mutants

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
)

// outcome is the result of a number of runs.
type outcome struct {
	runs, caught, named int
	// opens is the number of runs in which the card opens at the event that broke the rule. leads
	// is the number in which the report leads to the code with the bug.
	opens, leads int
	odd          string // why the card opened elsewhere
	report       string // of the first run in which the rule was named or, without one, the bug was caught
}

// judge counts the runs of a broken Raft in which the bug was caught, and those in which the report
// named the right rule.
func (b Mutant) judge(results []builder.Result, textbook map[string]string) outcome {
	o := outcome{runs: len(results)}
	for _, r := range results {
		text := r.Text("")
		says := b.WantText != "" && strings.Contains(text, b.WantText)
		if r.Verdict != suite.Failed && !says {
			continue
		}
		named := says
		report := ""
		if f := r.Failure; f != nil {
			report = f.Message
			if f.Finding != nil {
				report = f.Finding.Text
				if b.Rule != "" && f.Finding.Rule == b.Rule {
					named = true
					if why := opensRight(b.Rule, f.Story); why == "" {
						o.opens++
					} else {
						o.odd = why
					}
					if b.leadsTo(f.Code, textbook) {
						o.leads++
					}
				}
			}
		} else if len(r.Warnings) > 0 {
			report = r.Warnings[0]
		}
		if o.caught == 0 || named && o.named == 0 {
			o.report = report
		}
		o.caught++
		if named {
			o.named++
		}
	}
	return o
}

// row is a bug's line of table.md.
type row struct {
	name, belief, test string
	rule               rules.Rule
	outcome
}

func (b Mutant) row(o outcome) row {
	return row{name: b.Name, belief: b.Belief, test: b.Test, rule: b.Rule, outcome: o}
}

// isNamed reports whether most reports about the bug name its rule.
func (r row) isNamed() bool { return r.rule != "" && r.caught > 0 && 2*r.named > r.caught }

// doesOpen reports whether the card opens at the right event and names the right rule, in most
// runs.
func (r row) doesOpen() bool { return r.isNamed() && 2*r.opens > r.caught }

// maxReport is the maximum length of a report in the table, in characters.
const maxReport = 260

func (r row) line() string {
	rule := "none"
	if r.rule != "" {
		rule = string(r.rule)
	}
	report, _, _ := strings.Cut(strings.TrimSpace(r.report), "\n")
	if text := []rune(report); len(text) > maxReport {
		report = string(text[:maxReport]) + "..."
	}
	cell := strings.NewReplacer("|", "\\|", "\n", " ").Replace
	return fmt.Sprintf("| %s | %s | %s | %d of %d | %s | %d | %d | %d | %s |", r.name, cell(r.belief), r.test, r.caught, r.runs, rule, r.named, r.opens, r.leads, cell(report))
}

// table has the rows of table.md.
type table []row

// count returns the number of rows for which is returns true.
func (t table) count(is func(row) bool) int {
	n := 0
	for _, r := range t {
		if is(r) {
			n++
		}
	}
	return n
}

func (r row) doesLead() bool { return 2*r.leads > r.caught }

func (t table) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, `# Rafts with one bug each, and what the tester says

Written by "make lab-broken UPDATE=-update"; "make lab-broken" runs all of it again and
compares. The Rafts of variants.go, which are correct in another way, are accused of nothing.

%d bugs. The report names the rule of %d of them in most of the runs that catch them. A
rule "none" stands for bugs that break no rule of Raft's: the report says what happened.
"Named" is in how many runs the right rule leads the report.

For %d of them the card in the lab's page opens at the event that broke the rule, at the server that did it:
"opens" has the runs. For %d of them the native report names the function with the bug, or one that calls it:
"leads" has the runs. Of what is applied no function is known, since a channel does not tell who sends on it.

| bug | what the student thought | test | caught | rule | named | opens | leads | what the report said |
|---|---|---|---|---|---|---|---|---|
`, len(t), t.count(row.isNamed), t.count(row.doesOpen), t.count(row.doesLead))
	for _, r := range t {
		b.WriteString(r.line() + "\n")
	}
	return b.String()
}

// readTable reads the output of String, without the beliefs and reports.
func readTable(text string) (table, error) {
	var t table
	for line := range strings.SplitSeq(text, "\n") {
		cells := strings.Split(strings.ReplaceAll(line, `\|`, ""), "|")
		if len(cells) != 11 || strings.HasPrefix(cells[1], "-") || strings.TrimSpace(cells[1]) == "bug" {
			continue
		}
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		r := row{name: cells[1], test: cells[3], rule: rules.Rule(cells[5])}
		if r.rule == "none" {
			r.rule = ""
		}
		named, err := strconv.Atoi(cells[6])
		if _, err2 := fmt.Sscanf(cells[4], "%d of %d", &r.caught, &r.runs); err != nil || err2 != nil {
			return nil, fmt.Errorf("not a row of the table: %s", line)
		}
		r.named = named
		r.opens, _ = strconv.Atoi(cells[7])
		r.leads, _ = strconv.Atoi(cells[8])
		t = append(t, r)
	}
	return t, nil
}

// tolerance is how many runs of fifty may have another result, since the seed does not decide the
// order in which Go runs goroutines.
const tolerance = 10

// differences compares a table with an earlier one, which may have another number of runs.
func (t table) differences(want table) []string {
	var out []string
	old := map[string]row{}
	for _, r := range want {
		old[r.name] = r
	}
	for _, r := range t {
		w, ok := old[r.name]
		near := func(a, b int) bool {
			a, b = a*w.runs, b*r.runs
			return max(a-b, b-a)*DefaultSeeds <= tolerance*max(r.runs*w.runs, 1)
		}
		delete(old, r.name)
		switch {
		case !ok:
			out = append(out, r.name+" is not in table.md")
		case r.test != w.test || r.rule != w.rule:
			out = append(out, fmt.Sprintf("%s: test and rule are %s and %s; table.md says %s and %s", r.name, r.test, r.rule, w.test, w.rule))
		case !near(r.caught, w.caught) || !near(r.named, w.named) || !near(r.opens, w.opens):
			out = append(out, fmt.Sprintf("%s: caught %d times, named %d times, and opened %d times where it was broken; table.md says %d, %d and %d",
				r.name, r.caught, r.named, r.opens, w.caught, w.named, w.opens))
		}
	}
	for name := range old {
		out = append(out, name+" is in table.md only")
	}
	return out
}

func TestReadTableReadsItsOutput(t *testing.T) {
	want := table{
		{name: "a", belief: "x | y", test: "Backup2B", rule: rules.DoubleVote, outcome: outcome{runs: 50, caught: 40, named: 39, report: "one | two\nthree"}},
		{name: "b", belief: "z", test: "Count2B", outcome: outcome{runs: 2, caught: 2, named: 2}},
	}
	got, err := readTable(want.String())
	if err != nil || len(got) != 2 || len(want.differences(got)) > 0 {
		t.Fatalf("%v %v %v", got, err, want.differences(got))
	}
	if n := want.count(row.isNamed); n != 1 {
		t.Error("named", n)
	}
	for _, change := range []func(r *row){
		func(r *row) { r.caught = 20 }, func(r *row) { r.named = 10 }, func(r *row) { r.opens = 30 }, func(r *row) { r.test = "x" }, func(r *row) { r.name = "c" },
	} {
		other := append(table{}, got...)
		change(&other[0])
		if len(want.differences(other)) == 0 {
			t.Errorf("no difference: %+v", other[0])
		}
	}
	got[0].caught += tolerance
	if d := want.differences(got); len(d) > 0 {
		t.Error(d)
	}
	if _, err := readTable("| a | b | c | many | d | 1 | 1 | 1 | e |"); err == nil {
		t.Error("a broken row was read")
	}
}
