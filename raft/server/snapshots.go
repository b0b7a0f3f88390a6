package server

import (
	"errors"

	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// snapshots.go: starts the node with its snapshots in the server's directory, and tells operators about them.

// A leader keeps up to maxInflightBytes in flight to a follower, in messages of maxAppendBytes. The core's smaller
// defaults are meant for WebRTC data channels.
const (
	maxInflightBytes = 1 << 20
	maxAppendBytes   = 192 << 10
)

func startNode(dir string, cfg node.Config) (*node.Node, error) {
	store, err := wal.OpenSnapshots(dir)
	if err != nil {
		return nil, err
	}
	cfg.Raft.MaxInflightBytes, cfg.Raft.MaxAppendBytes = maxInflightBytes, maxAppendBytes
	return node.StartConcurrent(cfg, store)
}

// logSnapshot logs an event if it concerns a snapshot.
func (s *Server) logSnapshot(e node.Event) {
	switch {
	case e.Kind == node.EventSnapshot:
		s.log.Debug("took a snapshot", "index", e.Index, "bytes", e.Size)
	case e.Kind == node.EventRestored:
		s.log.Info("restored a snapshot", "index", e.Index, "bytes", e.Size)
	case e.Kind == node.EventSnapshotFailed && errors.Is(e.Err, node.ErrSnapshotTooLarge):
		s.log.Warn("the state is too large for Snapshot, so the log keeps growing: implement node.Streamer, "+
			"which has no limit once all servers are upgraded", "error", e.Err)
	case e.Kind == node.EventSnapshotFailed:
		s.log.Warn("a snapshot failed and will be tried again", "error", e.Err)
	}
}

// snapshotMetrics writes the gauges for snapshots and sessions.
func snapshotMetrics(st node.Status, write func(name, help string, value any)) {
	failed := 0
	if st.SnapshotErr != nil {
		failed = 1
	}
	write("tabraft_snapshot_bytes", "The size of the latest snapshot.", st.SnapshotBytes)
	write("tabraft_snapshot_failed", "1 if the last snapshot failed, for example because it was too large.", failed)
	write("tabraft_outdated_servers", "Members that run an older tabraft.", len(st.Outdated))
}
