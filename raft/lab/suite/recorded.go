package suite

import (
	"cmp"
	"fmt"
	"path"
	"runtime"
	"runtime/debug"
	"slices"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/harness/rules"
)

// lastSharedOrder is the highest seed that released versions of the lab's page have put into links. Up to this seed,
// WebAssembly runs use the runtime's shared random generator: see orderSeed.
const lastSharedOrder = 2_000_000

// orderSeed returns the seed of the runtime's own random choices, such as those of select. It makes an instrumented
// program repeat the run of the uninstrumented one. In WebAssembly, where the host already seeds the runtime, it is 0
// for seeds up to lastSharedOrder, so that existing links and grades still reproduce their runs.
func orderSeed(seed uint64, test string) int32 {
	if runtime.GOARCH == "wasm" && seed <= lastSharedOrder {
		return 0
	}
	return int32(mixSeed(seed, test)>>33) | 1
}

// catchPanics makes a panic in a goroutine of an instrumented program fail the test instead of ending the process, so
// that the report has a timeline.
func (l *Base) catchPanics() {
	record.OnPanic = func(server string, value any) { l.panicked(server, "a goroutine", value, debug.Stack()) }
}

// recording returns the recording in a failure's timeline, or nil.
func (f *Failure) recording() *rules.Recording {
	if f.Timeline == nil {
		return nil
	}
	return f.Timeline.Recording
}

func (f *Failure) rule() rules.Rule {
	if f.Finding == nil {
		return ""
	}
	return f.Finding.Rule
}

// FirstPlace returns the line to look at first, or nil. It is the recording's line if there is one, and otherwise Code.
func (f *Failure) FirstPlace() *rules.Code {
	f = f.confirmed()
	if r := f.recording(); r != nil && r.Explains(f.rule()) {
		return r.Code
	}
	return f.Code
}

func (f *Failure) recordedText() (text string) {
	if f.Replay != "" {
		text = fmt.Sprintf("  Replay:   %s\n", indent(f.Replay))
	}
	if r := f.recording(); r != nil {
		if f.Finding == nil && f.FirstPlace() == nil && r.Stall == "" {
			text += "  Cause:    unknown. Neither the messages nor the recording point to a line.\n"
		}
		text += r.Text(f.rule())
	}
	return text
}

// TakeRecording copies the recording from a replay's failure into f, if both are the same failure. replay may be nil.
// exact reports whether the replay had the same events at the same times.
func (f *Failure) TakeRecording(replay *Failure) (taken, exact bool) {
	if replay == nil || replay.recording() == nil || replay.rule() != f.rule() ||
		f.Finding == nil && replay.Kind != cmp.Or(f.Kind, rules.Panicked) { // a crash has no kind
		return false, false
	}
	exact = f.Timeline == nil || f.Timeline.Digest == replay.Timeline.Digest
	if f.Timeline, f.Replay = replay.Timeline, ""; !exact {
		f.Replay = "Go scheduled the replay differently, so the recorded lines are from another run that failed in " +
			"the same way."
	}
	if r := f.recording(); r.Summary != "" && f.Finding != nil && !f.Finding.Service {
		f.Finding.Text, f.Finding.Label = r.Summary, r.Label
	}
	return true, exact
}

// confirmed returns a copy of f without the guesses that its recording does not confirm.
func (f *Failure) confirmed() *Failure {
	out := *f
	if r := f.recording(); r != nil {
		if slices.Contains(r.Unconfirmed, f.rule()) {
			out.Finding, out.Code = nil, nil
		}
		out.Also = slices.DeleteFunc(slices.Clone(f.Also), func(also rules.Finding) bool {
			return slices.Contains(r.Unconfirmed, also.Rule)
		})
	}
	return &out
}

// lineOf formats one of the failure's other findings, with its line if that was recorded.
func (f *Failure) lineOf(also rules.Finding) string {
	if r := f.recording(); r != nil && r.Places[also.Rule] != nil {
		code := r.Places[also.Rule]
		return indent(fmt.Sprintf("%s\nSee %s:%d, in %s", also.Line(), path.Base(code.File), code.Line, code.Func))
	}
	return indent(also.Line())
}
