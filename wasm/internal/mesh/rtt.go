package mesh

import (
	"slices"
	"time"
)

// rttEstimator estimates a link's round-trip time as a windowed minimum, because busy tabs and queued data inflate
// single samples. The window spans at least two seconds. A slow sample makes liveness ping more often, so the estimate
// follows a slower network within seconds.
type rttEstimator struct {
	buckets   [8]time.Duration // a ring buffer; each bucket holds the minimum over one minMeasureInterval
	count     int              // buckets started so far
	bucketAt  time.Duration    // when the latest bucket was started
	changedAt time.Duration    // when the link was opened, or when the last slow sample arrived
}

// add records a sample, and reports whether it is much slower than the estimate.
func (e *rttEstimator) add(now, rtt time.Duration) (slow bool) {
	rtt = max(rtt, 1)
	if slow = rtt > e.min()*3/2+25*time.Millisecond; slow {
		e.changedAt = now
	}
	if e.count > 0 && now-e.bucketAt < minMeasureInterval {
		last := &e.buckets[(e.count-1)%len(e.buckets)]
		*last = min(*last, rtt)
		return slow
	}
	e.buckets[e.count%len(e.buckets)] = rtt
	e.count++
	e.bucketAt = now
	return slow
}

// min returns the estimate, or 0 before the first sample.
func (e *rttEstimator) min() time.Duration {
	return slices.Min(e.buckets[:max(1, min(e.count, len(e.buckets)))])
}
