package node

import (
	"slices"
	"time"
)

// strain.go: adapts the election timeout to busy computers. There timers and messages are late, and
// with fixed timeouts one election would follow another. So a server measures how late its timers
// are and how long its leader is silent, and waits longer before it campaigns or gives up the lead.
// It forgets delays with time.

const (
	// strainHalves is the time after which a delay counts half.
	strainHalves = 10 * time.Second
	// strainFactor is how many times the delay is added to the election timeout.
	strainFactor = 4
	// Delays shorter than the election timeout divided by strainShare do not count.
	strainShare = 4
	// strainStep is the least change of the timeout.
	strainStep = 50 * time.Millisecond
)

// strain belongs to the loop.
type strain struct {
	// wanted are additions to the election timeout for the longest delays, the longest first. The last one
	// counts. So a few delays change nothing: another tab that wakes up can cause them.
	wanted [4]time.Duration
	at     time.Duration // when wanted last grew, or was halved
	added  time.Duration // to the election timeout
}

// note takes a delay, and returns how much to add to the election timeout. The delay wants to be added so many
// times. Much longer delays do not count: then a server was suspended or cut off.
func (s *strain) note(now, late, times, timeout time.Duration) (added time.Duration) {
	for ; now-s.at >= strainHalves && s.wanted[0] > 0; s.at += strainHalves {
		for i, d := range s.wanted {
			if s.wanted[i] = d / 2; d/2 < timeout/strainShare {
				s.wanted[i] = 0
			}
		}
	}
	last := &s.wanted[len(s.wanted)-1]
	if wants := times * late; late >= timeout/strainShare && wants >= *last && wants < strainFactor*timeout {
		*last, s.at = wants, now
		slices.Sort(s.wanted[:])
		slices.Reverse(s.wanted[:])
	}
	return *last
}
