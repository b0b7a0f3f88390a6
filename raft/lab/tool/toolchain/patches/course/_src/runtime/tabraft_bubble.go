// Functions that move an unchanged test program into virtual time. The hooks are in 1-bubble.patch.

package runtime

var (
	heldBubble    *synctestBubble // set between HoldBubble and JoinBubble
	bubbleWasHeld bool
)

// RunBubble runs f in a new bubble.
func RunBubble(f func()) { synctestRun(f) }

// HoldBubble seeds the caller's bubble, and stops its clock until a goroutine outside it calls JoinBubble. Only the
// first call takes effect.
func HoldBubble(seed uint64) {
	if !bubbleWasHeld {
		heldBubble, bubbleWasHeld, orderState, randState = getg().bubble, true, seed, ^seed
		heldBubble.incActive()
		resetSchedtick()
	}
}

// JoinBubble moves the calling goroutine into the bubble that called HoldBubble.
func JoinBubble() {
	bubble := heldBubble
	heldBubble = nil
	lock(&bubble.mu)
	bubble.total++
	bubble.running++
	unlock(&bubble.mu)
	getg().bubble = bubble
	bubble.decActive()
}

// timerJitter returns a random delay of up to 0.5 ms to add to a wait of ns nanoseconds. It returns 0 outside a bubble,
// and for very short or very long waits.
func timerJitter(ns int64) int64 {
	if getg().bubble == nil || ns < 1e6 || ns > 1e15 {
		return 0
	}
	return int64(splitmix(&orderState) % 500e3)
}

// addJitter adds timerJitter to a timer's deadline.
func addJitter(when int64) int64 {
	if bubble := getg().bubble; bubble != nil {
		return when + timerJitter(when-bubble.now)
	}
	return when
}
