package node

import (
	"slices"
	"time"
)

// overload.go: extends the election timeout on overloaded computers. Their timers and messages are late, and with a
// fixed timeout one election would follow another. So a server measures how late its timers fire and how long its
// leader is silent, and waits longer before it campaigns or steps down. The extension decays over time.

const (
	// overloadHalfLife is the time in which the extension decays by half.
	overloadHalfLife = 10 * time.Second
	// overloadFactor is the multiple of a delay that is added to the election timeout.
	overloadFactor = 4
	// Delays shorter than the election timeout divided by overloadThreshold are ignored.
	overloadThreshold = 4
	// overloadStep is the smallest change of the timeout.
	overloadStep = 50 * time.Millisecond
)

// overload computes the extension of the election timeout. Only the event loop uses it.
type overload struct {
	// wanted has the timeout extensions for the longest recent delays, in descending order. Only the smallest is
	// applied, so a few isolated delays, such as those caused by another tab that wakes up, change nothing.
	wanted [4]time.Duration
	at     time.Duration // when wanted was last raised or halved
	added  time.Duration // the current extension of the election timeout
}

// note records a delay of length late, which calls for an extension of late*times, and returns the extension to apply.
// Very long delays are ignored, because they mean that a server was suspended or partitioned.
func (s *overload) note(now, late, times, timeout time.Duration) (added time.Duration) {
	for ; now-s.at >= overloadHalfLife && s.wanted[0] > 0; s.at += overloadHalfLife {
		for i, d := range s.wanted {
			s.wanted[i] = d / 2
			if d/2 < timeout/overloadThreshold {
				s.wanted[i] = 0
			}
		}
	}
	last := &s.wanted[len(s.wanted)-1]
	if wants := times * late; late >= timeout/overloadThreshold && wants >= *last && wants < overloadFactor*timeout {
		*last, s.at = wants, now
		slices.Sort(s.wanted[:])
		slices.Reverse(s.wanted[:])
	}
	return *last
}
