package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"tabraft/raft/bench/load"
	"tabraft/raft/testkit/baseline"
	"tabraft/raft/testkit/ratio"
)

// base.go: the comparison with other commits. The programs that drive tabraft are rebuilt against each commit's version
// of the module. So all builds have the same drivers and load, and only the library differs.

// baseRounds is the least number of rounds in a comparison with other commits. With 11 or more rounds, the confidence
// interval excludes one outlier on each side.
const baseRounds = 11

// rounds returns the number of rounds to run. That is n, or at least baseRounds in a comparison with other commits.
func (s *session) rounds(n int) int {
	if len(s.bases) > 0 {
		return max(n, baseRounds)
	}
	return n
}

// oursAt returns a copy of a tabraft contender that is built from the commit base.
func oursAt(k contender, base string) contender {
	k.name, k.base = k.name+" "+base, base
	return k
}

// withBases returns the contenders, with each tabraft contender followed by a copy for each other commit.
func (s *session) withBases(contenders []contender) (all []contender) {
	for _, k := range contenders {
		all = append(all, k)
		if k.name == ours.name {
			for _, base := range s.bases {
				all = append(all, oursAt(k, base))
			}
		}
	}
	return all
}

// modfileFor writes a go.mod into dir that builds the benchmark against a commit's tabraft, and returns its path.
func modfileFor(commit, dir string) (modfile string, err error) {
	source, err := baseline.CheckOut("../..", commit)
	if err != nil {
		return "", err
	}
	// Use the commit's go.sum, because its dependencies may differ from this tree's.
	sums, unread := os.ReadFile(filepath.Join(source, "go.sum"))
	modfile = filepath.Join(dir, "bench.mod")
	mod, err := exec.Command("go", "mod", "edit", "-print", "-replace", "tabraft="+source).Output()
	return modfile, errors.Join(err, unread, os.Mkdir(dir, 0o700), os.WriteFile(modfile, mod, 0o600),
		os.WriteFile(filepath.Join(dir, "bench.sum"), sums, 0o600))
}

// speed has the operations per second of one case, round by round.
type speed struct {
	name, rival  string
	ours, theirs []float64
	bases        [][]float64 // in the order of options.bases
}

// addSpeed records the throughputs of a case. The parameter figure computes a throughput from a round's result.
func (s *session) addSpeed(name, rival string, samples []*sample, figure func(load.Result) float64) {
	of := func(name string) (all []float64) {
		if k := find(samples, name); k != nil {
			for _, r := range k.rounds {
				all = append(all, figure(r))
			}
		}
		return all
	}
	v := speed{name: name, rival: rival, ours: of(ours.name), theirs: of(rival)}
	for _, base := range s.bases {
		v.bases = append(v.bases, of(oursAt(ours, base).name))
	}
	s.speeds = append(s.speeds, v)
}

// speedRows returns the table that compares each build with the rival, and this tree with each other commit.
func (s *session) speedRows() [][]string {
	rows := [][]string{{"case", "rival", "this tree to the rival"}}
	for _, base := range s.bases {
		rows[0] = append(rows[0], base+" to the rival", "this tree to "+base)
	}
	for _, v := range s.speeds {
		row := []string{v.name, v.rival, ratio.Of(v.ours, v.theirs).String()}
		for _, base := range v.bases { // a case that other commits lack has none
			row = append(row, ratio.Of(base, v.theirs).String(), ratio.Of(v.ours, base).String())
		}
		rows = append(rows, row)
	}
	return rows
}

// regressions describes each case in which this tree is significantly slower than another commit (see
// ratio.Ratio.Lower), or in which too few rounds succeeded to tell.
func (s *session) regressions() (all []string) {
	for _, v := range s.speeds {
		for i, base := range s.bases[:len(v.bases)] {
			switch r := ratio.Of(v.ours, v.bases[i]); {
			case r.Rounds < ratio.MinRounds:
				all = append(all, fmt.Sprintf("%s: only %d rounds can be compared with %s", v.name, r.Rounds, base))
			case r.Lower():
				all = append(all, fmt.Sprintf("%s: %v times as fast as %s", v.name, r, base))
			}
		}
	}
	return all
}

// turns returns the order of n contenders in a round. It is reversed in every other round, so that no build always
// runs after the same neighbor.
func turns(round, n int) []int {
	order := make([]int, n)
	for i := range order {
		order[i] = i
	}
	if round%2 == 1 {
		slices.Reverse(order)
	}
	return order
}
