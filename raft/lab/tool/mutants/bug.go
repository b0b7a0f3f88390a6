package mutants

import (
	"fmt"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

// A Mutant is a mistake that students make.
type Mutant struct {
	// Name describes the bug in a few words with dashes between them. It is used in an import path
	// and as the name of a file.
	Name string
	// Belief is what the student wrote or thought.
	Belief string
	// Patches turn the textbook into the broken Raft.
	Patches []Patch
	// Package, if not empty, is the import path of a Raft that is not made from the textbook.
	Package string
	// Test is the test that must catch the bug: "Rejoin2B".
	Test string
	// Rule is the rule that the report must name. It is empty if no rule fits. Then the report must
	// contain Says.
	Rule     rules.Rule
	WantText string
	// Also has rules that it breaks as well.
	Also []rules.Rule
	// Seeds is the number of seeds in the whole run; 0 means DefaultSeeds. It is small for Rafts
	// that stand still, since each such run takes seconds of real time.
	Seeds int
}

// DefaultSeeds is the usual number of seeds for a bug in the whole run.
const DefaultSeeds = 50

// A Patch replaces Old by New. Old must occur in File exactly once. If File is empty, the patch
// replaces Old everywhere, to rename something.
type Patch struct {
	File     string
	Old, New string
}

// Apply returns the patched text of a file.
func (p Patch) Apply(text string) (string, error) {
	switch n := strings.Count(text, p.Old); {
	case n != 1:
		return "", fmt.Errorf("%s has this text %d times, want once:\n%s", p.File, n, p.Old)
	case p.Old == p.New:
		return "", fmt.Errorf("a patch of %s changes nothing:\n%s", p.File, p.Old)
	}
	return strings.Replace(text, p.Old, p.New, 1), nil
}

// emptyKill is a correct change that the course allows: the servers go on after Kill.
var emptyKill = Patch{"raft.go", `func (rf *Raft) Kill() {
`, `func (rf *Raft) Kill() {}

func (rf *Raft) end() {
`}

// Patch makes the broken Raft. It takes the textbook's files by name, and returns a new set of
// files after all patches.
func (b Mutant) Patch(textbook map[string]string) (map[string]string, error) {
	files := map[string]string{}
	for name, text := range textbook {
		files[name] = text
	}
	for _, p := range b.Patches {
		if p.File == "" {
			found := false
			for name, text := range files {
				files[name] = strings.ReplaceAll(text, p.Old, p.New)
				found = found || files[name] != text
			}
			if !found {
				return nil, fmt.Errorf("%s: the textbook has no %s", b.Name, p.Old)
			}
			continue
		}
		text, ok := files[p.File]
		if !ok {
			return nil, fmt.Errorf("%s: the textbook has no file %s", b.Name, p.File)
		}
		text, err := p.Apply(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", b.Name, err)
		}
		files[p.File] = text
	}
	return files, nil
}

// All returns every bug, in the order of the paper.
func All() []Mutant {
	var all []Mutant
	for _, group := range [][]Mutant{
		termBugs, voteBugs, timerBugs, appendBugs, commitBugs, leaderBugs, persistBugs, applyBugs, snapshotBugs, lockBugs,
	} {
		all = append(all, group...)
	}
	return all
}
