package grade

import (
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// These are the highest CPU times of correct submissions in www/docs/reference/benchmarks.md.
func TestPlanCoversTheMeasuredSubmissions(t *testing.T) {
	for example, measured := range map[string]time.Duration{
		"6.5840":   200 * time.Second,
		"kvsrv1":   61 * time.Second,
		"kvsrv":    227 * time.Second,
		"kvraft1":  482 * time.Second,
		"kvraft":   560 * time.Second,
		"shardkv1": 830 * time.Second,
		"shardkv":  886 * time.Second,
	} {
		text, err := Example(example)
		must.Succeed(t, err)
		_, planned := parsePoints(t, nil, text).Schedule()
		t.Log(example, planned)
		if planned < measured {
			t.Errorf("%s: the plan has %v, but a submission took %v", example, planned, measured)
		}
	}
}
