package stage

import (
	"testing"

	"tabraft/raft/testkit/must"
)

// BenchmarkPlay simulates five servers for ten seconds, and records all events that the page would show.
func BenchmarkPlay(b *testing.B) {
	for b.Loop() {
		s := NewStory()
		must.Succeed(b, s.Open("new 1 2 3 4 5 timeout=150ms\nplay 10s"))
		b.ReportMetric(float64(len(s.events)), "events")
	}
}
