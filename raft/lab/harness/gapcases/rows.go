// Package gapcases tests the answers to the gaps as one does on a blackboard. Each gap has a table of cases: what a
// server knows, what arrives, and what the paper says must follow. A row makes one server of the student's own code,
// gives it that state, and calls the one function with the gap. There is no network, and no other server.
//
// The functions are not exported. So the lab adds a file to the student's package, which offers them (File).
// Where the student has renamed a function or a variable of a table, there is no such table, and nothing fails.
package gapcases

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

// A Table has the cases of a gap.
type Table struct {
	// Gap is its number.
	Gap int `json:"gap"`
	// You has %s for what the student's code does in a row.
	You string `json:"you"`
	// Needs has the gaps in which a mistake can also fail these rows.
	Needs []int `json:"needs,omitempty"`
	Rows  []Row `json:"rows"`
	// ask makes a server that has a state, gives it what it gets, and says what follows.
	ask func(p *program, has state, gets any) string
	// maps is set if the student's code can go through a map. Its order is chance, and a wrong answer can look right.
	maps bool
}

// A Row is one case.
type Row struct {
	// Case says in a sentence what the server knows, and what arrives.
	Case string `json:"case"`
	// Paper is what the paper demands.
	Paper string `json:"paper"`
	has   state
	gets  any
}

// An Answer is what the student's code does in a row.
type Answer struct {
	You string `json:"you"`
	// Code is the place where it panics, or waits for ever, and Why says that in a sentence.
	Code *rules.Code `json:"code,omitempty"`
	Why  string      `json:"why,omitempty"`
}

// Answers has the answer in each row of a gap.
type Answers struct {
	Gap  int      `json:"gap"`
	Rows []Answer `json:"rows"`
}

// Tables returns the tables of all gaps.
func Tables() []Table { return slices.Concat(elections, logs, clients, service, added) }

// added has the tables of other packages.
var added []Table

// A Finder returns a function of the student's, by its name. Where there is none, the table has no answers.
type Finder func(name string) any

// Add adds a table of another package. ask tries one of its rows, and says what follows.
func Add(t Table, ask func(find Finder, row int) string) {
	for i := range t.Rows {
		t.Rows[i].gets = i
	}
	t.ask = func(p *program, _ state, row any) string { return ask(p.find, row.(int)) }
	t.maps = true
	added = append(added, t)
}

// Wrong says in which row the answers differ first from those of the paper. It returns "" if they are right.
func (a Answers) Wrong() string {
	tables := Tables()
	table := tables[slices.IndexFunc(tables, func(t Table) bool { return t.Gap == a.Gap })]
	for i, r := range table.Rows {
		if you := a.Rows[i]; you.You != r.Paper {
			return fmt.Sprintf("%s %s Right is: %s.", r.Case, cmp.Or(you.Why, fmt.Sprintf(table.You, you.You)), r.Paper)
		}
	}
	return ""
}

// Ask tries the rows of some gaps, or of all gaps if it gets none. student is the student's Make. tell gets the answers
// of each gap at once, since a panic in a goroutine of the student's ends the program.
func Ask(student any, tell func(Answers), gaps ...int) {
	tables := Tables()
	slices.SortFunc(tables, func(a, b Table) int { return cmp.Compare(a.Gap, b.Gap) })
	for _, t := range tables {
		if len(gaps) > 0 && !slices.Contains(gaps, t.Gap) {
			continue
		}
		if rows := t.answers(student); rows != nil {
			tell(Answers{t.Gap, rows})
		}
	}
}

// often tries a row until the answer is wrong, if chance can make it look right.
func (t Table) often(p *program, r Row) (a Answer, ok bool) {
	const tries = 20
	for range tries {
		a, ok = try(func() string { return t.ask(p, r.has, r.gets) })
		if !ok || a.You != r.Paper || !t.maps {
			break
		}
	}
	return a, ok
}

// answers returns nil if the student's code lacks what the table needs.
func (t Table) answers(student any) []Answer {
	p := &program{make: student}
	var all []Answer
	for _, r := range t.Rows {
		a, ok := t.often(p, r)
		if !ok {
			return nil
		}
		if r.has.snapshotIndex > 0 && strings.Contains(a.Why, "index out of range") {
			a.Why += " After a snapshot, the log begins later: use termAt, and check the index before you ask for its term."
		}
		all = append(all, a)
	}
	return all
}
