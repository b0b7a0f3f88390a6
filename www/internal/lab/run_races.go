package lab

import (
	"context"
	"errors"
	"fmt"
	"io"

	"tabraft/raft/lab/harness/race"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/toolchain"
)

// hasGosDetector reports whether Go's race detector works on this computer. If not, it says that the lab's stands in,
// which repeats runs in a second program: each one that passes, and some that fail.
func hasGosDetector(ctx context.Context, temp string, log io.Writer) bool {
	source, err := toolchain.Unchanged(ctx, temp, temp)
	if err == nil {
		err = source.EnableRace(ctx)
	}
	if !errors.Is(err, toolchain.ErrNoRace) {
		return true // the build reports any other error
	}
	fmt.Fprintf(log, "using the lab's race detector, which finds fewer races, because %v\n", err)
	return false
}

// printRaceBehindFailure names a data race in the failed runs, if they have one. It comes after the failure's report,
// which must not wait for it.
func (o *labRunOptions) printRaceBehindFailure(ctx context.Context, report *builder.Report, stdout io.Writer) {
	if !o.labsDetector {
		return
	}
	if failed, found := o.programs.RaceBehindFailure(ctx, report); found != nil {
		fmt.Fprintf(stdout, "\nYour code also has a data race, seen in %s with seed %d:\n  %s\n%s\n%s\n",
			failed.Test, failed.Seed, found.Message, race.Definition, usualFix)
	}
}

// usualFix has the words of the page's note, in www/src/lab/races.
const usualFix = "Usually one of the two lines runs without the lock. Put rf.mu.Lock() and rf.mu.Unlock() around " +
	"that line, or around the call of its function."

// addRaceBehindFailure is like printRaceBehindFailure, for -json. The race is a warning of its run.
func (o *labRunOptions) addRaceBehindFailure(ctx context.Context, report *builder.Report) {
	if !o.labsDetector {
		return
	}
	if failed, found := o.programs.RaceBehindFailure(ctx, report); found != nil {
		failed.Warnings = append(failed.Warnings, "your code also has a "+found.Message)
	}
}
