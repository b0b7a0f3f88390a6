package e2e

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// availability summarizes how faults affected the clients.
type availability struct {
	answered, mismatched, refused, unknown int

	why     map[string]int // refused and unknown commands, counted by reason
	windows int            // the number of 1 s windows from the first call to the last
	served  int            // the number of windows in which a write was acknowledged
	longest time.Duration  // the longest time without an acknowledged write
	from    time.Duration  // when that longest interval began
	p50     time.Duration  // latency of answered commands, including gets
	p99     time.Duration
}

// measure computes how available the cluster was to its clients.
func measure(operations []operation) availability {
	a := availability{why: map[string]int{}}
	var times, acked []time.Duration
	var last time.Duration
	for i := range operations {
		o := &operations[i]
		last = max(last, o.call)
		switch o.outcome {
		case answered:
			a.answered++
			times = append(times, o.ret-o.call)
			if o.writes() {
				acked = append(acked, o.ret)
			}
			continue
		case mismatched:
			a.mismatched++
			continue
		case refused:
			a.refused++
		default:
			a.unknown++
		}
		a.why[string(o.outcome)+", "+cmp.Or(o.why, "under way")]++
	}
	if len(times) == 0 {
		return a
	}
	slices.Sort(times)
	slices.Sort(acked)
	a.p50, a.p99 = times[len(times)/2], times[len(times)*99/100]
	first := operations[0].call
	windows := map[int64]bool{}
	previous := first
	outage := func(until time.Duration) {
		if d := until - previous; d > a.longest {
			a.longest, a.from = d, previous
		}
	}
	for _, at := range acked {
		outage(at)
		previous = at
		if at <= last {
			windows[int64((at-first)/time.Second)] = true
		}
	}
	outage(last)
	a.windows = int((last-first)/time.Second) + 1
	a.served = len(windows)
	return a
}

// summarise returns the result of measure as text.
func summarise(operations []operation) string {
	a := measure(operations)
	var out strings.Builder
	fmt.Fprintf(&out, "%d operations: %d answered, %d cas mismatched, %d refused, %d unknown\n", len(operations),
		a.answered, a.mismatched, a.refused, a.unknown)
	for _, why := range sortedKeys(a.why) {
		fmt.Fprintf(&out, "  %d %s\n", a.why[why], why)
	}
	fmt.Fprintf(&out, "  answered after %v (p50), %v (p99)\n", a.p50.Round(100*time.Microsecond),
		a.p99.Round(100*time.Microsecond))
	fmt.Fprintf(&out, "  %d of %d windows of 1 s with an acknowledged command, longest outage %v", a.served, a.windows,
		a.longest.Round(time.Millisecond))
	return out.String()
}
