//go:build !live

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/toolchain"
)

// debugInPage follows the reports of recorded failures.
const debugInPage = `To step through a failure and ask why a value is what it is: tabraft lab serve %s
Run the test of the same name there. The page has the lab's own tests and other runs, so it may take "Many seeds".
`

// A recorder replays failed runs in an instrumented program, so that their reports show the student's own variables.
type recorder struct {
	replay   builder.Replay
	progress io.Writer
	done     map[string]bool // the rules and kinds of failure that have been recorded
}

// newRecorder returns a recorder that uses replay, or nil if the flags rule out recording.
func (o *labRunOptions) newRecorder(replay builder.Replay, stderr io.Writer) *recorder {
	if o.asJSON || o.race { // recording reads variables without locks, which -race would report
		return nil
	}
	if o.Real {
		replay = func(context.Context, string, uint64, time.Duration) (builder.Result, error) {
			return builder.Result{}, errors.New("a run in real time cannot be replayed")
		}
	}
	return &recorder{replay, stderr, map[string]bool{}}
}

// record adds a recording to a run's failure or finding. One bug can fail many tests, so each cause is recorded only
// once.
func (rec *recorder) record(ctx context.Context, r suite.Result) {
	f := cmp.Or(r.Failure, r.Beyond)
	if rec == nil || f == nil {
		return
	}
	cause := string(f.Kind)
	if f.Finding != nil {
		cause = string(f.Finding.Rule)
	}
	if !rec.done[cause] {
		rec.done[cause] = true
		fmt.Fprintf(rec.progress, "replaying %s with seed %d to record your variables\n", r.Test, r.Seed)
		rec.replay.Record(ctx, r)
		if t := f.Timeline; f.Finding != nil && t != nil && t.Recording != nil {
			// Without a recording, the next report would present the same guess as the cause.
			rec.done[cause] = !slices.Contains(t.Recording.Unconfirmed, f.Finding.Rule)
		}
	}
}

// builtinReplay returns the Replay for the lab's own tests.
func builtinReplay(ctx context.Context, p *builder.Package, temp string) builder.Replay {
	return builder.ReplayIn(func() (string, error) {
		program := toolchain.Executable(temp, "recorded")
		return program, p.BuildRecorded(ctx, program)
	}, suite.Complete)
}

// ownReplay returns the Replay for the tests of a checkout's package. plain is the test program without recording.
func ownReplay(ctx context.Context, p *checkout.Package, plain *checkout.Program) builder.Replay {
	program := &checkout.Program{Path: toolchain.Executable("", plain.Path+"-recorded"), Dir: plain.Dir}
	build := sync.OnceValue(func() error {
		recorded := *p
		recorded.Recorded = true
		_, err := recorded.Build(ctx, "", program.Path)
		return err
	})
	return func(ctx context.Context, test string, seed uint64, until time.Duration) (builder.Result, error) {
		if err := build(); err != nil {
			return builder.Result{}, err
		}
		return program.Replay(ctx, test, seed, until)
	}
}
