//go:build !js

package signaling

import "time"

// tokenBucket limits a rate while allowing bursts. Its only state is the time at which the bucket is full again.
type tokenBucket time.Duration

// take removes n tokens. If there are fewer, it changes nothing and returns false.
func (m *tokenBucket) take(now time.Duration, perSecond, burst, n float64) bool {
	until := max(time.Duration(*m), now) + time.Duration(n/perSecond*float64(time.Second))
	if until-now > time.Duration(burst/perSecond*float64(time.Second)) {
		return false
	}
	*m = tokenBucket(until)
	return true
}
