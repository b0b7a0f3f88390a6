package client

import "time"

// How long the client waits before it tries to connect again.
const (
	// FirstRetry bounds the wait after the first failure.
	FirstRetry = 200 * time.Millisecond
	// MaxRetry bounds every wait. After a fatal refusal, the wait is between MaxRetry/2 and MaxRetry.
	MaxRetry = 5 * time.Second
	// StableAfter is how long a connection must last to reset the backoff.
	StableAfter = 5 * time.Second
)

// backoff is exponential with full jitter: after n consecutive failures the wait is uniform in [0, min(MaxRetry,
// FirstRetry*2^n)). This keeps the tabs of a failed server from all reconnecting at once.
type backoff struct {
	failures int
	random   func() float64 // uniform in [0, 1)
}

// next returns the wait after one more failure.
func (b *backoff) next() time.Duration {
	bound := MaxRetry
	if b.failures < 16 {
		bound = min(MaxRetry, FirstRetry<<b.failures)
	}
	b.failures++
	return time.Duration(b.random() * float64(bound))
}

// refused returns the wait after a fatal refusal.
func (b *backoff) refused() time.Duration {
	b.failures++
	return MaxRetry/2 + time.Duration(b.random()*float64(MaxRetry/2))
}

func (b *backoff) reset() { b.failures = 0 }
