// The program bench compares tabraft's servers with etcd's raft and hashicorp/raft, side
// by side in one run. `make bench-core` runs it.
//
// Each contender is a program in its own folder here. Rivals have their own modules, so the tabraft module depends on
// none of them. The programs are built and started once. Then they take turns, round by round, for a fraction of a
// second each. So background load on the machine affects all of them alike. Package load describes what is measured and
// checked. All parts but "core" and "node" run each server in its own process: see server.go. The part "database" has
// the state on disk. With -base, builds of other commits take turns, too: see base.go.
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
)

// options are the flags of the command line.
type options struct {
	short        bool
	only         []string
	bases        []string // other commits to compare with
	cpuprofile   string
	allocprofile string
}

// part is a group of measurements that the flag -only can select.
type part struct {
	name string
	run  func(*session) error
}

// parts are all parts, in the order of the run.
var parts = []part{
	{"core", benchCore},
	{"node", benchNode},
	{"commits", benchCommits},
	{"reads", benchReads},
	{"bulk", benchBulk},
	{"recovery", benchRecovery},
	{"distant", benchDistant},
	{"database", benchDatabase},
}

func main() {
	var o options
	var only, bases string
	flag.BoolVar(&o.short, "short", false, "a rough run of a few minutes")
	flag.StringVar(&only, "only", "",
		"only these parts, separated by commas: core, node, commits, reads, bulk, recovery, distant, database")
	flag.StringVar(&bases, "base", "", "also measure tabraft as of these `commits`, separated by commas")
	flag.StringVar(&o.cpuprofile, "cpuprofile", "",
		"also write CPU profiles of our part: `prefix` is continued with the case and .prof")
	flag.StringVar(&o.allocprofile, "allocprofile", "", "the same for allocations")
	flag.Parse()
	if only != "" {
		o.only = strings.Split(only, ",")
	}
	if bases != "" {
		o.bases = strings.Split(bases, ",")
	}
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	for _, name := range o.only {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.name == name }) {
			return fmt.Errorf("there is no part %q", name)
		}
	}
	s, err := newSession(o)
	if err != nil {
		return err
	}
	defer s.close()
	for _, p := range parts {
		if len(o.only) > 0 && !slices.Contains(o.only, p.name) {
			continue
		}
		if err := p.run(s); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	s.report()
	return nil
}
