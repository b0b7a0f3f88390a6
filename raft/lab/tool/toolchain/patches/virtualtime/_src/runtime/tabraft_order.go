// Random scheduling, and a bubble's own random numbers. The hooks are in 4-any-order.patch and 7-record.patch.

package runtime

import "internal/runtime/atomic"

var (
	anyOrder  atomic.Int32 // GODEBUG=anyorder=1; requires GOMAXPROCS=1
	orderSeed atomic.Int32 // GODEBUG=orderseed=N

	// orderState is the state of the random generator for scheduling decisions, and randState is the state of the one
	// for maps and math/rand/v2. If orderState is 0, the bubble uses the runtime's shared generators instead.
	orderState, randState uint64
)

// swapRandomly puts a bubble's goroutine gp at a random position of pp's run queue, whose head and tail are h and t. It
// returns the goroutine that the caller must put at the tail: the displaced one, or gp.
func swapRandomly(pp *p, gp *g, h, t uint32) *g {
	if anyOrder.Load() == 0 || gp.bubble == nil {
		return gp
	}
	if GOARCH != "wasm" {
		return swapInBubble(pp, gp, h, t)
	}
	i := h + orderRandn(gp, t-h+1)
	if i == t {
		return gp
	}
	slot := &pp.runq[i%uint32(len(pp.runq))]
	displaced := slot.ptr()
	slot.set(gp)
	return displaced
}

// orderRandn is like cheaprandn, for a scheduling decision about gp.
func orderRandn(gp *g, n uint32) uint32 {
	if gp.bubble == nil || orderState == 0 {
		return cheaprandn(n)
	}
	return uint32(splitmix(&orderState)) % n
}

// splitmix returns the next number of a SplitMix64 generator.
//
//go:nosplit
func splitmix(state *uint64) uint64 {
	z := atomic.Xadd64(state, -0x61c8864680b583eb)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
