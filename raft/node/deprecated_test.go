package node

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/raft/wire"
)

// A transport that uses the deprecated method names still exchanges storage reports, so the server detects a rollback.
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

func TestSnapshotFromANonMemberIsMarkedUnderBothNames(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		var marked atomic.Bool
		c.configure = func(cfg *Config) {
			cfg.Observer = func(e Event) {
				if e.FromNonMember && e.Stranger {
					marked.Store(true)
				}
			}
		}
		c.three()
		s, conf := c.leader(), raft.Configuration{Voters: []raft.ID{9}}
		term := s.Status().Term + 1
		s.Deliver(9, wire.AppendRaft(nil, testCluster, []raft.Message{{Type: raft.InstallSnapshot, From: 9, To: s.id,
			Term: term, LogIndex: 100, LogTerm: term,
			Chunk: &raft.Chunk{Size: 1, Configuration: conf.Encode(), ConfigurationIndex: 99}}}))
		c.until("the observer is told", time.Second, marked.Load)
	})
}
