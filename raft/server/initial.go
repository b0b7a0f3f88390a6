package server

import (
	"context"
	"time"

	"tabraft/raft"
)

// initial.go: makes all servers begin in one state. Only commands are replicated, so a log gives one result only if it
// is always applied to the same initial state. But a program may load data into its state machine before Start.
//
// So the servers that bootstrap a cluster compare their machines, and then take a snapshot at once. From then on, that
// snapshot replaces whatever a machine has at a restart, or when its server joins.

// firstSnapshotTimeout limits how long a server that is being stopped waits for its first snapshot.
const firstSnapshotTimeout = 5 * time.Second

// isInMemory reports whether a state machine is no database, which is reset or has a checkpoint.
func isInMemory(m StateMachine) bool {
	_, onDisk := m.(DiskMachine)
	return !onDisk
}

// byteCounts is a writer that ignores the order of its input.
type byteCounts struct {
	total uint64
	each  [256]uint64
}

func (c *byteCounts) Write(data []byte) (int, error) {
	c.total += uint64(len(data))
	for _, b := range data {
		c.each[b]++
	}
	return len(data), nil
}

// initialState returns the node.Bootstrap.State of a machine. That is only the size of its snapshot, because equal
// states can have other bytes: gob does not sort a map, and a snapshot may name its server.
func initialState(m StateMachine) uint64 {
	var first, second byteCounts
	if !isInMemory(m) || captureBackup(m, firstEntry)(&first) != nil || captureBackup(m, firstEntry)(&second) != nil {
		return 0
	}
	if first != second {
		return 0 // each snapshot has a time or a random number, so even its size may vary
	}
	return first.total
}

// awaitFirstSnapshot lets a server that is stopped right after its first start finish that snapshot.
func (s *Server) awaitFirstSnapshot() {
	if st := s.node.Status(); isInMemory(s.machine) && st.SnapshotIndex == 0 && st.SnapshotErr == nil {
		ctx, cancel := context.WithTimeout(context.Background(), firstSnapshotTimeout)
		defer cancel()
		if st.Leader != raft.None {
			_ = s.ViewContext(ctx, func() {}) // a follower may have stored entries, and applied none yet
		}
		_, _ = s.Snapshot(ctx) // it fails at once if nothing was applied, or if the server has stopped
	}
}
