package node

import (
	"errors"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/util/must"
)

// A transport that uses the former names still exchanges storage reports, and detects a rollback.
func TestDeprecatedNamesStillWork(t *testing.T) {
	ofThree(t, func(t *testing.T, c *cluster) {
		s := c.leader()
		if old, current := s.Traces(raft.None), s.StorageReport(raft.None); old != current {
			t.Errorf("Traces returns %s, want %s", old, current)
		}
		must.Succeed(t, s.TakeTraces(9, `{"yours": {"term": 100}}`))
		c.until("the server stops", time.Second, func() bool { return s.Err() != nil })
		if !errors.Is(s.Err(), ErrWentBack) {
			t.Errorf("the server stopped with %v, want ErrWentBack", s.Err())
		}
	})
}
