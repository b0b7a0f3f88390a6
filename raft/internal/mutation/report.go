package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// row formats the mutant's result as a line of the report.
func (r result) row() string {
	how := r.stage + ": " + r.by
	switch {
	case r.err != nil:
		how = "NOT TRIED: " + strings.ReplaceAll(strings.TrimSpace(r.err.Error()), "\n", "; ")
	case r.stage == "":
		how = "SURVIVES"
	}
	bugs := ""
	for _, b := range r.bugs {
		bugs += fmt.Sprintf(" %d", b)
	}
	if bugs != "" {
		bugs = " (bug" + bugs + ")"
	}
	return fmt.Sprintf("%5.1fs  %-27s %-60s %s", r.took.Seconds(), r.file[:len(r.file)-len(".go")], r.name+bugs, how)
}

// faults returns the problems that a result reveals in the table of mutants or in the tests.
func (r result) faults() []string {
	var out []string
	switch {
	case r.err != nil:
		out = append(out, r.err.Error())
	case r.stage == "" && r.survives == "":
		out = append(out, "survives, and nothing says why: "+r.rule)
	case r.stage != "" && r.survives != "":
		out = append(out, fmt.Sprintf("is said to survive (%s), but %s notices it", r.survives, r.by))
	}
	if r.err == nil && len(r.bugs) > 0 && r.stage != ownStage && r.survives == "" {
		out = append(out, fmt.Sprintf("is not noticed by the tests of bug %v", r.bugs))
	}
	return out
}

// report prints how many mutants each stage killed, and which survived. It returns an error if the table or the tests
// have a fault.
func report(w io.Writer, results []result, took time.Duration) error {
	count := map[string]int{}
	var order []string
	noticed, faulty := 0, 0
	for _, r := range results {
		if r.stage == "" || r.err != nil {
			continue
		}
		noticed++
		if count[r.stage] == 0 {
			order = append(order, r.stage)
		}
		count[r.stage]++
	}
	fmt.Fprintf(w, "\n%d mutants, %d noticed, in %s:\n", len(results), noticed, took.Round(time.Second))
	for _, stage := range order {
		what := stage
		if stage == ownStage {
			what = "the tests that were written for them"
		}
		fmt.Fprintf(w, "%5d by %s\n", count[stage], what)
	}
	for _, r := range results {
		if r.err == nil && r.stage == "" && r.survives != "" {
			fmt.Fprintf(w, "%s: %s survives: %s\n", r.file, r.name, r.survives)
		}
	}
	for _, r := range results {
		faults := r.faults()
		for _, fault := range faults {
			fmt.Fprintf(w, "%s: %s %s\n", r.file, r.name, fault)
		}
		if len(faults) > 0 {
			faulty++
		}
	}
	if faulty > 0 {
		return errors.New("the tests do not show that every guard is needed")
	}
	return nil
}
