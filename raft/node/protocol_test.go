package node

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/wire"
)

func TestOnlyNeighboringReleasesShareACluster(t *testing.T) {
	for name, c := range map[string]struct {
		report     string
		refusal    error
		isOutdated bool
	}{
		"without a number":               {`{"log":{}}`, wire.ErrTooOld, true},
		"without a number or a log":      {`{}`, wire.ErrTooOld, true},
		"two releases ago":               {reportWithProtocol(recovery.Protocol - 2), wire.ErrTooOld, true},
		"the previous release":           {reportWithProtocol(recovery.Protocol - 1), nil, true},
		"this release":                   {reportWithProtocol(recovery.Protocol), nil, false},
		"the next release":               {reportWithProtocol(recovery.Protocol + 1), nil, false},
		"the release after the next one": {reportWithProtocol(recovery.Protocol + 2), wire.ErrTooNew, false},
	} {
		t.Run(name, func(t *testing.T) {
			withLoneServer(t, Recovery{}, func(t *testing.T, s *loneServer) {
				if err := s.HandleStorageReport(2, c.report); !errors.Is(err, c.refusal) {
					t.Errorf("got %v, want %v", err, c.refusal)
				}
				synctest.Wait()
				s.replicate(raft.EntryNoop, nil)
				st := s.Status()
				if follows := st.CommitIndex == 3; follows != (c.refusal == nil) {
					t.Errorf("the server follows that leader: %t", follows)
				}
				if slices.Contains(st.Outdated, 2) != c.isOutdated {
					t.Errorf("outdated: %v", st.Outdated)
				}

				s.PeerDown(2) // the server returns upgraded, and sends no report
				s.PeerUp(2)
				s.replicate(raft.EntryNoop, nil)
				if s.Status().CommitIndex != 3 {
					t.Error("the server is still refused")
				}
			})
		})
	}
}

func reportWithProtocol(protocol int) string {
	return (&recovery.Report{Cluster: testCluster, Log: &recovery.Log{}, Protocol: protocol}).Encode()
}
