package lab

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"tabraft/raft/input"
	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/unexported"
)

// explain prints the report of one run, which comes from a recorded replay if the flags allow one. The results of the
// slower searches follow, so that the student can read the report meanwhile.
func (o *labRunOptions) explain(ctx context.Context, report *builder.Report, dir string, stdout, stderr io.Writer) {
	run := report.Shown()
	r := *run
	source := ""
	switch f := cmp.Or(r.Failure, r.Beyond); {
	case o.race: // recording reads variables without locks, which -race would report
	case o.Real || r.RealTime:
		f.Replay = "your variables could not be recorded, because a run in real time cannot be replayed."
	case ctx.Err() == nil:
		// The replay takes longer than the run did, so it must not hold back the diagnosis.
		fmt.Fprintf(stderr, "examining Test%s%s\n", r.Test, knownSoFar(f))
		if r = o.programs.Of(r.Test).Record(ctx, r); cmp.Or(r.Failure, r.Beyond) != f {
			source = ", from a recorded replay"
		}
	}
	o.blameField(r)
	r.FollowsGuide = o.opened != nil && !submission.NeedsImport(o.opened.From.Checkout())
	fmt.Fprintf(stdout, "\nExplaining %s with seed %d%s:\n", run.Test, run.Seed, source)
	if o.verbose {
		if r.Output != "" {
			fmt.Fprintf(stdout, "  Output of your code:\n%s\n", r.Output)
		}
		fmt.Fprint(stdout, r.Details())
	}
	fmt.Fprint(stdout, r.Report(o.Replay(r.Result)))
	if r.WholeOutput != "" {
		fmt.Fprintf(stdout, "  Output:   %s\n", saveOutput(r))
	}
	isUnwritten := r.Failure != nil && r.Failure.NotYet != nil
	if o.canFindFault(ctx, run) && !isUnwritten {
		wantsLine := !cmp.Or(r.Failure, r.Beyond).HasLines()
		if blame := o.findFault(*run, wantsLine, stdout); blame != nil && ctx.Err() == nil {
			fmt.Fprintf(stdout, "  Fault:    %s\n", strings.ReplaceAll(blame.Text, "\n", "\n            "))
		}
	}
	if o.scanDelays != nil && run.Failure != nil && r.Failure != nil && r.Failure.MayNeedDelays && ctx.Err() == nil {
		o.printDelayedLine(r, stdout)
	}
	if changed := o.files.Changed(); len(changed) > 0 {
		fmt.Fprintf(stdout, "  Note:     you have saved %s since the run began. "+
			"This report is about the earlier text.\n", strings.Join(changed, ", "))
	}
	if o.verbose {
		return
	}
	fmt.Fprint(stdout, "  More:     -v adds the diagram, stacks, output and other findings.")
	if !input.FindLink(dir, "work").Has("work") {
		fmt.Fprint(stdout, " For a debugger: ", shell.Line("tabraft", "lab", "serve", dir))
	}
	fmt.Fprintln(stdout)
}

// knownSoFar returns a clause with a failure's diagnosis, or "" if it has none.
func knownSoFar(f *engine.Failure) string {
	if f.Diagnosis == nil {
		return ""
	}
	return "; known so far: " + f.Diagnosis.Text
}

// canFindFault reports whether a run, which may be nil, calls for findFault. A data race's lines show who is at fault.
func (o *labRunOptions) canFindFault(ctx context.Context, r *builder.Result) bool {
	return o.findFault != nil && r != nil && r.Failure != nil && !r.HasRace() && ctx.Err() == nil
}

// printDelayedLine looks for the line whose delay fails a test, and prints what that adds to the failure's report.
func (o *labRunOptions) printDelayedLine(r builder.Result, stdout io.Writer) {
	f, before := r.Failure, r.Failure.Delays
	o.scanDelays(r)
	if f.Delays != before {
		fmt.Fprintf(stdout, "  Delays:   %s\n", f.Delays)
	}
	if line := f.Delayed; line != nil {
		fmt.Fprintf(stdout, "  Code: %s, in %s\n", line.Place(), line.Func)
	}
}

// blameField makes a lower-case field the diagnosis of a run, if it is the cause.
func (o *labRunOptions) blameField(r builder.Result) {
	f := cmp.Or(r.Failure, r.Beyond)
	if f == nil || len(f.Unsent) == 0 {
		return
	}
	if o.sources == nil {
		if l, err := o.files.Locate(); err == nil {
			files, _ := l.Checkout()
			o.sources = unexported.Read(files)
		}
	}
	f.Rediagnose(engine.Evidence{Field: unexported.Find(o.sources, f.Unsent)})
}
