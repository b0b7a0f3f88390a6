package lab

import (
	"context"
	"errors"
	"fmt"
	"io"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/race"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/toolchain"
)

// A raceFallback checks for data races with the lab's detector, on a computer that cannot use Go's. It repeats runs
// in a second program: each one that passes, and some that fail. Its methods do nothing on a nil receiver.
type raceFallback struct {
	log    io.Writer
	checks map[string]builder.RaceCheck // by test name; "" stands for all of the lab's own tests
}

func (o *labRunOptions) usesGosDetector() bool { return o.race && o.fallback == nil }

// newRaceFallback returns nil if Go's detector works.
func newRaceFallback(ctx context.Context, temp string, log io.Writer) *raceFallback {
	source, err := toolchain.Unchanged(ctx, temp, temp)
	if err == nil {
		err = source.EnableRace(ctx)
	}
	if !errors.Is(err, toolchain.ErrNoRace) {
		return nil // the build reports any other error
	}
	fmt.Fprintf(log, "using the lab's race detector, which finds fewer races, because %v\n", err)
	return &raceFallback{log: log, checks: map[string]builder.RaceCheck{}}
}

// buildBuiltin builds the second program for the lab's own tests.
func (f *raceFallback) buildBuiltin(ctx context.Context, p *builder.Package, temp string, o builder.Options) {
	if f == nil {
		return
	}
	program := toolchain.Executable(temp, "races")
	if f.built(p.BuildForRaces(ctx, program)) {
		f.checks[""] = builder.RaceCheckIn(program, o)
	}
}

// buildOwn builds the second program for some of a checkout's tests.
func (f *raceFallback) buildOwn(ctx context.Context, p *checkout.Package, ordinary *checkout.Program, tests []string) {
	if f == nil {
		return
	}
	program := ordinary.Variant("-races")
	if !f.built(p.BuildForRaces(ctx, "", program.Path)) {
		return
	}
	for _, test := range tests {
		f.checks[test] = func(ctx context.Context, test engine.Case, seed uint64) (builder.Result, error) {
			return program.Run(ctx, test.Name, seed)
		}
	}
}

func (f *raceFallback) built(err error) bool {
	if err != nil {
		fmt.Fprintln(f.log, "not checked for data races, because", builder.WhyUnchecked(err))
	}
	return err == nil
}

// check returns the value for builder.Options.RaceCheck.
func (f *raceFallback) check() builder.RaceCheck {
	switch {
	case f == nil || len(f.checks) == 0:
		return nil
	case f.checks[""] != nil:
		return f.checks[""]
	}
	return func(ctx context.Context, test engine.Case, seed uint64) (builder.Result, error) {
		if check := f.checks[test.Name]; check != nil {
			return check(ctx, test, seed)
		}
		return builder.Result{}, errors.New("its package could not be built")
	}
}

// printRaceBehindFailure names a data race in the failed runs, if they have one. It comes after the failure's report,
// which must not wait for it.
func (f *raceFallback) printRaceBehindFailure(ctx context.Context, report *builder.Report, stdout io.Writer) {
	if failed, found := f.check().BehindFailure(ctx, report); found != nil {
		fmt.Fprintf(stdout, "\nYour code also has a data race, seen in %s with seed %d:\n  %s\n%s\n%s\n",
			failed.Test, failed.Seed, found.Message, race.Definition, usualFix)
	}
}

// usualFix has the words of the page's note, in www/src/lab/races.
const usualFix = "Usually one of the two lines runs without the lock. Put rf.mu.Lock() and rf.mu.Unlock() around " +
	"that line, or around the call of its function."

// addRaceBehindFailure is like printRaceBehindFailure, for -json. The race is a warning of its run.
func (f *raceFallback) addRaceBehindFailure(ctx context.Context, report *builder.Report) {
	if failed, found := f.check().BehindFailure(ctx, report); found != nil {
		failed.Warnings = append(failed.Warnings, "your code also has a "+found.Message)
	}
}
