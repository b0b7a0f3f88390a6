package lab

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/tool/builder"
)

// passingPrints follows what the student's code prints in runs that pass. A failure's report has its own output.
type passingPrints struct {
	hasPrinted bool
	tests      []string // those whose output is saved, which is only that of one run, because -count can be large
	lines      string   // say where it is
}

// add notes a run. If the run has kept its output, add saves it at once, so that it does not pile up in memory.
func (p *passingPrints) add(r builder.Result) {
	if r.Verdict != engine.Passed || !r.HasPrinted {
		return
	}
	p.hasPrinted = true
	if r.WholeOutput != "" && !slices.Contains(p.tests, r.Test) {
		p.tests = append(p.tests, r.Test)
		p.lines += fmt.Sprintf("%s passed with seed %d; %s\n", r.Test, r.Seed, saveOutput(r))
	}
}

// print says where the output is, or how to keep it.
func (p *passingPrints) print(w io.Writer) {
	if p.hasPrinted {
		fmt.Fprint(w, cmp.Or(p.lines, "Your code has printed something in a run that passed; -v keeps that output.\n"))
	}
}

// saveOutput writes all that a run has printed to a new file in the temporary folder, and returns a line about that.
func saveOutput(r builder.Result) string {
	file, err := os.CreateTemp("", fmt.Sprintf("tabraft-%s-%d-*.log", r.Test, r.Seed))
	if err == nil {
		_, err = file.WriteString(r.WholeOutput)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Sprintf("what this run printed could not be saved: %v", err)
	}
	return fmt.Sprintf("what this run printed, up to %d MiB, is in %s", builder.MaxWholeOutput>>20, file.Name())
}
