package suite

import (
	"runtime"
	"runtime/debug"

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

// FirstPlace returns the line to look at first, or nil. It is the recording's line if there is one, and otherwise Code.
// If the recording has failed, only the line of a panic or of an endless loop is certain.
func (f *Failure) FirstPlace() *rules.Code {
	if r := f.recording(); r != nil && r.Code != nil {
		return r.Code
	}
	if f.Replay != "" && f.Kind != rules.Panicked && f.Kind != "" && f.Loop == nil { // a crash has no kind
		return nil
	}
	return f.Code
}
