// The runtime's interface to package record. The hooks are in 7-record.patch.

package runtime

import (
	"internal/runtime/pprof/label"
	"unsafe"
)

//go:linkname recordHooks
var recordHooks = struct {
	leave  func() (bubble unsafe.Pointer, now int64, id uint64, local *unsafe.Pointer)
	rejoin func(bubble unsafe.Pointer)
	label  func(key string) string
}{leaveBubble, rejoinBubble, labelValue}

// savedRand holds the state of the runtime's shared generators while a goroutine is outside its bubble. Their sequence
// is reproducible only under WebAssembly, which has one thread and no preemption.
var savedRand m

// leaveBubble takes the calling goroutine out of its bubble. It returns the bubble, the bubble's time, the goroutine's
// ID, and the address of its goroutine-local pointer.
func leaveBubble() (unsafe.Pointer, int64, uint64, *unsafe.Pointer) {
	gp := getg()
	bubble := gp.bubble
	if bubble == nil {
		return nil, 0, gp.goid, &gp.recorded
	}
	if GOARCH == "wasm" && orderState == 0 {
		savedRand.cheaprand, savedRand.chacha8 = gp.m.cheaprand, gp.m.chacha8
	}
	gp.bubble = nil
	return unsafe.Pointer(bubble), bubble.now, gp.goid, &gp.recorded
}

// rejoinBubble undoes leaveBubble.
func rejoinBubble(bubble unsafe.Pointer) {
	gp := getg()
	gp.bubble = (*synctestBubble)(bubble)
	if GOARCH == "wasm" && orderState == 0 && bubble != nil {
		gp.m.cheaprand, gp.m.chacha8 = savedRand.cheaprand, savedRand.chacha8
	}
}

// labelValue returns a profiler label of the calling goroutine.
func labelValue(key string) string {
	if labels := getg().labels; labels != nil {
		for _, l := range (*label.Set)(labels).List {
			if l.Key == key {
				return l.Value
			}
		}
	}
	return ""
}
