package mutants

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

// A Mutant is a Raft with one bug.
type Mutant struct {
	// Name describes the bug in a few hyphenated words. It becomes part of an import path and a file name.
	Name string
	// Belief is the misconception behind the bug, in the student's words.
	Belief string
	// Patches turn the textbook Raft into the mutant.
	Patches []Patch
	// Package, if set, is the import path of a Raft that is not derived from the textbook.
	Package string
	// Test is the test that must detect the bug, such as "Rejoin2B".
	Test string
	// Rule is the rule that the report must name. If no rule applies, the report must contain WantText instead.
	Rule     rules.Rule
	WantText string
	// Also lists other rules that the mutant violates.
	Also []rules.Rule
	// Seeds is the number of seeds in a full run, or 0 for DefaultSeeds. It is small for mutants that hang, because
	// each such run takes seconds of real time.
	Seeds int
}

// DefaultSeeds is the usual number of seeds per mutant in a full run.
const DefaultSeeds = 10

// A Patch replaces Old with New. Old must occur exactly once in File. If File is empty, the patch replaces Old in all
// files, which is useful for renaming.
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

// emptyKill empties the method Kill, so that servers keep running after it. The course allows this.
var emptyKill = Patch{"raft.go", `func (rf *Raft) Kill() {
`, `func (rf *Raft) Kill() {}

func (rf *Raft) end() {
`}

// Patch applies the mutant's patches to a copy of the textbook's files, which are keyed by name.
func (m Mutant) Patch(textbook map[string]string) (map[string]string, error) {
	files := maps.Clone(textbook)
	for _, p := range m.Patches {
		if p.File == "" {
			found := false
			for name, text := range files {
				files[name] = strings.ReplaceAll(text, p.Old, p.New)
				found = found || files[name] != text
			}
			if !found {
				return nil, fmt.Errorf("%s: the textbook has no %s", m.Name, p.Old)
			}
			continue
		}
		text, ok := files[p.File]
		if !ok {
			return nil, fmt.Errorf("%s: the textbook has no file %s", m.Name, p.File)
		}
		text, err := p.Apply(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
		files[p.File] = text
	}
	return files, nil
}

// All returns every mutant, in the order of the paper.
func All() []Mutant {
	return slices.Concat(termMutants, voteMutants, timerMutants, appendMutants, commitMutants, leaderMutants,
		persistMutants, applyMutants, snapshotMutants, lockMutants)
}
