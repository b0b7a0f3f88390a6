package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/toolchain"
)

// ownTests describes the tests of a course checkout, as opposed to the lab's built-in tests.
type ownTests struct {
	cases   []engine.Case
	service bool
}

// openOwn opens the packages that contain the course's tests. root is the checkout's root directory, or "" if
// the checkout is not a directory. If there are no tests, the error is checkout.ErrNoTests.
func openOwn(ctx context.Context, from builder.Reading) (packages []*checkout.Package, root string, err error) {
	open := func(l builder.Location, err error) error {
		if err != nil {
			return checkout.ErrNoTests // builder.Open reports the error
		}
		files, folder := l.Checkout()
		p, err := checkout.Open(ctx, files, folder)
		if err != nil {
			return err
		}
		for _, part := range p.Parts() {
			if part, err := checkout.Open(ctx, files, part); err == nil {
				packages = append(packages, part)
			}
		}
		packages = append(packages, p)
		if l.Dir() != "" {
			root = l.Path(l.Root)
		}
		return nil
	}
	if err = open(from.Named()); errors.Is(err, checkout.ErrNoTests) {
		err = open(from.Locate())
	}
	return packages, root, err
}

// buildOwn compiles the checkout's tests that match -run. It writes the programs to the folder temp.
func (o *labRunOptions) buildOwn(ctx context.Context, at, temp string, stderr io.Writer) (*ownTests, error) {
	packages, root, err := openOwn(ctx, o.files)
	if err != nil {
		return nil, err
	}
	var all []string
	for _, p := range packages {
		all = append(all, p.Tests()...)
	}
	chosen, err := selectOwn(all, o.Run)
	if err != nil {
		return nil, &usageError{err}
	}
	if len(chosen) == 0 {
		var text strings.Builder
		fmt.Fprintf(&text, "no test in %s matches %q; it has %s\n", packages[len(packages)-1].Folder, o.Run,
			strings.Join(all, ", "))
		printUntestedParts(&text, o.files, at)
		return nil, &usageError{errors.New(strings.TrimSpace(text.String()))}
	}
	own := &ownTests{}
	o.programs = builder.Programs{}
	for i, p := range packages {
		tests := slices.DeleteFunc(p.Tests(), func(test string) bool {
			return !slices.Contains(chosen, test) || o.programs[test] != nil
		})
		own.service = p.IsService()
		if len(tests) == 0 {
			continue
		}
		program := p.Program(toolchain.Executable(temp, "tests"+strconv.Itoa(i)), temp)
		if root != "" {
			program.Dir = filepath.Join(root, filepath.FromSlash(p.Folder))
		}
		fmt.Fprintf(stderr, "building the checkout's own tests in %s\n", p.Folder)
		p.Race = o.gosDetector
		explains, err := p.Build(ctx, "", program.Path)
		if err != nil {
			return nil, err
		}
		if !explains && !p.IsService() {
			fmt.Fprintln(stderr, "the lab cannot instrument this labrpc, so failures have no rule or diagram")
		}
		o.prepare(ctx, program, stderr)
		for _, test := range tests {
			own.cases, o.programs[test] = append(own.cases, engine.Case{Name: test, Service: true}), program
		}
	}
	return own, nil
}

// A usageError is a mistake on the command line, so falling back to the lab's own tests would not help.
type usageError struct{ error }

// selectOwn returns the tests that a pattern matches, as go test -run does. If there are none, it also tries the test
// names of the course's other years, so that 3A finds TestInitialElection2A.
func selectOwn(tests []string, pattern string) ([]string, error) {
	re, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("-run has an invalid pattern: %w", err)
	}
	chosen := slices.DeleteFunc(slices.Clone(tests), func(test string) bool { return !re.MatchString("Test" + test) })
	if len(chosen) == 0 {
		others, _ := engine.Select(pattern)
		chosen = slices.DeleteFunc(slices.Clone(tests), func(test string) bool {
			_, err := engine.FindIn(others, test)
			return err != nil
		})
	}
	return chosen, nil
}

// runOwn runs the checkout's own tests.
func (o *labRunOptions) runOwn(
	ctx context.Context, own *ownTests, at, temp string, stdout, stderr io.Writer,
) (*builder.Report, error) {
	asked := *o
	o.Cases, o.Run = own.cases, ""
	o.Replay = o.replay(at, "Test")
	report, err := o.test(ctx, stdout, stderr)
	if err != nil {
		return nil, err
	}
	report.Tests = builder.CheckoutTests
	if !o.Real && report.Found() && !own.service {
		asked.aim(ctx, report, temp, stderr)
	}
	if !o.Real && own.service {
		o.findFault = func(failed builder.Result, wantsLine bool, out io.Writer) *runner.Blame {
			return asked.compareWithBuiltin(ctx, failed, wantsLine, at, temp, out, stderr)
		}
	}
	o.scanDelays = func(failed builder.Result) {
		fmt.Fprintf(stderr, "checking whether %s fails because one line was delayed\n", failed.Test)
		progress := newProgress(stderr)
		checkout.ScanDelays(ctx, o.programs.Of(failed.Test), failed.Result, checkout.MaxScanCPU, progress.show)
		progress.clear()
	}
	return report, nil
}

const investigating = "investigating with the lab's own tests; this does not change any verdict"

// aim runs the lab's built-in tests to find out whether a Raft's suspected bug causes a real failure. It changes no
// verdict, so it ignores its own errors.
func (o *labRunOptions) aim(ctx context.Context, report *builder.Report, temp string, log io.Writer) {
	p, err := o.files.Open(ctx)
	if err != nil {
		return
	}
	defer p.Close()
	fmt.Fprintln(log, investigating)
	program := toolchain.Executable(temp, "lab")
	if o.build(ctx, p, program, io.Discard) == nil && o.Cases == nil {
		report.Aim(ctx, program)
	}
}

// compareWithBuiltin runs the lab's version of a service's failed test, and returns whether the service or its Raft is
// at fault, or nil if it has no Raft. If wantsLine is set, it first prints what that version finds.
func (o *labRunOptions) compareWithBuiltin(
	ctx context.Context, failed builder.Result, wantsLine bool, at, temp string, out, log io.Writer,
) (blame *runner.Blame) {
	p, err := o.files.Open(ctx)
	if err != nil {
		return nil
	}
	defer p.Close()
	if p.RaftBelow() != "" {
		blame = builder.BlameFromReport(failed)
	}
	wantsBlame := p.RaftBelow() != "" && blame == nil
	if !wantsLine && !wantsBlame {
		return blame
	}
	fmt.Fprintln(log, investigating)
	o.builtin = true
	again := o.replay(at, "") // before the build detects a year that the user has not named
	program := toolchain.Executable(temp, "lab")
	var alike *builder.Result
	if err = o.build(ctx, p, program, io.Discard); err == nil {
		alike, err = builder.FailAlike(ctx, program, failed, o.Options)
	}
	if alike != nil && wantsLine && !o.race {
		builtin := &builder.Program{Path: program, Build: p.BuildVariant}
		recorded := builtin.Record(ctx, *alike)
		o.blameField(recorded)
		printAlike(out, recorded, failed, again)
	}
	if alike != nil && wantsBlame {
		blame, err = p.Blame(ctx, program, *alike, o.Options)
	}
	switch {
	case !wantsBlame:
	case err != nil:
		return p.Undecided(failed, "the lab has no version of this test that it can run on your code")
	case alike == nil:
		return p.Undecided(failed, "the lab's version of this test does not fail in the same way")
	}
	return blame
}

// printAlike prints the report of the lab's version of a test, if that says more than the report of the checkout's.
// Without a diagnosis, its lines would only be the last ones that happened to run.
func printAlike(out io.Writer, alike, own builder.Result, again func(engine.Result) string) {
	f := alike.Failure
	if f == nil || f.Diagnosis == nil || !f.HasLines() && own.Failure.Diagnosis != nil {
		return
	}
	fmt.Fprintf(out, "The lab's own version of %s fails too, with seed %d:\n%s", alike.Test, alike.Seed,
		alike.Report(again(alike.Result)))
}
