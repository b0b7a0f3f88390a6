package stage

import (
	"testing"

	"tabraft/raft/util/must"
)

// BenchmarkPlay plays ten seconds of five servers, with all events for the page.
func BenchmarkPlay(b *testing.B) {
	for b.Loop() {
		s := NewStory()
		must.Succeed(b, s.Open("new 1 2 3 4 5 timeout=150ms\nplay 10s"))
		b.ReportMetric(float64(len(s.events)), "events")
	}
}
