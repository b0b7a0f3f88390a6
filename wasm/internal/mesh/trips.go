package mesh

import (
	"slices"
	"time"

	"tabraft/raft"
)

// trips measures the round trip of a line. A busy tab answers late, and a ping behind much data waits. So
// the fastest of the last pings counts. They span two seconds at least, and are sent soon after one another
// when a ping takes much longer than before. So the measure follows within seconds if a network gets slower.
type trips struct {
	recent  [8]time.Duration // each is the fastest within measureSoon; 0 if there was none
	next    int              // the place of the next one
	began   time.Duration    // when the last one began
	changed time.Duration    // when a ping last took much longer than before, or the line was opened
}

// add notes a round trip, and reports whether it was much longer than the others.
func (t *trips) add(now, rtt time.Duration) (slow bool) {
	rtt = max(rtt, 1)
	if slow = rtt > t.fastest()*3/2+25*time.Millisecond; slow {
		t.changed = now
	}
	if t.next > 0 && now-t.began < measureSoon {
		last := &t.recent[(t.next-1)%len(t.recent)]
		*last = min(*last, rtt)
		return slow
	}
	t.recent[t.next%len(t.recent)] = rtt
	t.next++
	t.began = now
	return slow
}

// fastest returns the round trip, or 0 if no ping was answered.
func (t *trips) fastest() time.Duration {
	return slices.Min(t.recent[:max(1, min(t.next, len(t.recent)))])
}

// RoundTrip returns the round trip to a connected server, or 0 if it is unknown.
func (m *Mesh) RoundTrip(id raft.ID) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.up[id]; p != nil {
		return p.carrier().trips.fastest()
	}
	return 0
}
