// Variables that let package engine delay and count goroutines, and count their short waits. The hooks are in
// 6-delays.patch, 8-work.patch and 10-short-waits.patch.

package runtime

import "unsafe"

//go:linkname onGo tabraft.onGo
var onGo func(pc uintptr, function string, body func()) func()

//go:linkname onLock tabraft.onLock
var onLock func(pc uintptr, function string)

//go:linkname onShortWait tabraft.onShortWait
var onShortWait func(pc uintptr, function string, ns int64)

//go:linkname bubbleGoroutines tabraft.bubbleGoroutines
var bubbleGoroutines int64

//go:linkname bubbleWakeups tabraft.bubbleWakeups
var bubbleWakeups int64

// maySleep reports whether the caller is a user goroutine in a bubble that holds no runtime lock.
func maySleep() bool {
	gp := getg()
	return gp.bubble != nil && gp == gp.m.curg && gp.m.locks == 0
}

// beforeGo returns the function that the go statement at pc starts in place of fn.
func beforeGo(pc uintptr, fn *funcval) *funcval {
	if hook := onGo; hook != nil && fn != nil && maySleep() {
		body := hook(pc, funcname(findfunc(pc)), *(*func())(unsafe.Pointer(&fn)))
		return *(**funcval)(unsafe.Pointer(&body))
	}
	return fn
}

// beforeLock runs before the call of Lock or RLock at pc, and may sleep.
//
//go:linkname beforeLock sync.runtime_beforeLock
func beforeLock(pc uintptr) {
	if hook := onLock; hook != nil && maySleep() {
		hook(pc, funcname(findfunc(pc)))
	}
}

// shortWait is rules.ShortDuration, in nanoseconds.
const shortWait = 10_000

// beforeWait runs before the sleep or the timer at pc.
//
//go:linkname beforeWait time.runtime_beforeWait
func beforeWait(pc uintptr, ns int64) {
	if hook := onShortWait; 0 < ns && ns < shortWait && hook != nil && maySleep() {
		hook(pc, funcname(findfunc(pc)), ns)
	}
}
