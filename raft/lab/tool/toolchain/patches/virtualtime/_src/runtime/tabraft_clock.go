// Virtual time during busy waits, and the real clock's start. The hooks are in 1-clock.patch and 3-start-time.patch.

package runtime

import (
	"internal/runtime/atomic"
	_ "unsafe" // for go:linkname
)

// read returns the bubble's time and advances it by a nanosecond. After 1,000 reads without blocking, the step is a
// microsecond, so that a loop that waits for a deadline ends soon.
func (bubble *synctestBubble) read() int64 {
	countPoll()
	step := int64(1)
	if atomic.Xaddint64(&bubble.reads, 1) > 1000 {
		step = 1000
	}
	return atomic.Xaddint64(&bubble.now, step)
}

const (
	// pollLimit is the number of polling operations at one virtual instant that counts as a busy wait.
	pollLimit = 10_000
	// spinningPollLimit replaces pollLimit once a bubble is known to contain a busy wait.
	spinningPollLimit = 100
)

// countPoll counts a polling operation, and sleeps for a millisecond if there were too many. Otherwise a busy wait
// would keep virtual time from advancing. The counter is not synchronized, because a lost update only delays the sleep.
func countPoll() {
	gp := getg()
	if gp.bubble == nil || gp != gp.m.curg || gp.m.locks != 0 {
		return
	}
	bubble, limit := gp.bubble, int64(pollLimit)
	if bubble.spins {
		limit = spinningPollLimit
	}
	if bubble.polls++; bubble.polls > limit {
		bubble.polls, bubble.spins = 0, true
		timeSleep(1000 * 1000)
	}
}

//go:linkname internal_sync_runtime_countPoll internal/sync.runtime_countPoll
func internal_sync_runtime_countPoll() { countPoll() }

// bubbleEpoch is the Unix time at which a bubble's clock starts: midnight UTC on January 1, 2000.
const bubbleEpoch = 946684800

// firstRealSecond is the Unix time of the first read of the real clock.
var firstRealSecond int64

// shiftRealTime shifts a Unix time so that the real clock starts two seconds before bubbleEpoch.
func shiftRealTime(sec int64) int64 {
	if firstRealSecond == 0 {
		firstRealSecond = sec
	}
	return sec - firstRealSecond + bubbleEpoch - 2
}
