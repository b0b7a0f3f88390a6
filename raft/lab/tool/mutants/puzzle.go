package mutants

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
)

// A Puzzle is a run of a Raft with one bug, for people who want to find it: which server made a
// mistake, which rule did it break, and which line is wrong?
type Puzzle struct {
	// Test describes the test.
	Test string `json:"test"`
	// Story is the run. Its last event, "broken", is the answer to the first question.
	Story   *rules.Timeline `json:"story"`
	Finding *rules.Finding  `json:"finding"`
	Belief  string          `json:"belief"`
	Code    FaultyFunc      `json:"code"`
}

// FaultyFunc is a function with a bug.
type FaultyFunc struct {
	File  string   `json:"file"`
	Lines []string `json:"lines"`
	// The lines from From to before To are wrong, counted from 0. If From and To are equal, lines
	// are missing before From. Right has the textbook's lines.
	From  int      `json:"from"`
	To    int      `json:"to"`
	Right []string `json:"right"`
}

// puzzles are the bugs to find, the easy ones first, with the test that shows each of them.
var puzzles = [][2]string{
	{"only-longer-logs-win", "InitialElection2A"},
	{"half-is-enough", "ReElection2A"},
	{"committed-by-first-reply", "FailNoAgree2B"},
	{"vote-checked-before-term", "ReElection2A"},
	{"log-not-restored", "Persist12C"},
	{"votes-for-everybody", "Persist22C"},
	{"no-up-to-date-check", "Rejoin2B"},
	{"old-append-accepted", "Rejoin2B"},
	{"acknowledged-before-appended", "FailAgree2B"},
	{"old-term-committed-by-counting", "Figure82C"},
}

const (
	// puzzleSeeds is the number of runs for each puzzle. The shortest is taken.
	puzzleSeeds = 10
	// past is how long a run goes on after the rule was broken, so that people do not find the
	// event at the end.
	past = 400 * time.Millisecond
)

// Puzzles runs the Rafts of the puzzles and returns the stories. root is the folder of the module
// tabraft. The programs are put into dir.
func Puzzles(ctx context.Context, root, dir string) ([]Puzzle, error) {
	textbook, err := TextbookFiles(root)
	if err != nil {
		return nil, err
	}
	var bugs []Mutant
	for _, puzzle := range puzzles {
		b, err := find(puzzle[0])
		if err != nil {
			return nil, err
		}
		bugs = append(bugs, b)
	}
	programs, err := Build(ctx, root, dir, bugs)
	if err != nil {
		return nil, err
	}
	return record(ctx, programs, textbook)
}

// record runs the puzzles, whose programs Build has made.
func record(ctx context.Context, programs, textbook map[string]string) ([]Puzzle, error) {
	var all []Puzzle
	for _, puzzle := range puzzles {
		b, err := find(puzzle[0])
		if err != nil {
			return nil, err
		}
		p, err := b.puzzle(ctx, programs[b.Name], puzzle[1])
		if err == nil {
			p.Code, err = b.wrong(textbook)
		}
		if err != nil {
			return nil, fmt.Errorf("the puzzle %s: %w", b.Name, err)
		}
		all = append(all, p)
	}
	return all, nil
}

func find(name string) (Mutant, error) {
	for _, b := range All() {
		if b.Name == name {
			return b, nil
		}
	}
	return Mutant{}, fmt.Errorf("there is no bug %s", name)
}

// puzzle returns the shortest story in which the bug's rule was broken.
func (b Mutant) puzzle(ctx context.Context, program, test string) (Puzzle, error) {
	var best Puzzle
	request := runner.Request{Test: test, Seed: 1, Count: puzzleSeeds, Past: past}
	err := (&builder.Process{Path: program}).Run(ctx, request, func(_ string, value []byte) error {
		var r suite.Result
		err := json.Unmarshal(value, &r)
		if f := r.Failure; f != nil && f.Finding != nil && f.Finding.Rule == b.Rule &&
			(best.Story == nil || len(f.Story.Events) < len(best.Story.Events)) {
			best = Puzzle{Test: r.Title, Story: f.Story, Finding: f.Finding, Belief: b.Belief}
		}
		return err
	})
	if err != nil {
		return Puzzle{}, err
	}
	if best.Story == nil {
		return Puzzle{}, fmt.Errorf("%d runs of %s do not break the rule %s", puzzleSeeds, test, b.Rule)
	}
	return best, nil
}

// wrong returns the function with the bug.
func (b Mutant) wrong(textbook map[string]string) (FaultyFunc, error) {
	files, err := b.Patch(textbook)
	if err != nil {
		return FaultyFunc{}, err
	}
	for _, p := range b.Patches {
		before, after := functions(textbook[p.File]), functions(files[p.File])
		for i, text := range after {
			if len(before) != len(after) || text == before[i] || !strings.HasPrefix(text, "func") {
				continue
			}
			is, was := strings.Split(text, "\n"), strings.Split(before[i], "\n")
			from := 0
			for is[from] == was[from] {
				from++
			}
			same := 0 // lines at the end
			for same < min(len(is), len(was))-from && is[len(is)-1-same] == was[len(was)-1-same] {
				same++
			}
			return FaultyFunc{p.File, is, from, len(is) - same, was[from : len(was)-same]}, nil
		}
	}
	return FaultyFunc{}, errors.New("no function has the bug")
}
