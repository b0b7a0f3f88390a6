package lab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/input"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/www/internal/command"
)

const labRunAbout = `Test a Raft or a key/value service in virtual time. In a course's checkout of any year, such as
~/6.5840/src/kvraft1, this runs the checkout's own tests. The lab explains their failures, and reports its other
findings separately. A folder made by tabraft lab new, a saved myraft.txtar or a quoted link gets the lab's own
tests. FOLDER defaults to the current one, and can also be a .zip or .tar.gz. One command tests one part:
myraft.txtar is the Raft, and myraft.txtar/kvraft the service on it. Ctrl-C stops and shows the results so far.`

// labRunOptions are the flags of `tabraft lab run`.
type labRunOptions struct {
	builder.Options
	builtin, strict, onTextbook, asJSON, race, verbose bool
	// The race detector that -race uses. Both are false if neither can check the code.
	gosDetector, labsDetector bool

	files    builder.Reading // the only source of the student's code
	programs builder.Programs
	opened   *builder.Package  // stays open for the replay
	sources  map[string]string // the student's files, once blameField has read them
	prints   passingPrints

	// The searches that follow a failure's report, because they take much longer. Each is nil if it does not apply.
	// scanDelays looks for a line whose delay fails the test. findFault says whether a service or its Raft is at fault,
	// and with wantsLine, it may first print a second report to out.
	scanDelays func(failed builder.Result)
	findFault  func(failed builder.Result, wantsLine bool, out io.Writer) *runner.Blame
}

// labRun is `tabraft lab run`.
func labRun(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := command.NewFlags("lab run", labRunAbout)
	o := labRunOptions{Options: builder.Options{Parallel: runtime.GOMAXPROCS(0), Judge: true}}
	flags.StringVar(&o.Run, "run", "",
		"select tests by a `pattern`, as go test -run does: 3A, 2A, Figure8, ...; empty for all")
	flags.IntVar(&o.Count, "count", 1, "how many times to run each test, each time with the next seed")
	flags.Uint64Var(&o.Seed, "seed", 0, "the first seed; 0 for a random one")
	flags.BoolVar(&o.Real, "real", false, "run in real time, as the course does")
	flags.BoolVar(&o.race, "race", false, "fail a test on a data race, as go test -race does; GOFLAGS=-race implies it")
	flags.IntVar(&o.Parallel, "parallel", o.Parallel, "how many tests to run in parallel")
	flags.Func("year", "`year` of the course whose tests and result lines to use, or COS-418; without it, the one "+
		"that the Raft was written for", func(text string) (err error) {
		o.Year, err = course.ParseYear(text)
		return err
	})
	flags.BoolVar(&o.builtin, "builtin", false,
		"run the lab's own tests, not the checkout's; -year and -textbook imply it")
	flags.BoolVar(&o.strict, "strict", false,
		"also exit with status 1 if the lab finds something beyond the course's tests")
	flags.BoolVar(&o.onTextbook, "textbook", false, "run a service on the textbook Raft instead of yours")
	flags.BoolVar(&o.asJSON, "json", false, "print one JSON value with all results, for graders")
	flags.BoolVar(&o.verbose, "v", false,
		"add the diagram, stacks and other findings to the report, and write what your code prints to files")
	dir := "."
	if status, ok := command.ParseFlags(flags, args, &dir, stdout, stderr); !ok {
		return status
	}
	o.race = o.race || slices.Contains(strings.Fields(os.Getenv("GOFLAGS")), "-race")
	ctx, stop := untilOutputCloses(ctx, &stdout, &stderr)
	defer stop()
	passed, err := o.run(ctx, dir, stdout, stderr)
	switch {
	case errors.Is(context.Cause(ctx), errClosedOutput):
		return command.ExitFailed
	case err != nil && ctx.Err() != nil:
		fmt.Fprintln(stderr, "tabraft lab run: stopped before any test had finished")
		return command.ExitFailed
	case err != nil:
		fmt.Fprintf(stderr, "tabraft lab run: %v\n", err)
		return command.ExitFailed
	case !passed:
		return command.ExitFailed
	}
	return command.ExitOK
}

// run tests the Raft or the service in dir, and prints the report.
func (o *labRunOptions) run(ctx context.Context, dir string, stdout, stderr io.Writer) (passed bool, err error) {
	if link := input.FindLink(dir, "work"); o.Run == "" && link.Has("test") {
		o.Run, dir = "^Test"+link.Field("test")+"$", partWithTest(dir, link.Field("test"))
		if o.Seed == 0 {
			o.Seed, _ = strconv.ParseUint(link.Field("seed"), 10, 64)
		}
	}
	o.files = builder.ReadOnce(dir)
	if err := refuseSubmission(o.files); err != nil {
		return false, err
	}
	pattern, isSeedGiven := o.Run, o.Seed != 0
	if !isSeedGiven {
		o.Seed = engine.RandomSeed()
	}
	temp, err := os.MkdirTemp("", "tabraft-lab-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(temp)
	defer func() {
		if o.opened != nil {
			o.opened.Close()
		}
	}()
	o.gosDetector = o.race && hasGosDetector(ctx, temp, stderr)
	var own *ownTests
	notOwn := checkout.ErrNoTests
	if !o.builtin && !o.onTextbook && o.Year == 0 {
		own, notOwn = o.buildOwn(ctx, dir, temp, stderr)
	}
	var report *builder.Report
	switch usage := (*usageError)(nil); {
	case errors.As(notOwn, &usage), ctx.Err() != nil:
		return false, cmp.Or(ctx.Err(), notOwn)
	case notOwn == nil:
		report, err = o.runOwn(ctx, own, dir, temp, stdout, stderr)
	default:
		report, err = o.runBuiltin(ctx, dir, temp, notOwn, stdout, stderr)
	}
	if err != nil {
		return false, err
	}
	report.Race, report.LabsDetector = o.gosDetector || o.labsDetector, o.labsDetector
	for _, r := range report.Results {
		o.blameField(r)
	}
	switch {
	case o.asJSON:
		if failed := report.Shown(); o.canFindFault(ctx, failed) {
			report.Blame = o.findFault(*failed, false, io.Discard)
		}
		o.addRaceBehindFailure(ctx, report)
		report.UseCommonNames()
		out := json.NewEncoder(stdout)
		out.SetIndent("", " ")
		err = out.Encode(report)
	case o.Count == 1:
		fmt.Fprintln(stdout, report.Summary())
		if isSeedGiven && namesOneTest(pattern, report) && report.Passed() && !report.Found() {
			fmt.Fprintln(stdout, onePassIsNoFix)
		}
	default:
		fmt.Fprint(stdout, report.Table())
	}
	notes := stdout
	if o.asJSON {
		notes = stderr
	}
	o.prints.print(notes)
	printUntestedParts(notes, o.files, dir)
	if report.Shown() != nil && !o.asJSON {
		o.explain(ctx, report, dir, stdout, stderr)
		o.printRaceBehindFailure(ctx, report, stdout)
	}
	return report.Passed() && !(o.strict && report.Found()), err
}

// onePassIsNoFix follows the pass of a command like that after "Again". The failure may have been in the page or in a
// grader's feedback, so this program cannot know whether there was one.
const onePassIsNoFix = "If this seed failed before, one pass does not show a fix, " +
	"because an edit can change its run: add -count 100."

// namesOneTest reports whether -run has asked for a single test that has run. The pattern in the command after "Again"
// also matches the tests whose names begin with that test's.
func namesOneTest(pattern string, report *builder.Report) bool {
	return pattern != "" && slices.ContainsFunc(report.Results, func(r builder.Result) bool {
		return r.Verdict == engine.Passed && (len(report.Results) == 1 || r.Test == strings.TrimPrefix(pattern, "Test"))
	})
}

// replay returns a function that formats the command line for repeating a run. prefix precedes a test's name in the
// value of -run. That pattern has no anchors, which no quoting would bring through every shell.
func (o *labRunOptions) replay(dir, prefix string) func(engine.Result) string {
	var flags []string
	if o.Real {
		flags = append(flags, "-real")
	}
	if o.race {
		flags = append(flags, "-race")
	}
	if o.builtin {
		flags = append(flags, "-builtin")
	}
	if o.onTextbook {
		flags = append(flags, "-textbook")
	}
	if o.Year != 0 {
		flags = append(flags, "-year", strconv.Itoa(int(o.Year)))
	}
	return func(r engine.Result) string {
		command := []string{"tabraft", "lab", "run", "-run", prefix + r.Test, "-seed", fmt.Sprint(r.Seed)}
		return shell.Line(slices.Concat(command, flags, []string{dir})...)
	}
}

// runBuiltin runs the lab's own tests. notOwn is the reason why the checkout's tests are not used.
func (o *labRunOptions) runBuiltin(
	ctx context.Context, dir, temp string, notOwn error, stdout, stderr io.Writer,
) (*builder.Report, error) {
	o.builtin = o.builtin || o.Year != 0
	o.Replay = o.replay(dir, "") // before the build detects a year that the user has not named
	program := toolchain.Executable(temp, "lab")
	var notes strings.Builder
	p, err := o.files.Open(ctx)
	if err == nil {
		o.opened = p
		if p.Work != nil {
			fmt.Fprintf(&notes, "testing a copy with the lab's packages; to make a permanent one: %s\n",
				shell.Line("tabraft", "lab", "new", "-from", dir, "./myraft"))
			printImportNotes(&notes, p.Work)
		}
		if errors.Is(notOwn, checkout.ErrNoTests) {
			io.WriteString(stderr, notes.String())
			err = o.build(ctx, p, program, stderr)
		} else if err = o.build(ctx, p, program, &notes); err == nil {
			fmt.Fprintf(stderr, "the checkout's own tests cannot be used: %v\nrunning the lab's own tests instead\n%s",
				notOwn, &notes)
		}
	}
	if built := (*builder.BuildError)(nil); err != nil && errors.As(notOwn, &built) {
		return nil, notOwn // go test would report the same error
	}
	if p == nil {
		return nil, err
	}
	if err != nil {
		return nil, p.Attribute(ctx, err)
	}
	builtin := &builder.Program{Path: program, Build: p.BuildVariant}
	o.programs, o.labsDetector = builder.ForAllTests(builtin), false
	o.prepare(ctx, builtin, stderr)
	report, err := o.test(ctx, stdout, stderr)
	if err != nil {
		return nil, p.Attribute(ctx, err)
	}
	if o.Cases != nil && p.RaftBelow() != "" && !o.onTextbook {
		o.findFault = func(failed builder.Result, _ bool, _ io.Writer) *runner.Blame {
			fmt.Fprintln(stderr, "checking whether the service or its Raft is at fault")
			blame, err := p.Blame(ctx, program, failed, o.Options)
			if err != nil {
				return p.Undecided(failed, "the comparison with the textbook Raft did not finish")
			}
			return blame
		}
	}
	return report, nil
}

// build compiles the test program, and reports the first gap (fill-in exercise) whose answer is wrong.
func (o *labRunOptions) build(ctx context.Context, p *builder.Package, program string, stderr io.Writer) error {
	if o.Year == 0 {
		o.Year = p.Year()
	}
	p.TestYear, p.OnTextbook, p.Real, o.Cases, o.Source = o.Year, o.onTextbook, o.Real, p.Cases(o.Year), p.Source
	p.Race = o.gosDetector
	lab := ""
	if o.Year != 0 {
		lab = fmt.Sprintf(" for the lab of %v", o.Year)
	}
	fmt.Fprintf(stderr, "building %s%s\n", p.Import, lab)
	if err := p.Build(ctx, program); err != nil {
		return err
	}
	if wrong := p.FirstWrongGap(ctx, program); wrong != "" {
		fmt.Fprintln(stderr, wrong)
	}
	return nil
}

// prepare gives a program the settings of the flags. If -race needs the lab's detector, it builds that variant too.
func (o *labRunOptions) prepare(ctx context.Context, program *builder.Program, stderr io.Writer) {
	program.Real, program.KeepOutput = o.Real, o.verbose
	if !o.race || o.gosDetector {
		return
	}
	if _, err := program.Variant(ctx, builder.ForRaces); err != nil {
		fmt.Fprintln(stderr, "not checked for data races, because", builder.WhyUnchecked(err))
		return
	}
	o.labsDetector = true
}

// test runs the tests. If each runs only once, it prints the results as they arrive.
func (o *labRunOptions) test(ctx context.Context, stdout, stderr io.Writer) (*builder.Report, error) {
	results := &reporter{warnings: map[string]bool{}}
	progress := newProgress(stderr)
	o.Done = func(r builder.Result, done, of int) {
		o.prints.add(r)
		if o.Count == 1 && !o.asJSON {
			progress.end(r.Test)
			if !o.verbose {
				r.Lines = clipLines(r.Lines)
			}
			fmt.Fprint(stdout, r.Head(), results.text(r.Result))
		}
		progress.show(done, of)
	}
	options := o.Options
	if o.Count == 1 && !o.asJSON {
		options.Started = progress.start
	}
	options.Stalled = func(test string, seed uint64, text string) {
		progress.print(fmt.Sprintf("Test%s with seed %d %s.", test, seed, text))
	}
	options.CheckRaces = o.labsDetector
	report, err := o.programs.Run(ctx, options)
	progress.clear()
	fmt.Fprint(stdout, results.later)
	return report, err
}

// clipLines shortens the lines of a tester's output that have more than 160 characters. Some testers print whole logs.
func clipLines(text string) string {
	return regexp.MustCompile(`(?m)^(.{157}).{4,}$`).ReplaceAllString(text, "$1...")
}

// A reporter formats each result in a line. It shows each warning only once, because a leaked goroutine shows up in
// every test.
type reporter struct {
	warnings map[string]bool // the warnings already shown, keyed by their first line without a leading number
	// later holds warnings with stack traces, which are printed after the results.
	later string
}

func (t *reporter) text(r engine.Result) string {
	r.Warnings = slices.DeleteFunc(slices.Clone(r.Warnings), func(w string) bool {
		head, _, long := strings.Cut(w, "\n")
		kind := strings.TrimLeft(head, "0123456789")
		seen := t.warnings[kind]
		t.warnings[kind] = true
		if long && !seen {
			t.later += fmt.Sprintf("Warning, first in %s: %s\n", r.Test, strings.TrimSpace(w))
		}
		return seen || long
	})
	bare := r
	switch bare.Failure, bare.Beyond = nil, nil; {
	case r.Failure != nil:
		return r.Headline() + "\n" + bare.Text("")
	case r.Beyond != nil:
		return bare.Text("") + r.Headline() + "\n"
	}
	return r.Text("")
}
