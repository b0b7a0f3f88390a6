package engine

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"
	_ "unsafe" // for go:linkname

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/harness/rules"
)

// This file finds the mistakes of a student's first hour that need no knowledge of Raft. It needs no recording either,
// so the grader names them too.

// A Slip is a mistake in one line.
type Slip struct {
	Text  string
	Hints []string
	Code  *rules.Code
	// Remark says what that line does, among the recorded lines.
	Remark string
}

// A failedCall is a Call that could not succeed on any network, such as one of a method that does not exist.
type failedCall struct {
	reason  string
	callers []uintptr
}

// callFailed is labrpc.Config.Complain. The goroutine that has made the call runs it.
func (b *Base) callFailed(err error) {
	const maxDepth = 32
	b.Warnf("%v", err)
	callers := make([]uintptr, maxDepth)
	record.Aside(func() { callers = callers[:runtime.Callers(1, callers)] })
	b.failedCall.CompareAndSwap(nil, &failedCall{err.Error(), callers})
}

// slip describes the call, or returns nil if the student's code has made none. c may be nil.
func (c *failedCall) slip() *Slip {
	if c == nil {
		return nil
	}
	calls := rules.StudentCalls(c.callers)
	if len(calls) == 0 {
		return nil
	}
	return FailedCall(&calls[0], strings.TrimPrefix(c.reason, "labrpc: "))
}

// FailedCall describes a Call that could not succeed on any network.
func FailedCall(call *rules.Code, reason string) *Slip {
	return &Slip{Text: reason, Code: call, Remark: "made a call that cannot succeed", Hints: []string{
		`Call takes the name of a type and of its exported method, as in "Raft.RequestVote".`,
		"Its other arguments must have the types that this method takes, and the reply must be a pointer.",
	}}
}

// The runtime of package toolchain calls onShortWait before a sleep or a timer of less than rules.ShortDuration.
//
//go:linkname onShortWait tabraft.onShortWait
var onShortWait func(pc uintptr, function string, nanoseconds int64)

// minShortWaits is the number of short waits that show a loop. A wait for a deadline may be short by chance.
const minShortWaits = 100

// shortWaits counts the student's short waits, up to minShortWaits. It is not synchronized: see Meter.
type shortWaits struct {
	count    int
	pc       uintptr // of the last one
	duration time.Duration
}

//go:norace
func (w *shortWaits) add(pc uintptr, function string, nanoseconds int64) {
	if w.count < minShortWaits && rules.IsStudentCall(pc, function) {
		*w = shortWaits{w.count + 1, pc, time.Duration(nanoseconds)}
	}
}

// slip describes the wait of a loop that hardly waits, or returns nil.
//
//go:norace
func (w *shortWaits) slip() *Slip {
	if w.count < minShortWaits {
		return nil
	}
	calls := rules.StudentCalls([]uintptr{w.pc})
	if len(calls) == 0 {
		return nil
	}
	return &Slip{Code: &calls[0], Remark: fmt.Sprint("waited for ", w.duration), Hints: rules.UnitHints,
		Text: fmt.Sprintf("a loop waits only %v at %s; %s", w.duration, calls[0].Place(), rules.UnitRule)}
}

// blockedMake describes the line at which a goroutine is still in Make, or returns nil.
func (s stacks) blockedMake() *Slip {
	for _, g := range s {
		calls := g.calls()
		if i := slices.IndexFunc(calls, func(f frame) bool { return strings.HasSuffix(f.function, ".Make") }); i >= 0 {
			return &Slip{Code: calls[i].code(), Remark: "did not get past this line",
				Text:  fmt.Sprintf("Make has not got past %s; it must return at once", calls[i].place),
				Hints: []string{"Start whatever loops or waits in a goroutine of its own, as in go rf.ticker()."}}
		}
	}
	return nil
}
