// Package gapcases unit-tests a student's answer to each gap. A gap has a table of cases. Each case creates one server
// from the student's code, sets its state, calls the function that contains the gap, and compares the outcome with the
// expected answer. No other server runs.
//
// Those functions are unexported, so the lab adds a file to the student's package that registers them (see File). If
// the student has renamed something that a table needs, the table is skipped, and the gap stays unchecked.
//
// Read cases.go, then the tables in elections.go, consistency.go, logs.go and service.go. server.go accesses the
// student's code by reflection, network.go simulates its peers, and run.go turns panics and hangs into answers.
//
// This package is no API for other modules.
package gapcases

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
)

// A Table holds the cases of one gap.
type Table struct {
	Gap int `json:"gap"`
	// Question is the question or the premise that all cases share. It heads the table.
	Question string `json:"question"`
	// Needs lists other gaps in which a mistake can also fail these cases.
	Needs []int `json:"needs,omitempty"`
	Rows  []Row `json:"rows"`
	// run creates a server in the given state, delivers the input, and describes the outcome.
	run func(p *program, given state, input any) string
	// randomized is set if the student's code may iterate over a map, so that a wrong answer can pass by chance.
	randomized bool
}

// A Row is one case of a Table.
type Row struct {
	// Case describes the server's state and the input.
	Case string `json:"case"`
	// Expected is the correct answer.
	Expected string `json:"paper"`
	given    state
	input    any
}

// An Answer is the behavior of the student's code in one case.
type Answer struct {
	You string `json:"you"`
	// Code is the location of a panic or a hang, and Why explains it.
	Code *rules.Code `json:"code,omitempty"`
	Why  string      `json:"why,omitempty"`
}

// Answers holds the Answer to each case of a gap.
type Answers struct {
	Gap  int      `json:"gap"`
	Rows []Answer `json:"rows"`
}

// Tables returns the tables of all gaps, ordered by gap.
func Tables() []Table {
	tables := slices.Concat(elections, consistency, logs, clients, service, added)
	slices.SortFunc(tables, func(a, b Table) int { return cmp.Compare(a.Gap, b.Gap) })
	return tables
}

// added holds the tables registered by Add.
var added []Table

// A Finder returns a function of the student's service by name. It panics with Missing if there is no such function.
type Finder func(name string) any

// Add registers a table that another package defines. ask must run the case with the given index and describe the
// outcome.
func Add(t Table, ask func(find Finder, row int) string) {
	for i := range t.Rows {
		t.Rows[i].input = i
	}
	t.run = func(p *program, _ state, row any) string { return ask(p.find, row.(int)) }
	t.randomized = true
	added = append(added, t)
}

// Wrong describes the first wrong answer. It returns "" if all answers are correct.
func (a Answers) Wrong() string {
	tables := Tables()
	table := tables[slices.IndexFunc(tables, func(t Table) bool { return t.Gap == a.Gap })]
	for i, answer := range a.Rows {
		if r := table.Rows[i]; answer.You != r.Expected {
			situation := r.Case + " " + table.Question
			if strings.HasSuffix(r.Case, "?") {
				situation = table.Question + " " + r.Case
			}
			got := cmp.Or(answer.Why, "Your code: "+answer.You+".")
			return fmt.Sprintf("%s %s Expected: %s.", strings.TrimSpace(situation), got, r.Expected)
		}
	}
	return ""
}

// Ask runs the cases of the given gaps, or of all gaps if none is given. student is the student's Make function, and
// texts has the student's code in each gap, as far as it is known.
//
// A panic in one of the student's goroutines ends the program. So report gets all answers so far before each case, and
// at the end. If the program ends early, the last report lacks the answer to the case that was running.
func Ask(student any, texts map[int]string, report func([]Answers), gaps ...int) {
	var all []Answers
	for _, t := range Tables() {
		if len(gaps) > 0 && !slices.Contains(gaps, t.Gap) {
			continue
		}
		rows := t.answers(&program{student, texts}, func(rows []Answer) { report(append(all, Answers{t.Gap, rows})) })
		if rows != nil {
			all = append(all, Answers{t.Gap, rows})
		}
	}
	report(all)
}

// runCase runs a case. In a randomized table, it repeats the case until the case fails or has passed 20 times.
func (t Table) runCase(p *program, r Row) (a Answer, ok bool) {
	const tries = 20
	for try := range tries {
		a, ok = runInVirtualTime(func() string {
			answer := t.run(p, r.given, r.input)
			if try == 0 {
				time.Sleep(aftermath)
			}
			return answer
		})
		if !ok || a.You != r.Expected || !t.randomized {
			break
		}
	}
	return a, ok
}

// answers runs all cases of a gap, and returns the answer of the student's code to each. It returns nil if that code
// lacks a field or function that the cases need. beforeCase gets the answers to the earlier cases.
func (t Table) answers(p *program, beforeCase func([]Answer)) []Answer {
	all := []Answer{}
	for _, r := range t.Rows {
		beforeCase(all)
		a, ok := t.runCase(p, r)
		if !ok {
			return nil
		}
		if r.given.snapshotIndex > 0 && strings.Contains(a.Why, "index out of range") {
			a.Why += " After a snapshot the log starts at a later index. Read terms with termAt, and only from " +
				"snapshotIndex to the last index."
		}
		all = append(all, a)
	}
	return all
}
