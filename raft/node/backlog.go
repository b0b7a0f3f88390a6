package node

import (
	"sync/atomic"
	"time"

	"tabraft/raft"
)

// backlog.go: the progress of a server that receives what was committed without it, as a snapshot or as entries. No
// command or read can finish before that has arrived, so none times out meanwhile. Heartbeats and repeated data are no
// progress, because they also come from a leader that does not hear this server.

type backlog struct {
	snapshotIndex, snapshotEnd uint64 // the arriving snapshot's last index, and the end of its furthest part
	// commitIndex is this server's, after the last entries that were already committed when they were sent.
	commitIndex uint64
	arrivedAt   atomic.Int64  // see Node.BacklogArrivedAt
	answeredAt  time.Duration // when a leader last answered a ReadIndex request
	// isUnwritable is set if the last snapshot file could not be stored, and no entries have made up for it.
	isUnwritable bool
}

// noteBacklog records the progress that a leader's message has brought.
func (n *Node) noteBacklog(now time.Duration, m *raft.Message) {
	b := &n.backlog
	switch {
	case m.Type == raft.InstallSnapshot && len(m.Chunk.Data) > 0:
		n.noteSnapshotPart(now, m.LogIndex, m.Chunk.Offset+uint64(len(m.Chunk.Data)))
	case len(m.Entries) > 0 && m.Entries[0].Index <= m.Commit:
		if index := n.core.View().CommitIndex; index > b.commitIndex {
			b.commitIndex, b.isUnwritable = index, false
			b.arrivedAt.Store(int64(now))
		}
	}
}

// noteSnapshotPart records that the snapshot up to index has arrived as far as the offset end.
func (n *Node) noteSnapshotPart(now time.Duration, index, end uint64) {
	if b := &n.backlog; index != b.snapshotIndex || end > b.snapshotEnd {
		b.snapshotIndex, b.snapshotEnd, n.progressAt = index, end, now
		b.arrivedAt.Store(int64(now))
	}
}

// isReceivingBacklog reports whether reads should go on waiting. On a slow link one message can take longer than the
// timeout. Its fragments may be those of a repeated probe, so they count only while the leader answers.
func (n *Node) isReceivingBacklog(now time.Duration) bool {
	if n.backlog.isUnwritable {
		return false
	}
	isRecent := func(at time.Duration) bool { return at > 0 && now-at < ProposeTimeout }
	return isRecent(n.BacklogArrivedAt()) || isRecent(n.progressAt) && isRecent(n.backlog.answeredAt)
}

// BacklogArrivedAt returns when a new part of a leader's snapshot, or of the entries that were committed without this
// server, last arrived, or 0. Unlike Status, it never waits.
func (n *Node) BacklogArrivedAt() time.Duration { return time.Duration(n.backlog.arrivedAt.Load()) }
